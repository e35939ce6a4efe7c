import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests the hints, warnings and captions that help new users, such as those who write numpy syntax in
/// formulas.
struct NewcomerTests {
    private func request(_ formula: String, months: String? = nil) throws -> MosaicRequest {
        var request = MosaicRequest()
        request.expressions = [NamedExpression(name: "x", formula: formula)]
        request.months = try months.map { try MonthSet($0) }
        return request
    }

    @Test(arguments: [
        ["avg(ndvi)", "write mean(ndvi)"], ["argmax(ndvi)", "earliest(doy where"],
        ["ndvi.median()", "write median(ndvi)"],
        ["np.nanstd(ndvi)", "write std(ndvi)"], ["ndvi > 0 ? 1 : 0", "where(condition"],
        ["1 if ndvi > 0 else 0", "where(condition"],
        ["mean(ndvi[ndvi > 0.5])", "X where ndvi > 0.5"], ["sin(ndvi)", "help expressions"],
        ["meidan(ndvi)", "did you mean median"],
        ["mean(ndvi[2016-2020])", "use 2016/2020"], ["mean(ndvi['2020-6':'2020-8'])", "use 2020-06/2020-08"],
        ["mean(ndvi[20200601])", "use 2020-06-01"], ["mean(ndvi[2020-06-01/2020-06-31])", "has 30 days"],
    ]) func foreignSyntaxGetsAHint(pair: [String]) {
        let error = #expect(throws: RequestError.self) { try OutputLayer.resolve(request(pair[0])) }
        expectEqual(error.map { "\($0)" }?.contains(pair[1]), true, "\(String(describing: error))")
    }

    @Test func captionsNameTheSeasonByHemisphere() throws {
        let change = try request("median(ndvi[2020]) - median(ndvi[2016])", months: "6-8")
        expectEqual(change.captions(latitude: 45)["x"], "NDVI, summer 2020 minus summer 2016")
        expectEqual(change.captions(latitude: -35)["x"], "NDVI, winter 2020 minus winter 2016")
        expectEqual(change.captions(latitude: 2)["x"], "NDVI, June to August 2020 minus June to August 2016")
        try expectEqual(request("mean(ndwi > 0)").captions(latitude: 0)["x"], "How often ndwi > 0")
        #expect(try request("max(ndvi[2020]) - min(ndvi[2016])").captions(latitude: 0).isEmpty)
    }

    @Test(arguments: [
        ("2016-06 2020-08", false), ("2016-01 2020-12", false), ("2016-05 2020-06", false),
        ("2016-01 2016-07 2020-01 2020-07", false),
        ("2016-07 2020-01", true), ("2016-01 2016-04 2016-07 2016-10 2020-02 2020-05 2020-08 2020-11", true),
        ("2016-06 2016-07 2020-02 2020-07 2020-11", true),
    ]) func aChangeAcrossSeasonsGetsAWarning(months: String, warns: Bool) throws {
        let scenes = try months.split(separator: " ").map {
            Scene(id: "s", sensor: .plain, acquired: try DateRange("\($0)-15").start, bands: [:])
        }
        try expectEqual(
            (request("mean(ndvi[2020]) - mean(ndvi[2016])").changeWarning(for: scenes) != nil), warns)
    }

    @Test func bracketsSayWhatToSearch() throws {
        try expectEqual(
            request("mean(ndvi[2020-07]) - mean(ndvi[2016])").timeline().span?.sentence,
            "2016-01-01 to 2020-07-31")
        try expectEqual(request("mean(ndvi)").timeline().span, nil)
    }

    @Test func aConditionThatTheShellCutGetsAWarning() throws {
        var cut = MosaicRequest()
        cut.condition = "ndvi"
        try expectEqual(cut.expressionWarnings().first?.text.contains("in quotes"), true)
        cut.condition = "ndvi > 0.5"
        #expect(try cut.expressionWarnings().isEmpty)
    }
}
