import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Formats
@testable import Products
@testable import Scenes

/// Tests product profiles (YAML descriptions of a product's files), their name patterns, and time axes.
struct ProfileTests {
    @Test(arguments: QualityFlags.allCases) func profileMasksMatchTheBuiltInFlagCodings(flags: QualityFlags) {
        expectEqual(Product.Mask.shared(flags.rawValue).coding, flags.coding)
    }

    @Test func maskKindsAreRecognisedByNameSuffix() {
        let names = [
            "LC08_02_T1_QA_PIXEL.TIF", "LT05_01_T1_pixel_qa.tif", "HLS.S30.v2.0.Fmask.tif", "LT5_cfmask.tif",
        ]
        expectEqual(
            names.map { Product.Mask.matchingSuffix(of: $0)?.id },
            [
                "qaPixel", "pixelQA", "fmask", "fmaskCodes",
            ])
        for other in ["SR_QA_AEROSOL", "QA_RADSAT", "SCL", "B04.tif", "", "qa", "cfmask_conf"] {
            expectEqual(Product.Mask.matchingSuffix(of: other), nil, "\(other)")
        }
    }

    @Test func everyBuiltInProfileCitesItsSourceAndParses() throws {
        expectEqual(Set(Product.builtIn.map(\.name)).count, Product.builtIn.count)
        for product in Product.builtIn where product != .plain {
            #expect(product.text.contains("\nsource: "), "\(product.name)")
            try expectEqual(Product(requested: product.text).bandNames, product.bandNames)
        }
    }

    @Test(arguments: [
        ("title: x", "it needs a name"),
        ("name: a\nscael: 2", "scael is an unknown key; did you mean scale?"),
        ("name: a\nbands: {Red Edge: [B5]}", "bands.Red Edge is not a valid name in expressions"),
        ("name: a\nbands: {red: {number: 0}}", "bands.red.number must be an integer from 1"),
        ("name: a\nfiles: {yyyy}_x", "put patterns in quotes"),
        ("name: a\nfiles: '{year}'", "unknown field {year}"),
        ("name: a\nmasks: [{names: qa}]", "masks[0] needs either a decoder"),
        ("name: a\nmasks: [{names: qa, flags: [{is: fog}]}]", "masks[0].flags[0].is must be one of"),
        ("name: a\nscale: 0", "has a scale of 0"), ("name: &n a\ntitle: *n", "it has an anchor"),
        ("name: " + String(repeating: "[", count: 9000), "too large"), ("modis", "did you mean modis-"),
        ("sentinel-3", "did you mean sentinel-"),
    ])
    func aWrongProfileIsRefusedAtItsKey(_ text: String, _ words: String) {
        let error = thrownMessage { try Product(requested: text) }
        #expect(error.contains(words), "\(error)")
    }

    @Test func aPatternGivesDateTileAndWhatFilesShare() throws {
        let pattern = try NamePattern("HLS.S30.T{tile}.{yyyy}{ddd}T{hh}{mi}{ss}.v#.#*")
        let found = try unwrap(pattern.match("hls_S30.T33TWM.2020218T100601.v2.0.B04"))
        expectTrue(found.stamp == "20200805T100601" && found[.tile] == "33TWM")
        expectEqual(found.identity(without: nil), "hls_S30.T33TWM.2020218T100601.v2.0")
        // 2019 has no such day.
        expectEqual(pattern.match("HLS.S30.T33TWM.2019366T100601.v2.0")?.stamp, nil)
        #expect(pattern.match("HLS.L30.T33TWM.2020218T100601.v2.0") == nil)
    }

    /// A backtracking regular expression would take exponential time on this pattern.
    @Test func noPatternTakesLong() throws {
        let pattern = try NamePattern(String(repeating: "*a", count: 60) + "b")
        #expect(pattern.match(String(repeating: "a", count: 150)) == nil)
    }

    private func day(_ units: String, _ calendar: String?, _ value: Double) throws -> String? {
        let axis = CubeVariable.Axis(name: "t", units: units, calendar: calendar, values: [value])
        return TimeAxis.dates(of: axis)?.first.map { Timestamp.text($0.start) }
    }

    @Test(
        arguments: [
            ("days since 1990-01-01", nil, 12_204, "2023-06-01T00:00:00Z"),
            ("hours since 1900-01-01 00:00:00.0", "gregorian", 1_051_902, "2020-01-01T06:00:00Z"),
            ("hours since 1-1-1 00:00:0.0", nil, 17_522_904, "2000-01-01T00:00:00Z"),
            ("seconds since 1970-01-01T02:00:00+02:00", nil, 60, "1970-01-01T00:01:00Z"),
            ("nanoseconds since 1970-01-01", "proleptic_gregorian", 1.6e18, "2020-09-13T12:26:40Z"),
            ("seconds since 1900-01-01 00:00:00", "365_day", 118 * 365 * 86_400, "2018-01-01T00:00:00Z"),
            ("days since 0000-01-01 00:00:00", "noleap", 2000 * 365 + 59, "2000-03-01T00:00:00Z"),
            ("months since 1995-1-1 00:00:00", "360_day", 69, "2000-10-01T00:00:00Z"),
            ("days since 2001-01-01", "360_day", 59, "2001-02-28T00:00:00Z"),
            ("months since 1960-01-01", "360", 480.5, "2000-01-16T00:00:00Z"),
            ("days since 2000-01-01", "julian", 7305, "2020-01-01T00:00:00Z"),
            ("days since 1900-01-01", "julian", 366, "1901-01-01T00:00:00Z"),
            ("days since 2001-03-01", "julian", 1095.5, "2004-02-29T12:00:00Z"),
            ("day as %Y%m%d.%f", nil, 20_010_203.25, "2001-02-03T06:00:00Z"),
            ("years since 2000", nil, 21, "2021-01-01T00:00:00Z"),
        ] as [(String, String?, Double, String)])
    func anAxisOfTimeIsReadInItsCalendar(
        _ units: String, _ calendar: String?, _ value: Double, _ time: String
    ) throws {
        try expectEqual(day(units, calendar, value), time)
    }

    @Test func anAxisThatIsNotUnderstoodIsRefused() throws {
        try expectEqual(
            day("days since 2000-01-01", "lunar", 1), nil)
        try expectEqual(day("days since 1948-01-01", nil, 1)?.hasPrefix("1948-01-02"), true)
        try expectEqual(day("days since 2000-01-01", nil, 9.97e36), nil)
        try expectEqual(day("nanoseconds since 1970-01-01", nil, -0x1p63), nil)
    }
}
