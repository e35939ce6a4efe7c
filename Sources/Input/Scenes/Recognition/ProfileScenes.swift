import Mosaic
import Raster

/// Files of the products that a profile alone describes. Each file gives a part of a scene, and
/// `SceneDraft.joined` makes scenes of them.
struct DescribedScenes {
    let wishes: ReadingWishes
    let files: SceneFiles
    /// Of the request: band name → band number.
    var bands: [String: Int] = [:]

    /// A file that has a product's name.
    private struct File {
        let product: Product
        let path: String
        let match: NamePattern.Match?
        /// Whether the match is that of its folder's name.
        let isOfFolder: Bool
        let words: NameWords
    }

    /// The scenes of a folder's files; empty when none is of such a product.
    func drafts(of names: [String], in folder: String, called address: String) throws -> [SceneDraft] {
        let named = names.filter(BandFileName.isRaster).map { candidates(SourceAddress.join(folder, $0)) }
        var parts: [SceneDraft] = []
        var others: [[File]] = []
        var strays: [SceneDraft] = []
        let isStrict = wishes.product?.isBuiltIn == false && named.joined().contains { $0.match != nil }
        for files in named where !files.isEmpty {
            if isStrict, files[0].match == nil, files[0].product.mask(named: files[0].words) == nil {
                strays.append(draft(files[0], [:], without: nil, called: files[0].path))
            } else if let part = try files.lazy.compactMap({ try byName($0, called: address) }).first {
                parts.append(part)
            } else {
                others.append(files)
            }
        }
        // Angles and flags lie beside the files of bands, and need not be opened.
        let complete = Set(parts.filter(\.hasBands).map(\.about.product))
        for files in others where !files.contains(where: { complete.contains($0.product) }) {
            parts += try byContents(files, called: address)
        }
        let some = parts.first(where: \.hasBands)?.sources.values.map(\.name).min() ?? ""
        parts += others.joined().filter { complete.contains($0.product) }.compactMap {
            byWord($0, beside: some, called: address)
        }
        let scenes = SceneDraft.joined(parts).filter(\.hasBands)
        return scenes.isEmpty ? [] : scenes + strays
    }

    /// What one file gives: a scene for each of its dates, or a part of one; empty when it is of no such
    /// product. Its mask is looked for beside it.
    func drafts(ofFile path: String, called address: String) throws -> [SceneDraft] {
        let named = candidates(path)
        guard !named.isEmpty else { return [] }
        if let mask = try named.lazy.compactMap({ try byName($0, called: address) }).first, !mask.hasBands {
            return [mask]
        }
        return try byContents(named, called: address).map { draft in
            guard draft.sources[BandName.classification] == nil, draft.about.product?.masks.isEmpty == false,
                SourceAddress.isLocal(path)
            else { return draft }
            let folder = SourceAddress.folder(of: path)
            let masks = files.names(in: folder, beginning: String(draft.about.id.prefix(15)))
                .filter(BandFileName.isRaster).flatMap { candidates(SourceAddress.join(folder, $0)) }
                .filter { $0.product == draft.about.product && $0.product.mask(named: $0.words) != nil }
            let parts = try masks.compactMap { try byName($0, called: address) }.filter {
                $0.whole == draft.whole
            }
            return SceneDraft.joined([draft] + parts)[0]
        }
    }

    /// Whether a file's own name is that of a part of such a product.
    func isNamed(_ path: String) -> Bool {
        candidates(path).contains { $0.match != nil && !$0.isOfFolder }
    }

    private func candidates(_ path: String) -> [File] {
        let name = SourceAddress.name(of: SubdatasetName(path)?.file ?? path)
        let stem = String(name[..<(name.lastIndex(of: ".") ?? name.endIndex)])
        let folder = SourceAddress.name(of: SourceAddress.folder(of: path))
        return (wishes.product.map { $0.isDescribed ? [$0] : [] } ?? Product.described).compactMap {
            product in
            let own = product.files.match(stem)
            let match = own ?? product.files.match(folder)
            guard match != nil || wishes.product != nil else { return nil }
            return File(
                product: product, path: path, match: match, isOfFolder: own == nil,
                words: NameWords(own?[.band] ?? stem))
        }
    }

    /// The band or the mask that a file's name says; nil where it says none.
    private func byName(_ file: File, called address: String) throws -> SceneDraft? {
        let product = file.product
        let band = file.words.longest(of: product.bands, \.names)
        let mask = file.words.longest(of: product.masks, \.names)
        var source = SceneDraft.Source(address: file.path)
        if let mask, !file.words.isQualified(mask.range), mask.range.count >= band?.range.count ?? 0 {
            source.mask = mask.thing
            return draft(file, [BandName.classification: source], without: mask.range, called: address)
        }
        guard let band, file.words.longest(of: product.stack, { [$0] }) == nil, try fits(file) else {
            return nil
        }
        source.isQualified = file.words.isQualified(band.range)
        var sources = [band.thing.name: source]
        // The request may call it by more of its name.
        if let word = file.words.longest(of: (wishes.words ?? []).sorted(), { [NameWords($0)] }),
            product[word.thing] == nil, word.range.overlaps(band.range),
            !source.isQualified || word.range.upperBound > band.range.upperBound
        {
            sources[word.thing] = SceneDraft.Source(address: file.path)
        }
        return draft(file, sources, without: band.range, called: address)
    }

