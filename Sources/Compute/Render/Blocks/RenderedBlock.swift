import CKernels
import Mosaic

/// One index of a block when all scenes are laid: rows × columns of values, reasons and, with provenance,
/// scenes. True colour has three planes of values, one behind the other.
///
/// Owns its memory, a pool's, until `giveBack()`.
struct FinishedPlane {
    /// NaN where the reason is not `valid`.
    let values: UnsafeMutablePointer<Float>
    /// Planes of values.
    let depth: Int
    let reasons: UnsafeMutablePointer<UInt8>
    let scenes: UnsafeMutablePointer<UInt16>?
    let count: Int
    let pool: BufferPool
    /// Pixels that the clip leaves out.
    fileprivate(set) var cutCount = 0

    init(
        values: UnsafeMutablePointer<Float>, depth: Int, reasons: UnsafeMutablePointer<UInt8>,
        scenes: UnsafeMutablePointer<UInt16>?, count: Int, pool: BufferPool
    ) {
        (self.values, self.depth, self.reasons, self.scenes) = (values, depth, reasons, scenes)
        (self.count, self.pool) = (count, pool)
    }

    /// `count` pixels of anything.
    init(depth: Int, count: Int, provenance: Bool, from pool: BufferPool) {
        self.init(
            values: pool.plane(count: depth * count), depth: depth, reasons: pool.plane(count: count),
            scenes: provenance ? pool.plane(count: count) : nil, count: count, pool: pool)
    }

    /// `count` pixels that could not be read.
    init(depth: Int, unreadable count: Int, provenance: Bool, from pool: BufferPool) {
        self.init(depth: depth, count: count, provenance: provenance, from: pool)
        values.initialize(repeating: .nan, count: depth * count)
        reasons.initialize(repeating: Reason.readFailed.rawValue, count: count)
        scenes?.initialize(repeating: 0, count: count)
    }

    /// Leaves out the pixels where `kept` is 0.
    mutating func cut(to kept: [UInt8]) {
        for pixel in kept.indices where kept[pixel] == 0 {
            cutCount += 1
            for plane in 0..<depth { values[plane * count + pixel] = .nan }
            reasons[pixel] = Reason.outside.rawValue
            scenes?[pixel] = 0
        }
    }

    func giveBack() {
        pool.give(values, count: depth * count)
        pool.give(reasons, count: count)
        if let scenes { pool.give(scenes, count: count) }
    }
}

extension FinishedPlane {
    /// An output of a graph.
    ///
    /// - Parameters:
    ///   - nodes: the planes of the output's nodes.
    ///   - given: the reasons of each of its inputs.
    init(
        _ output: OutputGraph.OutputNodes, of nodes: [Int: PooledPlane<Float>], _ given: [PooledPlane<UInt8>],
        from pool: BufferPool
    ) {
        self.init(
            depth: output.planes.count, count: given[0].count, provenance: output.provenance != nil,
            from: pool)
        let planes = output.planes.map { UnsafePointer(nodes[$0]?.values) }
        reasons.update(from: given[0].values, count: count)
        if output.isComposite {
            for (plane, own) in zip(planes, given) { arb_require_plane(plane, own.values, reasons, count) }
        } else {
            for own in given.dropFirst() { arb_join_reasons(own.values, reasons, count) }
            arb_settle_reasons(planes, depth, reasons, count)
        }
        for (place, plane) in planes.enumerated() { arb_blank(plane, reasons, values + place * count, count) }
        if let node = output.provenance { arb_whole_numbers(nodes[node]?.values, reasons, scenes, count) }
        withExtendedLifetime((nodes, given)) {}
    }
}

/// A rendered window: one plane for each index, and why sources could not be read.
struct BlockPicture {
    var planes: [FinishedPlane]
    var failures: [RasterError]

    func giveBack() { for plane in planes { plane.giveBack() } }
}
