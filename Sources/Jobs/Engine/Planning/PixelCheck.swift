import Basics
import Files
import Formats
import Foundation
import Plans
import Products
import Requests
import Scenes
import Threads

/// Compares a plan's band metadata and formula thresholds with a sample of the pixels, to warn of wrong
/// scales or nodata values (Description.md, Bands). It never changes the output.
struct PixelCheck {
    let plan: MosaicPlan
    let request: MosaicRequest
    let uses: BandUses
    let sources: any SourceOpener
    /// The results of `numbers(of:)` that have been read in advance.
    var knownSamples: [Band: [Double]] = [:]

    /// The width and height of the sample in pixels.
    private static let side = 128
    /// Reflectances and indices rarely exceed this magnitude, even over snow or in deep shadow.
    private static let maxRatio = 3.0

    /// The headers of fewer scenes are read too quickly for a prefetch to pay.
    private static let minPrefetchedScenes = 200

    /// The bands of scenes that `warnings` samples.
    var sampledBands: [Band] {
        plan.usedBands.sorted().flatMap { name in
            let bands = plan.scenes.compactMap { $0.bands[name] }
            return bands.first?.radiometry.keepsSign == true ? Self.firstAndMiddle(of: bands) : []
        }
    }

    private static func firstAndMiddle<Item>(of items: [Item]) -> [Item] {
        Set([0, items.count / 2]).sorted().map { items[$0] }
    }

    /// Starts to download the samples of a long list of GeoTIFFs on servers, so that they arrive while the
    /// headers of the others are read. Errors are left to the check, which reads the same pixels.
    static func prefetch(for request: MosaicRequest, _ providers: SceneProviders, _ found: FoundFiles) {
        guard request.scenes.count >= minPrefetchedScenes, request.found == nil, request.items == nil,
            let needed = try? request.neededBands(), let began = ReadWatch.current?.began
        else { return }
        for address in firstAndMiddle(of: request.scenes)
        where (try? Location(SourceAddress.virtualPath(address)).isAtServer) == true
            && address.lowercased().contains(".tif")
        {
            var single = request
            single.scenes = [address]
            let resolver = SceneResolver(request: single, needed: needed, providers: providers, found: found)
            let thread = Thread { [inquiry = Inquiry.current] in
                let watch = ReadWatch(began: began)
                Inquiry.$current.withValue(inquiry) {
                    let bands = (try? watch.watching { try resolver.resolve() })?.first?.bands ?? [:]
                    for band in bands.values where band.radiometry.keepsSign == true {
                        _ = watch.watching { numbers(of: band, from: resolver.sources) }
                    }
                }
            }
            thread.stackSize = 4 << 20
            thread.start()
        }
    }

    /// One warning for each suspected problem.
    var warnings: [JobWarning] {
        var lines: [String?] = []
        for name in Set(plan.usedBands + uses.thresholds.map(\.name)).sorted() {
            let auxiliaryLayer = plan.rules.auxiliaryLayers?[name]
            let bands = auxiliaryLayer.map { [$0] } ?? plan.scenes.compactMap { $0.bands[name] }
            let limits = uses.thresholds.filter { $0.name == name }.map(\.value)
            guard let first = bands.first, auxiliaryLayer != nil || first.radiometry.keepsSign == true else {
                lines += limits.map { ratioWarning(name, comparedWith: $0, isIndex: bands.isEmpty) }
                continue
            }
            let samples = Self.firstAndMiddle(of: bands).map { (band: $0, numbers: numbers(of: $0)) }
            let values = samples.flatMap { $0.numbers.compactMap($0.band.toReflectance) }.ascending
            let scale = unscaledIndexWarning(
                name, values, isDeclared: ![.plain, .scaleOption].contains(first.radiometry.origin))
            lines += scale.map { [$0] } ?? limits.map { unreachableThreshold($0, by: name, bands, values) }
            guard auxiliaryLayer == nil else { continue }
            lines.append(samples.lazy.compactMap { undeclaredFill(in: name, $0.band, $0.numbers) }.first)
            lines += [
                samples.lazy.compactMap { zeroFill(in: name, $0.band, $0.numbers) }.first,
                blendedClassesWarning(name, bands, samples[0].numbers), maskedZero(in: name, first),
                units(of: name, bands),
                scaledTwice(name, first, samples[0].numbers), unscaledBandWarning(name, first),
            ]
        }
        return lines.compactMap { $0.map { JobWarning(.scene, $0) } } + totalWarnings
    }

    /// Returns a sorted sample of valid raw values. It is empty for an unreadable file, which tasks report.
    func numbers(of band: Band) -> [Double] {
        knownSamples[band] ?? Self.numbers(of: band, from: sources)
    }

    private static func numbers(of band: Band, from sources: any SourceOpener) -> [Double] {
        let sample = try? sources.sampled(band.file).sparseSample(
            band: band.number, side: Self.side, rest: .nan)
        return sample?.sortedValues(validIn: band) ?? []
    }

