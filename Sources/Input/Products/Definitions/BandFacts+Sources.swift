import Foundation
import Mosaic
import Raster

// What files, items and names say of a band, each for itself. `BandDescription` decides between them.

extension BandFacts {
    /// What GDAL knows of a band, and the attributes of the CF conventions, which conversions carry into any
    /// format.
    init(file band: RasterInfo.Band, isNetCDF: Bool) {
        self = BandFacts(scale: band.scale, offset: band.offset).withoutIdleScale
        // Floats keep these attributes after they were scaled.
        if scale == nil, offset == nil, band.sample.isInteger {
            self =
                BandFacts(scale: band.numbers("scale_factor").first, offset: band.numbers("add_offset").first)
                .withoutIdleScale
        }
        // GDAL gives 0 for an offset that the file lacks.
        if offset == 0 { offset = nil }
        let tagged = band.codes("_fillvalue") + band.codes("missing_value")
        // NetCDF has one for a variable that names none. Elsewhere, a 0 in the tags may be outdated.
        let own = isNetCDF && tagged.isEmpty ? [] : [band.nodata].compactMap(\.self)
        let all =
            own
            + Set(tagged.filter { !$0.isNaN }).subtracting(own).sorted().filter {
                isNetCDF || own.isEmpty || $0 != 0
            }
        nodata = all.isEmpty ? nil : Array(all.filter(\.isFinite).prefix(Self.maxNodata))
        valid = validRange(of: band)
        unit = Self.unit(band.tags["units"] ?? band.tags["unit"])
        // Measurements have flags, too, but outside their range.
        let hasCodes = band.codes("flag_values").contains {
            SampleGaps(values: nodata ?? [], valid: valid)?.contains($0) != true
        }
        if scale == nil, band.hasLegend || hasCodes || band.tags["flag_masks"] != nil { isClasses = true }
        guard band.tags["arbutus_version"] != nil, !band.sample.isInteger else { return }
        isReflectance = false
        isClasses = ["classes", "day", "year"].contains(band.tags["kind"]) ? true : nil
    }

    /// In stored numbers, as CF wants it. Some makers write it in the scaled values.
    private func validRange(of band: RasterInfo.Band) -> ValueRange? {
        let both = band.codes("valid_range")
        let low = both.count == 2 ? both[0] : band.numbers("valid_min").first ?? ValueRange.all.low
        let high = both.count == 2 ? both[1] : band.codes("valid_max").first ?? ValueRange.all.high
        let range = ValueRange(low: max(low, ValueRange.all.low), high: min(high, ValueRange.all.high))
        guard low < high, range != .all else { return nil }
        guard band.sample.isInteger, let scale else { return range }
        let (type, offset, width) = (band.sample.range, offset ?? 0, high - low)
        let isScaled =
            low != low.rounded() || high != high.rounded() || width * abs(scale) < 0.05
            || offset != 0 && (low...high).contains(offset)
                && (50 * width < type.high - type.low
                    || type.low < 0 && low >= 0 && abs(offset / scale) > 1000)
        guard isScaled else { return range }
        let ends = [low, high].map { min(type.high, max(type.low, (($0 - offset) / scale).rounded())) }
            .sorted()
        return ValueRange(low: ends[0], high: ends[1])
    }

    /// - Parameter holders: the objects of an item that speak of the band, the nearest first.
    init(item holders: [Json]) {
        func member(_ keys: String...) -> Json? {
            for holder in holders {
                for key in keys { if let found = holder[key], !found.isNull { return found } }
            }
            return nil
        }
        self.init(
            scale: member("scale", "raster:scale")?.number,
            offset: member("offset", "raster:offset", "scale_add")?.number,
            unit: Self.unit(member("unit")?.string))
        let classes = member("classification:classes", "file:values")?.array ?? []
        let empty = classes.filter { $0["nodata"]?.bool == true }.compactMap { $0["value"] }
        let all = ((member("nodata").map { $0.array ?? [$0] } ?? []) + empty).compactMap {
            $0.number ?? $0.string.flatMap(Double.init)
        }
        nodata = all.isEmpty ? nil : Array(all.filter(\.isFinite).prefix(Self.maxNodata))
        if scale ?? 1 == 1, classes.count > empty.count || member("classification:bitfields") != nil {
            isClasses = true
        }
        if let name = member("common_name", "eo:common_name")?.string, !BandName.common.contains(name),
            Product.plain.reflectances.match(name) != nil
        {
            isReflectance = true
        }
    }

    /// - Parameter isOptical: the scene has bands with common names, so `swir1` is one like them.
    init(name: String, isOptical: Bool) {
        self.init()
        if BandName.common.contains(name) || isOptical && Product.plain.reflectances.match(name) != nil {
            isReflectance = true
        } else if Product.plain.classes.match("_\(name)_") != nil {
            isClasses = true
        }
    }

    private static func unit(_ text: String?) -> String? {
        let unit = text?.trimmingCharacters(in: .whitespaces) ?? ""
        return ["", "1", "-", "none", "n/a"].contains(unit.lowercased())
            ? nil : String(unit.prefix(60)).onOneLine
    }
}

extension RasterInfo.Band {
    /// Those of a tag: `0, 100`, `{0,100}` or `[0 100]`.
    fileprivate func numbers(_ tag: String) -> [Double] {
        (tags[tag] ?? "").split { "{}[](),;".contains($0) || $0.isWhitespace }.compactMap { Double($0) }
    }

    /// The same as its samples have them: formats without unsigned types write 255 as −1.
    fileprivate func codes(_ tag: String) -> [Double] {
        let (all, type) = (numbers(tag), sample.range)
        guard type.low == 0, all.count != 2 || all[0] > all[1] else { return all }
        return all.map { (-16..<0).contains($0) ? $0 + type.high + 1 : $0 }
    }

    /// The time that one of our outputs stands for.
    var date: SceneDate? {
        guard tags["arbutus_version"] != nil else { return nil }
        return SceneDate(
            period: tags["period"], from: tags["start_datetime"], to: tags["end_datetime"], .file)
    }
}
