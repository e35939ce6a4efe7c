/// The scratch buffers of a worker thread, one for each purpose. They are reused for every block, and grow on
/// demand.
final class Scratch {
    /// The key of a buffer. In `plane`, 1 holds values, 2 reasons, 3 classes, and 4 onwards masks.
    enum Use: Hashable {
        case reduction, source, classes, coordinateX, coordinateY, rowValues, rowWeights, unmasked,
            spareReasons
        case condition, unmet, spilled
        case band(Int)
        case lost(Int)
        case filled(Int)
        case covered(Int)
        case taken(Int)
        case spectrum(Int)
        case pass(Int)
        case operand(Int)
        case plane(Int)
    }

    private var buffers: [Use: UnsafeMutableRawBufferPointer] = [:]

    deinit { for buffer in buffers.values { buffer.deallocate() } }

    /// Returns a buffer of at least `count` floats, which is not cleared between uses.
    func floats(_ use: Use, atLeast count: Int) -> UnsafeMutablePointer<Float> {
        bytes(use, count * 4).bindMemory(to: Float.self, capacity: count)
    }

    func doubles(_ use: Use, atLeast count: Int) -> UnsafeMutablePointer<Double> {
        bytes(use, count * 8).bindMemory(to: Double.self, capacity: count)
    }

    func uint8s(_ use: Use, atLeast count: Int) -> UnsafeMutablePointer<UInt8> {
        bytes(use, count).bindMemory(to: UInt8.self, capacity: count)
    }

    private func bytes(_ use: Use, _ count: Int) -> UnsafeMutableRawPointer {
        if let buffer = buffers[use], buffer.count >= count { return buffer.baseAddress! }
        buffers[use]?.deallocate()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: max(count, 64), alignment: 64)
        buffers[use] = buffer
        return buffer.baseAddress!
    }
}
