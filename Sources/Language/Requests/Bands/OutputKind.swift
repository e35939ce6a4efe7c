/// The kind of quantity in an output that is not a plain measurement. It decides the unit and the default
/// colours (Expressions.md, Colours and units).
public enum OutputKind: String, Codable, Sendable {
    /// A Boolean, stored as 1 or 0.
    case condition
    /// How often a condition holds, from 0 to 1.
    case frequency
    case count
    /// A day of the year, and a year.
    case day, year
    case month
    case seasonDay = "season_day"
    /// A duration between two dates.
    case days, years
    case difference
    /// A standard deviation.
    case spread
    /// A difference in standard deviations.
    case score
    case slope
    /// A class probability or a p-value.
    case probability
    /// Codes that have no mean. An `OutputLayer` keeps this and `total` in fields that older releases skip.
    case classes
    /// An amount per cell, such as people, which resampling adds up.
    case total

    /// The unit for legends and metadata, or nil if the input's unit applies.
    public var unit: String? {
        switch self {
        case .condition: "1 = true, 0 = false"
        case .frequency: "share of observations"
        case .count: "observations"
        case .day: "day of the year"
        case .year: "year"
        case .month: "month"
        case .seasonDay: "day of the season"
        case .days: "days"
        case .years: "years"
        case .score: "standard deviations"
        case .slope: "per year"
        case .probability: "probability"
        case .difference, .spread, .classes, .total: nil
        }
    }

    /// Whether the values are dates, which must not be averaged.
    package var isDate: Bool { Self.dates.contains(self) }

    /// Whether the values are dates or classes.
    public var isDiscrete: Bool { isDate || self == .classes }

    private static let dates: [OutputKind] = [.day, .year, .month, .seasonDay]

    /// Returns nil unless the unit is one that Arbutus gives to dates.
    public init?(datesIn unit: String?) {
        guard let kind = Self.dates.first(where: { $0.unit == unit }) else { return nil }
        self = kind
    }

    /// Whether its values lie around 0, and their sign matters.
    public var isSigned: Bool { [.difference, .days, .years, .score, .slope].contains(self) }
}

extension Band {
    /// The kind of the dates that an earlier job has written into the band. They are not interpolated in
    /// space, but have a mean and a trend.
    public var dateKind: OutputKind? { isClasses == true ? OutputKind(datesIn: unit) : nil }
}
