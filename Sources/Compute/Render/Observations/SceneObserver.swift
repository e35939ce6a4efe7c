import Basics
import CKernels
import Formats
import Plans
import Requests
import Threads

/// The digital numbers of a scene's band in an output window, with their scale and offset.
struct ObservedBand {
    let samples: UnsafePointer<Float>
    let radiometry: Radiometry
}

/// The values that one scene contributes to a block. They are valid until the observer computes the next
/// ones.
struct SceneValues {
    /// The results of the formulas, followed by the band reflectances if compositing compares spectra. The
    /// first plane is NaN at invalid pixels. The list is empty if no pixel is valid.
    var planes: [UnsafePointer<Float>] = []
    let reasons: UnsafePointer<UInt8>
}

/// Reads one scene in a window of the output grid, masks its clouds and evaluates the per-scene formulas. A
/// window is at most one block. It is not thread-safe.
///
/// A pixel depends on its position, on the plan and, in the last bit of a warped coordinate, on the window
/// and its strips. Windows are always the blocks of the output grid, so threads and memory limits change no
/// byte.
final class SceneObserver {
    /// An input of the computation graph to fill from a scene, with the pixels that it no longer needs.
    struct Target {
        /// The index among the inputs of the graph.
        let number: Int
        let input: OutputGraph.Input
        /// The `Reason` codes so far, if a valid pixel needs no further scene.
        var settled: UnsafePointer<UInt8>?
        /// Marks with 1 the pixels that a scene of the same satellite pass has filled. This scene adds its
        /// own.
        var taken: UnsafeMutablePointer<UInt8>?
        /// The buffer for its single plane of values, or nil to use a scratch buffer.
        var destination: UnsafeMutablePointer<Float>?

        /// Is set if only these pixels are wanted.
        var sparse: SparsePixels?

        var choice: Int { input.choice }

        /// Copies values, with NaN where the reason is not `valid`.
        fileprivate func blank(
            _ values: UnsafePointer<Float>, _ reasons: UnsafePointer<UInt8>,
            into plane: UnsafeMutablePointer<Float>, count: Int
        ) {
            for span in sparse?.spans ?? [0..<count] {
                arb_blank(
                    values + span.lowerBound, reasons + span.lowerBound, plane + span.lowerBound, span.count)
            }
        }
    }

    let plan: MosaicPlan
    let reader: SourceReader
    let scratch = Scratch()
    let sampler: BandSampler
    let masks: BlockMasks
    let auxiliaryLayers: AuxiliaryPlanes
    /// The groups of outputs that take a pixel from the same scene. Scenes are composited per group.
    let choices: SceneChoices
    private let usedBands: [String]

    /// The cache covers the scenes of neighbouring tasks, but only a small part of a long series.
    private var prepared = BoundedCache<Int, PreparedScene>(limit: 1024)
    /// Whether bands are read even where all needed pixels of a scene are masked.
    var readsMaskedPixels = false
    var shortcuts = Shortcuts.all
    var models = PlanModels()
    private let sources: any SourceOpener

    init(plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener) {
        self.plan = plan
        self.sources = sources
        reader = SourceReader(cache: cache, sources: sources, grid: plan.grid) { plan.cubeBands }
        sampler = BandSampler(job: plan.grid, reader: reader, scratch: scratch)
        choices = plan.choices
        usedBands = plan.usedBands
        masks = BlockMasks(plan, of: choices, sampler: sampler)
        auxiliaryLayers = AuxiliaryPlanes(plan, sampler: sampler)
    }

