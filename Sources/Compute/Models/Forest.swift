import CKernels

/// The decision trees of an ONNX `TreeEnsembleClassifier` or `TreeEnsembleRegressor`, laid out for the C
/// kernel `arb_forest`.
///
/// The results of the trees are added in float64, in the order of the file.
struct Forest {
    private static let maxWeights = 1 << 28

    private(set) var trees: [arb_tree] = []
    private(set) var slots: [arb_slot] = []
    private(set) var weights: [Float] = []
    /// The range of targets (classes or outputs) that the leaves contribute to.
    private(set) var used = 0...0
    let features, targets: Int
    /// The lowest and the highest threshold of each feature that some tree tests.
    private(set) var thresholds: [ClosedRange<Double>?]

    /// A tree node. `low` is the index of the child for values up to `limit`, or −1 in a leaf.
    private struct Branch {
        var limit: UInt32 = 0
        var feature = 0
        var low = -1
        var high = -1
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

    /// The parallel arrays in which ONNX stores the nodes and leaves of all trees.
    private struct NodeArrays {
        let tree, id, feature, trueChild, falseChild, leafTree, leaf, target: [Int32]
        let threshold, weight: [Double]
        var modes: [Mode] = []

        init(_ node: OnnxNode, leaves prefix: String) throws {
            (tree, id) = (try node.indices("nodes_treeids"), try node.indices("nodes_nodeids"))
            (trueChild, falseChild) = (
                try node.indices("nodes_truenodeids"), try node.indices("nodes_falsenodeids")
            )
            feature = try node.indices("nodes_featureids")
            threshold = try node.numbers("nodes_values")
            (leafTree, leaf) = (try node.indices(prefix + "_treeids"), try node.indices(prefix + "_nodeids"))
            (target, weight) = (try node.indices(prefix + "_ids"), try node.numbers(prefix + "_weights"))
            let known = Mode.allCases
            let names = Mode.allCases.map { Array($0.rawValue.utf8) }
            var modes: [Mode] = []
            try node.attributes["nodes_modes"]?.forEach(9) { _, text in
                guard let text, let index = names.firstIndex(where: { $0.elementsEqual(text) }) else {
                    throw node.unsupported("with an unknown comparison")
                }
                modes.append(known[index])
                return true
            }
            self.modes = modes
            guard
                Set(
                    [tree, id, feature, trueChild, falseChild].map(\.count) + [threshold.count, modes.count]
                ).count == 1,
                Set([leafTree, leaf, target].map(\.count) + [weight.count]).count == 1
            else { throw ModelError.damaged("the arrays that define its trees differ in length") }
            guard weight.allSatisfy({ Float($0).isFinite }) else {
                throw ModelError.damaged("a leaf's value is not finite")
            }
        }
    }

    /// - Parameter prefix: the prefix of the leaves' attribute names, "class" or "target".
    init(_ node: OnnxNode, leaves prefix: String, features: Int, targets: Int) throws {
        self.features = features
        self.targets = targets
        guard features <= ARB_TREE_FEATURES else { throw node.unsupported("with \(features) features") }
        thresholds = Array(repeating: nil, count: features)
        let arrays = try NodeArrays(node, leaves: prefix)
        let (nodes, leaves) = (Self.runs(of: arrays.tree), Self.runs(of: arrays.leafTree))
        guard let low = arrays.target.min(), let high = arrays.target.max(), low >= 0, high < targets,
            leaves.keys.allSatisfy({ nodes[$0] != nil })
        else { throw ModelError.damaged("a leaf has a class or tree out of range") }
        used = Int(low)...Int(high)
        for (tree, runs) in nodes.sorted(by: { $0.value[0].lowerBound < $1.value[0].lowerBound }) {
            try add(Array(runs.joined()), Array(leaves[tree, default: []].joined()), arrays)
        }
    }

    /// Returns the index ranges of each tree's entries.
    private static func runs(of trees: [Int32]) -> [Int32: [Range<Int>]] {
        var runs = [Int32: [Range<Int>]]()
        var start = 0
        for index in trees.indices where index + 1 == trees.count || trees[index + 1] != trees[index] {
            runs[trees[index], default: []].append(start..<index + 1)
            start = index + 1
        }
        return runs
    }

