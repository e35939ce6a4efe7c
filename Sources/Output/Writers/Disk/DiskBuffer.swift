import CKernels
import Foundation

/// An aligned buffer for direct I/O, backed by huge pages if it is large enough. `@unchecked` is safe as long
/// as one thread fills it and only then one thread writes it.
package final class DiskBuffer: @unchecked Sendable {
    /// The size of one huge page, which is written to disk in one piece.
    package static let largeBytes = Int(ARB_LARGE_PAGE)

    package let bytes: UnsafeMutableRawBufferPointer

    package init(bytes count: Int) {
        guard let start = arb_allocate_large(count) else {
            preconditionFailure("no memory for \(count) bytes")
        }
        bytes = UnsafeMutableRawBufferPointer(start: start, count: count)
    }

    deinit { free(bytes.baseAddress) }
}
