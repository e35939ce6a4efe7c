public import Mosaic

/// What one scene says about one pixel of a mosaic.
public struct SceneFinding: Codable, Hashable, Sendable {
    /// Place of the scene in the plan.
    public var scene: Int
    /// DN of the source pixel nearest to the mosaic pixel's centre, by band; a band without data there is
    /// absent.
    public var numbers: [String: Double]
    /// The SCL class of the pixel nearest to the centre; nil without SCL there.
    public var classification: UInt8?
    /// The class in words, `9 cloud`; nil as it is.
    public var className: String?
    /// What the scene alone would give, for each index of the plan; to a formula over time, as its first
    /// input.
    public var verdicts: [PixelVerdict]
    /// Why the scene cannot be read there; nil when it can.
    public var failure: String?
}

/// What a mosaic pixel is, for one index.
public struct PixelVerdict: Codable, Hashable, Sendable {
    /// Nil unless the reason is `valid`; nil for true colour, too.
    public var value: Double?
    /// Of true colour: the reflectances of red, green and blue.
    public var reflectances: [Double]?
    public var reason: String
    /// Place in the plan of the scene that gave the value, for rules that take it from one scene.
    public var scene: Int?
    /// Of a picture of three bands, as it shows the pixel: `#rrggbb`.
    public var colour: String?
}

/// Looks at single pixels of a mosaic with the renderer's own eyes. Used by one thread.
public final class PixelProbe {
    private let plan: MosaicPlan
    private let isQuick: Bool
    private let reader: SourceReader
    private let whole: BlockRenderer
    private let alone: BlockRenderer
    private var transforms: [CRS: CoordinateTransform] = [:]

