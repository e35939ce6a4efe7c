public import Basics
public import Formats
public import Plans
import Projection
import Requests
import Writers

/// The values of one scene at one pixel of a mosaic, as `PixelProbe` reports them to explain the pixel.
public struct SceneFinding: Codable, Hashable, Sendable {
    /// The index of the scene in the plan.
    public var scene: Int
    /// The digital number of the nearest source pixel in each band that has data there.
    public var numbers: [String: Double]
    /// The scene classification (SCL) of the nearest pixel, if there is one.
    public var classification: UInt8?
    /// The class as text, such as `9 cloud`.
    public var className: String?
    /// The result of this scene alone for each output. A formula over time shows its first input.
    public var verdicts: [PixelVerdict]
    /// The error message if the scene cannot be read at this pixel.
    public var failure: String?
}

/// The value of one output at one pixel, or the reason why it has none.
public struct PixelVerdict: Codable, Hashable, Sendable {
    /// The value is nil for true colour, and unless the reason is `valid`.
    public var value: Double?
    /// The red, green and blue reflectances of a true-colour output.
    public var reflectances: [Double]?
    public var reason: String
    /// The index of the source scene in the plan, if the compositing method selects one scene.
    public var scene: Int?
    /// The displayed colour of a three-band image, as `#rrggbb`.
    public var colour: String?
}

/// Explains single pixels of a mosaic by running the real renderer on them. It is not thread-safe.
public final class PixelProbe {
    private let plan: MosaicPlan
    private let isQuick: Bool
    private let reader: SourceReader
    private let mosaicRenderer: BlockRenderer
    private let sceneRenderer: BlockRenderer
    private var transforms: [CRS: CoordinateTransform] = [:]

