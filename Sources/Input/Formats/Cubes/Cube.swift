import Foundation
import Mosaic

/// A variable of NetCDF or Zarr with its place, open for all threads (Cubes.md).
public final class Cube: Sendable {
    public let info: RasterInfo
    let access: SourceAccess
    /// It only refers to a `StoredArray`, which any thread may read.
    nonisolated(unsafe) let planes: CubePlanes

    init(_ array: any StoredArray, in file: ArrayFile, by access: SourceAccess) throws {
        let header = array.header
        func refusal(_ reason: String) -> RasterError {
            RasterError("cannot use \(file.access.address.onOneLine): \(header.name.onOneLine) \(reason)")
        }
        guard let sample = header.sample else {
            throw refusal(
                "has no integers, and no floats of 32 or 64 bits; convert it, such as with astype of xarray")
        }
        guard header.shape.count >= 2, header.shape.product > 0 else {
            throw refusal("is empty, or no map; choose another variable")
        }
        let axes = try CubeAxes(header, in: file)
        let place = try CubeGrid(header, axes, in: file)
        var variable = try axes.variable(in: file)
        variable.warnings = place.warnings
        self.access = access
        planes = CubePlanes(
            array, sample, x: axes.x, y: axes.y, isMirrored: place.isMirrored, isSouthUp: place.isSouthUp)
        var said = header.attributes
        // odc-stac has a word of its own.
        said["missing_value"] = said["missing_value"] ?? said["nodata"]
        let band = RasterInfo.Band(
            number: 1, sample: sample,
            nodata: (said.numbers("_fillvalue") + said.numbers("missing_value")).first ?? header.fill,
            hasMask: false, scale: said.numbers("scale_factor").first,
            offset: said.numbers("add_offset").first,
            blockColumns: planes.x.chunk, blockRows: planes.y.chunk, overviews: [],
            tags: said.filter { RasterInfo.tagNames.contains($0.key) })
        var marks = [try array.version()]
        if !PeerAddress.isOnDisk(file.access.path), file.status != nil {
            marks.append(try VirtualFile.etag(file.access.path))
        }
        if !file.access.address.hasPrefix("/") {
            marks.append(Checksum.text(FileManager.default.currentDirectoryPath.utf8))
        }
        let version =
            [file.status.map { $0.modified == 0 ? "" : "\($0.modified)" } ?? SourceFile.ofStore]
            + marks.compactMap(\.self)
        info = RasterInfo(
            file: SourceFile(
                address: access.address, size: file.status?.size,
                version: version.joined(separator: SourceFile.mark)),
            driver: file.status == nil ? "Zarr" : "netCDF", grid: place.grid,
            bands: RasterInfo.Bands(repeating: band, count: planes.bandCount),
            structure: [:], variable: variable,
            chunks: BandChunks(
                columns: planes.x.chunk, rows: planes.y.chunk, depth: planes.depth, count: planes.bandCount,
                isVariable: true))
    }
}

extension SourceFile {
    /// The version of a Zarr array begins so. Its chunks are checked as they are read.
    static let ofStore = "store"
}
