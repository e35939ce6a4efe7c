import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests how a request's indices, bands and expressions are resolved into output layers.
struct OutputLayerTests {
    private func errorMessage(_ change: (inout MosaicRequest) -> Void) -> String {
        var request = MosaicRequest()
        request.formulaNames.sceneBands = []
        change(&request)
        do {
            _ = try OutputLayer.resolve(request)
            return "no error"
        } catch {
            return "\(error)"
        }
    }

    @Test func everyBuiltInIndexResolves() throws {
        var request = MosaicRequest()
        request.indices = OutputLayer.builtInNames
        let layers = try OutputLayer.resolve(request)
        expectEqual(layers.map(\.name), ["ndvi", "ndsi", "ndwi", "ndmi", "nbr", "evi", "savi"])
        expectEqual(
            layers.prefix(5).map(\.formula),
            [
                .normalisedDifference("nir", "red"), .normalisedDifference("green", "swir16"),
                .normalisedDifference("green", "nir"), .normalisedDifference("nir", "swir16"),
                .normalisedDifference("nir", "swir22"),
            ])
        expectEqual(layers.map(\.bands.count), [2, 2, 2, 2, 2, 3, 2])
        expectEqual(layers[0].bands, ["nir", "red"])
        expectEqual(layers.map(\.canMaskSnow), [true, false, true, true, true, true, true])
        expectEqual(layers.map(\.colormap), [.rdylgn, .blues, .water, .water, .rdylgn, .rdylgn, .rdylgn])
        #expect(layers.allSatisfy { $0.range == ValueRange(low: -1, high: 1) })
    }

