/// A run that ended with outputs, as a node that stores them remembers it. A later run overwrites the job's
/// header, and may end with less. The node then publishes these outputs again (Replicas.md, Finished
/// results).
public struct PublishedRun: Equatable, Sendable {
    /// The state with which the run ended. Its run is the one that made the outputs.
    public let state: RunState
    let outputs: Digest
    private let note: JobReason
    private let plan: Digest?
    private let fingerprint: Digest?
    private let sheets: SheetTally?
    /// Whether the plan is from the term that made the outputs, and not from a rival term.
    private let isPlanCertain: Bool

    /// Returns nil unless the header's run has ended with outputs.
    public init?(_ header: JobHeader) {
        guard let outputs = header.files?.outputs else { return nil }
        self.outputs = outputs
        state = RunState(run: header.outputsRun, outcome: header.state.outcome, author: header.state.author)
        note = header.note
        plan = header.termState.plan
        fingerprint = header.termState.fingerprint
        sheets = header.termState.sheets
        isPlanCertain = header.term == header.state.author
    }

    /// Returns the author for a run that is known only from its files. It is the lowest term, so that any
    /// other complete run takes precedence.
    public static func unknownAuthor(of header: JobHeader) -> Term {
        Term(counter: 0, node: header.term.node, start: 0)
    }

    /// Whether the run is known only from its files, which do not tell whether its sheets were complete.
    var isReconstructed: Bool { state.author.counter == 0 }

    var isComplete: Bool { state.outcome == .complete(outputs: outputs) }

    /// Returns whether `other` takes this run's place. Complete outputs give way only to complete ones.
    func isReplaced(by other: PublishedRun) -> Bool {
        guard isComplete == other.isComplete else { return other.isComplete }
        guard outputs == other.outputs else { return other.state > state }
        return other.isPlanCertain && (!isPlanCertain || other.state > state)
    }

    /// Returns whether the header offers users less than this run does.
    func isBetter(than header: JobHeader) -> Bool {
        guard !header.isDeleted else { return false }
        switch (state.outcome, header.state.outcome) {
        case (.complete, .complete(let current)) where current == outputs:
            // A rival term has replaced the plan that belongs to the outputs.
            return isPlanCertain && plan != nil && header.termState.plan != plan
                && header.state.author == state.author
        case (.complete, .complete):
            return header.outputsRun < header.state.run && header.outputsRun < state.run
        case (.complete, _): return state.run < header.state.run
        case (.partial(let done, _), .partial(let currentDone, .some)):
            return !header.isLive && state.run < header.state.run && header.termState.plan == plan
                && currentDone < done
        case (.partial, .partial), (.partial, .cancelled):
            return !header.isLive && state.run < header.state.run
        case (.partial, .running), (.partial, .complete), (.running, _), (.cancelled, _): return false
        }
    }

    /// Returns the header that publishes the outputs again, under a new term of the node that stores them.
    ///
    /// The outputs keep their author, and enter the header's own run if they can. A coordinator that
    /// completes that run in the meantime has a higher term, so its outputs win.
    func header(replacing current: JobHeader, term: Term) -> JobHeader {
        var header = current
        header.termState = TermState(term: term)
        header.termState.phase = .ended
        header.termState.plan = plan
        header.termState.fingerprint = fingerprint
        header.termState.sheets = sheets
        header.termState.deaths = current.termState.deaths
        guard current.state.outcome != state.outcome else { return header }
        header.state = RunState(run: current.state.run, outcome: state.outcome, author: state.author)
        if header.state < current.state {
            header.state = RunState(run: current.state.run.next, outcome: state.outcome, author: state.author)
        }
        header.note = isComplete ? .republished(from: state.run, in: header.state.run) : note
        header.outputReplicas = [term.node]
        header.replicaRemovals = 0
        invariant(
            header.state > current.state && !header.isLive, "\(header.state) cannot replace \(current.state)")
        return header
    }
}

extension JobHeader {
    /// The run that made the outputs. It is an earlier one if they were published again.
    public var outputsRun: RunID {
        guard note.code == .republished, let tally = note.tally else { return state.run }
        return RunID(min(UInt32(clamping: tally.count), state.run.number))
    }
}

extension JobReason {
    /// Explains why a job has the outputs of an earlier run.
    static func republished(from earlier: RunID, in current: RunID) -> JobReason {
        JobReason(
            "the files of \(earlier) were published again in place of a later run that did not complete",
            code: .republished, tally: Tally(Int(earlier.number), of: Int(current.number)))
    }
}
