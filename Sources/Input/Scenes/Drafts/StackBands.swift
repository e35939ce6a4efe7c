import Basics
import Products
import Requests

/// Identifies the bands of a multi-band raster (a stack) from its path and from the band descriptions that
/// Earth Engine, QGIS and other programs write.
struct StackBands {
    /// The band numbers by common name. It is empty if no band was identified.
    private(set) var numbers: [String: Int] = [:]
    private(set) var identity: SensorIdentity
    /// The names of the file and of the folders above.
    private let pathNames: [String]
    /// The bands' descriptions, empty where there are none.
    private let labels: [String]

    /// - Parameters:
    ///   - labels: the band descriptions, in band order.
    ///   - pathNames: the names of the file and of the folders above.
    ///   - isNamed: whether the user assigned the bands, so that only their radiometry has to be inferred.
    ///   - product: the product that the user specified, if any.
    /// - Throws: `SceneError` when the descriptions are codes that mean other bands on another satellite.
    init(
        _ labels: [String], in pathNames: [String], isNamed: Bool, as product: Product?,
        called address: String
    )
        throws
    {
        self.labels = labels
        self.pathNames = pathNames
        let coded = labels.filter { Self.code($0) != nil }
        let codes = BandCodes(coded, context: labels, in: pathNames)
        identity = SensorIdentity(codes, in: pathNames)
        if pathNames.contains(where: { Product.earthDaily.files.match($0) != nil }) {
            identity = SensorIdentity(sensor: .earthDaily)
        }
        if let product { identity = SensorIdentity(requested: product) }
        guard !isNamed else {
            identity.warnings = []
            let isReflectance = coded.contains { $0.uppercased().hasPrefix("SR_") }
            if identity.sensor == .plain, isReflectance, product == nil { identity.sensor = .landsat }
            return
        }
        guard codes.satellites.count <= 1 || product != nil else {
            throw Self.ambiguityError(labels, codes.satellites, address)
        }
        numbers = Self.numbers(labels, of: identity.satellite)
        if numbers.isEmpty, labels.count == 1 { readFileName() }
        if numbers.isEmpty, LandsatProduct(Array(pathNames.prefix(1))) == .level1 {
            throw SceneError(LandsatProduct.level1Message(of: pathNames[0], in: address), isAboutBands: true)
        }
    }

    /// Identifies a single band without a description by its file name.
    private mutating func readFileName() {
        let name = BandFileName.stem(pathNames[0])
        let file =
            identity.isRequested ? identity : SensorIdentity(BandCodes([name], in: pathNames), in: pathNames)
        guard let band = BandFileName(pathNames[0], sensor: file.sensor, satellite: file.satellite)?.band
        else {
            return
        }
        numbers = [band: 1]
        identity = file
    }

    /// A draft without bands.
    func draft(id: String, called address: String) -> SceneDraft {
        SceneDraft(
            address: address, about: Acquisition(id: id, of: identity, named: pathNames),
            warnings: identity.warnings)
    }

    /// The evidence about scale and offset that the names provide.
    var evidence: RadiometryEvidence {
        RadiometryEvidence(named: pathNames, bands: labels, sensor: identity.sensor)
    }

    private static func ambiguityError(_ labels: [String], _ satellites: Set<Product>, _ address: String)
        -> SceneError
    {
        let choices = Product.withBandCodes.filter(satellites.contains).compactMap { satellite in
            option(numbers(labels, of: satellite)).map { "\($0) (\(satellite.title))" }
        }
        let shown = labels.filter { !$0.isEmpty }.prefix(8).map(\.onOneLine).joined(separator: ", ")
        return SceneError(
            "cannot read scene \(address.onOneLine): it is unclear which satellite its bands \(shown) are "
                + "from; assign the bands: \(choices.joined(separator: " or "))", isAboutBands: true)
    }

    private static func numbers(_ labels: [String], of satellite: Product?) -> [String: Int] {
        var numbers: [String: Int] = [:]
        for (index, label) in labels.enumerated() {
            let band = code(label).map { satellite?.band($0) } ?? name(label)
            if let band, numbers[band] == nil { numbers[band] = index + 1 }
        }
        return numbers
    }

    /// Formats band numbers as an option, such as `bands=red=1,nir=2`. Returns nil if there are none.
    static func option(_ numbers: [String: Int]) -> String? {
        let pairs = numbers.sorted { $0.value < $1.value }.map { "\($0.key)=\($0.value)" }
        return pairs.isEmpty ? nil : "`bands=\(pairs.joined(separator: ","))`"
    }

    /// Strips the suffix of an Earth Engine reducer, such as `_median`, whose result is still a reflectance.
    private static func unreduced(_ label: String) -> String {
        let reducer = compiled(/_(?:median|mean|min|max|mode|first|last|mosaic|p[0-9]{1,2})$/.ignoresCase())
        return label.replacing(reducer, with: "")
    }

    /// Returns the band code at the start of `SR_B4`, `B8_median` or `B4, central wavelength 665 nm`.
    private static func code(_ label: String) -> String? {
        unreduced(label).uppercased().wholeMatch(of: compiled(/((?:S[RT]_)?B[0-9]{1,2}A?)(?:[ ,(:].*)?/))
            .map { String($0.1) }
    }

    private static func name(_ label: String) -> String? {
        let lower = unreduced(label).lowercased()
        let isClassification =
            lower == BandFileName.classification || Product.Mask.matchingSuffix(of: label) != nil
        return isClassification ? BandFileName.classification : Product.plain.band(lower)
    }
}
