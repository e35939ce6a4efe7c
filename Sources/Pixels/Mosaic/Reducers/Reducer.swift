/// A statistic over time: how the values that many scenes have at a pixel become one (Compositing.md, Rules).
///
/// A reducer is a `RunningReducer` or a `SeriesReducer`. It declares what it needs and gives, and computes on
/// memory that it is handed. Reading, masks, passes, reasons, threads and the memory limit are the
/// renderer's. A pixel's result may depend on that pixel's values alone.
public protocol Reducer: Sendable {
    /// Part of the keys of tasks: another way of computing needs another name.
    var name: String { get }
    /// A plane of the result each. Unless declared, one in the unit of the values.
    var outputs: [ReducerOutput] { get }
    /// Whether dates decide the result. Then every scene must have one, scenes come in the order of time, and
    /// their dates are part of the keys of tasks. Unless declared, false.
    var needsDates: Bool { get }
    /// How it picks the scene whose value a pixel gets. Unless declared, nil: it computes one of all.
    var pick: ScenePick? { get }
    /// Follows from the protocol that it adopts.
    var method: ReducerMethod { get }
}

/// A reducer that takes one scene after the other, so that its memory does not grow with the dates.
public protocol RunningReducer: Reducer {
    /// Bytes that it keeps of a pixel besides the result.
    var stateBytes: Int { get }

    /// Takes the next scene.
    ///
    /// - Parameter state: `stateBytes` for each pixel, zeros at first.
    func add(_ observation: Observation, state: UnsafeMutableRawPointer, to result: ReducerResult)

    /// All scenes were added.
    func finish(state: UnsafeMutableRawPointer, _ result: ReducerResult)
}

/// A reducer that needs all values of a pixel together. The renderer keeps four bytes for each of them.
public protocol SeriesReducer: Reducer {
    /// Bytes of working memory for one call of `reduce`.
    ///
    /// - Parameter bands: of each date, where it picks `bySpectrum`.
    func scratchBytes(dates: Int, bands: Int) -> Int

    /// Computes the result of some pixels. Several threads call it at once, each for other pixels.
    func reduce(_ series: PixelSeries, scratch: UnsafeMutableRawPointer, into result: ReducerResult)
}

/// The ways of reducing.
public enum ReducerMethod: Sendable {
    case running(any RunningReducer)
    case series(any SeriesReducer)
    /// By the plan's formulas over time, which take the series of all choices together.
    case formulas
}

/// What a reducer gives for a pixel.
public struct ReducerOutput: Hashable, Sendable {
    /// What its numbers mean.
    public enum Unit: Hashable, Sendable {
        /// That of the values that are reduced: the range and the colours of their index fit.
        case input
        /// A number of scenes.
        case count
    }

    public let name: String
    public let unit: Unit

    public init(_ name: String, unit: Unit) { (self.name, self.unit) = (name, unit) }
}

/// How the scene is found whose value a pixel gets.
public enum ScenePick: Hashable, Sendable {
    /// The first one with a value. Later scenes are not read once each pixel has one.
    case first
    /// By comparing values. A scene without one counts as `worst` where it may still give other outputs.
    case byValue(worst: Float)
    /// By comparing the reflectances of the bands that the value is made of.
    case bySpectrum
}

extension Reducer {
    /// One, in the unit of the values.
    public var outputs: [ReducerOutput] { [ReducerOutput(name, unit: .input)] }

    /// Dates decide nothing.
    public var needsDates: Bool { false }

    /// The value is made of all scenes.
    public var pick: ScenePick? { nil }

    /// Whether a pixel's value is that of one scene, which can be named.
    public var isOneScene: Bool { pick != nil }

    /// Whether it weighs scenes against each other, so that those of one pass must count once.
    public var countsPasses: Bool { pick == nil || pick == .bySpectrum }

    /// Whether it picks the same scene for all bands, so that they fit together.
    public var sharesScene: Bool { pick == .first || pick == .bySpectrum }

    /// Whether it needs the values of all scenes together.
    public var isStacked: Bool { if case .running = method { false } else { true } }
}

extension RunningReducer {
    /// One scene after the other.
    public var method: ReducerMethod { .running(self) }
}

extension SeriesReducer {
    /// All scenes together.
    public var method: ReducerMethod { .series(self) }
}