    /// An older node, which lacks the colour map `water`, decodes the plan and compares it with its own.
    @Test func aPlanNamesOnlyColourMapsThatEveryNodeKnows() throws {
        var request = MosaicRequest()
        request.scenes = ["/a"]
        request.indices = ["ndwi"]
        let grid = TinyPlan.grid(600, 500)
        var plan = try TinyPlan.plan(grid, [TinyPlan.scene("a", grid)])
        plan.layers = try OutputLayer.resolve(request)
        let text = String(decoding: try JSONEncoder().encode(plan), as: UTF8.self)
        expectTrue(text.contains(#""colormap":"rdylgn""#) && text.contains(#""ownColormap":"water""#))
        try expectEqual(JSONDecoder().decode(MosaicPlan.self, from: Data(text.utf8)).layers, plan.layers)

        // The plan of such a node still matches its request, and keeps the colours of its image.
        let former = text.replacingOccurrences(of: #""ownColormap":"water""#, with: #""unknown":0"#)
        let old = try JSONDecoder().decode(MosaicPlan.self, from: Data(former.utf8))
        try old.check(answering: request)
        expectEqual(old.layers.map(\.colormap), [.rdylgn])
        request.colormap = .rdylgn
        try expectEqual(OutputLayer.resolve(request), old.layers)
    }

    @Test func ndviIsTheDefaultOnlyWhenNothingIsAskedFor() throws {
        try expectEqual(OutputLayer.resolve(MosaicRequest()).map(\.name), ["ndvi"])
        var request = MosaicRequest()
        request.expressions = [NamedExpression(name: "ratio", formula: "nir / red")]
        request.range = ValueRange(low: 0, high: 10)
        try expectEqual(OutputLayer.resolve(request).map(\.name), ["ratio"])
    }

    @Test func theOrderIsTheRequestsOrder() throws {
        var request = MosaicRequest()
        request.indices = ["NDSI", "ndvi"]
        request.expressions = [
            NamedExpression(name: "x", formula: "nir"), NamedExpression(name: "a", formula: "red"),
        ]
        request.range = ValueRange(low: 0, high: 1)
        request.colormap = .viridis
        let layers = try OutputLayer.resolve(request)
        expectEqual(layers.map(\.name), ["ndsi", "ndvi", "x", "a"])
        #expect(layers.allSatisfy { $0.colormap == .viridis })
        // The range that expressions must have is not that of the others.
        expectEqual(layers.map(\.range.low), [-1, -1, 0, 0])
        request.expressions = []
        try expectEqual(OutputLayer.resolve(request).map(\.range.low), [0, 0])
    }

    @Test func namesAreChecked() {
        expectEqual(
            errorMessage { $0.indices = ["ndv"] },
            "unknown index \"ndv\"; did you mean ndvi? Use ndvi, ndsi, ndwi, ndmi, nbr, evi, savi, "
                + "truecolor, a band by its common name (coastal, blue, green, red, rededge1, rededge2, "
                + "rededge3, nir, nir08, nir09, cirrus, swir16, swir22), or define your own: "
                + "`indices=NAME=EXPR`" + FormulaNames.inspectHint)
        expectEqual(errorMessage { $0.indices = ["ndvi", "NDVI"] }, "index ndvi is given twice; remove one")
        for name in ["", "../x", "NDX", "a b", "ä", String(repeating: "a", count: 41)] {
            let sentence = errorMessage { $0.expressions = [NamedExpression(name: name, formula: "nir")] }
            #expect(
                sentence.hasSuffix("cannot be a file name; use 1 to 40 characters from a-z, 0-9, _ and -"),
                "\(name)")
        }
        expectEqual(
            errorMessage { $0.expressions = [NamedExpression(name: "ndvi", formula: "nir")] },
            "expression name ndvi is reserved; choose another, such as my-ndvi")
        expectEqual(
            errorMessage { $0.indices = Array(repeating: "ndvi", count: 513) },
            "a job can have at most 512 indices, not 513")
    }

    @Test func bandsAndTrueColourAreReflectance() throws {
        var request = MosaicRequest()
        (request.indices, request.select) = (["NIR08", "truecolor", "ndvi"], .max)
        #expect(throws: RequestError.self) { try OutputLayer.resolve(request) }
        request.select = .highest("ndvi")
        let layers = try OutputLayer.resolve(request)
        expectEqual(layers.map(\.name), ["nir08", "truecolor", "ndvi"])
        expectEqual(layers.map(\.bands), [["nir08"], ["blue", "green", "red"], ["nir", "red"]])
        expectEqual(layers.map(\.isTrueColour), [false, true, false])
        expectTrue(layers[0].range == ValueRange(low: 0, high: 0.5) && layers[0].colormap == .grey)
        try expectEqual(request.neededBands(), ["blue", "green", "red", "nir", "nir08"])
    }

    @Test func theSelectingIndexMayBeACustomOne() throws {
        var request = MosaicRequest()
        request.expressions = [NamedExpression(name: "red", formula: "red - nir")]
        request.select = .lowest("red")
        try expectEqual(GuideIndex(of: request)?.text, "red - nir")
        request.expressions = []
        try expectEqual(GuideIndex(of: request)?.formula, .reflectance(["red"]))
        request.formulaNames.sceneBands = []
        for (name, problem) in [
            ("ndvii", "unknown index"), ("truecolor", "truecolor cannot be used to rank scenes"),
        ] {
            request.select = .highest(name)
            let error = #expect(throws: RequestError.self) { try GuideIndex(of: request) }
            expectEqual(error?.description.hasPrefix("`select=max:\(name)`: \(problem)"), true)
        }
    }

    @Test func theRangeOfCountsIsThePlans() throws {
        var request = MosaicRequest()
        request.select = .count
        try expectEqual(OutputLayer.unranged(request).map(\.kind), [.count])
    }

    /// The planner's range applies only if the request gives none.
    @Test func expressionsTakeTheRangeThatThePlanChose() throws {
        var request = MosaicRequest()
        request.expressions = [NamedExpression(name: "r", formula: "nir/red")]
        let chosen = ["r": ValueRange(low: 0, high: 9)]
        try expectEqual(OutputLayer.resolve(request).map(\.range), [ValueRange(low: -1, high: 1)])
        try expectEqual(OutputLayer.resolve(request, ranges: chosen).map(\.range), [chosen["r"]])
        request.range = ValueRange(low: 1, high: 2)
        try expectEqual(OutputLayer.resolve(request, ranges: chosen).map(\.range), [request.range])
    }

    @Test func masks() throws {
        var request = MosaicRequest()
        request.indices = ["ndvi", "ndsi"]
        let layers = try OutputLayer.resolve(request)
        let standard = try unwrap(CloudMask(.automatic, for: layers[0]))
        expectEqual(standard.table.count, 256)
        expectEqual((0...12).filter { standard.isMasked(UInt8($0)) }, [0, 1, 3, 8, 9, 10, 12])
        #expect(standard.isMasked(255))
        expectEqual(CloudMask(.none, for: layers[0]), nil)
        let snowy = try unwrap(CloudMask(.classes([8, 11]), for: layers[0]))
        expectEqual((0...12).filter { snowy.isMasked(UInt8($0)) }, [8, 11, 12])
        let snowIndex = try unwrap(CloudMask(.classes([8, 11]), for: layers[1]))
        expectEqual((0...12).filter { snowIndex.isMasked(UInt8($0)) }, [8, 12])
    }
}
