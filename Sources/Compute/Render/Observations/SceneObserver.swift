import CKernels
import Mosaic

/// A band of a scene at the pixels of a window: digital numbers, and what they mean.
struct ObservedBand {
    let samples: UnsafePointer<Float>
    let radiometry: Radiometry
}

/// What one scene shows of a block for one choice. The planes last until the next finding.
struct SceneValues {
    /// The choice's planes, then the reflectances of its bands where these are compared. The first has NaN
    /// where the reason is not `valid`. None where no pixel has a value.
    var planes: [UnsafePointer<Float>] = []
    let reasons: UnsafePointer<UInt8>
}

/// Reads, masks and computes what single scenes show of windows of the job grid, at most a block in size. One
/// thread at a time.
///
/// A pixel depends on its place in the job grid, on the window and its strips where it is warped (in the last
/// bit of its coordinate) and on the plan. Windows are the blocks of the job grid, whatever the thread or the
/// memory, so neither changes a byte.
final class SceneObserver {
    /// An input for which a scene is looked at, and what it does not need of it any more.
    struct Target {
        /// Its place among the inputs of the graph.
        let number: Int
        let input: OutputGraph.Input
        /// Reasons so far, where a pixel with a value needs no further scene.
        var settled: UnsafePointer<UInt8>?
        /// 1 where another scene of the same pass has given a value; gets this scene's, too.
        var taken: UnsafeMutablePointer<UInt8>?
        /// Where its only plane of values is wanted; nil: anywhere.
        var destination: UnsafeMutablePointer<Float>?

        var choice: Int { input.choice }
    }

    /// More than the tasks near each other have, and few beside a long series.
    private static let maxPrepared = 1024

    let plan: MosaicPlan
    let reader: SourceReader
    let scratch = Scratch()
    let sampler: BandSampler
    let masks: BlockMasks
    let layers: LayerPlanes
    /// What is decided at each pixel; scenes are laid over each other for these, not for indices.
    let choices: SceneChoices
    private let usedBands: [String]

    private var prepared: [Int: PreparedScene] = [:]
    /// Whether bands are read even where the classification hides all that is wanted of a scene.
    var readsHidden = false
    var shortcuts = Shortcuts.all
    var models = PlanModels()
    private let sources: any SourceOpener

    init(plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener) {
        (self.plan, self.sources) = (plan, sources)
        reader = SourceReader(cache: cache, sources: sources, plan: plan)
        sampler = BandSampler(job: plan.grid, reader: reader, scratch: scratch)
        (choices, usedBands) = (plan.choices, plan.usedBands)
        masks = BlockMasks(plan.rules, of: choices, sampler: sampler)
        layers = LayerPlanes(plan, sampler: sampler)
    }

