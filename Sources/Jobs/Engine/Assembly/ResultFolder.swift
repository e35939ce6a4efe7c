import Basics
import Blobs
import Foundation
import Plans
import Requests
public import Scenes

/// Loads a finished job from its output folder, so that the web map can show its results.
public struct ResultFolder {
    /// The folder's absolute path.
    public let path: String
    private let item: ResultItem
    private let request: MosaicRequest

    /// - Throws: `EngineError` when the folder holds no result that a map can show.
    public init(_ folder: String) throws {
        struct Provenance: Decodable { let request: MosaicRequest }
        func read<T>(_ name: String, decode: (Data) throws -> T?) throws -> T {
            guard let bytes = FileManager.default.contents(atPath: "\(folder)/\(name)") else {
                throw EngineError(
                    "there is no \(name) in \(folder.onOneLine); give the output folder of a job")
            }
            // The remedy is the same for every decoding error.
            guard let value = try? decode(bytes) else {
                throw EngineError("cannot read \(folder.onOneLine)/\(name); run its job again")
            }
            return value
        }
        guard Location.scheme(of: folder) == nil, !Location(folder).isVirtual else {
            throw EngineError("cannot show \(folder.onOneLine); download the folder, and give its path")
        }
        path = URL(filePath: folder).resolvingSymlinksInPath().path
        item = try read("mosaic.json") { ResultItem(parsing: $0) }
        request = try read("provenance.json") { try JSONDecoder().decode(Provenance.self, from: $0).request }
        guard !item.assets.values.contains(where: { $0.href.hasSuffix(".vrt") }) else {
            throw EngineError(
                "this mosaic is split into several files (sheets); open it in the cluster's web UI, or in "
                    + "QGIS")
        }
    }

    /// Whether the job wrote tables instead of mosaics.
    public var hasTables: Bool { request.makesTables }

    /// Whether its scenes were read from servers.
    public var isFromServers: Bool { item.links.contains { !$0.href.hasPrefix("/") } }

    /// The files of the job that are still there.
    ///
    /// - Throws: `EngineError` if a data raster is missing.
    public func files() throws -> [WrittenFile] {
        let assets = Dictionary(item.assets.values.map { (String($0.href.dropFirst(2)), $0) }) { $1 }
        let names = Set(assets.keys).union(item.sideFiles?.keys.sorted() ?? [])
        return try (names.sorted() + ["mosaic.json", "provenance.json"]).compactMap { name in
            guard let bytes = try? Data(contentsOf: URL(filePath: "\(path)/\(name)"), options: .alwaysMapped)
            else {
                guard assets[name]?.bands == nil else {
                    throw EngineError("cannot read \(path)/\(name); run its job again")
                }
                return nil
            }
            // Hashing the rasters of a country would take minutes.
            let known = assets[name].flatMap {
                $0.size == bytes.count && bytes.count > 1 << 24 ? $0.checksum : nil
            }
            let hasher = ContentHasher()
            if known == nil, !bytes.isEmpty { bytes.withUnsafeBytes { hasher.update($0) } }
            return WrittenFile(
                name: name, bytes: bytes.count,
                digest: String((known ?? hasher.finish().description).suffix(64)))
        }
    }

    /// Plans the job again from its scenes, so that the map can show the time series behind a pixel.
    ///
    /// - Throws: an error if the scenes cannot be read or have changed.
    public func replanned(signer: (any FileSigner)?, fingerprint: String) throws -> JobContent {
        guard request.function == nil else { return try withoutScenes(fingerprint: fingerprint) }
        let request = withAbsolutePaths()
        var plan = try JobPlanner(request, signer: signer).plan()
        plan.record(
            item.areaStatistics.reduce(into: [:]) { numbers, entry in
                numbers[entry.text, default: [:]][entry.period] = entry.value.map { AreaValues.Number($0) }
            })
        guard plan.hasZones || plan.grid == item.grid,
            plan.scenes.map(\.id) == item.links.map(\.title)
        else {
            throw EngineError("the scenes have changed since the job ran")
        }
        return JobContent(request: request, plan: plan, fingerprint: fingerprint)
    }