    /// - Parameters:
    ///   - sources: decides how this process reaches the files.
    ///   - isQuick: read only what the pixel itself needs. A pixel beside one that cannot be read may then
    ///     have a value that the mosaic, which is made of whole blocks, lacks.
    ///   - cache: may already hold the blocks under the pixels.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public init(
        plan: MosaicPlan, sources: any SourceOpener = SourceLocations(), isQuick: Bool = false,
        cache: BlockCache = BlockCache(limit: 64 << 20)
    ) throws {
        self.plan = plan
        self.isQuick = isQuick
        reader = SourceReader(cache: cache, sources: sources, grid: plan.grid) { plan.cubeBands }
        var probedPlan = plan
        probedPlan.rules.provenance = true
        // A quick probe reads masked pixels too, because the mosaic skips only blocks that are masked
        // entirely.
        func renderer(_ plan: MosaicPlan) throws -> BlockRenderer {
            try BlockRenderer(
                RenderContext(
                    plan: plan, cache: cache, sources: sources, resources: .probing,
                    readsMaskedPixels: isQuick))
        }
        mosaicRenderer = try renderer(probedPlan)
        probedPlan = probedPlan.withSceneInputsAsOutputs()
        probedPlan.rules.select = .first
        probedPlan.rules.guide = nil
        probedPlan.rules.clip = nil
        sceneRenderer = try renderer(probedPlan)
    }

    /// Returns the value and status of each output at a pixel of the job grid.
    ///
    /// - Parameter mosaic: the number of the mosaic, if the plan makes one for each period.
    public func verdicts(column: Int, row: Int, ofMosaic mosaic: Int = 0) -> [PixelVerdict] {
        let pixel = PixelWindow(x: column, y: row, width: 1, height: 1)
        let task = plan.tasks(ofMosaic: mosaic).map { plan.tasks[$0] }.first { $0.window.contains(pixel) }
        return render(mosaicRenderer, pixel, task, withSourceScene: true).verdicts
    }

    /// Returns the values of each scene that covers a pixel, in plan order.
    ///
    /// - Parameter shouldContinue: is called before each scene. Returning false skips the remaining scenes.
    /// - Throws: `RasterError` when the job's CRS cannot be transformed to a scene's.
    public func findings(
        column: Int, row: Int, while shouldContinue: () -> Bool = { true }
    ) throws -> [SceneFinding] {
        let window = PixelWindow(x: column, y: row, width: 1, height: 1)
        let bounds = plan.grid.bounds(of: window)
        var findings: [SceneFinding] = []
        for number in plan.scenes.indices where plan.extents[number].intersects(bounds) {
            guard shouldContinue() else { break }
            findings.append(try finding(of: number, window, centre: bounds.centre))
        }
        return findings
    }

    private func finding(
        of number: Int, _ window: PixelWindow, centre: (x: Double, y: Double)
    ) throws -> SceneFinding {
        let rendered = render(
            sceneRenderer, window, MosaicTask(number: 0, window: window, scenes: [number]),
            withSourceScene: false)
        var finding = SceneFinding(
            scene: number, numbers: [:], verdicts: rendered.verdicts,
            failure: rendered.failures.first?.description)
        guard rendered.failures.isEmpty else { return finding }
        let scene = plan.scenes[number]
        for name in plan.usedBands {
            guard let band = scene.bands[name], let sourcePixel = try nearest(centre, in: band.grid) else {
                continue
            }
            var number: Float = .nan
            try reader.read(band, sourcePixel, into: &number, stride: 1)
            if !number.isNaN { finding.numbers[name] = Double(number) }
        }
        if let band = scene.classification, let sourcePixel = try nearest(centre, in: band.grid) {
            var value: UInt8 = 0
            try reader.readClasses(band, sourcePixel, into: &value, stride: 1)
            finding.classification = value
            finding.className = CloudMask.describe(value, isDecoded: band.decoding != nil)
        }
        return finding
    }

    /// Renders the pixel's whole block, as tasks do, because an unreadable source fails a block and not just
    /// a pixel. A quick probe renders only the pixel.
    private func render(
        _ renderer: BlockRenderer, _ pixel: PixelWindow, _ task: MosaicTask?, withSourceScene: Bool
    )
        -> (verdicts: [PixelVerdict], failures: [RasterError])
    {
        let edge = Grid.blockEdge
        let grid = plan.grid
        let (x, y) = (pixel.x / edge * edge, pixel.y / edge * edge)
        let whole = PixelWindow(
            x: x, y: y, width: min(edge, grid.columns - x), height: min(edge, grid.rows - y))
        let block = isQuick ? pixel : whole
        let offset = (pixel.y - block.y) * block.width + pixel.x - block.x
        let image = renderer.render(block, of: task, rows: pixel.y - block.y..<pixel.endY - block.y)
        defer { image.recycle() }
        let verdicts = image.planes.enumerated().map { index, plane in
            let reason = Reason(rawValue: plane.reasons[offset]) ?? .undefined
            let sceneInTask =
                withSourceScene && plan.picksScene(ofLayer: index)
                ? plane.scenes.map { Int($0[offset]) } ?? 0 : 0
            let values = (0..<plane.depth).map { Double(plane.values[$0 * plane.count + offset]) }
            let output = plan.layers[index]
            let colour =
                reason == .valid && plane.depth > 1
                ? ColourScale(output).pixel(Float(values[0]), Float(values[1]), Float(values[2])) : nil
            return PixelVerdict(
                value: reason == .valid && plane.depth == 1 ? values[0] : nil,
                reflectances: reason == .valid && plane.depth > 1 ? values : nil, reason: "\(reason)",
                scene: sceneInTask > 0 && reason == .valid ? task?.scenes[sceneInTask - 1] : nil,
                colour: colour.map {
                    ColourImage.text(ColourImage.packed($0, isStretched: output.isStretched == true))
                })
        }
        return (verdicts, image.failures)
    }

    /// The pixel of `grid` that holds a point of the job's CRS; nil outside.
    private func nearest(_ point: (x: Double, y: Double), in grid: Grid) throws -> PixelWindow? {
        var projected = point
        if grid.crs != plan.grid.crs {
            let transform = try transforms[grid.crs] ?? CoordinateTransform(from: plan.grid.crs, to: grid.crs)
            transforms[grid.crs] = transform
            guard let found = transform.point(x: point.x, y: point.y, on: grid) else { return nil }
            projected = found
        }
        return grid.pixel(at: projected)
    }
}

extension Grid {
    /// Returns the pixel that contains a point of the grid's CRS, as a 1 × 1 window, or nil outside the grid.
    public func pixel(at point: (x: Double, y: Double)) -> PixelWindow? {
        let (column, row) = pixelCoordinates(x: point.x, y: point.y, isGeographic: crs == .wgs84)
        guard column >= 0, row >= 0, column < Double(columns), row < Double(rows) else { return nil }
        return PixelWindow(x: Int(column), y: Int(row), width: 1, height: 1)
    }
}
