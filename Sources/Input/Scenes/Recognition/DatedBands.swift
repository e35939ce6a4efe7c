import Basics
import Formats
import Products
import Requests

/// A time step of a data cube links a date to the raster band that stores it.
struct CubeStep: Equatable {
    /// The date is nil if the file only numbers its steps.
    var date: SceneDate?
    /// The band's number in the file.
    var number: Int
    /// See `SceneDraft.Source.interval`.
    var interval: Double?
}

/// Recognises a multi-band raster whose bands are time series of a few variables (Cubes.md).
struct DatedBands {
    /// Each variable's name without the date, and its time steps, in file order.
    private(set) var series: [(label: String, steps: [CubeStep])] = []
    /// A phrase for messages that says where the dates came from.
    let evidence: String
    private(set) var warning: String?

    private typealias DatedLabels = [(label: String, date: SceneDate?)]

    /// Returns nil if the bands do not form a time series.
    ///
    /// - Parameters:
    ///   - period: the period of the raster's STAC item.
    ///   - product: its bands each get one series, whichever of their names the file uses.
    ///   - identifiers: the names in the job's formulas.
    init?(
        _ info: RasterInfo, within period: SceneDate? = nil, of product: Product = .plain,
        identifiers: Set<String> = []
    ) {
        guard info.variable == nil, info.bands.count > 1 || info.driver == "GRIB" else { return nil }
        let labels = info.bands.map { $0.description ?? "" }
        let parts: DatedLabels
        let grib = GribBands(info)
        warning = grib?.warning
        if let found = grib?.fields ?? Self.datesFromTags(info) {
            parts = found
            evidence = "their metadata"
        } else if let found = Self.datesFromLabels(labels) ?? Self.numberedRepeats(labels) {
            let names = identifiers.map(NameWords.init) + product.bands.flatMap(\.names)
            let separatesSatellites = names.contains { $0.words.contains(where: NameWords.isSatellite) }
            parts = Self.joiningNames(
                separatesSatellites ? found : Self.withoutSatellites(found), of: product, but: identifiers)
            evidence = "their names"
        } else if let (start, days) = Self.days(of: info, period), Set(labels).count == 1 {
            (parts, evidence) = (
                labels.indices.map { ("", SceneDate(start.start + 86_400 * Double($0), start.origin)) },
                "the number of days in its period"
            )
            if days > labels.count {
                warning =
                    "it has bands for \(labels.count) of \(days) days, but does not say which "
                    + "days; assuming the earliest ones"
            }
        } else {
            return nil
        }
        var indexByLabel: [String: Int] = [:]
        for (number, part) in zip(1..., parts) where grib?.skipped.contains(number) != true {
            let index = indexByLabel[part.label] ?? series.count
            if indexByLabel.updateValue(index, forKey: part.label) == nil { series.append((part.label, [])) }
            let interval = info.bands[number - 1].tags["grib_interval"].flatMap(Double.init)
            series[index].steps.append(CubeStep(date: part.date, number: number, interval: interval))
        }
        guard series.count < labels.count || info.driver == "GRIB" else { return nil }
    }

    /// Returns the steps of the series that starts at this band number.
    func steps(from number: Int) -> [CubeStep]? { series.first { $0.steps[0].number == number }?.steps }

    /// Warns if series that the job does not read have mostly other dates, as if they were parts of one
    /// series.
    func warning(reading numbers: [Int]) -> String? {
        let read = Set(numbers.flatMap { steps(from: $0) ?? [] }.map(\.date))
        let others = series.filter {
            2 * read.intersection($0.steps.map(\.date)).count <= min(read.count, $0.steps.count)
        }
        guard !read.isEmpty, !others.isEmpty else { return nil }
        let count = Set(others.flatMap(\.steps).map(\.date)).subtracting(read).count
        return "\(count) of \(count + read.count) dates are not used, because their bands have other names: "
            + others.prefix(5).map { NameWords($0.label).identifier }.joined(separator: ", ")
    }

    private static func withoutSatellites(_ parts: DatedLabels) -> DatedLabels {
        parts.map { label, date in
            let words = NameWords(label).words
            guard words.contains(where: NameWords.isSatellite) else { return (label, date) }
            return (words.filter { !NameWords.isSatellite($0) }.joined(separator: "_"), date)
        }
    }

