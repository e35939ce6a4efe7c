import Foundation
public import Mosaic
import Raster

/// The rasters of a finished mosaic, as `mosaic.json` names them: tables of new fields need no scenes again.
public struct FinishedMosaic {
    /// Names of its indices.
    public let indices: [String]
    private let folder: String
    /// Whether it has a mosaic for each period.
    private let isSeries: Bool
    private let rasters: [IndexRaster]
    /// By the names of indices.
    private let classes: [String: [OutputClass]]

    private struct IndexRaster {
        let index: String
        /// As in a plan (`MosaicPeriod.name`), also where there is one mosaic of all scenes.
        let period: String
        /// nil where no pixel of the period has a value.
        let path: String?
    }

    /// - Throws: `EngineError` when the folder holds no mosaic of ours.
    public init(in folder: String) throws {
        self.folder = folder
        guard let bytes = FileManager.default.contents(atPath: "\(folder)/mosaic.json") else {
            throw EngineError(
                "there is no mosaic.json in \(folder.onOneLine); give the output folder of a finished mosaic")
        }
        let item: ResultItem
        do { item = try JSONDecoder().decode(ResultItem.self, from: bytes) } catch {
            throw EngineError("cannot read \(folder.onOneLine)/mosaic.json: it is not an item of arbutus")
        }
        func path(_ href: String) -> String { "\(folder)/\(href.split(separator: "/").last ?? "")" }
        isSeries = item.properties.mosaics != nil
        let days = item.properties.days
        classes = item.assets.values.compactMap(\.bands?.first).reduce(into: [:]) { $0[$1.name] = $1.classes }
        // Three bands are a picture, and no value.
        let colours = Set(item.assets.values.filter { $0.bands?.count == 3 }.map(\.href))
        let pictures = item.properties.mosaics?.filter { colours.contains($0.href ?? "") }.map(\.index) ?? []
        rasters =
            item.properties.mosaics?.filter {
                $0.index != SpectralIndex.trueColour && !pictures.contains($0.index)
            }.map {
                IndexRaster(index: $0.index, period: $0.period, path: $0.href.map(path))
            }
            ?? item.assets.values.filter { $0.roles == ["data"] && $0.isRaster && !colours.contains($0.href) }
            .compactMap {
                asset in
                asset.bands?.first.map { IndexRaster(index: $0.name, period: days, path: path(asset.href)) }
            }
        indices = Set(rasters.map(\.index)).sorted()
        guard rasters.contains(where: { $0.path != nil }) else {
            throw EngineError("the mosaic in \(folder.onOneLine) has no raster of values")
        }
    }

    /// The job that makes tables of the mosaic. What has no value counts as no data, whatever the reason was.
    ///
    /// - Parameters:
    ///   - fields: a request with the fields and what to make of them, and nothing else.
    ///   - wanted: some of the indices; empty: all.
    /// - Throws: a sentence about an index, a raster or the fields.
    public func job(
        measuring fields: MosaicRequest, of wanted: [String], fingerprint: String
    ) throws -> RenderPlan {
        let by = [fields.by].compactMap(\.self).filter { !wanted.contains($0) }
        if let unknown = (wanted + by).first(where: { !indices.contains($0) }) {
            throw EngineError(
                "the mosaic in \(folder.onOneLine) has no index \(unknown.quoted), but "
                    + indices.joined(separator: ", "))
        }
        let names = wanted.isEmpty ? indices : wanted + by
        let bands = names.indices.map { "value\($0)" }
        let shown = rasters.filter { names.contains($0.index) }
        var request = fields
        request.by = fields.by.map { _ in "value" }
        request.scenes = shown.compactMap(\.path).sorted()
        (request.mask, request.clamp, request.png) = (.none, .keep, false)
        request.product = "plain"
        (request.bands, request.range) = (["stored": 1], ValueRange(low: -1, high: 1))
        request.expressions = [NamedExpression(name: "value", formula: "stored")]
        let (planned, sources) = try JobPlanner(request).planned(checkRadiometry: false)
        // A raster around the globe may be laid twice.
        let files = Dictionary(grouping: planned.scenes.indices) {
            planned.scenes[$0].bands["stored"]?.file.address
        }
        var (scenes, extents, periods) = ([Scene](), [Bounds](), [MosaicPeriod]())
        // Beside the grid: a period without a raster has rows and no task.
        let grid = planned.grid.bounds
        let beside = Bounds(left: grid.right + 1, bottom: grid.bottom, right: grid.right + 2, top: grid.top)
        for (period, own) in Dictionary(grouping: shown, by: \.period).sorted(by: { $0.key < $1.key }) {
            let laid = names.compactMap { name in files[own.first { $0.index == name }?.path] }
            guard laid.isEmpty || laid.count == names.count else {
                throw EngineError("only some indices have a raster of \(period); choose one index at a time")
            }
            let first = scenes.count
            for turn in 0..<(laid.map(\.count).min() ?? 1) {
                var scene = planned.scenes[0]
                (scene.id, scene.bands) = (period, [:])
                for (band, numbers) in zip(bands, laid) {
                    scene.bands[band] = planned.scenes[numbers[turn]].bands["stored"]
                }
                scenes.append(scene)
                extents.append(laid.last.map { planned.extents[$0[turn]] } ?? beside)
            }
            periods.append(MosaicPeriod(name: period, scenes: Array(first..<scenes.count)))
        }
        request.expressions = bands.map { NamedExpression(name: "of-\($0)", formula: $0) }
        request.bands = Dictionary(uniqueKeysWithValues: zip(bands, 1...))
        let formulas = zip(try SpectralIndex.resolve(request), names).map { $0.called($1) }
        var plan = MosaicPlan(
            grid: planned.grid, scenes: scenes, extents: extents, indices: formulas, rules: planned.rules,
            taskEdge: planned.taskEdge,
            // The columns of pixels are called as the rasters are.
            periods: request.pixels == true && !isSeries
                ? nil : periods,
            fields: planned.fields)
        plan.rules.areas?.by = fields.by
        request.by = fields.by
        for (place, name) in names.enumerated() { plan.indices[place].classes = classes[name] }
        for number in plan.periods?.indices ?? 0..<0 {
            let start = Timestamp.seconds(plan.days(ofMosaic: number).from)
            for scene in periods[number].scenes { plan.scenes[scene].acquired = start }
        }
        return RenderPlan(request: request, plan: plan, fingerprint: fingerprint, sources: sources)
    }

}
