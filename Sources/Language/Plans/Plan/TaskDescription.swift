extension MosaicPlan {
    /// All that decides a task's bytes, except the engine itself (whose fingerprint the shell adds): grid
    /// cell, scenes, bands, radiometry, indices, rules, encoding (Jobs.md, Results).
    ///
    /// The number of tasks, their order and scenes elsewhere leave it alone, so adding a scene changes the
    /// keys of the tasks that it touches and of no others.
    ///
    /// - Parameter graph: the plan's, where many tasks are described.
    public func description(of task: MosaicTask, in graph: PlanGraph? = nil) -> CanonicalBytes {
        let (graph, isOverTime) = (graph ?? PlanGraph(self), hasTimeFormulas)
        let hasComposites = indices.contains { !$0.isOverTime }
        // The order of the scenes tells the rules apart that take the first one.
        let rule = rules.select.pick == .first ? "first" : rules.select.statistic.name
        let order = graph.passOrder(of: task)
        let numbers = hasComposites ? task.scenes : order.map { task.scenes[$0] }
        var bytes = CanonicalBytes("arbutus task 3")
        var lattice = grid
        (lattice.columns, lattice.rows) = (0, 0)
        bytes.append(lattice)
        for value in [task.window.x, task.window.y, task.window.width, task.window.height] {
            bytes.append(value)
        }
        bytes.append(taskEdge)
        bytes.append(!hasComposites ? "over time" : isOverTime ? "\(rule), and over time in \(order)" : rule)
        describeRules(&bytes)
        bytes.append(indices.count)
        for index in indices { describe(index, &bytes) }
        bytes.append(task.scenes.count)
        let (bands, isDated) = (usedBands, isOverTime || usesDates || task.period != nil)
        if let period = task.period { bytes.append("period \(period)") }
        for number in numbers {
            describe(scenes[number], bands, &bytes)
            if isDated || scenes[number].bands.values.contains(where: { $0.tiling != nil }) {
                bytes.append(scenes[number].acquired)
            }
            if isOverTime { bytes.append(scenes[number].cloudCover) }
            // Where a warped scene comes to lie depends on the grid files that PROJ finds.
            let extent = extents[number]
            for edge in [extent.left, extent.bottom, extent.right, extent.top] { bytes.append(edge) }
            if hasCornerPixels(of: number, in: task.window, bands: bands) { bytes.append("corner pixels") }
        }
        if let passes = graph.passes { describe(passes, of: numbers, &bytes) }
        if graph.isSelective(task) { bytes.append("outputs of their own dates") }
        if TaskDepth.isDeep(task.scenes), graph.hasStepStrips(task) { bytes.append("strips of steps") }
        return bytes
    }

    /// Says which of a task's scenes count once where they overlap.
    private func describe(_ passes: Overpasses, of scenes: [Int], _ bytes: inout CanonicalBytes) {
        var first: [Int: Int] = [:]
        for (place, number) in scenes.enumerated() {
            guard let earlier = first[passes.numbers[number]] else {
                first[passes.numbers[number]] = place
                continue
            }
            for value in [place, earlier] { bytes.append(value) }
            bytes.append("are one pass")
        }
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
        if let own = rules.ownBands { bytes.append("own bands \(own)") }
        if let lone = rules.loneBands { bytes.append("lone bands \(lone)") }
        if let masks = rules.maskBands { bytes.append("masks as stored \(masks)") }
        if let season = rules.season { bytes.append("season from \(season.text)") }
        for (name, model) in (rules.models ?? [:]).sorted(by: { $0.key < $1.key }) {
            bytes.append("model \(name) \(model.digest)")
        }
        if let areas = rules.areas {
            let place = indices.firstIndex { $0.name == areas.by } ?? -1
            bytes.append("areas by \(areas.by ?? "") \(place), mode \(areas.columns.contains(.mode))")
        }
        if let condition = rules.condition { bytes.append("where \(condition.text)") }
        if let time = rules.time, hasTimeFormulas {
            bytes.append("\(time.sentence), each \(time.each?.rawValue ?? "")")
        }
        for (name, band) in (rules.layers ?? [:]).sorted(by: { $0.key < $1.key }) {
            bytes.append("layer \(name)")
            describe(band, &bytes)
        }
    }

    private func describe(_ index: SpectralIndex, _ bytes: inout CanonicalBytes) {
        bytes.append(index.formulaText)
        bytes.append(index.range.low)
        bytes.append(index.range.high)
        bytes.append(index.canMaskSnow)
        if index.isStretched == true { bytes.append("stretched") }
        if index.isDiscrete { bytes.append("overviews of dates") }
        if let formula = index.formula.overTime {
            bytes.append("by \(formula.method)")
            // Steps act on an index, but on the bands of an expression with the same text.
            let isBuiltInText = BuiltInIndex.all.contains { $0.formula == index.formulaText }
            if index.isOwnIndex == true { bytes.append("as an index") }
            if isBuiltInText, formula.inputs.allSatisfy(\.formula.isReflectance) { bytes.append("of bands") }
        }
        if case .program(let program) = index.formula, program.usesDates || !program.layers.isEmpty {
            bytes.append("where there is \(program.bands)")
        }
        // An expression may read `red`, too, and choose its scenes otherwise.
        guard case .reflectance = index.formula else { return }
        bytes.append(index.isTrueColour ? "true colour 1" : "reflectance")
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
        bytes.append(band.file.address)
        bytes.append(band.file.size)
        bytes.append(band.file.version)
        bytes.append(band.number)
        bytes.append(band.grid)
        bytes.append(band.sample.rawValue)
        bytes.append(band.nodata)
        bytes.append(band.radiometry.scale)
        bytes.append(band.radiometry.offset)
        // Only where they change a byte: the keys of other bands are as they were before these rules.
        if let zero = band.zero { bytes.append("0 is \(zero.rawValue)") }
        for companion in band.companions ?? [] {
            bytes.append(companion.address)
            bytes.append(companion.size)
            bytes.append(companion.version)
        }
        if let flags = band.flags { bytes.append("flags are \(flags.rawValue)") }
        if let numbers = band.maskNumbers { bytes.append("numbers are \(numbers)") }
        if let coding = band.coding { bytes.append("coded \(coding.text)") }
        if band.radiometry.keepsSign == true { bytes.append("keeps its sign") }
        if band.chunks?.isVariable == true { bytes.append("lies by its coordinates") }
        if let gaps = band.gaps {
            bytes.append("without \(gaps.values), within \(gaps.valid.map { [$0.low, $0.high] } ?? [])")
        }
        if band.assumesFill == true { bytes.append("without the usual fill") }
        if let isClasses = band.isClasses { bytes.append(isClasses ? "classes" : "measurements") }
        if let tiling = band.tiling { bytes.append(tiling) }
        for part in band.parts ?? [] {
            bytes.append("and the mask")
            describe(part, &bytes)
        }
    }

    /// Addresses of the files that hold these bands of any scene.
    public func files(of bands: some Sequence<String>) -> Set<String> {
        Set(scenes.flatMap { scene in bands.flatMap { scene.bands[$0]?.files ?? [] } }.map(\.address))
    }

    /// Addresses of all files that the tasks read.
    public var files: Set<String> {
        let masks =
            rules.mask == .none ? [] : scenes.flatMap { $0.classification?.files ?? [] }.map(\.address)
        return files(of: usedBands).union(masks).union(sideFiles)
    }

    /// Addresses of its layers and models.
    public var sideFiles: [String] {
        layers.map(\.file.address)
            + (rules.models?.values.map(\.source).filter(PlannedModel.isAddress).sorted() ?? [])
    }

    /// Its layers, in the order of their names.
    public var layers: [Band] { (rules.layers ?? [:]).sorted { $0.key < $1.key }.map(\.value) }

    /// The bands that the indices use, the condition, and the index that chooses between scenes, sorted.
    public var usedBands: [String] {
        let others = [rules.guide?.formula, rules.condition?.formula].flatMap { $0?.bands ?? [] }
        return Set(indices.flatMap(\.bands) + others).sorted()
    }
}
