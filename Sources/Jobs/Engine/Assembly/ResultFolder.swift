import Blobs
import Foundation
import Mosaic
import Raster
public import Scenes

/// The output folder of a finished job, with what a map needs of it.
public struct ResultFolder {
    /// From the root.
    public let path: String
    private let item: ResultItem
    private let request: MosaicRequest

    /// - Throws: `EngineError` when the folder holds no result that a map can show.
    public init(_ folder: String) throws {
        struct Provenance: Decodable { let request: MosaicRequest }
        func read<T: Decodable>(_ type: T.Type, _ name: String) throws -> T {
            guard let bytes = FileManager.default.contents(atPath: "\(folder)/\(name)") else {
                throw EngineError(
                    "there is no \(name) in \(folder.onOneLine); give the output folder of a job")
            }
            do { return try JSONDecoder().decode(type, from: bytes) } catch {
                throw EngineError("cannot read \(folder.onOneLine)/\(name); run its job again")
            }
        }
        path = URL(filePath: folder).resolvingSymlinksInPath().path
        item = try read(ResultItem.self, "mosaic.json")
        request = try read(Provenance.self, "provenance.json").request
        guard !item.assets.values.contains(where: { $0.href.hasSuffix(".vrt") }) else {
            throw EngineError("this mosaic has sheets; see it on the map of its cluster, or in QGIS")
        }
    }

    /// Whether it has tables in place of mosaics.
    public var hasTables: Bool { request.makesTables }

    /// Whether its scenes were read from servers.
    public var isFromServers: Bool { item.links.contains { !$0.href.hasPrefix("/") } }

    /// The files of the job that are still there.
    ///
    /// - Throws: `EngineError` when one with values is gone.
    public func files() throws -> [WrittenFile] {
        let assets = Dictionary(item.assets.values.map { (String($0.href.dropFirst(2)), $0) }) { $1 }
        let names = Set(assets.keys).union(item.properties.sideFiles?.keys.sorted() ?? [])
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

    /// The plan that made the result, from its scenes: pixels then have a history.
    ///
    /// - Throws: a sentence when the scenes cannot be read, or are others by now.
    public func replanned(signer: (any FileSigner)?, fingerprint: String) throws -> JobContent {
        let request = rooted()
        let plan = try JobPlanner(request, signer: signer).plan()
        guard plan.zones != nil || plan.grid == item.properties.grid,
            plan.scenes.map(\.id) == item.links.map(\.title)
        else {
            throw EngineError("the scenes have changed since the job ran")
        }
        return JobContent(request: request, plan: plan, fingerprint: fingerprint)
    }

    /// The request with paths from the root. Its own begin in a folder that is likely above the scenes or
    /// the result.
    private func rooted() -> MosaicRequest {
        let places = [
            item.links.first?.href.removingPercentEncoding ?? "", path,
            FileManager.default.currentDirectoryPath,
        ]
        let folders = places.flatMap { place in
            let parts = place.split(separator: "/")
            return (0...parts.count).reversed().map { parts.prefix($0).map { "/" + $0 }.joined() }
        }
        func root(_ name: String) -> String {
            guard !name.hasPrefix("/") else { return name }
            return folders.map { "\($0)/\(name)" }.first { access($0, F_OK) == 0 } ?? name
        }
        var own = request
        (own.scenes, own.clip, own.fields) = (own.scenes.map(root), own.clip.map(root), own.fields.map(root))
        (own.like, own.maskFile) = (own.like.map(root), own.maskFile.map(root))
        (own.layers, own.models) = (own.layers?.mapValues(root), own.models?.mapValues(root))
        return own
    }

    /// A plan of the files alone. Its scenes have no bands, and it has no task.
    ///
    /// - Throws: a sentence when the item or the request is not that of a mosaic.
    public func withoutScenes(fingerprint: String) throws -> JobContent {
        guard let grid = item.properties.grid else {
            throw EngineError("mosaic.json names no grid; run its job again")
        }
        let bands = Dictionary(grouping: item.assets.values.compactMap(\.bands?.first), by: \.name)
        let ranges = bands.compactMapValues { all -> ValueRange? in
            let values = all.flatMap { [$0.statistics?["minimum"], $0.statistics?["maximum"]] }.compactMap(
                \.self)
            guard let low = values.min(), let high = values.max() else { return nil }
            return ValueRange(low: low, high: high > low ? high : low + 1)
        }
        let signed = try SpectralIndex.resolve(request).filter { $0.kind?.isSigned == true }.map(\.name)
        let centred = ranges.filter { signed.contains($0.key) }.mapValues {
            ValueRange(low: min($0.low, -$0.high), high: max(-$0.low, $0.high))
        }
        let indices = try SpectralIndex.resolve(request, ranges: ranges.merging(centred) { $1 }).map {
            index in
            var stored = index.stored
            (stored.classes, stored.bandUnit) = (bands[index.name]?[0].classes, bands[index.name]?[0].unit)
            return stored
        }
        let periods = item.properties.mosaics.map { Set($0.map(\.period)).sorted() }
        let scenes = (periods ?? ["all"]).map { Scene(id: $0, sensor: .plain, bands: [:]) }
        let beside = grid.bounds(of: PixelWindow(x: -2, y: 0, width: 1, height: 1))
        let plan = MosaicPlan(
            grid: grid, scenes: scenes, extents: scenes.map { _ in beside }, indices: indices,
            rules: RenderRules(), taskEdge: MosaicPlan.blockEdge,
            periods: periods?.enumerated().map { MosaicPeriod(name: $1, scenes: [$0]) })
        return JobContent(request: request, plan: plan, fingerprint: fingerprint)
    }
}
