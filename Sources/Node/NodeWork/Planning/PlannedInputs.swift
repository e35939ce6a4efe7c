import Basics
package import Cluster
import Engine
import Foundation
import NodeState
import Plans
import Requests
import Scenes

/// The scenes that a version of a name reads, or that an update would read. Comparing two tells whether the
/// update is whole (Names.md, When a name moves).
struct PlannedInputs {
    let request: MosaicRequest
    /// Is nil if a catalogue's items stand for all files.
    let plan: MosaicPlan?
    /// The number of scenes, if they are too many for one plan. Request and plan do not list them then.
    let count: Int?

    init(_ request: MosaicRequest, plan: MosaicPlan?, count: Int?) {
        self.request = request
        self.plan = plan
        self.count = count
    }

    init(_ content: JobContent) {
        self.init(content.request, plan: content.plan, count: content.cut?.search.map { $0.sceneCount ?? 0 })
    }

    private var unusable: JobWarning? { plan?.jobWarnings?.first { $0.code == .scenesUnusable } }

    /// The search results that could not be read. Release 0.7.0 did not list them.
    var unreadable: [String] {
        guard let unusable else { return [] }
        if let listed = unusable.unreadable { return listed }
        return Array(Set((request.found ?? []).map(\.id)).subtracting(plan?.scenes.map(\.id) ?? []))
    }

    /// - Parameter current: the version that the update would replace, if its plan can be had.
    /// - Throws: `RuntimeError` if a scene cannot be read, unless the current version has skipped it too.
    func checkReadable(besides current: PlannedInputs?) throws {
        guard !Set(unreadable).isSubset(of: current?.unreadable ?? []), let text = unusable?.text else {
            return
        }
        throw RuntimeError(
            "the current version stays, because a new job would be \(text); to accept that, submit the "
                + "request again")
    }

    /// Returns whether a job has read other scenes or files than these.
    func differs(fromJob job: PlannedInputs) -> Bool {
        guard count == nil, job.count == nil else { return count != job.count }
        guard let ours = plan, let theirs = job.plan else { return false }
        // The plan of a mosaic in sheets has only the scenes that touch it.
        func lacks(_ one: MosaicPlan, scenesOf other: MosaicPlan) -> Bool {
            let known = Set(one.scenes.map(\.id))
            return Set(other.tasks.lazy.flatMap(\.scenes)).contains { !known.contains(other.scenes[$0].id) }
        }
        func files(_ plan: MosaicPlan) -> [SourceFile] {
            (plan.scenes.flatMap(\.allBands) + plan.auxiliaryBands).flatMap(\.files)
        }
        var versions = Dictionary(files(ours).map { ($0.address, ($0.size, $0.version)) }) { one, _ in one }
        for item in request.found ?? [] { for file in item.files { versions[file] = nil } }
        return lacks(ours, scenesOf: theirs) || lacks(theirs, scenesOf: ours)
            || files(theirs).contains { file in
                versions[file.address].map { $0 != (file.size, file.version) } == true
            }
    }

    /// Returns the scenes of the current version that are gone, the oldest first, although the request still
    /// covers them and nothing replaces them. They have no names if a job's sheets search for them.
    func scenes(goneFrom current: PlannedInputs) -> [String] {
        let dates = [request.search?.datetime, request.datetime].compactMap(\.self)
        let (old, new) = (current.scenes, scenes)
        if count != nil || current.count != nil {
            let starts = [current.request.search?.datetime, current.request.datetime].compactMap { $0?.start }
            let lack = (current.count ?? old.count) - (count ?? new.count)
            return starts == dates.compactMap(\.start) ? Array(repeating: "", count: max(0, lack)) : []
        }
        let covered = old.filter { scene in
            scene.time.map { time in dates.allSatisfy { $0.start ?? time <= time } } ?? true
        }
        // A scene that was processed again has another id, but the same day. With a limit, any scene may
        // displace another.
        func group(_ time: Double?) -> String {
            request.search?.limit == nil ? time.map(Timestamp.day) ?? "" : ""
        }
        var lack: [String: Int] = [:]
        for scene in covered { lack[group(scene.time), default: 0] += 1 }
        for scene in new { lack[group(scene.time), default: 0] -= 1 }
        let present = Set(new.map(\.id))
        return covered.filter { !present.contains($0.id) && lack[group($0.time), default: 0] > 0 }
            .sorted { ($0.time ?? 0, $0.id) < ($1.time ?? 0, $1.id) }.map(\.id)
    }

    /// Says which scenes are gone.
    static func sentence(gone: [String]) -> String {
        let names = gone.prefix(3).filter { !$0.isEmpty }.map(\.onOneLine).joined(separator: ", ")
        return
            (gone.count == 1
            ? "1 scene of the previous version is gone"
            : "\(gone.count) scenes of the previous version are gone")
            + (names.isEmpty ? "" : ": " + names + (gone.count > 3 ? " and \(gone.count - 3) more" : ""))
    }

    /// The scenes, without the results of other jobs, which are checked under their own names.
    private var scenes: [(id: String, time: Double?)] {
        guard let plan, !request.scenes.isEmpty || request.items != nil else {
            let skipped = Set(unreadable)
            return (request.found ?? []).filter { !skipped.contains($0.id) }.map { ($0.id, $0.acquired) }
        }
        let readsResults = !request.resultInputs.isEmpty
        return plan.scenes.filter { scene in
            !readsResults || scene.bands.values.contains { ResultAddress($0.file.address) == nil }
        }.map { ($0.id, $0.acquired) }
    }
}

/// The current version of a name, as an update or one of its sheets sees it.
package struct ReplacedVersion: Sendable {
    /// The version's job, or its sheet with the same number if it has one.
    let job: JobHeader?
    let isSheet: Bool
    /// Whether the check of the update has accepted that scenes are gone.
    let acceptsLoss: Bool

    package init(job: JobHeader?, isSheet: Bool, acceptsLoss: Bool) {
        self.job = job
        self.isSheet = isSheet
        self.acceptsLoss = acceptsLoss
    }
}
