import Basics

// Finds how far in time the window functions `lag` and `moving` look, so that a period reads only the scenes
// near it.

extension MosaicRequest {
    /// Returns a copy whose `windowSeconds` is the longest span of `lag` or `moving` on these scenes.
    public func measuringWindows(on scenes: [Scene]) throws -> MosaicRequest {
        let view = try timeline().view
        guard view.hasWindows, each != nil, timeRules.steps == nil else { return self }
        let visits = zip(scenes, Overpasses(scenes).numbers).compactMap(Visit.init).sorted {
            $0.time < $1.time
        }
        // At the edge of a swath, some pixels are observed only on every second or third pass.
        let passesPerObservation = scenes.contains { $0.classification != nil } ? 4 : 1
        var request = self
        request.formulaNames.windowSeconds =
            Overpass.maxDuration
            + max(
                Visit.longestSpan(of: passesPerObservation * view.back, in: visits),
                Visit.longestSpan(of: passesPerObservation * view.ahead, in: visits.reversed()))
        return request
    }
}

/// The time, satellite pass and extent of a scene, for measuring revisit intervals.
private struct Visit {
    let time: Double
    let pass: Int
    let band: String
    let grid: Grid

    init?(_ scene: Scene, pass: Int) {
        guard let time = scene.acquired, let band = scene.bands.min(by: { $0.key < $1.key }) else {
            return nil
        }
        self.time = time
        self.pass = pass
        self.band = band.key
        grid = band.value.grid
    }

    private func covers(_ other: Visit) -> Bool {
        grid.bounds.union(other.grid.bounds) == grid.bounds && pass != other.pass && band == other.band
            && grid.crs == other.grid.crs
    }

    /// Returns the longest time from any visit back to the `count`th preceding visit that covers its extent.
    /// If a visit has fewer such predecessors, the time reaches to the start of the list.
    static func longestSpan(of count: Int, in visits: [Visit]) -> Double {
        guard count > 0 else { return 0 }
        let previous = visits.indices.map { index in
            visits[..<index].lastIndex { $0.covers(visits[index]) } ?? 0
        }
        return visits.indices.map { index in
            abs(visits[index].time - visits[(0..<count).reduce(index) { found, _ in previous[found] }].time)
        }.max() ?? 0
    }
}
