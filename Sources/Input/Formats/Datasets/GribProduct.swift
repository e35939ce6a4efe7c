import Basics

/// Reads the time and the ensemble member of a GRIB field. GDAL knows only some of the product definition
/// templates, and dates the others to 1970. Octets are numbered as in the WMO Manual on Codes, FM 92.
struct GribProduct {
    let edition: Int
    var discipline = 0
    /// The first bytes of the product definition section.
    var definition: [UInt8] = []
    /// The first bytes of the identification section and the local section of edition 2.
    var identification: [UInt8] = []
    var local: [UInt8] = []

    /// The number of the template in edition 2.
    var template: Int { definition.unsigned(8...9) }
    private var layout: GribTemplate? { edition == 2 ? GribTemplate(of: definition) : nil }

    /// Identifies the table that defines the parameter.
    var table: [Int] {
        edition == 1
            ? [definition.unsigned(4...5), definition.unsigned(26...26), definition.unsigned(9...9)]
            : [identification.unsigned(6...11)]
    }

    /// Returns GDAL's tags of the field with its true time and its member.
    func corrected(_ tags: [String: String]) -> [String: String] {
        var tags = tags
        // GDAL names neither the parameter nor the level of a template that it does not know.
        if edition == 2, tags["grib_short_name"] == "unknown" {
            tags["grib_parameter"] =
                "\(discipline)_\(definition.unsigned(10...10))_\(definition.unsigned(11...11))"
            tags["grib_short_name"] = level
            tags["units"] = nil
        }
        let period = period
        tags["grib_member"] = member.map(String.init)
        tags["grib_valid_time"] = period.map { "\($0.upperBound)" }
        tags["grib_interval"] = period.map { "\($0.upperBound - $0.lowerBound)" }
        if period == nil { tags["grib_undated"] = edition == 1 ? "edition 1" : "template 4.\(template)" }
        if hidesAccumulation { tags["grib_steptype"] = "accum" }
        return tags
    }

    /// The values of the one or two surfaces that follow the forecast time, or their types if they have none.
    private var level: String? {
        guard let forecast = layout?.forecast else { return nil }
        return [forecast + 5, forecast + 11].filter { definition.unsigned($0...$0) != 255 }.map { octet in
            guard definition.unsigned(octet + 1...octet + 1) != 255 else {
                return "type\(definition.unsigned(octet...octet))"
            }
            let exponent = -definition.signed(octet + 1...octet + 1)
            let value = Double("\(definition.signed(octet + 2...octet + 5))e\(exponent)") ?? 0
            return Int(exactly: value).map(String.init) ?? "\(value)"
        }.joined(separator: "_")
    }

    /// The number of ECMWF's local definition, and the class of the data in its archive.
    private var ecmwf: (definition: Int, dataClass: Int)? {
        let centres =
            edition == 1
            ? [definition.unsigned(5...5), definition.unsigned(26...26)]
            : [identification.unsigned(6...7), identification.unsigned(8...9)]
        guard centres.contains(98) else { return nil }
        return edition == 1
            ? (definition.unsigned(41...41), definition.unsigned(42...42))
            : (local.unsigned(6...7), local.unsigned(8...9))
    }

    /// The ensemble member's number. In edition 1, only ECMWF's local definitions are understood.
    private var member: Int? {
        guard edition == 1 else { return layout?.member.map(definition.unsigned) }
        switch ecmwf?.definition {
        case 1, 18, 26, 30, 36: return definition.unsigned(50...50)
        case 12, 15, 16: return definition.unsigned(50...51)
        default: return nil
        }
    }

    /// Whether the field is one of the amounts that ECMWF's forecasts accumulate from their start, but encode
    /// as instants: precipitation, radiation, heat, evaporation and runoff.
    private var hidesAccumulation: Bool {
        let amounts = [
            8...9, 44...45, 50...50, 57...58, 142...147, 169...169, 175...182, 189...189, 205...205,
        ]
        return edition == 1 && ecmwf != nil && definition.unsigned(4...4) == 128
            && [0, 10].contains(definition.unsigned(21...21)) && definition.unsigned(19...20) > 0
            && (amounts + [208...212, 228...228, 239...240]).contains { $0 ~= definition.unsigned(9...9) }
    }

    /// The seconds since 1970 that a total, a mean or an extreme covers, or the time of an instant. It is nil
    /// if the header is not understood.
    private var period: ClosedRange<Int>? {
        guard let period = edition == 1 ? firstEditionPeriod : secondEditionPeriod else { return nil }
        // ERA5-Land (class 33) states steps of an hour, but its totals run from the start of the forecast.
        guard ecmwf?.dataClass == 33, isTotal(period), let reference else { return period }
        return min(reference, period.lowerBound)...period.upperBound
    }

