import Basics
import Files
import Products
import Requests

/// The rasters of an earlier job, in an output folder or at `job:ID`. Its `mosaic.json` gives the name, the
/// period, the unit and the classes of each. A draft is a scene as known from names and metadata.
struct ResultScenes {
    /// One output in one period.
    struct Raster {
        /// The name of the file without its extension.
        let name: String
        let output: String
        let period: String?
        let date: SceneDate?
        /// Whether it is part of a series but has no time of its own, as the mean of all Julys.
        let isTimeless: Bool
        /// There are three for a colour image.
        let bands: [(name: String, source: SceneDraft.Source)]

        /// The month from 1 to 12, in a `month-of-year` series.
        var month: Int? { period.flatMap { $0.hasPrefix("month-") ? Int($0.suffix(2)) : nil } }
    }

    private static let timelessWarning =
        "the raster combines several years or periods, and counts for the date of its first scene; to "
        + "compare "
        + "it with other dates, pass it to `layers`"

    private let folder: String
    private(set) var rasters: [Raster]
    /// Whether the address names one raster, rather than a job or an output.
    private var isOneRasterNamed = false
    /// Is set for the folder of a partial job. A job's address has to accept the gaps instead.
    private let gapWarning: String?

    /// Returns nil if this is not an output folder.
    ///
    /// - Throws: `SceneError` or `RasterError` when its `mosaic.json` cannot be read.
    init?(in folder: String, _ files: SceneFiles) throws {
        let path = SourceAddress.join(folder, "mosaic.json")
        guard SourceAddress.isLocal(path) || SourceAddress.isListable(path) && files.isFolder(folder),
            Location(path).fileSystem == .job || files.isFile(path),
            let item = ResultItem(try files.json(path)), item.isFromArbutus
        else { return nil }
        try files.refuseOverview(in: folder)
        self.folder = folder
        gapWarning =
            item.hasGaps && ResultAddress(folder) == nil
            ? "\(folder.onOneLine) is a partial result, whose gaps count as nodata; run its job again" : nil
        let mosaics = Dictionary(grouping: item.mosaics ?? [], by: \.href)
        rasters = item.assets.sorted { $0.key < $1.key }.compactMap { key, asset in
            guard asset.isRaster, let bands = asset.bands, !bands.isEmpty else { return nil }
            let mosaic = mosaics[asset.href]?.first
            let file = SourceAddress.name(of: asset.href)
            let (start, end) = mosaic.map { ($0.start, $0.end) } ?? (item.start, item.end)
            let isTimeless = !mosaics.isEmpty && mosaic?.period.first?.isNumber != true
            var date = SceneDate(period: mosaic?.period, from: start, to: end, .item)
            if isTimeless { date?.end = nil }
            return Raster(
                name: BandFileName.stem(file), output: mosaic?.index ?? key, period: mosaic?.period,
                date: date, isTimeless: isTimeless,
                bands: zip(bands, 1...).map { band, number in
                    var source = SceneDraft.Source(address: SourceAddress.join(folder, file))
                    source.number = number
                    source.evidence.item = BandFacts(item: [band.json])
                    source.evidence.item.isReflectance = false
                    let meaning = band.meaning
                    source.evidence.item.isClasses = meaning.kind?.isDiscrete == true ? true : nil
                    (source.evidence.item.kind, source.evidence.item.classes) = (
                        meaning.kind, meaning.classes
                    )
                    return (FormulaNames.identifier(band.name), source)
                })
        }
    }

