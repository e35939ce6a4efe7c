import Engine
import Foundation
import Mosaic
import Scenes

/// A line of `--json-lines` (Commands.md, JSON lines): what happens in a run, as values.
struct RunEvent<Values: Encodable>: Encodable {
    private enum EventKey: CodingKey { case event }

    let event: String
    let values: Values

    func encode(to encoder: any Encoder) throws {
        try values.encode(to: encoder)
        var keys = encoder.container(keyedBy: EventKey.self)
        try keys.encode(event, forKey: .event)
    }

    /// Writes it to stdout.
    func print() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        try Terminal.print(String(decoding: try encoder.encode(self), as: UTF8.self))
    }
}

/// How far a phase is.
struct ProgressValues: Encodable {
    /// `finding`, `opening`, `checking`, `rendering` or `assembling`.
    let phase: String
    /// Scenes, files, tasks or bytes.
    let done: Int
    let total: Int
    let percent: Int
    var secondsLeft: Double?

    init(_ progress: PlanningProgress) {
        (phase, done, total) = ("\(progress.step)", progress.done, progress.total)
        percent = 100 * done / max(1, total)
    }

    init(_ line: ProgressLine) {
        let now = line.progress
        phase = now.phase.rawValue
        (done, total) =
            now.phase == .rendering ? (now.tasksDone, now.tasksTotal) : (now.bytesWritten, now.bytesExpected)
        percent = Int(line.share * 100)
        secondsLeft = line.remaining?.rounded()
    }
}
