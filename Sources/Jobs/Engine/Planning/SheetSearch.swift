public import Basics
import Blobs
public import Plans
import Projection
public import Requests

/// Tells the sheets of a mosaic how to search for their own scenes (ChildJobs.md, Sheets that search).
public struct SheetSearch: Codable, Hashable, Sendable {
    /// The area that one search for the whole mosaic would cover.
    let area: Area
    /// The longest side of a sampled scene, in pixels of the mosaic.
    let sceneSide: Int
    /// The number of scenes that the job has counted. It is nil in the plans of release 0.7.0.
    public let sceneCount: Int?
    let isCountReported: Bool?

    /// Checks that the catalogue still has the job's scenes. Counting them may take a thousand requests, so
    /// a catalogue that reports no number is only asked whether it has any.
    ///
    /// - Throws: `TransientSearchError` if it has clearly fewer.
    fileprivate func checkCatalogue(for request: MosaicRequest, find: SceneSearching) throws {
        guard let sceneCount else { return }
        var whole = request
        whole.search?.scope = .sample
        var count =
            try find(whole, area, request.neededBands()).request.found?.isEmpty == false ? sceneCount : 0
        if count > 0, isCountReported == true {
            whole.search?.scope = .job
            do {
                count = try find(whole, area, request.neededBands()).request.found?.count ?? 0
            } catch let excess as TooManyScenes {
                count = excess.count
            }
        }
        guard 10 * count < 9 * sceneCount else { return }
        throw TransientSearchError(
            "the catalogue now lists \(count) of the \(sceneCount) scenes that the job has counted; "
                + "resume the job when it has them again, or submit it again to do without")
    }
}

extension SheetSurvey {
    /// By default, sheets are small enough for about this many scenes.
    private static let scenesPerSheet = 5000.0

    /// Returns the sample's plan with the periods and the clip of the whole job, and without its scenes.
    func template(from sample: MosaicPlan) throws -> MosaicPlan {
        var plan = try sample.withPlaceholders(at: times, each: request.each)
        plan.rules.clip = clip
        let resolved = request.resolved(ownBands: plan.rules.ownBands ?? [], models: plan.rules.models)
        if let name = try OutputLayer.unranged(resolved).first?.name, request.function == nil {
            let text =
                "the colour range of \(name) comes from a sample at one place; set `range` if the "
                + "images are too pale or saturated"
            plan.jobWarnings = (plan.jobWarnings ?? []) + [JobWarning(.search, text)]
        }
        if request.function != nil, request.timeRules.steps == nil {
            let text =
                "the function's time coordinate is the start of each period instead of its first scene, "
                + "because each sheet has other scenes"
            plan.jobWarnings = (plan.jobWarnings ?? []) + [JobWarning(.time, text)]
        }
        return plan
    }

    /// Returns the side of the sheets, and those that the clip touches.
    ///
    /// - Parameters:
    ///   - plan: has the outputs of the job.
    ///   - room: as in `SheetCut.side`.
    /// - Throws: `PlanError` when there would be too many.
    public func sheets(for plan: MosaicPlan, room: (_ enough: Int) -> Int) throws -> (
        side: Int, all: [SheetPosition]
    ) {
        var whole = plan
        whole.grid = grid
        whole.extents = [grid.bounds]
        var side = request.sheets ?? SheetCut.side(for: whole, room: room) ?? SheetPart.defaultSide
        let density = Double(sceneCount) / Double(grid.window.count)
        while request.sheets == nil, side > Grid.blockEdge,
            density * Double(min(side * side, grid.window.count)) > Self.scenesPerSheet
        { side /= 2 }
        let mask = try clip.map { try ClipMask(geoJSON: $0, grid: grid) }
        return (side, try whole.sheets(side: side).filter { try mask?.mayKeepPixels(in: $0.window) != false })
    }
}

