import Basics
import CKernels
import Plans
import Platform
import Requests

/// The finished pixels of one output in one block: their values, their `Reason` codes (valid, or why not) and
/// optionally their source scenes. True colour has three consecutive planes of values.
///
/// Its memory comes from a pool, and must be returned with `recycle()`.
struct FinishedPlane {
    /// The values are NaN where the reason is not `valid`.
    let values: UnsafeMutablePointer<Float>
    /// The number of planes in `values`.
    let depth: Int
    let reasons: UnsafeMutablePointer<UInt8>
    let scenes: UnsafeMutablePointer<UInt16>?
    let count: Int
    let pool: BufferPool
    /// The number of pixels outside the clip.
    fileprivate(set) var clippedCount = 0
    /// Is set if only these pixels were computed.
    private(set) var sparse: SparsePixels?

    init(
        values: UnsafeMutablePointer<Float>, depth: Int, reasons: UnsafeMutablePointer<UInt8>,
        scenes: UnsafeMutablePointer<UInt16>?, count: Int, pool: BufferPool
    ) {
        self.values = values
        self.depth = depth
        self.reasons = reasons
        self.scenes = scenes
        self.count = count
        self.pool = pool
    }

    /// Allocates `count` uninitialised pixels.
    init(depth: Int, count: Int, provenance: Bool, from pool: BufferPool) {
        self.init(
            values: pool.plane(count: depth * count), depth: depth, reasons: pool.plane(count: count),
            scenes: provenance ? pool.plane(count: count) : nil, count: count, pool: pool)
    }

    /// Allocates `count` pixels that are marked as unreadable.
    init(depth: Int, unreadable count: Int, provenance: Bool, from pool: BufferPool) {
        self.init(depth: depth, count: count, provenance: provenance, from: pool)
        values.initialize(repeating: .nan, count: depth * count)
        reasons.initialize(repeating: Reason.readFailed.rawValue, count: count)
        scenes?.initialize(repeating: 0, count: count)
    }

    /// Leaves out the pixels where `kept` is 0.
    mutating func cut(to kept: [UInt8]) {
        for pixel in kept.indices where kept[pixel] == 0 {
            clippedCount += 1
            for plane in 0..<depth { values[plane * count + pixel] = .nan }
            reasons[pixel] = Reason.outside.rawValue
            scenes?[pixel] = 0
        }
    }

    func recycle() {
        pool.recycle(values, count: depth * count)
        pool.recycle(reasons, count: count)
        if let scenes { pool.recycle(scenes, count: count) }
    }
}

extension FinishedPlane {
    /// Assembles an output from the results of its graph nodes.
    ///
    /// - Parameters:
    ///   - nodes: the planes of the output's nodes.
    ///   - inputReasons: the reasons of each of its inputs.
    init(
        _ output: OutputGraph.OutputNodes, of nodes: [Int: PooledPlane<Float>],
        _ inputReasons: [PooledPlane<UInt8>],
        sparse: SparsePixels?,
        from pool: BufferPool
    ) {
        self.init(
            depth: output.planes.count, count: inputReasons[0].count, provenance: output.provenance != nil,
            from: pool)
        self.sparse = sparse
        let nodeValues = output.planes.map { UnsafePointer(nodes[$0]?.values) }
        for span in sparse?.spans ?? [0..<count] {
            let first = span.lowerBound
            let size = span.count
            let planes = nodeValues.map { $0?.advanced(by: first) }
            let reasons = reasons + first
            reasons.update(from: inputReasons[0].values + first, count: size)
            if output.isComposite {
                for (plane, input) in zip(planes, inputReasons) {
                    arb_require_plane(plane, input.values + first, reasons, size)
                }
            } else {
                for input in inputReasons.dropFirst() {
                    arb_join_reasons(input.values + first, reasons, size)
                }
                arb_settle_reasons(planes, depth, reasons, size)
            }
            for (index, plane) in planes.enumerated() {
                arb_blank(plane, reasons, values + index * count + first, size)
            }
            if let node = output.provenance {
                arb_whole_numbers(
                    nodes[node]?.values.advanced(by: first), reasons, scenes?.advanced(by: first), size)
            }
        }
        withExtendedLifetime((nodes, inputReasons)) {}
    }
}

/// A rendered block, with one plane for each output and the errors of unreadable sources.
struct RenderedBlock {
    var planes: [FinishedPlane]
    var failures: [RasterError]

    func recycle() { for plane in planes { plane.recycle() } }
}
