@testable import Basics
@testable import Plans
@testable import Requests

/// Builds small grids, scenes and plans for tests, without any files.
enum TinyPlan {
    static let crs = CRS("EPSG:32633")

    static func grid(
        _ columns: Int, _ rows: Int, left: Double = 600_000, top: Double = 5_100_000, pixel: Double = 10,
        crs: CRS = crs
    ) -> Grid {
        Grid(
            crs: crs, originX: left, originY: top, pixelWidth: pixel, pixelHeight: pixel, columns: columns,
            rows: rows)
    }

    static func band(_ address: String, _ grid: Grid) -> Band {
        Band(
            file: SourceFile(address: address, size: 1000, version: "1700000000"), number: 1, grid: grid,
            sample: .uint16, nodata: nil,
            radiometry: Radiometry(scale: 1e-4, offset: -1000, origin: .productMetadata))
    }

    static func scene(_ id: String, _ grid: Grid) -> Scene {
        Scene(
            id: id, sensor: .sentinel2,
            bands: ["red": band("/\(id)/B04.tif", grid), "nir": band("/\(id)/B08.tif", grid)],
            classification: band("/\(id)/SCL.tif", grid))
    }

    /// Plans the NDVI of scenes on the output grid `grid`. All grids must be in `crs`.
    static func plan(_ grid: Grid, _ scenes: [Scene], edge: Int = 512) throws -> MosaicPlan {
        MosaicPlan(
            grid: grid, scenes: scenes, extents: scenes.map { $0.bands["red"]!.grid.bounds },
            layers: try OutputLayer.resolve(MosaicRequest()), rules: RenderRules(), taskEdge: edge)
    }

    /// Plans a request over scenes acquired at the given times, each from a separate overpass.
    static func plan(
        _ request: MosaicRequest, times: [Double], on grid: Grid = grid(1024, 1024), edge: Int = 1024
    ) throws -> MosaicPlan {
        let scenes = times.enumerated().map { number, time in
            var scene = scene("d\(number)", grid)
            (scene.sensor, scene.acquired, scene.cloudCover) = (.plain, time, Double((number + 4) * 3 % 7))
            return scene
        }
        var rules = RenderRules(select: request.select)
        let layers = try OutputLayer.resolve(request)
        rules.time = request.timeRules(for: layers)
        let periods = try MosaicPeriod.all(of: scenes, request.timeRules, layers: layers)
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: scenes.map { _ in grid.bounds }, layers: layers,
            rules: rules,
            taskEdge: edge, result: .rasters(.init(periods: periods)))
    }

    /// Evaluates the first output of a request on the given time series of its bands.
    static func evaluate(
        _ request: MosaicRequest, times: [Double], values: (_ band: String, _ date: Int) -> [Float]
    ) throws -> [Float] {
        let plan = try plan(request, times: times)
        let sweep = PlanGraph(plan).graph(of: plan.tasks[0], []).sweeps[0].sweep
        var planes: [UnsafeMutableBufferPointer<Float>] = []
        defer { for plane in planes { plane.deallocate() } }
        func plane(_ values: [Float]) -> UnsafeMutablePointer<Float> {
            planes.append(.allocate(capacity: values.count))
            _ = planes.last!.initialize(from: values)
            return planes.last!.baseAddress!
        }
        let rows = sweep.subgraph.sources.map { source in
            let input = sweep.planes.first { $1.contains { $0.node == source.node } }!.key
            let band = plan.choices.all[sweep.graph.inputs[input].choice].bands[0]
            return sweep.runs.map { RowValues(plane(values(band, $0.scenes[0].scene.number))) }
        }
        let blank = values("red", 0).map { _ in Float(-7) }
        let results = sweep.subgraph.targets.map { _ in plane(blank) }
        sweep.subgraph.compute(blank.indices, from: rows, into: results)
        let output = results[sweep.subgraph.targets.firstIndex(of: sweep.graph.outputs[0].planes[0])!]
        return blank.indices.map { output[$0] }
    }

    static func placement(_ grid: Grid) -> Placement {
        Placement(
            extent: grid.bounds, finest: grid, pixelWidth: grid.pixelWidth, pixelHeight: grid.pixelHeight)
    }
}
