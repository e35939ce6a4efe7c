import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests parsing and evaluation of band arithmetic expressions, and their error messages.
struct ExpressionTests {
    private func program(_ text: String) throws -> IndexProgram {
        guard case .program(let program) = try Expression.parse(text) else {
            throw RequestError("\(text) is a normalised difference")
        }
        return program
    }

    private func errorMessage(_ text: String) -> String {
        do {
            _ = try Expression.parse(text)
            return "no error"
        } catch {
            return "\(error)"
        }
    }

    @Test(arguments: [
        "(nir - red) / (nir + red)", "(B08-B04)/(B08+B04)", "(b8 - B4) / (nir + SR_B4)",
        "((NIR)-red)/(red+nir)",
    ])
    func aNormalisedDifferenceIsRecognised(text: String) throws {
        try expectEqual(Expression.parse(text), .normalisedDifference("nir", "red"))
    }

    @Test(arguments: [
        "(nir - red) / (nir + green)", "(red - nir) / (nir - red)", "(nir + red) / (nir - red)",
    ])
    func otherQuotientsCompileToGeneralPrograms(text: String) throws {
        _ = try program(text)
    }

    @Test func aProgramIsPostfixOverSortedBands() throws {
        let savi = try program("1.5 * (nir - red) / (nir + red + 0.5)")
        expectEqual(savi.bands, ["nir", "red"])
        expectEqual(
            savi.operations,
            [
                .constant(1.5), .band(0), .band(1), .subtract, .multiply,
                .band(0), .band(1), .add, .constant(0.5), .add, .divide,
            ])
        expectEqual(savi.stackDepth, 3)
        // nir 0.5, red 0.25: 1.5 · 0.25 / 1.25
        expectEqual(savi.value([0.5, 0.25]), 0.3)
    }

    @Test func eviOfExactFractions() throws {
        let evi = try program("2.5*(nir-red)/(nir+6*red-7.5*blue+1)")
        expectEqual(evi.bands, ["blue", "nir", "red"])
        // blue 0.125, nir 0.5, red 0.25: 2.5 · 0.25 / (0.5 + 1.5 − 0.9375 + 1) = 0.625 / 2.0625
        expectEqual(evi.value([0.125, 0.5, 0.25]), Float(0.625) / Float(2.0625))
    }

    @Test func precedenceAndAssociativity() throws {
        try expectEqual(program("nir - 2 - 3 * -red").value([10, 4]), 20)
        try expectEqual(program("8 / nir / 2 + 0 * red").value([2, 1]), 2)
        try expectEqual(program("-(nir) * +3").value([2]), -6)
        try expectEqual(program("- -nir").value([2]), 2)
    }

    static let (third, twentySeventh): (Float, Float) = (1 / 3, 1 / 27)
    static let valuesOfPowers: [(String, Float)] = [
        ("nir^2", 9), ("nir**2", 9), ("nir²", 9), ("nir³", 27), ("pow(nir, 2)", 9), ("-nir^2", -9),
        ("(-nir)^2", 9), ("2^nir^2", 512), ("2*nir**2/6", 3), ("nir^-1", third), ("nir^-nir", twentySeventh),
        ("(nir+1)^0.5", 2), ("(nir+1)^1.5", 8), ("nir ** 2 ** 0", 3), ("(nir-3)^0", 1), ("(1-nir)^3", -8),
    ]

    /// Powers bind as in Python, R and mathematics.
    @Test(arguments: valuesOfPowers)
    func powers(text: String, value: Float) throws {
        try expectEqual(program(text).value([3]), value)
    }

