import Basics
import Formats
import Plans
import Products
import Requests

// Warns where counts per cell or running totals are treated like other measurements, so that sums are wrong.

extension PixelCheck {
    /// This many consecutive dates show two days of an hourly series.
    private static let sampledDates = 50
    private static let populationWords = [
        "pop", "population", "ppp", "people", "persons", "inhabitants", "worldpop", "landscan",
    ]

    var totalWarnings: [JobWarning] {
        let layers = plan.rules.auxiliaryLayers ?? [:]
        let bands = plan.usedBands.reduce(into: layers) { $0[$1] = firstBand($1) }
        let summedGrids = bands.values.filter { $0.method == .sum }.map(\.grid)
        let counts = bands.sorted { $0.key < $1.key }.compactMap { name, band in
            resampledCount(
                name, band, isLayer: layers[name] != nil, isBesideSum: summedGrids.contains(band.grid))
        }
        let totals = uses.summed.overTime.sorted().compactMap { repeatedTime($0) ?? runningTotal($0) }
        let borders = plan.usedBands.compactMap(borderWarning)
        let areas = [mapEdgeWarning(bands), unequalAreaWarning].compactMap(\.self)
        return (counts + borders + areas).map { JobWarning(.scene, $0) }
            + [unequalZoneWarning].compactMap(\.self)
            + totals.map { JobWarning(.time, $0) }
    }

    /// - Throws: `EngineError` for the sum over time of a band whose headers state a running total.
    func checkTotals() throws {
        // Temporal resampling by another method may leave one value of each forecast.
        guard request.step == nil || request.select.rawValue.contains("sum") else { return }
        for name in uses.summed.overTime.sorted()
        where plan.scenes.count(where: { $0.bands[name]?.accumulation == .running }) > 1 {
            if let text = runningTotal(name) { throw EngineError(text) }
        }
    }

    /// Warns if two files state the same time for one grid, as overlapping forecasts do.
    private func repeatedTime(_ name: String) -> String? {
        var files: [Grid: [Double: String]] = [:]
        for scene in plan.scenes
        where scene.reading?.evidence == SceneRecognition.Evidence.none && scene.reading?.dates == nil {
            guard let band = scene.bands[name], let time = scene.acquired,
                let other = files[band.grid, default: [:]].updateValue(band.file.address, forKey: time),
                other != band.file.address
            else { continue }
            return "both \(other.onOneLine) and \(band.file.address.onOneLine) have \(name) for "
                + "\(Timestamp.text(time)), so its sum may count that time twice; give files that do not "
                + "overlap"
        }
        return nil
    }

    func isPopulation(_ name: String, _ band: Band) -> Bool {
        let words = Set(
            NameWords("\(name) \(SourceAddress.name(of: band.file.address)) \(band.unit ?? "")").words)
        return !words.isDisjoint(with: Self.populationWords)
            && words.isDisjoint(with: ["density", "pd", "km", "km2", "km²", "kilometer", "ha"])
    }

    /// - Parameter isBesideSum: whether another band on its grid is summed, so that their ratio may be wrong.
    private func resampledCount(_ name: String, _ band: Band, isLayer: Bool, isBesideSum: Bool) -> String? {
        let isPopulation = isPopulation(name, band)
        let isSuspect =
            band.method == .sum
            ? uses.thresholds.contains { $0.name == name && $0.value != 0 }
                && request.resampling.general != .sum
            : uses.summed.overArea.contains(name) || isPopulation && uses.summed.inOutputs.contains(name)
                || isBesideSum || request.resampling.general == .sum
        guard isSuspect, request.resampling.named[name] == nil, isLayer || band.radiometry.keepsSign == true,
            !uses.classes.contains(name), let size = plan.pixelSize(in: band.grid),
            abs(size.columns * size.rows - 1) > 0.02
        else { return nil }
        guard band.method != .sum else {
            return "\(name) has counts per cell, so its threshold applies to the count in one output pixel; "
                + "to compare the stored values, set `resampling=\(name)=nearest`"
        }
        // A mask or a fraction only weights the other factors.
        if !isPopulation, let highest = numbers(of: band).compactMap(band.toReflectance).max(), highest <= 1 {
            return nil
        }
        return "\(name) is resampled to pixels of another size, which multiplies its sums by about "
            + "\(((100 / size.columns / size.rows).rounded(.up) / 100).brief); "
            + "if its values are counts per cell, set `resampling=\(name)=sum`, "
            + "and otherwise name its method, such as `resampling=\(name)=nearest`"
    }

