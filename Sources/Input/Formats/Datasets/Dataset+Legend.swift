import CGDAL
import Requests

extension Dataset {
    /// A colour table with more entries in use is a ramp rather than a list of classes.
    private static let maxUnnamedClasses = 64

    /// Returns the classes that a band's category names or its colour table list.
    static func classes(of band: GDALRasterBandH) -> [OutputClass]? {
        var names: [String] = []
        while let name = GDALGetRasterCategoryNames(band)?[names.count] {
            names.append(String(cString: name))
        }
        let colours: [Int] =
            GDALGetRasterColorTable(band).map { table in
                (0..<GDALGetColorEntryCount(table)).map { index in
                    let entry = GDALGetColorEntry(table, index).pointee
                    return Int(entry.c1 & 255) << 16 | Int(entry.c2 & 255) << 8 | Int(entry.c3 & 255)
                }
            } ?? []
        let named = names.indices.filter { !names[$0].isEmpty }
        // A GeoTIFF has an entry for each possible value, and the unused ones are black.
        let values = named.isEmpty ? colours.indices.filter { colours[$0] != 0 || $0 == 0 } : named
        guard !named.isEmpty || values.count <= maxUnnamedClasses else { return nil }
        let missing = nodata(of: band)
        return OutputClass.validated(
            values.filter { Double($0) != missing }.map {
                OutputClass(
                    value: $0, name: named.isEmpty ? nil : names[$0],
                    colour: $0 < colours.count ? colours[$0] : nil)
            })
    }
}
