// The loops of Mosaic's statistics, which make one value of those of many scenes (Rules.md, Compositing). NaN is "no
// value".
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

// Takes value[i] where out[i] has none.
ARB_DECLARE(void, arb_fill_gaps, (const float *value, float *out, size_t n));

// Takes value[i] where it is lower (sign = 1) or higher (sign = -1) than out[i], or out[i] has none. Of equal values,
// and with a sign of 0 of all, that of the lowest rank stays. `ranks` has the rank of each value in `out`.
ARB_DECLARE(void, arb_keep_best, (const float *value, float rank, float sign, float *out, float *ranks, size_t n));

// out[i] = value[i] where ranks[i] is `rank`.
ARB_DECLARE(void, arb_follow, (const float *value, const float *ranks, float rank, float *out, size_t n));

// Adds the values to `sum`, and counts them.
ARB_DECLARE(void, arb_accumulate, (const float *value, double *sum, float *count, size_t n));

// Turns the counts of `arb_accumulate` into the sums or the means of `arb_summarise`.
void arb_finish_sums(const double *sum, int is_mean, float *count, size_t n);

// Adds 1 to `count` where there is a value.
ARB_DECLARE(void, arb_count, (const float *value, float *count, size_t n));

// out[i] = planes[chosen[i] - 1][i], and numbers[chosen[i] - 1]. Where nothing is chosen: NaN, and 0.
void arb_take_chosen(const float *const *planes, const uint16_t *chosen, float *out, size_t n);
void arb_name_chosen(const float *numbers, const uint16_t *chosen, float *out, size_t n);

// Bytes of `scratch` that `arb_median` and `arb_quartile` need for each plane.
enum { ARB_SELECTION_BYTES = 96 };

// The median of `count` planes at each of n pixels; NaN is skipped, an even number gives
// the mean of the two middle values, and -0 is less than 0. No value: NaN.
ARB_DECLARE(void, arb_median, (const float *const *planes, size_t count, float *out, size_t n, void *scratch));

// As `arb_median`, but the value at place floor(k / 4) of the k that are there, in ascending order.
ARB_DECLARE(void, arb_quartile, (const float *const *planes, size_t count, float *out, size_t n, void *scratch));

// As `arb_median`, but with the bits of `arb_percentile`.
ARB_DECLARE(void, arb_select_percentile, (const float *const *planes, size_t count, int percent, float *out, size_t n,
                                          void *scratch));

// The medoid of `count` scenes at each of n pixels. planes[p] holds the values of scene p, NaN where it has none;
// bands[p * depth + b] its reflectances in `depth` bands, which are multiplied by `steps` and rounded. `out` gets the
// value of the scene whose distances to the others, each rounded to a whole number, have the least sum, `chosen` its
// number from 1; the first of equals. No value: NaN and 0. `scratch` holds count x (depth + 2) x 16 floats.
ARB_DECLARE(void, arb_medoid, (const float *const *planes, const float *const *bands, size_t count, size_t depth,
                               float steps, float *out, uint16_t *chosen, size_t n, void *scratch));

#undef ARB_DECLARE

#ifdef __cplusplus
}
#endif
