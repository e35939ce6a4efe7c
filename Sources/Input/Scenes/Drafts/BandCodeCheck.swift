import Mosaic
import Raster

/// Many sensors call a band `B04`. Where such codes alone speak for Sentinel-2 or Landsat, nothing else may
/// speak against it (Recognition.md, Evidence).
enum CodeDoubt {
    /// Other sensors with numbered bands, as people write them in names.
    private static let others = [
        "modis", "m[oyc]d##*", "viirs", "vnp##*", "vj1##*", "aster", "worldview*", "wv#", "wv0#", "geoeye*",
        "quickbird",
        "ikonos", "planet", "planetscope", "superdove", "skysat", "rapideye", "spot#", "pleiades*", "cbers*",
        "gaofen*", "gf#", "prisma", "enmap", "hyperion", "venus", "olci", "sentinel3*", "s3[ab]", "goes##",
        "himawari*", "micasense", "altum", "sequoia", "mavic*", "drone", "uav",
    ].compactMap { try? NamePattern($0) }

    /// - Throws: `SceneError` when a name, a band's description or the size of the pixels says otherwise.
    static func check(_ draft: SceneDraft, in files: SceneFiles) throws {
        guard draft.about.evidence == .bandCodes, let reason = reason(draft, files) else { return }
        let product = draft.about.profile
        throw SceneError(
            "cannot read scene \(draft.address.onOneLine): its bands have the codes of \(product.title), but "
                + "\(reason); say what it is with `product`, such as `product=\(product.name)` or "
                + "`product=plain`, or assign the bands of a raster with `bands`", isAboutBands: true)
    }

    /// The word for another sensor in some names.
    static func sensor(namedIn names: some Sequence<String>) -> String? {
        names.flatMap { NameWords($0).words }.first { others.match($0) != nil }
    }

    private static func reason(_ draft: SceneDraft, _ files: SceneFiles) -> String? {
        let sources = draft.sources.filter { $0.key != BandName.classification }.sorted { $0.key < $1.key }
        // A classification with one of their names speaks for them, too.
        guard let first = sources.first?.value, draft.sources[BandName.classification] == nil else {
            return nil
        }
        if let word = sensor(namedIn: files.names(above: first.address).prefix(2)) {
            return "its name says \(word)"
        }
        for (name, source) in sources where source.isLocal || source == first {
            // Whoever reads the band says what is wrong with its file.
            guard let info = try? files.info(source.address), info.bands.count >= source.number else {
                continue
            }
            if let reason = pixels(info.grid, against: draft.about.profile) { return reason }
            let description = info.bands[source.number - 1].description ?? ""
            let said = NameWords(description).words.filter {
                ["blue", "green", "red", "nir", "angle"].contains($0)
            }
            if said.count == 1, said[0] != name.prefix(said[0].count),
                !description.lowercased().contains("edge")
            {
                return "what would be \(name) is described as \(description.quoted)"
            }
        }
        return nil
    }

    private static func pixels(_ grid: Grid, against product: Product) -> String? {
        guard let metres = grid.metres else { return nil }
        let shown = "its pixels of \(Float((metres * 100).rounded() / 100)) m"
        if metres < product.finest { return "\(shown) are too small for it" }
        let isOther = Product.builtIn.contains { $0.pixels.contains { abs($0 - metres) < 0.01 } }
        return isOther ? "\(shown) are those of another product" : nil
    }
}

extension Grid {
    /// The height of a pixel on the ground, about; nil when PROJ does not know the system.
    var metres: Double? {
        (try? CoordinateSystem(crs)).map { pixelHeight * ($0.isGeographic ? 111_195 : $0.metresPerUnit) }
    }
}
