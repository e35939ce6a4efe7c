/// One decision at each pixel: which scenes give it, and what is taken of them (Compositing.md, One choice).
public struct SceneChoice: Hashable, Sendable {
    /// What is computed of each scene. Where the rule compares values, the first decides; the others come
    /// from the scene that it chose.
    public fileprivate(set) var planes: [IndexFormula]
    /// Whether the first only decides, and is no output. A scene in which it has no value comes last.
    public let isGuided: Bool
    /// Whether snow may be hidden in it.
    public let canMaskSnow: Bool
    /// The bands of the plan's condition.
    fileprivate var conditionBands: [String] = []

    /// `bands`, and those that decide whether the scene counts there, sorted.
    public var reads: [String] { Set(bands + conditionBands).sorted() }

    /// Common names of the bands that a scene must have at the pixel, sorted.
    public var bands: [String] { Set(planes.flatMap(\.bands)).sorted() }

    /// The place of a plane, which is added where it is missing.
    fileprivate mutating func place(of plane: IndexFormula) -> Int {
        if let known = planes.indices.first(where: { planes[$0] == plane && !(isGuided && $0 == 0) }) {
            return known
        }
        planes.append(plane)
        return planes.count - 1
    }
}

/// The choices that a plan's indices need. Each index chooses for itself, but reflectance and true colour
/// share one scene where the rule takes one, and fit together; a guide chooses for all.
public struct SceneChoices: Hashable, Sendable {
    /// Where a plane of an output comes from.
    public struct Source: Hashable, Sendable {
        public let choice: Int
        public let plane: Int
    }

    public private(set) var all: [SceneChoice] = []
    /// For each index of the plan its planes: three of true colour, one of all others. Of a formula over
    /// time, its inputs.
    public private(set) var outputs: [[Source]] = []

    /// Planes of values that all choices take of a scene.
    public var planeCount: Int { all.reduce(0) { $0 + $1.planes.count } }

    /// - Parameters:
    ///   - pick: how composites find their scene.
    ///   - guide: what decides for all composites.
    init(_ indices: [SpectralIndex], pick: Statistic.Pick?, guide: GuideIndex?, loneBands: [String] = []) {
        // The choice that bands, or all composites, have in common.
        var shared: Int?
        if let guide, indices.contains(where: { !$0.isOverTime }) {
            all = [SceneChoice(planes: [guide.formula], isGuided: true, canMaskSnow: guide.canMaskSnow)]
            shared = 0
        }
        let sharesBands = pick == .first || pick == .bySpectrum
        for index in indices {
            if let formula = index.formula.overTime {
                outputs.append(formula.inputs.map { alone($0.formula, $0.canMaskSnow, but: shared) })
            } else if guide != nil
                || sharesBands && index.formula.isReflectance && !loneBands.contains(index.bands[0])
            {
                let choice = shared ?? all.count
                if shared == nil {
                    all.append(SceneChoice(planes: [], isGuided: false, canMaskSnow: index.canMaskSnow))
                }
                shared = choice
                outputs.append(
                    index.formula.planes.map { Source(choice: choice, plane: all[choice].place(of: $0)) })
            } else {
                outputs.append(index.formula.planes.map { alone($0, index.canMaskSnow, but: shared) })
            }
        }
    }

    fileprivate func reading(_ condition: SceneCondition?) -> SceneChoices {
        var own = self
        for choice in all.indices { own.all[choice].conditionBands = condition?.formula.bands ?? [] }
        return own
    }

    /// The choice of a single plane, which is added where it is missing.
    private mutating func alone(_ plane: IndexFormula, _ canMaskSnow: Bool, but shared: Int?) -> Source {
        let choice = SceneChoice(planes: [plane], isGuided: false, canMaskSnow: canMaskSnow)
        let known = all.indices.first { $0 != shared && all[$0] == choice }
        if known == nil { all.append(choice) }
        return Source(choice: known ?? all.count - 1, plane: 0)
    }
}

extension MosaicPlan {
    /// Whether some of its outputs are formulas over time.
    public var hasTimeFormulas: Bool { indices.contains(where: \.isOverTime) }

    /// Whether each pixel of an index comes from one scene, which can be named.
    public func picksScene(ofIndex number: Int) -> Bool {
        rules.select.pick != nil && !indices[number].isOverTime
    }

    /// Whether the dates of its scenes decide values.
    public var usesDates: Bool {
        (indices.map(\.formula) + [rules.guide?.formula, rules.condition?.formula].compactMap(\.self))
            .contains(where: \.usesDates)
    }

    /// The decisions that its outputs need.
    public var choices: SceneChoices {
        SceneChoices(indices, pick: rules.select.pick, guide: rules.guide, loneBands: rules.loneBands ?? [])
            .reading(rules.condition)
    }
}

extension IndexFormula {
    /// What an output holds: red, green and blue are planes of their own.
    fileprivate var planes: [IndexFormula] {
        guard case .reflectance(let bands) = self else { return [self] }
        return bands.map { .reflectance([$0]) }
    }
}
