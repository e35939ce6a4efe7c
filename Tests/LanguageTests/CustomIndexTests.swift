import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests custom indices, which a request defines as `name = formula`.
struct CustomIndexTests {
    private func request(_ indices: [String] = [], _ expressions: [String] = [], _ json: String = "") throws
        -> MosaicRequest
    {
        var request = try JSONDecoder().decode(MosaicRequest.self, from: Data("{\(json)}".utf8))
        (request.indices, request.expressions) = (indices, expressions.compactMap(NamedExpression.init))
        return request
    }

    @Test(
        arguments: ["ndvi", "evi"],
        [
            "", #""step": "year", "select": "max""#, #""each": "month", "fill": "linear:60""#,
            #""select": "geomedian""#, #""step": "month", "select": "medoid""#,
        ])
    func aCustomIndexCompilesLikeABuiltInOne(name: String, options: String) throws {
        let formula = try unwrap(BuiltInIndex.named(name)).formula
        let custom = try request(["mine = \(formula)"], ["a = mean(mine)", "b = mine > blue"], options)
        let builtIn = try request([name], ["a = mean(\(name))", "b = \(name) > blue"], options)
        for (a, b) in try zip(OutputLayer.resolve(custom), OutputLayer.resolve(builtIn)) {
            #expect(
                (a.formula.overTime?.nodes).map { $0 == b.formula.overTime?.nodes }
                    ?? (a.formula == b.formula))
            expectEqual(a.range, b.range)
        }
    }

    @Test func aNestedIndexKeepsItsBands() throws {
        let formula = try OutputLayer.resolve(request(["a = 2 * ndvi", "b = a + blue"]))[1].formula
        guard case .program(let program) = formula else { throw RequestError("\(formula)") }
        expectEqual(program.value([0.125, 0.75, 0.25]), 1.125)
    }

    @Test func commasInAFormulaDoNotSplitTheList() {
        expectEqual(
            ArgumentText.indices("ndvi, a = max(red, nir),evi"), ["ndvi", "a = max(red, nir)", "evi"])
    }

    @Test(arguments: [
        ("ndvi = red", "is taken"), ("nir = red", "is taken"), ("a-b = red", "cannot be used"),
        ("a = mean(red)", "single scene"), ("a = doy", "single scene"),
    ])
    func wrongOnesAreRefused(text: String, words: String) {
        let error = #expect(throws: RequestError.self) { try OutputLayer.resolve(request([text])) }
        expectEqual(error?.description.contains(words), true)
    }

    @Test func nestedOnesCannotGrowWithoutBound() {
        let indices = ["a0 = red"] + (1..<40).map { "a\($0) = a\($0 - 1) * a\($0 - 1)" }
        #expect(throws: RequestError.self) { try OutputLayer.resolve(request(indices)) }
    }

    @Test func anExpressionWithTheTextOfAnIndexHasOtherKeys() throws {
        let (text, steps) = ("x = (nir - red) / (nir + red)", #""step": "year""#)
        let keys = try [request(["ndvi"], [], steps), request([text], [], steps), request([], [text], steps)]
            .map {
                let plan = try TinyPlan.plan($0, times: [1e9])
                return plan.description(of: plan.tasks[0]).bytes
            }
        #expect(!keys.prefix(2).contains(keys[2]))
    }

    @Test(
        arguments: [
            (["x = nir / red"], #""step": "year", "select": "max""#, "`indices='x = nir / red'`"),
            (["x = mean(nir / red)"], #""step": "year""#, "`indices='NAME = FORMULA'`"),
            (["x = nir / red"], #""each": "month", "fill": "linear:60""#, "`fill` fills each band"),
            (["nir = median(nir)", "x = nir / red"], "", "in expression x, nir means the band"),
            (["x = nir / red"], #""step": "year", "select": "max:x""#, nil),
            (["x = nir / red"], #""select": "max""#, nil),
            (["x = mean(nir) / mean(red)", "y = ndvi > 0"], #""step": "year""#, nil),
            (["nir = median(nir)", "x = ndvi"], "", nil),
        ] as [([String], String, String?)])
    func expressionsThatMayMisleadGetAWarning(expressions: [String], options: String, words: String?) throws {
        let said = try request([], expressions, options).expressionWarnings().map(\.text)
        expectEqual(said.map { $0.contains(words ?? "") }, (words == nil ? [] : [true]), "\(said)")
    }
}
