import Basics
import Plans
import Products
import Requests

/// Accounts for the files, bands and dates that a request names (Description.md, Scenes).
///
/// The steps of planning do not report what they drop. The ledger compares what enters each step with what is
/// left at the end, so that nothing can get lost between them.
struct InputLedger {
    private struct Step {
        let reason: String
        var files: Set<String> = []
        var times: Set<Double> = []
    }

    static let filtered = "rejected by the filter"
    static let beyondLimits = "outside the chosen dates or cloud cover"
    static let duplicate = "a duplicate or an older processing"

    private var steps: [Step] = []
    private var unreadBands: Set<String> = []
    var strays: [NotAScene] = []

    /// Records the drafts that enter a step, and the reason for which that step drops any.
    mutating func note(_ drafts: [SceneDraft], droppedAs reason: String) {
        var step = Step(reason: reason)
        for draft in drafts where !draft.isFound {
            step.files.formUnion(draft.addresses)
            // Dates may be corrected in the first step.
            if let time = draft.about.acquired, !steps.isEmpty { step.times.insert(time) }
            if steps.isEmpty { unreadBands.formUnion(draft.unreadBands ?? []) }
        }
        steps.append(step)
    }

    /// Returns what is not used.
    ///
    /// - Parameters:
    ///   - kept: the drafts that have passed all steps.
    ///   - scenes: the scenes that were made of them, or nil if all their bands count as used.
    func unused(kept: [SceneDraft], scenes: [Scene]?) -> [UnusedInputs] {
        let named = kept.filter { !$0.isFound }
        let drafts = named + named.flatMap(\.parts)
        let present = Set(named.flatMap(\.addresses))
        let read = scenes.map { Set($0.flatMap(\.addresses)) } ?? present
        let names = Set((scenes ?? []).flatMap(\.bands.keys))
        var bands = unreadBands
        for draft in drafts where scenes != nil && draft.sources.count > 1 {
            let used = names.compactMap(draft.band(for:)).compactMap { draft.sources[$0] }
            for (name, source) in draft.sources where name != BandName.classification {
                if !used.contains(where: { ($0.address, $0.number) == (source.address, source.number) }) {
                    bands.insert(name)
                }
            }
        }
        var seenFiles = Set(read.map(Self.file)).union(strays.map(\.address))
        // Joining the parts of a scene may change their times, but not their days.
        var seenDays = Set(drafts.compactMap(\.about.acquired).map { ($0 / 86_400).rounded(.down) })
        var skipped = Dictionary(grouping: strays, by: \.reason).mapValues { $0.map(\.address) }
        var dates: [UnusedInputs?] = []
        for step in [Step(reason: NotAScene.otherBand, files: present)] + steps.reversed() {
            skipped[step.reason, default: []] += step.files.map(Self.file).filter {
                seenFiles.insert($0).inserted
            }
            let times = step.times.filter { seenDays.insert(($0 / 86_400).rounded(.down)).inserted }
            dates.append(UnusedInputs(.date, times.map(Timestamp.day), step.reason))
        }
        let files = skipped.sorted { $0.key < $1.key }.map { UnusedInputs(.file, Set($1), $0) }
        return (files + dates + [UnusedInputs(.band, bands, "not in any formula")]).compactMap(\.self)
    }

    private static func file(_ address: String) -> String { SubdatasetName(address)?.file ?? address }
}
