import Basics

/// The compositing method, which combines the scenes that cover a pixel. It is a request's `select` option
/// (Rules.md, Compositing).
public struct SelectionRule: Sendable {
    /// Each statistic gives a separate output from the same read of the scenes.
    private let statistics: [Statistic]
    /// The index, band or expression that selects the scene for all outputs, such as `ndvi` in `max:ndvi`.
    public let guide: String?

    package init(_ statistics: Statistic..., guide: String? = nil) {
        self.statistics = statistics
        self.guide = guide
    }

    public static let first = Self(Statistic.first)
    public static let last = Self(Statistic.last)
    public static let newest = Self(Statistic.newest)
    public static let leastCloud = Self(Statistic.leastCloud)
    public static let mean = Self(Statistic.mean)
    public static let median = Self(Statistic.median)
    public static let quartile = Self(Statistic.quartile)
    public static let medoid = Self(Statistic.medoid)
    public static let min = Self(Statistic.min)
    public static let max = Self(Statistic.max)
    public static let count = Self(Statistic.count)
    public static let geomedian = Self(Statistic.geomedian)

    /// Returns the method `max:INDEX`.
    public static func highest(_ index: String) -> Self { Self(.max, guide: index) }

    /// Returns the method `min:INDEX`.
    public static func lowest(_ index: String) -> Self { Self(.min, guide: index) }

    /// The method split into one method per statistic.
    public var rules: [SelectionRule] { statistics.map { Self($0, guide: guide) } }

    /// The first statistic, for methods that have only one.
    package var statistic: Statistic { statistics[0] }

    /// The compositing behaviour, or nil if the outputs are computed as statistics over time.
    package var composite: Statistic.Composite? { statistics.count == 1 ? statistic.composite : nil }

    /// How the method selects the one scene that supplies a pixel, or nil if it combines several scenes.
    public var pick: Statistic.Pick? { composite?.pick }

    /// Whether overlapping scenes of one satellite pass count as a single observation.
    public var countsPasses: Bool { composite?.countsPasses ?? true }

    /// Whether the method gives mutually consistent red, green and blue reflectances, as true colour needs.
    var makesTrueColour: Bool {
        if case .byValue = pick { return guide != nil }
        return [.input, .mean].contains(statistic.unit)
    }
}

extension SelectionRule: RawRepresentable, Hashable, CaseIterable, Codable, CustomStringConvertible {
    /// The methods that make composites and need no guide index.
    public static let allCases = Statistic.all.filter { $0.composite != nil }.map { Self($0) }

    /// The methods that web forms offer.
    public static let offered = allCases + [.highest("ndvi")]

    /// The accepted values, for error messages.
    public static var words: [String] { Statistic.all.map(\.name) + ["p1 to p99", "max:INDEX", "min:INDEX"] }

    /// The method as requests write it: `least-cloud`, `max:ndvi`, `p10,p90`.
    public var rawValue: String {
        statistics.map(\.name).joined(separator: ",") + (guide.map { ":\($0)" } ?? "")
    }

    public var description: String { rawValue }

    public init?(rawValue: String) {
        if rawValue.contains(",") {
            let words = rawValue.split(separator: ",", omittingEmptySubsequences: false)
            let all = words.prefix(100).compactMap { Statistic.named($0.filter { $0 != " " }) }
            guard Set(all).count == words.count, !all.contains(where: \.givesBands) else { return nil }
            statistics = all
            guide = nil
            return
        }
        let parts = rawValue.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard let statistic = Statistic.named(parts[0]),
            parts.count == 1 || parts.count == 2 && !parts[1].isEmpty && [.min, .max].contains(statistic)
        else { return nil }
        statistics = [statistic]
        guide = parts.dropFirst().first
    }
}

extension SelectionRule {
    private var guidance: String { statistic == .max ? "highest" : "lowest" }

    /// The label in web forms.
    public var title: String {
        statistics.count > 1
            ? "one output for each" : guide.map { "\(guidance) \($0.uppercased())" } ?? statistic.title
    }

    /// The explanation in web forms.
    public var hint: String {
        guide == nil ? composite?.hint ?? "" : "All indices come from the scene with the \(title)."
    }

    /// The description in the metadata of output files.
    public var metadata: String {
        let guided = guide.map { ": the scene with the \(guidance) \($0) gives all outputs" }
        return rawValue + (guided ?? composite?.metadata ?? ": \(title)")
    }

    /// Help text for the methods whose names are not self-explanatory.
    public static var help: String {
        offered.compactMap { rule in
            let text =
                rule.guide == nil
                ? rule.composite?.help : "all outputs come from the scene with the \(rule.title)"
            return text.map { "\(rule): \($0)" }
        }.joined(separator: "; ")
    }

    /// Returns the indices of `scenes` in compositing order. Ties keep the request's order.
    ///
    /// - Throws: `PlanError` if the method needs a date or a cloud cover that a scene lacks.
    public func order(_ scenes: [Scene]) throws -> [Int] {
        let indices = Array(scenes.indices)
        let clouds =
            statistics.contains(.leastCloud)
            ? try scenes.map { try require($0.cloudCover, of: $0, "cloud cover") } : []
        switch composite == nil ? .planned : statistic.order {
        case .planned, .time: return indices
        case .reversed: return indices.reversed()
        case .newest:
            let dates = try scenes.map { try require($0.acquired, of: $0, "acquisition date") }
            return indices.sorted { (dates[$1], $0) < (dates[$0], $1) }
        case .leastCloud: return indices.sorted { (clouds[$0], $0) < (clouds[$1], $1) }
        }
    }

    private func require(_ value: Double?, of scene: Scene, _ what: String) throws -> Double {
        guard let value else {
            throw PlanError(
                "cannot use `select=\(rawValue)`: scene \(scene.id) has no \(what); list the scenes "
                    + "in order and use `select=first`")
        }
        return value
    }
}
