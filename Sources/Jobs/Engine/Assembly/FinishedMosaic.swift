import Basics
import Files
import Formats
import Foundation
import Plans
import Products
public import Requests
import Scenes

/// Plans zonal statistics from the rasters that a finished job lists in `mosaic.json`, without its scenes.
public struct FinishedMosaic {
    /// The names of the mosaic's outputs.
    public let layerNames: [String]
    private let folder: String
    /// Whether it has a mosaic for each period.
    private let isSeries: Bool
    private let rasters: [LayerRaster]
    /// The rasters of a function's variables without time, beside a series.
    private let timeless: [LayerRaster]
    /// What the values of each output mean, by its name.
    private let meanings: [String: BandMeaning]
    /// The times of the first and the last scene of each period of a series.
    private let observed: [String: (first: Double?, last: Double?)]
    private let isSeasonal: Bool

    private struct LayerRaster {
        let layerName: String
        /// The period in the form of `MosaicPeriod.name`. It is set even if the job has only one mosaic.
        let period: String
        /// The raster's path, or nil if the period has no valid pixel.
        let path: String?
    }

    /// - Throws: `EngineError` if the folder holds no mosaic written by Arbutus.
    public init(in address: String) throws {
        let folder = Location.scheme(of: address) == nil ? address : try SourceAddress.virtualPath(address)
        self.folder = address
        let itemPath = "\(folder)/mosaic.json"
        guard
            let bytes = try Location(folder).isVirtual
                ? Data(VirtualFile.read(SourceAccess(itemPath), limit: 256 << 20))
                : FileManager.default.contents(atPath: itemPath)
        else {
            throw EngineError(
                "there is no mosaic.json in \(folder.onOneLine); give the output folder of a finished mosaic")
        }
        guard let item = ResultItem(parsing: bytes) else {
            throw EngineError(
                "cannot read \(folder.onOneLine)/mosaic.json: it is not a STAC item written by arbutus")
        }
        try SceneFiles().refuseOverview(in: folder)
        func path(_ href: String) -> String { "\(folder)/\(href.split(separator: "/").last ?? "")" }
        isSeries = item.mosaics != nil
        let days = item.days
        meanings = item.assets.values.compactMap(\.bands?.first).reduce(into: [:]) {
            $0[$1.name] = $1.meaning
        }
        observed = (item.mosaics ?? []).reduce(into: [:]) {
            $0[$1.period] = ($1.start.flatMap(Timestamp.seconds), $1.end.flatMap(Timestamp.seconds))
        }
        isSeasonal = item.isSeasonal
        // Three-band rasters are colour images, which have no single value to measure.
        let colours = Set(item.assets.values.filter { $0.bands?.count == 3 }.map(\.href))
        let imageNames = item.mosaics?.filter { colours.contains($0.href ?? "") }.map(\.index) ?? []
        timeless = item.assets.values.filter { $0.isTimeless && item.mosaics != nil }.compactMap { asset in
            asset.bands?.first.map { LayerRaster(layerName: $0.name, period: days, path: path(asset.href)) }
        }
        rasters =
            item.mosaics?.filter {
                $0.index != OutputLayer.trueColour && !imageNames.contains($0.index)
            }.map {
                LayerRaster(layerName: $0.index, period: $0.period, path: $0.href.map(path))
            }
            ?? item.assets.values.filter { $0.roles == ["data"] && $0.isRaster && !colours.contains($0.href) }
            .compactMap {
                asset in
                asset.bands?.first.map {
                    LayerRaster(layerName: $0.name, period: days, path: path(asset.href))
                }
            }
        layerNames = Set((rasters + timeless).map(\.layerName)).sorted()
        guard (rasters + timeless).contains(where: { $0.path != nil }) else {
            throw EngineError("the mosaic in \(folder.onOneLine) has no raster with index or band values")
        }
    }

    /// Returns the rasters of some outputs. One without time is measured in each period of the others.
    private func rasters(named names: [String]) -> [LayerRaster] {
        let (series, withoutTime) = (
            rasters.filter { names.contains($0.layerName) }, timeless.filter { names.contains($0.layerName) }
        )
        guard !series.isEmpty else { return withoutTime }
        return series
            + Set(series.filter { $0.path != nil }.map(\.period)).sorted().flatMap { period in
                withoutTime.map { LayerRaster(layerName: $0.layerName, period: period, path: $0.path) }
            }
    }

