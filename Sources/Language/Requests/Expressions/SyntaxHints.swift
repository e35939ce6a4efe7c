/// Translates names and operators from NumPy, pandas and Earth Engine to our formula syntax, for hints in
/// error messages.
enum SyntaxHints {
    /// Maps space-separated function names to the suggested replacement.
    private static let functions = [
        "avg average nanmean": "mean(ndvi)", "nanmedian med": "median(ndvi)",
        "nanmax amax maximum fmax": "max(ndvi), or max(a, b) of two values",
        "nanmin amin minimum fmin": "min(ndvi), or min(a, b) of two values",
        "nansum total": "sum(ndvi)", "nanstd stddev stdev sd": "std(ndvi)",
        "var variance nanvar": "std(ndvi)^2", "ptp range amplitude": "max(ndvi) - min(ndvi)",
        "iqr": "p75(ndvi) - p25(ndvi)", "len size length n": "count(ndvi)",
        "count_nonzero countif": "sum(ndvi > 0.5)", "any": "max(ndvi > 0.5)", "all": "min(ndvi > 0.5)",
        "percentile quantile nanpercentile nanquantile": "p1 to p99, such as p90(ndvi)",
        "argmax idxmax nanargmax": "earliest(doy where ndvi == max(ndvi)) for the day of the maximum",
        "argmin idxmin nanargmin": "earliest(doy where ndvi == min(ndvi)) for the day of the minimum",
        "first": "earliest(ndvi)", "last": "latest(ndvi)",
        "trend polyfit linregress linearfit regression": "slope(ndvi) or sen(ndvi), which are per year",
        "theilslopes sensslope theilsen": "sen(ndvi)", "kendalltau mannkendall": "kendall(ndvi)",
        "diff": "ndvi - lag(ndvi, 1) inside a statistic", "shift": "lag(ndvi, 1) inside a statistic",
        "rolling": "moving(ndvi, 3) inside a statistic", "if iif ifelse": "where(condition, a, b)",
        "clip clamp": "min(max(ndvi, 0), 1)", "ln": "log(x)", "log2": "log(x) / log(2)",
        "power square": "x^2", "absolute fabs": "abs(x)", "add": "a + b", "subtract": "a - b",
        "multiply": "a * b", "divide": "a / b", "gt": "a > b", "gte ge": "a >= b", "lt": "a < b",
        "lte le": "a <= b", "eq": "a == b", "neq ne": "a != b", "logical_and": "a and b",
        "logical_or": "a or b", "logical_not": "not a", "between": "ndvi >= 0.2 and ndvi <= 0.5",
        "isin": "scl == 4 or scl == 5", "bitwiseand bitwise_and": "bit(qa_pixel, 3)",
        "normalizeddifference normalized_difference nd": "(nir - red) / (nir + red)",
        "mask updatemask filter": "ndvi where ndvi > 0.5", "select b": "the name of the band alone: nir",
        "filterdate sel loc": "a period in brackets: median(ndvi[2020-06/2020-08])",
        "isnan isnull isna notnull isfinite": "count(ndvi) == 0; statistics skip nodata",
        "resample groupby": "`each=month` or `step=month`", "qualitymosaic": "`select=max:ndvi`",
        "interpolate interp fillna": "`fill=linear:60`",
    ]
    private static let names = [
        "dayofyear day_of_year day date time t": "doy, month or year",
        "nan null none nodata": "X where CONDITION, which is nodata elsewhere", "true": "1", "false": "0",
        "pi": "3.14159", "swir1": "swir16", "swir2": "swir22",
        "mndwi": "(green - swir16) / (green + swir16)", "ndre": "(nir - rededge1) / (nir + rededge1)",
        "ndbi": "(swir16 - nir) / (swir16 + nir)", "gndvi": "(nir - green) / (nir + green)",
        "nbr2": "(swir16 - swir22) / (swir16 + swir22)", "evi2": "2.5 * (nir - red) / (nir + 2.4 * red + 1)",
        "dnbr": "median(nbr[2023]) - median(nbr[2024])",
    ]
    /// Unsupported functions that must not be mistaken for misspellings of supported ones.
    private static let unsupportedFunctions =
        "sin cos tan sign mod mad int round floor ceil cumsum prod corr cov"
    private static let operators = [
        "=": "==", "&": "and", "|": "or", "! ~": "not", "? if": "where(condition, a, b)",
        "in": "scl == 4 or scl == 5", "%": "a fraction from 0 to 1; there is no modulo operator",
        ",": "only one argument in a statistic over time, as in median(ndvi). If you meant a decimal number, "
            + "write 0.5 instead of 0,5",
    ]

    private static func remedy(for word: some StringProtocol, in table: [String: String]) -> String? {
        let word = word.lowercased()
        return table.first { $0.key.split(separator: " ").contains(word[...]) }.map { "write \($0.value)" }
    }

    static func remedy(forFunction name: String) -> String? {
        unsupportedFunctions.split(separator: " ").contains(name[...])
            ? "to list the functions, run: arbutus help expressions" : remedy(for: name, in: functions)
    }

    static func remedy(forName name: String) -> String? { remedy(for: name, in: names) }

    /// - Parameter rest: the formula from the position of the syntax error.
    static func remedy(forRest rest: Substring) -> String? {
        func word(_ text: Substring) -> Substring { text.prefix { $0.isLetter || $0.isNumber || $0 == "_" } }
        guard rest.first == ".", rest.dropFirst().first?.isLetter == true else {
            return remedy(for: rest.first?.isLetter == true ? word(rest) : rest.prefix(1), in: operators)
        }
        let method = word(rest.dropFirst()).lowercased()
        let isKnown = Statistic.named(method) != nil || ["abs", "sqrt", "log", "exp"].contains(method)
        let call = method == "where" ? "where(condition, a, b)" : "\(isKnown ? method : "median")(ndvi)"
        return "expressions have no methods or modules; " + (remedy(forFunction: method) ?? "write \(call)")
    }
}