    /// A band that the profile does not list and the request names, such as an angle.
    private func byWord(_ file: File, beside other: String, called address: String) -> SceneDraft? {
        let name = file.match?[.band] ?? BandFileName.stem(SourceAddress.name(of: file.path))
        guard let (word, range) = PlainScenes.word(in: name, wishes, beside: other),
            file.product[word] == nil, BandWords.usualBands(of: word).isEmpty
        else { return nil }
        return draft(file, [word: SceneDraft.Source(address: file.path)], without: range, called: address)
    }

    private func fits(_ file: File) throws -> Bool {
        guard let sample = file.product.sample, wishes.product == nil else { return true }
        let stored = try files.info(file.path).bands[0].sample
        return stored == sample || !stored.isInteger && !sample.isInteger
    }

    /// What the first product that fits finds in a file, by descriptions and numbers, else by its name.
    private func byContents(_ named: [File], called address: String) throws -> [SceneDraft] {
        let raster = try RasterContents(named[0].path, in: files, wishes)
        for file in named {
            let (product, labels) = (file.product, raster.layers.map { NameWords($0.label) })
            if raster.layers.count == 1, bands.isEmpty, let part = try byName(file, called: address) {
                return try raster.steps(of: part)
            }
            let isStack = product.stack.isEmpty || file.words.longest(of: product.stack, { [$0] }) != nil
            let count = product.bands.compactMap(\.number).max()
            guard wishes.product != nil || isStack && raster.layers.count >= count ?? 0,
                try raster.hasVariables || fits(file)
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
                !file.isOfFolder, let part = byWord(file, beside: "", called: address)
            {
                return try raster.steps(of: part)
            }
            guard !sources.isEmpty else { continue }
            if let place = labels.firstIndex(where: { product.mask(named: $0) != nil }), bands.isEmpty {
                sources[BandName.classification] = raster.layers[place].source
                sources[BandName.classification]?.mask = product.mask(named: labels[place])
            }
            sources.merge(
                PlainScenes.sources(in: raster, wishes, byNumber: false).filter { product[$0.key] == nil }
            ) { own, _ in own }
            let stack = file.words.longest(of: product.stack, { [$0] })?.range
            return try raster.steps(of: draft(file, sources, without: stack, called: address))
        }
        return []
    }

    /// The places of a product's bands among some descriptions. One that is nothing but a band's name goes
    /// before one that contains it.
    static func sources(_ labels: [NameWords], of product: Product) -> [String: Int] {
        var found: [String: Int] = [:]
        for isExact in [true, false] {
            for (place, label) in labels.enumerated() where product.mask(named: label) == nil {
                let exact = product[label.identifier]?.name
                let near = label.longest(of: product.bands, \.names).flatMap {
                    label.isQualified($0.range) ? nil : $0.thing.name
                }
                let name = isExact ? exact : exact ?? near
                if let name, found[name] == nil { found[name] = place }
            }
        }
        return found
    }

    /// - Parameter band: the bytes of the name that say what the file holds.
    private func draft(
        _ file: File, _ sources: [String: SceneDraft.Source], without band: Range<Int>?,
        called address: String
    ) -> SceneDraft {
        let (places, folder) = (files.names(above: file.path), SourceAddress.folder(of: file.path))
        let rest = BandFileName.stem(places[0]).utf8.enumerated().filter { band?.contains($0.offset) != true }
        let isInside = !file.isOfFolder && file.match?[.band] == nil
        var id = file.match?.identity(without: isInside ? band : nil) ?? ""
        // A folder with a product's name may hold several dates.
        if file.isOfFolder, file.match?.stamp == nil || id.isEmpty {
            let own = NameWords.joined(rest.map(\.element))
            id = own.isEmpty ? SourceAddress.name(of: folder) : own
        }
        var about = Acquisition(id: id, sensor: file.product.sensor)
        about.describe(as: file.product, file.match)
        about.evidence = wishes.product == nil ? .name : .request
        about.date = about.date ?? NamedDate.of(places)
        var draft = SceneDraft(address: address, about: about, sources: sources)
        draft.whole = SourceAddress.join(folder, id)
        draft.isUnnamed = file.match == nil
        return draft
    }
}

extension Acquisition {
    /// Takes what a product's profile, and its pattern for the scene's name, tell.
    mutating func describe(as product: Product, _ match: NamePattern.Match?) {
        (self.product, sensor) = (product, product.sensor)
        tile = match?[.tile] ?? tile
        date = date ?? match?.stamp.flatMap(Timestamp.seconds).map { SceneDate($0, .profile) }
        if product.passes?.namesDatatake == true, match?[.hh] != nil { datatake = match?.stamp }
    }
}
