import API
import ArgumentParser
import Client
import Foundation
import Mosaic

/// Which jobs a list shows.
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
            "Only jobs submitted since then: 12h, 3d or 2w ago, or a day such as 2026-07-01.",
            valueName: "time"))
    var since: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Show at most so many jobs, the newest (default: all).", valueName: "n"))
    var limit: String?

    /// The jobs that are wanted, the newest first.
    ///
    /// - Throws: `RequestError` for an option that cannot be understood.
    func apply(to jobs: [JobReport], now: Date = Date()) throws -> [JobReport] {
        let states = Set(wanted.flatMap(ArgumentText.list).map { $0.lowercased() })
        if let wrong = states.subtracting(Self.states).sorted().first {
            throw RequestError(
                "invalid state \(RequestError.quoted(wrong)): use --state with "
                    + Self.states.joined(separator: ", "))
        }
        let begin = try since.map { try Self.moment($0, now) }
        let most = try limit.map { text in
            guard let count = Int(text), count > 0 else {
                throw RequestError(
                    "invalid limit \(RequestError.quoted(text)): use --limit with a whole number from 1")
            }
            return count
        }
        let kept = jobs.filter { job in
            (states.isEmpty || states.contains(job.state))
                && (title.map { job.title.localizedCaseInsensitiveContains($0) } ?? true)
                && (begin.map { begin in Self.date(job.begin).map { $0 >= begin } ?? false } ?? true)
        }.sorted { ($0.begin ?? "", $0.jobID) > ($1.begin ?? "", $1.jobID) }
        return Array(kept.prefix(most ?? .max))
    }

    /// The same wishes as parameters of `/jobs`, once `apply` has accepted them.
    func query(now: Date = Date()) throws -> [String: String] {
        let states = wanted.flatMap(ArgumentText.list).map { $0.lowercased() }.joined(separator: ",")
        let begin = try since.map { max(try Self.moment($0, now), Date(timeIntervalSince1970: 0)) }
        let all = [
            "state": states.isEmpty ? nil : states, "title": title, "limit": limit,
            "since": begin?.formatted(.iso8601),
        ]
        return all.compactMapValues(\.self)
    }

    private static func date(_ text: String?) -> Date? {
        text.flatMap { try? Date($0, strategy: .iso8601) }
    }

    /// `12h`, `3d`, `2w` before now, or the start of a day by the clock of this machine.
    private static func moment(_ text: String, _ now: Date) throws -> Date {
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
    /// When it was submitted; its end where nobody remembers that.
    fileprivate var begin: String? { created ?? finished }
}
