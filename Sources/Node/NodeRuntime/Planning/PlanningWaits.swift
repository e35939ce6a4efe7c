import Cluster
import Engine
import Foundation
import Raster
import Scenes
import Threads

/// How long the attempts at one plan wait for what they cannot read. A wait counts from its fault, and begins
/// anew when planning has come further since.
struct PlanningWaits {
    /// For scenes: as long as tasks wait for them.
    static let forScenes = Duration.nanoseconds(BackOff.timeout.nanoseconds)
    /// For catalogues, credentials and requests.
    static let forRest = Duration.seconds(60)

    /// The first of the faults that are waited for, by the length of their wait; and the end for people.
    private var limits: [Duration: (end: ContinuousClock.Instant, text: String)] = [:]
    private var furthest = 0

    /// The wait after `error`; nil: it is over.
    ///
    /// - Parameter reached: how far the attempt came, as a number that grows.
    mutating func wait(after error: any Error, reached: Int, now: ContinuousClock.Instant = .now)
        -> JobReason?
    {
        if let shortage = error as? MemoryShortage {
            // The jobs whose plans take the memory will end, however long that takes.
            return JobReason(
                "waiting for memory that other jobs use, for \(shortage.purpose)", code: .waitingForMemory)
        }
        let reached = reached + ((error as? ScenesUnlisted)?.listed ?? 0)
        if reached > furthest { (limits, furthest) = ([:], reached) }
        let isScene = error is SceneAbsent || error is ScenesUnlisted || error is RasterError
        let span = isScene ? Self.forScenes : Self.forRest
        if isScene { limits[Self.forRest] = nil }
        let time = Date(timeIntervalSinceNow: span.inSeconds)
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

/// A search of the nodes would miss scenes now, and may find all of them later.
struct ScenesUnlisted: Error, CustomStringConvertible {
    let description: String
    /// The nodes whose lists are not whole.
    let nodes: [NodeID]
    /// Scenes that are listed so far.
    let listed: Int
}
