// The loops of expressions and of statistics over time (Time.md). NaN is "no value", and is skipped by statistics.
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

// Copies `count` values from `start` on of each plane into rows of n; the rest, and a plane that is NULL, gets NaN.
void arb_gather_rows(const float *const *planes, size_t rows, size_t start, size_t count, float *out, size_t n);

typedef enum { ARB_FIRST, ARB_COUNT, ARB_SUM, ARB_MEAN, ARB_DEVIATION, ARB_SLOPE } arb_statistic;

// A statistic of `count` planes, summed in float64 in their order. `years`, their times, are for the slope alone.
ARB_DECLARE(void, arb_summarise, (arb_statistic statistic, const float *const *planes, const double *years,
                                  size_t count, float *out, size_t n));

// The value of the plane whose guide is the lowest (sign = 1) or the highest (sign = -1); the first of equals. Where no
// guide has a value, the first value.
ARB_DECLARE(void, arb_guided, (const float *const *planes, const float *const *guides, size_t count, float sign,
                               float *out, size_t n));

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

// The most bands of a geomedian.
enum { ARB_GEOMEDIAN_BANDS = 32 };

// The point with the least sum of distances to the observations that have all bands. bands[p * depth + b] is band b of
// observation p, out[b] that of the result. `scratch` holds count x (depth + 1) x ARB_TIME_LANES floats.
ARB_DECLARE(void, arb_geomedian, (const float *const *bands, size_t count, size_t depth, float *const *out, size_t n,
                                  void *scratch));

// Fills rows of n along straight lines between values that are at most `gap` apart. `days` ascend.
void arb_fill_linear(float *rows, const double *days, size_t count, double gap, size_t n);

// The weighted mean of `count` rows of n, where one up to row `own` and one from it on has a value.
ARB_DECLARE(void, arb_smooth, (const float *rows, const double *weights, size_t count, size_t own, float *out,
                               size_t n));

// Turns the reasons of a condition into 1 where it is 0 or has no value, and 0 where it holds.
void arb_unmet(const float *values, uint8_t *reason, size_t n);

// Gives the result of a formula its reasons, from those of one of its inputs after the other (Time.md, No value).
// `reason` is "outside" before the first.
void arb_join_reasons(const uint8_t *given, uint8_t *reason, size_t n);

// Ends that: a value is valid where the pixel is inside and all could be read, and NaN elsewhere.
void arb_settle_reasons(float *values, size_t depth, uint8_t *reason, size_t n);

#undef ARB_DECLARE

#ifdef __cplusplus
}
#endif
