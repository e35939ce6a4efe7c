import Foundation
import TestSupport
import Testing

@testable import Requests

/// Tests that bands and formulas keep the JSON encoding of released plans.
struct PlanCodingTests {
    private func expectRoundTrip<Value: Codable>(_ json: String, as type: Value.Type) throws {
        let written = try JSONEncoder().encode(JSONDecoder().decode(type, from: Data(json.utf8)))
        let sorted = try [written, Data(json.utf8)].map {
            try JSONSerialization.data(
                withJSONObject: JSONSerialization.jsonObject(with: $0), options: .sortedKeys)
        }
        expectEqual(sorted[0], sorted[1], "\(String(decoding: written, as: UTF8.self))")
    }

    @Test(arguments: [
        #""nodata":7,"gaps":{"values":[8]},"assumesFill":true"#,
        #""zero":"fill","companions":[{"address":"/b"}]"#,
        #""isClasses":false,"isMask":true,"unit":"K""#,
        #""flags":"qaPixel""#,
        #""coding":{"flags":[{"bits":[2],"sclClass":9}],"otherwise":5}"#,
        #""maskNumbers":{"hidden":{"_0":[1]}}"#,
    ])
    func aBandIsOneFlatObject(fields: String) throws {
        let plain = try JSONEncoder().encode(TinyPlan.band("/a", TinyPlan.grid(1, 1)))
        let keys = (try JSONSerialization.jsonObject(with: plain) as? [String: Any])?.keys.sorted()
        expectEqual(keys, ["file", "grid", "number", "radiometry", "sample"])
        try expectRoundTrip("{\(fields),\(String(decoding: plain.dropFirst(), as: UTF8.self))", as: Band.self)
    }

    @Test(arguments: [
        #""reduce":{"_0":"max:ndvi","_1":{"steps":{}}}"#, #""sort":{"_0":{"recurring":{}}}"#, #""during":{}"#,
        #""along":{"_0":{"lag":1,"length":2},"_1":[null]}"#,
    ])
    func aNodeStoresItsOperationAndOperands(operation: String) throws {
        try expectRoundTrip(#"{"operands":[0],"operation":{\#(operation)}}"#, as: GraphNode.self)
    }
}
