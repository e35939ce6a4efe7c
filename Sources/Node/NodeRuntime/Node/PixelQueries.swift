import Basics
import Cluster
import Engine
import Foundation
public import MapTiles
public import NodeState
import NodeWork
import Plans
import Requests
import Threads
public import Wire

/// Gets map tiles, histograms and pixel values of a mosaic, locally or from a node that has its pixels.
public struct PixelQueries: Sendable {
    let node: ClusterNode

    /// A map tile as PNG, painted here or by a node that has the pixels, or nil if none has them.
    ///
    /// - Parameters:
    ///   - index: the position of the output in the job's plan.
    ///   - colours: the colour map and range, or nil for the job's defaults.
    /// - Throws: an error when the pixels cannot be read.
    public func tile(
        _ tile: MapTileName, index: Int, _ colours: MapColours? = nil, of job: JobView
    ) async throws -> [UInt8]? {
        guard let sheets = try await sheets(under: tile, of: job) else {
            return try await rasterTile(tile, index: index, colours, of: job)
        }
        return try await self.tile(tile, index: index, colours, of: sheets, in: job)
    }

    /// Returns a tile of the job's own raster, which is only an overview if the mosaic is split into sheets.
    private func rasterTile(
        _ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobView
    ) async throws -> [UInt8]? {
        let outputs = job.outputs
        if outputs == nil, let bytes = try await finishedSheetsTile(tile, index: index, colours, of: job) {
            return bytes
        }
        let name = outputs.map { TileKey(outputs: $0, index: index, tile: tile, colours: colours) }
        if let name, let found = node.queryHandler.images.cache[name] { return found }
        let job = try await sources(of: job, output: index).first ?? job
        let nodes = [node.id] + (outputs == nil ? [job.coordinator] : job.outputReplicas)
        let bytes = try await node.peerQueries.ask(.tile(job.id, index: index, tile, colours), of: nodes) {
            $0
        }
        if let name, let bytes { node.queryHandler.images.cache.insert(bytes, for: name, cost: bytes.count) }
        return bytes
    }

    /// Returns the histogram of an output in a bounding box, or nil if no reachable node has the pixels.
    ///
    /// - Throws: an error when the pixels cannot be read.
    public func histogram(in box: MapBox, index: Int, of job: JobView) async throws -> ValueHistogram? {
        let job = try await sources(of: job, output: index).first ?? job
        let nodes = [node.id] + (job.outputs == nil ? [job.coordinator] : job.outputReplicas)
        return try await node.peerQueries.ask(.values(job.id, index: index, box), of: nodes)
    }

    /// Returns a mosaic's values at a longitude and latitude, or nil if no reachable node has the pixels.
    ///
    /// - Throws: `PointOutside`; an error when the pixels cannot be read.
    public func point(
        longitude: Double, latitude: Double, of job: JobView
    ) async throws -> PointAnswer? {
        if let sheet = try await sheet(longitude: longitude, latitude: latitude, of: job) {
            return try await point(longitude: longitude, latitude: latitude, of: sheet)
        }
        let queries = try await sources(of: job).map { source in
            let nodes = [node.id] + (source.outputs == nil ? [source.coordinator] : source.outputReplicas)
            return Task<PointAnswer?, any Error> {
                try await node.peerQueries.ask(
                    .point(source.id, longitude: longitude, latitude: latitude), of: nodes)
            }
        }
        var partitionValues: [PointAnswer] = []
        for query in queries {
            guard let values = try await query.value else { return nil }
            partitionValues.append(values)
        }
        guard var answer = partitionValues.first else { return nil }
        answer.values = partitionValues.flatMap(\.values)
        answer.doubt = partitionValues.compactMap(\.doubt).first
        // Only the coordinator knows which node computed the task. The answer is valid without that.
        if let states = try? await node.monitor.taskStates(of: job),
            let task = answer.task, states.tasks.indices.contains(task), states.tasks[task].node >= 0
        {
            answer.node = states.nodes[states.tasks[task].node]
        }
        return answer
    }

