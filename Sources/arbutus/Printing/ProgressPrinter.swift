import Engine
import Foundation
import HTTP
import Plans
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
        /// Writes JSON lines to stdout.
        case events

        /// Chooses the style that suits stderr, or `silent` with `--json`.
        static func automatic(json: Bool) -> Style {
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

    private static let lastEvent = Mutex<ProgressValues?>(nil)
    private let style: Style
    private let started = ContinuousClock.now
    private let state = Mutex(State())

    init(_ style: Style) { self.style = style }

    /// Tells the user from now on whenever this process waits for a server.
    static func showWaits(_ style: Style) {
        HostOutages.shared.observe { text in
            switch style {
            case .silent: break
            case .lines: Terminal.say(Terminal.printable(text))
            case .redrawn: Terminal.say("\r\u{1B}[2K" + Terminal.printable(text))
            case .events:
                var values = lastEvent.withLock { $0 } ?? ProgressValues()
                values.waiting = text
                try? RunEvent(event: "progress", values: values).print()
            }
        }
    }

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

    /// Shows the progress of planning, once it has taken a second.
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
            Self.lastEvent.withLock { $0 = values }
            // A closed stdout is reported later, when the summary is written.
            try? RunEvent(event: "progress", values: values).print()
            state.lastShown = now
        case .silent, .lines, .redrawn, .events: break
        }
    }

    /// Clears the progress line, so that a message can follow.
    func clear() {
        state.withLock { state in
            guard state.isDrawn else { return }
            Terminal.write("\r\u{1B}[2K", to: .standardError)
            state.isDrawn = false
        }
    }

    /// Clears the progress line and ignores later reports.
    func finish() {
        state.withLock { $0.isFinished = true }
        clear()
    }

    private func due(_ last: Double?, _ now: Double, every seconds: Double) -> Bool {
        last.map { now - $0 >= seconds } ?? true
    }
}

extension JobPlanner {
    /// Makes the plan while showing its progress.
    func planned(threads: Int, showing style: ProgressPrinter.Style) throws -> (
        plan: MosaicPlan, sources: PlanSources
    ) {
        let printer = ProgressPrinter(style)
        defer { printer.finish() }
        return try planned(work: PlanningWork(threads: threads) { printer.report($0) })
    }
}
