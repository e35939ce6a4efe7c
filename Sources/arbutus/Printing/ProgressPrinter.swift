import Engine
import Foundation
import Mosaic
import Scenes
import Synchronization

/// Shows a job's progress on stderr: one redrawn line on a terminal, at most ten times a second; plain lines
/// in a pipe, at most one in five seconds.
final class ProgressPrinter: Sendable {
    /// How to show progress.
    enum Style: Sendable {
        case silent
        case lines
        case redrawn(colour: Bool)
        /// JSON lines on stdout.
        case events

        /// Silent with `--json`; otherwise what stderr is good for.
        static func fitting(json: Bool) -> Style {
            if json { return .silent }
            return Terminal.canRedraw ? .redrawn(colour: Terminal.wantsColour) : .lines
        }
    }

    private struct State {
        var line = ProgressLine()
        var lastShown: Double?
        var isDrawn = false
        var isFinished = false
    }

    private let style: Style
    private let started = ContinuousClock.now
    private let state = Mutex(State())

    init(_ style: Style) { self.style = style }

    /// Takes a report from any thread.
    func report(_ progress: RenderProgress) {
        let now = (ContinuousClock.now - started) / .seconds(1)
        state.withLock { state in
            // Until the tasks are counted, there is nothing to tell.
            guard !state.isFinished, progress.phase != .rendering || progress.tasksTotal > 0 else { return }
            state.line.update(progress, at: now)
            let line = state.line
            show(ProgressValues(line), at: now, &state) {
                line.bar(columns: Terminal.columns, colour: $0)
            } or: {
                line.plain
            }
        }
    }

    /// The same of the planning, once that has taken a second.
    func report(_ progress: PlanningProgress) {
        let now = (ContinuousClock.now - started) / .seconds(1)
        state.withLock { state in
            guard !state.isFinished, now >= 1 else { return }
            show(ProgressValues(progress), at: now, &state) { _ in
                String("planning: \(progress)".prefix(max(0, Terminal.columns - 1)))
            } or: {
                "planning: \(progress)"
            }
        }
    }

    /// - Parameter drawn: the line for a terminal, in colour or not.
    private func show(
        _ values: ProgressValues, at now: Double, _ state: inout State, drawn: (Bool) -> String,
        or plain: () -> String
    ) {
        switch style {
        case .lines where due(state.lastShown, now, every: 5):
            Terminal.say(plain())
            state.lastShown = now
        case .redrawn(let colour) where due(state.lastShown, now, every: 0.1):
            Terminal.write("\r\u{1B}[2K" + drawn(colour), to: .standardError)
            state.lastShown = now
            state.isDrawn = true
        case .events where due(state.lastShown, now, every: 0.25):
            // A reader that is gone is noticed with the summary.
            try? RunEvent(event: "progress", values: values).print()
            state.lastShown = now
        case .silent, .lines, .redrawn, .events: break
        }
    }

    /// Takes the redrawn line away, so that words can follow.
    func clear() {
        state.withLock { state in
            guard state.isDrawn else { return }
            Terminal.write("\r\u{1B}[2K", to: .standardError)
            state.isDrawn = false
        }
    }

    /// Takes the redrawn line away for good; reports that come later are not shown.
    func finish() {
        state.withLock { $0.isFinished = true }
        clear()
    }

    private func due(_ last: Double?, _ now: Double, every seconds: Double) -> Bool {
        last.map { now - $0 >= seconds } ?? true
    }
}

extension JobPlanner {
    /// Makes the plan and shows how far that is.
    func planned(threads: Int, showing style: ProgressPrinter.Style) throws -> (
        plan: MosaicPlan, sources: PlanSources
    ) {
        let printer = ProgressPrinter(style)
        defer { printer.finish() }
        return try planned(work: PlanningWork(threads: threads) { printer.report($0) })
    }
}
