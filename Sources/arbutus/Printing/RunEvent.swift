import Engine
import Foundation
import Scenes

/// One line of `--json-lines` output: a progress report, a warning or the summary (Commands.md, JSON lines).
struct RunEvent<Values: Encodable>: Encodable {
    private enum EventKey: CodingKey { case event }

    let event: String
    let values: Values

    func encode(to encoder: any Encoder) throws {
        try values.encode(to: encoder)
        var keys = encoder.container(keyedBy: EventKey.self)
        try keys.encode(event, forKey: .event)
    }

    /// Writes the event to stdout.
    func print() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        try Terminal.print(String(decoding: try encoder.encode(self), as: UTF8.self))
    }
}

/// The payload of a `progress` event.
struct ProgressValues: Encodable {
    /// The phase is `finding`, `opening`, `checking`, `rendering` or `assembling`.
    let phase: String
    /// The number of finished scenes, files, tasks or bytes, depending on the phase.
    let done: Int
    let total: Int
    let percent: Int
    var secondsLeft: Double?
    /// Says for which server the run waits.
    var waiting: String?

    /// Creates the initial progress, before any scene is found.
    init() {
        phase = "finding"
        done = 0
        total = 0
        percent = 0
    }

    init(_ progress: PlanningProgress) {
        phase = "\(progress.step)"
        done = progress.done
        total = progress.total
        percent = 100 * done / max(1, total)
    }

    init(_ line: ProgressLine) {
        let now = line.progress
        phase = now.phase.rawValue
        (done, total) =
            now.phase == .rendering ? (now.tasksDone, now.tasksTotal) : (now.bytesWritten, now.bytesExpected)
        percent = Int(line.fraction * 100)
        secondsLeft = line.remaining?.rounded()
    }
}