    /// Returns the request with absolute paths. The original working directory is unknown, but is probably an
    /// ancestor of the scenes or of the result.
    private func withAbsolutePaths() -> MosaicRequest {
        let knownPaths = [
            item.links.first?.href.removingPercentEncoding ?? "", path,
            FileManager.default.currentDirectoryPath,
        ]
        let folders = knownPaths.flatMap { knownPath in
            let parts = knownPath.split(separator: "/")
            return (0...parts.count).reversed().map { parts.prefix($0).map { "/" + $0 }.joined() }
        }
        func root(_ name: String) -> String {
            guard !name.hasPrefix("/") else { return name }
            return folders.map { "\($0)/\(name)" }.first { access($0, F_OK) == 0 } ?? name
        }
        var copy = request
        (copy.scenes, copy.clip, copy.fields) = (
            copy.scenes.map(root), copy.clip.map(root), copy.fields.map(root)
        )
        (copy.like, copy.maskFile) = (copy.like.map(root), copy.maskFile.map(root))
        (copy.layers, copy.models) = (copy.layers?.mapValues(root), copy.models?.mapValues(root))
        return copy
    }

    /// Returns a plan that describes only the output files. Its scenes have no bands, and it has no task.
    ///
    /// - Throws: an error when the item or the request is not that of a mosaic.
    public func withoutScenes(fingerprint: String) throws -> JobContent {
        guard let grid = item.grid else {
            throw EngineError("mosaic.json has no pixel grid; run its job again")
        }
        let bands = Dictionary(grouping: item.assets.values.compactMap(\.bands?.first), by: \.name)
        let ranges = bands.compactMapValues { all -> ValueRange? in
            let values = all.flatMap(\.extremes)
            guard let low = values.min(), let high = values.max() else { return nil }
            return ValueRange(low: low, high: high > low ? high : low + 1)
        }
        let signed = try OutputLayer.resolve(request).filter { $0.kind?.isSigned == true }.map(\.name)
        let centred = ranges.filter { signed.contains($0.key) }.mapValues {
            ValueRange(low: min($0.low, -$0.high), high: max(-$0.low, $0.high))
        }
        var layers = try OutputLayer.resolve(request, ranges: ranges.merging(centred) { $1 }).map {
            layer in
            var stored = layer.stored
            stored.meaning = bands[layer.name]?[0].meaning ?? BandMeaning()
            return stored
        }
        if let probe = request.functionProbe {
            let inputs = try OutputLayer.resolve(request)
            let variables = probe.outputs.map {
                OutputLayer($0, of: request, inputs: inputs, sampled: SampledRange.range(of: $0))
            }
            let series = (item.mosaics ?? []).compactMap { mosaic in
                variables.first { $0.name == mosaic.index }?.during(functionPeriod: mosaic.period)
            }
            layers =
                variables.filter { variable in !series.contains { $0.variable.name == variable.name } }
                + series
        }
        let periods = request.function == nil ? item.mosaics.map { Set($0.map(\.period)).sorted() } : nil
        let scenes = (periods ?? ["all"]).map { Scene(id: $0, sensor: .plain, bands: [:]) }
        let outside = grid.bounds(of: PixelWindow(x: -2, y: 0, width: 1, height: 1))
        let series = periods?.enumerated().map { MosaicPeriod(name: $1, scenes: [$0]) }
        let plan = MosaicPlan(
            grid: grid, scenes: scenes, extents: scenes.map { _ in outside }, layers: layers,
            rules: RenderRules(), taskEdge: Grid.blockEdge,
            result: .rasters(.init(periods: series)))
        return JobContent(request: request, plan: plan, fingerprint: fingerprint)
    }
}
