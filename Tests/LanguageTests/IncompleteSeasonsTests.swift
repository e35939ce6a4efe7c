import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests the warning about seasons or years that a request's dates cover only in part.
struct IncompleteSeasonsTests {
    /// There is a scene in each month from 2016 to 2021.
    @Test(
        arguments: [
            (
                #""months": "12-2", "step": "year", "datetime": "2016/2021""#,
                [
                    "season 2015-12 to 2016-02 is incomplete", "season 2021-12 to 2022-02 is incomplete",
                    "=2015-12/2022-02` if there are scenes for those months", "=2016-12/2021-02",
                ]
            ),
            (
                #""months": "11-3", "each": "year""#,
                [
                    "its first scene is from 2016-01-15", "its last scene is from 2021-12-15",
                    "add scenes of the missing months", "=2016-11/2021-03",
                ]
            ),
            (
                #""months": "6-8", "step": "year", "datetime": "2017/2020-07""#,
                ["season 2020-06 to 2020-08", "=2017-06/2020-08"]
            ),
            (#""each": "season", "datetime": "2017""#, ["=2016-12/2018-02", "=2017-03/2017-11"]),
            (#""step": "year", "datetime": "2017-05/2020""#, ["year 2017-01 to 2017-12"]),
            (#""months": "12-2", "step": "year", "datetime": "2016-12/2021-02""#, []),
            (#""months": "6-8", "step": "year", "datetime": "2016/2021""#, []),
            (#""months": "12-2", "datetime": "2016/2021""#, []),
        ] as [(String, [String])])
    func theWarningSuggestsCompleteDateRanges(options: String, words: [String]) throws {
        let request = try JSONDecoder().decode(MosaicRequest.self, from: Data("{\(options)}".utf8))
        let times = (0..<72).map { CivilDate(2016 + $0 / 12, $0 % 12 + 1, 15).secondsSince1970 }
            .filter { request.timeRules.isInMonths($0) && request.datetime?.contains($0) != false }
        let warning = request.seasonWarning(for: try TinyPlan.plan(request, times: times).scenes)?.text ?? ""
        expectTrue(
            warning.isEmpty == words.isEmpty && words.allSatisfy { warning.contains($0) }, "\(warning)")
    }
}
