import Basics
import Formats
import Plans
import Projection
import Render
import Requests

/// The report of `arbutus explain` for one pixel: the values that each scene has there, and the value that
/// the mosaic gets.
struct Explanation: Codable {
    var longitude: Double
    var latitude: Double
    /// The pixel's position in the mosaic, counted from 0 at the upper left.
    var column: Int
    var row: Int
    var crs: String
    /// The pixel's centre in the mosaic's CRS.
    var x: Double
    var y: Double
    var select: SelectionRule
    var indices: [String]
    /// With `--each`, the names of the mosaics, one per index and period.
    var mosaics: [String]?
    var scenes: [ExplainedScene]
    /// The pixel's final value for each index, or for each of `mosaics`.
    var decision: [PixelVerdict]
    /// The per-scene inputs of temporal expressions. If set, `scenes` has their values instead of the
    /// indices.
    var inputs: [String]?
    /// The statistics that the expressions use. With `--each`, they are repeated for each period.
    var statistics: [Statistic]?
    /// The statistics of the whole area that the expressions use.
    var areaStatistics: [AreaReport]?
    /// The expression given with `--where`.
    var condition: String?
    /// Whether `--clip` leaves the pixel out.
    var isClipped: Bool

    /// The value of one temporal statistic within an expression.
    struct Statistic: Codable {
        /// The statistic's source text, such as `median(ndvi)`.
        var text: String
        var period: String?
        var verdict: PixelVerdict
    }

    /// The values of one scene at the pixel.
    struct ExplainedScene: Codable {
        var id: String
        /// The acquisition date, such as `2024-07-03`.
        var date: String?
        var finding: SceneFinding
        var radiometry: [String: Radiometry]
        /// Each distinct radiometric offset, with the reason why it applies.
        var offsets: [String]
    }

    /// - Parameter sources: opens the input files on this machine.
    /// - Throws: `RequestError` when the point lies outside the mosaic.
    init(
        _ plan: MosaicPlan, from sources: any SourceOpener = SourceLocations(), longitude: Double,
        latitude: Double
    ) throws {
        let transform = try CoordinateTransform(from: CRS("EPSG:4326"), to: plan.grid.crs)
        guard let point = transform.point(x: longitude, y: latitude, on: plan.grid),
            let pixel = plan.grid.pixel(at: point)
        else {
            throw RequestError(
                "--at \(longitude) \(latitude) is outside the mosaic, which has \(plan.grid.columns) × "
                    + "\(plan.grid.rows) pixels in \(plan.grid.crs.title); to see its extent, run arbutus "
                    + "plan")
        }
        let probe = try PixelProbe(plan: plan, sources: sources)
        let centre = plan.grid.bounds(of: pixel).centre
        self.longitude = longitude
        self.latitude = latitude
        column = pixel.x
        row = pixel.y
        x = centre.x
        y = centre.y
        crs = plan.grid.crs.name
        select = plan.rules.select
        areaStatistics = plan.rules.areaValues == nil ? nil : AreaReport.all(of: plan)
        condition = plan.rules.condition?.text
        indices = plan.layers.map(\.name)
        mosaics =
            plan.isSeries
            ? plan.periods.flatMap { period in plan.layers.map { $0.during(period).name } } : nil
        let observed = plan.withSceneInputsAsOutputs(allInputs: true)
        inputs = plan.hasTimeFormulas ? observed.layers.map(\.name) : nil
        statistics = try plan.statistics.map { try Self.statistics(of: $0, at: pixel, from: sources) }
        let sceneProbe = plan.hasTimeFormulas ? try PixelProbe(plan: observed, sources: sources) : probe
        scenes = try sceneProbe.findings(column: column, row: row).map { finding in
            let scene = plan.scenes[finding.scene]
            let used = Set(plan.usedBands)
            return ExplainedScene(
                id: scene.id, date: scene.acquired.map(Timestamp.day), finding: finding,
                radiometry: scene.bands.filter { used.contains($0.key) }.mapValues(\.radiometry),
                offsets: scene.radiometries(of: plan.usedBands).map { radiometry, reason in
                    "offset \(Self.formatted(radiometry.offset)): \(reason)"
                })
        }
        if plan.hasTimeFormulas {
            scenes.sort { ($0.date ?? "", $0.finding.scene) < ($1.date ?? "", $1.finding.scene) }
        }
        decision = (0..<plan.mosaicCount).flatMap {
            probe.verdicts(column: pixel.x, row: pixel.y, ofMosaic: $0)
        }
        let isCovered = scenes.contains {
            $0.finding.verdicts.contains { $0.reason != "\(Reason.outside)" }
        }
        isClipped =
            plan.rules.clip != nil && isCovered && decision.allSatisfy { $0.reason == "\(Reason.outside)" }
    }

