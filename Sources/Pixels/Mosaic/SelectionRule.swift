/// What a pixel becomes where several scenes cover it (Compositing.md, Rules).
public enum SelectionRule: Hashable, Sendable {
    case first, last, newest, leastCloud
    case mean, median, quartile, medoid, min, max, count
    /// `max:ndvi` and `min:ndvi`: the scene with the highest or the lowest value of an index gives all
    /// outputs. The index is a built-in one, a band, or an expression of the request.
    case highest(String)
    case lowest(String)
    /// These and the following are computed by formulas over time (Time.md).
    case sum, std, earliest, latest, slope, sen, geomedian
    /// From 1 to 99.
    case percentile(Int)
    /// An output for each of two or more rules, from one reading.
    case several([SelectionRule])
}

extension SelectionRule: RawRepresentable, CaseIterable, Codable {
    /// Those that need neither an index nor a formula over time.
    public static let allCases: [SelectionRule] = [
        .first, .last, .newest, .leastCloud, .mean, .median, .quartile, .medoid, .min, .max, .count,
    ]

    /// All that can be written, for people who wrote something else.
    public static var words: [String] {
        (allCases + overTime).map(\.rawValue) + ["p1 to p99", "max:INDEX", "min:INDEX"]
    }

    /// The others that have a name.
    public static let overTime: [SelectionRule] = [.sum, .std, .earliest, .latest, .slope, .sen, .geomedian]

    /// Those that expressions call, besides the percentiles.
    private static let statistics: [SelectionRule] = [
        .mean, .median, .min, .max, .sum, .std, .count, .earliest, .latest, .slope, .sen,
    ]

    /// Their names, with one of a percentile.
    static var statisticWords: [String] { statistics.map(\.rawValue) + ["p90"] }

    /// The statistic that an expression calls so.
    init?(statistic name: String) {
        if let rule = Self.statistics.first(where: { $0.rawValue == name }) {
            self = rule
        } else if name.hasPrefix("p"), name.dropFirst().allSatisfy(\.isNumber),
            let percent = Int(name.dropFirst()), (1...99).contains(percent)
        {
            self = .percentile(percent)
        } else {
            return nil
        }
    }

    /// Those that a form offers.
    public static let offered = allCases + [.highest("ndvi")]

    /// As people write it: `least-cloud`, `max:ndvi`.
    public var rawValue: String { facts.name }

    public init?(rawValue: String) {
        if rawValue.contains(",") {
            let words = rawValue.split(separator: ",", omittingEmptySubsequences: false)
            let rules = words.prefix(100).compactMap { SelectionRule(rawValue: $0.filter { $0 != " " }) }
            guard Set(rules).count == words.count, rules.allSatisfy({ $0.guide == nil && $0 != .geomedian })
            else { return nil }
            self = .several(rules)
            return
        }
        let named = (Self.allCases + Self.overTime).first { $0.facts.name == rawValue }
        if let rule = named ?? SelectionRule(statistic: rawValue) {
            self = rule
            return
        }
        let parts = rawValue.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, !parts[1].isEmpty else { return nil }
        switch parts[0] {
        case "max": self = .highest(parts[1])
        case "min": self = .lowest(parts[1])
        default: return nil
        }
    }

    /// Each of several, or the rule itself.
    public var rules: [SelectionRule] { if case .several(let rules) = self { rules } else { [self] } }

    /// Whether only a formula over time computes it.
    var isOverTime: Bool { reducer is OverTime }

    /// Whether the dates of the values decide it.
    var usesDates: Bool { [.earliest, .latest, .newest, .slope, .sen].contains(self) }

    /// The index that decides between scenes, for all outputs.
    public var guide: String? {
        switch self {
        case .highest(let index), .lowest(let index): index
        default: nil
        }
    }
}

extension SelectionRule {
    /// All that is said and done about a rule, besides its pixels: the help, the JSON Schema, the web form
    /// and the metadata of the outputs read it here.
    public struct Facts: Sendable {
        /// In requests.
        let name: String
        /// In which order the rule looks at the scenes.
        let order: Order
        /// What it does once they are in its order.
        public let reducer: any Reducer
        /// In a form.
        public let title: String
        /// In a form, below the rule that is chosen.
        public let hint: String
        /// In help, where the name says too little.
        let help: String?
        /// In the outputs, behind the name.
        private let description: String

        fileprivate init(
            _ name: String, _ reducer: any Reducer, order: Order = .given, title: String,
            help: String? = nil, hint: String, metadata description: String
        ) {
            (self.name, self.order, self.reducer) = (name, order, reducer)
            (self.title, self.help, self.hint, self.description) = (title, help, hint, description)
        }

        /// In the outputs.
        public var metadata: String { name + description }
    }

    /// Orders of scenes; ties keep the request's.
    enum Order: Sendable { case given, reversed, newest, leastCloud }

