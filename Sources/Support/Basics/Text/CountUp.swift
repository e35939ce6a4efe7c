/// Calls `body` with each number from 0 to one less than `count`.
///
/// A debug build runs `for … in` through generic iterators, which take far longer than the work on a pixel.
/// The demo and the tests use that build, so loops over pixels in Swift count with this function.
@inlinable @inline(__always)
public func countUp(to count: Int, _ body: (Int) -> Void) {
    var index = 0
    while index < count {
        body(index)
        index += 1
    }
}