    /// - Parameters:
    ///   - sources: says how files are read here.
    ///   - isQuick: read only what the pixel itself needs. A pixel beside one that cannot be read may then
    ///     have a value that the mosaic, which is made of whole blocks, lacks.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public init(
        plan: MosaicPlan, sources: any SourceOpener = SourceLocations(), isQuick: Bool = false
    ) throws {
        self.plan = plan
        self.isQuick = isQuick
        let cache = BlockCache(limit: 64 << 20)
        reader = SourceReader(cache: cache, sources: sources, plan: plan)
        var shown = plan
        shown.rules.provenance = true
        // A pixel is no block, of which the mosaic would not read the bands.
        func renderer(_ plan: MosaicPlan) throws -> BlockRenderer {
            try BlockRenderer(
                RenderContext(
                    plan: plan, cache: cache, sources: sources, resources: .probing,
                    readsHidden: isQuick))
        }
        whole = try renderer(shown)
        shown = shown.observed()
        (shown.rules.select, shown.rules.guide, shown.rules.clip) = (.first, nil, nil)
        alone = try renderer(shown)
    }

    /// What a mosaic shows at a pixel of the job grid, for each index.
    ///
    /// - Parameter mosaic: its number, where the plan makes one for each period.
    public func verdicts(column: Int, row: Int, ofMosaic mosaic: Int = 0) -> [PixelVerdict] {
        let pixel = PixelWindow(x: column, y: row, width: 1, height: 1)
        let task = plan.tasks(ofMosaic: mosaic).map { plan.tasks[$0] }.first { $0.window.contains(pixel) }
        return look(whole, pixel, task, naming: true).verdicts
    }

    /// What each scene that covers a pixel says about it, in plan order.
    ///
    /// - Parameter goesOn: asked before each scene; false leaves it and the rest out.
    /// - Throws: `RasterError` when a scene's CRS has no way to the job's.
    public func findings(
        column: Int, row: Int, while goesOn: () -> Bool = { true }
    ) throws -> [SceneFinding] {
        let window = PixelWindow(x: column, y: row, width: 1, height: 1)
        let bounds = plan.grid.bounds(of: window)
        var findings: [SceneFinding] = []
        for number in plan.scenes.indices where plan.extents[number].intersects(bounds) {
            guard goesOn() else { break }
            findings.append(try finding(of: number, window, centre: bounds.centre))
        }
        return findings
    }

    private func finding(
        of number: Int, _ window: PixelWindow, centre: (x: Double, y: Double)
    ) throws -> SceneFinding {
        let seen = look(alone, window, MosaicTask(number: 0, window: window, scenes: [number]), naming: false)
        var finding = SceneFinding(
            scene: number, numbers: [:], verdicts: seen.verdicts,
            failure: seen.failures.first?.description)
        guard seen.failures.isEmpty else { return finding }
        let scene = plan.scenes[number]
        for name in plan.usedBands {
            guard let band = scene.bands[name], let place = try nearest(centre, in: band.grid) else {
                continue
            }
            var number: Float = .nan
            try reader.read(band, place, into: &number, stride: 1)
            if !number.isNaN { finding.numbers[name] = Double(number) }
        }
        if let band = scene.classification, let place = try nearest(centre, in: band.grid) {
            var value: UInt8 = 0
            try reader.readClasses(band, place, into: &value, stride: 1)
            finding.classification = value
            finding.className = CloudMask.describe(
                value, isDecoded: band.maskNumbers != nil || band.flags != nil || band.coding != nil)
        }
        return finding
    }

    /// Renders the whole block that the mosaic's tasks render, unless it has to be quick: where a source
    /// cannot be read, the block fails and not the pixel.
    private func look(_ renderer: BlockRenderer, _ pixel: PixelWindow, _ task: MosaicTask?, naming: Bool) -> (
        verdicts: [PixelVerdict], failures: [RasterError]
    ) {
        let (edge, grid) = (MosaicPlan.blockEdge, plan.grid)
        let (x, y) = (pixel.x / edge * edge, pixel.y / edge * edge)
        let whole = PixelWindow(
            x: x, y: y, width: min(edge, grid.columns - x), height: min(edge, grid.rows - y))
        let block = isQuick ? pixel : whole
        let place = (pixel.y - block.y) * block.width + pixel.x - block.x
        let picture = renderer.render(block, of: task, rows: pixel.y - block.y..<pixel.endY - block.y)
        defer { picture.giveBack() }
        let verdicts = picture.planes.enumerated().map { index, plane in
            let reason = Reason(rawValue: plane.reasons[place]) ?? .undefined
            let local =
                naming && plan.picksScene(ofIndex: index) ? plane.scenes.map { Int($0[place]) } ?? 0 : 0
            let values = (0..<plane.depth).map { Double(plane.values[$0 * plane.count + place]) }
            let own = plan.indices[index]
            let colour =
                reason == .valid && plane.depth > 1
                ? ColourScale(own).pixel(Float(values[0]), Float(values[1]), Float(values[2])) : nil
            return PixelVerdict(
                value: reason == .valid && plane.depth == 1 ? values[0] : nil,
                reflectances: reason == .valid && plane.depth > 1 ? values : nil, reason: "\(reason)",
                scene: local > 0 && reason == .valid ? task?.scenes[local - 1] : nil,
                colour: colour.map {
                    ColourPicture.text(ColourPicture.packed($0, isStretched: own.isStretched == true))
                })
        }
        return (verdicts, picture.failures)
    }

    /// The pixel of `grid` that holds a point of the job's CRS; nil outside.
    private func nearest(_ point: (x: Double, y: Double), in grid: Grid) throws -> PixelWindow? {
        var place = point
        if grid.crs != plan.grid.crs {
            let transform = try transforms[grid.crs] ?? CoordinateTransform(from: plan.grid.crs, to: grid.crs)
            transforms[grid.crs] = transform
            guard let found = transform.place(x: point.x, y: point.y, on: grid) else { return nil }
            place = found
        }
        return grid.pixel(at: place)
    }
}

extension Grid {
    /// The pixel that holds a point of the grid's CRS, as a window of one; nil outside.
    public func pixel(at point: (x: Double, y: Double)) -> PixelWindow? {
        let (column, row) = place(x: point.x, y: point.y, isGeographic: crs == .wgs84)
        guard column >= 0, row >= 0, column < Double(columns), row < Double(rows) else { return nil }
        return PixelWindow(x: Int(column), y: Int(row), width: 1, height: 1)
    }
}
