import API
import ArgumentParser
import Basics
import Client
import Foundation
import Requests

/// The options of `arbutus jobs` that select jobs by state, title and time of submission.
struct JobFilter: ParsableArguments {
    static let states = ["running", "complete", "partial", "failed", "cancelled"]

    @Option(
        name: .customLong("state"),
        help: ArgumentHelp(
            "Only jobs in this state: \(states.joined(separator: ", ")); repeatable.", valueName: "state"),
        completion: .list(states))
    var wanted: [String] = []

    @Option(help: ArgumentHelp("Only jobs whose title contains this text.", valueName: "text"))
    var title: String?

    @Option(
        help: ArgumentHelp(
            """
            Only jobs submitted since this time: an age such as 12h, 3d or 2w, or a date such as \
            2026-07-01.
            """,
            valueName: "time"))
    var since: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Maximum number of jobs to show, newest first (default: all).", valueName: "n"))
    var limit: String?

    /// Returns the matching jobs, newest first.
    ///
    /// - Throws: `RequestError` for an option that cannot be understood.
    func apply(to jobs: [JobReport], now: Date = Date()) throws -> [JobReport] {
        let states = Set(wanted.flatMap(ArgumentText.list).map { $0.lowercased() })
        if let wrong = states.subtracting(Self.states).sorted().first {
            throw RequestError(
                "invalid state \(RequestError.quoted(wrong)): use --state with "
                    + Self.states.joined(separator: ", "))
        }
        let begin = try since.map { try Self.parseTime($0, now) }
        let maxCount = try limit.map { text in
            guard let count = Int(text), count > 0 else {
                throw RequestError(
                    "invalid limit \(RequestError.quoted(text)): use --limit with an integer of at least 1")
            }
            return count
        }
        let kept = jobs.filter { job in
            (states.isEmpty || states.contains(job.state))
                && (title.map { job.title.localizedCaseInsensitiveContains($0) } ?? true)
                && (begin.map { begin in Self.date(job.submitted).map { $0 >= begin } ?? false } ?? true)
        }.sorted { ($0.submitted ?? "", $0.jobID) > ($1.submitted ?? "", $1.jobID) }
        return Array(kept.prefix(maxCount ?? .max))
    }

    /// Returns the filter as query parameters of `/jobs`. Call `apply` first to validate it.
    func query(now: Date = Date()) throws -> [String: String] {
        let states = wanted.flatMap(ArgumentText.list).map { $0.lowercased() }.joined(separator: ",")
        let begin = try since.map { max(try Self.parseTime($0, now), Date(timeIntervalSince1970: 0)) }
        let all = [
            "state": states.isEmpty ? nil : states, "title": title, "limit": limit,
            "since": begin?.formatted(.iso8601),
        ]
        return all.compactMapValues(\.self)
    }

    private static func date(_ text: String?) -> Date? {
        text.flatMap { try? Date($0, strategy: .iso8601) }
    }

    /// Parses an age (`12h`, `3d`, `2w`), or a date as the start of that day in the local time zone.
    private static func parseTime(_ text: String, _ now: Date) throws -> Date {
        let units: [Character: Double] = ["h": 3600, "d": 86_400, "w": 7 * 86_400]
        if let unit = text.last.flatMap({ units[$0] }), let count = Int(text.dropLast()), count > 0 {
            return now - Double(count) * unit
        }
        let days = Date.ISO8601FormatStyle(timeZone: .current).year().month().day()
        guard text.wholeMatch(of: /\d{4}-\d{2}-\d{2}/) != nil,
            let day = try? days.parse(text)
        else {
            throw RequestError(
                "invalid time \(RequestError.quoted(text)): use --since with 12h, 3d, 2w or a day such as "
                    + "2026-07-01")
        }
        return day
    }
}

extension JobReport {
    /// The time of submission, or the job's end if that time is unknown.
    fileprivate var submitted: String? { created ?? finished }
}
