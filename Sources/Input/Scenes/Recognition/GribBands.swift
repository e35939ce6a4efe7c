import Basics
import Formats
import Products
import Requests

/// Names the fields of a GRIB file, so that each name has at most one field at any time.
struct GribBands {
    private(set) var fields: [(label: String, date: SceneDate?)] = []
    /// The band numbers of the fields that cannot be read.
    private(set) var skipped: Set<Int> = []
    private(set) var warning: String?

    /// Returns nil for a raster whose bands are not GRIB fields.
    init?(_ info: RasterInfo) {
        let all = info.bands.map(\.tags)
        let elements = Dictionary(grouping: all) { $0["grib_element"] }
        func differ(in tag: String) -> Set<String?> {
            Set(elements.filter { Set($1.map { $0[tag] }).count > 1 }.keys)
        }
        let (withLevels, withMembers) = (differ(in: "grib_short_name"), differ(in: "grib_member"))
        var counts = [String: [Double: Int]]()
        var repeated = Set<String>()
        var onOtherGrid = Set<String>()
        for (number, tags) in zip(1..., all) {
            guard let name = tags["grib_element"],
                let time = tags["grib_valid_time"]?.split(separator: " ").first.flatMap({ Double($0) }),
                TimeAxis.possible.contains(time)
            else { return nil }
            var label = withLevels.contains(name) ? "\(name)_\(tags["grib_short_name"] ?? "")" : name
            if withMembers.contains(name), let member = tags["grib_member"] { label += "_member\(member)" }
            if tags["grib_other_grid"] != nil {
                skipped.insert(number)
                onOtherGrid.insert(name)
            } else {
                counts[label, default: [:]][time, default: 0] += 1
                if let count = counts[label]?[time], count > 1 {
                    repeated.insert(name)
                    label += "_\(count)"
                }
            }
            fields.append((label, SceneDate(time, .file)))
        }
        func list(_ names: Set<String>) -> String { names.sorted().joined(separator: ", ").onOneLine }
        var sentences: [String] = []
        if !repeated.isEmpty {
            sentences.append(
                "several fields of \(list(repeated)) have the same time and level, as in forecasts or "
                    + "ensembles; each additional field becomes a separate band, with _2, _3, … after "
                    + "the name")
        }
        if !onOtherGrid.isEmpty {
            sentences.append(
                "ignoring \(skipped.count) of its fields (\(list(onOtherGrid))), which are not on the "
                    + "grid of the first field; copy them to a separate file with grib_copy")
        }
        warning = sentences.isEmpty ? nil : sentences.joined(separator: "; ")
    }
}
