/// Puts a COG together from blocks that are compressed already: header and directories, then the blocks of
/// the smallest overview first and of the full resolution last, row by row. No pixel is decoded.
///
/// The layout is GDAL's (https://gdal.org/drivers/raster/cog.html, "File format details"). Its "ghost area"
/// after the header declares this order, and the leader and trailer that frame each block.
public enum CogWriter {
    /// Receives all remote blocks in file order, and returns the function that delivers them in that order.
    public typealias RemoteBlocks = ([(task: Int, part: Blob.Part)]) -> (Blob.Part, Int) throws -> [UInt8]

    /// Writes the COG to the empty `file`, which the caller must finish.
    ///
    /// - Parameters:
    ///   - firstLevel: the blocks of finer levels, which end the file, are left to the caller.
    ///   - locate: the framed block at level, block row and block column; nil for one without a valid pixel.
    ///     Asked once for each block.
    ///   - progress: called with the bytes just written, after each block; throw from it to stop.
    /// - Returns: the bytes written.
    /// - Throws: `RasterError` when the CRS cannot be written, a block cannot be read or the disk is full;
    ///   what `locate` and `progress` throw.
    @discardableResult
    public static func write(
        _ image: CogImage, to file: OutputWriter, firstLevel: Int = 0,
        locate: (_ level: Int, _ row: Int, _ column: Int) throws -> BlockLocation?,
        progress: (_ bytes: Int) throws -> Void = { _ in }, remote: RemoteBlocks? = nil
    ) throws -> Int {
        let plan = try CogPlan(image, locate: locate)
        let header = plan.header()
        try header.withUnsafeBytes { try file.append($0) }
        try progress(header.count)
        let blocks = plan.locations.dropFirst(firstLevel).reversed().joined().compactMap(\.self)
        let read = remote?(
            blocks.compactMap {
                if case .remote(let task, let part) = $0.source { (task, part) } else { nil }
            })
        for block in blocks {
            switch block.source {
            case .file(let descriptor, let offset):
                try file.append(block.length, from: descriptor, at: offset)
            case .remote(let task, let part):
                guard let read else { preconditionFailure("nothing reads the remote blocks of task \(task)") }
                try read(part, task).withUnsafeBytes { try file.append($0) }
            }
            try progress(block.length)
        }
        return file.byteCount
    }
}
