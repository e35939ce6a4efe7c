/// What a pixel becomes where several scenes cover it: `select` of a request (Compositing.md, Rules).
public struct SelectionRule: Sendable {
    /// With two or more, each gives an output, from one reading.
    private let statistics: [Statistic]
    /// Under `max:ndvi` and `min:ndvi`, the index that decides between scenes for all outputs: a built-in or
    /// own one, a band, or an expression of the request.
    public let guide: String?

    init(_ statistics: Statistic..., guide: String? = nil) {
        (self.statistics, self.guide) = (statistics, guide)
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

    /// `max:INDEX`.
    public static func highest(_ index: String) -> Self { Self(.max, guide: index) }

    /// `min:INDEX`.
    public static func lowest(_ index: String) -> Self { Self(.min, guide: index) }

    /// Each of several, or the rule itself.
    public var rules: [SelectionRule] { statistics.map { Self($0, guide: guide) } }

    /// That of a single rule.
    var statistic: Statistic { statistics[0] }

    /// nil where its outputs are statistics over time.
    var composite: Statistic.Composite? { statistics.count == 1 ? statistic.composite : nil }

    /// How its composites find the scene of a pixel; nil where they take none.
    public var pick: Statistic.Pick? { composite?.pick }

    /// Whether overlapping scenes of one pass count once for its composites.
    public var countsPasses: Bool { composite?.countsPasses ?? true }

    /// Whether red, green and blue come out as reflectances that fit together.
    var makesTrueColour: Bool {
        if case .byValue = pick { return guide != nil }
        return [.input, .mean].contains(statistic.unit)
    }
}

extension SelectionRule: RawRepresentable, Hashable, CaseIterable, Codable, CustomStringConvertible {
    /// Those that make composites and need no index.
    public static let allCases = Statistic.all.filter { $0.composite != nil }.map { Self($0) }

    /// Those that a form offers.
    public static let offered = allCases + [.highest("ndvi")]

    /// All that can be written, for people who wrote something else.
    public static var words: [String] { Statistic.all.map(\.name) + ["p1 to p99", "max:INDEX", "min:INDEX"] }

    /// As people write it: `least-cloud`, `max:ndvi`, `p10,p90`.
    public var rawValue: String {
        statistics.map(\.name).joined(separator: ",") + (guide.map { ":\($0)" } ?? "")
    }

    public var description: String { rawValue }

    public init?(rawValue: String) {
        if rawValue.contains(",") {
            let words = rawValue.split(separator: ",", omittingEmptySubsequences: false)
            let all = words.prefix(100).compactMap { Statistic.named($0.filter { $0 != " " }) }
            guard Set(all).count == words.count, !all.contains(where: \.givesBands) else { return nil }
            (statistics, guide) = (all, nil)
            return
        }
        let parts = rawValue.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard let statistic = Statistic.named(parts[0]),
            parts.count == 1 || parts.count == 2 && !parts[1].isEmpty && [.min, .max].contains(statistic)
        else { return nil }
        (statistics, guide) = ([statistic], parts.dropFirst().first)
    }
}

extension SelectionRule {
    private var guidance: String { statistic == .max ? "highest" : "lowest" }

    /// Its name in a form.
    public var title: String {
        statistics.count > 1
            ? "one output for each" : guide.map { "\(guidance) \($0.uppercased())" } ?? statistic.title
    }

    /// What a form says below it.
    public var hint: String {
        guide == nil ? composite?.hint ?? "" : "The scene with the \(title) gives all indices."
    }

    /// What the outputs say of it.
    public var metadata: String {
        let guided = guide.map { ": the scene with the \(guidance) \($0) gives all outputs" }
        return rawValue + (guided ?? composite?.metadata ?? ": \(title)")
    }

    /// What the rules do whose names say too little: `quartile: …; medoid: …`.
    public static var help: String {
        offered.compactMap { rule in
            let text =
                rule.guide == nil
                ? rule.composite?.help : "the scene with the \(rule.title) gives all outputs"
            return text.map { "\(rule): \($0)" }
        }.joined(separator: "; ")
    }

    /// The indices of `scenes` in the order in which the rule looks at them; ties keep the request's order.
    ///
    /// - Throws: `PlanError` when the rule needs a date or a cloud figure that a scene lacks.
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
                "cannot select \(rawValue): scene \(scene.id) has no \(what); list the scenes "
                    + "in order and use `select=first`")
        }
        return value
    }
}
