import Basics
public import Requests

/// Serialises the inputs of a task for its cache key, and lists the files that a plan reads.
extension MosaicPlan {
    /// Returns everything that affects a task's result: grid cell, scenes, bands, radiometry, outputs, rules
    /// and encoding. The caller adds the engine's fingerprint (Jobs.md, Results).
    ///
    /// Other tasks and their scenes do not affect it, so a new scene changes only the keys of the tasks that
    /// it touches.
    ///
    /// - Parameter graph: the plan's graph, to avoid rebuilding it for each task.
    public func description(of task: MosaicTask, in graph: PlanGraph? = nil) -> CanonicalBytes {
        let graph = graph ?? PlanGraph(self)
        let isOverTime = hasTimeFormulas
        let hasComposites = layers.contains { !$0.isOverTime }
        // Methods that take the first valid scene differ only in the order of the scenes.
        let rule = rules.select.pick == .first ? "first" : rules.select.statistic.name
        // The order decides which scene counts where those of one satellite pass overlap.
        let order = graph.passOrder(of: task)
        let numbers = hasComposites ? task.scenes : order.map { task.scenes[$0] }
        var bytes = CanonicalBytes("arbutus task 3")
        var unsizedGrid = grid
        (unsizedGrid.columns, unsizedGrid.rows) = (0, 0)
        bytes.append(unsizedGrid)
        for value in [task.window.x, task.window.y, task.window.width, task.window.height] {
            bytes.append(value)
        }
        bytes.append(taskEdge)
        bytes.append(!hasComposites ? "over time" : isOverTime ? "\(rule), and over time in \(order)" : rule)
        describeRules(&bytes)
        bytes.append(layers.count)
        for layer in layers { describe(layer, &bytes) }
        describeAreaStatistics(in: task.period, &bytes)
        bytes.append(task.scenes.count)
        let bands = usedBands
        let isDated = isOverTime || usesDates || task.period != nil || readsSheets
        if case .overview(_, let sheets) = result { bytes.append("overview of \(sheets.digest)") }
        if let period = task.period { bytes.append("period \(period)") }
        if let month = layerMonth(of: task) { bytes.append("layers of month \(month)") }
        for number in numbers {
            describe(scenes[number], bands, &bytes)
            if isDated || scenes[number].bands.values.contains(where: { $0.tiling != nil }) {
                bytes.append(scenes[number].acquired)
            }
            if isOverTime { bytes.append(scenes[number].cloudCover) }
            // The position of a warped scene depends on the datum shift grids that PROJ finds.
            let extent = extents[number]
            for edge in [extent.left, extent.bottom, extent.right, extent.top] { bytes.append(edge) }
            if hasCornerPixels(of: number, in: task.window, bands: bands) { bytes.append("corner pixels") }
        }
        if let passes = graph.passes { describe(passes, of: numbers, &bytes) }
        if graph.isSelective(task) { bytes.append("outputs of their own dates") }
        if TaskDepth.isDeep(task.scenes), graph.hasStepStrips(task) { bytes.append("strips of steps") }
        return bytes
    }

    private func describeAreaStatistics(in period: String?, _ bytes: inout CanonicalBytes) {
        guard let values = rules.areaValues else { return }
        for statistic in layers.flatMap(\.areaStatistics) {
            bytes.append("\(statistic.text) = \(values.constant(statistic.text, in: period))")
        }
        if isStage { bytes.append("sums of the area") }
    }

    /// Appends which of a task's scenes share a satellite pass, and so count once where they overlap.
    private func describe(_ passes: Overpasses, of scenes: [Int], _ bytes: inout CanonicalBytes) {
        var first: [Int: Int] = [:]
        for (index, number) in scenes.enumerated() {
            guard let earlier = first[passes.numbers[number]] else {
                first[passes.numbers[number]] = index
                continue
            }
            for value in [index, earlier] { bytes.append(value) }
            bytes.append("are one pass")
        }
    }

