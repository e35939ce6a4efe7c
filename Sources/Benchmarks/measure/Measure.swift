import ArgumentParser
import Basics
import Figures
import Foundation

/// The program that `scripts/bench` runs for the measurements that need no real node. It prints them as JSON.
@main struct Measure: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "measure", abstract: "Runs one benchmark for scripts/bench, and prints it as JSON.",
        subcommands: [MeasureProtocol.self, MeasureTransfer.self])
}

/// `measure protocol` simulates one row of the protocol's table of figures.
struct MeasureProtocol: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "protocol", abstract: "Measures the cluster protocol by simulation.")

    /// The measurements of all seeds.
    private struct Report: Encodable {
        /// The values of each metric. Infinity is written as 1e300.
        var numbers: [String: [Double]] = [:]
        /// Each violated invariant, with its seed and a description.
        var violated: [String] = []
    }

    @Argument(help: "The name of the row, such as steal-16.")
    var name: String

    @Option(help: "Run the seeds from 1 to this number.")
    var seeds: UInt64 = 1

    func run() throws {
        guard let row = FigureRow(rawValue: name) else {
            let known = FigureRow.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("unknown row \(name); use one of \(known)")
        }
        var report = Report()
        for seed in stride(from: 1, through: seeds, by: 1) {
            let metrics = row.measure(
                seed: seed, stopwatch: { ContinuousClock().measure($0).inSeconds },
                violated: { report.violated.append($0) })
            for (metric, values) in metrics {
                report.numbers[metric, default: []] += values.map { $0.isFinite ? $0 : 1e300 }
            }
        }
        try printJSON(report)
    }
}

/// `measure transfer` sends 2 GB over an encrypted loopback connection.
struct MeasureTransfer: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer", abstract: "Measures the cost of encrypted transfers on this machine.")

    func run() async throws { try printJSON(await EncryptedTransferBenchmark.run(bytes: 2_000_000_000)) }
}

private func printJSON(_ value: some Encodable) throws {
    print(String(decoding: try JSONEncoder().encode(value), as: UTF8.self))
}
