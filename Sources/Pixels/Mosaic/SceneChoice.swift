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

/// The choices that a plan's indices need. Each index chooses for itself, but bands and true colour share
/// one scene where the rule takes one, and fit together; a guide chooses for all.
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

    /// Whether the planes of each output are those of the choice with its number.
    public var areOutputs: Bool {
        outputs.count == all.count
            && zip(all, outputs).enumerated().allSatisfy { number, pair in
                pair.1 == pair.0.planes.indices.map { Source(choice: number, plane: $0) }
            }
    }

    /// - Parameters:
    ///   - reducer: of the plan's rule.
    ///   - guide: what decides for all outputs.
    public init(_ indices: [SpectralIndex], by reducer: any Reducer, guide: GuideIndex? = nil) {
        if let graph = TimeGraph(indices.map(\.formula)) {
            all = graph.inputs.map {
                SceneChoice(planes: [$0.formula], isGuided: false, canMaskSnow: $0.canMaskSnow)
            }
            outputs = graph.outputs.map { $0.inputs.map { Source(choice: $0, plane: 0) } }
            return
        }
        if let guide {
            all = [SceneChoice(planes: [guide.formula], isGuided: true, canMaskSnow: guide.canMaskSnow)]
            outputs = indices.map { index in
                index.formula.planes.map { Source(choice: 0, plane: all[0].place(of: $0)) }
            }
            return
        }
        let isShared = reducer.sharesScene
        var known: [IndexFormula: Int] = [:]
        var shared: Int?
        for index in indices {
            guard case .reflectance = index.formula else {
                outputs.append([add(index.formula, index, to: nil)])
                continue
            }
            outputs.append(
                index.formula.planes.map { formula in
                    let source = add(formula, index, to: isShared ? shared : known[formula])
                    (shared, known[formula]) = (source.choice, source.choice)
                    return source
                })
        }
    }

    fileprivate func reading(_ condition: SceneCondition?) -> SceneChoices {
        var own = self
        for choice in all.indices { own.all[choice].conditionBands = condition?.formula.bands ?? [] }
        return own
    }

    private mutating func add(_ plane: IndexFormula, _ index: SpectralIndex, to choice: Int?) -> Source {
        guard let choice else {
            all.append(SceneChoice(planes: [plane], isGuided: false, canMaskSnow: index.canMaskSnow))
            return Source(choice: all.count - 1, plane: 0)
        }
        return Source(choice: choice, plane: all[choice].place(of: plane))
    }
}

extension MosaicPlan {
    /// What its rule makes of the scenes' values.
    public var reducer: any Reducer { isOverTime ? OverTime() : rules.select.reducer }

    /// Whether its outputs are made by formulas over time; then all are.
    public var isOverTime: Bool { indices.first?.isOverTime == true }

    /// Whether the dates of its scenes decide values.
    public var usesDates: Bool {
        (indices.map(\.formula) + [rules.guide?.formula, rules.condition?.formula].compactMap(\.self))
            .contains(where: \.usesDates)
    }

    /// The decisions that its outputs need.
    public var choices: SceneChoices {
        SceneChoices(indices, by: reducer, guide: rules.guide).reading(rules.condition)
    }
}

extension IndexFormula {
    /// What an output holds: red, green and blue are planes of their own.
    fileprivate var planes: [IndexFormula] {
        guard case .reflectance(let bands) = self else { return [self] }
        return bands.map { .reflectance([$0]) }
    }
}
