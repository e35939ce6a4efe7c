// The loops of expressions and of statistics over time (Expressions.md). Statistics skip NaN, which is nodata.
// Planes have n values, n a multiple of ARB_TIME_LANES but for `arb_operate`. A result depends on its own pixel alone.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define ARB_DECLARE(RESULT, NAME, PARAMETERS) \
    RESULT NAME PARAMETERS;                   \
    RESULT NAME##_avx2 PARAMETERS;            \
    RESULT NAME##_base PARAMETERS

enum { ARB_TIME_LANES = 16 };

typedef enum {
  ARB_ADD, ARB_SUBTRACT, ARB_MULTIPLY, ARB_DIVIDE, ARB_NEGATE, ARB_MINIMUM, ARB_MAXIMUM, ARB_ABSOLUTE, ARB_SQUARE_ROOT,
  ARB_LESS, ARB_LESS_OR_EQUAL, ARB_GREATER, ARB_GREATER_OR_EQUAL, ARB_EQUAL, ARB_NOT_EQUAL, ARB_AND, ARB_OR, ARB_NOT,
  ARB_KEEP,       // a where b is true
  ARB_CHOOSE,     // b where a is true, c where it is false
  ARB_FINITE,     // a, and NaN for an infinity
  ARB_IF_KNOWN,   // a where b has a value
} arb_operation;

// a[i] = the operation of a[i], b[i] and c[i]; those that it does not take may be NULL.
ARB_DECLARE(void, arb_operate, (arb_operation operation, float *a, const float *b, const float *c, size_t n));

typedef enum { ARB_FIRST, ARB_COUNT, ARB_SUM, ARB_MEAN, ARB_DEVIATION, ARB_SLOPE } arb_statistic;

// A statistic of `count` planes, summed in float64 in their order. `years`, their times, are for the slope alone.
ARB_DECLARE(void, arb_summarise, (arb_statistic statistic, const float *const *planes, const double *years,
                                  size_t count, float *out, size_t n));

// The value of the plane whose guide is the lowest (sign = 1) or the highest (sign = -1); the first of equals. Where no
// guide has a value, the first value. With a sign of 0 all guides are equal. `chosen` gets the plane's number from 1,
// and 0 where no guide has a value.
ARB_DECLARE(void, arb_guided, (const float *const *planes, const float *const *guides, size_t count, float sign,
                               float *out, uint16_t *chosen, size_t n));

// Puts the values of each pixel into ascending order: `count` rows of n, those without a value last. One more row gets
// their number.
ARB_DECLARE(void, arb_sort_rows, (const float *const *planes, size_t count, float *rows, size_t n));

// The linear percentile of what `arb_sort_rows` has left. That of 50 has the bits of `arb_median`.
void arb_percentile(const float *rows, size_t count, int percent, float *out, size_t n);

// Bytes of `scratch` that `arb_sen` needs for each pair of planes.
enum { ARB_PAIR_BYTES = 168 };

// The most planes of `arb_sen`: their pairs are counted in 16 bits.
enum { ARB_SEN_PLANES = 362 };

// The median of the slopes between all pairs of planes whose times differ; needs three values.
ARB_DECLARE(void, arb_sen, (const float *const *planes, const double *years, size_t count, float *out, size_t n,
                            void *scratch));

// 1 where a scene reaches, unless its class is 0; NaN elsewhere. `classes` may be NULL, and has rows of `stride`.
void arb_cover(const uint8_t *inside, const uint8_t *classes, size_t stride, float *out, size_t columns, size_t rows);

// For each place of a pixel, the mean of the `window` places that end `lag` places earlier, if the last has a value.
// Places are the planes in which `covers` has a value; all where it is NULL. `places` is room for `count` numbers.
void arb_along(const float *const *planes, const float *const *covers, size_t count, ptrdiff_t lag, size_t window,
               float *const *out, size_t n, uint32_t *places);

// The size of Mann and Kendall's normal score, corrected for ties and continuity; needs four values.
ARB_DECLARE(void, arb_kendall, (const float *const *planes, size_t count, float *out, size_t n));

// The values of one pixel. Their variance is divided by one less than their number.
struct arb_moments {
  double count, mean, variance;
};
struct arb_moments arb_moments_of(const float *const *planes, size_t count, size_t pixel);

// The most bands of a geomedian.
enum { ARB_GEOMEDIAN_BANDS = 32 };

// The point with the least sum of distances to the observations that have all bands. bands[p * depth + b] is band b of
// observation p, out[b] that of the result. `scratch` holds count x (depth + 1) x ARB_TIME_LANES floats.
ARB_DECLARE(void, arb_geomedian, (const float *const *bands, size_t count, size_t depth, float *const *out, size_t n,
                                  void *scratch));

// Copies the rows from `first` to before `end` to the same rows of `out`, and fills their gaps along straight lines
// between values that are at most `gap` apart. `days` ascend. `scratch` holds ARB_TIME_LANES floats for each such row.
ARB_DECLARE(void, arb_fill_linear, (const float *rows, const float *days, size_t count, double gap, size_t first,
                                    size_t end, float *out, size_t n, float *scratch));

// The weighted mean of `count` rows of n, where one up to row `own` and one from it on has a value.
ARB_DECLARE(void, arb_smooth, (const float *rows, const double *weights, size_t count, size_t own, float *out,
                               size_t n));

// Turns the reasons of a condition into 1 where it is 0 or has no value, and 0 where it holds.
void arb_unmet(const float *values, uint8_t *reason, size_t n);

// Gives the result of a formula its reasons, from those of one of its inputs after the other (Expressions.md, Nodata).
// `reason` is "outside" before the first.
void arb_join_reasons(const uint8_t *given, uint8_t *reason, size_t n);

// Ends that: a pixel is valid where it is inside, all could be read, and each plane has a finite value.
ARB_DECLARE(void, arb_settle_reasons, (const float *const *planes, size_t depth, uint8_t *reason, size_t n));

// A composite needs each of its planes. Where `reason` is valid, it becomes the plane's own, or "undefined" where that
// is valid and the plane has no value.
ARB_DECLARE(void, arb_require_plane, (const float *values, const uint8_t *given, uint8_t *reason, size_t n));

// The numbers as whole ones where the reason is valid, and 0 elsewhere.
void arb_whole_numbers(const float *numbers, const uint8_t *reason, uint16_t *out, size_t n);

#undef ARB_DECLARE

#ifdef __cplusplus
}
#endif
