import API
import Client
import Foundation
import TestSupport
import Testing

@testable import arbutus

/// Tests the table that `arbutus members` prints.
struct MemberListingTests {
    @Test func membersAreSortedByNameAndDeadOnesShowNoCapacity() throws {
        let json = """
            {"node": "b1", "resilience": {"canLoseNode": true, "text": "Yes."}, "members": [
              {"node": "a1", "name": "vm10", "state": "dead", "address": "c:1", "epoch": 1,
               "why": "shut down"},
              {"node": "b1", "name": "vm2", "state": "alive", "address": "b:1", "epoch": 3, "slots": 4,
               "hasRoom": true, "why": "this node", "disks": {"cache": "ok", "mosaics": "hung"}},
              {"node": "c1", "state": "alive", "address": "a:1", "epoch": 2, "slots": 2, "hasRoom": false,
               "why": "reachable", "facts": {"name": "vm1", "version": "0.2.0", "node": "c1", "load": 0,
               "cores": 2, "memory": 1, "memoryLimit": 2, "slots": 2, "running": 0, "queued": 0,
               "coordinates": 0, "uptime": 9, "steals": []}}]}
            """
        let report = try JSONDecoder().decode(MembersReport.self, from: Data(json.utf8))
        expectEqual(
            MemberListing.text(report),
            """
            Can I lose a node now? Yes.

            name  node          state  address  epoch  slots  room  version  disks         why
            vm1   c1            alive  a:1          2      2  no    0.2.0    –             reachable
            vm2   b1 (answers)  alive  b:1          3      4  yes   –        mosaics hung  this node
            vm10  a1            dead   c:1          1      –  –     –        –             shut down
            """)
    }

    @Test func aLongListBeginsWithTotalsAndTheMembersWithTrouble() throws {
        let unusual: [Int: String] = [
            20: #""state": "dead", "hasShutDown": true"#,
            30: #""state": "dead", "isGuest": true"#,
            40: #""state": "alive", "hasRoom": false, "isDraining": true"#,
            50: #""state": "alive", "disks": {"cache": "hung"}"#,
            60: #""state": "alive", "isConnected": false"#,
            70: #""state": "suspect""#,
            80: #""state": "dead""#,
        ]
        let members = (1...200).map { (number: Int) -> String in
            let state = unusual[number] ?? #""state": "alive""#
            return """
                {"node": "\(number)", "name": "vm\(number)", "address": "a:1", "epoch": 1, "slots": 2,
                 \(state)}
                """
        }
        let list = members.joined(separator: ",")
        let json = #"{"node": "1", "members": [\#(list)]}"#
        let report = try JSONDecoder().decode(MembersReport.self, from: Data(json.utf8))
        let lines = MemberListing.text(report).components(separatedBy: "\n")
        let names = lines.dropFirst(2).map { $0.components(separatedBy: " ")[0] }
        let totals = "200 nodes: 196 alive, 1 suspect, 3 dead; 392 slots; 4 with trouble, listed first"
        expectEqual(lines[0], totals)
        expectEqual(Array(names.prefix(7)), ["name", "vm80", "vm70", "vm50", "vm60", "vm1", "vm2"])
        expectEqual(names.count, 201)
    }
}
