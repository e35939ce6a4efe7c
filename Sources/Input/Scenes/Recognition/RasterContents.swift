import Mosaic
import Raster

/// The bands of one file: those of its raster, or the rasters that it holds, as NetCDF, Zarr and HDF do.
struct RasterContents {
    /// One band, perhaps with many dates.
    struct Layer {
        /// Its description or the name of its variable; empty where it has none.
        let label: String
        /// What `bands` and `b1` call it; nil: it has only its name.
        let number: Int?
        let source: SceneDraft.Source
    }

    let path: String
    private(set) var layers: [Layer] = []
    /// Whether its layers are variables.
    private(set) var hasVariables = true
    /// The description of its first band, where layers have only a part of it.
    private(set) var fullLabel: String?
    private let cubes: CubeScenes
    private var stack: DatedBands?
    private var warning: String?

    /// - Throws: `SceneError` or `RasterError` when it is no raster that can be used.
    init(_ path: String, in files: SceneFiles, _ wishes: ReadingWishes) throws {
        (self.path, cubes) = (path, CubeScenes(files: files, wishes: wishes))
        let variables = try files.variables(of: path)
        guard variables.isEmpty else {
            for member in variables { add(member, isAlone: variables.count == 1, wishes) }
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
        if let dated = DatedBands(info) { fold(dated, wishes) }
    }

    private mutating func add(_ member: CubeFile.Member, isAlone: Bool, _ wishes: ReadingWishes) {
        let (variable, levels) = (member.variable, member.variable.levels)
        // Its own name stands for all levels, and gets a sentence about them.
        if levels.count == 1
            || wishes.words != nil
                && (!isAlone || wishes.words?.contains(NameWords(variable.name).identifier) == true)
        {
            layers.append(
                Layer(
                    label: variable.name, number: member.number,
                    source: SceneDraft.Source(address: member.address, isWholeFile: true)))
        }
        for (place, level) in levels.enumerated() where levels.count > 1 {
            layers.append(
                Layer(
                    label: level.label, number: isAlone ? place + 1 : nil,
                    source: SceneDraft.Source(address: member.address, number: level.number)))
        }
    }

    /// Makes a layer of each series, unless the request names single bands of the file.
    private mutating func fold(_ dated: DatedBands, _ wishes: ReadingWishes) {
        let known = wishes.places(among: dated.series.map { NameWords($0.label) })
        let single = wishes.places(
            among: layers.map { NameWords($0.label) } + layers.indices.map { NameWords("b\($0 + 1)") })
        let named = wishes.words == nil ? [] : single.keys.filter { known[$0] == nil }
        // One band has nothing to compare over time.
        guard !wishes.assignsBands, named.isEmpty || named == ["b1"] && wishes.looksOverTime else {
            if wishes.looksOverTime, dated.series.count < layers.count {
                let names = dated.series.prefix(8).map {
                    $0.label.isEmpty ? "b1" : BandWords.written(NameWords($0.label).identifier)
                }
                warning =
                    "its bands are dates, and the job names single ones; to read all dates, "
                    + "name \(names.joined(separator: ", "))"
            }
            return
        }
        (stack, fullLabel) = (dated, layers[0].label)
        layers = dated.series.enumerated().map {
            Layer(label: $1.label, number: $0 + 1, source: layers[$1.steps[0].number - 1].source)
        }
    }

    /// The file's name without its ending; of one raster in a file, that one's.
    var stem: String {
        let name = SubdatasetName(path)?.variable ?? SourceAddress.name(of: path)
        guard let dot = name.lastIndex(of: "."), dot != name.startIndex else { return name }
        return String(name[..<dot])
    }

    /// The layers that `bands` of a request assigns.
    ///
    /// - Throws: `SceneError` for a number that the file has not.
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

    /// Its first layers for a message: `1 t2m, 2 tp`.
    var numbered: String {
        let all = layers.compactMap { layer in layer.number.map { "\($0) \(layer.label.onOneLine)" } }
        return all.prefix(8).joined(separator: ", ") + (all.count > 8 ? ", …" : "")
    }

    /// A scene for each of its dates; the scene itself where it has none.
    ///
    /// - Throws: `SceneError` for an axis of time that cannot be read.
    func steps(of draft: SceneDraft) throws -> [SceneDraft] {
        var draft = draft
        // The name of the file has said its only band.
        for (name, source) in draft.sources where hasVariables && layers.count == 1 && source.address == path
        {
            draft.sources[name]?.address = layers[0].source.address
        }
        guard !hasVariables, stack == nil else {
            return try cubes.steps(of: draft, stack: { stack ?? DatedBands($1) })
        }
        draft.about.date = try cubes.files.info(path).bands[0].date ?? draft.about.date
        if let warning { draft.warnings.append(warning) }
        return [draft]
    }
}
