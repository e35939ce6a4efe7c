import Requests

/// The summary of the expression language that `arbutus help expressions` prints.
enum ExpressionHelp {
    static var text: String {
        let indices = OutputLayer.builtInFormulas.map { "  \($0.name) = \($0.formula)" }
        return """
            An expression computes an output: --expression 'NAME = FORMULA'. Put it in
            quotes. --where, --let and --index 'NAME = FORMULA' take the same language.

            BANDS (reflectance from 0 to 1; also B04, SR_B4, scl, and other scene bands)
              \(Wrapping.lines(BandName.common, width: 76).joined(separator: "\n  "))

            INDICES
            \(indices.joined(separator: "\n"))

            ARITHMETIC
              + - * / ^  abs sqrt pow log log10 exp  min(A, B)  max(A, B)  bit(X, N)

            CONDITIONS
              < <= > >= == !=  and or not    1 if true, 0 if false
              X where C                      X if C is true, otherwise nodata
              where(C, A, B)                 A if C is true, otherwise B

            STATISTICS OVER TIME (they skip clouds and nodata)
              mean median min max sum std count earliest latest
              p1 to p99                      percentiles, such as p90(ndvi)
              mode                           the most frequent value, for classes
              slope sen                      trends per year
              kendall(X)  welch(A, B)        p-values of a trend, and of a difference

            INSIDE A STATISTIC
              X[2020]  X[2020-06/2020-08]    only these dates
              doy month year season_day      the date of an observation
              lag(X, N)  moving(X, N)        X as of N dates earlier; mean of N dates

            STATISTICS OF THE WHOLE AREA (one number for each period)
              area_mean area_std area_min area_max area_sum area_count
              area_percentile(X, P)          P from 0 to 100
              area_otsu(X)                   the threshold between two classes

            MODELS (--model crop=forest.onnx)
              crop()  probability(crop(), CLASS)

            EXAMPLES
              change = median(ndvi[2020-06/2020-08]) - median(ndvi[2016-06/2016-08])
              wet = mean(ndwi > 0)
              water = median(ndwi) > area_otsu(median(ndwi))
              peak = earliest(doy where ndvi == max(ndvi))

            The manual has the details in reference/Expressions.md.
            """
    }
}