    /// Computes the values of a scene in a window.
    ///
    /// - Parameter found: called for each target whose pixels the scene can change.
    /// - Returns: why parts of the scene could not be read. They leave `readFailed` in the choices that need
    ///   them.
    func observe(
        _ number: Int, in window: PixelWindow, for targets: [Target],
        found: (Target, SceneValues) -> Void
    ) -> [RasterError] {
        let scene: PreparedScene
        let covers: [Cover]
        do {
            scene = try prepare(number)
            covers = try self.covers(of: scene, window)
        } catch {
            for target in targets { found(target, failed(target, where: nil, window)) }
            return [RasterError(error)]
        }
        sampler.fillsCorners = plan.hasCornerPixels(of: number, in: window, bands: usedBands)
        let neededTargets = targets.filter {
            covers[$0.choice].inside > 0 && isNeeded($0, covers[$0.choice], but: nil, 0..<window.count)
        }
        guard !neededTargets.isEmpty else { return [] }
        let groups = masks.groups(
            of: neededTargets.map(\.choice), plan.scenes[number], window, reach: scene.maskReach,
            averaged: scene.averaged)
        var failures: [RasterError] = []
        for group in groups {
            let members = neededTargets.filter { group.choices.contains($0.choice) }
            for stripRows in Set(members.map(\.input.stripRows)).sorted() {
                sampler.stripRows = stripRows
                let views = members.filter { $0.input.stripRows == stripRows }.map { target in
                    let cover = covers[target.choice]
                    return TargetView(
                        target: target, cover: cover, hidden: hiddenRows(target, cover, group.mask, window))
                }.filter { view in
                    guard choices.all[view.target.choice].planes[0].isCover, group.problem == nil else {
                        return true
                    }
                    found(view.target, cover(of: scene, view, group.mask, window))
                    return false
                }
                failures += observe(scene, views, group, window, found)
            }
        }
        return failures
    }

    /// Computes the values for targets that share a mask and a strip height.
    private func observe(
        _ scene: PreparedScene, _ views: [TargetView], _ group: MaskGroup, _ window: PixelWindow,
        _ found: (Target, SceneValues) -> Void
    ) -> [RasterError] {
        let visibleTargets = views.filter { $0.hidden != [0..<window.height] }.map(\.target)
        var direct: [Int: DirectDifference] = [:]
        if shortcuts.contains(.directDifference), plan.rules.condition == nil {
            for target in visibleTargets where target.input.pick != .bySpectrum {
                direct[target.number] = DirectDifference(
                    choices.all[target.choice], scene.bands, in: window, of: plan.grid)
            }
        }
        let sampled = sample(
            scene, for: visibleTargets.filter { direct[$0.number] == nil }.map(\.choice), group, window)
        return views.compactMap { view -> RasterError? in
            guard view.hidden != [0..<window.height] else {
                let reasons = scratch.uint8s(.plane(2), atLeast: window.count)
                finishReasons(reasons, view, group.mask, window)
                found(view.target, SceneValues(reasons: reasons))
                return nil
            }
            do {
                if let problem = group.problem { throw problem }
                let values =
                    try direct[view.target.number].map { try self.values(by: $0, view, group.mask, window) }
                    ?? self.values(of: scene, sampled, view, group.mask, window)
                found(view.target, values)
                return nil
            } catch {
                found(view.target, failed(view.target, where: view.cover, window))
                return RasterError(error)
            }
        }
    }

    /// Returns 1 where the scene covers a pixel. A gap in a measured variable counts as covered, but the area
    /// beside the swath of an image does not.
    private func cover(
        of scene: PreparedScene, _ view: TargetView, _ mask: MaskGroup.Mask?, _ window: PixelWindow
    )
        -> SceneValues
    {
        let values = view.target.destination ?? scratch.floats(.plane(1), atLeast: window.count)
        let reasons = scratch.uint8s(.plane(2), atLeast: window.count)
        let isImage = choices.all[view.target.choice].bands.contains {
            scene.radiometry[$0]?.keepsSign != true
        }
        arb_cover(
            view.cover.plane, isImage ? mask?.classes : nil, mask?.stride ?? 0, values, window.width,
            window.height)
        reasons.update(repeating: Reason.outside.rawValue, count: window.count)
        return SceneValues(planes: [values], reasons: reasons)
    }

    /// The part of a window in which a scene can contribute to a target.
    private struct TargetView {
        let target: Target
        let cover: Cover
        /// Rows in which the classification masks every pixel that is still needed. The classes give the
        /// reasons there, and no band is read for a window of such rows alone.
        let hidden: [Range<Int>]
    }

    /// Returns whether the scene covers any pixel in the range that the target still needs.
    private func isNeeded(
        _ target: Target, _ cover: Cover, but hidden: UnsafeMutablePointer<UInt8>?, _ pixels: Range<Int>
    ) -> Bool {
        let first = pixels.lowerBound
        return arb_any_open(
            cover.plane + first, hidden.map { $0 + first }, target.taken.map { $0 + first },
            target.settled.map { $0 + first }, pixels.count) != 0
    }