    /// The rule's row.
    public var facts: Facts {
        let firstValue = ": the first scene with a value"
        return switch self {
        case .first:
            Facts(
                "first", First(), title: "first in the list", hint: "Other scenes fill its gaps.",
                metadata: firstValue)
        case .last:
            Facts(
                "last", First(), order: .reversed, title: "last in the list",
                hint: "Other scenes fill its gaps.", metadata: firstValue)
        case .newest:
            Facts(
                "newest", First(), order: .newest, title: "newest", hint: "Older scenes fill its gaps.",
                metadata: firstValue)
        case .leastCloud:
            Facts(
                "least-cloud", First(), order: .leastCloud, title: "least cloud",
                hint: "The clearest scene; others fill its gaps.", metadata: firstValue)
        case .mean:
            Facts(
                "mean", Mean(), title: "mean",
                hint: "The mean of all scenes. Clouds that the mask misses show through.",
                metadata: " of the index of each scene")
        case .median:
            Facts(
                "median", Median(), title: "median",
                hint: "The middle value of all scenes, which single clouds do not change.",
                metadata: " of the index of each scene")
        case .quartile:
            Facts(
                "quartile", Quartile(), title: "first quartile", help: "the first quartile of their values",
                hint: "A quarter of the scenes have lower values.",
                metadata: ": the first quartile of the index of each scene")
        case .medoid:
            Facts(
                "medoid", Medoid(), title: "medoid (the most typical scene)",
                help: "the scene closest to all others in the bands of the index",
                hint: "One real scene for each pixel, the closest to all others. Suits true colour.",
                metadata: ": the scene whose bands are nearest to those of the others")
        case .min:
            Facts(
                "min", Extreme.lowest, title: "minimum",
                hint: "The lowest value of all scenes, for each index alone.",
                metadata: " of the index of each scene")
        case .max:
            Facts(
                "max", Extreme.highest, title: "maximum",
                hint: "The highest value of all scenes, for each index alone.",
                metadata: " of the index of each scene")
        case .count:
            Facts(
                "count", Count(), title: "number of scenes",
                hint: "How many scenes have a value.",
                metadata: ": scenes with a value")
        case .highest(let index):
            Facts(
                "max:\(index)", Extreme.highest, title: "highest \(index.uppercased())",
                help: "the scene with the highest \(index.uppercased()) gives all outputs",
                hint: "The scene with the highest \(index.uppercased()) gives all indices.",
                metadata: ": the scene with the highest \(index) gives all outputs")
        case .lowest(let index):
            Facts(
                "min:\(index)", Extreme.lowest, title: "lowest \(index.uppercased())",
                hint: "The scene with the lowest \(index.uppercased()) gives all indices.",
                metadata: ": the scene with the lowest \(index) gives all outputs")
        default: factsOverTime
        }
    }

    private var factsOverTime: Facts {
        let (name, title): (String, String) =
            switch self {
            case .sum: ("sum", "sum")
            case .std: ("std", "standard deviation")
            case .earliest: ("earliest", "earliest value")
            case .latest: ("latest", "latest value")
            case .slope: ("slope", "slope per year")
            case .sen: ("sen", "Sen's slope per year")
            case .geomedian: ("geomedian", "geometric median of the bands")
            case .percentile(let percent): ("p\(percent)", "percentile \(percent)")
            default: (rules.map(\.rawValue).joined(separator: ","), "one output for each")
            }
        return Facts(name, OverTime(), title: title, hint: "", metadata: ": \(title)")
    }

    /// What the rules do whose names say too little: `quartile: …; medoid: …`.
    public static var help: String {
        offered.compactMap { rule in rule.facts.help.map { "\(rule.rawValue): \($0)" } }
            .joined(separator: "; ")
    }

    /// What the rule does once the scenes are in its order.
    public var reducer: any Reducer { facts.reducer }

    /// Whether red, green and blue come out as reflectances that fit together.
    var makesTrueColour: Bool {
        guard ![.sum, .std, .slope, .sen].contains(self) else { return false }
        if case .byValue = reducer.pick { return guide != nil }
        return reducer.outputs.allSatisfy { $0.unit == .input }
    }

    /// The indices of `scenes` in the order in which the rule looks at them; ties keep the request's order.
    ///
    /// - Throws: `PlanError` when the rule needs a date or a cloud figure that a scene lacks.
    public func order(_ scenes: [Scene]) throws -> [Int] { try order(scenes, for: reducer) }

    func order(_ scenes: [Scene], for reducer: any Reducer) throws -> [Int] {
        let indices = Array(scenes.indices)
        if rules.contains(.leastCloud) {
            for scene in scenes { _ = try require(scene.cloudCover, of: scene, "cloud cover") }
        }
        if reducer.needsDates {
            let dates = try scenes.map { try require($0.acquired, of: $0, "acquisition date") }
            return indices.sorted { (dates[$0], $0) < (dates[$1], $1) }
        }
        switch facts.order {
        case .given: return indices
        case .reversed: return indices.reversed()
        case .newest:
            let dates = try scenes.map { try require($0.acquired, of: $0, "acquisition date") }
            return indices.sorted { (dates[$1], $0) < (dates[$0], $1) }
        case .leastCloud:
            let clouds = try scenes.map { try require($0.cloudCover, of: $0, "cloud cover") }
            return indices.sorted { (clouds[$0], $0) < (clouds[$1], $1) }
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
