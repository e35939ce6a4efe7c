import Cluster
import TestSupport
import Testing
import Wire

/// Tests that child jobs have the bytes and the ids of release 0.6.0, which has no field for their kind. The
/// expected values come from the code and the .proto files of that release.
struct ChildJobBytesTests {
    private let parent = JobID(high: 5, low: 6)
    private let key = PartitionOrder(
        plan: Digest(1, 2, 3, 4), number: 2, count: 12, missing: TaskSet(3, 5), sources: [:], replica: nil
    ).key
    private let encodedKey = "d55ccd4aeb3ccafb 89dfed86c881e2d6 00000002 0000000c 706172746974696f"

    private func bytes(_ text: String) -> [UInt8] {
        let digits = text.compactMap(\.hexDigitValue)
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }

    private func frame(_ body: JobMessage.Body) -> Frame {
        let term = Term(counter: 1, node: NodeID(short: 1), start: 2)
        return .job(JobMessage(job: parent, run: RunID(3), term: term, body: body))
    }

    @Test func aStageAndItsInputsSurviveTheEncoding() throws {
        let origin = ChildOrigin(parent: parent, number: 1, key: .stage(7, 8), run: RunID(3))
        let term = Term(counter: 1, node: NodeID(short: 1), start: 2)
        var header = JobHeader(
            id: JobID(high: 9, low: 9), title: "s", request: Digest(1, 1, 1, 1),
            termState: TermState(term: term),
            state: RunState(run: .first, outcome: .running, author: term), outputReplicas: [], origin: origin)
        header.inputs = [JobID(high: 1, low: 2), JobID(high: 3, low: 4)]
        try expectEqual(WireHeader.decode(WireHeader.encode(header)), header)
    }

    @Test func theHeaderOfAPartitionIsTheseBytes() throws {
        let expected = bytes(
            """
            0a10 3b4eabb788f5d3ae a2b7e6b6976b88c1  1201 70
            1a20 0000000000000001 0000000000000001 0000000000000001 0000000000000001
            2216 0a12 11 0100000000000000 19 0000000000000000  2008
            2a3a 0801 1004 2220 0000000000000007 0000000000000008 0000000000000009 000000000000000a
                 2a12 11 0100000000000000 19 0000000000000000
            5238 0a10 0000000000000005 0000000000000006  1002  1a20 \(encodedKey)  2003
            """)
        let origin = ChildOrigin(parent: parent, number: 2, key: .partition(key), run: RunID(3))
        let outputs = Digest(7, 8, 9, 10)
        var termState = TermState(term: Term(counter: 0, node: NodeID(short: 1), start: 0))
        termState.phase = .ended
        let header = JobHeader(
            id: origin.partitionID(outputs: outputs), title: "p", request: Digest(1, 1, 1, 1),
            termState: termState,
            state: RunState(run: .first, outcome: .complete(outputs: outputs), author: termState.term),
            origin: origin)
        expectEqual(WireHeader.encode(header), expected)
        try expectEqual(WireHeader.decode(expected), header)
    }

    @Test func aSheetFromAJournalKeepsItsBytes() throws {
        let stored = bytes(
            """
            0a10 2aadcf58bfb00f2566431cc3d6aa6107  1210 6e6476692c20736865657420302c2030
            1a20 7743b9ac13915c7632a8ebb29db1b711d477cb1b871bc99cba93ecb8d250d4c1
            225e 0a14 0801 11 33a193809b7b240d 19 ffb240a545cf8800  1006  2008
                 2a20 8f30b82537133744519123810ac2d05f55ddae6653903b043fcf8c3b2f7919dd
                 3220 ea9687ea8844291921bf0da1755eb1c0da642fd5fdff2ea0688615433b231cdb
            2a3c 0801 1004 2220 9d396d3234bbe87688fa873c5a029f877fe3cfacca8256d06f524be500bb0fa2
                 2a14 0801 11 33a193809b7b240d 19 ffb240a545cf8800
            3a08 33a193809b7b240d
            5238 0a10 fa89b765c6d6b887c261a431ecb60000  1001
                 1a20 1b98b7623d5e7ff4d2df162f1c86a284e42935813014a251fe546d7f25ac7abb  2001
            6a0e 08 e790d8d906 1001 18 e790d8d906
            """)
        let header = try WireHeader.decode(stored)
        let key = Digest(
            0x1b98_b762_3d5e_7ff4, 0xd2df_162f_1c86_a284, 0xe429_3581_3014_a251, 0xfe54_6d7f_25ac_7abb)
        let mosaic = JobID(high: 0xfa89_b765_c6d6_b887, low: 0xc261_a431_ecb6_0000)
        expectEqual(header.origin, ChildOrigin(parent: mosaic, number: 1, key: .sheet(key), run: .first))
        expectEqual(WireHeader.encode(header), stored)
    }

    @Test func theReportOfAPartitionIsTheseBytes() throws {
        let expected = bytes(
            """
            324f 0a10 0000000000000005 0000000000000006  1003
            1a14 0801 11 0100000000000000 19 0200000000000000
            a20222 0a20 \(encodedKey)
            """)
        let report = frame(.report(.partition(key: key, nil)))
        expectEqual(WireFrame.encode(report), expected)
        try expectEqual(WireFrame.decode(expected), report)
    }

    @Test func aKeyOfTheOtherKindIsRefused() {
        var report = WireFrame.encode(frame(.report(.partition(key: key, nil))))
        report[report.count - 1] = 0
        #expect(throws: WireError.refused("partition.key", "it is not the key of a partition")) {
            _ = try WireFrame.decode(report)
        }
        let sheet = PlannedSheet(number: 1, key: Digest(1, 2, 3, 0x7061_7274_6974_696F))
        let order = WireFrame.encode(frame(.order(.takeSheet(parent, sheet, plan: Digest(1, 2, 3, 4)))))
        #expect(throws: WireError.refused("takeSheet.key", "it is not the key of a sheet")) {
            _ = try WireFrame.decode(order)
        }
    }
}