    /// Returns what affects the result of a function's task beside its input, which the caller adds.
    public func description(of task: MosaicTask, _ chunk: FunctionInput.Chunk) -> CanonicalBytes {
        var bytes = CanonicalBytes("arbutus function 1")
        guard case .function(let function) = computation else { return bytes }
        bytes.append(function.program?.identity)
        bytes.append("\(function.environment ?? 0) \(function.probe?.localModules ?? "")")
        let sheets: String? = if case .overview(_, let sheets) = result { sheets.digest } else { nil }
        bytes.append(sheets)
        bytes.append(grid(of: task).part(task.window))
        for window in [chunk.inner, chunk.window] {
            for value in [window.x, window.y, window.width, window.height] { bytes.append(value) }
        }
        for step in function.steps { bytes.append("\(step.period ?? "") \(step.start)") }
        if function.chunk != nil || function.isPadded == true {
            bytes.append("chunks of \(function.chunkSide), padded \(function.isPadded == true)")
        }
        for scene in task.scenes where function.probe?.properties != nil {
            bytes.append(scenes[scene].itemProperties)
        }
        for input in function.inputs { bytes.append("\(input.name) \(input.title) \(input.unit ?? "")") }
        for output in layers {
            bytes.append("\(output.name) \(output.classes?.map(\.value) ?? [])")
            describe(output, &bytes)
        }
        // A table may be grouped by an output, which the input's rules do not name.
        bytes.append(rules.areas.map { "\($0.by ?? "") \($0.columns.contains(.mode))" })
        return bytes
    }

    private func describeRules(_ bytes: inout CanonicalBytes) {
        switch rules.mask {
        case .automatic: bytes.append("automatic")
        case .none: bytes.append("none")
        case .classes(let classes):
            bytes.append("classes")
            bytes.append(classes.count)
            for number in classes.sorted() { bytes.append(number) }
        }
        bytes.append(rules.maskBuffer)
        bytes.append(rules.clamp.rawValue)
        bytes.append(rules.resampling.rawValue)
        bytes.append(rules.clip)
        bytes.append(rules.provenance)
        switch rules.averaging {
        case nil, .samples: break
        case .wavelet: bytes.append("means of the wavelet")
        case .overviews: bytes.append("means of the wavelet and overviews")
        }
        if let guide = rules.guide {
            bytes.append("one scene for all by")
            bytes.append(guide.text)
            bytes.append(guide.canMaskSnow)
        }
        if let storedBands = rules.ownBands { bytes.append("own bands \(storedBands)") }
        if let lone = rules.loneBands { bytes.append("lone bands \(lone)") }
        if let masks = rules.maskBands { bytes.append("masks as stored \(masks)") }
        if let season = rules.season { bytes.append("season from \(season.text)") }
        for (name, model) in (rules.models ?? [:]).sorted(by: { $0.key < $1.key }) {
            bytes.append("model \(name) \(model.digest)")
        }
        if let areas = rules.areas {
            let index = layers.firstIndex { $0.name == areas.by } ?? -1
            bytes.append("areas by \(areas.by ?? "") \(index), mode \(areas.columns.contains(.mode))")
        }
        if let statistics = rules.statistics { bytes.append("only \(statistics.map(\.rawValue))") }
        if let condition = rules.condition { bytes.append("where \(condition.text)") }
        if let time = rules.time, hasTimeFormulas {
            bytes.append("\(time.sentence), each \(time.each?.rawValue ?? "")")
            if let span = time.span { bytes.append("steps over \(span)") }
        }
        for (name, band) in (rules.auxiliaryLayers ?? [:]).sorted(by: { $0.key < $1.key }) {
            bytes.append("layer \(name)")
            describe(band, &bytes)
        }
    }

    private func describe(_ layer: OutputLayer, _ bytes: inout CanonicalBytes) {
        bytes.append(layer.formulaText)
        bytes.append(layer.range.low)
        bytes.append(layer.range.high)
        bytes.append(layer.canMaskSnow)
        if layer.isStretched == true { bytes.append("stretched") }
        if let storage = layer.storage {
            bytes.append("stored as \(storage.sample.rawValue) \(storage.scale) \(storage.offset)")
        }
        if layer.isDiscrete { bytes.append("overviews of dates") }
        if layer.isClasses == true, let classes = layer.classes {
            bytes.append("legend \(classes.map(\.value))")
        }
        if let formula = layer.formula.overTime {
            bytes.append("by \(formula.method)")
            // Temporal resampling applies to an index's values, but to an expression's bands. So the two need
            // different keys even if their text is the same.
            let isBuiltInText = BuiltInIndex.all.contains { $0.formula == layer.formulaText }
            if layer.isOwnIndex == true { bytes.append("as an index") }
            if isBuiltInText, formula.inputs.allSatisfy(\.formula.isReflectance) { bytes.append("of bands") }
        }
        if case .program(let program) = layer.formula, program.usesDates || !program.layers.isEmpty {
            bytes.append("where there is \(program.bands)")
        }
        // An expression may also be just `red`, but it selects scenes differently from the band output.
        guard case .reflectance = layer.formula else { return }
        bytes.append(layer.isTrueColour ? "true colour 1" : "reflectance")
    }