extension JobContent {
    /// Turns the content of a survey's sample into that of the whole job, whose sheets search for their
    /// scenes.
    ///
    /// - Parameters:
    ///   - job: identifies the job. No other job shares its sheets, because the catalogue may change.
    ///   - room: as in `SheetCut.side`.
    ///   - applyFunction: adds the request's function, if it has one.
    public func inSheets(
        after survey: SheetSurvey, job: String, room: (_ enough: Int) -> Int,
        applyFunction: (JobContent) throws -> JobContent
    ) throws -> JobContent {
        var whole = self
        whole.request.found = nil
        whole.plan = try survey.template(from: plan)
        whole = try applyFunction(whole)
        let (side, positions) = try survey.sheets(for: whole.plan, room: room)
        let name = "\(ContentHash(of: try Array("\(job) \(side) \(survey.grid)".utf8) + whole.bytes()))"
        let memory = MemoryNeed(try applyFunction(self).plan, png: request.png).minimum
        whole.plan.grid = survey.grid
        whole.plan.extents = whole.plan.scenes.map { _ in survey.grid.bounds }
        var cut = SheetCut(whole.plan, side: side)
        let sceneSides = plan.extents.map(survey.grid.windowCovering).map { max($0.width, $0.height) }
        cut.search = SheetSearch(
            area: survey.area,
            sceneSide: min(sceneSides.max() ?? 0, max(survey.grid.columns, survey.grid.rows)),
            sceneCount: survey.sceneCount, isCountReported: survey.isCountReported)
        cut.need = SheetCut.Need(
            memory: memory,
            diskBytes: (positions.map(\.window.count).max() ?? 0) * SheetCut.pixelBytes(of: whole.plan))
        cut.sheets = positions.map { position in
            let number = position.number(in: survey.grid.window, side: side)
            return SheetCut.Sheet(number: number, key: "\(ContentHash(of: Array("\(name) \(number)".utf8)))")
        }
        whole.cut = cut
        return try whole.withNewOverview(named: name)
    }

    /// Returns the same sheets with an overview that reuses no task of one with another name. A new run needs
    /// that, because a sheet that is made again may have other pixels under the same key.
    public func withNewOverview(named name: String) throws -> JobContent {
        guard let cut else { return self }
        let digest = ContentHash(of: Array("\(name) \(cut.sheets.first?.key ?? "")".utf8))
        let all = SheetPart(
            plan: "\(digest)", window: cut.grid.window, side: cut.side,
            scale: cut.whole(of: plan).overviewScale)
        var overview = try part(all, isOverview: true)
        overview.cut = cut
        overview.plan.jobWarnings = plan.jobWarnings
        return overview
    }

    /// Returns the request and the scope with which a sheet is planned, or nil unless sheets search for their
    /// scenes.
    public func order(forSheet part: SheetPart) -> (request: MosaicRequest, scope: PlanScope)? {
        guard let cut, let search = cut.search else { return nil }
        var request = request
        request.sheet = part
        // Only the plan has the inline models.
        for (name, model) in plan.rules.models ?? [:] where !PlannedModel.isAddress(model.source) {
            request.models?[name] = model.source
        }
        var whole = cut.whole(of: plan)
        whole.tasks = []
        whole.jobWarnings = nil
        return (request, .sheet(of: whole, search.area, part))
    }

    /// Searches for the scenes of a sheet.
    ///
    /// A raster is larger than its footprint, and footprints are imprecise. So the search reaches one scene
    /// beyond the sheet, and keeps all dates of a tile if one of them comes near it.
    public func scenes(ofSheet request: MosaicRequest, find: SceneSearching) throws -> SearchedRequest {
        guard let cut, let search = cut.search, let window = request.sheet?.window,
            cut.grid.window.contains(window)
        else {
            throw PlanError("the sheet is not a part of its mosaic")
        }
        let margin = plan.margin + Int(cut.whole(of: plan).rules.maskBuffer) + 2 * AdjoiningTiles.margin
        func area(within pixels: Int) throws -> Area {
            let reach = window.padded(by: margin + pixels).intersection(cut.grid.window)
            return try Area(covering: cut.grid.bounds(of: reach), in: cut.grid.crs)
        }
        var part = request
        part.search?.scope = .part
        func searched() throws -> SearchedRequest {
            try find(part, area(within: search.sceneSide), request.neededBands())
        }
        var answer = try searched()
        // A sheet with less than half of its share may lie at sea, or may have got a short answer.
        let reach = window.padded(by: margin + search.sceneSide).intersection(cut.grid.window)
        let share = Double(search.sceneCount ?? 0) * Double(reach.count) / Double(cut.grid.window.count)
        if let count = answer.request.found?.count, 2 * Double(count) < share || answer.isShort == true {
            try search.checkCatalogue(for: part, find: find)
            let second = try searched()
            if second.request.found?.count ?? 0 > count { answer = second }
        }
        let timeline = try request.timeline()
        let all = (answer.request.found ?? []).filter {
            $0.footprint?.touches(search.area) != false && $0.acquired.map(timeline.needs) != false
        }
        let near = try area(within: search.sceneSide / 8)
        let isNear = all.map { $0.footprint?.touches(near) != false }
        let tiles = Set(zip(all, isNear).compactMap { $1 ? $0.locationKey : nil })
        var settled = request
        settled.found = zip(all, isNear).filter { $1 || tiles.contains($0.locationKey) }.map(\.0)
        return SearchedRequest(settled, notes: answer.notes)
    }
}
