import Mosaic
import Raster

/// One date of a band in a cube.
struct CubeStep: Equatable {
    /// nil where the file only counts its steps.
    var date: SceneDate?
    /// The band's number in the file.
    var number: Int
}

/// The bands of a raster that are dates of fewer bands (Cubes.md, Stacks).
struct DatedBands {
    /// What each is called without its date, in the order of the file.
    private(set) var series: [(label: String, steps: [CubeStep])] = []
    /// What says so, as the end of a sentence.
    let evidence: String
    private(set) var warning: String?

    private typealias Parts = [(label: String, date: SceneDate?)]

    /// nil where its bands are no dates.
    ///
    /// - Parameter period: that of its item.
    init?(_ info: RasterInfo, within period: SceneDate? = nil) {
        guard info.variable == nil, info.bands.count > 1 || info.driver == "GRIB" else { return nil }
        let labels = info.bands.map { $0.description ?? "" }
        let parts: Parts
        if let found = Self.messages(info) ?? Self.tagged(info) {
            (parts, evidence) = (found, "their metadata")
        } else if let found = Self.dated(labels) ?? Self.counted(labels) {
            (parts, evidence) = (found, "their names")
        } else if let (start, days) = Self.days(of: info, period), Set(labels).count == 1 {
            (parts, evidence) = (
                labels.indices.map { ("", SceneDate(start.start + 86_400 * Double($0), start.origin)) },
                "the days of its period"
            )
            if days > labels.count {
                warning = "it has \(labels.count) of \(days) days, and does not say which; assuming the first"
            }
        } else {
            return nil
        }
        var places: [String: Int] = [:]
        for (number, part) in zip(1..., parts) {
            let place = places[part.label] ?? series.count
            if places.updateValue(place, forKey: part.label) == nil { series.append((part.label, [])) }
            series[place].steps.append(CubeStep(date: part.date, number: number))
        }
        guard series.count < labels.count || info.driver == "GRIB" else { return nil }
    }

    /// The steps of the band that begins with a number.
    func steps(from number: Int) -> [CubeStep]? { series.first { $0.steps[0].number == number }?.steps }

    /// An element of GRIB that has several levels is called with each.
    private static func messages(_ info: RasterInfo) -> Parts? {
        let tags = info.bands.map(\.tags)
        let levels = Dictionary(grouping: tags) { $0["grib_element"] }.mapValues {
            Set($0.map { $0["grib_short_name"] }).count
        }
        return all(tags) { tags in
            guard let name = tags["grib_element"],
                let time = tags["grib_valid_time"]?.split(separator: " ").first.flatMap({ Double($0) }),
                TimeAxis.possible.contains(time)
            else { return nil }
            return (
                levels[name] == 1 ? name : "\(name)_\(tags["grib_short_name"] ?? "")", SceneDate(time, .file)
            )
        }
    }

    /// MODIS lists its days, and gdal_translate keeps the axis of a NetCDF variable.
    private static func tagged(_ info: RasterInfo) -> Parts? {
        let listed = (info.tags["dates"] ?? info.tags["daysofyear"] ?? "").split { ", ".contains($0) }
        if listed.count == info.bands.count {
            return all(listed) { Timestamp.seconds(String($0)).map { ("", SceneDate($0, .file)) } }
        }
        let values = info.bands.compactMap { $0.tags["netcdf_dim_time"].flatMap(Double.init) }
        let axis = CubeVariable.Axis(
            name: "time", units: info.tags["time#units"], calendar: info.tags["time#calendar"], values: values
        )
        guard Set(values).count == info.bands.count else { return nil }
        return TimeAxis.dates(of: axis)?.map { (info.bands[0].tags["netcdf_varname"] ?? "", $0) }
    }

    /// `2020_01_17_NDVI`, `ndvi.2020.01`, and what Earth Engine makes of the ids of Sentinel-2 and Landsat.
    private static func dated(_ labels: [String]) -> Parts? {
        let parts = all(labels) { label in
            let bare = label.replacing(
                compiled(/^(?:[12]_)*L[CETO]0[4-9]_[0-9]{6}_|_[0-9]{8}T[0-9]{6}_T[0-9]{2}[A-Z]{3}/), with: "")
            return NamedDate.split(bare).map {
                ($0.rest.replacing(compiled(/^(?:[12]_)+|^x$/), with: ""), $0.date)
            }
        }
        return Set((parts ?? []).map(\.date)).count > 1 ? parts : nil
    }

    /// Earth Engine counts repeated names: `B4`, `B4_1`, `B4_2`, or `0_B4`, `1_B4`.
    private static func counted(_ labels: [String]) -> Parts? {
        var seen: [String: Int] = [:]
        let parts = all(labels) { label in
            var name = label
            if let found = label.wholeMatch(of: compiled(/(.+)_([0-9]+)/)), let count = seen[String(found.1)],
                "\(count)" == found.2
            {
                name = String(found.1)
            } else if let found = label.wholeMatch(of: compiled(/([0-9]+)_([A-Za-z].*)/)),
                "\(seen[String(found.2)] ?? 0)" == found.1
            {
                name = String(found.2)
            } else if seen[label] != nil {
                return nil
            }
            seen[name, default: 0] += 1
            return (name, nil)
        }
        return 2 * seen.values.count { $0 > 1 } > seen.count ? parts : nil
    }

    /// The period of an item with a band for each day, and that of MODIS's fires, which may lack some.
    private static func days(of info: RasterInfo, _ period: SceneDate?) -> (SceneDate, Int)? {
        let days = period.flatMap { own in own.end.map { Int((($0 - own.start) / 86_400).rounded(.up)) } }
        if let period, days == info.bands.count { return (period, info.bands.count) }
        guard let name = info.file.address.firstMatch(of: compiled(/M[OY]D14A1\.A[0-9]{7}/)),
            info.bands.count <= 8
        else { return nil }
        return NamedDate.of([name.output + ".hdf"]).map { ($0, days ?? 8) }
    }

    private static func all<Band>(_ bands: [Band], _ part: (Band) -> (String, SceneDate?)?) -> Parts? {
        var parts: Parts = []
        for band in bands {
            guard let own = part(band) else { return nil }
            parts.append(own)
        }
        return parts
    }
}
