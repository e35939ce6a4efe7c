import Foundation
import Plans
import Requests
import Writers

/// Describes a finished partition, so that the coordinator can write `mosaic.json`, `provenance.json` and the
/// summary without reading a task's result.
public struct PartitionRecord: Codable, Sendable {
    /// The record is stored with the partition's files under this name.
    public static let fileName = "partition.json"

    private struct OutputRecord: Codable {
        let counts: ReasonCounts
        /// Holds the bit patterns of the statistics, because JSON has no infinite numbers.
        let statistics: [UInt64]
        let cog: WrittenFile?
        var png: WrittenFile?
        let outOfRange: Int?
    }

    private var outputs: [String: OutputRecord] = [:]
    private var tasks: [Int: TaskFacts] = [:]
    let overlays: [WrittenFile]
    let provenance: [WrittenFile]

    private enum CodingKeys: String, CodingKey {
        case outputs = "products"
        case tasks, overlays, provenance
    }

    init(_ made: [WrittenOutput], overlays: [WrittenFile], provenance: [WrittenFile], tasks: [Int: TaskFacts])
    {
        self.overlays = overlays
        self.provenance = provenance
        self.tasks = tasks
        for output in made {
            let statistics = output.statistics
            let numbers = [
                Double(statistics.count), Double(statistics.minimum), Double(statistics.maximum),
                statistics.sum, statistics.deviations,
            ]
            outputs[output.layer.name] = OutputRecord(
                counts: output.counts, statistics: numbers.map(\.bitPattern), cog: output.cog,
                png: output.png, outOfRange: output.outOfRange > 0 ? output.outOfRange : nil)
        }
    }

    /// Merges the records of all partitions, in which a COG comes before its PNG.
    init(joining records: [PartitionRecord]) {
        (overlays, provenance) = (records.flatMap(\.overlays), records.flatMap(\.provenance))
        for record in records {
            tasks.merge(record.tasks) { first, _ in first }
            for (name, stored) in record.outputs { outputs[name, default: stored].png = stored.png }
        }
    }

    /// The partition's files that users get.
    public var files: [WrittenFile] {
        outputs.sorted { $0.key < $1.key }.flatMap { [$1.cog, $1.png].compactMap(\.self) } + overlays
            + provenance
    }

    func bytes() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return Array(try encoder.encode(self))
    }

    func facts(ofTask number: Int) throws -> TaskFacts {
        guard let facts = tasks[number] else { throw Self.lacking("task \(number)") }
        return facts
    }

    /// Returns the outputs of one period.
    func outputs(of mosaic: MosaicPlan) throws -> [WrittenOutput] {
        try zip(mosaic.outputs, mosaic.layers).map { output, layer in
            let numbers = outputs[output.name]?.statistics.map(Double.init(bitPattern:)) ?? []
            guard let stored = outputs[output.name], numbers.count == 5,
                let count = Int(exactly: numbers[0])
            else { throw Self.lacking(output.name) }
            var statistics = PixelStatistics.none
            statistics.count = count
            statistics.minimum = Float(numbers[1])
            statistics.maximum = Float(numbers[2])
            (statistics.sum, statistics.deviations) = (numbers[3], numbers[4])
            return WrittenOutput(
                layer: output, band: layer.variable.name, period: mosaic.period(of: layer),
                scenes: mosaic.scenes(of: layer),
                counts: stored.counts, statistics: statistics, cog: stored.cog, png: stored.png,
                outOfRange: stored.outOfRange ?? 0)
        }
    }

    private static func lacking(_ what: String) -> EngineError {
        EngineError("the metadata of \(what) is missing from the job's results; submit the job again")
    }
}
