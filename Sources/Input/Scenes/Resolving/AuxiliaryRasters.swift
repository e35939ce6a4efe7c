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
    func grid() throws -> Grid? {
        guard let address = request.like else { return nil }
        let (files, path) = try locate(address)
        let file = try ResultScenes.at(path, files)?.rasters[0].bands[0].source.address ?? path
        return try info(file, in: files, as: "`like`").grid
    }

    /// Returns the band of each layer by name, or nil if the request has no layers.
    ///
    /// - Throws: `SceneError` for one that cannot be read, has several bands, or lies outside the mosaic.
    func layers(over mosaic: Grid) throws -> [String: Band]? {
        var layers: [String: Band] = [:]
        for (name, address) in (request.layers ?? [:]).sorted(by: { $0.key < $1.key }) {
            let (files, path) = try locate(address)
            func band(_ raster: ResultScenes.Raster?) throws -> Band {
                try layer(name, at: address, path: path, of: raster?.bands[0].source, in: files, over: mosaic)
            }
            let result = try ResultScenes.at(path, files)
            guard let result, result.isMonthly else {
                layers[name] = try band(result?.single(as: "layer \(name)", takesMonths: true))
                continue
            }
            let months = try result.rasters.map { ($0.month ?? 0, try band($0)) }
            layers[name] = months[0].1
            layers[name]?.months = Dictionary(months) { first, _ in first }
        }
        return layers.isEmpty ? nil : layers
    }

    /// - Parameter result: the raster as an earlier job has recorded it, which replaces `path`.
    private func layer(
        _ name: String, at address: String, path: String, of result: SceneDraft.Source?, in files: SceneFiles,
        over mosaic: Grid
    ) throws -> Band {
        let info = try info(result?.address ?? path, in: files, as: "layer \(name)")
        guard info.bands.count - (info.alpha == nil ? 0 : 1) == 1 else {
            throw SceneError(
                "cannot use layer \(name): \(address.onOneLine) has \(info.bands.count) bands; give a "
                    + "single-band file, which gdal_translate -b NUMBER can create, or give this one as a "
                    + "scene"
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
            name, result ?? SceneDraft.Source(address: info.file.address), info, of: draft, options)
        var band = try describer.band(sampled: nil)
        band.grid = grid
        // Layers are never clamped, so they need no exemption from clamping.
        band.radiometry.keepsSign = nil
        let isResult = result != nil || info.bands[0].tags["arbutus_version"] != nil
        if band.kind == .condition {
            band.isClasses = true
        } else if isResult, band.isClasses == nil {
            let isUnknown = band.unit == nil && band.kind == nil && band.radiometry.scale == 1
            band.isClasses = try isUnknown && describer.sample().lookLikeClasses ? true : nil
        } else if band.isClasses == nil {
            band.isClasses = try describer.isCount ? false : Self.guessIsClasses(band, describer)
        }
        band.method = request.resampling.method(
            of: name, mayBeClasses: band.isClasses ?? (band.sample.isInteger && !isResult),
            isCount: describer.isCount)
        // A result is resampled in the same way whether it is stored as floats or as integers.
        if band.sample.isInteger, isResult, band.isClasses != true {
            band.isClasses = false
            band.method = band.method ?? request.resampling.general
        }
        if band.method == .sum { band.isClasses = false }
        return band
    }

    private static func guessIsClasses(_ band: Band, _ describer: BandDescriber) throws -> Bool? {
        guard band.sample.isInteger else { return try describer.sample().lookLikeClasses ? true : nil }
        // Bytes and a few distinct integers may be classes. Heights and counts have many values.
        return try band.radiometry.scale != 1 || band.sample.bytes > 1 && Set(describer.sample()).count > 64
            ? false : nil
    }

    private func locate(_ address: String) throws -> (files: SceneFiles, path: String) {
        let location = try providers.location(of: address)
        let files = SceneFiles(on: location.disk, registry)
        return (files, files.address(of: location.path))
    }

    private func info(_ path: String, in files: SceneFiles, as name: String) throws -> RasterInfo {
        do { return try files.info(path) } catch {
            throw SceneError("cannot use \(name): \(error)")
        }
    }
}
