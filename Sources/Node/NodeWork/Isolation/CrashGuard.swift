import Basics
package import Cluster
import Engine
import Files
import NodeDisk
import NodeState
import Plans
import Requests
import Scenes
import Synchronization
import Threads

/// Keeps a file that crashes its decoder from killing one node after the other. While there is reason to
/// suspect a request's inputs, a child process reads them first (Inquiries.md, Crashes).
package final class CrashGuard: Sendable {
    /// The hash of the inputs that this thread is reading.
    @TaskLocal static var inputs: UInt32?
    @TaskLocal private static var isDistrusted = false

    private struct State {
        var evidence = CrashEvidence()
        /// The trials that have passed since the last member vanished.
        var passed = BoundedCache<[Int], Bool>(limit: 10_000)
    }

    package let marks: CrashMarks
    private let readEvidence: @Sendable () -> CrashEvidence?
    private let state = Mutex(State())

    /// - Parameter evidence: returns nil if the protocol does not answer. It may block.
    package init(_ marks: CrashMarks, evidence: @escaping @Sendable () -> CrashEvidence?) {
        self.marks = marks
        readEvidence = evidence
    }

    static func hash(_ bytes: some Sequence<UInt8>) -> UInt32 {
        UInt32(truncatingIfNeeded: Digest(of: Array(bytes)).words.0)
    }

    /// Identifies what a request reads, whatever its view, dates and formulas.
    static func hash(of request: MosaicRequest) -> UInt32 {
        var named = request
        if request.search != nil { named.found = nil }
        let addresses = (named.addresses + (request.items ?? [])).map(URLSignature.removed)
        return hash((addresses + [request.search?.stac ?? ""]).joined(separator: " ").utf8)
    }

    /// Asks the protocol for the latest evidence. Returns false if it does not answer.
    @discardableResult
    func refresh() -> Bool {
        guard let evidence = readEvidence() else { return false }
        state.withLock {
            if !evidence.unexplained.isSubset(of: $0.evidence.unexplained) { $0.passed.removeAll() }
            $0.evidence = evidence
        }
        return true
    }

    func suspects(_ inputs: UInt32) -> Bool { state.withLock { $0.evidence.suspects.contains(inputs) } }

    /// Returns whether a task reads a file that has crashed a process.
    func suspects(task: Int, of plan: MosaicPlan) -> Bool {
        guard state.withLock({ !$0.evidence.suspects.isEmpty }) else { return false }
        return plan.tasks[task].scenes.flatMap { plan.scenes[$0].allBands.flatMap(\.files) }.contains {
            suspects(Self.hash($0.address.utf8))
        }
    }

    /// Tells the cluster what has crashed a child process.
    func note(_ death: ChildDeath) {
        guard death.isCrash else { return }
        marks.confirm(death.files.prefix(2).map { Self.hash($0.utf8) } + [Self.inputs].compactMap(\.self))
    }

    /// Runs `trial` if the inputs of this thread may crash the node.
    ///
    /// - Parameter kind: tells apart the trials that read different parts of the inputs.
    func ifSuspicious(kind: Int, _ trial: () throws -> Void) throws {
        guard let inputs = Self.inputs else { return }
        let key = [Int(inputs), kind]
        let isKnown = refresh()
        let isUntried = state.withLock { !$0.evidence.unexplained.isEmpty && $0.passed[key] == nil }
        guard !isKnown || isUntried || Self.isDistrusted || suspects(inputs) else { return }
        do {
            try trial()
            state.withLock { $0.passed[key] = true }
        } catch let death as ChildDeath where death.isCrash {
            note(death)
            throw InputCrash(cause: "\(death)")
        } catch is RuntimeError {
            // The request is wrong, and the node's own attempt ends at the same place with a more exact
            // error.
            return
        }
    }

    /// Runs `body`, which reads the inputs with this hash.
    func reading<Value>(_ inputs: UInt32?, isMarked: Bool, isDistrusted: Bool, _ body: () throws -> Value)
        rethrows -> Value
    {
        try Self.$inputs.withValue(inputs) {
            try Self.$isDistrusted.withValue(isDistrusted) {
                try marks.marking(isMarked ? inputs : nil, body)
            }
        }
    }
}
