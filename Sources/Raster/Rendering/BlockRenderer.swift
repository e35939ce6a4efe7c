import CKernels
import Mosaic

/// Renders windows of the job grid, at most a block in size, from a plan's scenes: one worker's eyes and
/// brush.
///
/// A pixel depends on its place in the job grid, on the window asked for where it is warped (in the last bit
/// of its coordinate) and on the plan. Windows are the blocks of the job grid, whatever the task or the
/// thread, so tasks of any size give the same bytes.
final class BlockRenderer {
    /// What a scene offers, ready to be sampled.
    struct Prepared {
        let bands: [String: SampledBand]
        let radiometry: [String: Radiometry]
        /// The finest grid of the bands of each choice: what one covers does not depend on the others.
        let grids: [Grid]
        /// The mask buffer in pixels of the classification.
        let maskReach: Double
    }

    let plan: MosaicPlan
    let reader: SourceReader
    /// Memory of planes, for one block after the other.
    let pool: BufferPool
    private let scratch = Scratch()
    let sampler: BandSampler
    /// What is decided at each pixel; scenes are laid over each other for these, not for indices.
    private let choices: SceneChoices
    private let masks: [CloudMask?]
    let clip: ClipMask?
    /// nil where the rule takes a value of one scene.
    private let passes: Overpasses?
    private var prepared: [Int: Prepared] = [:]
    /// Whether bands are read even where the classification hides all that is wanted of a scene.
    var readsHidden = false
    /// Blocks rendered so far, and scenes read for them.
    private var counts = (blocks: 0, scenes: 0)
    /// Scenes that a block has read on the average, at least 1.
    var scenesPerBlock: Double { max(1, Double(counts.scenes) / Double(max(1, counts.blocks))) }

    init(plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener) throws {
        self.plan = plan
        pool = BufferPool(limit: plan.choices.planeCount * Self.planeBytes(of: plan))
        reader = SourceReader(cache: cache, sources: sources, job: plan.grid)
        sampler = BandSampler(job: plan.grid, reader: reader, scratch: scratch)
        choices = plan.choices
        masks = choices.all.map { CloudMask(plan.rules.mask, canMaskSnow: $0.canMaskSnow) }
        clip = try plan.rules.clip.map { try ClipMask(geoJSON: $0, grid: plan.grid) }
        passes = plan.overpasses
    }

    /// About what an index of a task holds at once: the level above it and the next, a row of blocks of
    /// palette indices, and a block's planes (`CompositePlane`).
    private static func planeBytes(of plan: MosaicPlan) -> Int {
        let (task, edge) = (plan.taskEdge, MosaicPlan.blockEdge)
        let pixel =
            switch plan.rules.select.composite {
            case .first, .min, .max: 7
            case .mean, .count: 17
            case .median, .quartile, .medoid: 9 + 4 * plan.stackedPlanes(of: plan.scenes.count)
            }
        return task * task * 5 / 4 + task * edge + pixel * edge * edge
    }

    /// Renders `window`; `scenes` are the plan's scenes that may touch it, in plan order.
    ///
    /// The caller gives the picture back.
    func render(_ window: PixelWindow, scenes: [Int]) -> BlockPicture {
        var planes = choices.all.map {
            CompositePlane(plan.rules, depth: $0.planes.count, count: window.count, from: pool)
        }
        var failures: [RasterError] = []
        let kept: [UInt8]?
        do {
            kept = try clip?.plane(window)
        } catch {
            let everywhere = [UInt8](repeating: 1, count: window.count)
            for index in planes.indices { planes[index].fail(where: everywhere) }
            return BlockPicture(
                planes: outputs(of: planes.map { $0.finish() }), failures: [RasterError(error)])
        }
        if kept?.contains(1) ?? true {
            counts.blocks += 1
            layAll(scenes, over: &planes, window, &failures)
        }
        return BlockPicture(planes: outputs(of: planes.map { finish($0, kept) }), failures: failures)
    }

