import Mosaic
import Raster

/// A kind of scenes, as its profile describes it (Profiles.md): how its files and items are recognised, its
/// bands, numbers, masks and passes.
public struct Product: Hashable, Sendable {
    /// One band, and what its numbers mean: value = scale · number + offset.
    struct Band: Sendable {
        /// What expressions call it.
        var name: String
        /// What files, assets and descriptions call it; `name` is the first.
        var names: [NameWords] = []
        /// Its place in a file with all bands, from 1.
        var number: Int?
        /// Without a scale, reflectance is stored in one of the ways of the product's sensor.
        var facts = BandFacts()
        /// Those of them that the maker's files get wrong.
        var corrects: [Correctable] = []
        /// What its values lie in; tells whether floating-point samples were scaled already.
        var range: ClosedRange<Double>?
        /// The band that is read where this one is missing.
        var fallback: String?

        var isReflectance: Bool { facts.unit == "reflectance" || BandName.common.contains(name) }
    }

    enum Correctable: String, CaseIterable, Sendable { case scale, nodata, valid }

    /// A classification, and how it is decoded: by its flags, or without any as SCL.
    struct Mask: Codable, Hashable, Sendable {
        var title: String
        var names: [NameWords]
        /// Of one that several products have.
        var id: String?
        var coding: MaskCoding?
    }

    /// When its satellites come by.
    struct Passes: Sendable {
        /// A satellite's day in the cycle, for some time; in seconds since 1970.
        struct Slot: Sendable {
            var satellite: String
            var day: Int
            var from: Double
            var until = Double.infinity
            /// It takes pictures of some places only.
            var isOptional = false
        }

        var rule: PassRule
        /// Whether the time in a name is the beginning of the datatake.
        var namesDatatake = false
        /// Days until a satellite flies the same track; 0: nobody can say which passes a catalogue must have.
        var cycle = 0
        var slots: [Slot] = []
        /// Degrees of the sun at noon below which no picture is taken.
        var leastSun = 0.0
    }

    /// What `product` takes.
    public var name: String
    /// For people.
    public var title: String
    /// The profile as it is written.
    public var text = ""
    var sensor = Scene.Sensor.plain
    /// Names of its files without their endings, of their folders, and ids of its items.
    var files: [NamePattern] = []
    /// What the file with all bands is called beside that.
    var stack: [NameWords] = []
    /// The type of its samples, where another product has the same names.
    var sample: SampleType?
    var collections: [NamePattern] = []
    var platforms: [NamePattern] = []
    /// Where bare band codes may be its own (`BandCodes`): words in any name above a file that tell it, words
    /// that do in a file's own name, and bands that not every such product has.
    var words: [NamePattern] = []
    var hints: [NamePattern] = []
    var marks: [NamePattern] = []
    var years = 0...9999
    /// Metres: pixels of these sizes are its own, and none of its pixels is smaller.
    var pixels: [Double] = []
    var finest = 0.0
    var bands: [Band] = [] {
        didSet {
            let pairs = bands.indices.flatMap { place in bands[place].names.map { ($0.identifier, place) } }
            places = Dictionary(pairs) { first, _ in first }
        }
    }
    var masks: [Mask] = []
    var passes: Passes?
    /// What holds for all bands.
    var usual = Band(name: "")
    /// Whether a scale above 1 in its files is a divisor.
    var divides = false
    var isBuiltIn = false
    /// Of plain numbers: what the names of bands tell.
    var reflectances: [NamePattern] = []
    var classes: [NamePattern] = []
    var qualifiers: Set<String> = []
    var maskMakers: [MaskMaker] = []
    /// In `bands`, by all their names.
    private var places: [String: Int] = [:]

    init(name: String, title: String) { (self.name, self.title) = (name, title) }

    public static func == (a: Product, b: Product) -> Bool { a.name == b.name }
    public func hash(into hasher: inout Hasher) { hasher.combine(name) }

    /// What expressions call its bands.
    public var bandNames: [String] { bands.map(\.name) }

    /// Whether its files are found by the codes of their bands, as people rename and export them at will.
    /// Those of all others are found by the profile alone.
    var sharesCodes: Bool { !words.isEmpty }

    /// Whether the profile alone says how its files are read.
    var isDescribed: Bool { !sharesCodes && sensor != .earthDaily && self != .plain }

    /// The band with this name or code, in any case.
    subscript(_ code: String) -> Band? { places[code.lowercased()].map { bands[$0] } }

    /// What expressions call the band with a code (`B04`, `SR_B4`); a common name stays what it is.
    func band(_ code: String) -> String? {
        self[code]?.name ?? BandName.common.first { $0 == code.lowercased() }
    }

