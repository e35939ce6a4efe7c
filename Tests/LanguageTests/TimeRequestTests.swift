import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests the conditions, temporal expressions and time options of a request, and their error messages.
struct TimeRequestTests {
    private func request(_ json: String) throws -> MosaicRequest {
        let request = try JSONDecoder().decode(
            MosaicRequest.self, from: Data(#"{"scenes": ["a"], \#(json)}"#.utf8))
        try request.validate()
        return request
    }

    private func output(_ formula: String) throws -> OutputLayer {
        var request = try request(#""expressions": [{"name": "x", "formula": "\#(formula)"}]"#)
        request.formulaNames.sceneBands = []
        return try OutputLayer.resolve(request)[0]
    }

    @Test(
        arguments: [
            ("red > 0.1 and nir < 0.1 or not red", 0), ("red < nir where nir > 0.3 where 1", 1),
            ("not red > nir", 1), ("1 + red >= 1.25", 1), ("red ≤ nir", 1), ("2 where (red)", 2),
            ("where(red > 1, 1 / 0, 7)", 7), ("bit(6 + 0 * red, 1) + bit(6, 0)", 1), ("log10(4000 * red)", 3),
            ("exp(log(nir))", 0.5), ("ndvi == (nir - red) / (nir + red)", 1), ("max(red, nir)", 0.5),
        ] as [(String, Float)])
    func conditionsAndFunctions(text: String, wanted: Float) throws {
        guard case .program(let program) = try Requests.Expression.parse(text) else {
            throw RequestError(text)
        }
        expectEqual(program.value(program.bands.map { $0 == "red" ? 0.25 : 0.5 }), wanted)
    }

    @Test(arguments: [
        ("ndvi[2024] - ndvi[2023]", "character 5: a period in brackets is only valid inside a statistic"),
        ("mean(ndvi)[2024]", "character 11: a period in brackets must follow a time series"),
        ("ndvi - mean(ndvi)", "character 1: this term has one value per date"),
        ("0 < ndvi < 1", "cannot be chained"), ("meen(ndvi)", "did you mean mean?"),
        ("mean(ndiv)", "character 6: unknown band \"ndiv\"; did you mean ndvi?"), ("ndvi = 1", "write =="),
        ("ndvi > 0 & red > 0", "write and"), ("mean(ndvi[2024-13])", "is not a date or period"),
        ("mean(ndvi[2024)", "expected ]"), ("mean(1)", "needs a time series"),
        ("p100(ndvi)", "unknown function"), ("mean(ndvi, red)", "expected )"),
    ])
    func mistakesArePointedAt(text: String, words: String) {
        let error = #expect(throws: RequestError.self) { try output(text) }
        #expect("\(error.map { "\($0)" } ?? "")".contains(words))
    }

    @Test(arguments: [
        (#""step": "year", "select": "p10,p90""#, "several compositing methods"),
        (#""fill": "linear:60""#, "`fill` needs"),
        (#""fill": "cubic:3", "each": "month""#, "use linear:DAYS"), (#""months": "0-3""#, "from 1 to 12"),
        (#""step": "year", "each": "month""#, "longer than"),
        (#""select": "median,geomedian""#, "invalid value"),
        (#""select": "p10,p10""#, "invalid value"), (#""layers": {"ndvi": "a"}"#, "is taken"),
        (#""layers": {"b4": "a"}"#, "is taken"), (#""like": "a", "crs": "EPSG:3035""#, "leave out `crs`"),
        (#""where": "mean(ndvi) > 0""#, "before any statistic"),
        (#""select": "std", "indices": ["truecolor"]"#, "cannot make true colour"),
        (
            #""select": "p10,p90", "expressions": [{"name": "x", "formula": "mean(red)"}]"#,
            "its own statistic"
        ),
    ])
    func optionsThatDoNotGoTogether(json: String, words: String) {
        let error = #expect(throws: RequestError.self) { try request(json) }
        #expect("\(error.map { "\($0)" } ?? "")".contains(words))
    }

    @Test func expressionsThatDoubleEachOtherAreRefused() {
        var request = MosaicRequest()
        request.expressions = (0..<60).map {
            NamedExpression(name: "e\($0)", formula: $0 == 0 ? "red" : "e\($0 - 1) + e\($0 - 1)")
        }
        let error = #expect(throws: RequestError.self) { try OutputLayer.resolve(request) }
        #expect("\(error.map { "\($0)" } ?? "")".contains("more than 8192 operations"))
    }

    @Test func monthsAreReadAsPeopleWriteThem() throws {
        let written = ["6-8", "Jun–August", "1, 7", "11-3", "12,1,2", "1-12"]
        try expectEqual(
            written.map { try MonthSet($0).description }, ["6-8", "6-8", "1,7", "11-3", "12-2", "1-12"])
        let winter = TimeRules(months: try MonthSet("11-3"), each: .year)
        let days = [CivilDate(2023, 11, 1), CivilDate(2024, 3, 31)]
        expectEqual(days.map { winter.period(at: $0.secondsSince1970) }, ["2024", "2024"])
    }

    @Test func severalRulesNameTheirFilesAndShareTheirInputs() throws {
        let layers = try OutputLayer.resolve(request(#""select": "p10, median,std""#))
        expectEqual(layers.map(\.name), ["ndvi_p10", "ndvi_median", "ndvi_std"])
        expectEqual(SceneChoices(layers, pick: nil, guide: nil).all.count, 1)
        try expectEqual(OutputLayer.resolve(request(#""select": "p90""#)).map(\.name), ["ndvi"])
        try expectEqual(request(#""step": "year""#).select, .median)
    }

    @Test(
        arguments: [
            ("mean(ndwi > 0) where count(ndwi) > 9", .frequency, 0, 1),
            ("latest(doy where ndsi > 0.4)", .day, 1, 366),
            ("median(nbr[2024-06]) - median(nbr[2024-09])", .difference, -0.5, 0.5),
            ("sen(ndvi)", .slope, -0.05, 0.05),
            ("(mean(ndvi[2026]) - mean(ndvi)) / std(ndvi)", .score, -3, 3), ("ndwi > 0", .condition, 0, 1),
        ] as [(String, OutputKind, Double, Double)])
    func outputsKnowTheirKind(text: String, kind: OutputKind, low: Double, high: Double) throws {
        let layer = try output(text)
        expectTrue(layer.kind == kind && layer.range == ValueRange(low: low, high: high))
        expectEqual(layer.colormap, (kind.isSigned ? .diverging : .viridis))
    }

    @Test func snowStaysInWhatUsesNdsi() throws {
        expectTrue(try !output("mean(ndsi > 0.4) * mean(red)").canMaskSnow && output("mean(red)").canMaskSnow)
    }
}