    /// Replaces each label by the first one that differs from it only in the name for a band or mask of the
    /// product. A longer label that a formula uses, such as `ndvi_aqua`, keeps its own series.
    private static func joiningNames(_ parts: DatedLabels, of product: Product, but identifiers: Set<String>)
        -> DatedLabels
    {
        let aliases = (product.bands.map(\.names) + product.masks.map(\.names)).filter { $0.count > 1 }
        guard !aliases.isEmpty else { return parts }
        let dates = Dictionary(grouping: parts, by: \.label).mapValues { Set($0.map(\.date)) }
        var firstLabels: [[String]: String] = [:]
        return parts.map { label, date in
            let name = NameWords(label)
            guard let (names, range) = name.longest(of: aliases, { $0 }),
                !identifiers.contains(name.identifier) || product[name.identifier] != nil
            else { return (label, date) }
            var bytes = Array(label.utf8)
            bytes.replaceSubrange(range, with: names[0].identifier.utf8)
            let key = NameWords(String(decoding: bytes, as: UTF8.self)).words
            let first = firstLabels[key] ?? label
            firstLabels[key] = first
            // The names in a built-in profile are spellings, so two of them for one date are copies.
            return (product.isBuiltIn && dates[first]?.contains(date) == true ? label : first, date)
        }
    }

    /// Reads the band dates from metadata tags: MODIS's list of days, or the NetCDF time axis that
    /// gdal_translate preserves.
    private static func datesFromTags(_ info: RasterInfo) -> DatedLabels? {
        let listed = (info.tags["dates"] ?? info.tags["daysofyear"] ?? "").split { ", ".contains($0) }
        if listed.count == info.bands.count {
            return parseAll(listed) { Timestamp.seconds(String($0)).map { ("", SceneDate($0, .file)) } }
        }
        let values = info.bands.compactMap { $0.tags["netcdf_dim_time"].flatMap(Double.init) }
        let axis = CubeVariable.Axis(
            name: "time", units: info.tags["time#units"], calendar: info.tags["time#calendar"], values: values
        )
        guard Set(values).count == info.bands.count else { return nil }
        return TimeAxis.dates(of: axis)?.map { (info.bands[0].tags["netcdf_varname"] ?? "", $0) }
    }

    /// Parses labels such as `2020_01_17_NDVI`, `ndvi.2020.01` and Earth Engine's Sentinel-2 and Landsat ids.
    private static func datesFromLabels(_ labels: [String]) -> DatedLabels? {
        let parts = parseAll(labels) { label in
            let bare = label.replacing(
                compiled(/^(?:[12]_)*L[CETO]0[4-9]_[0-9]{6}_|_[0-9]{8}T[0-9]{6}_T[0-9]{2}[A-Z]{3}/), with: "")
            return NamedDate.split(bare).map {
                ($0.rest.replacing(compiled(/^(?:[12]_)+|^x$/), with: ""), $0.date)
            }
        }
        return Set((parts ?? []).map(\.date)).count > 1 ? parts : nil
    }

    /// Earth Engine counts repeated names: `B4`, `B4_1`, `B4_2`, or `0_B4`, `1_B4`.
    private static func numberedRepeats(_ labels: [String]) -> DatedLabels? {
        var seen: [String: Int] = [:]
        let parts = parseAll(labels) { label in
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

    /// Returns the period of an item with one band per day, or of a MODIS fire product, which may lack days.
    private static func days(of info: RasterInfo, _ period: SceneDate?) -> (SceneDate, Int)? {
        let days = period.flatMap { span in span.end.map { Int((($0 - span.start) / 86_400).rounded(.up)) } }
        if let period, days == info.bands.count { return (period, info.bands.count) }
        guard let name = info.file.address.firstMatch(of: compiled(/M[OY]D14A1\.A[0-9]{7}/)),
            info.bands.count <= 8
        else { return nil }
        return NamedDate.of([name.output + ".hdf"]).map { ($0, days ?? 8) }
    }

    private static func parseAll<Band>(_ bands: [Band], _ part: (Band) -> (String, SceneDate?)?)
        -> DatedLabels?
    {
        var parts: DatedLabels = []
        for band in bands {
            guard let parsed = part(band) else { return nil }
            parts.append(parsed)
        }
        return parts
    }
}
