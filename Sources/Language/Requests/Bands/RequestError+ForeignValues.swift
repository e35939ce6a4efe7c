import Basics

extension RequestError {
    /// Translates the values of GDAL, rasterio, pandas and Earth Engine. Each row has the options, their
    /// foreign values, and what to use instead.
    private static let foreignValues = [
        ("resampling", "average avg mean", "bilinear, which averages pixels that are at least twice as fine"),
        ("resampling", "near nn", "nearest"), ("resampling", "lanczos spline", "cubic"),
        ("resampling select", "majority", "mode"), ("resampling select", "total", "sum"),
        ("select statistics", "average avg", "mean"), ("select statistics", "med median", "p50"),
        ("select", "mosaic recent", "newest"), ("select", "oldest", "earliest"),
        ("select", "greenest qualitymosaic mvc", "max:ndvi"), ("select", "clearest best", "least-cloud"),
        ("select", "percentile quantile", "p1 to p99, such as p90"), ("select", "trend", "slope"),
        ("statistics", "count n", "`columns=pixels`"), ("statistics", "majority", "`columns=mode`"),
        ("each step", "daily d 1d p1d solar_day", "date"), ("each step", "week weekly w 1w", "7-days"),
        ("each step", "m ms me 1m 1mo p1m", "month"), ("each step", "annual y ys 1y p1y", "year"),
        ("each step", "dekad dekadal", "10-days"), ("each step", "quarter quarterly 3m", "season"),
        ("type", "byte", "uint8"), ("type", "short", "int16"), ("type", "double int32 uint32", "float32"),
    ]

    /// Creates the error about a value that is not one of an option's words, but may be another program's.
    init(unknown word: String, for option: String, among words: [String]) {
        let (key, text) = (option.filter(\.isLetter)[...], word.lowercased()[...])
        var remedy = Self.foreignValues.first {
            $0.0.split(separator: " ").contains(key) && $0.1.split(separator: " ").contains(text)
        }?.2
        let digits = text.drop { !"0123456789.".contains($0) }.prefix { "0123456789.".contains($0) }
        if let number = Double(digits), number > 0, number < 367, !text.contains(",") {
            let percent = Int((number < 1 ? 100 * number : number).rounded())
            let unit = text.drop { !$0.isNumber }.drop { !$0.isLetter }
            let isPercentile =
                text.first.map { $0.isNumber || ".pq".contains($0) } == true && ["", "th"].contains(unit)
            let quartile = ["q1": "p25", "q2": "median", "q3": "p75"][text]
            if key == "select", isPercentile, (1...99).contains(percent) {
                remedy = quartile ?? "p\(percent)"
            }
            if key == "statistics" { remedy = "one of the percentiles p10, p25, p50, p75 and p90" }
            if ["each", "step"].contains(key), remedy == nil, number >= 2, "days".hasPrefix(unit) {
                remedy = "\(Int(number))-days"
            }
        }
        self =
            remedy.map { Self("invalid value \(Self.quoted(word)) for \(option): use \($0)") }
            ?? Self(invalid: word, for: option, among: words)
    }
}