    private mutating func add(_ entries: [Int], _ leaves: [Int], _ arrays: NodeArrays) throws {
        let hasSequentialIDs = entries.indices.allSatisfy { arrays.id[entries[$0]] == $0 }
        let indexByID =
            hasSequentialIDs ? [:] : Dictionary(zip(entries.map { arrays.id[$0] }, 0...)) { a, _ in a }
        guard hasSequentialIDs || indexByID.count == entries.count else {
            throw ModelError.damaged("a tree has a duplicate node")
        }
        func entryIndex(_ id: Int32) throws -> Int {
            guard let index = hasSequentialIDs ? Int(id) : indexByID[id], entries.indices.contains(index)
            else {
                throw ModelError.damaged("node \(id) of a tree is out of range")
            }
            return index
        }
        var branches = [Branch](repeating: Branch(), count: entries.count)
        var leafCount = 0
        for (nodeIndex, entry) in entries.enumerated() {
            let mode = arrays.modes[entry]
            let feature = Int(arrays.feature[entry])
            let threshold = arrays.threshold[entry]
            guard mode != .leaf else {
                branches[nodeIndex].limit = ARB_LEAF &+ UInt32(leafCount)
                leafCount += 1
                continue
            }
            guard (0..<features).contains(feature), !threshold.isNaN else {
                throw ModelError.damaged("a feature or threshold of a tree is out of range")
            }
            // Converters write huge thresholds for splits on missing values.
            if abs(threshold) < 1e30 { thresholds[feature].include(threshold) }
            var (low, high) = (
                try entryIndex(arrays.trueChild[entry]), try entryIndex(arrays.falseChild[entry])
            )
            if mode == .atLeast || mode == .greater || mode == .unequal { swap(&low, &high) }
            // The kernel compares keys, integers in the order of float32 values. These are the largest keys
            // that are at most, and less than, the threshold.
            let (rounded, key) = (Double(Float(threshold)), arb_tree_key(Float(threshold)))
            let keyUpTo = rounded > threshold ? key - 1 : key
            let keyBelow = rounded >= threshold ? key - 1 : key
            let limit = mode == .less || mode == .atLeast ? keyBelow : keyUpTo
            branches[nodeIndex] = Branch(limit: limit, feature: feature, low: low, high: high)
            guard mode == .equal || mode == .unequal else { continue }
            // A test for equality becomes two comparisons, the second in an extra node.
            branches[nodeIndex].low = branches.count
            branches.append(Branch(limit: keyBelow, feature: feature, low: high, high: low))
        }
        let first = Int(leaves.lazy.map { arrays.target[$0] }.min() ?? 0)
        let span = Int(leaves.lazy.map { arrays.target[$0] }.max() ?? 0) - first + 1
        let width = span == 1 ? 1 : (span + 3) / 4 * 4
        let start = weights.count
        guard 2 * (branches.count - leafCount) < ARB_TREE_SLOTS, start + leafCount * width <= Self.maxWeights
        else {
            throw ModelError("its trees are too large; limit their depth")
        }
        let root = slots.count
        trees.append(
            arb_tree(
                slots: root, weights: start, target: first, width: width, depth: try appendSlots(branches)))
        weights += repeatElement(0, count: leafCount * width)
        for entry in leaves {
            let leaf = branches[try entryIndex(arrays.leaf[entry])]
            // Some converters also give weights to inner nodes, which never contribute to a result.
            guard leaf.low < 0 else { continue }
            weights[start + Int(leaf.limit - ARB_LEAF) * width + Int(arrays.target[entry]) - first] += Float(
                arrays.weight[entry])
        }
    }

    /// Appends the slots of a tree level by level. Several branches may lead to one node.
    ///
    /// - Returns: its depth.
    private mutating func appendSlots(_ branches: [Branch]) throws -> Int {
        var parents = [Int](repeating: 0, count: branches.count)
        var depths = parents
        var links = parents
        for branch in branches where branch.low >= 0 {
            parents[branch.low] += 1
            parents[branch.high] += 1
        }
        var order = Array(parents.indices.filter { parents[$0] == 0 }.prefix(1))
        var nodeOfSlot = order
        var done = 0
        while done < order.count {
            let nodeIndex = order[done]
            links[nodeIndex] = nodeOfSlot.count
            done += 1
            for side in 0..<2 where branches[nodeIndex].low >= 0 {
                let child = side == 0 ? branches[nodeIndex].low : branches[nodeIndex].high
                nodeOfSlot.append(child)
                depths[child] = max(depths[child], depths[nodeIndex] + 1)
                parents[child] = parents[child] - 1
                if parents[child] == 0 { order.append(child) }
            }
        }
        guard order.count == branches.count else {
            throw ModelError.damaged("a tree has a cycle, or several roots")
        }
        for (slot, nodeIndex) in nodeOfSlot.enumerated() {
            let branch = branches[nodeIndex]
            // `arb_slot` defines this encoding. A leaf links to itself.
            let link = (branch.low < 0 ? slot : links[nodeIndex]) << 12 | branch.feature << 2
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
