import Basics
import Formats
import Products
import Projection
import Requests

/// Checks a scene that was identified as Sentinel-2 or Landsat by its band codes alone. Many sensors have a
/// band `B04`, so any contradicting evidence is an error (Description.md, Products). A draft is a scene as
/// known from names and metadata.
enum BandCodeCheck {
    /// Name patterns of other sensors with numbered bands.
    private static let otherSensors = [
        "modis", "m[oyc]d##*", "viirs", "vnp##*", "vj1##*", "aster", "worldview*", "wv#", "wv0#", "geoeye*",
        "quickbird",
        "ikonos", "planet", "planetscope", "superdove", "skysat", "rapideye", "spot#", "pleiades*", "cbers*",
        "gaofen*", "gf#", "prisma", "enmap", "hyperion", "venus", "olci", "sentinel3*", "s3[ab]", "goes##",
        "himawari*", "micasense", "altum", "sequoia", "mavic*", "drone", "uav",
    ].compactMap { try? NamePattern($0) }

    /// - Throws: `SceneError` if a name, a band description or the pixel size contradicts the product.
    static func check(_ draft: SceneDraft, in files: SceneFiles) throws {
        guard draft.about.evidence == .bandCodes, let reason = contradiction(draft, files) else { return }
        let product = draft.about.profile
        throw SceneError(
            "cannot read scene \(draft.address.onOneLine): its bands are named like those of "
                + "\(product.title), but \(reason); name the product with `product`, such as "
                + "`product=\(product.name)`, or assign the bands of a raster with `bands`. To use the "
                + "values as stored, set `product=plain` `indices=BAND`", isAboutBands: true)
    }

    /// Returns the first word in the names that denotes another sensor.
    static func sensor(namedIn names: some Sequence<String>) -> String? {
        names.flatMap { NameWords($0).words }.first { otherSensors.match($0) != nil }
    }

    private static func contradiction(_ draft: SceneDraft, _ files: SceneFiles) -> String? {
        let sources = draft.sources.filter { $0.key != BandName.classification }.sorted { $0.key < $1.key }
        // A recognised cloud mask confirms the product.
        guard let first = sources.first?.value, draft.sources[BandName.classification] == nil else {
            return nil
        }
        if let word = sensor(namedIn: files.names(above: first.address).prefix(2)) {
            return "its name says \(word)"
        }
        for (name, source) in sources where source.isLocal || source == first {
            // An unreadable file is reported later, when its band is opened.
            guard let info = try? files.info(source.address), info.bands.count >= source.number else {
                continue
            }
            if let reason = pixelSizeConflict(info.grid, against: draft.about.profile) { return reason }
            let description = info.bands[source.number - 1].description ?? ""
            let colours = NameWords(description).words.filter {
                ["blue", "green", "red", "nir", "angle"].contains($0)
            }
            if colours.count == 1, colours[0] != name.prefix(colours[0].count),
                !description.lowercased().contains("edge")
            {
                return "the band that would be \(name) is described as \(description.quoted)"
            }
        }
        return nil
    }

    private static func pixelSizeConflict(_ grid: Grid, against product: Product) -> String? {
        guard let metres = grid.metres else { return nil }
        let shown = "its pixels of \(Float((metres * 100).rounded() / 100)) m"
        if metres < product.finest { return "\(shown) are too small for that product" }
        let isOfOtherProduct = Product.builtIn.contains { $0.pixels.contains { abs($0 - metres) < 0.01 } }
        return isOfOtherProduct ? "\(shown) match another product" : nil
    }
}

extension Grid {
    /// The approximate height of a pixel on the ground, or nil if PROJ does not know the CRS.
    var metres: Double? {
        (try? CoordinateSystem(crs)).map { pixelHeight * ($0.isGeographic ? 111_195 : $0.metresPerUnit) }
    }
}
