import ArgumentParser
import Transfers

/// `arbutus measure-transfer` measures encrypted transfers over loopback. `scripts/bench cluster` uses it.
struct MeasureTransferCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "measure-transfer",
        abstract: "Measures the cost of encrypted transfers on this machine.",
        shouldDisplay: false)

    @Option(help: "Megabytes to send over a loopback connection, from 1 to 100000.")
    var megabytes = 2000

    mutating func validate() throws {
        guard (1...100_000).contains(megabytes) else {
            throw ValidationError("invalid value \(megabytes) for --megabytes: use 1 to 100000")
        }
    }

    mutating func run() throws {
        let bytes = megabytes * 1_000_000
        let figures = try AsyncWork.run { try await EncryptedTransferBenchmark.run(bytes: bytes) }
        try Terminal.print(JSONText.of(figures))
    }
}
