import Foundation
import Testing

@testable import Platform

/// Tests reading files in `/proc`, which report no size and need several reads.
struct ProcFileTests {
    @Test func filesOfManyPiecesAreReadWhole() throws {
        let text = ProcFile.text("/proc/self/maps")
        #expect(text.utf8.count > 5000, "a test process has hundreds of mappings")
        #expect(text.contains("[stack]"), "which comes last")
        #expect(ProcFile.text("/proc/self/no-such-file").isEmpty)
    }
}
