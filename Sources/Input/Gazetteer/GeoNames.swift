import Basics
import Foundation
import Platform

/// Reads the GeoNames tables of countries, provinces, and cities with at least 15,000 inhabitants (Debian:
/// libtimezonemap-data).
struct GeoNames {
    struct Country {
        /// The two-letter ISO 3166-1 code.
        let code: String
        /// The FIPS 10-4 code.
        let fipsCode: String
        let name: String
        /// The languages spoken in the country, such as `de-AT`, the most common first.
        let languages: [String]
    }
    struct City {
        let name: String
        /// The city's names in many languages, separated by commas.
        let otherNames: [UInt8]
        let country: String
        /// The province's code, which is a key of `provinces`.
        let province: String
        let longitude: Double
        let latitude: Double
        let inhabitants: Int
    }

    private(set) var countries: [Country] = []
    /// The province names, keyed by codes such as `AT.06`.
    private(set) var provinces: [String: String] = [:]
    private(set) var cities: [City] = []

    /// The folder of the tables, next to the executable or from Debian's package.
    static let defaultFolder = ProgramFiles.path("geonames", else: "/usr/share/libtimezonemap/ui")

    /// - Throws: `RasterError` when a file is not there.
    init(folder: String = GeoNames.defaultFolder) throws {
        try Self.lines(folder, "countryInfo.txt") { fields in
            guard fields.count > 15, fields[0].first != UInt8(ascii: "#") else { return }
            countries.append(
                Country(
                    code: Self.text(fields[0]), fipsCode: Self.text(fields[3]), name: Self.text(fields[4]),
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

    /// Passes each row of a tab-separated file to `take`.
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
