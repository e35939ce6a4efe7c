import Basics
import Formats
import Products
import Requests

/// Reads rasters of no known product as scenes, with bands named by their descriptions or file names
/// (Description.md, Products). A draft is a scene as known from names and metadata.
enum PlainScenes {
    /// Returns the bands that the request's formulas refer to, by description or else by number (`b1`).
    static func sources(in raster: RasterContents, _ readOptions: ReadOptions, byNumber: Bool) -> [String:
        SceneDraft.Source]
    {
        let numbers = raster.layers.map { layer in
            NameWords(
                byNumber && (readOptions.identifiers != nil || layer.label.isEmpty && raster.layers.count > 1)
                    ? layer.number.map { "b\($0)" } ?? "" : "")
        }
        let labels = readOptions.identifiers == nil ? [] : raster.layers.map { NameWords($0.label) }
        return readOptions.bandIndices(among: labels)
            .merging(readOptions.bandIndices(among: undatedLabels(of: raster))) { byLabel, _ in byLabel }
            .merging(readOptions.bandIndices(among: numbers)) { byLabel, _ in byLabel }
            .reduce(into: [:]) { sources, found in
                let label = NameWords(raster.layers[found.value].label)
                sources[found.key] = raster.layers[found.value].source
                sources[found.key]?.isQualified =
                    label.range(of: NameWords(found.key)).map(label.isQualified) ?? false
            }
    }

    /// Returns the scene of a file that has a requested band. A single band may also be named by its file.
    /// Files whose names differ only in the band name are parts of one scene.
    static func draft(
        of raster: RasterContents, _ readOptions: ReadOptions, _ files: SceneFiles, called address: String
    ) -> SceneDraft? {
        var draft = SceneDraft(address: address, about: Acquisition(id: raster.stem, sensor: .plain))
        draft.about.evidence = readOptions.product == nil ? .none : .request
        let pathNames = files.names(above: raster.path)
        if let product = readOptions.product, product.isProfileDefined {
            draft.about.describe(as: product, product.files.match(raster.stem))
            // The draft is unnamed if its file name fits no pattern of the requested product.
            draft.isUnnamed = product.files.match(raster.stem) == nil
        }
        draft.about.date = draft.about.date ?? NamedDate.of(pathNames)
        draft.otherBands = raster.layers.map { NameWords($0.label).identifier }.filter(FormulaNames.isBand)
        draft.sources = sources(in: raster, readOptions, byNumber: true)
        // The band names of a renamed file are only a hint, so its values stay as they are.
        if readOptions.product == nil, !draft.otherBands.isEmpty,
            let product = Product.builtIn.first(where: {
                $0.isSquared && draft.otherBands.allSatisfy($0.bandNames.contains)
            }),
            (try? files.info(raster.path))?.bands[0].sample == product.sample
        {
            draft.warnings.append(
                "its bands are named like \(product.title), but are read as stored; to scale them, set "
                    + "`product=\(product.name)`")
        }
        guard raster.layers.count == 1 else { return draft.sources.isEmpty ? nil : draft }
        let named = bandIdentifier(in: raster.stem, readOptions)
        if let named, draft.sources.isEmpty {
            draft.sources[named.word] = raster.layers[0].source
            draft.sources[named.word]?.isQualified =
                !named.range.isEmpty && NameWords(raster.stem).isQualified(named.range)
        } else if draft.sources.isEmpty, [name(of: raster.stem), literalName(of: raster.stem)].contains("b1")
        {
            // A file that is named by its date alone has the band that its folder names.
            let folder = pathNames.dropFirst().first { literalName(of: $0) != "b1" } ?? ""
            if let word = bandIdentifier(in: folder, readOptions)?.word
                ?? (readOptions.identifiers == nil ? "b1" : nil)
            {
                draft.sources[word] = raster.layers[0].source
            }
        }
        let rest = Array(
            raster.stem.utf8.enumerated().filter { named?.range.contains($0.offset) != true }.map(\.element))
        if named != nil {
            // When all bands are listed, `Lai_500m` and `FparLai_QC` must form one scene.
            let shared =
                readOptions.identifiers != nil
                ? NameWords.joined(rest)
                : NameWords(NameWords.joined(rest)).words.filter { !$0.hasSuffix("0m") }.joined(
                    separator: "_")
            draft.whole = SourceAddress.join(SourceAddress.folder(of: raster.path), shared)
        }
        return draft.sources.isEmpty ? nil : draft
    }

    /// Returns the longest identifier of the formulas that a file name contains, or else its `name(of:)`.
    ///
    /// - Parameter other: a file of the same scene. Words in both names are not part of the band name.
    static func bandIdentifier(in stem: String, _ readOptions: ReadOptions, beside other: String = "") -> (
        word: String, range: Range<Int>
    )? {
        guard readOptions.identifiers?.isEmpty != true else { return nil }
        let words = NameWords(stem)
        let bandName = name(of: stem, beside: other)
        let found = words.longest(
            of: (readOptions.identifiers ?? [bandName]).filter {
                !FormulaNames.dates.contains($0) || $0 == bandName
            }
            .sorted()
        ) { [NameWords($0)] }
        if let found { return (found.thing, found.range) }
        return [bandName, literalName(of: stem, beside: other)].first {
            $0 != "b1" && readOptions.identifiers?.contains($0) != false
        }.map { ($0, 0..<0) }
    }

