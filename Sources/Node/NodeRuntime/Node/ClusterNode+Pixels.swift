import Cluster
import Engine
import Foundation
import Mosaic
public import Raster
public import Wire

// What a mosaic shows: answered here, or by a node that has the pixels.

extension ClusterNode {
    /// A map tile as PNG, painted here or by a node that has the pixels; nil when none has them.
    ///
    /// - Parameters:
    ///   - index: the place of the index in the job's plan.
    ///   - colours: nil: those of the job.
    /// - Throws: a sentence when the pixels cannot be read.
    public func tile(
        _ tile: MapTileName, index: Int, _ colours: MapColours? = nil, of job: JobView
    ) async throws -> [UInt8]? {
        guard let sheets = try await sheets(under: tile, of: job) else {
            return try await ownTile(tile, index: index, colours, of: job)
        }
        return try await self.tile(tile, index: index, colours, of: sheets, in: job)
    }

    /// The same of the job's own pixels, which are an overview where it has sheets.
    func ownTile(
        _ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobView
    ) async throws -> [UInt8]? {
        let outputs = job.outputs
        let name = outputs.map { TileCache.Name(outputs: $0, index: index, tile: tile, colours: colours) }
        if let name, let found = answers.pictures.cache[name] { return found }
        let nodes = [id] + (outputs == nil ? [job.coordinator] : job.holders)
        let bytes = try await ask(.tile(job.id, index: index, tile, colours), of: nodes)
        if let name, let bytes { answers.pictures.cache[name] = bytes }
        return bytes
    }

    /// How often the values of an index occur in a box of a mosaic; nil when no reachable node has the
    /// pixels.
    ///
    /// - Throws: a sentence when the pixels cannot be read.
    public func histogram(in box: MapBox, index: Int, of job: JobView) async throws -> ValueHistogram? {
        let nodes = [id] + (job.outputs == nil ? [job.coordinator] : job.holders)
        guard let bytes = try await ask(.values(job.id, index: index, box), of: nodes) else { return nil }
        do { return try JSONDecoder().decode(ValueHistogram.self, from: Data(bytes)) } catch {
            throw RuntimeError("the node with the pixels is older than this one; update it")
        }
    }

    /// What a mosaic shows at a place (degrees); nil when no reachable node has the pixels.
    ///
    /// - Throws: `PointOutside`; a sentence when the pixels cannot be read.
    public func point(
        longitude: Double, latitude: Double, of job: JobView
    ) async throws -> PointAnswer? {
        if let sheet = try await sheet(longitude: longitude, latitude: latitude, of: job) {
            return try await point(longitude: longitude, latitude: latitude, of: sheet)
        }
        let nodes = [id] + (job.outputs == nil ? [job.coordinator] : job.holders)
        let question = PeerQuestion.point(job.id, longitude: longitude, latitude: latitude)
        guard let bytes = try await ask(question, of: nodes) else { return nil }
        var answer = try JSONDecoder().decode(PointAnswer.self, from: Data(bytes))
        // Who made it is the coordinator's to say; without it the rest of the answer stands.
        if let states = try? await taskStates(of: job),
            let task = answer.task, states.tasks.indices.contains(task), states.tasks[task].node >= 0
        {
            answer.node = states.nodes[states.tasks[task].node]
        }
        return answer
    }

    /// The values of a pixel over time; nil when no reachable node has the pixels.
    ///
    /// The mosaics are read where they are. Scenes are read on this node, from their owners.
    ///
    /// - Throws: `PointOutside`; a sentence when the mosaics cannot be read.
    public func series(
        longitude: Double, latitude: Double, of job: JobView
    ) async throws -> PixelSeries? {
        if let sheet = try await sheet(longitude: longitude, latitude: latitude, of: job) {
            return try await series(longitude: longitude, latitude: latitude, of: sheet)
        }
        guard let digest = job.header.reign.plan,
            let point = try await point(longitude: longitude, latitude: latitude, of: job)
        else { return nil }
        let nodes = job.planHolders.filter { $0 != id }
        return try await blocking { [self] in
            let known = try shell.contents.planToShow(digest, of: job.id, from: nodes)
            var (scenes, doubt): ([PixelSeries.SceneValue], String?) = ([], point.doubt)
            if known.engine.plan.periods == nil {
                do {
                    let found = try answers.pictures.sceneValues(
                        longitude: longitude, latitude: latitude, known, "\(digest.hash)")
                    scenes = found.scenes
                    if !found.isWhole {
                        doubt = "reading took too long; some scenes are missing from the list"
                    }
                } catch {
                    doubt = "\(error)"
                }
            }
            return PixelSeries(
                longitude: longitude, latitude: latitude, column: point.column, row: point.row,
                select: known.engine.plan.rules.select.rawValue, mosaics: point.values, scenes: scenes,
                doubt: doubt)
        }
    }
}
