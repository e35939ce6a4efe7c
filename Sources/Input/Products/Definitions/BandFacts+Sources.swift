package import Basics
package import Formats
import Foundation
package import Requests

// Extracts a band's scale, offset, nodata and unit from its file, its STAC item or its name.
// `BandDescription` resolves conflicts between these sources.

extension BandFacts {
    /// Reads GDAL's band metadata and the CF attributes, which conversions carry into any format.
    package init(file band: RasterInfo.Band, isNetCDF: Bool) {
        self = BandFacts(scale: band.scale, offset: band.offset).withoutIdentityScale
        // Floating-point files often keep these attributes although their values are already scaled.
        if scale == nil, offset == nil, band.sample.isInteger {
            self =
                BandFacts(scale: band.numbers("scale_factor").first, offset: band.numbers("add_offset").first)
                .withoutIdentityScale
        }
        // GDAL gives 0 for an offset that the file lacks.
        if offset == 0 { offset = nil }
        let tagged = band.codes("_fillvalue") + band.codes("missing_value")
        // NetCDF reports a default nodata if none is declared. In other formats, a tagged 0 may be stale.
        let gdalNodata = isNetCDF && tagged.isEmpty ? [] : [band.nodata].compactMap(\.self)
        let nodataValues =
            gdalNodata
            + Set(tagged.filter { !$0.isNaN }).subtracting(gdalNodata).sorted().filter {
                isNetCDF || gdalNodata.isEmpty || $0 != 0
            }
        nodata = nodataValues.isEmpty ? nil : Array(nodataValues.filter(\.isFinite).prefix(Self.maxNodata))
        valid = validRange(of: band)
        unit = Self.unit(band.tags["units"] ?? band.tags["unit"])
        // Continuous variables can have flag values too, but only outside their valid range.
        let hasCodes = band.codes("flag_values").contains {
            NodataSet(values: nodata ?? [], valid: valid)?.contains($0) != true
        }
        if scale == nil, band.hasLegend || hasCodes || band.tags["flag_masks"] != nil { isClasses = true }
        classes = band.classes ?? flagClasses(of: band)
        // A single-band output of this program states its kind and its classes in tags.
        guard band.tags["arbutus_version"] != nil else { return }
        isReflectance = false
        kind = band.tags["kind"].flatMap(OutputKind.init(rawValue:))
        isInferred = band.tags["inferred"].map { _ in true }
        isClasses = kind?.isDiscrete == true ? true : nil
        classes = band.tags["classes"].flatMap { OutputClass.list($0, colours: band.tags["class_colors"]) }
    }

    /// Returns the classes that the CF attributes `flag_values` and `flag_meanings` list.
    private func flagClasses(of band: RasterInfo.Band) -> [OutputClass]? {
        let (codes, names) = (
            band.codes("flag_values"), band.tags["flag_meanings"]?.split(separator: " ") ?? []
        )
        guard codes.count == names.count, band.tags["flag_masks"] == nil else { return nil }
        return OutputClass.validated(
            zip(codes, names).filter { nodata?.contains($0.0) != true }.compactMap { code, name in
                Int(exactly: code).map { OutputClass(value: $0, name: String(name)) }
            })
    }

    /// Returns the valid range in stored values, as CF requires. Some producers write it in scaled values.
    private func validRange(of band: RasterInfo.Band) -> ValueRange? {
        let declared = band.codes("valid_range")
        let low = declared.count == 2 ? declared[0] : band.numbers("valid_min").first ?? ValueRange.all.low
        let high = declared.count == 2 ? declared[1] : band.codes("valid_max").first ?? ValueRange.all.high
        let range = ValueRange(low: max(low, ValueRange.all.low), high: min(high, ValueRange.all.high))
        guard low < high, range != .all else { return nil }
        guard band.sample.isInteger, let scale else { return range }
        let type = band.sample.range
        let offset = offset ?? 0
        let width = high - low
        // As in netCDF-Java, the type of the attribute decides, unless the values cannot come near the range.
        let isTypedScaled =
            band.tags["valid_range_type"] == "float"
            && (width > 1e30 || width < 100 * (type.high - type.low) * abs(scale))
        // Otherwise the range is taken as scaled if its ends are fractions, if scaling would shrink it to
        // almost nothing, or if it contains the offset and is implausible for the stored type.
        let isScaled =
            isTypedScaled || low != low.rounded() || high != high.rounded() || width * abs(scale) < 0.05
            || offset != 0 && (low...high).contains(offset)
                && (50 * width < type.high - type.low
                    || type.low < 0 && low >= 0 && abs(offset / scale) > 1000)
        guard isScaled else { return range }
        let ends = [low, high].map { min(type.high, max(type.low, (($0 - offset) / scale).rounded())) }
            .sorted()
        return ValueRange(low: ends[0], high: ends[1])
    }

    /// - Parameter objects: the JSON objects of an item that describe the band, the most specific first.
    package init(item objects: [Json]) {
        func member(_ keys: String...) -> Json? {
            for object in objects {
                for key in keys { if let found = object[key], !found.isNull { return found } }
            }
            return nil
        }
        self.init(
            scale: member("scale", "raster:scale")?.number,
            offset: member("offset", "raster:offset", "scale_add")?.number,
            unit: Self.unit(member("unit")?.string))
        let classes = member("classification:classes", "file:values")?.array ?? []
        let nodataClasses = classes.filter { $0["nodata"]?.bool == true }.compactMap { $0["value"] }
        let all = ((member("nodata").map { $0.array ?? [$0] } ?? []) + nodataClasses).compactMap {
            $0.number ?? $0.string.flatMap(Double.init)
        }
        nodata = all.isEmpty ? nil : Array(all.filter(\.isFinite).prefix(Self.maxNodata))
        if scale ?? 1 == 1, classes.count > nodataClasses.count || member("classification:bitfields") != nil {
            isClasses = true
            if member("classification:bitfields") == nil { self.classes = OutputClass.list(in: classes) }
        }
        kind = member(BandMeaning.ResultKeys.kind)?.string.flatMap(OutputKind.init(rawValue:))
        isInferred = member(BandMeaning.ResultKeys.inferred)?.bool
        if let name = member("common_name", "eo:common_name")?.string, !BandName.common.contains(name),
            Product.plain.reflectances.match(name) != nil
        {
            isReflectance = true
        }
    }

    /// - Parameter isOptical: whether the scene has common band names, so that `swir1` is reflectance too.
    package init(name: String, isOptical: Bool) {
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
    /// Parses the numbers in a tag: `0, 100`, `{0,100}` or `[0 100]`.
    fileprivate func numbers(_ tag: String) -> [Double] {
        (tags[tag] ?? "").split { "{}[](),;".contains($0) || $0.isWhitespace }.compactMap { Double($0) }
    }

    /// Parses a tag as values of the sample type. Formats without unsigned types write 255 as −1.
    fileprivate func codes(_ tag: String) -> [Double] {
        let all = numbers(tag)
        let type = sample.range
        guard type.low == 0, all.count != 2 || all[0] > all[1] else { return all }
        return all.map { (-16..<0).contains($0) ? $0 + type.high + 1 : $0 }
    }

    /// The period that the band covers, if Arbutus wrote it.
    package var date: SceneDate? {
        guard tags["arbutus_version"] != nil else { return nil }
        return SceneDate(
            period: tags["period"], from: tags["start_datetime"], to: tags["end_datetime"], .file)
    }
}
