import Platform

/// An array of pixel values that returns to its pool when it is released. `@unchecked` is safe because
/// threads write different pixels, or take turns.
final class PooledPlane<Value: BitwiseCopyable>: @unchecked Sendable {
    let values: UnsafeMutablePointer<Value>
    let count: Int
    private let pool: BufferPool

    /// - Parameter value: the initial value of all pixels, or nil to leave them uninitialised.
    init(count: Int, of value: Value? = nil, from pool: BufferPool) {
        self.count = count
        self.pool = pool
        values = pool.plane(count: count)
        if let value { values.initialize(repeating: value, count: count) }
    }

    deinit { pool.recycle(values, count: count) }
}