    /// One plane for each index, made of those of the choices.
    private func outputs(of made: [FinishedPlane]) -> [FinishedPlane] {
        guard !choices.areOutputs else { return made }
        defer { for plane in made { plane.giveBack() } }
        return choices.outputs.map { sources in
            FinishedPlane(joining: sources.map { (made[$0.choice], $0.plane) })
        }
    }

    /// Lays the scenes that touch a window over each other. Those that show one pass count as one.
    private func layAll(
        _ scenes: [Int], over planes: inout [CompositePlane], _ window: PixelWindow,
        _ failures: inout [RasterError]
    ) {
        let bounds = plan.grid.bounds(of: window)
        let touching = scenes.enumerated().filter { plan.extents[$1].intersects(bounds) }
        // Scenes of each pass that are still to come.
        var rest: [Int: Int] = [:]
        if let passes { for (_, number) in touching { rest[passes.numbers[number], default: 0] += 1 } }
        rest = rest.filter { $0.value > 1 }
        for (local, number) in touching {
            if planes.allSatisfy(\.isDone) { break }
            counts.scenes += 1
            let pass = passes?.numbers[number] ?? number
            if rest[pass] != nil { for index in planes.indices { planes[index].enter(pass) } }
            lay(number, local + 1, over: &planes, window, &failures)
            guard let left = rest[pass] else { continue }
            rest[pass] = left - 1
            for index in planes.indices { planes[index].leave(pass, isLast: left == 1) }
        }
    }

    /// Decodes what a task is sure to read, the bands of the uppermost scene of each of `windows`, where
    /// nobody is at it. Neighbours share source blocks: a thread that only read them in its own order would
    /// wait for the one before it at each block, and leave it nothing to do at the next.
    func decodeAhead(_ windows: [PixelWindow], scenes: [Int], isCancelled: () -> Bool) {
        guard clip == nil else { return }
        for window in windows where !isCancelled() {
            let bounds = plan.grid.bounds(of: window)
            guard let top = scenes.first(where: { plan.extents[$0].intersects(bounds) }) else { continue }
            do {
                let bands = try prepare(top).bands
                let slow = try bands.filter { try reader.isSlow($0.value.band) }
                guard !slow.isEmpty else { continue }
                for name in try visibleBands(of: top, in: window) where !isCancelled() {
                    if let band = slow[name] { try sampler.decodeAhead(band, window) }
                }
            } catch {
                // The window's own reading meets this again, marks its pixels and says why.
                continue
            }
        }
    }

    private func finish(_ composite: CompositePlane, _ kept: [UInt8]?) -> FinishedPlane {
        var plane = composite.finish()
        if let kept { plane.cut(to: kept) }
        return plane
    }

    /// A window that nobody could make. What the clip leaves out is outside all the same.
    func unreadable(_ window: PixelWindow, for failures: [RasterError]) -> BlockPicture {
        var planes = choices.outputs.map {
            FinishedPlane(
                depth: $0.count, unreadable: window.count, provenance: plan.rules.provenance, from: pool)
        }
        do {
            if let kept = try clip?.plane(window) {
                for index in planes.indices { planes[index].cut(to: kept) }
            }
        } catch {
            return BlockPicture(planes: planes, failures: failures + [RasterError(error)])
        }
        return BlockPicture(planes: planes, failures: failures)
    }

