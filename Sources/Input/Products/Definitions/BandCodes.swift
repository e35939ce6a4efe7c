import Mosaic

/// Finds out whose bands a set of names means, from the names together and from those of the file and its
/// folders.
///
/// `B4` could be any satellite's. A band that only one of them has decides (`B8A`, `SR_B6`), then a name
/// (`LE07_…`, `landsat8.tif`), then a year in which only one of them flew. A band that is absent decides
/// nothing: exports hold what their maker chose.
struct BandCodes {
    /// Those that the names could be of. One: it is that. None: the names have no codes, as `red` and `nir`.
    private(set) var satellites: Set<Product> = []
    /// What was taken for granted, when it was.
    private(set) var assumption: String?

    /// - Parameters:
    ///   - names: descriptions of a stack's bands, or names of files.
    ///   - context: all descriptions, of other bands too; nil: `names`.
    ///   - places: the names of the stack or the folder, and of the folders above, nearest first.
    init(_ names: [String], context: [String]? = nil, in places: [String]) {
        let words = (context ?? names).map(Self.words)
        let codes = Set(
            names.flatMap(Self.words).filter {
                $0.wholeMatch(of: compiled(/(S[RT]_)?B[0-9]{1,2}A?|SCL/)) != nil
            }
        )
        guard !codes.isEmpty else { return }
        let isReflectance = codes.contains { $0.hasPrefix("SR_") || $0.hasPrefix("ST_") }
        satellites = isReflectance ? [.landsat7, .landsat8] : Set(Product.coded)
        for owners in words.compactMap(Self.owners) { narrow(to: owners) }
        for name in names { narrow(to: Product.named(in: name)) }
        for (index, place) in places.enumerated() {
            narrow(to: Product.named(in: place, isLoose: index == 0))
        }
        let years = places.prefix(1).flatMap(Self.years) + names.flatMap(Self.years)
        if !years.isEmpty {
            narrow(to: satellites.filter { satellite in years.contains(where: satellite.years.contains) })
        }
        assume(codes)
    }

    /// Sets that hardly anybody exports of another satellite.
    private mutating func assume(_ codes: Set<String>) {
        guard satellites.count > 1 else { return }
        if codes == Set([1, 2, 3, 4, 5, 7].map { "SR_B\($0)" }) {
            satellites = [.landsat7]
            assumption = "SR_B1 to SR_B5 and SR_B7 are the only reflectance bands of Landsat 4 to 7"
        } else if satellites.contains(.sentinel2), codes.contains("B8"), !codes.contains("B5") {
            // Landsat's B8 is panchromatic; who wants near infrared of it takes B5 or B4.
            satellites = [.sentinel2]
            assumption = "B8 is the near-infrared band there"
        }
    }

    private mutating func narrow(to others: Set<Product>) {
        let common = satellites.intersection(others)
        if !common.isEmpty { satellites = common }
    }

    /// `LC08_…_T1_SR_B4` → …, `T1`, `SR_B4`; also `sr_band4` and `SRB4`, as Landsat's Collection 1 has them.
    static func words(_ name: String) -> [String] {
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

    /// The satellites that have a band of such a name; nil when it says nothing.
    private static func owners(_ words: [String]) -> Set<Product>? {
        let all = words + zip(words, words.dropFirst()).map { "\($0)_\($1)" }
        let owners = Product.coded.filter { product in all.contains { product.marks.match($0) != nil } }
        return owners.isEmpty ? nil : Set(owners)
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
