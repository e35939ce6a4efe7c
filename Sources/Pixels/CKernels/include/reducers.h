// The loops of Mosaic's reducers, which make one value of those of many scenes (Compositing.md, Rules). NaN is "no
// value"; a reason of 0 is "valid".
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

// Takes value[i] where it is valid and out[i] has none. `scene` (may be NULL) gets `number` there.
ARB_DECLARE(void, arb_first, (const float *value, const uint8_t *reason, float *out, uint16_t *scene, uint16_t number,
                              size_t n));

// The same, also where value[i] is lower (sign = 1) or higher (sign = -1) than out[i].
ARB_DECLARE(void, arb_extreme, (const float *value, const uint8_t *reason, float *out, uint16_t *scene, uint16_t number,
                                size_t n, float sign));

// out[i] = value[i] where scene[i] is `number`.
ARB_DECLARE(void, arb_follow, (const float *value, const uint16_t *scene, uint16_t number, float *out, size_t n));

// Adds the valid values to `sum`.
ARB_DECLARE(void, arb_accumulate, (const float *value, const uint8_t *reason, double *sum, size_t n));

// Adds 1 to `count` where a value is valid.
ARB_DECLARE(void, arb_count, (const uint8_t *reason, uint16_t *count, size_t n));

// Bytes of `scratch` that `arb_median` and `arb_quartile` need for each plane.
enum { ARB_SELECTION_BYTES = 96 };

// The median of `count` planes at each of n pixels; NaN, which has no sign here, is skipped, an even number gives
// the mean of the two middle values, and -0 is less than 0. No value: NaN.
ARB_DECLARE(void, arb_median, (const float *const *planes, size_t count, float *out, size_t n, void *scratch));

// As `arb_median`, but the value at place floor(k / 4) of the k that are there, in ascending order.
ARB_DECLARE(void, arb_quartile, (const float *const *planes, size_t count, float *out, size_t n, void *scratch));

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