    /// Reads the rasters that `job:ID`, `job:ID/OUTPUT`, an output folder or `FOLDER/OUTPUT` names. Returns
    /// nil for other paths.
    ///
    /// - Throws: `SceneError` if there is no such raster.
    static func at(_ path: String, _ files: SceneFiles) throws -> ResultScenes? {
        let address = ResultAddress(path)
        var member = address?.member
        var found = try ResultScenes(in: address?.folder ?? path, files)
        if found == nil, address == nil, SourceAddress.mayNameOutput(path), files.status(path) == nil {
            member = SourceAddress.name(of: path)
            found = try ResultScenes(in: SourceAddress.folder(of: path), files)
        }
        guard var result = found else { return nil }
        guard !result.rasters.isEmpty else {
            throw SceneError("\(result.folder.onOneLine) has no raster; give a job that has made a mosaic")
        }
        guard let member, !member.isEmpty else { return result }
        let choices = result.choices
        let name = BandFileName.isRaster(member) ? BandFileName.stem(member) : member
        result.rasters.removeAll { $0.output != name && $0.name != name }
        guard !result.rasters.isEmpty else {
            throw SceneError("\(result.folder) has no output \(member.quoted); it has \(choices)")
        }
        result.isOneRasterNamed = result.rasters[0].output != name
        return result
    }

    /// Whether the rasters are the months of one output.
    var isMonthly: Bool {
        !isOneRasterNamed && rasters.allSatisfy { $0.month != nil && $0.output == rasters[0].output }
    }

    /// Returns the only raster.
    ///
    /// - Parameter takesMonths: whether a `month-of-year` series would do as well.
    /// - Throws: `SceneError` with the choices if there are several.
    func single(as role: String, takesMonths: Bool = false) throws -> Raster {
        guard rasters.count > 1 else { return rasters[0] }
        let outputs = Set(rasters.map(\.output)).sorted()
        let isSeries =
            outputs.count < rasters.count && !(takesMonths && rasters.allSatisfy { $0.month != nil })
        let addresses = (isSeries || outputs.count > 12 ? ["NAME"] : outputs).map {
            SourceAddress.join(folder, $0).onOneLine
        }
        throw SceneError(
            "cannot use \(role): \(folder.onOneLine) has \(rasters.count) rasters (\(choices)); choose one "
                + "\(isSeries ? "raster" : "output"): \(addresses.joined(separator: " or "))"
                + (isSeries ? ", where NAME is one of these" : "")
                + (isSeries && takesMonths ? "; to read all dates, give \(folder.onOneLine) as a scene" : ""))
    }

    private var choices: String {
        rasters.prefix(12).map(\.name).joined(separator: ", ")
            + (rasters.count > 12 ? " and \(rasters.count - 12) more" : "")
    }

    /// Returns a partial scene for each raster. A channel of an image gives way to an output of the same
    /// name.
    func drafts(called address: String, _ files: SceneFiles) -> [SceneDraft] {
        let outputs = Set(rasters.filter { $0.bands.count == 1 }.map { $0.bands[0].name })
        return rasters.compactMap { raster in
            var draft = SceneDraft(
                address: address, files: files, about: Acquisition(id: raster.name, sensor: .plain))
            draft.about.date = raster.date
            draft.warnings = [gapWarning, raster.isTimeless ? Self.timelessWarning : nil].compactMap(\.self)
            for (name, source) in raster.bands where raster.bands.count == 1 || !outputs.contains(name) {
                draft.sources[name] = source
            }
            // Drafts with the same `whole` key and date are later merged into one scene.
            draft.whole = SourceAddress.join(folder, "mosaic.json")
            return draft.sources.isEmpty ? nil : draft
        }
    }
}

extension SceneFiles {
    /// Refuses the copy in a bucket of a job in sheets, because its rasters are only the overview.
    ///
    /// - Throws: `SceneError` for such a folder.
    package func refuseOverview(in folder: String) throws {
        let path = SourceAddress.join(folder, "provenance.json")
        // An overview has few tasks, so a larger file belongs to another kind of job.
        guard Location(folder).store != nil, let size = status(path)?.size, size < Json.sizeLimit,
            try json(path)["request"]?["sheet"]?["scale"]?.number ?? 1 > 1,
            try json(SourceAddress.join(folder, "mosaic.json"))["assets"]?.fields?.contains(where: {
                $0.value["href"]?.string?.hasSuffix(".vrt") == true
            }) != true
        else { return }
        throw SceneError(
            "cannot use \(Location(folder).spelling.onOneLine): it has only the overview of a mosaic in "
                + "sheets; give job:ID, or the folder that arbutus fetch writes")
    }
}
