public import Requests

/// A group of values (planes) that are composited together, so that at each pixel they come from the same
/// scenes (Rules.md, Outputs that share a scene).
public struct SceneChoice: Hashable, Sendable {
    /// The formulas computed per scene. If the compositing method compares values, the first selects the
    /// scene.
    public fileprivate(set) var planes: [IndexFormula]
    /// Whether the first plane only ranks scenes and is not an output. Scenes in which it is nodata rank
    /// last.
    public let isGuided: Bool
    /// Whether snow may be masked.
    public let canMaskSnow: Bool
    /// The bands of the request's `where` condition.
    fileprivate var conditionBands: [String] = []

    /// All bands to read, including the condition's, sorted.
    public var reads: [String] { Set(bands + conditionBands).sorted() }

    /// Common names of the bands that a scene must have at the pixel, sorted.
    public var bands: [String] { Set(planes.flatMap(\.bands)).sorted() }

    /// Returns the index of a plane, appending it if it is missing.
    fileprivate mutating func index(adding plane: IndexFormula) -> Int {
        if let known = planes.indices.first(where: { planes[$0] == plane && !(isGuided && $0 == 0) }) {
            return known
        }
        planes.append(plane)
        return planes.count - 1
    }
}

/// The scene selections of all outputs. Each index selects independently, but reflectance bands and true
/// colour share a scene if the method picks one. A guide index, as in `max:ndvi`, selects for all.
public struct SceneChoices: Hashable, Sendable {
    /// Where a plane of an output comes from.
    public struct Source: Hashable, Sendable {
        public let choice: Int
        public let plane: Int
    }

    public private(set) var all: [SceneChoice] = []
    /// The planes of each output: three for true colour, the inputs of a formula over time, and otherwise
    /// one.
    public private(set) var outputs: [[Source]] = []

    /// The total number of planes computed per scene.
    public var planeCount: Int { all.reduce(0) { $0 + $1.planes.count } }

    /// - Parameters:
    ///   - pick: how composites find their scene.
    ///   - guide: the index that selects the scene for all composites.
    init(_ layers: [OutputLayer], pick: Statistic.Pick?, guide: GuideIndex?, loneBands: [String] = []) {
        // The group that reflectance bands share. With a guide index, all composites share it.
        var shared: Int?
        if let guide, layers.contains(where: { !$0.isOverTime }) {
            all = [SceneChoice(planes: [guide.formula], isGuided: true, canMaskSnow: guide.canMaskSnow)]
            shared = 0
        }
        let sharesBands = pick == .first || pick == .bySpectrum
        for layer in layers {
            if let formula = layer.formula.overTime {
                outputs.append(
                    formula.inputs.map { separateChoice($0.formula, $0.canMaskSnow, except: shared) })
            } else if guide != nil
                || sharesBands && layer.formula.isReflectance && !loneBands.contains(layer.bands[0])
            {
                let choice = shared ?? all.count
                if shared == nil {
                    all.append(SceneChoice(planes: [], isGuided: false, canMaskSnow: layer.canMaskSnow))
                }
                shared = choice
                outputs.append(
                    layer.formula.planes.map { Source(choice: choice, plane: all[choice].index(adding: $0)) })
            } else {
                outputs.append(
                    layer.formula.planes.map { separateChoice($0, layer.canMaskSnow, except: shared) })
            }
        }
    }

    func reading(_ condition: SceneCondition?) -> SceneChoices {
        var copy = self
        for choice in all.indices { copy.all[choice].conditionBands = condition?.formula.bands ?? [] }
        return copy
    }

    /// Finds or adds a group that holds only this plane. The group `shared` is never reused for it.
    private mutating func separateChoice(_ plane: IndexFormula, _ canMaskSnow: Bool, except shared: Int?)
        -> Source
    {
        let choice = SceneChoice(planes: [plane], isGuided: false, canMaskSnow: canMaskSnow)
        let known = all.indices.first { $0 != shared && all[$0] == choice }
        if known == nil { all.append(choice) }
        return Source(choice: known ?? all.count - 1, plane: 0)
    }
}

extension IndexFormula {
    /// The formula split into one formula per output channel.
    fileprivate var planes: [IndexFormula] {
        guard case .reflectance(let bands) = self else { return [self] }
        return bands.map { .reflectance([$0]) }
    }
}
