import Basics
import Products
import Requests

/// The names by which a request reads a raster of no known product. Advice is made from those of all rasters,
/// so that following it leaves none of them out.
struct StoredBands: Codable {
    let names: [String]
    let grid: Grid?
    let sample: SampleType?
    let time: Double?

    /// A message lists at most this many names.
    static let maxListed = 32

    /// Returns the option that writes all of these bands, or a placeholder if they are too many.
    static func option(_ names: some Sequence<String>) -> String {
        let names = sorted(names)
        return names.count <= maxListed
            ? "`indices=\(names.joined(separator: ","))`"
            : "`indices=BAND`, with bands such as \(names[0]) to \(names[names.count - 1])"
    }

    /// Returns the distinct names, with b2 before b10.
    static func sorted(_ names: some Sequence<String>) -> [String] {
        Set(names).map { ($0.filter { !$0.isNumber }, $0.count, $0) }.sorted(by: <).map(\.2)
    }

    /// Returns the options that read all of these rasters.
    static func advice(for rasters: [StoredBands]) -> String {
        let each = option(rasters.flatMap(\.names))
        guard let (name, areParts) = commonBand(of: rasters) else { return each }
        let together = "`bands=\(name ?? "value")=1` `indices=\(name ?? "value")`"
        guard areParts else {
            return "\(each), or to combine the files as scenes of one band, \(together) `select=median`"
        }
        return name == nil
            ? "\(together) if the files are tiles of one band, and otherwise \(each)" : together
    }

    /// Finds out whether rasters with different names may hold one band. Returns nil if nothing suggests it.
    ///
    /// - Returns: the words that their names share, and whether they cover different places or dates.
    static func commonBand(of rasters: [StoredBands]) -> (name: String?, areParts: Bool)? {
        var seen: Set<[String]> = []
        let rasters = rasters.filter { seen.insert($0.names).inserted }
        guard rasters.count > 1, rasters.allSatisfy({ $0.names.count == 1 }) else { return nil }
        let words = rasters.map { NameWords($0.names[0].filter { !$0.isNumber }).words }
        let name = words[0].filter { word in words.allSatisfy { $0.contains(word) } }.joined(separator: "_")
        let areNumbered = Set(words).count == 1
        let areParts =
            rasters.contains { $0.liesBeside(rasters[0]) }
            || areNumbered && Set(rasters.compactMap(\.time)).count == rasters.count
        return areNumbered || areParts ? (FormulaNames.isName(name) ? name : nil, areParts) : nil
    }

    /// Returns whether two rasters of one pixel size and type share less than half of their joint extent.
    private func liesBeside(_ other: StoredBands) -> Bool {
        guard let a = grid, let b = other.grid, sample == other.sample,
            abs(a.pixelWidth / b.pixelWidth - 1) < 0.01
        else {
            return false
        }
        func area(_ box: Bounds) -> Double { max(0, box.right - box.left) * max(0, box.top - box.bottom) }
        return a.crs != b.crs || area(a.bounds.intersection(b.bounds)) < 0.5 * area(a.bounds.union(b.bounds))
    }
}
