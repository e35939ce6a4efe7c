import Basics
import Formats
import Products
import Projection
import Requests

/// Opens the auxiliary rasters of a request: its undated `layers`, such as an elevation model, and the `like`
/// raster whose grid the output copies.
struct AuxiliaryRasters {
    let request: MosaicRequest
    let providers: SceneProviders
    let registry: SceneFiles.FileRegistry

    /// Returns the grid of the `like` raster, or nil if the request has none.
    func grid() throws -> Grid? { try request.like.map { try open($0, as: "`like`").info.grid } }

    /// Returns the band of each layer by name, or nil if the request has no layers.
    ///
    /// - Throws: `SceneError` for one that cannot be read, has several bands, or lies outside the mosaic.
    func layers(over mosaic: Grid) throws -> [String: Band]? {
        var layers: [String: Band] = [:]
        for (name, address) in (request.layers ?? [:]).sorted(by: { $0.key < $1.key }) {
            let (files, info) = try open(address, as: "layer \(name)")
            guard info.bands.count - (info.alpha == nil ? 0 : 1) == 1 else {
                throw SceneError(
                    "cannot use layer \(name): \(address.onOneLine) has \(info.bands.count) bands; give a "
                        + "single-band file, which gdal_translate -b 1 can create"
                )
            }
            var grid = info.grid
            // Either grid may use longitudes from 0 to 360.
            if grid.crs == mosaic.crs, try CoordinateSystem(grid.crs).isGeographic {
                grid.originX += ((mosaic.bounds.centre.x - grid.bounds.centre.x) / 360).rounded() * 360
            }
            let wanted = try? CoordinateTransform(from: mosaic.crs, to: grid.crs).bounds(of: mosaic.bounds)
            guard (grid.crs == mosaic.crs ? mosaic.bounds : wanted)?.intersects(grid.bounds) != false else {
                throw SceneError(
                    "cannot use layer \(name): \(address.onOneLine) is outside the mosaic; give a raster "
                        + "that covers this area"
                )
            }
            // The request's band options apply to scenes only, except that an empty `nodata` also turns off a
            // layer's assumed fill value.
            var options = BandOptions(uses: try BandUses(request))
            if request.nodata == [], info.bands[0].nodata == nil { options.facts.nodata = [] }
            let draft = SceneDraft(
                address: address, files: files, about: Acquisition(id: name, sensor: .plain))
            var describer = BandDescriber(
                name, SceneDraft.Source(address: info.file.address), info, of: draft, options)
            var band = try describer.band(sampled: nil)
            band.grid = grid
            // Layers are never clamped, so they need no exemption from clamping.
            band.radiometry.keepsSign = nil
            if !band.sample.isInteger, band.isClasses == nil, try describer.sample().lookLikeClasses {
                band.isClasses = true
            }
            // Bytes and a few distinct integers may be classes. Heights and counts have many values.
            if band.sample.isInteger, band.isClasses == nil,
                try band.radiometry.scale != 1 || band.sample.bytes > 1 && Set(describer.sample()).count > 64
            {
                band.isClasses = false
            }
            layers[name] = band
        }
        return layers.isEmpty ? nil : layers
    }

    private func open(_ address: String, as name: String) throws -> (files: SceneFiles, info: RasterInfo) {
        let location = try providers.location(of: address)
        let files = SceneFiles(on: location.disk, registry)
        do { return (files, try files.info(files.address(of: location.path))) } catch {
            throw SceneError("cannot use \(name): \(error)")
        }
    }
}
