import CKernels

/// The trees of a `TreeEnsembleClassifier` or `TreeEnsembleRegressor`, laid out for `arb_forest`.
struct Forest {
    private static let maxWeights = 1 << 28

    private(set) var trees: [arb_tree] = []
    private(set) var slots: [arb_slot] = []
    private(set) var weights: [Float] = []
    /// The sums that leaves add to.
    private(set) var used = 0...0
    let features, targets: Int
    /// The lowest and the highest threshold of each feature that some tree tests.
    private(set) var thresholds: [ClosedRange<Double>?]

    /// A node of a tree. `low` is for keys up to the limit, and −1 in a leaf.
    private struct Branch {
        var limit: UInt32 = 0
        var (feature, low, high) = (0, -1, -1)
    }

    private enum Mode: String, CaseIterable {
        case leaf = "LEAF"
        case atMost = "BRANCH_LEQ"
        case less = "BRANCH_LT"
        case atLeast = "BRANCH_GTE"
        case greater = "BRANCH_GT"
        case equal = "BRANCH_EQ"
        case unequal = "BRANCH_NEQ"
    }

    /// The lists of the file.
    private struct Lists {
        let tree, id, feature, yes, no, leafTree, leaf, target: [Int32]
        let threshold, weight: [Double]
        var modes: [Mode] = []

        init(_ node: OnnxNode, leaves word: String) throws {
            (tree, id) = (try node.places("nodes_treeids"), try node.places("nodes_nodeids"))
            (yes, no) = (try node.places("nodes_truenodeids"), try node.places("nodes_falsenodeids"))
            (feature, threshold) = (try node.places("nodes_featureids"), try node.numbers("nodes_values"))
            (leafTree, leaf) = (try node.places(word + "_treeids"), try node.places(word + "_nodeids"))
            (target, weight) = (try node.places(word + "_ids"), try node.numbers(word + "_weights"))
            let (known, names) = (Mode.allCases, Mode.allCases.map { Array($0.rawValue.utf8) })
            var modes: [Mode] = []
            try node.attributes["nodes_modes"]?.forEach(9) { _, text in
                guard let text, let place = names.firstIndex(where: { $0.elementsEqual(text) }) else {
                    throw node.unsupported("with an unknown comparison")
                }
                modes.append(known[place])
                return true
            }
            self.modes = modes
            guard
                Set([tree, id, feature, yes, no].map(\.count) + [threshold.count, modes.count]).count == 1,
                Set([leafTree, leaf, target].map(\.count) + [weight.count]).count == 1
            else { throw ModelError.damaged("the lists of its trees differ in length") }
            guard weight.allSatisfy({ Float($0).isFinite }) else {
                throw ModelError.damaged("a leaf has no finite value")
            }
        }
    }

    /// - Parameter word: what the attributes of leaves begin with.
    init(_ node: OnnxNode, leaves word: String, features: Int, targets: Int) throws {
        (self.features, self.targets) = (features, targets)
        guard features <= ARB_TREE_FEATURES else { throw node.unsupported("with \(features) features") }
        thresholds = Array(repeating: nil, count: features)
        let lists = try Lists(node, leaves: word)
        let (nodes, leaves) = (Self.runs(of: lists.tree), Self.runs(of: lists.leafTree))
        guard let low = lists.target.min(), let high = lists.target.max(), low >= 0, high < targets,
            leaves.keys.allSatisfy({ nodes[$0] != nil })
        else { throw ModelError.damaged("a leaf has a class or tree out of range") }
        used = Int(low)...Int(high)
        for (tree, runs) in nodes.sorted(by: { $0.value[0].lowerBound < $1.value[0].lowerBound }) {
            try add(Array(runs.joined()), Array(leaves[tree, default: []].joined()), lists)
        }
    }

    /// Where each tree has its entries.
    private static func runs(of trees: [Int32]) -> [Int32: [Range<Int>]] {
        var (runs, start) = ([Int32: [Range<Int>]](), 0)
        for place in trees.indices where place + 1 == trees.count || trees[place + 1] != trees[place] {
            runs[trees[place], default: []].append(start..<place + 1)
            start = place + 1
        }
        return runs
    }