    private func describe(_ scene: Scene, _ bands: [String], _ bytes: inout CanonicalBytes) {
        for name in bands {
            bytes.append(name)
            bytes.append(scene.bands[name] != nil)
            if let band = scene.bands[name] { describe(band, &bytes) }
        }
        let masks = rules.mask != .none
        bytes.append(masks && scene.classification != nil)
        if masks, let classification = scene.classification { describe(classification, &bytes) }
    }

    private func describe(_ band: Band, _ bytes: inout CanonicalBytes) {
        // The version of a job's output is its checksum, so equal results of two jobs give equal keys.
        bytes.append(Location(band.file.address).fileSystem == .job ? "a result" : band.file.address)
        bytes.append(band.file.size)
        bytes.append(band.file.version)
        bytes.append(band.number)
        bytes.append(band.grid)
        bytes.append(band.sample.rawValue)
        bytes.append(band.nodata.value)
        bytes.append(band.radiometry.scale)
        bytes.append(band.radiometry.offset)
        // The remaining properties are appended only if set, so that other bands keep their released keys.
        if let zero = band.nodata.zero { bytes.append("0 is \(zero.rawValue)") }
        for companion in band.nodata.companions {
            bytes.append(companion.address)
            bytes.append(companion.size)
            bytes.append(companion.version)
        }
        if case .numbers(let numbers) = band.decoding { bytes.append("numbers are \(numbers)") }
        if case .flags(let coding) = band.decoding {
            bytes.append(QualityFlags(coding).map { "flags are \($0.rawValue)" } ?? "coded \(coding.text)")
        }
        if band.radiometry.keepsSign == true { bytes.append("keeps its sign") }
        if band.chunks?.isVariable == true { bytes.append("lies by its coordinates") }
        if let gaps = band.nodata.gaps {
            bytes.append("without \(gaps.values), within \(gaps.valid.map { [$0.low, $0.high] } ?? [])")
        }
        if band.nodata.assumesFill { bytes.append("without the usual fill") }
        if let isClasses = band.isClasses { bytes.append(isClasses ? "classes" : "measurements") }
        if band.file.isSouthUp == true { bytes.append("south-up") }
        if band.radiometry.isSquared == true { bytes.append("squared") }
        if let method = band.method { bytes.append("resampled by \(method.rawValue)") }
        if let tiling = band.tiling { bytes.append(tiling) }
        for (month, raster) in (band.months ?? [:]).sorted(by: { $0.key < $1.key }) {
            bytes.append("in month \(month)")
            describe(raster, &bytes)
        }
        for part in band.parts ?? [] {
            bytes.append("and the mask")
            describe(part, &bytes)
        }
    }

    /// Returns the paths or URLs of the files that hold these bands, in all scenes.
    public func files(of bands: some Sequence<String>) -> Set<String> {
        Set(scenes.flatMap { scene in bands.flatMap { scene.bands[$0]?.addresses ?? [] } })
    }

    /// The paths or URLs of all files that the tasks read.
    public var files: Set<String> {
        let masks = rules.mask == .none ? [] : scenes.flatMap { $0.classification?.addresses ?? [] }
        return files(of: usedBands).union(masks).union(sideFiles)
    }

    /// The paths or URLs of the plan's auxiliary layers and models.
    public var sideFiles: [String] {
        auxiliaryBands.map(\.file.address)
            + (rules.models?.values.map(\.source).filter(PlannedModel.isAddress).sorted() ?? [])
    }

    /// The bands of the auxiliary layers, sorted by the layers' names and by month.
    public var auxiliaryBands: [Band] {
        (rules.auxiliaryLayers ?? [:]).sorted { $0.key < $1.key }.flatMap { _, band in
            band.months?.sorted { $0.key < $1.key }.map(\.value) ?? [band]
        }
    }

    /// The bands that the layers use, the condition, and the index that chooses between scenes, sorted.
    public var usedBands: [String] {
        let others = [rules.guide?.formula, rules.condition?.formula].flatMap { $0?.bands ?? [] }
        return Set(renderedLayers.flatMap(\.bands) + others).sorted()
    }
}