    private func hiddenRows(
        _ target: Target, _ cover: Cover, _ mask: MaskGroup.Mask?, _ window: PixelWindow
    ) -> [Range<Int>] {
        guard let mask, !readsMaskedPixels else { return [] }
        var hidden: [Range<Int>] = []
        for top in stride(from: 0, to: window.height, by: sampler.stripRows) {
            let end = min(top + sampler.stripRows, window.height)
            if isNeeded(target, cover, but: mask.plane, top * window.width..<end * window.width) { continue }
            hidden.append((hidden.last?.upperBound == top ? hidden.removeLast().lowerBound : top)..<end)
        }
        return hidden
    }

    private func values(
        by direct: DirectDifference, _ view: TargetView, _ mask: MaskGroup.Mask?, _ window: PixelWindow
    ) throws -> SceneValues {
        let values = view.target.destination ?? scratch.floats(.plane(1), atLeast: window.count)
        let reasons = scratch.uint8s(.plane(2), atLeast: window.count)
        try direct.compute(
            from: reader, clamp: plan.rules.clamp, hidden: mask?.plane, only: view.target.sparse,
            into: values, reasons)
        finishReasons(reasons, view, mask, window)
        if view.target.taken != nil || view.target.settled != nil && !view.hidden.isEmpty {
            view.target.blank(values, reasons, into: values, count: window.count)
        }
        return SceneValues(planes: [values], reasons: reasons)
    }

    private func values(
        of scene: PreparedScene, _ sampled: SampledBands, _ view: TargetView, _ mask: MaskGroup.Mask?,
        _ window: PixelWindow
    ) throws -> SceneValues {
        let choice = choices.all[view.target.choice]
        if let problem = choice.reads.lazy.compactMap({ sampled.readErrors[$0] }).first { throw problem }
        let setting = try sampled.setting.get()
        let names = choice.bands
        let planes = bands(of: choice, scene, sampled, window.count)
        let (values, reasons) = compute(
            choice, planes, without: sampled.planes, scene.radiometry, setting, window.count)
        if let mask { arb_hide(mask.plane, reasons, window.count) }
        for name in names {
            if let lostToMask = sampled.lostToMask[name] { arb_hide(lostToMask, reasons, window.count) }
        }
        for name in names where names.count > 1 && scene.bands[name]?.band.nodata.zero == .dark {
            arb_dark(sampled.planes[name]!, mask?.plane, reasons, window.count)
        }
        if let failsCondition = sampled.failsCondition { arb_hide(failsCondition, reasons, window.count) }
        finishReasons(reasons, view, mask, window)
        let first = view.target.destination ?? values
        view.target.blank(values, reasons, into: first, count: window.count)
        var resultPlanes = [first] + (1..<choice.planes.count).map { values + $0 * window.count }
        for (index, name) in names.enumerated() where view.target.input.pick == .bySpectrum {
            let rule = scene.radiometry[name]!
            let plane = scratch.floats(.spectrum(index), atLeast: window.count)
            arb_reflectance(
                planes[name]!, Float(rule.offset), Float(rule.scale), rule.lowerBound(plan.rules.clamp),
                plane, window.count)
            resultPlanes.append(plane)
        }
        return SceneValues(planes: resultPlanes.map { UnsafePointer($0) }, reasons: reasons)
    }

    /// Sets the reasons of masked rows, of pixels outside the scene, and of those that its pass has filled
    /// already.
    private func finishReasons(
        _ reasons: UnsafeMutablePointer<UInt8>, _ view: TargetView, _ mask: MaskGroup.Mask?,
        _ window: PixelWindow
    ) {
        if let mask {
            for row in view.hidden.joined() {
                arb_class_reasons(
                    mask.classes + row * mask.stride, reasons + row * window.width, window.width)
            }
        }
        if view.cover.inside < window.count { arb_outside(view.cover.plane, reasons, window.count) }
        if let taken = view.target.taken { arb_once(taken, reasons, window.count) }
    }

    /// - Parameter cover: is nil if the scene's coverage is unknown.
    private func failed(_ target: Target, where cover: Cover?, _ window: PixelWindow) -> SceneValues {
        let reasons = scratch.uint8s(.plane(2), atLeast: window.count)
        for pixel in 0..<window.count {
            let isNeeded = cover?.plane[pixel] != 0 && target.taken?[pixel] != 1
            reasons[pixel] = (isNeeded ? Reason.readFailed : .outside).rawValue
        }
        return SceneValues(reasons: reasons)
    }

