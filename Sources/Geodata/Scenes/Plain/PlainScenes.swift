import Mosaic

/// Rasters of no known product: bands under their own names (Products.md, Plain numbers).
enum PlainScenes {
    /// The bands of a file that the request's words mean: by their descriptions, else by their numbers
    /// (`b1`).
    static func sources(in raster: RasterContents, _ wishes: ReadingWishes, byNumber: Bool) -> [String:
        SceneDraft.Source]
    {
        let numbers = byNumber ? raster.layers.indices.map { NameWords("b\($0 + 1)") } : []
        return wishes.places(among: raster.layers.map { NameWords($0.label) })
            .merging(wishes.places(among: numbers)) { own, _ in own }
            .mapValues { raster.layers[$0].source }
    }

    /// The scene of a file that has a band for one of the request's words; a single band may also be called
    /// as its file. Files whose names differ in that word alone are parts of one scene.
    static func draft(
        of raster: RasterContents, _ wishes: ReadingWishes, _ files: SceneFiles, called address: String
    )
        -> SceneDraft?
    {
        var draft = SceneDraft(address: address, about: Acquisition(id: raster.stem, sensor: .plain))
        draft.about.evidence = wishes.product == nil ? .none : .request
        let places = files.names(above: raster.path)
        draft.about.acquired = NamedDate.ofFile(places) ?? NamedDate.ofPeriod(places)
        draft.sources = sources(in: raster, wishes, byNumber: true)
        guard raster.layers.count == 1 else { return draft.sources.isEmpty ? nil : draft }
        let named = word(in: raster.stem, wishes)
        if let named, draft.sources.isEmpty { draft.sources[named.word] = raster.layers[0].source }
        let rest = Array(
            raster.stem.utf8.enumerated().filter { named?.range.contains($0.offset) != true }.map(\.element))
        if named != nil {
            draft.whole = SourceAddress.join(SourceAddress.folder(of: raster.path), NameWords.joined(rest))
        }
        return draft.sources.isEmpty ? nil : draft
    }

    /// The longest of the request's words that a file's name contains.
    static func word(in stem: String, _ wishes: ReadingWishes) -> (word: String, range: Range<Int>)? {
        NameWords(stem).longest(of: (wishes.words ?? []).sorted()) { [NameWords($0)] }.map {
            ($0.thing, $0.range)
        }
    }

    /// The files of a folder that may have what the request names. Where names say it, the others are not
    /// opened; and beside `lai_2020.tif`, `lai_error_2020.tif` is something else.
    static func wanted(among names: [String], _ wishes: ReadingWishes) -> [String] {
        let said = names.compactMap { name in
            word(in: BandFileName.stem(name), wishes).map { (name, $0.word) }
        }
        let exact = Set(said.filter { undated($0.0) == $0.1 }.map(\.1))
        let meant = said.filter { !exact.contains($0.1) || undated($0.0) == $0.1 }
        let isWhole = Set(meant.map(\.1)).count == wishes.words?.count
        return isWhole && !meant.isEmpty ? meant.map(\.0) : names
    }

    /// What a file's name is without its date, as an expression writes it.
    static func undated(_ name: String) -> String {
        NameWords(BandFileName.stem(name)).words.filter { word in
            word.wholeMatch(of: compiled(/(?:doy|a)?[0-9]+(?:t[0-9]+z?)?|nc4?/)) == nil
        }.joined(separator: "_")
    }

    /// What an expression may call the only band of a file.
    static func name(of file: String) -> String { BandWords.isName(undated(file)) ? undated(file) : "b1" }

    /// What a reader is told who names no band of a file.
    static func offer(_ raster: RasterContents) -> String {
        var names = raster.layers.enumerated().map { place, layer in
            let own = NameWords(layer.label).identifier
            return BandWords.isName(own) ? own : "b\(place + 1)"
        }
        if names == ["b1"] { names = [name(of: raster.stem)] }
        return "or use plain numbers: `indices=\(names.prefix(8).joined(separator: ","))`"
    }
}
