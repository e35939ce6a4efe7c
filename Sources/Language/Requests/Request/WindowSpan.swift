// Finds how far in time `lag` and `moving` look, so that a period reads only the scenes near it.

extension MosaicRequest {
    /// Returns the request with the longest time that one of its windows spans on these scenes.
    public func measuringWindows(on scenes: [Scene]) throws -> MosaicRequest {
        let view = try timeline().view
        guard view.hasWindows, each != nil, timeRules.steps == nil else { return self }
        let visits = zip(scenes, Overpasses(scenes).numbers).compactMap(Visit.init).sorted {
            $0.time < $1.time
        }
        // A granule at the edge of a swath shows some of its pixels only on every second or third pass.
        let factor = scenes.contains { $0.classification != nil } ? 4 : 1
        var request = self
        request.words.windowSeconds =
            Overpass.longest
            + max(
                Visit.longestSpan(of: factor * view.back, in: visits),
                Visit.longestSpan(of: factor * view.ahead, in: visits.reversed()))
        return request
    }
}

/// A scene as a place in the series of its pixels.
private struct Visit {
    let time: Double
    let pass: Int
    let band: String
    let grid: Grid

    init?(_ scene: Scene, pass: Int) {
        guard let time = scene.acquired, let band = scene.bands.min(by: { $0.key < $1.key }) else {
            return nil
        }
        (self.time, self.pass, self.band, grid) = (time, pass, band.key, band.value.grid)
    }

    private func covers(_ other: Visit) -> Bool {
        grid.bounds.union(other.grid.bounds) == grid.bounds && pass != other.pass && band == other.band
            && grid.crs == other.grid.crs
    }

    /// Returns the longest time back through the list that a visit needs until it is covered `count` times.
    /// One that is covered less often needs the whole list before it.
    static func longestSpan(of count: Int, in visits: [Visit]) -> Double {
        guard count > 0 else { return 0 }
        let previous = visits.indices.map { place in
            visits[..<place].lastIndex { $0.covers(visits[place]) } ?? 0
        }
        return visits.indices.map { place in
            abs(visits[place].time - visits[(0..<count).reduce(place) { found, _ in previous[found] }].time)
        }.max() ?? 0
    }
}
