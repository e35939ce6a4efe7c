import API
import ArgumentParser
import Foundation
import TestSupport
import Testing

@testable import Client
@testable import arbutus

/// Tests the options that filter the list of `arbutus jobs`.
struct JobFilterTests {
    private func job(_ id: String, _ state: String, _ title: String, created: String?) -> JobReport {
        var job = JobReport(
            jobID: id, status: "running", title: title, state: state, phase: "running", run: 1,
            coordinator: "a", keepers: [], holders: [])
        job.created = created
        return job
    }

    private func listed(_ arguments: [String]) throws -> [String] {
        let jobs = [
            job("1", "complete", "Alps", created: "2026-07-01T10:00:00Z"),
            job("2", "running", "alpine lakes", created: "2026-07-03T10:00:00Z"),
            job("3", "failed", "Coast", created: "2026-07-02T10:00:00Z"),
            job("4", "running", "Coast", created: nil),
        ]
        let now = try unwrap(ISO8601DateFormatter().date(from: "2026-07-03T12:00:00Z"))
        return try JobFilter.parse(arguments).apply(to: jobs, now: now).map(\.jobID)
    }

    @Test(
        arguments: [
            ([], ["2", "3", "1", "4"]), (["--limit", "2"], ["2", "3"]),
            (["--state", "running"], ["2", "4"]),
            (["--state", "failed,complete"], ["3", "1"]), (["--title", "ALP"], ["2", "1"]),
            (["--since", "2d"], ["2", "3"]), (["--since", "2026-07-03"], ["2"]),
            (["--since", "1w", "--state", "complete"], ["1"]),
        ] as [([String], [String])])
    func listsOnlyMatchingJobs(_ arguments: [String], _ ids: [String]) throws {
        try expectEqual(listed(arguments), ids)
    }

    @Test(arguments: [["--state", "done"], ["--limit", "0"], ["--limit", "-3"], ["--since", "yesterday"]])
    func invalidFiltersAreRejected(_ arguments: [String]) {
        #expect { try listed(arguments) } throws: { "\($0)".contains(arguments[0]) }
    }
}
