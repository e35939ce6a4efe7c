// Planes of bytes: classes, masks, and why pixels have no value. Reasons are those of Mosaic.Reason: 0 valid,
// 1 outside, 2 nodata, 3 masked, 4 undefined, 5 read failed.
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

// out[i] = line[(i + phase) / 2]: a row of classes at twice its resolution. `phase` is 0 or 1.
ARB_DECLARE(void, arb_double_classes, (const uint8_t *line, size_t phase, uint8_t *out, size_t n));

// hidden[i] = table[classes[i]], for a table of 256 entries that are 0 or 1.
ARB_DECLARE(void, arb_mask_classes, (const uint8_t *classes, const uint8_t *table, uint8_t *hidden, size_t n));

// reason[i] = nodata where classes[i] is 0, else masked.
void arb_class_reasons(const uint8_t *classes, uint8_t *reason, size_t n);

// Whether a pixel is covered, not hidden, not taken, and neither valid nor failed in `reason`. A plane that is NULL
// excludes no pixel.
int arb_any_open(const uint8_t *covered, const uint8_t *hidden, const uint8_t *taken, const uint8_t *reason, size_t n);

// reason[i] = nodata where value[i] is NaN.
ARB_DECLARE(void, arb_nodata, (const float *value, uint8_t *reason, size_t n));

// reason[i] = masked where hidden[i] and reason[i] is not nodata.
ARB_DECLARE(void, arb_hide, (const uint8_t *hidden, uint8_t *reason, size_t n));

// reason[i] = undefined where it is nodata though value[i] is a number, unless hidden[i] (may be NULL).
void arb_dark(const float *value, const uint8_t *hidden, uint8_t *reason, size_t n);

// Where reason[i] is valid: reason[i] = outside if seen[i], and seen[i] = 1.
void arb_once(uint8_t *seen, uint8_t *reason, size_t n);

// reason[i] = outside where not covered[i].
void arb_outside(const uint8_t *covered, uint8_t *reason, size_t n);

// Adds a scene's reasons to those of the scenes before: failed where one failed, else valid where one is, else the
// highest. With `keeps_valid` a failure does not reach a pixel that is valid already; without, order does not matter.
ARB_DECLARE(void, arb_merge_reasons, (const uint8_t *given, uint8_t *reason, size_t n, int keeps_valid));

// out[i] = value[i] where reason[i] is valid, else NaN. `out` may be `value`.
ARB_DECLARE(void, arb_blank, (const float *value, const uint8_t *reason, float *out, size_t n));

// How many of n reasons are `wanted`.
ARB_DECLARE(size_t, arb_count_reason, (const uint8_t *reason, uint8_t wanted, size_t n));

#undef ARB_DECLARE

#ifdef __cplusplus
}
#endif
