import Basics
import Plans
import Requests

// Checks that the codes of categorical bands are not averaged or rounded (Expressions.md, Classes).

extension PixelCheck {
    /// Returns the error message for class codes that float32 would round.
    static func longCodes(in name: String) -> String {
        "\(name) has class values above 16,777,216, which float32 rounds, so different classes would be "
            + "merged; renumber the classes from 1 in a copy of the raster"
    }

    /// - Returns: warnings about bands that are assumed to be categorical only from their use in a formula.
    /// - Throws: `EngineError` if classes would be averaged or rounded.
    func checkClasses() throws -> [JobWarning] {
        var warnings: [String] = []
        for name in plan.usedBands + (plan.rules.auxiliaryLayers ?? [:]).keys.sorted() {
            guard let band = plan.rules.auxiliaryLayers?[name] ?? firstBand(name), band.radiometry.scale == 1,
                band.sample.bytes >= 4, band.sample != .float32,
                band.isClasses == true || band.sample.isInteger,
                uses.longCodes.contains(name) || numbers(of: band).contains(where: { abs($0) > 0x1p24 })
            else { continue }
            guard band.isClasses != true || uses.bits.contains(name) else {
                throw EngineError(Self.longCodes(in: name))
            }
            warnings.append("\(name) has integers above 16,777,216, which float32 rounds to seven digits")
        }
        for blend in uses.blends {
            guard let values = classValues(of: blend.name), !blend.isMean || !values.isSubset(of: [0, 1]),
                Set(plan.scenes.map(\.acquired)).count > 1
                    || plan.scenes.count > 1 && plan.scenes[0].acquired == nil,
                plan.tasks.contains(where: { $0.scenes.count > 1 })
            else { continue }
            let name = blend.name
            let example = (values.max() ?? 1).brief
            let frequent = blend.cause.contains("select") ? "`select=mode`" : "mode(\(name))"
            let text =
                "\(blend.cause) would mix the classes of \(name) into wrong or meaningless class codes; use "
                + "\(frequent) for the most frequent class, or define an index that is 1 for one class "
                + "and 0 for the others: `indices='share = \(name) == \(example)'`"
            let isAssumed = uses.classes.contains(name) || firstBand(name)?.isInferred == true
            guard isAssumed, firstBand(name)?.isRawQualityBand == nil else {
                throw EngineError(text)
            }
            warnings.append(text)
        }
        return warnings.map { JobWarning(.scene, $0) }
    }

    /// The bands and layers whose metadata list only some of their values, such as the code for clouds in a
    /// band of percentages. A legend would hide the others.
    var bandsWithUnlistedClasses: Set<String> {
        let bands = plan.usedBands.reduce(into: plan.rules.auxiliaryLayers ?? [:]) { $0[$1] = firstBand($1) }
        return Set(
            bands.filter { _, band in
                guard band.kind == nil, let classes = band.classes else { return false }
                return !Set(numbers(of: band)).isSubset(of: classes.map { Double($0.value) })
            }.keys)
    }

    func firstBand(_ name: String) -> Band? { plan.scenes.lazy.compactMap { $0.bands[name] }.first }

    /// Returns the classes of a model, or those in a sample of a band; nil for measurements.
    private func classValues(of name: String) -> Set<Double>? {
        if name.hasSuffix("()") {
            return plan.rules.models?[String(name.dropLast(2))]?.signature.classes.map {
                Set($0.map { Double($0.value) })
            }
        }
        guard let first = firstBand(name), first.isClasses == true, first.dateKind == nil else { return nil }
        let bands = plan.scenes.compactMap { $0.bands[name] }
        let values = Set(Set([0, bands.count / 2, bands.count - 1]).flatMap { numbers(of: bands[$0]) })
        return values.allSatisfy { $0 == $0.rounded() } ? values : nil
    }
}
