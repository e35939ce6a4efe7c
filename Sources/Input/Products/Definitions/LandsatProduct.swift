import Basics

/// Identifies the collection and level of a Landsat file, which define what its digital numbers (DN) mean.
package enum LandsatProduct: Codable {
    /// Surface reflectance of Collection 2: 2.75e-5 · DN − 0.2.
    case collection2
    /// Surface reflectance of Collection 1 and older orders: DN / 10000.
    case collection1
    /// Level 1, which holds at-sensor radiance rather than surface reflectance.
    case level1
    /// Bands such as `B4`, which products of all levels have.
    case unknown

    /// - Parameters:
    ///   - names: the names of the file and the folders above, nearest first.
    ///   - bands: the descriptions of the file's bands, where there are any.
    package init(_ names: [String], bands: [String] = []) {
        if bands.flatMap(BandCodes.tokens).contains(where: { $0.hasPrefix("SR_B") }) {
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
                // Up to Collection 1, reflectance products are named after their level 1 scene.
                let predatesCollection2 =
                    upper.firstMatch(of: compiled(/_01_(?:T[12]|RT)|^L[COTEM][0-9]{14}/)) != nil
                let isBand = upper.firstMatch(of: compiled(/_B[0-9]{1,2}(?:[_.]|$)/)) != nil
                let isReflectance = upper.split(whereSeparator: { "_.".contains($0) }).contains("SR")
                self = !predatesCollection2 || isBand ? .level1 : isReflectance ? .collection1 : .unknown
                return
            }
        }
        self = .unknown
    }

    /// Returns the error message for a level 1 scene.
    package static func level1Message(of file: String, in address: String) -> String {
        "cannot read scene \(address.onOneLine): \(file.onOneLine) is a Landsat level 1 file, "
            + "which has no surface reflectance; use the level 2 product (…_SR_B4.TIF)"
    }

    /// Returns the error message for bands such as `B4`, which may be of any level.
    package static func unknownCollectionMessage(in address: String) -> String {
        "cannot use scene \(address.onOneLine): the Landsat collection is unknown; set "
            + "`offset=-7272.7` for reflectance of Collection 2, level 2, or `offset=0` for "
            + "Collection 1"
    }
}
