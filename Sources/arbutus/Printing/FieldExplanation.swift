import Basics
import Formats
import Plans
import Render
import Requests

/// The report of `arbutus explain --field`. It lists the pixels behind one row of zonal statistics, which
/// covers one field (a polygon or point) in one period.
struct FieldExplanation: Codable {
    var field: String
    /// The first and last date of the row's period.
    var from: String
    var to: String
    var crs: String
    /// The statistics of the whole area that the expressions use.
    var areaStatistics: [AreaReport]?
    var indices: [String]
    /// The scene ids, to which pixels refer by index.
    var scenes: [String]
    var pixels: [FieldPixel]

    /// The text output lists at most this many pixels. JSON has them all.
    private static let maxListed = 40

    /// - Parameters:
    ///   - name: the field's name in the table.
    ///   - period: a date, month or year; may be nil if the table has only one period.
    /// - Throws: `RequestError` when there is no such field or period.
    init(
        _ plan: MosaicPlan, from sources: any SourceOpener, field name: String, period: String?
    ) throws {
        guard case .tables(let tables, _) = plan.result else {
            throw RequestError("--field names a polygon or point for zonal statistics; add `fields=FILE`")
        }
        guard let field = tables.fields.names.firstIndex(of: name) else {
            throw RequestError(
                "there is no field \(RequestError.quoted(name)); the first ones are "
                    + tables.fields.names.prefix(5).map { RequestError.quoted($0) }.joined(separator: ", "))
        }
        let periods = plan.periods.map(\.name)
        let hasSinglePeriod = periods.count < 2 && period == nil
        guard let number = hasSinglePeriod ? 0 : periods.firstIndex(of: period ?? "")
        else {
            throw RequestError(
                (period.map { "there is no period \(RequestError.quoted($0))" } ?? "choose a row")
                    + ": --period takes \(periods.prefix(12).joined(separator: ", "))"
                    + (periods.count > 12 ? " and \(periods.count - 12) more" : ""))
        }
        self.field = name
        (from, to) = plan.days(ofMosaic: number)
        crs = plan.taskGrids[plan.zoneAndIndexOfFields(ofMosaic: number)[field]?.zone ?? 0].crs.name
        indices = plan.layers.map(\.name)
        scenes = plan.scenes.map(\.id)
        pixels = try FieldProbe.pixels(of: field, ofMosaic: number, in: plan, from: sources)
    }

    /// The explanation as tables.
    var text: String {
        let area = pixels.reduce(0) { $0 + $1.share }
        var lines = [
            "field \(Terminal.printable(field)), \(from)\(to == from ? "" : " to \(to)"): \(pixels.count) "
                + "pixel\(pixels.count == 1 ? "" : "s"), area inside the field: \(Self.formatted(area)) px"
        ]
        guard !pixels.isEmpty else { return lines[0] + "; it is outside all scenes, or has no polygon" }
        lines.append(originTable)
        var table = Table([.right, .right, .right] + indices.map { _ in .right } + [.left])
        table.add(["column", "row", "inside"] + indices + ["scene"])
        for pixel in pixels.prefix(Self.maxListed) {
            let scene = pixel.verdicts.compactMap(\.scene).first.map { scenes[$0] }
            table.add(
                ["\(pixel.column)", "\(pixel.row)", Self.formatted(pixel.share)]
                    + pixel.verdicts.map { $0.value.map { "\(Float($0))" } ?? $0.reason } + [scene ?? "–"])
        }
        lines.append(table.text)
        if pixels.count > Self.maxListed {
            lines.append("and \(pixels.count - Self.maxListed) more pixels; --json lists all")
        }
        return lines.joined(separator: "\n")
    }

    /// A table of the pixel count and mean value for each source scene or reason for nodata.
    private var originTable: String {
        var table = Table([.left, .left, .right, .right])
        table.add(["index", "from", "pixels", "mean"])
        for index in indices.indices {
            var sums: [String: (weight: Double, sum: Double, hasValue: Bool)] = [:]
            for pixel in pixels {
                let verdict = pixel.verdicts[index]
                let origin =
                    verdict.scene.map { scenes[$0] } ?? (verdict.value == nil ? verdict.reason : "all scenes")
                var sum = sums[origin] ?? (0, 0, verdict.value != nil)
                sum.weight += pixel.share
                sum.sum += pixel.share * (verdict.value ?? 0)
                sums[origin] = sum
            }
            for (origin, sum) in sums.sorted(by: { $0.key < $1.key }) {
                table.add([
                    indices[index], origin, Self.formatted(sum.weight),
                    sum.hasValue ? "\(Float(sum.sum / sum.weight))" : "–",
                ])
            }
        }
        return table.text
    }

    private static func formatted(_ share: Double) -> String { "\((share * 1000).rounded() / 1000)" }
}