    private func runningTotal(_ name: String) -> String? {
        guard let band = plan.scenes.lazy.compactMap({ $0.bands[name] }).last,
            band.accumulation != nil || ["tp", "total_precipitation"].contains(name) || name.contains("cumul")
                || NameWords(name).words.contains("acc")
        else { return nil }
        guard let (rises, resets) = try? changes(of: name, on: band.grid) else {
            return "cannot read a sample of \(name), which may be a running total; its sum over time would "
                + "then count the same amounts several times"
        }
        func isMidnight(_ time: Double) -> Bool { time.remainder(dividingBy: 86_400) == 0 }
        let times = plan.scenes.compactMap(\.acquired)
        let isSubdaily = times.contains(where: isMidnight) && !times.allSatisfy(isMidnight)
        // ERA5-Land stores the total of each day at the following midnight.
        let resetsDaily = isSubdaily && !resets.isEmpty && resets.allSatisfy(isMidnight)
        let now = FormulaNames.quotedIfNeeded(name)
        let next = "lag(\(now), -1)"
        let write = (request.step == nil ? "" : "use `each` instead of `step`, and ") + "write"
        guard band.accumulation == .running || rises >= 3 && (resetsDaily || rises >= 3 * resets.count) else {
            guard band.accumulation != nil, isSubdaily, request.each ?? request.step != nil else {
                return nil
            }
            return
                "\(name) has probably accumulated up to each time, so its value at midnight belongs to the "
                + "day before; to count it there, \(write) sum(\(next))"
        }
        let remedy =
            resetsDaily
            ? "for the total of all days whose following midnight is given, "
                + "\(write) sum(\(next) where lag(doy, -1) != doy)"
            : "for the amount after the first date of each period, "
                + "\(write) sum(where(abs(\(next)) < 0.99 * abs(\(now)), \(next), \(next) - \(now)))"
        return "\(name) \(band.accumulation == .running ? "is" : "seems to be") a running total, so its sum "
            + "over time counts the same amounts several times; \(remedy)"
    }

    /// Returns how often the magnitude of a sample rises without falling anywhere, and the times after which
    /// it falls.
    private func changes(of name: String, on grid: Grid) throws -> (rises: Int, resets: [Double]) {
        let series = plan.scenes.filter { $0.bands[name]?.grid == grid }.sorted {
            $0.acquired ?? 0 < $1.acquired ?? 0
        }
        var (rises, resets) = (0, [Double]())
        var previous: (time: Double, values: [Double])?
        // A dry beginning shows nothing, so the search continues for some weeks.
        for (index, scene) in series.prefix(20 * Self.sampledDates).enumerated() {
            guard index < Self.sampledDates || rises + resets.count < 12, let band = scene.bands[name] else {
                break
            }
            let sample = try sources.sampled(band.file).sparseSample(band: band.number, side: 32, rest: .nan)
            let values = sample.values.map(band.toReflectance).map { abs($0 ?? .nan) }
            defer { previous = (scene.acquired ?? 0, values) }
            guard let previous else { continue }
            // Packing rounds each field differently.
            let noise = (values.filter(\.isFinite).max() ?? 0) / 1000
            if zip(previous.values, values).contains(where: { $1 < $0 - noise }) {
                resets.append(previous.time)
            } else if zip(previous.values, values).contains(where: { $1 > $0 + noise }) {
                rises += 1
            }
        }
        return (rises, resets)
    }
}
