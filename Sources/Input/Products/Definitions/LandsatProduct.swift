import Mosaic
import Raster

/// What the numbers in a Landsat file are.
enum LandsatProduct: Codable {
    /// Surface reflectance of Collection 2: 2.75e-5 · DN − 0.2.
    case collection2
    /// Surface reflectance of Collection 1 and older orders: DN / 10000.
    case collection1
    /// Level 1: radiance as the sensor counted it, no surface reflectance.
    case level1
    /// Bands such as `B4`, which products of all levels have.
    case unknown

    /// - Parameters:
    ///   - names: of the file and the folders above, nearest first.
    ///   - bands: the descriptions of the file's bands, where there are any.
    init(_ names: [String], bands: [String] = []) {
        if bands.flatMap(BandCodes.words).contains(where: { $0.hasPrefix("SR_B") }) {
            self = .collection2
            return
        }
        if bands.contains(where: { ["pixel_qa", "sr_aerosol", "sr_cloud_qa"].contains($0.lowercased()) }) {
            self = .collection1
            return
        }
        for name in names {
            let upper = name.uppercased()
            if upper.firstMatch(of: compiled(/(?:^|_)SR_?B(?:AND)?[0-9]/)) != nil {
                self = upper.firstMatch(of: compiled(/(?:^|_)SR_B[0-9]/)) != nil ? .collection2 : .collection1
                return
            }
            if upper.firstMatch(of: compiled(/(?:^|_)L2S[PR](?:_|$)/)) != nil {
                self = .collection2
                return
            }
            if upper.firstMatch(
                of: compiled(/^L[COTEM]0[0-9]_L1[A-Z]{1,2}_|^L[COTEM][0-9]{14}[A-Z]{3}[0-9]{2}/)) != nil
            {
                // Reflectance of Collection 1 and before has the name of the level 1 scene it was made of.
                let isOld = upper.firstMatch(of: compiled(/_01_(?:T[12]|RT)|^L[COTEM][0-9]{14}/)) != nil
                let isBand = upper.firstMatch(of: compiled(/_B[0-9]{1,2}(?:[_.]|$)/)) != nil
                let isReflectance = upper.split(whereSeparator: { "_.".contains($0) }).contains("SR")
                self = !isOld || isBand ? .level1 : isReflectance ? .collection1 : .unknown
                return
            }
        }
        self = .unknown
    }

    /// Why a scene of level 1 is not read, and what to do.
    static func refusal(of file: String, in address: String) -> String {
        "cannot read scene \(address.onOneLine): \(file.onOneLine) is a Landsat level 1 file, "
            + "which has no surface reflectance; use the level 2 product (…_SR_B4.TIF)"
    }

    /// Bands named `B4` may be of any level.
    static func doubt(in address: String) -> String {
        "cannot use scene \(address.onOneLine): the Landsat collection is unknown; set "
            + "`offset=-7272.7` for reflectance of Collection 2, level 2, or `offset=0` for "
            + "Collection 1"
    }
}