    @Test func powersThatAreNoNumbersAreUndefined() throws {
        #expect(try program("(0-nir)^0.3").value([2]).isNaN)
        #expect(try !program("(nir-2)^-1").value([2]).isFinite)
        #expect(
            errorMessage("nir * * 2").hasSuffix("at character 7: expected a band, a number or (, found \"*\"")
        )
    }

    @Test func powersAreRoundedAsTheyShould() {
        for step in 1...4000 {
            let base = Float(step) * 0.0137
            for exponent: Float in [0.3, -0.7, 1.7, 2.5, 1 / 3, 65, -0.001] {
                let exact = pow(Double(base), Double(exponent))
                guard exact < 3e38, exact > 1e-37 else { continue }
                let ours = Double(Power.raise(base, to: exponent))
                #expect(abs(ours - exact) <= 0.500001 * Double(Float(exact).ulp), "\(base) ^ \(exponent)")
            }
        }
    }

    @Test func typographicOperatorsAreUnderstood() throws {
        let plain = try Expression.parse("(nir-red)/(nir+red)")
        try expectEqual(Expression.parse("(nir − red) ÷ (nir + red)"), plain)
        try expectEqual(Expression.parse("(nir – red)\u{A0}∕\u{2009}(nir + red)"), plain)
        try expectEqual(program("2×nir·red ⋅ 2").value([3, 5]), 60)
    }

    @Test func functions() throws {
        let text = "max(min(nir, red), abs(green - 1)) + sqrt(4)"
        let both = try program(text)
        expectEqual(both.bands, ["green", "nir", "red"])
        expectEqual(both.value([0.75, 0.5, 0.125]), 2.25)
        #expect(try program("SQRT(nir)").value([-1]).isNaN)
    }

    @Test func nanPropagates() throws {
        #expect(try program("min(1, nir / red)").value([1, 0]).isNaN)
        #expect(try program("max(nir / red, 1)").value([1, 0]).isNaN)
    }

    @Test func numbers() throws {
        try expectEqual(program("nir*2.5e-1").operations[1], .constant(0.25))
        try expectEqual(program("nir*.5").operations[1], .constant(0.5))
        try expectEqual(program("nir*-1E+2").operations[1], .constant(-100))
    }

    @Test(arguments: [
        (
            "(nir - red",
            "cannot read expression \"(nir - red\" at character 11: expected ), but the text ends"
        ),
        (
            "nir red",
            "cannot read expression \"nir red\" at character 5: expected an operator (+ - * / ^) or the "
                + "end, found \"r\""
        ),
        (
            "nir + ×",
            "cannot read expression \"nir + ×\" at character 7: expected a band, a number or (, found \"×\""
        ),
        ("1e99*nir", "cannot read expression \"1e99*nir\" at character 1: \"1e99\" is not a number"),
        ("nir * .", "cannot read expression \"nir * .\" at character 7: \".\" is not a number"),
        (
            "system(nir)",
            "cannot read expression \"system(nir)\" at character 1: unknown function "
                + "\"system\"; use abs, area_count, area_max, area_mean, area_min, area_otsu, "
                + "area_percentile, area_std, area_sum, bit, count, earliest, exp, kendall, lag, latest, "
                + "log, log10, max, mean, median, min, mode, moving, p90, pow, probability, sen, slope, "
                + "sqrt, std, sum, welch, where"
        ),
        ("pow(nir)", "cannot read expression \"pow(nir)\" at character 8: expected ,, found \")\""),
        (
            "abs(nir, red)",
            "cannot read expression \"abs(nir, red)\" at character 8: expected ), found \",\""
                + "; write only one argument in a statistic over time, as in median(ndvi). If you meant a "
                + "decimal number, write 0.5 instead of 0,5"
        ),
        ("1 + 2", "expression \"1 + 2\" uses no band; name at least one"),
        ("", "cannot read expression \"\" at character 1: expected a band, a number or (, but the text ends"),
        (
            "B05 - B5",
            "cannot read expression \"B05 - B5\" at character 7: band B5 is nir or rededge1, "
                + "depending on the sensor; use the common name"
        ),
    ])
    func aRefusalNamesThePlace(text: String, sentence: String) {
        expectEqual(errorMessage(text), sentence)
    }

    @Test func unknownBandsAreListed() {
        expectEqual(
            errorMessage("nir - scl"),
            "cannot read expression \"nir - scl\" at character 7: unknown band \"scl\"; "
                + "use coastal, blue, green, red, rededge1, rededge2, rededge3, nir, nir08, "
                + "nir09, cirrus, swir16, swir22, or sensor names such as B04 or SR_B4, or ndvi, ndsi, ndwi, "
                + "ndmi, nbr, evi, savi, doy, year")
    }

    @Test func lengthAndDepthAreBounded() throws {
        let deep = { (n: Int) in String(repeating: "(", count: n) + "nir" + String(repeating: ")", count: n) }
        _ = try Expression.parse(deep(64))
        #expect(errorMessage(deep(65)).hasSuffix("is nested more than 64 levels deep; simplify it"))
        #expect(
            errorMessage(String(repeating: "-", count: 4000) + "nir").contains(
                "nested more than 64 levels deep"))
        #expect(
            errorMessage(String(repeating: "nir+", count: 1024) + "r").hasPrefix(
                "expression of 4097 bytes is too")
        )
        let long = String(repeating: "nir+", count: 1023) + "nir"
        try expectEqual(program(long).stackDepth, 2)
        // Every level of a + b·(…) leaves two values on the stack: 33 levels need 66.
        let tall = String(repeating: "nir+red*(", count: 33) + "nir" + String(repeating: ")", count: 33)
        #expect(errorMessage(tall).contains("nested more than 64 levels deep"))
    }

    @Test func errorsCannotForgeLines() {
        #expect(
            errorMessage("nir\u{1B}[2J\u{202E}").hasPrefix(
                "cannot read expression \"nir?[2J?\" at character 4"))
    }
}
