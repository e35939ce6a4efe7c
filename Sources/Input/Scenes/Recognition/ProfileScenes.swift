import Basics
import Formats
import Products
import Requests

/// Reads scenes of products that are defined entirely by a YAML profile, such as MODIS and HLS. Each file
/// yields a part of a scene, and `SceneDraft.joined` merges the parts. A draft is a scene as known from names
/// and metadata.
struct ProfileScenes {
    let readOptions: ReadOptions
    let files: SceneFiles
    /// The request's mapping from band names to band numbers.
    var bands: [String: Int] = [:]

    /// A file and a product to which it may belong.
    private struct Candidate {
        let product: Product
        let path: String
        let match: NamePattern.Match?
        /// Whether the pattern matched the folder's name rather than the file's.
        let matchesFolder: Bool
        let words: NameWords
    }

    /// Returns the scenes in a folder, or nothing if no file matches a profile.
    func drafts(of names: [String], in folder: String, called address: String) throws -> [SceneDraft] {
        let named = names.filter(BandFileName.isRaster).map { candidates(SourceAddress.join(folder, $0)) }
        var parts: [SceneDraft] = []
        var unidentified: [[Candidate]] = []
        // Strays are files whose names match no pattern of a user's profile.
        var strays: [SceneDraft] = []
        let requiresNameMatch =
            readOptions.product?.isBuiltIn == false && named.joined().contains { $0.match != nil }
        for files in named where !files.isEmpty {
            if requiresNameMatch, files[0].match == nil, files[0].product.mask(named: files[0].words) == nil {
                strays.append(draft(files[0], [:], without: nil, called: files[0].path))
            } else if let part = try files.lazy.compactMap({ try draftFromName($0, called: address) }).first {
                parts.append(part)
            } else {
                unidentified.append(files)
            }
        }
        // The remaining files of a recognised product hold angles and flags, and need not be opened.
        let complete = Set(parts.filter(\.hasBands).map(\.about.product))
        for files in unidentified where !files.contains(where: { complete.contains($0.product) }) {
            parts += try draftsFromContents(files, called: address)
        }
        let bandFileName = parts.first(where: \.hasBands)?.sources.values.map(\.name).min() ?? ""
        parts += unidentified.joined().filter { complete.contains($0.product) }.compactMap {
            draftOfUnlistedBand($0, beside: bandFileName, called: address)
        }
        let scenes = SceneDraft.joined(parts).filter(\.hasBands)
        return scenes.isEmpty ? [] : scenes + strays
    }

    /// Returns a scene, or a part of one, for each date in a file, or nothing if the file matches no profile.
    /// The scene's mask is looked up in the same folder.
    func drafts(ofFile path: String, called address: String) throws -> [SceneDraft] {
        let named = candidates(path)
        guard !named.isEmpty else { return [] }
        if let mask = try named.lazy.compactMap({ try draftFromName($0, called: address) }).first,
            !mask.hasBands
        {
            return [mask]
        }
        return try draftsFromContents(named, called: address).map { draft in
            guard draft.sources[BandName.classification] == nil, draft.about.product?.masks.isEmpty == false,
                SourceAddress.isListable(path)
            else { return draft }
            let folder = SourceAddress.folder(of: path)
            let masks = files.names(in: folder, beginning: String(draft.about.id.prefix(15)))
                .filter(BandFileName.isRaster).flatMap { candidates(SourceAddress.join(folder, $0)) }
                .filter { $0.product == draft.about.product && $0.product.mask(named: $0.words) != nil }
            let parts = try masks.compactMap { try draftFromName($0, called: address) }.filter {
                $0.whole == draft.whole
            }
            return SceneDraft.joined([draft] + parts)[0]
        }
    }

    /// Returns whether the file's name, rather than its folder's, matches a profile.
    func isNamed(_ path: String) -> Bool {
        candidates(path).contains { $0.match != nil && !$0.matchesFolder }
    }

