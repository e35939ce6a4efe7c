import Products
import Requests

// Resolves the identifiers in a formula to the bands of a scene (Rules.md, Bands). A profile
// defines a product's bands; `.plain` stands for a raster of no known product.

extension Acquisition {
    /// Returns the scene's name for the band that an identifier refers to, or nil if it has no such band.
    ///
    /// - Parameter has: returns whether the scene has a band of the given name.
    package func band(for identifier: String, _ has: (String) -> Bool) -> String? {
        if has(identifier), identifier != BandName.classification { return identifier }
        if let profileBand = profile[identifier] {
            return [profileBand.name, profileBand.fallback].compactMap(\.self).first(where: has)
        }
        if identifier == "nir", has("nir08") { return "nir08" }
        // Sentinel-2 and Landsat codes also work for scenes without codes, and for each other's scenes.
        guard sensor != .plain || profile == .plain, !OutputLayer.builtInNames.contains(identifier) else {
            return nil
        }
        return FormulaNames.defaultBands(of: identifier).first.flatMap {
            has($0) ? $0 : $0 == identifier ? nil : band(for: $0, has)
        }
    }

    /// Returns whether a band of this scene overrides the usual meaning of a band code or a built-in index.
    func overridesMeaning(_ identifier: String, _ has: (String) -> Bool) -> Bool {
        if FormulaNames.dates.contains(identifier) { return band(for: identifier, has) != nil }
        guard OutputLayer.builtInNames.contains(identifier) else {
            guard let name = FormulaNames.defaultBands(of: identifier).first else { return false }
            return has(identifier)
                || profile[identifier].map { $0.name != name } ?? (sensor == .plain && profile != .plain)
        }
        return has(identifier)
            && (profile[identifier] != nil
                || FormulaNames.defaultBands(of: identifier).contains { band(for: $0, has) == nil })
    }
}

extension SceneDraft {
    func has(_ name: String) -> Bool { sources[name] != nil }

    /// Whether the scene has any band other than its cloud mask.
    var hasBands: Bool { sources.keys.contains { $0 != BandName.classification } }

    /// Returns the key in `sources` of the band that an identifier in a formula refers to.
    func band(for identifier: String) -> String? { about.band(for: identifier, has) }

    /// Returns the identifiers that refer to a band or mask of this scene.
    func bands(among identifiers: Set<String>) -> Set<String> {
        identifiers.filter { band(for: $0) != nil || masks[$0] != nil }
    }

    /// The scene's masks, keyed by their names in formulas.
    var masks: [String: Source] {
        ([sources[BandName.classification]].compactMap(\.self) + moreMasks).reduce(into: [:]) { all, source in
            let mask =
                source.mask ?? Product.Mask.matchingSuffix(of: source.name) ?? about.profile.masks.first
                ?? .scl
            for name in mask.names where all[name.identifier] == nil { all[name.identifier] = source }
        }
    }
}

extension [SceneDraft] {
    /// Returns the sorted identifiers that refer to stored bands of exactly that name. A stored index is used
    /// only if all reflectance scenes have it.
    func storedBands(among identifiers: Set<String>) -> [String] {
        identifiers.sorted().filter { identifier in
            contains { $0.about.overridesMeaning(identifier, $0.has) }
                && (!OutputLayer.builtInNames.contains(identifier)
                    || allSatisfy { $0.has(identifier) || !BandName.common.contains(where: $0.has) })
        }
    }

    /// All names by which formulas may refer to the bands of these scenes.
    var bandNames: Set<String> {
        let described = Set(map(\.about.profile)).flatMap(\.bands).flatMap(\.names).map(\.identifier)
        return Set(flatMap { $0.sources.keys + $0.otherBands } + described).subtracting([
            BandName.classification
        ]).union(flatMap(\.masks.keys))
    }
}
