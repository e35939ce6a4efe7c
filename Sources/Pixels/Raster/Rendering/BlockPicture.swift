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
    /// An output made of planes of one or more choices, as a copy.
    ///
    /// It has a value where each of them has one. A formula may have none in the scene that was chosen for
    /// another's sake.
    init(joining parts: [(made: FinishedPlane, plane: Int)]) {
        let first = parts[0].made
        let count = first.count
        self.init(depth: parts.count, count: count, provenance: first.scenes != nil, from: first.pool)
        cutCount = first.cutCount
        reasons.update(from: first.reasons, count: count)
        if let scenes, let source = first.scenes { scenes.update(from: source, count: count) }
        for (place, part) in parts.enumerated() {
            let (target, own) = (values + place * count, part.made.values + part.plane * count)
            target.update(from: own, count: count)
            for pixel in 0..<count where own[pixel].isNaN && reasons[pixel] == Reason.valid.rawValue {
                let other = part.made.reasons[pixel]
                reasons[pixel] = other == Reason.valid.rawValue ? Reason.undefined.rawValue : other
            }
        }
        for pixel in 0..<count where reasons[pixel] != Reason.valid.rawValue {
            for plane in 0..<depth { values[plane * count + pixel] = .nan }
            scenes?[pixel] = 0
        }
    }
}

/// A rendered window: one plane for each index, and why sources could not be read.
struct BlockPicture {
    var planes: [FinishedPlane]
    var failures: [RasterError]

    func giveBack() { for plane in planes { plane.giveBack() } }
}
