import CKernels
import Foundation

/// Memory from which a file can be written past the system's cache, in large pages where it fills them.
/// `@unchecked` stands for its owner's rule: one thread fills it, then one writes it.
package final class DiskBuffer: @unchecked Sendable {
    /// One large page, which goes to the disk in one piece.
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