    /// Computes a scene's planes for a `SceneChoice`, and each pixel's `Reason`. A valid pixel needs all
    /// bands.
    ///
    /// - Parameters:
    ///   - filled: the bands with dark pixels restored (`DarkPixels`), used for reflectance outputs.
    ///   - samples: the unchanged bands, for indices. In deep shadow, a red of 0 would make any NDVI 1.
    private func compute(
        _ choice: SceneChoice, _ filled: [String: UnsafeMutablePointer<Float>],
        without samples: [String: UnsafeMutablePointer<Float>], _ radiometry: [String: Radiometry],
        _ setting: IndexKernel.Environment, _ count: Int
    ) -> (values: UnsafeMutablePointer<Float>, reasons: UnsafeMutablePointer<UInt8>) {
        let values = scratch.floats(.plane(1), atLeast: choice.planes.count * count)
        let reasons = scratch.uint8s(.plane(2), atLeast: count)
        let spare = scratch.uint8s(.spareReasons, atLeast: count)
        for (index, formula) in choice.planes.enumerated() {
            IndexKernel.compute(
                formula, planes: formula.isReflectance ? filled : samples, radiometry: radiometry,
                setting: setting, clamp: plan.rules.clamp, count: count, out: values + index * count,
                reason: index == 0 ? reasons : spare)
        }
        guard choice.planes.count > 1 else { return (values, reasons) }
        if choice.isGuided, case .byValue(let worst) = plan.rules.select.pick {
            for pixel in 0..<count where reasons[pixel] != Reason.valid.rawValue { values[pixel] = worst }
        }
        reasons.update(repeating: Reason.valid.rawValue, count: count)
        for band in choice.bands { arb_nodata(filled[band]!, reasons, count) }
        return (values, reasons)
    }

    /// Returns the bands that a choice reads, with `DarkPixels` restored if it has several planes.
    private func bands(
        of choice: SceneChoice, _ scene: PreparedScene, _ sampled: SampledBands, _ count: Int
    ) -> [String: UnsafeMutablePointer<Float>] {
        guard choice.planes.count > 1 else { return sampled.planes }
        var planes = sampled.planes
        let observed = choice.bands.map { name in
            (name, ObservedBand(samples: sampled.planes[name]!, radiometry: scene.radiometry[name]!))
        }
        for (index, (name, band)) in observed.enumerated() where scene.bands[name]?.band.nodata.zero == .dark
        {
            let filled = scratch.floats(.filled(index), atLeast: count)
            DarkPixels(others: observed.filter { $0.0 != name }.map(\.1)).fill(
                band.samples, count: count, with: -Float(band.radiometry.offset), into: filled)
            planes[name] = filled
        }
        return planes
    }

    /// Returns the bands to read for the `wanted` choices, except for choices that are masked in the whole
    /// window.
    ///
    /// - Parameter waitsForMask: whether to wait for a remote classification. Without it, all bands are
    ///   returned.
    func visibleBands(
        of number: Int, in window: PixelWindow, for wanted: [Int], waitsForMask: Bool = true
    ) throws -> [String] {
        var visible = wanted
        if plan.rules.mask != .none, let classification = plan.scenes[number].classification,
            try waitsForMask || sampler.isLocal(classification, window)
        {
            visible =
                try masks.visible(wanted, in: window, of: classification)
                + prepare(number).averaged.intersection(wanted)
        }
        return Set(visible.flatMap { choices.all[$0].reads }).sorted()
    }

    /// Decodes the costly blocks that a window needs, except those that another thread is decoding.
    func decodeAhead(_ number: Int, in window: PixelWindow, isCancelled: () -> Bool) throws {
        let slow = try prepare(number).bands.filter { try reader.isSlow($0.value.band) }
        guard !slow.isEmpty else { return }
        for name in try visibleBands(of: number, in: window, for: Array(choices.all.indices))
        where !isCancelled() {
            if let band = slow[name] { try sampler.decodeAhead(band, window) }
        }
    }

    /// A plane that is 1 where a scene's bands cover the pixel, and the number of such pixels.
    private typealias Cover = (plane: UnsafeMutablePointer<UInt8>, inside: Int)

