import Mosaic
import Raster

/// Whose bands a folder or a stack has, by the names in it and around it.
struct BandOwner: Equatable {
    var sensor: Scene.Sensor
    /// nil where each file's own name says which Landsat it is of, and where bands have common names.
    var satellite: Product?
    /// What was taken for granted, for the reader to check.
    var warnings: [String] = []

    /// Whether the request says so.
    var isRequested = false

    init(sensor: Scene.Sensor) { self.sensor = sensor }

    init(requested product: Product) {
        (sensor, satellite, isRequested) = (product.sensor, product.sharesCodes ? product : nil, true)
    }

    /// The owner of a folder's files.
    ///
    /// - Parameter places: the names of the folder and of those above it.
    /// - Throws: `SceneError` when their names could be several satellites' and nothing else tells.
    init(files: [String], in places: [String], called address: String) throws {
        let names = files.map(BandFileName.stem)
        let own = names.map { Product.named(in: $0) }
        let decided = Set(own.filter { $0.count == 1 }.joined())
        let codes = BandCodes(zip(names, own).filter { $0.1.count != 1 }.map(\.0), in: places)
        if !decided.isEmpty {
            let landsats = decided.subtracting([.sentinel2])
            self.init(sensor: landsats.isEmpty ? .sentinel2 : .landsat)
            satellite = landsats.count == 1 ? landsats.first : nil
            return
        }
        guard codes.satellites.count <= 1 else {
            let example = files.first { !BandCodes([BandFileName.stem($0)], in: []).satellites.isEmpty } ?? ""
            throw SceneError(
                "cannot read scene \(address.onOneLine): names such as \(example.onOneLine) "
                    + "could mean bands of "
                    + Self.remedy(codes.satellites, folder: address), isAboutBands: true)
        }
        self.init(codes, in: places)
    }

    /// Of names that one satellite's bands have, or that say the colour.
    init(_ codes: BandCodes, in places: [String]) {
        satellite = codes.satellites.count == 1 ? codes.satellites.first : Product.ofProduct(places)
        let named = places.first.map { Product.named(in: $0) } ?? []
        let isLandsat = !named.isEmpty && !named.contains(.sentinel2)
        sensor = satellite?.sensor ?? (isLandsat ? .landsat : .plain)
        if let assumption = codes.assumption, let satellite {
            warnings = ["assuming bands of \(satellite.title): \(assumption)"]
        }
    }

    private static func remedy(_ satellites: Set<Product>, folder: String) -> String {
        guard !satellites.contains(.sentinel2) else {
            return
                "Sentinel-2 or Landsat; rename the files to B04.tif (Sentinel-2), SR_B4.tif "
                + "(Landsat) or red.tif, or set `product`"
        }
        var bare = folder
        while bare.hasSuffix("/") { bare.removeLast() }
        return "Landsat 4 to 7 or Landsat 8 and 9, which number their bands differently; add the "
            + "satellite to the folder's name: mv \(bare.quoted) \((bare + "_landsat8").quoted) (or "
            + "_landsat7)"
    }
}
