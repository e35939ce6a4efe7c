import Mosaic
import Raster

/// What is known about one pixel of a mosaic.
struct Explanation: Codable {
    var longitude: Double
    var latitude: Double
    /// Of the mosaic, from 0 at its upper left.
    var column: Int
    var row: Int
    var crs: String
    /// The pixel's centre in the mosaic's CRS.
    var x: Double
    var y: Double
    var select: SelectionRule
    var indices: [String]
    /// Under `--each`: what `decision` is about, an index and period each.
    var mosaics: [String]?
    var scenes: [SceneAccount]
    /// For each index, or for each of `mosaics`.
    var decision: [PixelVerdict]
    /// Of formulas over time: what the verdicts of `scenes` are about, in place of `indices`.
    var inputs: [String]?
    /// The statistics that expressions name; under `--each`, for each period.
    var statistics: [Statistic]?
    /// That of `--where`.
    var condition: String?
    /// Whether `--clip` leaves the pixel out.
    var isClipped: Bool

    /// A part of an expression.
    struct Statistic: Codable {
        /// As it is written.
        var text: String
        var period: String?
        var verdict: PixelVerdict
    }

    /// What one scene says.
    struct SceneAccount: Codable {
        var id: String
        /// `2024-07-03`.
        var date: String?
        var finding: SceneFinding
        var radiometry: [String: Radiometry]
        /// Why it has these offsets, each once.
        var offsets: [String]
    }

    /// - Parameter sources: says how files are read here.
    /// - Throws: `RequestError` when the point lies outside the mosaic.
    init(
        _ plan: MosaicPlan, from sources: any SourceOpener = SourceLocations(), longitude: Double,
        latitude: Double
    ) throws {
        let transform = try CoordinateTransform(from: CRS("EPSG:4326"), to: plan.grid.crs)
        guard let point = transform.place(x: longitude, y: latitude, on: plan.grid),
            let pixel = plan.grid.pixel(at: point)
        else {
            throw RequestError(
                "--at \(longitude) \(latitude) is outside the mosaic, which has "
                    + "\(plan.grid.columns) × \(plan.grid.rows) pixels in \(plan.grid.crs.title); see its "
                    + "extent with arbutus plan")
        }
        let probe = try PixelProbe(plan: plan, sources: sources)
        let centre = plan.grid.bounds(of: pixel).centre
        self.longitude = longitude
        self.latitude = latitude
        (column, row, x, y) = (pixel.x, pixel.y, centre.x, centre.y)
        crs = plan.grid.crs.name
        (select, condition) = (plan.rules.select, plan.rules.condition?.text)
        indices = plan.indices.map(\.name)
        mosaics = plan.periods.map { periods in
            periods.flatMap { period in plan.indices.map { $0.during(period).name } }
        }
        let observed = plan.observed(allInputs: true)
        inputs = plan.hasTimeFormulas ? observed.indices.map(\.name) : nil
        statistics = try plan.statistics.map { try Self.statistics(of: $0, at: pixel, from: sources) }
        let ofScenes = plan.hasTimeFormulas ? try PixelProbe(plan: observed, sources: sources) : probe
        scenes = try ofScenes.findings(column: column, row: row).map { finding in
            let scene = plan.scenes[finding.scene]
            let used = Set(plan.usedBands)
            return SceneAccount(
                id: scene.id, date: scene.acquired.map(Timestamp.day), finding: finding,
                radiometry: scene.bands.filter { used.contains($0.key) }.mapValues(\.radiometry),
                offsets: scene.radiometries(of: plan.usedBands).map { radiometry, reason in
                    "offset \(Self.shown(radiometry.offset)): \(reason)"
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
            zip(plan.indices, probe.verdicts(column: pixel.x, row: pixel.y, ofMosaic: mosaic)).map {
                Statistic(text: $0.name, period: plan.periods?[mosaic].name, verdict: $1)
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
        lines += scenes.compactMap { account in
            account.finding.failure.map { "\(account.id) cannot be read from this machine: \($0)" }.map(
                Terminal.sentence)
        }
        if inputs != nil, Set(scenes.map(\.offsets)).count == 1 {
            lines += scenes[0].offsets.map { "all scenes: \(Terminal.sentence($0))" }
        } else {
            lines += scenes.flatMap { account in
                account.offsets.map { "\(account.id): \(Terminal.sentence($0))" }
            }
        }
        lines += (statistics ?? []).map { part in
            Terminal.printable(part.text) + (part.period.map { " in \($0)" } ?? "")
                + " = \(part.verdict.shown ?? "no value")"
        }
        lines += zip(mosaics ?? indices, decision).map { "\($0): \(sentence($1))" }
        return lines.joined(separator: "\n")
    }

    private var sceneTable: String {
        let bands = Set(scenes.flatMap(\.radiometry.keys)).sorted()
        let numbers = bands.map { _ in Table.Side.right }
        let values = (inputs ?? indices).map { _ in Table.Side.right }
        let heads = inputs == nil ? ["scene"] : ["date", "scene"]
        var table = Table(heads.map { _ in Table.Side.left } + numbers + [.left] + values)
        table.add(heads + bands.map { "\($0) DN" } + ["SCL"] + (inputs ?? indices))
        for account in scenes {
            let finding = account.finding
            let cells = bands.map { band in
                guard let number = finding.numbers[band] else { return "–" }
                let offset = account.radiometry[band]?.offset ?? 0
                return Self.shown(number) + (offset == 0 ? "" : offset < 0 ? " − " : " + ")
                    + (offset == 0 ? "" : Self.shown(offset.magnitude))
            }
            let verdicts = finding.verdicts.map { $0.shown ?? $0.reason }
            let names: [String] = inputs == nil ? [account.id] : [account.date ?? "–", account.id]
            table.add(names + cells + [finding.className ?? "–"] + verdicts)
        }
        return table.text
    }

    private func sentence(_ verdict: PixelVerdict) -> String {
        if isClipped { return "excluded by --clip" }
        guard let value = verdict.shown else {
            let isHidden = condition != nil && verdict.reason == "\(Reason.masked)"
            return "no value: \(Self.words[verdict.reason] ?? verdict.reason)"
                + (isHidden ? ", or by --where" : "")
        }
        guard inputs == nil || verdict.scene != nil else { return value }
        let origin = verdict.scene.flatMap { number in scenes.first { $0.finding.scene == number }?.id }
        return "\(value), " + (origin.map { "from \(Terminal.printable($0)) " } ?? "") + "by --select "
            + select.rawValue
    }

    /// What a reason means to a reader.
    private static let words = [
        "\(Reason.outside)": "no scene covers the pixel", "\(Reason.nodata)": "the scenes have no data there",
        "\(Reason.masked)": "masked by the scene classification (--mask)",
        "\(Reason.undefined)":
            "the formula has no value there (division by 0, an infinite result, or only one valid band)",
        "\(Reason.readFailed)": "a scene that could provide the value cannot be read",
    ]

    private static func shown(_ number: Double) -> String {
        number == number.rounded() && number.magnitude < 1e15 ? "\(Int(number))" : "\(number)"
    }
}

extension PixelVerdict {
    /// The value, or red, green and blue; nil without one.
    fileprivate var shown: String? {
        (value.map { [$0] } ?? reflectances).map { values in
            values.map { "\(Float($0))" }.joined(separator: " ")
        }
    }
}
