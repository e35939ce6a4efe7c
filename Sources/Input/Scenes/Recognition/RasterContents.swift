import Basics
import Formats
import Products
import Requests

/// Lists the layers of one file: the bands of a raster, or the variables of a NetCDF, Zarr or HDF file.
struct RasterContents {
    /// One band, perhaps with many dates.
    struct Layer {
        /// The band description or the variable name, which may be empty.
        let label: String
        /// The number that `bands` and names such as `b1` refer to, or nil if the layer has only a name.
        let number: Int?
        let source: SceneDraft.Source
    }

    let path: String
    private(set) var layers: [Layer] = []
    private(set) var hasVariables = true
    /// The full description of the first band, if the dates were stripped from the labels.
    private(set) var fullLabel: String?
    private let cubes: CubeScenes
    private var stack: DatedBands?
    private var warning: String?

    /// - Parameter product: the product whose names for its bands apply.
    /// - Throws: `SceneError` or `RasterError` when it is not a raster that can be used.
    init(_ path: String, in files: SceneFiles, _ readOptions: ReadOptions, of product: Product) throws {
        self.path = path
        cubes = CubeScenes(files: files, readOptions: readOptions)
        let variables = try files.variables(of: path)
        guard variables.isEmpty else {
            for member in variables { add(member, isAlone: variables.count == 1, readOptions) }
            return
        }
        layers = try files.members(of: path).enumerated().map {
            Layer(
                label: $1.variable, number: $0 + 1,
                source: SceneDraft.Source(address: $1.moved(to: path), isWholeFile: true))
        }
        guard layers.isEmpty else { return }
        hasVariables = false
        let info = try files.info(path)
        layers = info.bands.map {
            Layer(
                label: $0.description ?? "", number: $0.number,
                source: SceneDraft.Source(address: info.file.address, number: $0.number))
        }
        if let dated = DatedBands(info, of: product, identifiers: readOptions.identifiers ?? []) {
            groupBySeries(dated, readOptions, of: product)
        }
    }

    private mutating func add(_ member: CubeFile.Member, isAlone: Bool, _ readOptions: ReadOptions) {
        let variable = member.variable
        let levels = member.variable.levels
        // The bare variable name covers all levels. Using it gives a message that lists them.
        if levels.count == 1
            || readOptions.identifiers != nil
                && (!isAlone
                    || readOptions.identifiers?.contains(NameWords(variable.name).identifier) == true)
        {
            layers.append(
                Layer(
                    label: variable.name, number: member.number,
                    source: SceneDraft.Source(address: member.address, isWholeFile: true)))
        }
        for (index, level) in levels.enumerated() where levels.count > 1 {
            layers.append(
                Layer(
                    label: level.label, number: isAlone ? index + 1 : nil,
                    source: SceneDraft.Source(address: member.address, number: level.number)))
        }
    }

    /// Makes a layer of each series, unless the request names single bands of the file.
    private mutating func groupBySeries(_ dated: DatedBands, _ readOptions: ReadOptions, of product: Product)
    {
        let known = readOptions.bandIndices(among: dated.series.map { NameWords($0.label) })
        let single = readOptions.bandIndices(
            among: layers.map { NameWords($0.label) } + layers.indices.map { NameWords("b\($0 + 1)") })
        let bands = Set(
            dated.series.compactMap { product.band(called: NameWords($0.label).identifier)?.name })
        let named = (readOptions.identifiers == nil ? [:] : single).keys.filter {
            known[$0] == nil && !bands.contains(product[$0]?.name ?? "")
        }
        // A time series of `b1` means all dates, because a single band could not be compared over time.
        guard !readOptions.assignsBands, named.isEmpty || named == ["b1"] && readOptions.needsTimeSeries
        else {
            if readOptions.needsTimeSeries, dated.series.count < layers.count {
                let names = dated.series.prefix(8).map {
                    $0.label.isEmpty ? "b1" : FormulaNames.quotedIfNeeded(NameWords($0.label).identifier)
                }
                warning =
                    "the file has one band per date, but the job uses only individual bands; to read all "
                    + "dates, use \(names.joined(separator: ", "))"
            }
            warning = warning ?? dated.warning
            return
        }
        stack = dated
        fullLabel = layers[0].label
        layers = dated.series.enumerated().map {
            Layer(label: $1.label, number: $0 + 1, source: layers[$1.steps[0].number - 1].source)
        }
    }

    /// The name of the file or subdataset, without its extension.
    var stem: String {
        let name = SubdatasetName(path)?.variable ?? SourceAddress.name(of: path)
        guard let dot = name.lastIndex(of: "."), dot != name.startIndex else { return name }
        return String(name[..<dot])
    }

    /// Returns the layers that the request's `bands` option selects by number.
    ///
    /// - Throws: `SceneError` for a band number that the file lacks.
    func sources(_ bands: [String: Int], called address: String) throws -> [String: SceneDraft.Source] {
        var sources: [String: SceneDraft.Source] = [:]
        for (name, number) in bands.sorted(by: { $0.key < $1.key }) {
            guard let layer = layers.first(where: { $0.number == number }) else {
                throw SceneError(
                    "cannot read scene \(address.onOneLine): `bands` assigns band \(number) to "
                        + "\(name), but the file has "
                        + "\(layers.last?.number == layers.count ? "\(layers.count)" : numbered); "
                        + "correct `bands`"
                )
            }
            sources[name.lowercased()] = layer.source
        }
        return sources
    }

    /// A list of the first layers for messages, such as `1 t2m, 2 tp`.
    var numbered: String {
        let all = layers.compactMap { layer in layer.number.map { "\($0) \(layer.label.onOneLine)" } }
        return all.prefix(8).joined(separator: ", ") + (all.count > 8 ? ", …" : "")
    }

    /// Returns one draft per date in the file, or a single draft if it has no time axis.
    ///
    /// - Throws: `SceneError` for a time axis that cannot be read.
    func steps(of draft: SceneDraft) throws -> [SceneDraft] {
        var draft = draft
        // A band that was identified by the file name refers to the file's only variable.
        for (name, source) in draft.sources where hasVariables && layers.count == 1 && source.address == path
        {
            draft.sources[name]?.address = layers[0].source.address
        }
        let read = Set(draft.sources.values.map { "\($0.number) \($0.address)" })
        let unread = layers.filter {
            layers.count > 1 && !read.contains("\($0.source.number) \($0.source.address)")
        }
        if let warning = warning ?? stack?.warning(reading: draft.sources.values.map(\.number)) {
            draft.warnings.append(warning)
        }
        for layer in unread where !draft.about.profile.isBuiltIn {
            guard let band = draft.about.profile[NameWords(layer.label).identifier],
                draft.sources[band.name] != nil, !cubes.readOptions.assignsBands
            else { continue }
            draft.warnings.add(
                "ignoring \(layer.label.onOneLine), because the file also has another name for \(band.name); "
                    + "to read both, make them separate bands in the profile")
        }
        var drafts = [draft]
        if hasVariables || stack != nil {
            drafts = try cubes.steps(of: draft, stack: { stack ?? DatedBands($1) })
        } else {
            drafts[0].about.date = try cubes.files.info(path).bands[0].date ?? draft.about.date
            try PlainScenes.refuseUndatedSeries(self, read: drafts[0], cubes.readOptions)
        }
        if !unread.isEmpty, !drafts.isEmpty {
            drafts[0].unreadBands = unread.map {
                $0.label.isEmpty ? "b\($0.number ?? 1)" : NameWords($0.label).identifier
            }
        }
        return drafts
    }
}
