import Cluster

/// Upgrades the job history events that older releases stored.
extension HistoryStep {
    /// The event with its reason code, derived from the fixed texts that releases up to 0.3.0 stored.
    var upgraded: HistoryStep {
        guard code == nil, let text else { return self }
        var step = self
        let first = String(text.prefix { $0.isLetter })
        let reason: JobReason.Code? =
            switch kind {
            case .wait where first == "waiting": .waitingToRetry
            case .wait where ["found", "opened", "checked"].contains(first): .findingScenes
            case .wait where text.hasSuffix(" sheets are complete"): .makingSheets
            case .attempt, .input, .failed: text.hasPrefix("cannot read ") ? .unreadable : nil
            default: nil
            }
        step.code = kind == .end ? first : reason?.rawValue
        return step
    }
}