    private mutating func add(_ entries: [Int], _ leaves: [Int], _ lists: Lists) throws {
        let isCounted = entries.indices.allSatisfy { lists.id[entries[$0]] == $0 }
        let places = isCounted ? [:] : Dictionary(zip(entries.map { lists.id[$0] }, 0...)) { a, _ in a }
        guard isCounted || places.count == entries.count else {
            throw ModelError.damaged("a tree has a node twice")
        }
        func place(_ id: Int32) throws -> Int {
            guard let place = isCounted ? Int(id) : places[id], entries.indices.contains(place) else {
                throw ModelError.damaged("node \(id) of a tree is out of range")
            }
            return place
        }
        var (branches, leafCount) = ([Branch](repeating: Branch(), count: entries.count), 0)
        for (own, entry) in entries.enumerated() {
            let (mode, feature, threshold) = (
                lists.modes[entry], Int(lists.feature[entry]), lists.threshold[entry]
            )
            guard mode != .leaf else {
                branches[own].limit = ARB_LEAF &+ UInt32(leafCount)
                leafCount += 1
                continue
            }
            guard (0..<features).contains(feature), !threshold.isNaN else {
                throw ModelError.damaged("a feature or threshold of a tree is out of range")
            }
            // Converters write huge thresholds for splits on missing values.
            if abs(threshold) < 1e30 { thresholds[feature].include(threshold) }
            var (low, high) = (try place(lists.yes[entry]), try place(lists.no[entry]))
            if mode == .atLeast || mode == .greater || mode == .unequal { swap(&low, &high) }
            let (near, key) = (Double(Float(threshold)), arb_tree_key(Float(threshold)))
            let (upTo, below) = (near > threshold ? key - 1 : key, near >= threshold ? key - 1 : key)
            let limit = mode == .less || mode == .atLeast ? below : upTo
            branches[own] = Branch(limit: limit, feature: feature, low: low, high: high)
            guard mode == .equal || mode == .unequal else { continue }
            branches[own].low = branches.count
            branches.append(Branch(limit: below, feature: feature, low: high, high: low))
        }
        let first = Int(leaves.lazy.map { lists.target[$0] }.min() ?? 0)
        let span = Int(leaves.lazy.map { lists.target[$0] }.max() ?? 0) - first + 1
        let (width, start) = (span == 1 ? 1 : (span + 3) / 4 * 4, weights.count)
        guard 2 * (branches.count - leafCount) < ARB_TREE_SLOTS, start + leafCount * width <= Self.maxWeights
        else {
            throw ModelError("its trees are too large; limit their depth")
        }
        let root = slots.count
        trees.append(
            arb_tree(slots: root, weights: start, target: first, width: width, depth: try lay(branches)))
        weights += repeatElement(0, count: leafCount * width)
        for entry in leaves {
            let leaf = branches[try place(lists.leaf[entry])]
            // Some converters also give weights to branches, where no pixel ends.
            guard leaf.low < 0 else { continue }
            weights[start + Int(leaf.limit - ARB_LEAF) * width + Int(lists.target[entry]) - first] += Float(
                lists.weight[entry])
        }
    }

    /// Appends the slots of a tree level by level. Several branches may lead to one node.
    ///
    /// - Returns: its depth.
    private mutating func lay(_ branches: [Branch]) throws -> Int {
        var parents = [Int](repeating: 0, count: branches.count)
        var (depths, links) = (parents, parents)
        for branch in branches where branch.low >= 0 {
            parents[branch.low] += 1
            parents[branch.high] += 1
        }
        var order = Array(parents.indices.filter { parents[$0] == 0 }.prefix(1))
        var (laid, done) = (order, 0)
        while done < order.count {
            let own = order[done]
            (links[own], done) = (laid.count, done + 1)
            for side in 0..<2 where branches[own].low >= 0 {
                let child = side == 0 ? branches[own].low : branches[own].high
                laid.append(child)
                (depths[child], parents[child]) = (max(depths[child], depths[own] + 1), parents[child] - 1)
                if parents[child] == 0 { order.append(child) }
            }
        }
        guard order.count == branches.count else {
            throw ModelError.damaged("a tree has a cycle, or several roots")
        }
        for (slot, own) in laid.enumerated() {
            let branch = branches[own]
            let link = (branch.low < 0 ? slot : links[own]) << 12 | branch.feature << 2
            slots.append(arb_slot(limit: branch.limit, link: UInt32(link)))
        }
        return depths.max() ?? 0
    }

    /// Writes a row of sums for each target.
    func sum(_ rows: [UnsafePointer<Double>?], into out: UnsafeMutablePointer<Double>, count: Int) {
        let stride = targets + 3
        var (keys, sums) = (
            [UInt32](repeating: 0, count: features * count), [Double](repeating: 0, count: stride * count)
        )
        arb_tree_keys(rows, features, &keys, count)
        arb_forest(trees, trees.count, slots, weights, keys, features, &sums, stride, count)
        for target in 0..<targets {
            for pixel in 0..<count { out[target * count + pixel] = sums[pixel * stride + target] }
        }
    }
}

extension ClosedRange<Double>? {
    /// Widens the range, or begins one, so that it contains a number.
    mutating func include(_ value: Double) {
        self = min(self?.lowerBound ?? value, value)...max(self?.upperBound ?? value, value)
    }
}
