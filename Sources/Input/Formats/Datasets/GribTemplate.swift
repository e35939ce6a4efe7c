/// Locates the parts of a product definition template of GRIB edition 2 (WMO Manual on Codes, FM 92).
struct GribTemplate {
    /// The octet with the unit of the forecast time. It is nil for products that have the reference time.
    let forecast: Int?
    /// The octet at which the end of the interval is stated, if the field is a statistic over time.
    let end: Int?
    /// The octets with the number of the ensemble member.
    let member: ClosedRange<Int>?

    private static let withoutForecast = [20, 30, 31, 35, 88, 92, 93, 94, 95, 96, 97, 98, 203, 207, 254, 311]
    /// The templates by the octet of their forecast time, if any list before it is empty.
    private static let forecastOctets = byTemplate([
        18: [
            0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 32, 33, 51, 60, 61, 86, 87, 105, 106, 107,
            112, 117, 118, 119, 120, 121, 122, 123, 128, 129, 130, 131, 132, 134, 136, 137, 138, 143, 146,
            147, 148, 149, 150, 151, 154, 155, 204, 205,
        ], 20: [40, 41, 42, 43, 152, 153, 166, 167, 177, 178, 188, 189],
        21: [76, 77, 78, 79, 170, 171, 181, 182, 192, 193], 22: [53, 54],
        23: [70, 71, 72, 73, 89, 90, 133, 135, 199, 200, 201, 202], 24: [55, 56, 59, 62, 63],
        26: [99, 100, 101, 102, 141, 142], 27: [57, 58, 67, 68],
        29: [103, 104, 108, 109, 110, 111, 139, 140, 144, 145, 160, 161, 162, 163, 164, 165],
        31: [45, 46, 47, 50, 85, 168, 174, 179, 185, 190, 196],
        32: [82, 83, 84, 173, 184, 195, 224, 225, 226, 227, 228],
        42: [48, 49, 113, 114, 115, 116, 156, 157, 169, 175, 180, 186, 191, 197],
        43: [80, 81, 124, 125, 126, 127, 158, 159, 172, 176, 183, 187, 194, 198],
    ])
    /// The templates by the distance from their forecast time to the end of their interval.
    private static let endDistances = byTemplate([
        17: [8, 42, 46, 62, 67, 72, 78, 82, 105, 106, 107, 110, 112, 114, 123, 126, 144, 147, 156, 158],
        18: [10], 19: [12], 20: [11, 43, 47, 63, 68, 73, 79, 83, 84, 85, 111, 127],
        21: [87, 90, 134, 135, 165, 178, 182, 184, 185, 186, 187],
        22: [151, 161, 167, 171, 173, 174, 175, 176, 200], 26: [116, 118, 145, 149, 157, 159], 27: [61],
        29: [138], 30: [9], 33: [153, 155], 35: [120, 122, 163, 189, 193, 195, 196, 197, 198, 202], 47: [14],
        51: [13],
    ])
    /// The templates by the size of the member's number, which follows the level.
    private static let memberSizes = byTemplate([
        1: [
            1, 11, 41, 43, 45, 47, 49, 54, 58, 59, 60, 61, 63, 68, 71, 73, 77, 79, 81, 83, 84, 85, 104, 109,
            111, 125, 127, 129,
        ], 4: [115, 116, 117, 118, 140, 145, 148, 149, 152, 153, 154, 155, 157, 159, 225],
    ])

    private static func byTemplate(_ groups: [Int: [Int]]) -> [Int: Int] {
        Dictionary(uniqueKeysWithValues: groups.flatMap { value, templates in templates.map { ($0, value) } })
    }

    /// Returns nil for an unknown template.
    init?(of section: [UInt8]) {
        let number = section.unsigned(8...9)
        let listed =
            switch number {
            case 53, 54: 2 * section.unsigned(13...13)
            case 57, 58, 67, 68: 5 * section.unsigned(20...20)
            case 113...116: section.unsigned(17...17)
            default: 0
            }
        let octet = Self.forecastOctets[number].map { $0 + listed }
        guard octet != nil || Self.withoutForecast.contains(number) else { return nil }
        forecast = octet
        end = octet.flatMap { octet in Self.endDistances[number].map { octet + $0 } }
        member = octet.flatMap { octet in Self.memberSizes[number].map { octet + 18...octet + 17 + $0 } }
    }
}