    private static func statistics(
        of plan: MosaicPlan, at pixel: PixelWindow, from sources: any SourceOpener
    ) throws -> [Statistic] {
        let probe = try PixelProbe(plan: plan, sources: sources)
        return (0..<plan.mosaicCount).flatMap { mosaic in
            zip(plan.layers, probe.verdicts(column: pixel.x, row: pixel.y, ofMosaic: mosaic)).map {
                Statistic(text: $0.name, period: plan.period(ofMosaic: mosaic)?.name, verdict: $1)
            }
        }
    }

    /// The explanation as tables and sentences.
    var text: String {
        var lines = [
            "pixel \(column),\(row) of the mosaic (column, row), centre \(x),\(y) in "
                + Terminal.printable(CRS(crs).title)
        ]
        lines.append(scenes.isEmpty ? "no scene covers it" : sceneTable)
        lines += scenes.compactMap { scene in
            scene.finding.failure.map { "\(scene.id) cannot be read from this machine: \($0)" }.map(
                Terminal.userMessage)
        }
        if inputs != nil, Set(scenes.map(\.offsets)).count == 1 {
            lines += scenes[0].offsets.map { "all scenes: \(Terminal.userMessage($0))" }
        } else {
            lines += scenes.flatMap { scene in
                scene.offsets.map { "\(scene.id): \(Terminal.userMessage($0))" }
            }
        }
        lines += (statistics ?? []).map { statistic in
            Terminal.printable(statistic.text) + (statistic.period.map { " in \($0)" } ?? "")
                + " = \(statistic.verdict.valueText ?? "nodata")"
        }
        lines += (areaStatistics ?? []).map(\.line)
        lines += zip(mosaics ?? indices, decision).map { "\($0): \(sentence($1))" }
        return lines.joined(separator: "\n")
    }

    private var sceneTable: String {
        let bands = Set(scenes.flatMap(\.radiometry.keys)).sorted()
        let numbers = bands.map { _ in Table.Alignment.right }
        let values = (inputs ?? indices).map { _ in Table.Alignment.right }
        let headings = inputs == nil ? ["scene"] : ["date", "scene"]
        var table = Table(headings.map { _ in Table.Alignment.left } + numbers + [.left] + values)
        table.add(headings + bands.map { "\($0) DN" } + ["SCL"] + (inputs ?? indices))
        for scene in scenes {
            let finding = scene.finding
            let cells = bands.map { band in
                guard let number = finding.numbers[band] else { return "–" }
                let offset = scene.radiometry[band]?.offset ?? 0
                return Self.formatted(number) + (offset == 0 ? "" : offset < 0 ? " − " : " + ")
                    + (offset == 0 ? "" : Self.formatted(offset.magnitude))
            }
            let verdicts = finding.verdicts.map { $0.valueText ?? $0.reason }
            let names: [String] = inputs == nil ? [scene.id] : [scene.date ?? "–", scene.id]
            table.add(names + cells + [finding.className ?? "–"] + verdicts)
        }
        return table.text
    }

    private func sentence(_ verdict: PixelVerdict) -> String {
        if isClipped { return "excluded by --clip" }
        guard let value = verdict.valueText else {
            let mayFailCondition = condition != nil && verdict.reason == "\(Reason.masked)"
            return "nodata: \(Self.reasonTexts[verdict.reason] ?? verdict.reason)"
                + (mayFailCondition ? ", or by --where" : "")
        }
        guard inputs == nil || verdict.scene != nil else { return value }
        let origin = verdict.scene.flatMap { number in scenes.first { $0.finding.scene == number }?.id }
        return "\(value), " + (origin.map { "from \(Terminal.printable($0)) " } ?? "") + "by --select "
            + select.rawValue
    }

    /// The text that explains each reason for a missing value.
    private static let reasonTexts = [
        "\(Reason.outside)": "no scene covers the pixel", "\(Reason.nodata)": "the scenes have nodata there",
        "\(Reason.masked)": "masked by the scene classification (--mask)",
        "\(Reason.undefined)":
            "the formula is undefined there (division by 0, an infinite result, or only one valid band)",
        "\(Reason.readFailed)": "a scene that could provide the value cannot be read",
    ]

    private static func formatted(_ number: Double) -> String {
        number == number.rounded() && number.magnitude < 1e15 ? "\(Int(number))" : "\(number)"
    }
}

extension PixelVerdict {
    /// The value or the RGB triple as text, or nil for nodata.
    fileprivate var valueText: String? {
        (value.map { [$0] } ?? reflectances).map { values in
            values.map { "\(Float($0))" }.joined(separator: " ")
        }
    }
}

extension AreaReport {
    /// The statistic and its value as one line of text.
    var line: String {
        Terminal.printable(text) + (period.map { " in \($0)" } ?? "") + " = "
            + (value.map { Int(exactly: $0)?.description ?? "\(Float($0))" } ?? "nodata")
            + (error.flatMap { $0 > 0 ? " (within \($0.brief))" : nil } ?? "")
    }
}
