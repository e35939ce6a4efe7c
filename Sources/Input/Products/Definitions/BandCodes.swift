import Basics

/// Infers the satellite to which band codes such as `B4` refer, from the set of codes and from the names of
/// the file and its folders.
///
/// The strongest evidence is a band that only one satellite has (`B8A`, `SR_B6`), then a name (`LE07_…`,
/// `landsat8.tif`), then a year in which only one was active. An absent band proves nothing, because exports
/// may hold any subset.
package struct BandCodes {
    /// The remaining candidates. The set is empty if the names have no codes, as with `red` and `nir`.
    package private(set) var satellites: Set<Product> = []
    /// The reason for the choice, if the satellite had to be guessed.
    private(set) var assumption: String?

    /// - Parameters:
    ///   - names: the band descriptions of a multi-band raster, or the names of band files.
    ///   - context: the descriptions of all bands, including those without codes. The default is `names`.
    ///   - pathNames: the names of the raster or the folder, and of the folders above, nearest first.
    package init(_ names: [String], context: [String]? = nil, in pathNames: [String]) {
        let words = (context ?? names).map(Self.tokens)
        let codes = Set(
            names.flatMap(Self.tokens).filter {
                $0.wholeMatch(of: compiled(/(S[RT]_)?B[0-9]{1,2}A?|SCL/)) != nil
            }
        )
        guard !codes.isEmpty else { return }
        let isReflectance = codes.contains { $0.hasPrefix("SR_") || $0.hasPrefix("ST_") }
        satellites = isReflectance ? [.landsat7, .landsat8] : Set(Product.withBandCodes)
        for matches in words.compactMap(Self.products) { narrow(to: matches) }
        for name in names { narrow(to: Product.named(in: name)) }
        // Weak hints at a satellite (`isLoose`) count only in the nearest name.
        for (index, pathName) in pathNames.enumerated() {
            narrow(to: Product.named(in: pathName, isLoose: index == 0))
        }
        let years = pathNames.prefix(1).flatMap(Self.years) + names.flatMap(Self.years)
        if !years.isEmpty {
            narrow(to: satellites.filter { satellite in years.contains(where: satellite.years.contains) })
        }
        guessSatellite(codes)
    }

    /// Guesses the satellite from sets of bands that are rarely exported from any other.
    private mutating func guessSatellite(_ codes: Set<String>) {
        guard satellites.count > 1 else { return }
        if codes == Set([1, 2, 3, 4, 5, 7].map { "SR_B\($0)" }) {
            satellites = [.landsat7]
            assumption = "SR_B1 to SR_B5 and SR_B7 are the only reflectance bands of Landsat 4 to 7"
        } else if satellites.contains(.sentinel2), codes.contains("B8"), !codes.contains("B5") {
            // Landsat's B8 is panchromatic, and its near infrared is B5 or B4.
            satellites = [.sentinel2]
            assumption = "its near-infrared band is B8"
        }
    }

    private mutating func narrow(to others: Set<Product>) {
        let common = satellites.intersection(others)
        if !common.isEmpty { satellites = common }
    }

    /// Splits a name into words, and keeps Landsat codes together: `LC08_…_T1_SR_B4` ends in `T1`, `SR_B4`.
    /// Collection 1's spellings `sr_band4` and `SRB4` are recognised too.
    package static func tokens(_ name: String) -> [String] {
        var words: [String] = []
        for token in name.uppercased().split(whereSeparator: { !$0.isLetter && !$0.isNumber }) {
            if let match = token.wholeMatch(of: compiled(/SRB([0-9])/)) {
                words.append("SR_B\(match.1)")
            } else if let last = words.last, last == "SR" || last == "ST",
                let match = token.wholeMatch(of: compiled(/B(?:AND)?([0-9]{1,2})/))
            {
                words[words.count - 1] = "\(last)_B\(match.1)"
            } else {
                words.append(String(token))
            }
        }
        return words
    }

    /// Returns the satellites that have a band of this name, or nil if the name is not distinctive.
    private static func products(_ words: [String]) -> Set<Product>? {
        let all = words + zip(words, words.dropFirst()).map { "\($0)_\($1)" }
        let matches = Product.withBandCodes.filter { product in
            all.contains { product.marks.match($0) != nil }
        }
        return matches.isEmpty ? nil : Set(matches)
    }

    /// The years in a name: `2005`, `20050715`.
    private static func years(_ name: String) -> [Int] {
        name.split(whereSeparator: { !$0.isLetter && !$0.isNumber }).compactMap { token in
            token.wholeMatch(
                of: compiled(/((?:19|20)[0-9]{2})(?:(?:0[1-9]|1[0-2])[0-3][0-9](?:T[0-9]{6})?)?/)
            )
            .flatMap { Int($0.1) }
        }
    }
}
