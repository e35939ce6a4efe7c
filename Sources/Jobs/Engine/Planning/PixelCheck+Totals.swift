import Basics
import Formats
import Plans
import Products
import Requests

// Warns where counts per cell or running totals are treated like other measurements, so that sums are wrong.

extension PixelCheck {
    /// This many consecutive dates show two days of an hourly series.
    private static let sampledDates = 50

    var totalWarnings: [JobWarning] {
        let layers = plan.rules.auxiliaryLayers ?? [:]
        let counts = (plan.usedBands + layers.keys.sorted()).compactMap { name in
            (layers[name] ?? firstBand(name)).flatMap {
                resampledCount(name, $0, isLayer: layers[name] != nil)
            }
        }
        return counts.map { JobWarning(.scene, $0) }
            + uses.summed.overTime.sorted().compactMap(runningTotal).map { JobWarning(.time, $0) }
    }

    private func resampledCount(_ name: String, _ band: Band, isLayer: Bool) -> String? {
        let words = Set(NameWords("\(name) \(SourceAddress.name(of: band.file.address))").words)
        let isPopulation =
            !words.isDisjoint(with: [
                "pop", "population", "ppp", "people", "inhabitants", "worldpop", "landscan",
            ])
            && words.isDisjoint(with: ["density", "pd"]) && band.unit == nil
        let isCompared = uses.thresholds.contains { $0.name == name }
        let isSuspect =
            band.method == .sum
            ? isCompared && request.resampling.general != .sum
            : band.method == nil
                && (uses.summed.overArea.contains(name) || isPopulation && !isCompared
                    || request.resampling.general == .sum)
        guard isSuspect, request.resampling.named[name] == nil, isLayer || band.radiometry.keepsSign == true,
            !uses.classes.contains(name), let size = plan.pixelSize(in: band.grid),
            abs(size.columns * size.rows - 1) > 0.02
        else { return nil }
        guard band.method != .sum else {
            return "\(name) has counts per cell, so its threshold applies to the count in one output pixel; "
                + "to compare the stored values, set `resampling=\(name)=nearest`"
        }
        // A mask or a fraction only weights the other factors.
        guard isPopulation || numbers(of: band).compactMap(band.reflectance).contains(where: { $0 > 1 })
        else { return nil }
        return "\(name) is resampled to pixels of another size, which multiplies its sums by about "
            + "\(((100 / size.columns / size.rows).rounded(.up) / 100).brief); "
            + "if its values are counts per cell, set `resampling=\(name)=sum`, "
            + "and otherwise name its method, such as `resampling=\(name)=nearest`"
    }

    private func runningTotal(_ name: String) -> String? {
        guard let band = plan.scenes.lazy.compactMap({ $0.bands[name] }).last,
            band.accumulation != nil || ["tp", "total_precipitation"].contains(name) || name.contains("cumul")
        else { return nil }
        let (rises, resets) = changes(of: name, on: band.grid)
        guard band.accumulation == .running || rises >= 3 && rises >= 3 * resets.count else { return nil }
        let now = FormulaNames.quotedIfNeeded(name)
        let next = "lag(\(now), -1)"
        // ERA5-Land stores the total of each day at the following midnight.
        let amount =
            !resets.isEmpty && resets.allSatisfy({ $0.remainder(dividingBy: 86_400) == 0 })
            ? "\(next) where lag(doy, -1) != doy"
            : "where(\(next) < 0.99 * \(now), \(next), \(next) - \(now))"
        return "\(name) \(band.accumulation == .running ? "is" : "seems to be") a running total, so its sum "
            + "over time counts the same amounts several times; for the amount after the first date of each "
            + "period, write sum(\(amount))"
    }

    /// Returns how often a sample rises without falling anywhere, and the times after which it falls.
    private func changes(of name: String, on grid: Grid) -> (rises: Int, resets: [Double]) {
        let series = plan.scenes.filter { $0.bands[name]?.grid == grid }.sorted {
            $0.acquired ?? 0 < $1.acquired ?? 0
        }
        var (rises, resets) = (0, [Double]())
        var previous: (time: Double, values: [Double])?
        // A dry beginning shows nothing, so the search continues for some weeks.
        for (index, scene) in series.prefix(20 * Self.sampledDates).enumerated() {
            // The tasks report a file that cannot be read.
            guard index < Self.sampledDates || rises + resets.count < 12, let band = scene.bands[name],
                let sample = try? sources.sampled(band.file).sparseSample(
                    band: band.number, side: 32, rest: .nan)
            else { break }
            let values = sample.values.map { band.reflectance(of: $0) ?? .nan }
            defer { previous = (scene.acquired ?? 0, values) }
            guard let previous else { continue }
            // Packing rounds each field differently.
            let noise = (values.filter(\.isFinite).max() ?? 0).magnitude / 1000
            if zip(previous.values, values).contains(where: { $1 < $0 - noise }) {
                resets.append(previous.time)
            } else if zip(previous.values, values).contains(where: { $1 > $0 + noise }) {
                rises += 1
            }
        }
        return (rises, resets)
    }
}
