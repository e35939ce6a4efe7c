import Basics
package import Requests

/// Identifies the sensor of a folder of bands or of a multi-band raster, from band, file and folder names.
package struct SensorIdentity: Equatable {
    package var sensor: Scene.Sensor
    /// The satellite is nil if each file name states its own Landsat, or if the bands have common names.
    package var satellite: Product?
    /// The assumptions that the user should check.
    package var warnings: [String] = []

    /// Whether the request specified the product.
    package var isRequested = false

    package init(sensor: Scene.Sensor) { self.sensor = sensor }

    package init(requested product: Product) {
        // The satellite matters only for products that share band codes such as `B4` with others.
        sensor = product.sensor
        satellite = product.usesBandCodes ? product : nil
        isRequested = true
    }

    /// Identifies the sensor of a folder's files.
    ///
    /// - Parameter pathNames: the names of the folder and of those above it.
    /// - Throws: `SceneError` if the names fit several satellites.
    package init(files: [String], in pathNames: [String], called address: String) throws {
        let names = files.map(BandFileName.stem)
        let productsByFile = names.map { Product.named(in: $0) }
        let decided = Set(productsByFile.filter { $0.count == 1 }.joined())
        let codes = BandCodes(zip(names, productsByFile).filter { $0.1.count != 1 }.map(\.0), in: pathNames)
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
        self.init(codes, in: pathNames)
    }

    /// Identifies the sensor from unambiguous band codes, or from common names such as `red`.
    package init(_ codes: BandCodes, in pathNames: [String]) {
        satellite = codes.satellites.count == 1 ? codes.satellites.first : Product.ofOfficialName(pathNames)
        let named = pathNames.first.map { Product.named(in: $0) } ?? []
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
