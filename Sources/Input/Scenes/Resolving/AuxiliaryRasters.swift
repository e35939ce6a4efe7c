import Mosaic
import Raster

/// The rasters that a request names beside its scenes: layers, and the one whose grid the mosaic gets.
struct OwnRasters {
    let request: MosaicRequest
    let owners: SceneOwners
    let ledger: SceneFiles.Ledger

    /// nil when the request names none.
    func grid() throws -> Grid? { try request.like.map { try open($0, as: "`like`").info.grid } }

    /// The first band of each layer, as it describes itself; nil without any.
    ///
    /// - Throws: `SceneError` for one that cannot be read, has several bands, or lies outside the mosaic.
    func layers(over mosaic: Grid) throws -> [String: Band]? {
        var layers: [String: Band] = [:]
        for (name, address) in (request.layers ?? [:]).sorted(by: { $0.key < $1.key }) {
            let (files, info) = try open(address, as: "layer \(name)")
            guard info.bands.count - (info.alpha == nil ? 0 : 1) == 1 else {
                throw SceneError(
                    "cannot use layer \(name): \(address.onOneLine) has \(info.bands.count) bands; give a "
                        + "file with one, such as gdal_translate -b 1 makes")
            }
            var grid = info.grid
            // One of them may count its longitudes up to 360.
            if grid.crs == mosaic.crs, try CoordinateSystem(grid.crs).isGeographic {
                grid.originX += ((mosaic.bounds.centre.x - grid.bounds.centre.x) / 360).rounded() * 360
            }
            let wanted = try? CoordinateTransform(from: mosaic.crs, to: grid.crs).bounds(of: mosaic.bounds)
            guard (grid.crs == mosaic.crs ? mosaic.bounds : wanted)?.intersects(grid.bounds) != false else {
                throw SceneError(
                    "cannot use layer \(name): \(address.onOneLine) lies outside the mosaic; "
                        + "give one of this area"
                )
            }
            // The request's numbers are those of its scenes, but a layer needs a way out of the usual fill,
            // too.
            var options = BandOptions(uses: try BandUses(request))
            if request.nodata == [], info.bands[0].nodata == nil { options.facts.nodata = [] }
            let draft = SceneDraft(
                address: address, files: files, about: Acquisition(id: name, sensor: .plain))
            var describer = BandDescriber(
                name, SceneDraft.Source(address: info.file.address), info, of: draft, options)
            var band = try describer.stated(offset: nil)
            band.grid = grid
            // No layer is clamped.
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
        let place = try owners.place(of: address)
        let files = SceneFiles(on: place.disk, ledger)
        do { return (files, try files.info(files.address(of: place.path))) } catch {
            throw SceneError("cannot use \(name): \(error)")
        }
    }
}
