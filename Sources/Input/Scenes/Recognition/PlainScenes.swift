import Mosaic

/// Rasters of no known product: bands under their own names (Recognition.md, Plain numbers).
enum PlainScenes {
    /// The bands of a file that the request's words mean: by their descriptions, else by their numbers
    /// (`b1`).
    static func sources(in raster: RasterContents, _ wishes: ReadingWishes, byNumber: Bool) -> [String:
        SceneDraft.Source]
    {
        let numbers = raster.layers.map { layer in
            NameWords(
                byNumber && (wishes.words != nil || layer.label.isEmpty && raster.layers.count > 1)
                    ? layer.number.map { "b\($0)" } ?? "" : "")
        }
        return wishes.places(among: raster.layers.map { NameWords($0.label) })
            .merging(wishes.places(among: numbers)) { own, _ in own }
            .reduce(into: [:]) { sources, found in
                let label = NameWords(raster.layers[found.value].label)
                sources[found.key] = raster.layers[found.value].source
                sources[found.key]?.isQualified =
                    label.range(of: NameWords(found.key)).map(label.isQualified) ?? false
            }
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
        if let product = wishes.product, product.isDescribed {
            draft.about.describe(as: product, product.files.match(raster.stem))
            draft.isUnnamed = product.files.match(raster.stem) == nil
        }
        draft.about.date = draft.about.date ?? NamedDate.of(places)
        draft.otherBands = raster.layers.map { NameWords($0.label).identifier }.filter(BandWords.isBand)
        draft.sources = sources(in: raster, wishes, byNumber: true)
        guard raster.layers.count == 1 else { return draft.sources.isEmpty ? nil : draft }
        let named = word(in: raster.stem, wishes)
        if let named, draft.sources.isEmpty {
            draft.sources[named.word] = raster.layers[0].source
            draft.sources[named.word]?.isQualified =
                !named.range.isEmpty && NameWords(raster.stem).isQualified(named.range)
        } else if draft.sources.isEmpty, name(of: raster.stem) == "b1" {
            // A file that is named by its date alone has the band that its folder names.
            let folder = places.dropFirst().first { name(of: $0) != "b1" } ?? ""
            if let word = word(in: folder, wishes)?.word ?? (wishes.words == nil ? "b1" : nil) {
                draft.sources[word] = raster.layers[0].source
            }
        }
        let rest = Array(
            raster.stem.utf8.enumerated().filter { named?.range.contains($0.offset) != true }.map(\.element))
        if named != nil {
            // Where all bands are listed, `Lai_500m` and `FparLai_QC` are of one scene.
            let shared =
                wishes.words != nil
                ? NameWords.joined(rest)
                : NameWords(NameWords.joined(rest)).words.filter { !$0.hasSuffix("0m") }.joined(
                    separator: "_")
            draft.whole = SourceAddress.join(SourceAddress.folder(of: raster.path), shared)
        }
        return draft.sources.isEmpty ? nil : draft
    }

    /// The longest of the request's words that a file's name contains, or the file's `name`.
    ///
    /// - Parameter other: a file of the same scene; what both names have is no part of a band's.
    static func word(in stem: String, _ wishes: ReadingWishes, beside other: String = "") -> (
        word: String, range: Range<Int>
    )? {
        guard wishes.words?.isEmpty != true else { return nil }
        let (words, own) = (NameWords(stem), name(of: stem, beside: other))
        let found = words.longest(
            of: (wishes.words ?? [own]).filter { !BandWords.dates.contains($0) || $0 == own }.sorted()
        ) { [NameWords($0)] }
        return found.map { ($0.thing, $0.range) }
            ?? (own != "b1" && wishes.words?.contains(own) != false ? (own, 0..<0) : nil)
    }

    /// The files of a folder that may have what the request names. Where names say it, the others are not
    /// opened; and beside `lai_2020.tif`, `lai_error_2020.tif` is something else.
    static func wanted(among names: [String], _ wishes: ReadingWishes) -> [String] {
        guard wishes.words != nil else { return names }
        let said = names.compactMap { name in
            word(in: BandFileName.stem(name), wishes).map { (name, $0.word) }
        }
        let exact = Set(said.filter { undated($0.0) == $0.1 }.map(\.1))
        let meant = said.filter { !exact.contains($0.1) || undated($0.0) == $0.1 }
        let isWhole = wishes.words?.subtracting(BandWords.dates).isSubset(of: meant.map(\.1)) == true
        return isWhole && !meant.isEmpty ? meant.map(\.0) : names
    }

    /// What a file's name is without its date, as an expression writes it.
    static func undated(_ name: String) -> String {
        NameWords(BandFileName.stem(name)).words.filter { word in
            word.wholeMatch(of: compiled(/(?:doy|a)?[0-9]+(?:t[0-9]+z?)?|nc4?/)) == nil
        }.joined(separator: "_")
    }

    /// What an expression may call the only band of a file: the words of its name that are no date, tile or
    /// version.
    static func name(of file: String, beside other: String = "") -> String {
        let shared = NameWords(other).words + ["nc", "nc4", "doy"] + NamedDate.monthWords
        let words = NameWords(BandFileName.stem(file)).words.filter { word in
            let digits = word.utf8.count { (48...57).contains($0) }
            return !shared.contains(word)
                && (digits == 0
                    || digits < 3
                        && word.wholeMatch(of: compiled(/[0-9].*|[vqw][0-9]+|p[0-9]+[ymd]|t[0-9]{2}[a-z]{3}/))
                            == nil)
        }
        return words.isEmpty ? "b1" : words.joined(separator: "_")
    }

    /// What a reader is told who names no band of a file.
    static func offer(_ raster: RasterContents) -> String {
        var names = raster.layers.enumerated().map { place, layer in
            let own = NameWords(layer.label).identifier
            return BandWords.isBand(own) ? own : "b\(layer.number ?? place + 1)"
        }
        if names == ["b1"] { names = [name(of: raster.stem)] }
        return "or use plain numbers: `indices=\(names.prefix(8).joined(separator: ","))`"
    }
}
