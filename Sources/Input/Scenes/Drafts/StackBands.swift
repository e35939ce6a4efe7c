import Mosaic
import Raster

/// The bands of one raster, by the descriptions in it, which Earth Engine, QGIS and others write, and by the
/// names that it stands under.
struct StackBands {
    /// Band numbers by common name; empty when nothing tells them.
    private(set) var numbers: [String: Int] = [:]
    private(set) var owner: BandOwner
    /// The names of the file and of the folders above.
    private let places: [String]
    /// The bands' descriptions, empty where there are none.
    private let labels: [String]

    /// - Parameters:
    ///   - labels: what the bands are called, in their order.
    ///   - places: the names of the file and of the folders above.
    ///   - isNamed: whether the user says which band is which; only the meaning of their numbers is left to
    ///     find out then.
    ///   - product: what the user says that it is.
    /// - Throws: `SceneError` when the descriptions are codes that mean other bands on another satellite.
    init(_ labels: [String], in places: [String], isNamed: Bool, as product: Product?, called address: String)
        throws
    {
        self.labels = labels
        self.places = places
        let coded = labels.filter { Self.code($0) != nil }
        let codes = BandCodes(coded, context: labels, in: places)
        owner = BandOwner(codes, in: places)
        if places.contains(where: { Product.earthDaily.files.match($0) != nil }) {
            owner = BandOwner(sensor: .earthDaily)
        }
        if let product { owner = BandOwner(requested: product) }
        guard !isNamed else {
            owner.warnings = []
            let isReflectance = coded.contains { $0.uppercased().hasPrefix("SR_") }
            if owner.sensor == .plain, isReflectance, product == nil { owner.sensor = .landsat }
            return
        }
        guard codes.satellites.count <= 1 || product != nil else {
            throw Self.doubt(labels, codes.satellites, address)
        }
        numbers = Self.numbers(labels, of: owner.satellite)
        if numbers.isEmpty, labels.count == 1 { readFileName() }
        if numbers.isEmpty, LandsatProduct(Array(places.prefix(1))) == .level1 {
            throw SceneError(LandsatProduct.refusal(of: places[0], in: address), isAboutBands: true)
        }
    }

    /// A single band may have no description, and its file a name that says it.
    private mutating func readFileName() {
        let name = BandFileName.stem(places[0])
        let file = owner.isRequested ? owner : BandOwner(BandCodes([name], in: places), in: places)
        guard let band = BandFileName(places[0], sensor: file.sensor, satellite: file.satellite)?.band else {
            return
        }
        numbers = [band: 1]
        owner = file
    }

    /// A draft without bands.
    func draft(id: String, called address: String) -> SceneDraft {
        SceneDraft(
            address: address, about: Acquisition(id: id, of: owner, named: places),
            warnings: owner.warnings)
    }

    /// What names tell of the numbers.
    var evidence: RadiometryEvidence {
        RadiometryEvidence(named: places, bands: labels, sensor: owner.sensor)
    }

    private static func doubt(_ labels: [String], _ satellites: Set<Product>, _ address: String)
        -> SceneError
    {
        let choices = Product.coded.filter(satellites.contains).compactMap { satellite in
            option(numbers(labels, of: satellite)).map { "\($0) (\(satellite.title))" }
        }
        let shown = labels.filter { !$0.isEmpty }.prefix(8).map(\.onOneLine).joined(separator: ", ")
        return SceneError(
            "cannot read scene \(address.onOneLine): the satellite of its bands \(shown) is "
                + "unknown; assign the bands: \(choices.joined(separator: " or "))", isAboutBands: true)
    }

    private static func numbers(_ labels: [String], of satellite: Product?) -> [String: Int] {
        var numbers: [String: Int] = [:]
        for (index, label) in labels.enumerated() {
            let band = code(label).map { satellite?.band($0) } ?? name(label)
            if let band, numbers[band] == nil { numbers[band] = index + 1 }
        }
        return numbers
    }

    /// `bands=red=1,nir=2`, in the order of the numbers; nil without any.
    static func option(_ numbers: [String: Int]) -> String? {
        let pairs = numbers.sorted { $0.value < $1.value }.map { "\($0.key)=\($0.value)" }
        return pairs.isEmpty ? nil : "`bands=\(pairs.joined(separator: ","))`"
    }

    /// A description without what Earth Engine's reducers add, where the result is still a reflectance.
    private static func unreduced(_ label: String) -> String {
        let reducer = compiled(/_(?:median|mean|min|max|mode|first|last|mosaic|p[0-9]{1,2})$/)
        return label.replacing(reducer.ignoresCase(), with: "")
    }

    /// The code that a description begins with: `SR_B4`, `B8_median`, `B4, central wavelength 665 nm`.
    private static func code(_ label: String) -> String? {
        unreduced(label).uppercased().wholeMatch(of: compiled(/((?:S[RT]_)?B[0-9]{1,2}A?)(?:[ ,(:].*)?/))
            .map { String($0.1) }
    }

    private static func name(_ label: String) -> String? {
        let lower = unreduced(label).lowercased()
        let isClassification = lower == BandFileName.classification || Product.Mask.ending(label) != nil
        return isClassification ? BandFileName.classification : Product.plain.band(lower)
    }
}