    /// The values of a pixel over time, or nil if no reachable node has the pixels.
    ///
    /// The mosaics are read where they are. Scenes are read on this node, from their providers.
    ///
    /// - Throws: `PointOutside`; an error when the mosaics cannot be read.
    public func series(
        longitude: Double, latitude: Double, of job: JobView
    ) async throws -> PixelSeries? {
        if let sheet = try await sheet(longitude: longitude, latitude: latitude, of: job) {
            return try await series(longitude: longitude, latitude: latitude, of: sheet)
        }
        guard let digest = job.header.termState.plan,
            let point = try await point(longitude: longitude, latitude: latitude, of: job)
        else { return nil }
        let nodes = job.planProviders.filter { $0 != node.id }
        return try await node.resources.inquiries.run(for: CurrentClient.owner()) { _ in
            let loaded = try node.shell.contents.planToShow(digest, of: job.id, from: nodes)
            var (scenes, doubt): ([PixelSeries.SceneValue], String?) = ([], point.doubt)
            if !loaded.renderPlan.plan.isSeries, !loaded.renderPlan.plan.readsSheets,
                loaded.renderPlan.request.function == nil
            {
                do {
                    let found = try node.queryHandler.images.sceneValues(
                        longitude: longitude, latitude: latitude, loaded, "\(digest.hash)")
                    scenes = found.scenes
                    doubt = found.doubt ?? doubt
                } catch {
                    doubt = "\(error)"
                }
            }
            return PixelSeries(
                longitude: longitude, latitude: latitude, column: point.column, row: point.row,
                select: loaded.renderPlan.plan.rules.select.rawValue, mosaics: point.values, scenes: scenes,
                doubt: doubt)
        }
    }

    /// Returns the partitions that have the COG of an output, or of any output, or else the job itself.
    private func sources(of job: JobView, output: Int? = nil) async throws -> [JobView] {
        guard let partitions = try await node.files.partitions(of: job),
            let digest = job.header.termState.plan
        else { return [job] }
        let planned = try await node.peerQueries.blocking {
            try node.shell.contents.planToShow(
                digest, of: job.id, from: job.planProviders.filter { $0 != node.id }
            ).renderPlan
        }
        let outputs = output.map { $0..<$0 + 1 } ?? planned.plan.outputs.indices
        return zip(OutputPartition.all(of: planned), partitions).compactMap { partition, view in
            outputs.contains { partition.hasRaster(ofOutput: $0, in: planned.plan) } ? view ?? job : nil
        }
    }

    // MARK: Sheets

    /// Returns the sheet that contains a point, or nil if there is none or the mosaic has no sheets.
    private func sheet(longitude: Double, latitude: Double, of job: JobView) async throws -> JobView? {
        guard let layout = try await node.plans.grid(of: job)?.sheets,
            let cell = try layout.sheet(longitude: longitude, latitude: latitude)
        else { return nil }
        return try await node.sheets.all(of: job).first { $0.cell == cell && $0.job.outputs != nil }?.job
    }

    /// The sheets under a map tile, or nil if the job's own pixels are fine enough for it.
    private func sheets(under tile: MapTileName, of job: JobView) async throws -> [JobView]? {
        guard job.header.origin == nil,
            let cells = try await node.plans.grid(of: job)?.sheets?.sheets(under: tile)
        else { return nil }
        let found = try await node.sheets.all(of: job).filter {
            cells.contains($0.cell) && $0.job.outputs != nil
        }
        return found.isEmpty ? nil : found.map(\.job)
    }

    /// Paints the finished sheets of a mosaic that has no overview yet. Returns nil for other jobs.
    private func finishedSheetsTile(_ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobView)
        async throws -> [UInt8]?
    {
        guard job.header.termState.sheets != nil, let grid = try await node.plans.grid(of: job),
            let cut = grid.sheets?.cut,
            grid.layers.indices.contains(index), cut.side.isMultiple(of: grid.finestScale)
        else { return nil }
        let layer = grid.layers[index]
        return try await node.peerQueries.blocking {
            let pixels = PlanePixels(
                of: layer, on: grid.grid, deepestLevel: (cut.side / grid.finestScale).trailingZeroBitCount
            ) {
                try node.shell.sheetPixels.read(
                    layer, $0, scale: grid.finestScale << $1, from: cut, isForMap: true)
            }
            let painter = MapTilePainter()
            return try painter.tile(
                zoom: tile.zoom, column: tile.column, row: tile.row, of: pixels,
                layer: colours.map(layer.shown) ?? layer) ?? painter.emptyTile()
        }
    }

    /// Combines the map tiles of several sheets. Returns nil if one is unavailable, because browsers would
    /// cache the incomplete tile.
    private func tile(
        _ tile: MapTileName, index: Int, _ colours: MapColours?, of sheets: [JobView], in job: JobView
    ) async throws -> [UInt8]? {
        let name = try await node.plans.grid(of: job)?.layers.dropFirst(index).first?.name
        var images: [[UInt8]] = []
        for sheet in sheets {
            // A sheet lacks the periods in which it has no scene.
            guard
                let sheetIndex = try await node.plans.grid(of: sheet)?.layers.firstIndex(where: {
                    $0.name == name
                })
            else { continue }
            guard let image = try await self.tile(tile, index: sheetIndex, colours, of: sheet) else {
                return nil
            }
            images.append(image)
        }
        guard !images.isEmpty else { return try await rasterTile(tile, index: index, colours, of: job) }
        guard images.count > 1 else { return images.first }
        return try await node.peerQueries.blocking { [images] in try ImageStack.png(images) }
    }
}
