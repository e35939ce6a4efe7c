import Mosaic

// Which band of a scene a word of a formula means (Recognition.md, Names of bands).

extension Acquisition {
    /// The name under which a scene has the band that a word means; nil where it has none.
    ///
    /// - Parameter has: whether it has a band of a name.
    func band(meant word: String, _ has: (String) -> Bool) -> String? {
        if has(word), word != BandName.classification { return word }
        if let own = profile[word] { return [own.name, own.fallback].compactMap(\.self).first(where: has) }
        if word == "nir", has("nir08") { return "nir08" }
        // Codes of Sentinel-2 and Landsat are also used for scenes that have none, or those of the other one.
        guard sensor != .plain || profile == .plain, !SpectralIndex.builtInNames.contains(word) else {
            return nil
        }
        return BandWords.usualBands(of: word).first.flatMap {
            has($0) ? $0 : $0 == word ? nil : band(meant: $0, has)
        }
    }

    /// Whether a code or the name of a built-in index means a band of its own here, and not what it usually
    /// does.
    func hasOwnMeaning(_ word: String, _ has: (String) -> Bool) -> Bool {
        if BandWords.dates.contains(word) { return band(meant: word, has) != nil }
        guard SpectralIndex.builtInNames.contains(word) else {
            guard let name = BandWords.usualBands(of: word).first else { return false }
            return has(word)
                || profile[word].map { $0.name != name } ?? (sensor == .plain && profile != .plain)
        }
        return has(word)
            && (profile[word] != nil
                || BandWords.usualBands(of: word).contains { band(meant: $0, has) == nil })
    }
}

extension SceneDraft {
    func has(_ name: String) -> Bool { sources[name] != nil }

    /// Whether it has more than a mask.
    var hasBands: Bool { sources.keys.contains { $0 != BandName.classification } }

    /// The name in `sources` of the band that a word means.
    func band(meant word: String) -> String? { about.band(meant: word, has) }

    /// Of some words, those that it has a band for.
    func bands(among words: Set<String>) -> Set<String> {
        words.filter { band(meant: $0) != nil || masks[$0] != nil }
    }

    /// Its masks by the words that formulas have for them.
    var masks: [String: Source] {
        ([sources[BandName.classification]].compactMap(\.self) + moreMasks).reduce(into: [:]) { all, source in
            let mask = source.mask ?? Product.Mask.ending(source.name) ?? about.profile.masks.first ?? .scl
            for name in mask.names where all[name.identifier] == nil { all[name.identifier] = source }
        }
    }
}

extension [SceneDraft] {
    /// Of some words those that are bands under this very name, sorted. An index is taken as it is stored
    /// only where all scenes of reflectance have it.
    func ownBands(among words: Set<String>) -> [String] {
        words.sorted().filter { word in
            contains { $0.about.hasOwnMeaning(word, $0.has) }
                && (!SpectralIndex.builtInNames.contains(word)
                    || allSatisfy { $0.has(word) || !BandName.common.contains(where: $0.has) })
        }
    }

    /// All that formulas may call their bands.
    var bandNames: Set<String> {
        let described = Set(map(\.about.profile)).flatMap(\.bands).flatMap(\.names).map(\.identifier)
        return Set(flatMap { $0.sources.keys + $0.otherBands } + described).subtracting([
            BandName.classification
        ]).union(flatMap(\.masks.keys))
    }
}