    private func ratioWarning(_ name: String, comparedWith limit: Double, isIndex: Bool) -> String? {
        // The built-in normalised differences, such as ndvi and nbr, are the indices that begin with "n".
        let isNormalisedDifference = isIndex && name.hasPrefix("n")
        guard abs(limit) > (isNormalisedDifference && request.clamp == .zero ? 1 : Self.maxRatio),
            isIndex || request.scale ?? 0 < 0.01
        else { return nil }
        return
            "\(name) is \(isIndex ? "an index from -1" : "reflectance from 0") to 1, "
            + "and never reaches \(limit.brief); "
            + "use a threshold such as \((limit / (abs(limit) > 100 ? 1e4 : 100)).brief)"
    }

    private func unscaledIndexWarning(_ name: String, _ values: [Double], isDeclared: Bool) -> String? {
        let suffix = String(name.split(separator: "_").last ?? "")
        guard (OutputLayer.builtInNames + ["evi2"]).contains(suffix), request.scale != 1,
            let low = values.first, let high = values.last,
            4 * values.count(where: { abs($0) > Self.maxRatio }) > values.count
        else { return nil }
        let factor = high > 255 ? "0.0001" : "0.01"
        return "\(name) has values from \(low.brief) to \(high.brief), far outside the range of an index "
            + "(-1 to 1); "
            + (isDeclared
                ? "override its scale, for example with `product='{name: own, scale: \(factor)}'`"
                : "set its scale factor, such as `scale=\(factor)`, or use `scale=1` to keep these values")
    }

    /// Warns of a threshold that the band's values cannot reach. A sample may lack the extremes that a
    /// threshold looks for, such as a storm, so only a difference in order of magnitude counts.
    private func unreachableThreshold(_ limit: Double, by name: String, _ bands: [Band], _ values: [Double])
        -> String?
    {
        let ends = bands.flatMap { band in
            let range = band.nodata.gaps?.valid ?? band.sample.range
            return [range.low, range.high].map { band.radiometry.scale * ($0 + band.radiometry.offset) }
        }
        let unit = bands[0].unit.map { " \($0)" } ?? ""
        let remedy = "give the threshold in the band's unit, or set `scale` and `offset`"
        if let low = ends.min(), let high = ends.max(),
            Float(limit) < Float(low) || Float(limit) > Float(high)
        {
            return
                "\(name) never reaches \(limit.brief), because its range is "
                + "\(ValueRange(low: low, high: high).sentence)\(unit); \(remedy)"
        }
        guard let low = values.first, let high = values.last else { return nil }
        let isKelvin = low > 180 && high < 350
        let isBelow = isKelvin && limit < 70 || low > 100 && limit != 0 && abs(limit) < 1
        let isAbove =
            low != 0 && limit > 100 * max(abs(low), abs(high))
            || (250...330).contains(limit) && low != 0 && high < 60 && limit != limit.rounded()
        guard isBelow || isAbove else { return nil }
        return
            "\(name) is compared with \(limit.brief), but its sampled values range from \(low.brief) to "
            + "\(high.brief)\(unit); \(remedy)"
    }

    /// Warns of outliers that equal commonly used fill values.
    private func undeclaredFill(in name: String, _ band: Band, _ numbers: [Double]) -> String? {
        guard request.nodata == nil, band.nodata.gaps?.valid == nil, band.isClasses != true else {
            return nil
        }
        if let codes = codesAbovePercent(in: name, band, numbers) { return codes }
        let usualFills: [Float] = [-99, -99.9, -999, -999.9, -3000, 9999, -9999, -9999.9, -99_999, -999_999]
        func isFillValue(_ number: Double) -> Bool {
            usualFills.contains(Float(number))
                || abs(number) > 1e19
                || (32_760...32_768).contains(abs(number)) || (65_528...65_535).contains(number)
                || band.sample == .uint8 && number >= 248
        }
        guard let low = numbers.first(where: { !isFillValue($0) }),
            let high = numbers.last(where: { !isFillValue($0) }), low != 0 || high != 0
        else { return nil }
        let gap = max(high - low, abs(high)) / 2
        let codes = Set(numbers.filter { $0 < low - gap || $0 > high + gap }).sorted()
        guard !codes.isEmpty, codes.count <= 8 else { return nil }
        let declared = [band.nodata.value].compactMap(\.self) + (band.nodata.gaps?.values ?? [])
        return
            "\(name) has the stored values \(codes.map(\.brief).joined(separator: ", ")), "
            + "which are far from its other values (\(low.brief) to \(high.brief)) but are treated as "
            + "valid; if they mean nodata, set "
            + "`nodata=\((codes + declared).map(\.brief).joined(separator: ","))` or `valid`"
    }

