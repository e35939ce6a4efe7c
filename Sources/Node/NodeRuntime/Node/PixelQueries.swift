import Cluster
import Engine
import Foundation
import Mosaic
public import Raster
public import Wire

/// What a mosaic shows: answered here, or by a node that has the pixels.
public struct PixelQueries: Sendable {
    let node: ClusterNode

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
    private func ownTile(
        _ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobView
    ) async throws -> [UInt8]? {
        let outputs = job.outputs
        let name = outputs.map { TileCache.Name(outputs: $0, index: index, tile: tile, colours: colours) }
        if let name, let found = node.answers.pictures.cache[name] { return found }
        let job = try await sources(of: job, output: index).first ?? job
        let nodes = [node.id] + (outputs == nil ? [job.coordinator] : job.holders)
        let bytes = try await node.questions.ask(.tile(job.id, index: index, tile, colours), of: nodes)
        if let name, let bytes { node.answers.pictures.cache[name] = bytes }
        return bytes
    }

    /// How often the values of an index occur in a box of a mosaic; nil when no reachable node has the
    /// pixels.
    ///
    /// - Throws: a sentence when the pixels cannot be read.
    public func histogram(in box: MapBox, index: Int, of job: JobView) async throws -> ValueHistogram? {
        let job = try await sources(of: job, output: index).first ?? job
        let nodes = [node.id] + (job.outputs == nil ? [job.coordinator] : job.holders)
        guard let bytes = try await node.questions.ask(.values(job.id, index: index, box), of: nodes) else {
            return nil
        }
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
        let asked = try await sources(of: job).map { part in
            let nodes = [node.id] + (part.outputs == nil ? [part.coordinator] : part.holders)
            return Task {
                try await node.questions.ask(
                    .point(part.id, longitude: longitude, latitude: latitude), of: nodes)
            }
        }
        var parts: [PointAnswer] = []
        for question in asked {
            guard let bytes = try await question.value else { return nil }
            parts.append(try JSONDecoder().decode(PointAnswer.self, from: Data(bytes)))
        }
        guard var answer = parts.first else { return nil }
        (answer.values, answer.doubt) = (parts.flatMap(\.values), parts.compactMap(\.doubt).first)
        // Who made it is the coordinator's to say; without it the rest of the answer stands.
        if let states = try? await node.monitor.taskStates(of: job),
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
        let nodes = job.planHolders.filter { $0 != node.id }
        return try await node.questions.blocking {
            let known = try node.shell.contents.planToShow(digest, of: job.id, from: nodes)
            var (scenes, doubt): ([PixelSeries.SceneValue], String?) = ([], point.doubt)
            if known.engine.plan.periods == nil {
                do {
                    let found = try node.answers.pictures.sceneValues(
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

    /// Returns the partitions that have the COG of an output, or of any output, or else the job itself.
    private func sources(of job: JobView, output: Int? = nil) async throws -> [JobView] {
        guard let partitions = try await node.files.partitions(of: job), let digest = job.header.reign.plan
        else { return [job] }
        let planned = try await node.questions.blocking {
            try node.shell.contents.planToShow(
                digest, of: job.id, from: job.planHolders.filter { $0 != node.id }
            ).engine
        }
        let outputs = output.map { $0..<$0 + 1 } ?? planned.plan.outputs.indices
        return zip(OutputPartition.all(of: planned), partitions).compactMap { partition, view in
            outputs.contains { partition.hasRaster(ofOutput: $0, in: planned.plan) } ? view ?? job : nil
        }
    }

    // MARK: Sheets

    /// The sheet at a place in degrees; nil for a mosaic without sheets, and where it has none.
    private func sheet(longitude: Double, latitude: Double, of job: JobView) async throws -> JobView? {
        guard let places = try await node.plans.grid(of: job)?.sheets,
            let cell = try places.sheet(longitude: longitude, latitude: latitude)
        else { return nil }
        return try await node.sheets.all(of: job).first { $0.cell == cell && $0.job.outputs != nil }?.job
    }

    /// The sheets under a map tile; nil when the job's own pixels are fine enough for it.
    private func sheets(under tile: MapTileName, of job: JobView) async throws -> [JobView]? {
        guard job.header.sheet == nil,
            let cells = try await node.plans.grid(of: job)?.sheets?.sheets(under: tile)
        else {
            return nil
        }
        let found = try await node.sheets.all(of: job).filter {
            cells.contains($0.cell) && $0.job.outputs != nil
        }
        return found.isEmpty ? nil : found.map(\.job)
    }

    /// A map tile of some sheets of a job; nil when the pixels of one cannot be had, for a tile with a hole
    /// would stay in browsers.
    private func tile(
        _ tile: MapTileName, index: Int, _ colours: MapColours?, of sheets: [JobView], in job: JobView
    ) async throws -> [UInt8]? {
        let name = try await node.plans.grid(of: job)?.indices.dropFirst(index).first?.name
        var pictures: [[UInt8]] = []
        for sheet in sheets {
            // A sheet lacks the periods in which it has no scene.
            guard
                let own = try await node.plans.grid(of: sheet)?.indices.firstIndex(where: { $0.name == name })
            else {
                continue
            }
            guard let picture = try await self.tile(tile, index: own, colours, of: sheet) else { return nil }
            pictures.append(picture)
        }
        guard !pictures.isEmpty else { return try await ownTile(tile, index: index, colours, of: job) }
        guard pictures.count > 1 else { return pictures.first }
        return try await node.questions.blocking { [pictures] in try PictureStack.png(pictures) }
    }
}
