import Basics
package import Cluster
import Engine
import Foundation
import NodeScenes
import NodeState
import Plans
import Platform
package import Requests
import Scenes
package import Threads
import Transfers

// The check of a schedule searches once, and drafts a plan as a job would. Whatever the planner opens or
// finds absent shows in that draft, so no kind of input has to be listed here (Names.md, Snapshots).

extension PlanMaker {
    /// Takes a snapshot of a request's inputs, and compares it with the current version of its name. Blocks.
    ///
    /// - Parameters:
    ///   - request: has fixed dates, and the ids of the jobs that it reads.
    ///   - template: identifies the request apart from these.
    ///   - current: the job of the current version, if there is one.
    /// - Throws: the errors of planning, and an error if a catalogue, a node or a scene is missing.
    package func check(
        _ request: MosaicRequest, template: Digest, against current: JobHeader?, as inquiry: Inquiry
    ) throws
        -> CheckResult
    {
        let (searched, survey) = try search(request)
        let version = current.flatMap(content(of:)).map(PlannedInputs.init)
        var hashes = [template.words.0] + (try (searched.found ?? []).map { try $0.contentHash() }.sorted())
        var text = request.resultInputs.map(\.text).sorted().joined(separator: " ") + request.seasonStart
        if let survey { hashes.append(try survey.hashOfScenes(find: resources.scenes.services.find)) }
        // Catalogues sometimes list an item before its files exist, so skipped ones are opened again.
        let isDrafted = !searched.readsOnlyItems || version?.unreadable.isEmpty == false && survey == nil
        let plan = isDrafted ? try draft(of: searched, scope: survey?.scope ?? .job, as: inquiry) : nil
        if !searched.readsOnlyItems, let plan { text += try plan.inputsText() }

        let digest = Digest(of: Array("\(hashes) \(text)".utf8)).words.0
        var result = CheckResult(
            inputs: digest, request: try (survey == nil ? searched : request).jobContent())
        guard current != nil else { return result }
        let found = PlannedInputs(searched, plan: plan, count: survey?.sceneCount)
        try found.checkReadable(besides: version)
        guard let version else {
            result.isStale = true
            result.warning =
                "its scenes were not compared with those of the previous version, which was offline"
            return result
        }
        result.isStale = found.differs(fromJob: version)
        let gone = found.scenes(goneFrom: version)
        result.gone = gone.map { $0.isEmpty ? 0 : Digest(of: Array($0.utf8)).words.0 }
        if !gone.isEmpty { result.warning = PlannedInputs.sentence(gone: gone) }
        return result
    }

    /// Fails an update that has lost scenes since its check, or whose files cannot be read.
    func checkIsWhole(_ update: JobContent, as job: JobID) throws {
        guard let replaced = try cluster.replacedVersion(job) else { return }
        let found = PlannedInputs(update)
        let isSheet = replaced.isSheet
        // A sheet that does not search for its scenes was checked as a part of its job.
        guard !isSheet || update.request.sheet?.searched != nil && !found.unreadable.isEmpty else { return }
        let version = replaced.job.flatMap(content(of:)).map(PlannedInputs.init)
        try found.checkReadable(besides: version)
        guard !isSheet, !replaced.acceptsLoss, let gone = version.map(found.scenes), !gone.isEmpty else {
            return
        }
        throw RuntimeError("the current version stays, because \(PlannedInputs.sentence(gone: gone))")
    }

    /// Searches as a job would, but accepts no answer that lacks a catalogue or a node.
    private func search(_ request: MosaicRequest) throws -> (MosaicRequest, SheetSurvey?) {
        let scenes = resources.scenes
        if request.search?.searchesNodes == true {
            do { _ = try scenes.checkLists(since: Instant(nanoseconds: .min)) } catch {
                throw RuntimeError("\(error). If a node is gone for good, remove it with arbutus drain")
            }
        }
        scenes.files.forgetStatuses()
        let (searched, survey) = try scenes.resolveOrSurvey(request)
        if let failure = searched.failure { throw RuntimeError(failure) }
        return (searched.request, survey)
    }

    private func draft(of request: MosaicRequest, scope: PlanScope, as inquiry: Inquiry) throws -> MosaicPlan
    {
        try resources.tryInChild(.plan, of: request, scope: scope)
        let planner = try JobPlanner(
            request, providers: resources.scenes.fileProviders(of: request),
            signer: resources.scenes.services,
            scope: scope)
        var work = PlanningWork(threads: resources.limits.threads) { _ in
            guard !inquiry.stop.isSet else { throw JobCancelled() }
            inquiry.advance()
        }
        (work.cache, work.trustsItems) = (service.cache, true)
        let isStopped = { @Sendable in inquiry.stop.isSet }
        return try MemoryAccount.run(.preparation, isStopped: isStopped) {
            try planner.draft(work: work, checkRadiometry: false).plan
        }
    }
}

extension MosaicRequest {
    /// Whether it reads nothing but the items of catalogues, and rasters of other jobs.
    fileprivate var readsOnlyItems: Bool {
        let files = rasterPaths + [clipPath, fieldsPath, maskFile].compactMap(\.self)
        return scenes.isEmpty && items == nil && !hasListedScenes
            && files.allSatisfy { ResultAddress($0) != nil }
    }

    /// The first day of the dates, if formulas count the days since then.
    fileprivate var seasonStart: String {
        let texts = formulas.map(\.formula) + [condition ?? "", "\(select)"]
        guard texts.contains(where: { $0.contains("season_day") }) else { return "" }
        return Timestamp.day((datetime ?? search?.datetime)?.start ?? 0)
    }
}

extension MosaicPlan {
    /// Returns a digest of the plan, without its notes on inputs that it does not read.
    fileprivate func inputsText() throws -> String {
        var plan = self
        (plan.jobWarnings, plan.unused, plan.tasks) = (nil, nil, [])
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return "\(Digest(of: Array(try encoder.encode(plan))).words)"
    }
}