    /// Looks at a scene in a window.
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
        let open = targets.filter {
            covers[$0.choice].inside > 0 && isOpen($0, covers[$0.choice], but: nil, 0..<window.count)
        }
        guard !open.isEmpty else { return [] }
        let groups = masks.groups(
            of: open.map(\.choice), plan.scenes[number], window, reach: scene.maskReach,
            averaged: scene.averaged)
        var failures: [RasterError] = []
        for group in groups {
            let own = open.filter { group.choices.contains($0.choice) }
            for stripRows in Set(own.map(\.input.stripRows)).sorted() {
                sampler.stripRows = stripRows
                let views = own.filter { $0.input.stripRows == stripRows }.map { target in
                    let cover = covers[target.choice]
                    return View(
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

    /// The same for the targets that share a mask and strips.
    private func observe(
        _ scene: PreparedScene, _ views: [View], _ group: MaskGroup, _ window: PixelWindow,
        _ found: (Target, SceneValues) -> Void
    ) -> [RasterError] {
        let seen = views.filter { $0.hidden != [0..<window.height] }.map(\.target)
        var direct: [Int: DirectDifference] = [:]
        if shortcuts.contains(.directDifference), plan.rules.condition == nil {
            for target in seen where target.input.pick != .bySpectrum {
                direct[target.number] = DirectDifference(
                    choices.all[target.choice], scene.bands, in: window, of: plan.grid)
            }
        }
        let sampled = sample(
            scene, for: seen.filter { direct[$0.number] == nil }.map(\.choice), group, window)
        return views.compactMap { view -> RasterError? in
            guard view.hidden != [0..<window.height] else {
                let reasons = scratch.octets(.plane(2), atLeast: window.count)
                close(reasons, view, group.mask, window)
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

    /// 1 where the scene shows a pixel. A gap in a measurement is a place of its series; the land beside the
    /// swath of a picture is none.
    private func cover(of scene: PreparedScene, _ view: View, _ mask: MaskGroup.Mask?, _ window: PixelWindow)
        -> SceneValues
    {
        let values = view.target.destination ?? scratch.floats(.plane(1), atLeast: window.count)
        let reasons = scratch.octets(.plane(2), atLeast: window.count)
        let isPicture = choices.all[view.target.choice].bands.contains {
            scene.radiometry[$0]?.keepsSign != true
        }
        arb_cover(
            view.cover.plane, isPicture ? mask?.classes : nil, mask?.stride ?? 0, values, window.width,
            window.height)
        reasons.update(repeating: Reason.outside.rawValue, count: window.count)
        return SceneValues(planes: [values], reasons: reasons)
    }

    /// What a scene can give a target in a window.
    private struct View {
        let target: Target
        let cover: Cover
        /// Rows in which the classification hides every pixel that is still needed. The classes give the
        /// reasons there, and no band is read for a window of such rows alone.
        let hidden: [Range<Int>]
    }

    /// Whether the scene covers one of some pixels that the target still needs.
    private func isOpen(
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
        guard let mask, !readsHidden else { return [] }
        var hidden: [Range<Int>] = []
        for top in stride(from: 0, to: window.height, by: sampler.stripRows) {
            let end = min(top + sampler.stripRows, window.height)
            if isOpen(target, cover, but: mask.plane, top * window.width..<end * window.width) { continue }
            hidden.append((hidden.last?.upperBound == top ? hidden.removeLast().lowerBound : top)..<end)
        }
        return hidden
    }

    private func values(
        by direct: DirectDifference, _ view: View, _ mask: MaskGroup.Mask?, _ window: PixelWindow
    ) throws -> SceneValues {
        let values = view.target.destination ?? scratch.floats(.plane(1), atLeast: window.count)
        let reasons = scratch.octets(.plane(2), atLeast: window.count)
        try direct.compute(from: reader, clamp: plan.rules.clamp, hidden: mask?.plane, into: values, reasons)
        close(reasons, view, mask, window)
        if view.target.taken != nil || view.target.settled != nil {
            arb_blank(values, reasons, values, window.count)
        }
        return SceneValues(planes: [values], reasons: reasons)
    }

    private func values(
        of scene: PreparedScene, _ sampled: SampledBands, _ view: View, _ mask: MaskGroup.Mask?,
        _ window: PixelWindow
    ) throws -> SceneValues {
        let choice = choices.all[view.target.choice]
        if let problem = choice.reads.lazy.compactMap({ sampled.problems[$0] }).first { throw problem }
        let setting = try sampled.setting.get()
        let (names, planes) = (choice.bands, bands(of: choice, scene, sampled, window.count))
        let (values, reasons) = compute(
            choice, planes, without: sampled.planes, scene.radiometry, setting, window.count)
        if let mask { arb_hide(mask.plane, reasons, window.count) }
        for name in names {
            if let lost = sampled.lost[name] { arb_hide(lost, reasons, window.count) }
        }
        for name in names where names.count > 1 && scene.bands[name]?.band.zero == .dark {
            arb_dark(sampled.planes[name]!, mask?.plane, reasons, window.count)
        }
        if let unmet = sampled.unmet { arb_hide(unmet, reasons, window.count) }
        close(reasons, view, mask, window)
        let first = view.target.destination ?? values
        arb_blank(values, reasons, first, window.count)
        var all = [first] + (1..<choice.planes.count).map { values + $0 * window.count }
        for (place, name) in names.enumerated() where view.target.input.pick == .bySpectrum {
            let (rule, plane) = (
                scene.radiometry[name]!, scratch.floats(.spectrum(place), atLeast: window.count)
            )
            arb_reflectance(
                planes[name]!, Float(rule.offset), Float(rule.scale), rule.least(plan.rules.clamp), plane,
                window.count)
            all.append(plane)
        }
        return SceneValues(planes: all.map { UnsafePointer($0) }, reasons: reasons)
    }

    /// Gives the reasons of hidden rows, of pixels outside the scene, and of those that its pass has given.
    private func close(
        _ reasons: UnsafeMutablePointer<UInt8>, _ view: View, _ mask: MaskGroup.Mask?, _ window: PixelWindow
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

    /// - Parameter cover: nil: it is not known where the scene lies.
    private func failed(_ target: Target, where cover: Cover?, _ window: PixelWindow) -> SceneValues {
        let reasons = scratch.octets(.plane(2), atLeast: window.count)
        for pixel in 0..<window.count {
            let isNeeded = cover?.plane[pixel] != 0 && target.taken?[pixel] != 1
            reasons[pixel] = (isNeeded ? Reason.readFailed : .outside).rawValue
        }
        return SceneValues(reasons: reasons)
    }

    /// Computes the planes of a choice for a scene, and the reasons of its pixels: each needs all bands.
    ///
    /// - Parameters:
    ///   - filled: the bands with their dark pixels, for reflectances.
    ///   - samples: without them, for indices: in deep shadow, where red is 0, any NDVI would be 1.
    private func compute(
        _ choice: SceneChoice, _ filled: [String: UnsafeMutablePointer<Float>],
        without samples: [String: UnsafeMutablePointer<Float>], _ radiometry: [String: Radiometry],
        _ setting: IndexKernel.Setting, _ count: Int
    ) -> (values: UnsafeMutablePointer<Float>, reasons: UnsafeMutablePointer<UInt8>) {
        let values = scratch.floats(.plane(1), atLeast: choice.planes.count * count)
        let reasons = scratch.octets(.plane(2), atLeast: count)
        let spare = scratch.octets(.follower, atLeast: count)
        for (place, formula) in choice.planes.enumerated() {
            IndexKernel.compute(
                formula, planes: formula.isReflectance ? filled : samples, radiometry: radiometry,
                setting: setting,
                clamp: plan.rules.clamp, count: count, out: values + place * count,
                reason: place == 0 ? reasons : spare)
        }
        guard choice.planes.count > 1 else { return (values, reasons) }
        if choice.isGuided, case .byValue(let worst) = plan.rules.select.pick {
            for pixel in 0..<count where reasons[pixel] != Reason.valid.rawValue { values[pixel] = worst }
        }
        reasons.update(repeating: Reason.valid.rawValue, count: count)
        for band in choice.bands { arb_nodata(filled[band]!, reasons, count) }
        return (values, reasons)
    }

    /// The bands that a choice reads, for several outputs with their dark pixels (`DarkPixels`).
    private func bands(
        of choice: SceneChoice, _ scene: PreparedScene, _ sampled: SampledBands, _ count: Int
    ) -> [String: UnsafeMutablePointer<Float>] {
        guard choice.planes.count > 1 else { return sampled.planes }
        var planes = sampled.planes
        let observed = choice.bands.map { name in
            (name, ObservedBand(samples: sampled.planes[name]!, radiometry: scene.radiometry[name]!))
        }
        for (place, (name, band)) in observed.enumerated() where scene.bands[name]?.band.zero == .dark {
            let filled = scratch.floats(.filled(place), atLeast: count)
            DarkPixels(others: observed.filter { $0.0 != name }.map(\.1)).fill(
                band.samples, count: count, with: -Float(band.radiometry.offset), into: filled)
            planes[name] = filled
        }
        return planes
    }

    /// The bands that some choices need of a scene in a window: none for those of which the classification
    /// hides all of it.
    ///
    /// - Parameter isPatient: whether to wait for a classification that a server has; all bands without it.
    func visibleBands(
        of number: Int, in window: PixelWindow, for wanted: [Int], isPatient: Bool = true
    ) throws -> [String] {
        var visible = wanted
        if plan.rules.mask != .none, let classification = plan.scenes[number].classification,
            try isPatient || sampler.isNear(classification, window)
        {
            visible =
                try masks.visible(wanted, in: window, of: classification)
                + prepare(number).averaged.intersection(wanted)
        }
        return Set(visible.flatMap { choices.all[$0].reads }).sorted()
    }

    /// Decodes the costly blocks of a scene that a window needs, where nobody is at it.
    func decodeAhead(_ number: Int, in window: PixelWindow, isCancelled: () -> Bool) throws {
        let slow = try prepare(number).bands.filter { try reader.isSlow($0.value.band) }
        guard !slow.isEmpty else { return }
        for name in try visibleBands(of: number, in: window, for: Array(choices.all.indices))
        where !isCancelled() {
            if let band = slow[name] { try sampler.decodeAhead(band, window) }
        }
    }

    /// Where a scene has pixels for a choice: 1 where its bands reach, and how many there are.
    private typealias Cover = (plane: UnsafeMutablePointer<UInt8>, inside: Int)

    /// The cover of each choice.
    private func covers(of scene: PreparedScene, _ window: PixelWindow) throws -> [Cover] {
        var known: [Grid?: Cover] = [:]
        return try scene.grids.map { grid in
            if let cover = known[grid] { return cover }
            let plane = scratch.octets(.covered(known.count), atLeast: window.count)
            let cover = (plane, try grid.map { try sampler.coverage(of: $0, window, into: plane) } ?? 0)
            known[grid] = cover
            return cover
        }
    }

    func prepare(_ number: Int) throws -> PreparedScene {
        if let known = prepared[number] { return known }
        let result = try PreparedScene(number, of: plan, bands: usedBands, choices, sampler)
        if prepared.count >= Self.maxPrepared { prepared.removeAll() }
        prepared[number] = result
        return result
    }

    /// Bands of a scene at the pixels of a window, by name.
    private struct SampledBands {
        /// DN, NaN without data.
        var planes: [String: UnsafeMutablePointer<Float>] = [:]
        /// 1 for pixels that hidden samples leave without a value: they are hidden in indices that read the
        /// band, and in no other.
        var lost: [String: UnsafeMutablePointer<UInt8>] = [:]
        /// Why a band could not be read.
        var problems: [String: RasterError] = [:]
        var setting: Result<IndexKernel.Setting, any Error> = .success(IndexKernel.Setting())
        /// 1 for pixels that do not meet the plan's condition.
        var unmet: UnsafeMutablePointer<UInt8>?
    }

    private func sample(_ scene: PreparedScene, for wanted: [Int], _ group: MaskGroup, _ window: PixelWindow)
        -> SampledBands
    {
        var sampled = SampledBands()
        guard group.problem == nil, !wanted.isEmpty else { return sampled }
        sampled.setting = Result {
            IndexKernel.Setting(
                layers: try layers.values(in: window), date: scene.date,
                models: try models.get(of: plan, from: sources))
        }
        let names = Set(wanted.flatMap { choices.all[$0].reads }).sorted()
        for (place, name) in names.enumerated() {
            do {
                try sample(scene.bands[name]!, name, place, group.mask, window, into: &sampled)
            } catch {
                sampled.problems[name] = RasterError(error)
            }
        }
        if let formula = plan.rules.condition?.formula, case .success(let setting) = sampled.setting,
            formula.bands.allSatisfy({ sampled.problems[$0] == nil })
        {
            let values = scratch.floats(.condition, atLeast: window.count)
            let unmet = scratch.octets(.unmet, atLeast: window.count)
            IndexKernel.compute(
                formula, planes: sampled.planes, radiometry: scene.radiometry, setting: setting,
                clamp: plan.rules.clamp, count: window.count, out: values, reason: unmet)
            arb_unmet(values, unmet, window.count)
            sampled.unmet = unmet
        }
        return sampled
    }

    /// - Parameter place: the band's among those that are sampled together; decides where its pixels lie.
    private func sample(
        _ band: SampledBand, _ name: String, _ place: Int, _ mask: MaskGroup.Mask?, _ window: PixelWindow,
        into sampled: inout SampledBands
    ) throws {
        let method = band.band.resampling(plan.rules.resampling)
        let plane = scratch.floats(.band(place), atLeast: window.count)
        try sampler.sample(band, window, method, without: mask?.samples, into: plane)
        sampled.planes[name] = plane
        guard let mask, mask.samples.takeMet() else { return }
        let unmasked = scratch.floats(.unmasked, atLeast: window.count)
        try sampler.sample(band, window, method, without: nil, into: unmasked)
        let lost = scratch.octets(.lost(place), atLeast: window.count)
        for pixel in 0..<window.count {
            let isLost = plane[pixel].isNaN && !unmasked[pixel].isNaN
            if isLost { plane[pixel] = unmasked[pixel] }
            lost[pixel] = isLost ? 1 : 0
        }
        sampled.lost[name] = lost
    }
}
