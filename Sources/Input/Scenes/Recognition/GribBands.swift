import Basics
import Formats
import Products
import Requests

/// Names the fields of a GRIB file, so that each name has at most one field at any time.
///
/// Levels and ensemble members get a suffix, as in `tp_member3`. Other fields with the same name and time
/// become `tp_2`, `tp_3` and so on, with a warning. Parameters that GDAL calls `unknown` are told apart by
/// their discipline, category and number, as in `unknown_1_0_7`.
struct GribBands {
    private(set) var fields: [(label: String, date: SceneDate?)] = []
    /// The band numbers of the fields that cannot be read.
    private(set) var skipped: Set<Int> = []
    private(set) var warning: String?

    /// Returns nil for a raster whose bands are not GRIB fields.
    init?(_ info: RasterInfo) {
        var all = info.bands.map(\.tags)
        // GDAL calls all parameters of some templates `unknown`.
        if Set(all.compactMap { $0["grib_parameter"] }).count > 1 {
            for (index, tags) in all.enumerated() {
                all[index]["grib_element"]? += tags["grib_parameter"].map { "_\($0)" } ?? ""
            }
        }
        let elements = Dictionary(grouping: all) { $0["grib_element"] }
        func differ(in tag: String) -> Set<String?> {
            Set(elements.filter { Set($1.map { $0[tag] }).count > 1 }.keys)
        }
        let (withLevels, withMembers) = (differ(in: "grib_short_name"), differ(in: "grib_member"))
        var counts = [String: [Double: Int]]()
        var repeated = Set<String>()
        var onOtherGrid = Set<String>()
        for (number, tags) in zip(1..., all) {
            let time = tags["grib_valid_time"]?.split(separator: " ").first.flatMap { Double($0) }
            guard let name = tags["grib_element"],
                time.map(TimeAxis.possible.contains) ?? (tags["grib_undated"] != nil)
            else { return nil }
            var label = withLevels.contains(name) ? "\(name)_\(tags["grib_short_name"] ?? "")" : name
            if withMembers.contains(name), let member = tags["grib_member"] { label += "_member\(member)" }
            if tags["grib_other_grid"] != nil {
                skipped.insert(number)
                onOtherGrid.insert(name)
            } else if let time {
                counts[label, default: [:]][time, default: 0] += 1
                if let count = counts[label]?[time], count > 1 {
                    repeated.insert(name)
                    label += "_\(count)"
                }
            }
            fields.append((label, time.map { SceneDate($0, .file) }))
        }
        func list(_ names: Set<String>) -> String { names.sorted().joined(separator: ", ").onOneLine }
        var sentences: [String] = []
        if !repeated.isEmpty {
            sentences.append(
                "several fields of \(list(repeated)) have the same time and level, as in forecasts or "
                    + "ensembles; each additional field becomes a separate band, with _2, _3, … after "
                    + "the name")
        }
        if let header = all.lazy.compactMap({ $0["grib_undated"] }).first {
            let undated = Set(all.filter { $0["grib_undated"] != nil }.compactMap { $0["grib_element"] })
            sentences.append(
                "the time of \(list(undated)) cannot be read (GRIB \(header)), so these fields have no "
                    + "date; to use their dates, convert the file to NetCDF")
        }
        if !onOtherGrid.isEmpty {
            sentences.append(
                "ignoring \(skipped.count) of its fields (\(list(onOtherGrid))), which are not on the "
                    + "grid of the first field; copy them to a separate file with grib_copy")
        }
        warning = sentences.isEmpty ? nil : sentences.joined(separator: "; ")
    }
}
