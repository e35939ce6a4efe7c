package import Basics
import Engine
import Formats
import Functions
package import Plans
import Platform
package import Requests
import Scenes
package import Threads

/// A request that is computed for one view by the planner and the renderer of jobs (Previews.md).
package struct Preview: Sendable {
    /// The request with its scenes, and with all its names resolved.
    package let request: MosaicRequest
    /// The plan of the whole job.
    package let job: MosaicPlan
    package let choice: OutputChoice
    /// Says why the values may differ from the job's. If it is empty, they are equal.
    package internal(set) var approximations: [String]
    /// The days of the scenes that were used.
    package internal(set) var dates: [String] = []
    let view: PreviewView
    let frame: ViewFrame
    let renderer: PreviewRenderer
    /// The request with its fields, if it has any, and the nodes that have its files.
    let table: (request: MosaicRequest, providers: SceneProviders)?
    /// Whether the view has replaced or narrowed the area of the job.
    let isAreaOfView: Bool

    /// The part of the view that the job covers.
    package var area: Area { frame.area }
    /// The width of a pixel of the image in pixels of the job.
    package var scale: Int { frame.scale }
    /// The chosen output, named as its file would be.
    package var layer: OutputLayer {
        let layer = job.layers[choice.layer]
        return job.periods.first { $0.name == choice.period }.map(layer.during) ?? layer
    }

    /// Finds the scenes and plans the job, but renders nothing yet.
    ///
    /// - Throws: `PreviewRefusal`, `JobCancelled`, and the errors of planning.
    package init(
        _ submitted: MosaicRequest, _ view: PreviewView, host: PreviewHost, cache: PreviewCache,
        stop: StopSignal
    ) throws {
        guard !submitted.makesTables || view.wantsNumbers else {
            throw RequestError(
                "a preview shows rasters, and this request makes a table; leave out `fields` and the other "
                    + "options of tables")
        }
        let rasters = submitted.with(zonesOf: MosaicRequest())
        let search = try PreviewSearch(rasters, view, host: host, cache: cache)
        let measured = search.request.with(zonesOf: submitted)
        if measured.makesTables { try measured.validate() }
        try measured.checkDisks()
        try host.willRead(measured, view)
        let providers = try host.providers(measured)
        var work = PlanningWork(threads: cache.limits.threads) { progress in
            guard !stop.isSet else { throw JobCancelled() }
            guard progress.total <= PreviewLimits.maxFiles else {
                throw RequestError(
                    "a preview opens at most \(PreviewLimits.maxFiles) files, and this request has "
                        + "\(progress.total); name fewer scenes, or find them with a search")
            }
        }
        work.cache = cache.descriptions
        let draft = try JobPlanner(search.request, providers: providers, signer: host.signer).draft(
            work: work)
        table = measured.makesTables ? (measured, providers) : nil
        isAreaOfView = search.request.area != submitted.area
        self.view = view
        request = draft.request
        let function =
            try submitted.function == nil ? nil : Self.applyFunction(of: rasters, to: draft, host, stop)
        job = function?.plan ?? draft.plan
        frame = try ViewFrame(view, on: job.grid)
        choice = try OutputChoice(view, of: job, in: frame.window)
        approximations = search.approximations
        renderer = PreviewRenderer(
            sources: CachingSourceOpener(draft.sources), cache: cache, blocks: cache.blocks(for: job),
            function: function?.session, cores: Cores(cache.limits.threads), stop: stop)
    }

    private static func applyFunction(
        of request: MosaicRequest, to draft: JobPlanner.Draft, _ host: PreviewHost, _ stop: StopSignal
    )
        throws -> (plan: MosaicPlan, session: FunctionSession)
    {
        guard let pool = host.python, let environment = pool.setup.environment else {
            throw RequestError(
                "this node runs no functions; send the preview to a node with the setting work.python")
        }
        if let obstacle = environment.obstacle(to: request) {
            throw RequestError("the function cannot run on this node: \(obstacle)")
        }
        let program = try FunctionFiles.program(of: request, readsPaths: false)
        try Inquiry.current?.awaitFunctionTurn()
        let session = FunctionSession(program, in: pool) { _ in }
        var request = request
        if request.functionProbe == nil {
            let sample = try FunctionChunks(draft.plan, of: request, from: draft.sources).sample().bytes
            do {
                request.functionProbe = try session.probeOnNode(sample, for: request) { stop.isSet }
            } catch is CancellationError { throw JobCancelled() }
        }
        return (try draft.plan.applying(program, of: request, environment: environment.fingerprint), session)
    }

    /// Computes the chosen output in the view, and draws it.
    package mutating func render() throws -> (raster: PreviewRaster, png: [UInt8]) {
        var whole = job
        // Other outputs are left out where that changes nothing. A medoid depends on the bands of all
        // outputs, and formulas over time decide the periods of a series together.
        let isSeparable =
            (request.select.pick == .first || [.median, .mean].contains(request.select))
            && !job.hasFunction && !(job.isSeries && job.hasTimeFormulas)
        if isSeparable { whole.layers = [job.layers[choice.layer]] }
        let (plan, window) = try visiblePlan(of: whole)
        dates = plan.dates
        if scale > 1 {
            approximations.insert(
                "Pixels are \(scale) times as wide as the job's, and come from the scenes' overviews "
                    + "where there are any. Small features fade, and clouds tint their edges.",
                at: 0)
        }
        let (values, failures) = try renderer.planes(
            ofLayer: isSeparable ? 0 : choice.layer, of: plan, in: window)
        if let failure = failures.first {
            guard request.onError == .partial, !values.allSatisfy(\.isNaN) else { throw failure }
            approximations.append("Some pixels are missing: \(failure).")
        }
        var raster = PreviewRaster(layer: layer, grid: plan.grid.part(window), planes: values)
        try stretch(&raster)
        guard !view.wantsValues else { return (raster, try raster.png()) }
        let shrink = view.isCoarse ? 2 : 1
        return (
            raster,
            try raster.png(
                of: area, columns: max(1, frame.width / shrink), rows: max(1, frame.height / shrink))
        )
    }

    /// Returns the plan of the view with its area statistics, and the view's window on that plan's grid.
    mutating func visiblePlan(of job: MosaicPlan) throws -> (MosaicPlan, PixelWindow) {
        var plan = scale > 1 ? job.coarsened(to: frame.centredWindow(in: job.grid), by: scale) : job
        let window = scale > 1 ? plan.grid.window : frame.window
        let period = job.isSeries ? choice.period : nil
        let all = plan.restricted(to: window, period: period)
        guard !all.tasks.isEmpty else {
            throw period.map { .nothingInView("no scene of \($0) is in view; choose another period") }
                ?? PreviewRefusal.outside
        }
        var kept = Set(all.scenesOfTasks)
        if view.isCoarse, !job.hasFunction {
            kept = try all.affordableScenes(maxSamples: .max, maxDates: PreviewLimits.coarseDates)
        }
        if scale > 1 {
            try plan.useOverviews(
                of: kept.sorted(), from: renderer.sources, cache: renderer.cache, stop: renderer.stop)
        }
        var visible = plan.reading(kept).restricted(to: window, period: period)
        kept = try visible.affordableScenes(maxSamples: PreviewLimits.maxSamples)
        visible = visible.reading(kept)
        noteThinning(of: all, to: visible)

        if !plan.pendingStages.isEmpty, scale > 1 || frame.window != job.grid.window {
            approximations.append(
                "Area statistics are taken from the pixels in view, not from those of the job.")
        }
        for number in plan.pendingStages {
            let stage = try plan.stage(number).restricted(to: window, period: period).reading(kept)
            plan.record(try renderer.numbers(ofStage: stage, scale: scale))
        }
        visible.rules.areaValues = plan.rules.areaValues
        return (visible, window)
    }

    mutating func noteThinning(of all: MosaicPlan, to kept: MosaicPlan) {
        let (count, total) = (kept.scenesOfTasks.count, all.scenesOfTasks.count)
        if count < total { approximations.append("Only \(count) of the \(total) scenes in view are used.") }
    }

    /// Chooses the colours. Where a job would sample its range, a preview takes it from the view.
    private mutating func stretch(_ raster: inout PreviewRaster) throws {
        var layer = raster.layer
        if !job.hasFunction, try OutputLayer.unranged(request).contains(where: { $0.name == choice.output }) {
            layer.range = SampledRange.range(of: layer, in: job, values: raster.sample.map(Double.init))
            if layer.isTrueColour {
                approximations.append(
                    "The image is stretched to the values in view, because the request has no range.")
            }
        }
        if !layer.isTrueColour, layer.classes == nil, view.range != nil || view.colormap != nil {
            layer = layer.shown(in: view.colormap ?? layer.colormap, over: view.range ?? layer.range)
        }
        raster.layer = layer
    }
}