    private func candidates(_ path: String) -> [Candidate] {
        let name = SourceAddress.name(of: SubdatasetName(path)?.file ?? path)
        let stem = String(name[..<(name.lastIndex(of: ".") ?? name.endIndex)])
        let folder = SourceAddress.name(of: SourceAddress.folder(of: path))
        return (readOptions.product.map { $0.isProfileDefined ? [$0] : [] } ?? Product.profileDefined)
            .compactMap {
                product in
                let fileMatch = product.files.match(stem)
                let match = fileMatch ?? product.files.match(folder)
                guard match != nil || readOptions.product != nil else { return nil }
                return Candidate(
                    product: product, path: path, match: match, matchesFolder: fileMatch == nil,
                    words: NameWords(fileMatch?[.band] ?? stem))
            }
    }

    /// Returns a draft with the band or mask that a file's name identifies, or nil if it identifies none.
    private func draftFromName(_ file: Candidate, called address: String) throws -> SceneDraft? {
        let product = file.product
        let band = file.words.longest(of: product.bands, \.names)
        let mask = file.words.longest(of: product.masks, \.names)
        var source = SceneDraft.Source(address: file.path)
        if let mask, !file.words.isQualified(mask.range), mask.range.count >= band?.range.count ?? 0 {
            source.mask = mask.thing
            return draft(file, [BandName.classification: source], without: mask.range, called: address)
        }
        guard let band, file.words.longest(of: product.stack, { [$0] }) == nil, try hasExpectedType(file)
        else {
            return nil
        }
        source.isQualified = file.words.isQualified(band.range)
        var sources = [band.thing.name: source]
        // The request may refer to the band by a longer part of the file name.
        if let word = file.words.longest(of: (readOptions.identifiers ?? []).sorted(), { [NameWords($0)] }),
            product[word.thing] == nil, word.range.overlaps(band.range),
            !source.isQualified || word.range.upperBound > band.range.upperBound
        {
            sources[word.thing] = SceneDraft.Source(address: file.path)
        }
        return draft(file, sources, without: band.range, called: address)
    }

    /// Returns a draft for a band that the request names but the profile does not list, such as an angle.
    private func draftOfUnlistedBand(_ file: Candidate, beside other: String, called address: String)
        -> SceneDraft?
    {
        let name = file.match?[.band] ?? BandFileName.stem(SourceAddress.name(of: file.path))
        guard let (word, range) = PlainScenes.bandIdentifier(in: name, readOptions, beside: other),
            file.product[word] == nil, FormulaNames.defaultBands(of: word).isEmpty
        else { return nil }
        return draft(file, [word: SceneDraft.Source(address: file.path)], without: range, called: address)
    }

    private func hasExpectedType(_ file: Candidate) throws -> Bool {
        guard let sample = file.product.sample, readOptions.product == nil else { return true }
        let stored = try files.info(file.path).bands[0].sample
        return stored == sample || !stored.isInteger && !sample.isInteger
    }

