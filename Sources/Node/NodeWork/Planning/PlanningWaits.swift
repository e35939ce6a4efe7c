import Basics
import Cluster
import Foundation
import Journals
import Threads

/// Tracks how long planning keeps retrying when its inputs are unavailable. A timeout starts at the first
/// failure, and is reset whenever an attempt gets further than before.
struct PlanningWaits {
    /// The timeout for scenes and for the journal's disk, which is the same as for tasks.
    static let forScenes = Duration.nanoseconds(Backoff.timeout.nanoseconds)
    /// The timeout for catalogues, credentials and requests.
    static let forRest = Duration.seconds(60)

    /// The deadline of each running timeout, with its text for messages.
    private var limits: [Duration: (end: NodeClock.Instant, text: String)] = [:]
    private var furthest = 0

    /// Returns the reason to keep waiting after `error`, or nil if the timeout has expired.
    ///
    /// - Parameters:
    ///   - reached: how far the attempt came, as a number that grows.
    ///   - date: the calendar time at `now`, for the message.
    mutating func wait(after error: any Error, reached: Int, now: NodeClock.Instant, date: Date)
        -> JobReason?
    {
        if let shortage = error as? MemoryShortage {
            // Wait without a timeout, because the jobs that hold the memory will end eventually.
            return JobReason(
                "waiting for memory that other jobs use, for \(shortage.purpose)", code: .waitingForMemory)
        }
        let reached = reached + ((error as? ScenesUnlisted)?.listed ?? 0)
        if reached > furthest {
            limits = [:]
            furthest = reached
        }
        let isSlowToReturn =
            error is SceneAbsent || error is ScenesUnlisted || error is RasterError || error is JournalError
        let span = isSlowToReturn ? Self.forScenes : Self.forRest
        if isSlowToReturn { limits[Self.forRest] = nil }
        let time = date + span.inSeconds
        let limit =
            limits[span] ?? (now + span, time.formatted(.iso8601.time(includingFractionalSeconds: false)))
        limits[span] = limit
        guard now < limit.end else { return nil }
        guard let absent = error as? SceneAbsent else {
            let nodes = (error as? ScenesUnlisted)?.nodes ?? []
            return JobReason(
                "waiting until \(limit.text) UTC: \(error)",
                code: nodes.isEmpty ? .waitingToRetry : .waitingForNodes, nodes: nodes)
        }
        let name = absent.awaitedName.map { "for \($0) " } ?? ""
        return JobReason(
            "waiting \(name)until \(limit.text) UTC: \(absent)", code: .waitingForNodes, nodes: absent.awaited
        )
    }
}

/// A transient error: a search of the nodes' disks would miss scenes, because some lists are incomplete.
struct ScenesUnlisted: Error, CustomStringConvertible {
    let description: String
    /// The nodes whose lists are incomplete.
    let nodes: [NodeID]
    /// The number of scenes listed so far.
    let listed: Int
}
