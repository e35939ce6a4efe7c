import Mosaic
import Raster

/// The rasters that a request names beside its scenes: layers, and the one whose grid the mosaic gets.
struct OwnRasters {
    let request: MosaicRequest
    let owners: SceneOwners
    let ledger: SceneFiles.Ledger

    /// nil when the request names none.
    func grid() throws -> Grid? { try request.like.map { try info($0, as: "`like`").grid } }

    /// The first band of each layer, with the scale and the no data that it declares; nil without any.
    ///
    /// - Throws: `SceneError` for one that cannot be read, has several bands, or lies outside the mosaic.
    func layers(over mosaic: Grid) throws -> [String: Band]? {
        var layers: [String: Band] = [:]
        for (name, address) in (request.layers ?? [:]).sorted(by: { $0.key < $1.key }) {
            let info = try info(address, as: "layer \(name)")
            guard info.bands.count - (info.alpha == nil ? 0 : 1) == 1 else {
                throw SceneError(
                    "cannot use layer \(name): \(address.onOneLine) has \(info.bands.count) bands; give a "
                        + "file with one, such as gdal_translate -b 1 makes")
            }
            let (stored, grid) = (info.bands[0], info.grid)
            let wanted = try? CoordinateTransform(from: mosaic.crs, to: grid.crs).bounds(of: mosaic.bounds)
            guard (grid.crs == mosaic.crs ? mosaic.bounds : wanted)?.intersects(grid.bounds) != false else {
                throw SceneError(
                    "cannot use layer \(name): \(address.onOneLine) lies outside the mosaic; "
                        + "give one of this area"
                )
            }
            let scale = stored.scale.flatMap { $0.isNormal ? $0 : nil } ?? 1
            let isDeclared = stored.scale != nil || stored.offset != nil
            layers[name] = Band(
                file: info.file, number: 1, grid: grid, sample: stored.sample,
                nodata: stored.nodata.flatMap { $0.isFinite ? $0 : nil },
                zero: stored.hasMask ? .masked : .value,
                radiometry: Radiometry(
                    scale: scale, offset: (stored.offset ?? 0) / scale,
                    origin: isDeclared ? .fileScaleAndOffset : .assumed))
        }
        return layers.isEmpty ? nil : layers
    }

    private func info(_ address: String, as name: String) throws -> RasterInfo {
        let place = try owners.place(of: address)
        let files = SceneFiles(on: place.disk, ledger)
        do { return try files.info(files.address(of: place.path)) } catch {
            throw SceneError("cannot use \(name): \(error)")
        }
    }
}
