import Basics
import Files
import Foundation
import Requests

/// A data cube: a georeferenced NetCDF or Zarr variable that is read as a multi-band raster (Cubes.md). It is
/// thread-safe.
public final class Cube: Sendable {
    public let info: RasterInfo
    let access: SourceAccess
    /// Sharing is safe, because this only refers to a `StoredArray`, which any thread may read.
    nonisolated(unsafe) let planes: CubePlanes

    init(_ array: any StoredArray, in file: ArrayFile, by access: SourceAccess) throws {
        let header = array.header
        func refusal(_ reason: String) -> RasterError {
            RasterError("cannot use \(file.access.address.onOneLine): \(header.name.onOneLine) \(reason)")
        }
        guard let sample = header.sample else {
            throw refusal(
                """
                contains neither integers nor 32-bit or 64-bit floats; convert it, for example with \
                xarray's astype
                """
            )
        }
        guard header.shape.count >= 2, header.shape.product > 0 else {
            throw refusal("is empty, or has fewer than two dimensions; choose another variable")
        }
        let axes = try CubeAxes(header, in: file)
        let georeference = try CubeGrid(header, axes, in: file)
        var variable = try axes.variable(in: file)
        variable.warnings = georeference.warnings
        self.access = access
        planes = CubePlanes(
            array, sample, x: axes.x, y: axes.y, isMirrored: georeference.isMirrored,
            isSouthUp: georeference.isSouthUp)
        var attributes = header.attributes
        // odc-stac calls this attribute `nodata`.
        attributes["missing_value"] = attributes["missing_value"] ?? attributes["nodata"]
        let band = RasterInfo.Band(
            number: 1, sample: sample,
            nodata: (attributes.numbers("_fillvalue") + attributes.numbers("missing_value")).first
                ?? header.fill,
            hasMask: false, scale: attributes.numbers("scale_factor").first,
            offset: attributes.numbers("add_offset").first,
            blockColumns: planes.x.chunk, blockRows: planes.y.chunk, overviews: [],
            tags: attributes.filter { RasterInfo.tagNames.contains($0.key) })
        var versionParts = [try array.version()]
        if !Location(fileOf: file.access.path).isOnDisk, file.status != nil {
            versionParts.append(try VirtualFile.etag(file.access.path))
        }
        if !file.access.address.hasPrefix("/") {
            versionParts.append(Checksum.text(FileManager.default.currentDirectoryPath.utf8))
        }
        let version =
            [file.status.map { $0.modified == 0 ? "" : "\($0.modified)" } ?? SourceFile.zarrVersionPrefix]
            + versionParts.compactMap(\.self)
        info = RasterInfo(
            file: SourceFile(
                address: access.address, size: file.status?.size,
                version: version.joined(separator: SourceFile.versionSeparator)),
            driver: file.status == nil ? "Zarr" : "netCDF", grid: georeference.grid,
            bands: RasterInfo.Bands(repeating: band, count: planes.bandCount),
            structure: [:], variable: variable,
            chunks: BandChunks(
                columns: planes.x.chunk, rows: planes.y.chunk, depth: planes.depth, count: planes.bandCount,
                isVariable: true))
    }
}