    /// Lays one scene over the others. What of it cannot be read leaves pixels marked in the indices that
    /// need it, and says why.
    private func lay(
        _ number: Int, _ local: Int, over composites: inout [CompositePlane], _ window: PixelWindow,
        _ failures: inout [RasterError]
    ) {
        do {
            let scene = try prepare(number)
            sampler.fillsCorners = plan.hasCornerPixels(of: number, in: window)
            let covers = try covers(of: scene, window)
            let open = composites.indices.filter {
                covers[$0].inside > 0 && composites[$0].isOpen(where: covers[$0].plane)
            }
            guard !open.isEmpty else { return }
            for group in maskGroups(plan.scenes[number], window, for: open, reach: scene.maskReach) {
                let seen = layHidden(group, covers, over: composites, window)
                let sampled = sample(scene, seen, window)
                for index in seen.indices {
                    let (bands, cover) = (choices.all[index].bands, covers[index])
                    if let problem = group.problem ?? bands.lazy.compactMap({ sampled.problems[$0] }).first {
                        failures.append(problem)
                        composites[index].fail(where: cover.plane)
                        continue
                    }
                    let planes = self.bands(of: choices.all[index], scene, sampled, window.count)
                    let (values, reasons) = compute(
                        choices.all[index], planes, without: sampled.planes, scene.radiometry, window.count)
                    if let mask = group.mask { arb_hide(mask.plane, reasons, window.count) }
                    for band in bands {
                        if let lost = sampled.lost[band] { arb_hide(lost, reasons, window.count) }
                    }
                    for band in bands where bands.count > 1 && scene.bands[band]?.band.zero == .dark {
                        arb_dark(sampled.planes[band]!, group.mask?.plane, reasons, window.count)
                    }
                    if cover.inside < window.count { arb_outside(cover.plane, reasons, window.count) }
                    let observed = bands.map { band in
                        ObservedBand(samples: planes[band]!, radiometry: scene.radiometry[band]!)
                    }
                    composites[index].feed(values, reasons, of: observed, scene: local)
                }
            }
        } catch {
            failures.append(RasterError(error))
            let everywhere = [UInt8](repeating: 1, count: window.count)
            for index in composites.indices { composites[index].fail(where: everywhere) }
        }
    }

    /// Computes the planes of a choice for a scene, and the reasons of its pixels: each needs all bands.
    ///
    /// - Parameters:
    ///   - filled: the bands with their dark pixels, for reflectances.
    ///   - samples: without them, for indices: in deep shadow, where red is 0, any NDVI would be 1.
    private func compute(
        _ choice: SceneChoice, _ filled: [String: UnsafeMutablePointer<Float>],
        without samples: [String: UnsafeMutablePointer<Float>], _ radiometry: [String: Radiometry],
        _ count: Int
    ) -> (values: UnsafeMutablePointer<Float>, reasons: UnsafeMutablePointer<UInt8>) {
        let values = scratch.floats(.plane(1), atLeast: choice.planes.count * count)
        let reasons = scratch.octets(.plane(2), atLeast: count)
        let spare = scratch.octets(.follower, atLeast: count)
        for (place, formula) in choice.planes.enumerated() {
            let isReflectance = if case .reflectance = formula { true } else { false }
            IndexKernel.compute(
                formula, planes: isReflectance ? filled : samples, radiometry: radiometry,
                clamp: plan.rules.clamp, count: count, out: values + place * count,
                reason: place == 0 ? reasons : spare)
        }
        guard choice.planes.count > 1 else { return (values, reasons) }
        if choice.isGuided {
            let worst =
                plan.rules.select.composite == .max
                ? -Float.greatestFiniteMagnitude : .greatestFiniteMagnitude
            for pixel in 0..<count where reasons[pixel] != Reason.valid.rawValue { values[pixel] = worst }
        }
        reasons.update(repeating: Reason.valid.rawValue, count: count)
        for band in choice.bands {
            let plane = filled[band]!
            for pixel in 0..<count where plane[pixel].isNaN { reasons[pixel] = Reason.nodata.rawValue }
        }
        return (values, reasons)
    }

