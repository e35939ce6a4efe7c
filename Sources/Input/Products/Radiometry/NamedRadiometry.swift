import Mosaic

extension RadiometryEvidence {
    /// What names tell of a file's numbers, where no metadata do.
    ///
    /// - Parameters:
    ///   - names: of the file and the folders above, nearest first (`PathNames`).
    ///   - bands: the descriptions of the file's bands, where there are any.
    init(named names: [String], bands: [String] = [], sensor: Scene.Sensor) {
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

    /// For an image of a Sentinel-2 product: by the product's baseline, else by the image's own name.
    static func ofImage(_ path: String, baseline: Double?) -> RadiometryEvidence {
        let named = RadiometryEvidence(named: [SourceAddress.name(of: path)], sensor: .sentinel2)
        return RadiometryEvidence(baseline: baseline ?? named.baseline)
    }

    /// Baseline 04.00 added 1000 to all DN. ESA has made every product since 25 January 2022 with it or a
    /// later one; earlier scenes may have been processed again.
    static let firstWithOffset = 4.0

    /// Whether a file has the name of ESA's own images, as in `T33TWM_20230815T095031_B04_10m.jp2`, with a
    /// date since when all of them have the offset.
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