    /// Warns of bytes that mix percentages with codes for clouds or water, as the snow cover of MODIS does.
    private func codesAbovePercent(in name: String, _ band: Band, _ numbers: [Double]) -> String? {
        guard band.sample == .uint8, numbers.first ?? 255 <= 100 else { return nil }
        let codes = Set(numbers.filter { $0 > 100 }).sorted()
        // Other values beside a few codes from 248 on are ordinary fill values.
        guard let lowest = codes.first, lowest >= 200, codes.count <= 12, codes != [255],
            lowest < 248 || !numbers.contains(where: (1...100).contains),
            codes.last ?? 0 > 230 || Set(numbers).count > 32
        else { return nil }
        return "\(name) has values up to 100 and the codes \(codes.map(\.brief).joined(separator: ", ")), "
            + "which are treated as measurements; if they mean clouds, water or nodata, set `valid=0,100`"
    }

    /// Warns of zeros in backscatter, or far from all other values, which are probably an untagged border.
    private func zeroFill(in name: String, _ band: Band, _ numbers: [Double]) -> String? {
        guard request.nodata == nil, band.isClasses != true, band.nodata.gaps?.valid == nil,
            100 * numbers.count(where: { $0 == 0 }) > numbers.count,
            case let others = numbers.filter({ $0 != 0 }),
            let low = others.first, let high = others.last
        else { return nil }
        let radar: Set = ["vv", "vh", "hh", "hv", "sigma0", "gamma0", "beta0", "backscatter"]
        let isMeasured = Set(others).count > 32
        guard
            NameWords(name).words.contains(where: radar.contains)
                ? isMeasured || low != low.rounded() : isMeasured && max(low, -high) > high - low
        else { return nil }
        let declared = [band.nodata.value].compactMap(\.self) + (band.nodata.gaps?.values ?? [])
        return "\(name) has zeros beside stored values from \(low.brief) to \(high.brief), and treats them "
            + "as valid; if they mean nodata, set "
            + "`nodata=\(([0] + declared).map(RequestError.formatted).joined(separator: ","))`"
    }

    private func blendedClassesWarning(_ name: String, _ bands: [Band], _ numbers: [Double]) -> String? {
        let grids = plan.taskGrids
        guard bands[0].resampling(plan.rules.resampling) != .nearest, bands[0].method == nil,
            bands[0].unit == nil,
            bands[0].radiometry.scale == 1,
            numbers.first != numbers.last, numbers.lookLikeClasses,
            bands.contains(where: { band in grids.allSatisfy { $0.offset(in: band.grid) == nil } })
        else { return nil }
        let isCoarser = plan.pixelSize(in: bands[0].grid)?.rows ?? 0 >= AdjoiningTiles.minRatio
        return
            "\(name) has only \(Set(numbers).count) distinct integer values, and is interpolated onto "
            + "another grid; if the values are classes, set `resampling=nearest`, or "
            + "`resampling=\(name)=mode` for the most frequent class"
            + (isCoarser ? MosaicPlan.shareAdvice(for: name) : "")
    }

    /// Warns if a band seems to be scaled already. Some programs keep the scale tag when they unpack values.
    private func scaledTwice(_ name: String, _ band: Band, _ numbers: [Double]) -> String? {
        guard band.radiometry.origin == .fileScaleAndOffset, abs(band.radiometry.scale) < 1,
            2 * numbers.count(where: { $0 != $0.rounded() }) > numbers.count
        else { return nil }
        return
            "\(name) is multiplied by the scale \(band.radiometry.scale.brief) that its file "
            + "declares, although its stored values are not integers; if they are already scaled, "
            + "set `product='{name: own, scale: 1, offset: 0}'`"
    }

    /// Warns if a band with an unknown name stays unscaled, while a similar band is scaled as reflectance.
    private func unscaledBandWarning(_ name: String, _ band: Band) -> String? {
        guard band.radiometry.origin == .plain, band.isClasses != true, band.unit == nil,
            let scene = plan.scenes.first(where: { $0.bands[name] != nil }),
            let other = scene.bands.sorted(by: { $0.key < $1.key }).first(where: {
                $1.radiometry.scale != 1 && $1.radiometry.keepsSign != true && $1.sample == band.sample
                    && $1.grid == band.grid
            })
        else { return nil }
        let (scale, offset) = (other.value.radiometry.scale, other.value.radiometry.offset)
        return
            "\(other.key) is scaled by \(scale.brief) as reflectance, but \(name) is not scaled; "
            + "if \(name) is reflectance too, set "
            + "`scale=\(scale)`" + (offset == 0 ? "" : " and `offset=\(offset.brief)`")
    }

    private func maskedZero(in name: String, _ band: Band) -> String? {
        guard uses.bits.contains(name), band.missing.contains(0) else { return nil }
        return
            "\(name) declares 0 as nodata, so pixels with no bit set are excluded; to keep them, set "
            + "\"nodata: none\" for this band in a product profile (`product`)"
    }

    private func units(of name: String, _ bands: [Band]) -> String? {
        let units = Set(bands.compactMap(\.unit))
        guard Set(units.map { $0.lowercased().prefix(2) }).count > 1,
            !units.allSatisfy({ ["k", "kelvin"].contains($0.lowercased()) })
        else { return nil }
        return
            "the scenes have \(name) in different units "
            + "(\(units.sorted().prefix(4).joined(separator: ", "))), which are not converted; "
            + "run a separate job for each unit"
    }
}
