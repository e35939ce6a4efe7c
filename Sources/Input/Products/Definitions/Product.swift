import Basics
package import Requests

/// Describes a data product, such as Sentinel-2, as defined by its YAML profile (Profiles.md): how its files
/// and items are recognised, and its bands, scaling, masks and orbits.
public struct Product: Hashable, Sendable {
    /// One band, and what its numbers mean: value = scale · number + offset.
    package struct Band: Sendable {
        /// The band's name in expressions.
        package var name: String
        /// The band's aliases in files, assets and descriptions, starting with `name`.
        package var names: [NameWords] = []
        /// The band's number in a file with all bands, from 1.
        package var number: Int?
        /// The scale, offset and nodata. Without a scale, reflectance follows the sensor's conventions.
        package var facts = BandFacts()
        /// The metadata, such as the scale, that the producer's files get wrong and the profile overrides.
        var corrects: [Correctable] = []
        /// The range of physical values, which shows whether floating-point samples are already scaled.
        package var range: ClosedRange<Double>?
        /// The band that is read where this one is missing.
        package var fallback: String?

        package var isReflectance: Bool { facts.unit == "reflectance" || BandName.common.contains(name) }
    }

    enum Correctable: String, CaseIterable, Sendable { case scale, nodata, valid }

    /// A cloud mask. It is decoded by `coding`, or else as Sentinel-2's scene classification (SCL).
    package struct Mask: Codable, Hashable, Sendable {
        package var title: String
        package var names: [NameWords]
        /// The id in `masks.yaml`, if several products share the mask.
        package var id: String?
        package var coding: MaskCoding?
    }

    /// The revisit schedule of the product's satellites.
    package struct Passes: Sendable {
        /// A satellite's day in the repeat cycle, valid between two times in seconds since 1970.
        package struct Slot: Sendable {
            package var satellite: String
            package var day: Int
            package var from: Double
            package var until = Double.infinity
            /// Whether the satellite images only some areas.
            package var isOptional = false
        }

        package var rule: PassRule
        /// Whether the time in a name is the beginning of the datatake.
        package var hasDatatakeInName = false
        /// The repeat cycle in days, or 0 if the passes cannot be predicted.
        package var cycle = 0
        package var slots: [Slot] = []
        /// The noon sun elevation in degrees below which no image is taken.
        package var minSunElevation = 0.0
    }

    /// The name that the `product` option accepts.
    public var name: String
    /// The display name.
    public var title: String
    /// The profile's YAML source.
    public var text = ""
    package var sensor = Scene.Sensor.plain
    /// Patterns for file names without extensions, folder names and item ids.
    package var files: [NamePattern] = []
    /// The words in a file name that mark the file with all bands.
    package var stack: [NameWords] = []
    /// The sample type, if it is needed to distinguish products with the same names.
    package var sample: SampleType?
    package var collections: [NamePattern] = []
    package var platforms: [NamePattern] = []
    /// These patterns attribute bare band codes to the product (`BandCodes`). `words` apply to any part of a
    /// path, `hints` only to the file name, and `marks` are distinctive band names.
    var words: [NamePattern] = []
    var hints: [NamePattern] = []
    var marks: [NamePattern] = []
    package var years = 0...9999
    /// The pixel sizes in metres that identify the product. No pixel is smaller than `finest`.
    package var pixels: [Double] = []
    package var finest = 0.0
    package var bands: [Band] = [] {
        didSet {
            let pairs = bands.indices.flatMap { index in bands[index].names.map { ($0.identifier, index) } }
            bandIndices = Dictionary(pairs) { first, _ in first }
        }
    }
    package var masks: [Mask] = []
    package var passes: Passes?
    /// The defaults for all bands.
    package var bandDefaults = Band(name: "")
    /// Whether a scale above 1 in its files is a divisor.
    var divides = false
    /// Whether a stored number is multiplied by its magnitude before it is scaled.
    package var isSquared = false
    /// Whether only the folders above a file tell its date, because digits in its name are random.
    package var isDatedByFolder = false
    package var isBuiltIn = false
    /// Name patterns that classify the bands of unknown products.
    var reflectances: [NamePattern] = []
    var classes: [NamePattern] = []
    var qualifiers: Set<String> = []
    var maskTools: [MaskTool] = []
    /// Maps every band alias to its index in `bands`.
    private var bandIndices: [String: Int] = [:]

    init(name: String, title: String) {
        self.name = name
        self.title = title
    }

    public static func == (a: Product, b: Product) -> Bool { a.name == b.name }
    public func hash(into hasher: inout Hasher) { hasher.combine(name) }

    /// The names of the bands in expressions.
    public var bandNames: [String] { bands.map(\.name) }

    /// Whether files are recognised by their band codes, because users rename and export them freely. Other
    /// products are recognised by the profile's patterns alone.
    package var usesBandCodes: Bool { !words.isEmpty }

    /// Whether the profile alone says how its files are read.
    package var isProfileDefined: Bool { !usesBandCodes && sensor != .earthDaily && self != .plain }

    /// The band with this name or code, in any case.
    package subscript(_ code: String) -> Band? { bandIndices[code.lowercased()].map { bands[$0] } }

    /// Returns the band name for a code (`B04`, `SR_B4`). A common name is returned unchanged.
    package func band(_ code: String) -> String? {
        self[code]?.name ?? BandName.common.first { $0 == code.lowercased() }
    }

