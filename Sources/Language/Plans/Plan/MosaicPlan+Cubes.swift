extension Band {
    /// What the cache of blocks calls it. The dates of a cube share a file, but other tasks read each.
    public var cacheName: String { chunks == nil ? file.address : cacheName(of: number) }

    /// The same for another band of its cube.
    public func cacheName(of number: Int) -> String { "\(file.address)#\(number)" }
}

extension MosaicPlan {
    /// The bands of cubes that its tasks read.
    public var cubeBands: [Band] {
        let names = usedBands
        let cubes = scenes.filter { $0.outline.allBands.contains { $0.chunks != nil || $0.parts != nil } }
        return cubes.flatMap { scene in
            (names.map { scene.bands[$0] } + [scene.classification] + (scene.classification?.parts ?? []))
                .compactMap { $0?.chunks == nil ? nil : $0 }
        } + layers.filter { $0.chunks != nil }
    }

    /// Whether chunks hold many dates of a small place. Tasks then go place by place, and are small.
    var hasDeepChunks: Bool {
        scenes.allSatisfy { scene in
            scene.outline.bands.values.contains { band in
                band.chunks.map {
                    $0.depth > TaskDepth.shallowScenes && max($0.columns, $0.rows) <= Self.blockEdge / 2
                } ?? false
            }
        }
    }
}
