import Foundation
import Raster

/// Countries, provinces and cities of at least 15,000 inhabitants as GeoNames lists them (Debian:
/// libtimezonemap-data).
struct GeoNames {
    struct Country {
        /// Two letters, as ISO 3166-1 has them.
        let code: String
        /// FIPS 10-4's.
        let oldCode: String
        let name: String
        /// Those that are spoken there, such as `de-AT`; the most common one first.
        let languages: [String]
    }
    struct City {
        let name: String
        /// Between commas, in many languages.
        let otherNames: [UInt8]
        let country: String
        /// As in `provinces`.
        let province: String
        let longitude: Double
        let latitude: Double
        let inhabitants: Int
    }

    private(set) var countries: [Country] = []
    /// Names by codes such as `AT.06`.
    private(set) var provinces: [String: String] = [:]
    private(set) var cities: [City] = []

    /// Beside the program, or where Debian's package puts the files.
    static let usualFolder = ProgramFiles.path("geonames", else: "/usr/share/libtimezonemap/ui")

    /// - Throws: `RasterError` when a file is not there.
    init(folder: String = GeoNames.usualFolder) throws {
        try Self.lines(folder, "countryInfo.txt") { fields in
            guard fields.count > 15, fields[0].first != UInt8(ascii: "#") else { return }
            countries.append(
                Country(
                    code: Self.text(fields[0]), oldCode: Self.text(fields[3]), name: Self.text(fields[4]),
                    languages: Self.text(fields[15]).split(separator: ",").map(String.init)))
        }
        try Self.lines(folder, "admin1Codes.txt") { fields in
            if fields.count > 1 { provinces[Self.text(fields[0])] = Self.text(fields[1]) }
        }
        try Self.lines(folder, "cities15000.txt") { fields in
            guard fields.count > 14, let latitude = Double(Self.text(fields[4])),
                let longitude = Double(Self.text(fields[5]))
            else { return }
            let country = Self.text(fields[8])
            cities.append(
                City(
                    name: Self.text(fields[1]), otherNames: Array(fields[3]), country: country,
                    province: "\(country).\(Self.text(fields[10]))", longitude: longitude,
                    latitude: latitude, inhabitants: Int(Self.text(fields[14])) ?? 0))
        }
    }

    private typealias Field = Slice<UnsafeRawBufferPointer>

    private static func text(_ field: Field) -> String { String(decoding: field, as: UTF8.self) }

    /// Reads a table: a line for each row, tabs between its fields.
    private static func lines(_ folder: String, _ name: String, _ take: ([Field]) -> Void) throws {
        guard let data = FileManager.default.contents(atPath: "\(folder)/\(name)") else {
            throw RasterError(
                "cannot read the cities \(folder)/\(name); install Debian's libtimezonemap-data and "
                    + "restart the node")
        }
        data.withUnsafeBytes { bytes in
            var begin = 0
            while let start = bytes.baseAddress, begin < bytes.count {
                let end =
                    memchr(start + begin, 10, bytes.count - begin)
                    .map { start.distance(to: UnsafeRawPointer($0)) } ?? bytes.count
                take(bytes[begin..<end].split(separator: 9, omittingEmptySubsequences: false))
                begin = end + 1
            }
        }
    }
}
