import Foundation

/// The progress of `arbutus sample`, which writes synthetic Sentinel-2 granules.
public struct SampleProgress: Hashable, Sendable {
    /// The name of the current granule.
    public let granule: String
    /// The current step, such as `drawing` or `encoding`.
    public let activity: String
    /// The completed fraction of the whole sample, from 0 to 1.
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

    /// A granule takes about 7 bytes per pixel, and 13 more while it is being written.
    private func checkSpace(at path: String) throws {
        let pixels = options.size * options.size
        let needed = pixels * (7 * options.granules + 13)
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