    private func isTotal(_ period: ClosedRange<Int>) -> Bool {
        let process = layout?.end.map { definition.unsigned($0 + 12...$0 + 12) }
        return period.count > 1 && (edition == 1 ? definition.unsigned(21...21) == 4 : process == 1)
    }

    private var reference: Int? {
        guard edition == 1 else { return Self.time(in: identification, at: 13) }
        let year = 100 * (definition.unsigned(25...25) - 1) + definition.unsigned(13...13)
        return Self.time(year, (14...17).map { definition.unsigned($0...$0) } + [0])
    }

    private var firstEditionPeriod: ClosedRange<Int>? {
        // The monthly means of seasonal forecasts name their month, and have its end as their step.
        if [12, 16, 23].contains(ecmwf?.definition), case let month = definition.unsigned(56...59),
            let start = Self.time(month / 100, [month % 100, 1, 0, 0, 0]),
            let end = adding(1, unit: 3, to: start)
        {
            return start...end
        }
        let (first, second) = (definition.unsigned(19...19), definition.unsigned(20...20))
        let steps: (start: Int, end: Int) =
            switch definition.unsigned(21...21) {
            case 10: (first << 8 | second, first << 8 | second)
            case 2...4: (min(first, second), second)
            case 5: (second, second)
            case 6: (-max(first, second), -second)
            case 7: (-first, second)
            case 51: (0, second)
            // The others are instants, or statistics of a series, which have the time of its first product.
            default: (first, first)
            }
        let unit = definition.unsigned(18...18)
        guard let start = adding(steps.start, unit: unit, to: reference),
            let end = adding(steps.end, unit: unit, to: reference)
        else { return nil }
        return start...end
    }

    private var secondEditionPeriod: ClosedRange<Int>? {
        guard let layout else { return nil }
        func adding(at octet: Int, to time: Int?) -> Int? {
            self.adding(
                definition.signed(octet + 1...octet + 4), unit: definition.unsigned(octet...octet), to: time)
        }
        let start = layout.forecast.map { adding(at: $0, to: reference) } ?? reference
        guard let octet = layout.end else { return start.map { $0...$0 } }
        let stated = Self.time(in: definition, at: octet).flatMap { $0 < start ?? $0 ? nil : $0 }
        guard let end = stated ?? adding(at: octet + 14, to: start) else { return nil }
        // Some writers leave the forecast time at 0, or set it to the end. The length is then more reliable,
        // unless it counts months or is only the outermost of several ranges.
        let unit = definition.unsigned(octet + 14...octet + 14)
        let earlier = self.adding(-definition.unsigned(octet + 15...octet + 18), unit: unit, to: end)
        let starts = [start, earlier].compactMap(\.self).filter { $0 < end }
        let isSimple = definition.unsigned(octet + 7...octet + 7) == 1 && !(3...7).contains(unit)
        return ((isSimple ? starts.max() : starts.first) ?? end)...end
    }

    /// Adds a number of the units in code table 4 of edition 1, or 4.4 of edition 2.
    private func adding(_ count: Int, unit: Int, to time: Int?) -> Int? {
        guard let time, count != 0 else { return time }
        guard let months = [3: 1, 4: 12, 5: 120, 6: 360, 7: 1200][unit] else {
            let seconds = [
                0: 60, 1: 3600, 2: 86_400, 10: 10_800, 11: 21_600, 12: 43_200, 13: edition == 1 ? 900 : 1,
                14: 1800, 254: 1,
            ]
            return seconds[unit].map { time + $0 * count }
        }
        guard let date = CivilDate(secondsSince1970: Double(time)) else { return nil }
        let month = date.year * 12 + date.month - 1 + months * count
        let first = Timestamp.days(date.year, date.month, 1) * 86_400
        return Self.time(month / 12, [month % 12 + 1, 1, 0, 0, 0]).map { $0 + time - first }
    }

    private static func time(in section: [UInt8], at octet: Int) -> Int? {
        time(section.unsigned(octet...octet + 1), (octet + 2...octet + 6).map { section.unsigned($0...$0) })
    }

    /// - Parameter parts: the month, day, hour, minute and second.
    private static func time(_ year: Int, _ parts: [Int]) -> Int? {
        guard (1...9999).contains(year), (1...12).contains(parts[0]), (1...31).contains(parts[1]),
            parts[2] <= 24
        else { return nil }
        return Timestamp.days(year, parts[0], parts[1]) * 86_400 + parts[2] * 3600 + parts[3] * 60 + parts[4]
    }
}
