import Mosaic
import Raster

/// A kind of scenes, as its profile describes it (Products.md): how its files and items are recognised, its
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
        /// nil: reflectance, stored in one of the ways of the product's sensor.
        var scale: Double?
        var offset = 0.0
        var nodata: Double?
        var unit: String?
        /// What its values lie in; tells whether floating-point samples were scaled already.
        var range: ClosedRange<Double>?
        /// The band that is read where this one is missing.
        var fallback: String?

        var isReflectance: Bool { unit == "reflectance" || BandName.common.contains(name) }
    }

    /// A classification, and how it is decoded: by flags that the program knows, by its own, or as SCL.
    struct Mask: Hashable, Sendable {
        var title: String
        var names: [NameWords]
        var flags: QualityFlags?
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
    func band(_ code: String) -> String? { self[code]?.name ?? BandName.common(code, sensor: .plain) }

    /// Its mask that a name speaks of.
    func mask(named name: NameWords) -> Mask? { name.longest(of: masks, \.names)?.thing }
}

extension Product {
    /// The products that are recognised, in the order of their names.
    public static let builtIn: [Product] = embeddedProfiles.map { text in
        do { return try Product(yaml: text) } catch { preconditionFailure("a built-in profile: \(error)") }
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
