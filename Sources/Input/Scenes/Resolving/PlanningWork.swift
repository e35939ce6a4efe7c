import Raster
import Synchronization
import Threads

/// How far the planning of a job is.
public struct PlanningProgress: Codable, Hashable, Sendable, CustomStringConvertible {
    /// What is counted, in the order in which it happens.
    public enum Step: Codable, Sendable { case finding, opening, checking }

    public let step: Step
    public let done: Int
    public let total: Int

    public var description: String {
        switch step {
        case .finding: "found \(done) of \(total) scenes"
        case .opening: "opened \(done) of \(total) files"
        case .checking: "checked \(done) of \(total) scenes"
        }
    }
}

/// How scenes are planned: side by side, and with whose knowledge.
public struct PlanningWork: Sendable {
    let threads: Int
    public let progress: @Sendable (PlanningProgress) throws -> Void
    /// Is nil if this process plans alone.
    public var helpers: (any PlanningPeers)?
    public var cache: DescriptionCache?
    /// Is told the files that the scenes consist of, such as the assets of items, before they are opened.
    public var willRead: (@Sendable ([String]) -> Void)?

    /// - Parameters:
    ///   - threads: for scenes on disks. Those at servers get as many as their host takes requests.
    ///   - progress: called from any thread; what it throws ends the planning.
    public init(threads: Int = 1, progress: @escaping @Sendable (PlanningProgress) throws -> Void = { _ in })
    {
        (self.threads, self.progress) = (threads, progress)
    }

    /// What `body` makes of each item, in their order.
    ///
    /// - Parameter addresses: of the files that it reads.
    /// - Throws: what `progress` throws; the error of a source that cannot be reached, where reads are
    ///   watched.
    func map<Item: Sendable, Answer: Sendable>(
        _ items: [Item], as step: PlanningProgress.Step, reading addresses: some Sequence<String>,
        _ body: @escaping @Sendable (Item) throws -> Answer
    ) throws -> [Result<Answer, any Error>] {
        let state = Mutex<(done: Int, stop: (any Error)?)>((0, nil))
        let count = max(threads, ServerReads.shared.connections(for: addresses) ?? 1)
        let watch = ReadWatch.current
        let answers = items.mapSideBySide(threads: count) { item -> (Result<Answer, any Error>, ReadWatch) in
            let own = ReadWatch(began: watch?.began ?? .now)
            if let stop = state.withLock({ $0.stop }) { return (.failure(stop), own) }
            let answer = Result { try watch == nil ? body(item) : own.watching { try body(item) } }
            // No plan can come of this attempt, and each further file would wait for the same source.
            let passing = own.faults.filter { $0.error.failure?.passes == true }
            state.withLock { state in
                if let fault = passing.first(where: \.isThrown) ?? passing.first {
                    state.stop = state.stop ?? fault.error
                    return
                }
                state.done += 1
                do {
                    try progress(PlanningProgress(step: step, done: state.done, total: items.count))
                } catch { state.stop = error }
            }
            return (answer, own)
        }
        for (_, own) in answers { watch?.add(own) }
        if let stop = state.withLock({ $0.stop }) { throw stop }
        return answers.map(\.0)
    }
}