    /// The band with this name, or with whose name it ends, as `250m_16_days_ndvi` does.
    func band(called word: String) -> Band? {
        if let own = self[word] { return own }
        guard isDescribed, let found = NameWords(word).longest(of: bands, \.names) else { return nil }
        return found.range.upperBound == word.utf8.count ? found.thing : nil
    }

    /// What goes before an item and a file.
    ///
    /// - Parameter stated: what these say, in this order.
    func correction(of band: Band?, stated: [BandFacts]) -> BandFacts {
        var right = BandFacts()
        let (own, wrong, said) = (band?.facts, band?.corrects ?? [], stated.first { $0.scale != nil })
        if divides, let scale = said?.scale, scale > 1 { right.scale = 1 / scale }
        // Files repeat the product's scale rounded, as a divisor, or without its offset.
        if let scale = own?.scale {
            let isRepeated = said?.scale.map {
                BandDescription.agree($0, scale) || BandDescription.agree(1 / $0, scale)
            }
            let hasOther = said?.offset.map { $0 != 0 && !BandDescription.agree($0, own?.offset ?? 0) }
            if wrong.contains(.scale) || isRepeated == true && hasOther != true {
                (right.scale, right.offset) = (scale, own?.offset)
            }
        }
        if wrong.contains(.nodata) { right.nodata = own?.nodata }
        if wrong.contains(.valid) { right.valid = own?.valid }
        return right
    }

    /// Its mask that a name speaks of.
    func mask(named name: NameWords) -> Mask? {
        name.longest(of: masks, \.names).flatMap { name.isQualified($0.range) ? nil : $0.thing }
    }
}

extension Product {
    /// The products that are recognised, in the order of their names.
    public static let builtIn: [Product] = embeddedProfiles.filter { !isOfMasks($0) }.map(embedded)
    /// Has the masks that several products have, and those that users bring.
    static let sharedMasks = embeddedProfiles.filter(isOfMasks).map(embedded)[0]

    private static func isOfMasks(_ text: String) -> Bool { text.hasPrefix("name: masks\n") }

    private static func embedded(_ text: String) -> Product {
        do {
            var product = try Product(yaml: text)
            product.isBuiltIn = true
            return product
        } catch { preconditionFailure("a built-in profile: \(error)") }
    }

    static let sentinel2 = known("sentinel-2")
    /// Landsat 4, 5 and 7.
    static let landsat7 = known("landsat-7")
    /// Landsat 8 and 9.
    static let landsat8 = known("landsat-8")
    static let earthDaily = known("earthdaily")
    static let plain = known("plain")

    /// Those whose bands bare codes may mean.
    static let coded = [sentinel2, landsat7, landsat8]
    /// Those that the profile alone describes; one with more bands goes before its smaller twin.
    static let described = builtIn.filter(\.isDescribed).sorted { $0.bands.count > $1.bands.count }

    private static func known(_ name: String) -> Product {
        guard let product = named(name) else { preconditionFailure("no profile \(name)") }
        return product
    }

    /// The built-in one of this name, with or without its hyphens.
    static func named(_ name: String) -> Product? { byName[name.lowercased().filter { $0 != "-" }] }

    private static let byName = Dictionary(builtIn.map { ($0.name.filter { $0 != "-" }, $0) }) { $1 }

    /// What `product` of a request says: the name of a built-in one, or a profile.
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
            let near = NearNames.of(text, among: names).first.map { "did you mean \($0)? Use" } ?? "use"
            throw RequestError(
                "unknown product \(text.quoted); \(near) one of \(names.joined(separator: ", ")), or a "
                    + "profile in YAML")
        }
        self = product
    }

    /// Of `coded`, those that a name speaks of: `LE07_L2SP_…`, `T33TWM_…`, `landsat8.tif`, `Sentinel-2`.
    ///
    /// - Parameter isLoose: also take short words, such as `etm` and `l8`, which say little far up.
    static func named(in name: String, isLoose: Bool = false) -> Set<Product> {
        var found: Set<Product> = []
        var (isLandsat, last) = (false, "")
        for token in NameWords(name).words {
            let word = ["sentinel", "landsat"].contains(last) ? last + token : token
            last = token
            found.formUnion(
                coded.filter { $0.words.match(word) != nil || isLoose && $0.hints.match(word) != nil })
            isLandsat = isLandsat || word.hasPrefix("landsat")
        }
        return found.isEmpty && isLandsat ? [.landsat7, .landsat8] : found
    }

    /// Of `coded`, the product whose own name the first of these is that is one.
    static func ofProduct(_ names: [String]) -> Product? {
        names.lazy.compactMap { name in coded.first { $0.files.match(name) != nil } }.first
    }
}