    /// The bands that a choice reads, for several outputs with their dark pixels (`DarkPixels`).
    private func bands(
        of choice: SceneChoice, _ scene: Prepared, _ sampled: SampledBands, _ count: Int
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

    /// Lays a scene over the indices of a group to which it cannot give a value, because its classification
    /// hides every pixel that they still need: no band is read for them.
    ///
    /// - Returns: the group with the other indices.
    private func layHidden(
        _ group: MaskGroup, _ covers: [Cover], over composites: [CompositePlane], _ window: PixelWindow
    ) -> MaskGroup {
        guard let mask = group.mask, !readsHidden else { return group }
        var seen = group
        seen.indices = group.indices.filter {
            composites[$0].isOpen(where: covers[$0].plane, but: mask.plane)
        }
        for index in group.indices where !seen.indices.contains(index) {
            let reasons = scratch.octets(.plane(2), atLeast: window.count)
            for row in 0..<window.height {
                let (line, classes) = (reasons + row * window.width, mask.classes + row * mask.stride)
                for column in 0..<window.width {
                    line[column] = (classes[column] == 0 ? Reason.nodata : .masked).rawValue
                }
            }
            arb_outside(covers[index].plane, reasons, window.count)
            composites[index].feed(reasons: reasons)
        }
        return seen
    }

    /// The bands that a window needs of a scene: none for indices of which the classification hides the whole
    /// window.
    ///
    /// - Parameter isPatient: whether to wait for a classification that a server has; all bands without it.
    func visibleBands(of number: Int, in window: PixelWindow, isPatient: Bool = true) throws -> [String] {
        guard plan.rules.mask != .none, let classification = plan.scenes[number].classification,
            try isPatient || sampler.isNear(classification, window)
        else { return plan.usedBands }
        let classes = scratch.octets(.plane(3), atLeast: window.count)
        try sampler.sampleClasses(classification, window, into: classes)
        var found = [Bool](repeating: false, count: 256)
        for pixel in 0..<window.count { found[Int(classes[pixel])] = true }
        let visible = choices.all.indices.filter { index in
            masks[index].map { mask in found.indices.contains { found[$0] && mask.table[$0] == 0 } } ?? true
        }
        return Set(visible.flatMap { choices.all[$0].bands }).sorted()
    }

    /// Where a scene has pixels for an index: 1 where its bands reach, and how many there are.
    private typealias Cover = (plane: UnsafeMutablePointer<UInt8>, inside: Int)

    /// The cover of each index.
    private func covers(of scene: Prepared, _ window: PixelWindow) throws -> [Cover] {
        var known: [Grid: Cover] = [:]
        return try scene.grids.map { grid in
            if let cover = known[grid] { return cover }
            let plane = scratch.octets(.covered(known.count), atLeast: window.count)
            let cover = (plane, try sampler.coverage(of: grid, window, into: plane))
            known[grid] = cover
            return cover
        }
    }

    func prepare(_ number: Int) throws -> Prepared {
        if let known = prepared[number] { return known }
        let scene = plan.scenes[number]
        var bands: [String: SampledBand] = [:]
        var radiometry: [String: Radiometry] = [:]
        for name in plan.usedBands {
            guard let band = scene.bands[name] else {
                throw RasterError(
                    "scene \(scene.id) has no band \(name); remove the scene, or choose another index")
            }
            let ratio = try sampler.ratio(to: band.grid)
            bands[name] = SampledBand(
                band, ratio: ratio, job: plan.grid, resampling: plan.rules.resampling,
                halvings: try halvings(of: band, ratio))
            radiometry[name] = band.radiometry
        }
        let grids = try choices.all.map { choice in
            let grids = choice.bands.compactMap { scene.bands[$0]?.grid }
            guard let finest = grids.min(by: { $0.pixelWidth < $1.pixelWidth }) else {
                throw RasterError("scene \(scene.id) has none of the bands \(choice.bands)")
            }
            return finest
        }
        let buffer = plan.rules.maskBuffer
        let ratio = buffer > 0 ? try scene.classification.map { try sampler.ratio(to: $0.grid) } : nil
        let result = Prepared(
            bands: bands, radiometry: radiometry, grids: grids, maskReach: buffer * (ratio ?? 0))
        prepared[number] = result
        return result
    }

    /// How often a band may be halved before its samples are averaged.
    private func halvings(of band: Band, _ ratio: Double) throws -> (times: Int, by: CoarserLevels)? {
        let rule = plan.rules.averaging ?? .samples
        guard rule != .samples, ratio > 1.9 else { return nil }
        let found = try reader.halvings(of: band)
        return found.by == .wavelet || rule == .overviews ? found : nil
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
    }

    private func sample(_ scene: Prepared, _ group: MaskGroup, _ window: PixelWindow) -> SampledBands {
        var sampled = SampledBands()
        guard group.problem == nil, !group.indices.isEmpty else { return sampled }
        let names = Set(group.indices.flatMap { choices.all[$0].bands }).sorted()
        for (place, name) in names.enumerated() {
            do {
                try sample(scene.bands[name]!, name, place, group.mask, window, into: &sampled)
            } catch {
                sampled.problems[name] = RasterError(error)
            }
        }
        return sampled
    }

    /// - Parameter place: the band's among those that are sampled together; decides where its pixels lie.
    private func sample(
        _ band: SampledBand, _ name: String, _ place: Int, _ mask: MaskGroup.Mask?, _ window: PixelWindow,
        into sampled: inout SampledBands
    ) throws {
        let method = plan.rules.resampling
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

    /// Choices for which the same classes of a scene are hidden.
    private struct MaskGroup {
        var indices: [Int]
        /// nil: nothing is hidden.
        var mask: Mask?
        /// Why the scene's classification could not be read, for those that need it.
        var problem: RasterError?

        struct Mask {
            let table: [UInt8]
            let samples: HiddenSamples
            /// The window's pixels: 1 where they are hidden.
            let plane: UnsafeMutablePointer<UInt8>
            /// Their classes; rows are `stride` bytes apart.
            let classes: UnsafeMutablePointer<UInt8>
            let stride: Int
        }
    }

    /// - Parameter reach: the mask buffer in pixels of the classification.
    private func maskGroups(
        _ scene: Scene, _ window: PixelWindow, for open: [Int], reach: Double
    ) -> [MaskGroup] {
        guard let classification = scene.classification, plan.rules.mask != .none else {
            return [MaskGroup(indices: open)]
        }
        do {
            return try maskGroups(classification, window, for: open, reach: reach)
        } catch {
            return [MaskGroup(indices: open, problem: RasterError(error))]
        }
    }

    private func maskGroups(
        _ classification: Band, _ window: PixelWindow, for masked: [Int], reach: Double
    ) throws -> [MaskGroup] {
        let radius = plan.rules.maskBuffer
        let halo = Int(radius.rounded(.up))
        let wide = PixelWindow(
            x: window.x - halo, y: window.y - halo, width: window.width + 2 * halo,
            height: window.height + 2 * halo)
        let classes = scratch.octets(.plane(3), atLeast: wide.count)
        try sampler.sampleClasses(classification, wide, into: classes)
        var groups: [MaskGroup] = []
        for index in masked {
            guard let table = masks[index]?.table else { continue }
            if let same = groups.firstIndex(where: { $0.mask?.table == table }) {
                groups[same].indices.append(index)
                continue
            }
            let plane = scratch.octets(.plane(4 + groups.count), atLeast: window.count)
            if halo == 0 {
                for pixel in 0..<window.count { plane[pixel] = table[Int(classes[pixel])] }
            } else {
                grow(classes, table, wide, window, radius, into: plane)
            }
            let samples = HiddenSamples(classification, table: table, reach: reach)
            let mask = MaskGroup.Mask(
                table: table, samples: samples, plane: plane, classes: classes + halo * wide.width + halo,
                stride: wide.width)
            groups.append(MaskGroup(indices: [index], mask: mask))
        }
        return groups
    }

    private func grow(
        _ classes: UnsafeMutablePointer<UInt8>, _ table: [UInt8], _ wide: PixelWindow, _ window: PixelWindow,
        _ radius: Double, into plane: UnsafeMutablePointer<UInt8>
    ) {
        let hidden = HiddenSamples.grown(classes, wide, table, by: radius)
        let halo = window.x - wide.x
        for row in 0..<window.height {
            for column in 0..<window.width {
                plane[row * window.width + column] = hidden[(row + halo) * wide.width + column + halo]
            }
        }
    }
}
