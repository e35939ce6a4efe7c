import ArgumentParser
import Mosaic

/// The options that cut time, and what expressions may name beside bands.
struct TimeOptions: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Use only these months of each year: 6-8, jun-aug, 1,7. 11-3 belongs to the year in which "
                + "it ends.",
            valueName: "months"))
    var months: String?

    @Option(
        name: .customLong("where"), parsing: .unconditional,
        help: ArgumentHelp(
            "Hide the observations that do not meet this condition, like clouds: 'ndvi < 0.25'.",
            valueName: "condition"))
    var condition: String?

    @Option(
        help: ArgumentHelp(
            "First make one value for each period, by --select (here by default: median); statistics "
                + "see these.",
            valueName: "period"))
    var step: PeriodRule?

    @Option(
        help: ArgumentHelp(
            "Bridge gaps up to so many days (linear:60), or smooth with that deviation (gauss:16); acts on "
                + "the steps, or else on the periods of --each.", valueName: "rule:days"))
    var fill: String?

    @Option(
        name: .customLong("layer"),
        help: ArgumentHelp(
            "Raster without a date, such as land cover, for expressions and --where; repeatable.",
            valueName: "name=file"))
    var layers: [String] = []

    /// Comes before the rule is applied, which it gives another default.
    func apply(to request: inout MosaicRequest) throws {
        request.months = try months.map { try MonthSet($0) } ?? request.months
        request.condition = condition ?? request.condition
        if step != nil, request.step == nil, request.select == .first { request.select = .median }
        request.step = step ?? request.step
        request.fill = try fill.map { try FillRule($0) } ?? request.fill
        guard !layers.isEmpty else { return }
        request.layers = try layers.reduce(into: [:]) { all, text in
            guard text.contains("=") else {
                throw RequestError(
                    "--layer \(RequestError.quoted(text)) has no name; write NAME=FILE, such as "
                        + "cover=cover.tif"
                )
            }
            let layer = try ArgumentText.expression(text)
            guard all.updateValue(HomeFolder.path(layer.formula), forKey: layer.name) == nil else {
                throw RequestError("--layer \(RequestError.quoted(layer.name)) is given twice; remove one")
            }
        }
    }
}