    /// Returns the zonal statistics job. All missing pixels count as nodata, whatever the original reason.
    ///
    /// - Parameters:
    ///   - fields: a request that has only the fields and their options.
    ///   - wanted: the outputs to measure, or an empty list for all.
    /// - Throws: an error about an index, a raster or the fields.
    public func job(
        measuring fields: MosaicRequest, of wanted: [String], fingerprint: String
    ) throws -> RenderPlan {
        let by = [fields.by].compactMap(\.self).filter { !wanted.contains($0) }
        if let unknown = (wanted + by).first(where: { !layerNames.contains($0) }) {
            throw EngineError(
                "the mosaic in \(folder.onOneLine) has no index \(unknown.quoted); it has "
                    + layerNames.joined(separator: ", "))
        }
        let names = wanted.isEmpty ? layerNames : wanted + by
        let bands = names.indices.map { "value\($0)" }
        let selected = rasters(named: names)
        var request = Self.request(measuring: fields, in: selected.compactMap(\.path))
        let (planned, sources) = try JobPlanner(request).planned(checkRadiometry: false)
        guard case .tables(let tables, _) = planned.result else {
            throw EngineError("a table needs polygons, points or columns; add `fields=FILE`")
        }
        // A global raster may appear twice in the plan, once on each side of its edge.
        let files = Dictionary(grouping: planned.scenes.indices) {
            planned.scenes[$0].bands["stored"]?.file.address
        }
        var (scenes, extents, periods) = ([Scene](), [Bounds](), [MosaicPeriod]())
        // A period without a raster gets an extent outside the grid, so that it has rows but no task.
        let grid = planned.grid.bounds
        let outside = Bounds(left: grid.right + 1, bottom: grid.bottom, right: grid.right + 2, top: grid.top)
        for (period, group) in Dictionary(grouping: selected, by: \.period).sorted(by: { $0.key < $1.key }) {
            let sceneNumbers = names.compactMap { name in files[group.first { $0.layerName == name }?.path] }
            guard sceneNumbers.isEmpty || sceneNumbers.count == names.count else {
                throw EngineError("some indices have no raster for \(period); choose one index at a time")
            }
            let first = scenes.count
            for copy in 0..<(sceneNumbers.map(\.count).min() ?? 1) {
                var scene = planned.scenes[0]
                scene.id = period
                scene.bands = [:]
                (scene.firstObserved, scene.lastObserved) = observed[period] ?? (nil, nil)
                scene.until = nil
                for (band, numbers) in zip(bands, sceneNumbers) {
                    scene.bands[band] = planned.scenes[numbers[copy]].bands["stored"]
                }
                scenes.append(scene)
                extents.append(sceneNumbers.last.map { planned.extents[$0[copy]] } ?? outside)
            }
            let name = request.pixels == true ? period : days(of: period)
            periods.append(MosaicPeriod(name: name, scenes: Array(first..<scenes.count)))
        }
        request.expressions = bands.map { NamedExpression(name: "of-\($0)", formula: $0) }
        request.bands = Dictionary(uniqueKeysWithValues: zip(bands, 1...))
        let formulas = zip(try OutputLayer.resolve(request), names).map { $0.renamed($1) }
        // The columns of a pixel table are named after the rasters.
        let computation: PlanResult.Computation =
            request.pixels == true && !isSeries ? .mosaic : .series(periods)
        var plan = MosaicPlan(
            grid: planned.grid, scenes: scenes, extents: extents, layers: formulas, rules: planned.rules,
            taskEdge: planned.taskEdge,
            result: .tables(PlannedTables(tables.kind, of: tables.fields), computation))
        plan.rules.areas?.by = fields.by
        request.by = fields.by
        for (index, name) in names.enumerated() {
            plan.layers[index].meaning = meanings[name] ?? BandMeaning()
        }
        for number in plan.periods.indices {
            let start = Timestamp.seconds(plan.days(ofMosaic: number).from)
            for scene in periods[number].scenes { plan.scenes[scene].acquired = start }
        }
        let check = PixelCheck(plan: plan, request: request, uses: try BandUses(request), sources: sources)
        plan.jobWarnings = check.unequalZoneWarning.map { [$0] }
        return RenderPlan(request: request, plan: plan, fingerprint: fingerprint, sources: sources)
    }

    /// Returns the name of a period. A year of which the job has read only some months is named by the first
    /// and last day of its scenes.
    private func days(of period: String) -> String {
        guard isSeasonal, period.count == 4, let first = observed[period]?.first else { return period }
        return Timestamp.day(first) + "_" + Timestamp.day(observed[period]?.last ?? first)
    }

    /// Returns a request that measures the stored values of rasters as they are.
    private static func request(measuring fields: MosaicRequest, in paths: [String]) -> MosaicRequest {
        var request = fields
        request.by = fields.by.map { _ in "value" }
        request.scenes = Set(paths).sorted()
        request.mask = .none
        request.clamp = .keep
        request.png = false
        request.product = "plain"
        request.bands = ["stored": 1]
        request.range = ValueRange(low: -1, high: 1)
        request.expressions = [NamedExpression(name: "value", formula: "stored")]
        return request
    }
}
