import Cluster
import TestSupport
import Testing

@testable import Wire

/// Tests the decoding of sheets (child jobs of a large mosaic) from release 0.3.0, which marks them only by
/// ID and title, in its journals.
struct LegacySheetTests {
    private let header = JobHeader(
        id: JobID(high: 7, low: 0x5_0003), title: "ndvi, sheet 2, 0", request: Digest(1, 2, 3, 4),
        term: Term(counter: 1, node: NodeID(short: 1), start: 1))

    @Test func aLegacySheetIsLinkedToItsParentJob() throws {
        var old = ProtoJobHeader(header)
        old.isNoSheet = false
        let parent = JobID(high: 7, low: 0x5_0000)
        try expectEqual(
            JobHeader(old).origin,
            ChildOrigin(parent: parent, number: 3, key: .unknownSheet, run: .first)
        )
    }

    @Test func aNewJobWithASimilarTitleIsNotASheet() throws {
        try expectEqual(WireHeader.decode(WireHeader.encode(header)), header)
        expectEqual(ChildOrigin(legacy: header.id, title: "plot 1, 2"), nil)
    }
}
