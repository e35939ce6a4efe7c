import Foundation
import Mosaic
import Raster

/// How far a sample is.
public struct SampleProgress: Hashable, Sendable {
    /// The granule in work.
    public let granule: String
    /// What is done to it: `drawing`, `encoding`.
    public let activity: String
    /// Share of the whole sample, 0 to 1.
    public let share: Double
}

/// Writes the granules of a sample: the same bytes for the same options on every run.
public struct SampleWriter: Sendable {
    private let options: SampleOptions

    public init(_ options: SampleOptions) { self.options = options }

    /// Draws and writes all granules, and hands back their paths.
    ///
    /// They appear in the output folder together at the end; after an error nothing is left.
    ///
    /// - Parameter progress: called often; what it throws ends the work.
    /// - Throws: `SampleError` for impossible options, an output folder that holds something else, a full
    ///   disk.
    public func write(progress: (SampleProgress) throws -> Void = { _ in }) throws -> [String] {
        try options.check()
        let folder = try SampleFolder(options.outputFolder, force: options.force)
        try checkSpace(at: folder.workPath)
        var granules: [String] = []
        for index in 0..<options.granules {
            let granule = try Granule(index, of: options)
            let writer = GranuleWriter(granule, options: options, folder: folder.workPath)
            granules.append(
                try writer.write { activity, share in
                    let whole = (Double(index) + share) / Double(options.granules)
                    try progress(SampleProgress(granule: writer.name, activity: activity, share: whole))
                })
        }
        try folder.publish(granules)
        return granules.map { "\(options.outputFolder)/\($0)" }
    }

    /// About 7 bytes a pixel are kept, and 10 more are needed while a granule is in work.
    private func checkSpace(at path: String) throws {
        let pixels = options.size * options.size
        let needed = pixels * (7 * options.granules + 10)
        let free = BandFile.freeBytes(at: path)
        guard free > needed else {
            throw SampleError(
                "\(options.granules) granules of \(options.size) px need about \(needed >> 20) "
                    + "MB, but the disk of \(options.outputFolder) has \(free >> 20) MB free; free "
                    + "some space, or choose a smaller --size"
            )
        }
    }
}
