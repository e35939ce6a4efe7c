import Basics
package import Requests

/// Infers how reflectance is scaled from file, folder and band names, for scenes without metadata.
extension RadiometryEvidence {
    /// - Parameters:
    ///   - names: the names of the file and the folders above, nearest first (`PathNames`).
    ///   - bands: the descriptions of the file's bands, where there are any.
    package init(named names: [String], bands: [String] = [], sensor: Scene.Sensor) {
        self.init()
        switch sensor {
        case .sentinel2:
            baseline =
                ProductName(nearest: names).baseline
                ?? (names.first.map(Self.isOriginalWithOffset) == true ? Self.firstWithOffset : nil)
            isOffsetApplied = names.contains(where: Self.isWithoutOffset)
        case .landsat: landsat = LandsatProduct(names, bands: bands)
        case .earthDaily, .plain: break
        }
    }

    /// Returns the evidence for a Sentinel-2 image from the product's baseline, or else from its name.
    package static func ofImage(_ path: String, baseline: Double?) -> RadiometryEvidence {
        let named = RadiometryEvidence(named: [SourceAddress.name(of: path)], sensor: .sentinel2)
        return RadiometryEvidence(baseline: baseline ?? named.baseline)
    }

    /// Baseline 04.00 added 1000 to all DN. ESA has made every product since 25 January 2022 with it or a
    /// later one; earlier scenes may have been processed again.
    static let firstWithOffset = 4.0

    /// Returns whether a file has an original ESA name, such as `T33TWM_20230815T095031_B04_10m.jp2`, with a
    /// date from which all products have the offset.
    static func isOriginalWithOffset(_ name: String) -> Bool {
        let image = compiled(
            /(?:L[12][AC]_)?T[0-9]{2}[A-Z]{3}_([0-9]{8})T[0-9]{6}_B[0-9][0-9A](?:_[126]0m)?\.(?:jp2|tiff?)/
                .ignoresCase())
        guard let match = name.wholeMatch(of: image) else { return false }
        return match.1 >= "20220125"
    }

    /// Products whose makers have taken the offset out, or never had one: Earth Engine's harmonised
    /// collections, NASA's HLS, and Theia.
    private static func isWithoutOffset(_ name: String) -> Bool {
        name.uppercased().firstMatch(
            of: compiled(/HARMONI[SZ]ED|^HLS\.[LS]30|^SENTINEL2[A-Z]_[0-9]{8}-[0-9]{6}-/))
            != nil
    }
}
