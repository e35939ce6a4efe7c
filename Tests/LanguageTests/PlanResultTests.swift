import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests that each kind of plan keeps the JSON of release 0.6.0, by whose hash nodes identify it.
struct PlanResultTests {
    private static let extents = #"""
        "extents":[{"bottom":5099920,"left":600000,"right":600080,"top":5100000}]
        """#
    private static let grid = #"""
        "grid":{"columns":8,"crs":"EPSG:32633","originX":600000,"originY":5100000,"pixelHeight":10,\#
        "pixelWidth":10,"rows":8}
        """#
    private static let ndvi = #"""
        [{"canMaskSnow":true,"colormap":"rdylgn","formula":{"normalisedDifference":{"_0":"nir","_1":"red"}},\#
        "formulaText":"(nir - red) / (nir + red)","name":"ndvi","range":[-1,1],\#
        "title":"Normalised difference vegetation index"}]
        """#
    private static let variable = #"""
        [{"canMaskSnow":true,"colormap":"viridis","formula":{"reflectance":{"_0":["stored"]}},\#
        "formulaText":"m.py:f","name":"f","range":[0,1],"result":{"hasTime":false,"variable":"f"},\#
        "title":"f"}]
        """#
    private static let rulesAndScenes = #"""
        "rules":{"clamp":"zero","mask":"auto","maskBuffer":0,"provenance":false,"resampling":"bilinear",\#
        "select":"first"},"scenes":[{"acquired":1720000000,"bands":{},"id":"a","sensor":"plain",\#
        "warnings":[]}]
        """#
    private static let task = #"""
        "taskEdge":512,"tasks":[{"number":0,"scenes":[0],"window":{"height":8,"width":8,"x":0,"y":0}
        """#
    private static let outlines = #"""
        "names":["a"],"outlines":"AG??_____C??_____C~~~~~B~~~~~B","rows":8,"warnings":[]
        """#
    private static let program = #"""
        "probe":{"baseBytes":1,"bytesPerPixel":2,"imports":[],"localModules":"","outputs":[{"hasTime":false,\#
        "name":"f"}],"python":"3.11"},"program":{"arguments":{},"code":{"digest":"d","source":"s"},\#
        "files":{},"name":"m.py:f"}
        """#

    private static func stored(_ kind: PlanKind) -> String {
        switch kind {
        case .mosaic:
            #"""
            {\#(extents),\#(grid),"indices":\#(ndvi),\#(rulesAndScenes),\#(task)}]}
            """#
        case .series:
            #"""
            {\#(extents),\#(grid),"indices":\#(ndvi),"jobWarnings":[{"code":"time","scenes":[],\#
            "text":"late"}],"periods":[{"name":"2024-07","scenes":[0],"taskCount":1}],\#(rulesAndScenes),\#
            \#(task)}]}
            """#
        case .statistics:
            #"""
            {\#(extents),"fields":{"columns":8,"isCropped":true,\#(outlines)},\#(grid),"indices":\#(ndvi),\#
            \#(rulesAndScenes),\#(task)}]}
            """#
        case .pixelSeries:
            #"""
            {\#(extents),"fields":{"columns":8,"isCropped":true,"listsPixels":true,\#(outlines)},\#(grid),\#
            "indices":\#(ndvi),"periods":[{"name":"2024-07","scenes":[0],"taskCount":1}],\#(rulesAndScenes),\#
            \#(task)}]}
            """#
        case .pixelsInZones:
            #"""
            {\#(extents),"fields":{"columns":8,"isCropped":true,"listsPixels":true,\#(outlines)},\#(grid),\#
            "indices":\#(ndvi),\#(rulesAndScenes),\#(task),"zone":0}],"zones":[{\#(extents),\#
            "fields":{"columns":8,"isCropped":true,"listsPixels":true,\#(outlines)},\#(grid),"maskBuffer":2,\#
            "periods":[""],"rows":[0],"scenes":[0]}]}
            """#
        case .function:
            #"""
            {\#(extents),"function":{"inputs":\#(ndvi),"margin":0,"periods":[{"name":"2024-07","scenes":[0],\#
            "taskCount":0}],\#(program),"readsBeyondGrid":false,"steps":[{"end":1720000000,\#
            "period":"2024-07","start":1720000000}],"timeout":1800},\#(grid),"indices":\#(variable),\#
            \#(rulesAndScenes),\#(task)}]}
            """#
        case .functionSheet:
            #"""
            {\#(extents),"function":{"inputs":\#(ndvi),"margin":0,\#(program),"readsBeyondGrid":false,\#
            "steps":[{"end":1720000000,"start":1720000000}],"timeout":1800,"whole":{"height":8,"width":8,\#
            "x":0,"y":0}},\#(grid),"indices":\#(variable),\#(rulesAndScenes),\#(task)}]}
            """#
        case .functionOverview:
            #"""
            {\#(extents),"function":{"inputs":\#(ndvi),"margin":0,"overview":{"scale":1,"sheets":"whole",\#
            "side":512},\#(program),"readsBeyondGrid":false,"steps":[{"end":1720000000,"start":1720000000}],\#
            "timeout":1800},\#(grid),"indices":\#(variable),\#(rulesAndScenes),\#(task)}]}
            """#
        case .functionInZones:
            #"""
            {\#(extents),"fields":{"columns":8,"isCropped":true,\#(outlines)},"function":{"inputs":\#(ndvi),\#
            "margin":0,\#(program),"readsBeyondGrid":true,"steps":[{"end":1720000000,"start":1720000000}],\#
            "timeout":1800},\#(grid),"indices":\#(variable),\#(rulesAndScenes),\#(task),"zone":0}],\#
            "zones":[{\#(extents),"fields":{"columns":8,"isCropped":true,\#(outlines)},\#(grid),\#
            "maskBuffer":2,"rows":[0],"scenes":[0]}]}
            """#
        }
    }

    private func decoded(_ text: String) throws -> MosaicPlan {
        try JSONDecoder().decode(MosaicPlan.self, from: Data(text.utf8))
    }

    @Test(arguments: PlanKind.allCases)
    func aPlanIsEncodedAsItWasReleased(kind: PlanKind) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let text = String(decoding: try encoder.encode(kind.plan()), as: UTF8.self)
        expectEqual(text, Self.stored(kind))
    }

    @Test(arguments: PlanKind.allCases)
    func aReleasedPlanIsDecodedAndValid(kind: PlanKind) throws {
        let plan = try decoded(Self.stored(kind))
        try expectEqual(plan, kind.plan())
        try plan.check(answering: kind.request)
    }

    /// Each case replaces the first occurrence of a text in a valid plan.
    static let impossible: [(PlanKind, String, String, String)] = [
        (.function, "{", #"{"periods":[],"#, "both a function and periods"),
        (.mosaic, "{", #"{"zones":[],"#, "zones, but no fields"),
        (.statistics, "{", #"{"zones":[],"#, "an empty list of zones"),
        (.pixelsInZones, #""listsPixels":true,"#, "", "different kinds of tables"),
        (.functionOverview, "{", #"{"fields":{"columns":8,\#(outlines)},"#, "both an overview and fields"),
    ]

    @Test(arguments: impossible)
    func aCombinationThatNoReleaseWritesIsRefused(kind: PlanKind, old: String, new: String, message: String) {
        let text = Self.stored(kind).replacing(old, with: new, maxReplacements: 1)
        let error = #expect(throws: PlanError.self) { try decoded(text) }
        expectEqual(error?.description.contains(message), true)
    }

    @Test func everyRuleIsStoredUnderItsReleasedKey() {
        let properties = Mirror(reflecting: RenderRules()).children.compactMap(\.label)
        let released = properties.map { $0 == "auxiliaryLayers" ? "layers" : $0 }
        expectEqual(RenderRules.CodingKeys.allCases.map(\.rawValue), released)
    }

    @Test func theInputOfAFunctionInZonesHasWholeWindowsAndIsNeverStored() throws {
        let plan = try PlanKind.functionInZones.plan()
        let input = try unwrap(FunctionInput(of: plan)).plan
        expectTrue(input.hasZones && !input.makesTables && !input.hasFunction)
        expectTrue(input.fields(of: input.tasks[0]) == nil && plan.fields(of: plan.tasks[0]) != nil)
        #expect(throws: PlanError.self) { try JSONEncoder().encode(input) }
    }
}