    /// Returns the files that may hold the requested bands. If the names settle this, other files are not
    /// opened. An exact match such as `lai_2020.tif` excludes `lai_error_2020.tif`.
    static func candidateFiles(among names: [String], _ readOptions: ReadOptions) -> [String] {
        guard readOptions.identifiers != nil else { return names }
        let filesWithBand = names.compactMap { name in
            bandIdentifier(in: BandFileName.stem(name), readOptions).map { (file: name, band: $0.word) }
        }
        let exact = Set(filesWithBand.filter { undated($0.file) == $0.band }.map(\.band))
        let bestMatches = filesWithBand.filter { !exact.contains($0.band) || undated($0.file) == $0.band }
        let coversAllBands =
            readOptions.identifiers?.subtracting(FormulaNames.dates).isSubset(of: bestMatches.map(\.band))
            == true
        return coversAllBands && !bestMatches.isEmpty ? bestMatches.map(\.file) : names
    }

    /// Returns a file name without its date, as an identifier.
    static func undated(_ name: String) -> String {
        NameWords(BandFileName.stem(name)).words.filter { word in
            word.wholeMatch(of: compiled(/(?:doy|a)?[0-9]+(?:t[0-9]+z?)?|nc4?/)) == nil
        }.joined(separator: "_")
    }

    /// Derives the name of a file's only band from the file name, so that all tiles, dates and satellites of
    /// a series get the same one. A word keeps its letters if a year is attached, as in `treecover2000`.
    static func name(of file: String, beside other: String = "") -> String {
        let shared = NameWords(other).words
        // A latitude counts as a tile only beside a longitude, because `n50` alone may name a quantity.
        let stem = BandFileName.stem(file).lowercased().replacing(
            compiled(/(?:^|_)(?:[ns][0-9]{2}(?:_00)?_[ew][0-9]{2,3}|[ew][0-9]{2,3}_[ns][0-9]{2})/), with: "_")
        let words = NameWords(stem).words.compactMap { word -> String? in
            guard word.first?.isLetter == true, word.contains(where: \.isNumber) else { return word }
            guard !shared.contains(word), !NameWords.isSatellite(word),
                word.wholeMatch(of: compiled(/(?:tile|part)[0-9]+|r[0-9]c[0-9]/)) == nil
            else { return nil }
            return word.wholeMatch(of: compiled(/([a-z]{4,})(?:19|20)[0-9]{2}/)).map { String($0.1) } ?? word
        }
        return literalName(of: words.joined(separator: "_"), beside: other)
    }

    /// Returns a file name without dates, long numbers and versions. Released requests use these names.
    static func literalName(of file: String, beside other: String = "") -> String {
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

    /// Returns the labels without the date of their file, so that all files of a series have the same bands.
    /// terra, for example, names a band after its file.
    static func undatedLabels(of raster: RasterContents) -> [NameWords] {
        let labels = raster.layers.map { NameWords($0.label) }
        let undated = zip(raster.layers, labels).map { layer, label in
            guard layer.label.count(where: \.isNumber) >= 4, let (date, rest) = NamedDate.split(layer.label),
                date.end == nil || date.start == NamedDate.of([SourceAddress.name(of: raster.path)])?.start
            else { return label }
            return NameWords(rest)
        }
        return Set(undated.map(\.words)).count == undated.count ? undated : labels
    }

    /// Refuses a file whose bands seem to be a series without dates, if the job divides time into periods.
    ///
    /// - Throws: `SceneError` if a band would stand for the period in which the file begins.
    static func refuseUndatedSeries(
        _ raster: RasterContents, read draft: SceneDraft, _ readOptions: ReadOptions
    )
        throws
    {
        let count = raster.layers.count
        guard let each = readOptions.each, count > 1, draft.about.profile == .plain,
            !draft.sources.keys.contains(where: BandName.common.contains)
        else { return }
        let labels = Set(raster.layers.map { $0.label.lowercased() })
        let quantities = labels.map {
            NameWords($0.filter { !$0.isNumber }).words.filter { !NamedDate.monthWords.contains($0) }
        }
        let days = draft.about.date.map { (($0.end ?? $0.start) - $0.start) / 86_400 }
        let spansPeriods = each != .date && days ?? 0 > 1.5 * Double(each.days)
        // An image may have up to four bands, and that of a single day up to eleven.
        let takesFirstOfMany =
            count > (days == 0 ? 11 : 4) && !readOptions.assignsBands && draft.sources.count == 1
            && draft.sources.values.first?.number == 1 && (labels.count == 1 || draft.sources["b1"] != nil)
        guard Set(quantities).count == 1, spansPeriods || takesFirstOfMany else { return }
        throw SceneError(
            "cannot make a mosaic for each \(each.title): the \(count) bands of \(raster.path.onOneLine) "
                + "have no dates; if they are a series, write the date of each band into its description, "
                + "such as 2024-07-03, and read them all with `indices=b1`; otherwise leave out `each`"
                + (spansPeriods || days == nil ? "" : ", or name the band to read with `bands=NAME=NUMBER`"))
    }
}