    /// Returns the scene's coverage for each `SceneChoice`.
    private func covers(of scene: PreparedScene, _ window: PixelWindow) throws -> [Cover] {
        var known: [Grid?: Cover] = [:]
        return try scene.grids.map { grid in
            if let cover = known[grid] { return cover }
            let plane = scratch.uint8s(.covered(known.count), atLeast: window.count)
            let cover = (plane, try grid.map { try sampler.coverage(of: $0, window, into: plane) } ?? 0)
            known[grid] = cover
            return cover
        }
    }

    func prepare(_ number: Int) throws -> PreparedScene {
        if let known = prepared[number] { return known }
        let result = try PreparedScene(number, of: plan, bands: usedBands, choices, sampler)
        prepared[number] = result
        return result
    }

    /// Bands of a scene at the pixels of a window, by name.
    private struct SampledBands {
        /// DN, NaN without data.
        var planes: [String: UnsafeMutablePointer<Float>] = [:]
        /// Marks with 1 the pixels that masked samples leave as nodata. Only outputs that read the band mask
        /// them.
        var lostToMask: [String: UnsafeMutablePointer<UInt8>] = [:]
        /// Why a band could not be read.
        var readErrors: [String: RasterError] = [:]
        var setting: Result<IndexKernel.Environment, any Error> = .success(IndexKernel.Environment())
        /// 1 for pixels that do not meet the plan's condition.
        var failsCondition: UnsafeMutablePointer<UInt8>?
    }

    private func sample(_ scene: PreparedScene, for wanted: [Int], _ group: MaskGroup, _ window: PixelWindow)
        -> SampledBands
    {
        var sampled = SampledBands()
        guard group.problem == nil, !wanted.isEmpty else { return sampled }
        sampled.setting = Result {
            IndexKernel.Environment(
                auxiliaryLayers: try auxiliaryLayers.values(
                    in: window, month: Int(exactly: scene.date[.month])), date: scene.date,
                models: try models.get(of: plan.rules.models, from: sources))
        }
        let names = Set(wanted.flatMap { choices.all[$0].reads }).sorted()
        for (slot, name) in names.enumerated() {
            do {
                try sample(scene.bands[name]!, name, slot, group.mask, window, into: &sampled)
            } catch {
                sampled.readErrors[name] = RasterError(error)
            }
        }
        if let formula = plan.rules.condition?.formula, case .success(let setting) = sampled.setting,
            formula.bands.allSatisfy({ sampled.readErrors[$0] == nil })
        {
            let values = scratch.floats(.condition, atLeast: window.count)
            let failsCondition = scratch.uint8s(.unmet, atLeast: window.count)
            IndexKernel.compute(
                formula, planes: sampled.planes, radiometry: scene.radiometry, setting: setting,
                clamp: plan.rules.clamp, count: window.count, out: values, reason: failsCondition)
            arb_unmet(values, failsCondition, window.count)
            sampled.failsCondition = failsCondition
        }
        return sampled
    }

    /// - Parameter slot: the index of the band among those sampled together, which selects its buffer.
    private func sample(
        _ band: SampledBand, _ name: String, _ slot: Int, _ mask: MaskGroup.Mask?, _ window: PixelWindow,
        into sampled: inout SampledBands
    ) throws {
        let method = band.band.resampling(plan.rules.resampling)
        let plane = scratch.floats(.band(slot), atLeast: window.count)
        // A zoomed-out preview masks a pixel by its centre alone, which keeps the job's fraction of nodata.
        let isByCentre = plan.rules.previewScale != nil && mask?.isAveraged == false
        let mask = isByCentre && band.band.halvings != nil ? nil : mask
        try sampler.sample(band, window, method, without: mask?.samples, into: plane)
        sampled.planes[name] = plane
        guard let mask, mask.samples.takeFoundMasked() else { return }
        let unmasked = scratch.floats(.unmasked, atLeast: window.count)
        try sampler.sample(band, window, method, without: nil, into: unmasked)
        let lostToMask = scratch.uint8s(.lost(slot), atLeast: window.count)
        for pixel in 0..<window.count {
            let isLost = plane[pixel].isNaN && !unmasked[pixel].isNaN
            if isLost { plane[pixel] = unmasked[pixel] }
            lostToMask[pixel] = isLost ? 1 : 0
        }
        if !isByCentre { sampled.lostToMask[name] = lostToMask }
    }
}