    /// Returns the band with this name, or the band whose name ends `word`, as in `250m_16_days_ndvi`.
    package func band(called word: String) -> Band? {
        if let exact = self[word] { return exact }
        guard isProfileDefined, let found = NameWords(word).longest(of: bands, \.names) else { return nil }
        return found.range.upperBound == word.utf8.count ? found.thing : nil
    }

    /// Returns the band metadata with which the profile overrides that of a STAC item and a file.
    ///
    /// - Parameter stated: the metadata of the item and of the file, in this order.
    package func correction(of band: Band?, stated: [BandFacts]) -> BandFacts {
        var corrected = BandFacts()
        let profileFacts = band?.facts
        let overridden = band?.corrects ?? []
        let declared = stated.first { $0.scale != nil }
        if divides, let scale = declared?.scale, scale > 1 { corrected.scale = 1 / scale }
        // Files repeat the product's scale rounded, as a divisor, or without its offset.
        if let scale = profileFacts?.scale {
            let repeatsScale = declared?.scale.map {
                BandDescription.agree($0, scale) || BandDescription.agree(1 / $0, scale)
            }
            let hasOtherOffset = declared?.offset.map {
                $0 != 0 && !BandDescription.agree($0, profileFacts?.offset ?? 0)
            }
            if overridden.contains(.scale) || repeatsScale == true && hasOtherOffset != true {
                (corrected.scale, corrected.offset) = (scale, profileFacts?.offset)
            }
        }
        if overridden.contains(.nodata) { corrected.nodata = profileFacts?.nodata }
        if overridden.contains(.valid) { corrected.valid = profileFacts?.valid }
        return corrected
    }

    /// Returns the product's mask that a name refers to.
    package func mask(named name: NameWords) -> Mask? {
        name.longest(of: masks, \.names).flatMap { name.isQualified($0.range) ? nil : $0.thing }
    }
}

extension Product {
    /// The products that are recognised, in the order of their names.
    public static let builtIn: [Product] = embeddedProfiles.filter { !isOfMasks($0) }.map(embedded)
    /// A pseudo-product with the masks that several products share, and the formats of custom masks.
    package static let sharedMasks = embeddedProfiles.filter(isOfMasks).map(embedded)[0]

    private static func isOfMasks(_ text: String) -> Bool { text.hasPrefix("name: masks\n") }

    private static func embedded(_ text: String) -> Product {
        do { return try Product(builtIn: text) } catch { preconditionFailure("a built-in profile: \(error)") }
    }

    package static let sentinel2 = known("sentinel-2")
    /// Landsat 4, 5 and 7.
    package static let landsat7 = known("landsat-7")
    /// Landsat 8 and 9.
    package static let landsat8 = known("landsat-8")
    package static let earthDaily = known("earthdaily")
    package static let plain = known("plain")

    /// The products to which bare band codes may refer.
    package static let withBandCodes = [sentinel2, landsat7, landsat8]
    /// The products that a profile alone describes. Variants with more bands are tried first.
    package static let profileDefined = builtIn.filter(\.isProfileDefined).sorted {
        $0.bands.count > $1.bands.count
    }

    private static func known(_ name: String) -> Product {
        guard let product = named(name) else { preconditionFailure("no profile \(name)") }
        return product
    }

    /// Returns the built-in product of this name, ignoring hyphens.
    package static func named(_ name: String) -> Product? { byName[name.lowercased().filter { $0 != "-" }] }

    private static let byName = Dictionary(builtIn.map { ($0.name.filter { $0 != "-" }, $0) }) { $1 }

    /// Parses a request's `product`, which is either a built-in name or a YAML profile.
    ///
    /// - Throws: `RequestError` for an unknown name and a profile that cannot be used.
    public init(requested text: String) throws {
        guard !text.contains(":") else {
            do { try self.init(yaml: text) } catch {
                throw RequestError("cannot use the profile in `product`: \(error)")
            }
            return
        }
        guard let product = Self.named(text) else {
            let names = Self.builtIn.map(\.name)
            let near = NameSuggestions.use(insteadOf: text, among: names)
            throw RequestError(
                "unknown product \(text.quoted); \(near) one of \(names.joined(separator: ", ")), or a "
                    + "profile in YAML")
        }
        self = product
    }

    /// Returns the `withBandCodes` products that a name mentions: `LE07_L2SP_…`, `T33TWM_…`, `landsat8.tif`.
    ///
    /// - Parameter isLoose: also accept short words like `etm` and `l8`, which mean little in parent folders.
    package static func named(in name: String, isLoose: Bool = false) -> Set<Product> {
        var found: Set<Product> = []
        var isLandsat = false
        var last = ""
        for token in NameWords(name).words {
            let word = ["sentinel", "landsat"].contains(last) ? last + token : token
            last = token
            found.formUnion(
                withBandCodes.filter { $0.words.match(word) != nil || isLoose && $0.hints.match(word) != nil }
            )
            isLandsat = isLandsat || word.hasPrefix("landsat")
        }
        return found.isEmpty && isLandsat ? [.landsat7, .landsat8] : found
    }

    /// Returns the `withBandCodes` product of the first name that matches an official naming pattern.
    package static func ofOfficialName(_ names: [String]) -> Product? {
        names.lazy.compactMap { name in withBandCodes.first { $0.files.match(name) != nil } }.first
    }
}
