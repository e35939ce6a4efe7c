/// Decides which node works on which batch of one step of planning a job, such as finding or opening its
/// scenes. The provider of a batch is the node that stores its files, or nil for the planning node.
struct BatchQueue: Sendable {
    struct Batch: Sendable {
        let provider: String?
        /// The indices of the batch's items within the planning step.
        let items: [Int]
        /// The node that opened the files in the previous step.
        fileprivate let lastHelper: String?
        fileprivate var state = State.waiting
    }

    fileprivate enum State: Equatable {
        case waiting
        case running(since: ContinuousClock.Instant)
        /// The batch is done, or the planning node has taken it.
        case closed
    }

    /// Below this count, processing local items is faster than sending them to another node.
    static let minItems = 32
    private static let batchSizes = 8...256
    private static let batchesPerNode = 8
    /// Within these bounds, there is one helper for every `itemsPerHelper` items. More cost more than they
    /// save.
    private static let helperCounts = 8...32
    private static let itemsPerHelper = 128

    private(set) var batches: [Batch] = []
    /// The nodes that are asked to work on batches for the planning node.
    private(set) var helpers: [String] = []
    /// The nodes that could not help with each provider's files.
    private var failedHelpers: [String?: Set<String>] = [:]

    /// Where nodes and items are plenty, the planning node only hands out batches, for as long as the helpers
    /// deliver.
    private(set) var delegatesAll = false

    init(_ itemsByProvider: [String?: [Int]], nodes: [String], lastHelpers: [Int: String] = [:]) {
        let providers = nodes.filter { itemsByProvider[$0] != nil }
        let wanted = itemsByProvider.values.joined().count / Self.itemsPerHelper
        let maxHelpers = min(max(wanted, Self.helperCounts.lowerBound), Self.helperCounts.upperBound)
        for provider in (nodes.isEmpty ? [] : [nil]) + providers.map(Optional.some) {
            guard let items = itemsByProvider[provider], provider != nil || items.count >= Self.minItems
            else {
                continue
            }
            // The batches of a node that has their headers cached take about equal times, and so can be
            // larger.
            let count = lastHelpers.isEmpty ? Self.batchesPerNode : Self.batchesPerNode / 2
            let evenSize = items.count / (count * (min(nodes.count, maxHelpers) + 1))
            let size =
                items.count < Self.minItems
                ? items.count : min(max(evenSize, Self.batchSizes.lowerBound), Self.batchSizes.upperBound)
            let groups = Dictionary(grouping: items) { lastHelpers[$0] }
            for (helper, group) in groups.sorted(by: { $0.value[0] < $1.value[0] }) {
                batches += stride(from: 0, to: group.count, by: size).map {
                    Batch(provider: provider, items: Array(group[$0...].prefix(size)), lastHelper: helper)
                }
            }
        }
        let spare = max(0, batches.count - max(1, providers.count))
        helpers = providers + nodes.filter { itemsByProvider[$0] == nil }.prefix(min(spare, maxHelpers))
        delegatesAll = min(helpers.count, wanted) >= maxHelpers && nodes.count >= 2 * maxHelpers
    }

    /// Whether no helper will add anything. The planning node reads the files of a failed provider itself.
    var isFinished: Bool {
        batches.allSatisfy { batch in
            batch.state == .closed || batch.provider.map { hasFailed($0, batch) } == true
        }
    }

    /// Returns the next batch for a helper, its own files first. Each helper starts at its own position in
    /// the list, so that it gets the same files in the next job and finds them in its cache.
    mutating func take(for helper: String, now: ContinuousClock.Instant) -> Int? {
        let start = batches.count * ((helpers.firstIndex(of: helper) ?? 0) + 1) / (helpers.count + 1)
        let open = batches.indices.lazy.map { [count = batches.count] in ($0 + start) % count }
            .filter { [self] in batches[$0].state == .waiting && !hasFailed(helper, batches[$0]) }
        let familiar =
            open.first { batches[$0].provider == helper } ?? open.first { batches[$0].lastHelper == helper }
        guard let next = familiar ?? open.first else {
            return nil
        }
        batches[next].state = .running(since: now)
        return next
    }

    /// Returns the next batch for the planning node: a waiting one, or else one that a helper is late with.
    mutating func takeLocal(lateIfBefore deadline: ContinuousClock.Instant) -> Int? {
        let next =
            batches.firstIndex { $0.provider == nil && $0.state == .waiting && !delegatesAll }
            ?? batches.firstIndex {
                if case .running(let since) = $0.state {
                    $0.provider == nil && since < deadline
                } else {
                    false
                }
            }
        if let next {
            batches[next].state = .closed
            delegatesAll = false
        }
        return next
    }

    /// Returns whether a helper's answer is still wanted.
    mutating func finish(_ batch: Int) -> Bool { exchange(&batches[batch].state, with: .closed) != .closed }

    mutating func fail(_ batch: Int, on helper: String) {
        failedHelpers[batches[batch].provider, default: []].insert(helper)
        if 2 * failedHelpers[nil, default: []].count > helpers.count || batches[batch].provider != nil {
            delegatesAll = false
        }
        if batches[batch].state != .closed { batches[batch].state = .waiting }
    }

    private func hasFailed(_ helper: String, _ batch: Batch) -> Bool {
        failedHelpers[batch.provider]?.contains(helper) == true
    }
}
