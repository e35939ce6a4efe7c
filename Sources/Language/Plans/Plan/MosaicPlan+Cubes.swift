import Basics
public import Requests

extension MosaicPlan {
    /// The bands that the plan's tasks read from data cubes.
    public var cubeBands: [Band] {
        let names = usedBands
        // The outline of a scene is cheap to decode. A mask's `parts` are further masks, maybe in cubes.
        let cubes = scenes.filter {
            $0.outline.mapBands { $0.chunks != nil || $0.parts != nil }.contains(true)
        }
        let bands = cubes.flatMap { scene -> [Band] in
            var bands = names.compactMap { scene.bands[$0] }
            if let mask = scene.classification { bands += [mask] + (mask.parts ?? []) }
            return bands
        }
        return (bands + auxiliaryBands).filter { $0.chunks != nil }
    }

    /// Whether chunks hold many dates of a small area. Tasks are then small and ordered by location.
    var hasDeepChunks: Bool {
        scenes.allSatisfy { scene in
            scene.outline.bands.values.contains { band in
                band.chunks.map {
                    $0.depth > TaskDepth.shallowScenes && max($0.columns, $0.rows) <= Grid.blockEdge / 2
                } ?? false
            }
        }
    }
}