    /// Reads a file as the first product that fits its band descriptions, band numbers or name.
    private func draftsFromContents(_ named: [Candidate], called address: String) throws -> [SceneDraft] {
        let raster = try RasterContents(named[0].path, in: files, readOptions, of: named[0].product)
        for file in named {
            let product = file.product
            let labels = raster.layers.map { NameWords($0.label) }
            if raster.layers.count == 1, bands.isEmpty, let part = try draftFromName(file, called: address) {
                return try raster.steps(of: part)
            }
            let isStack = product.stack.isEmpty || file.words.longest(of: product.stack, { [$0] }) != nil
            let count = product.bands.compactMap(\.number).max()
            guard readOptions.product != nil || isStack && raster.layers.count >= count ?? 0,
                try raster.hasVariables || hasExpectedType(file)
            else { continue }
            var sources = try raster.sources(bands, called: address)
            if bands.isEmpty {
                sources = Self.sources(labels, of: product).mapValues { raster.layers[$0].source }
            }
            if sources.isEmpty, raster.layers.count >= count ?? .max {
                for band in product.bands {
                    sources[band.name] = band.number.map { raster.layers[$0 - 1].source }
                }
            }
            if sources.isEmpty, raster.layers.count == 1, !product.bands.isEmpty, file.match != nil,
                !file.matchesFolder, let part = draftOfUnlistedBand(file, beside: "", called: address)
            {
                return try raster.steps(of: part)
            }
            guard !sources.isEmpty else { continue }
            if let index = labels.firstIndex(where: { product.mask(named: $0) != nil }), bands.isEmpty {
                sources[BandName.classification] = raster.layers[index].source
                sources[BandName.classification]?.mask = product.mask(named: labels[index])
            }
            sources.merge(
                PlainScenes.sources(in: raster, readOptions, byNumber: false).filter {
                    product[$0.key] == nil
                }
            ) { existing, _ in existing }
            let stack = file.words.longest(of: product.stack, { [$0] })?.range
            return try raster.steps(of: draft(file, sources, without: stack, called: address))
        }
        return []
    }

    /// Returns the index of each product band among the labels. An exact match precedes a partial one.
    static func sources(_ labels: [NameWords], of product: Product) -> [String: Int] {
        var found: [String: Int] = [:]
        for isExact in [true, false] {
            for (index, label) in labels.enumerated() where product.mask(named: label) == nil {
                let exact = product[label.identifier]?.name
                let near = label.longest(of: product.bands, \.names).flatMap {
                    label.isQualified($0.range) ? nil : $0.thing.name
                }
                let name = isExact ? exact : exact ?? near
                if let name, found[name] == nil { found[name] = index }
            }
        }
        return found
    }

    /// - Parameter band: the byte range of the file name that identifies the band.
    private func draft(
        _ file: Candidate, _ sources: [String: SceneDraft.Source], without band: Range<Int>?,
        called address: String
    ) -> SceneDraft {
        let pathNames = files.names(above: file.path)
        let folder = SourceAddress.folder(of: file.path)
        let rest = BandFileName.stem(pathNames[0]).utf8.enumerated().filter {
            band?.contains($0.offset) != true
        }
        let isInside = !file.matchesFolder && file.match?[.band] == nil
        var id = file.match?.identity(without: isInside ? band : nil) ?? ""
        // A folder with a product's name may hold several dates.
        if file.matchesFolder, file.match?.stamp == nil || id.isEmpty {
            let fileID = NameWords.joined(rest.map(\.element))
            id = fileID.isEmpty ? SourceAddress.name(of: folder) : fileID
        }
        var about = Acquisition(id: id, sensor: file.product.sensor)
        about.describe(as: file.product, file.match)
        about.evidence = readOptions.product == nil ? .name : .request
        if file.product.isDatedByFolder, file.match != nil {
            // A folder that is named for a single day is probably that of the download.
            about.date = pathNames.dropFirst().prefix(2).compactMap { NamedDate.of([$0]) }.first {
                $0.end != nil
            }
        } else {
            about.date = about.date ?? NamedDate.of(pathNames)
        }
        var draft = SceneDraft(address: address, about: about, sources: sources)
        draft.whole = SourceAddress.join(folder, id)
        draft.isUnnamed = file.match == nil
        return draft
    }
}

extension Acquisition {
    /// Sets the product, and the tile, date and datatake that its name pattern captured.
    mutating func describe(as product: Product, _ match: NamePattern.Match?) {
        self.product = product
        sensor = product.sensor
        tile = match?[.tile] ?? tile
        date = date ?? match?.stamp.flatMap(Timestamp.seconds).map { SceneDate($0, .profile) }
        if product.passes?.hasDatatakeInName == true, match?[.hh] != nil { datatake = match?.stamp }
    }
}
