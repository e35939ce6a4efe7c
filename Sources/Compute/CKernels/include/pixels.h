// Samples to float32, indices and resampling. Planes are rows x stride of float32 or bytes; NaN is "no
// value". Every kernel is compiled for AVX2 and for baseline x86-64 and gives the same bits in both.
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

// Sample types, as in Mosaic.SampleType. ARB_W16: uint16 whose numbers below zero came out at the top, as 65036 for -500.
enum arb_sample { ARB_U8, ARB_I8, ARB_U16, ARB_I16, ARB_U32, ARB_I32, ARB_F32, ARB_F64, ARB_W16, ARB_U64, ARB_I64 };

// n samples to float32; integer samples 0 and 65535 and `nodata` (when `has_nodata`) become NaN. With `alone` of whole
// numbers only `nodata` does.
ARB_DECLARE(void, arb_to_float, (const void *src, enum arb_sample type, float *dst, size_t n, int has_nodata, double nodata,
                    int alone));

// Samples without data: some values, and all outside a range.
struct arb_gaps {
    const double *values;
    size_t count;
    double low, high;
};

// Makes NaN of the floats that arb_to_float made of such samples, and counts those that had a value.
ARB_DECLARE(size_t, arb_blank_gaps, (const void *src, enum arb_sample type, float *dst, size_t n, struct arb_gaps gaps));

// Normalised difference (a - b) / (a + b) of DN + offset, each first clamped at 0 when `clamp`; factors are 1 unless the
// bands' scales differ. reason: 0 valid, 2 nodata (an input is NaN), 4 undefined (denominator <= 0).
ARB_DECLARE(void, arb_normalised_difference, (const float *a, const float *b, float *out, uint8_t *reason, size_t n, float offset_a,
                               float offset_b, float factor_a, float factor_b, int clamp));

// Rows of a band of 16 bits, and what its numbers mean.
struct arb_numbers {
    const uint16_t *samples;
    size_t stride;  // in samples
    double nodata;  // NaN: none
    float offset, factor;
    enum arb_sample type;  // ARB_U16 or ARB_W16
    int alone;    // as for `arb_to_float`
    int is_dark;  // its number beside no data of the other band makes a pixel undefined
};

// `arb_to_float` of both bands, `arb_normalised_difference`, `arb_hide`, `arb_dark` and `arb_blank` in one pass.
// The rows of `hidden` (0 or 1; may be NULL), `out` and `reason` are `stride` apart.
ARB_DECLARE(void, arb_direct_difference, (struct arb_numbers a, struct arb_numbers b, int clamp, const uint8_t *hidden,
                    float *out, uint8_t *reason, size_t stride, size_t columns, size_t rows));

// (samples[i] + offset) * scale, and no less than `least`; NaN stays.
ARB_DECLARE(void, arb_reflectance, (const float *samples, float offset, float scale, float least, float *out, size_t n));

// What a formula gave becomes values and reasons: 0 valid, 2 nodata (one of `count` bands is NaN at start + i), 4 undefined
// (not finite).
ARB_DECLARE(void, arb_formula_values, (const float *results, const float *const *bands, size_t count, size_t start, float *out,
                    uint8_t *reason, size_t n));

// Bilinear by separable weights over valid samples: output (i, j) mixes columns x0[i], x0[i] + 1 with weights 1 - tx[i],
// tx[i] and rows y0, y0 + 1 with 1 - ty, ty. Indices may lie outside 0 ..< width or rows: such samples are not valid.
// Less than half valid weight: NaN. One output row; `rowv` and `roww` hold width + 2 floats each.
ARB_DECLARE(void, arb_bilinear_row, (const float *src, ptrdiff_t stride, int32_t width, int32_t height, const int32_t *x0,
                      const float *tx, int32_t y0, float ty, float *out, size_t n, float *rowv, float *roww));

// The same at free coordinates: (xs[i], ys[i]) in pixels of src, a pixel's centre at whole numbers.
ARB_DECLARE(void, arb_bilinear, (const float *src, ptrdiff_t stride, int32_t width, int32_t height, const float *xs, const float *ys,
                  float *out, size_t n));

// Whole numbers for values that differ from them by no more than single precision leaves behind a mean (4 units in the
// last place): equal samples have themselves as their mean.
ARB_DECLARE(void, arb_settle, (float *values, size_t n));

// Cubic convolution (Keys 1981, a = -0.5) over valid samples; less than half valid weight: NaN.
void arb_cubic(const float *src, ptrdiff_t stride, int32_t width, int32_t height, const float *xs, const float *ys,
               float *out, size_t n);

// Mean of the valid samples of factor x factor cells that start at (x, y) of src; cells reach past the edges.
// Less than half valid: NaN.
void arb_reduce(const float *src, ptrdiff_t stride, int32_t width, int32_t height, int32_t x, int32_t y, int32_t factor,
                float *out, ptrdiff_t out_stride, int32_t columns, int32_t rows);

#undef ARB_DECLARE

#ifdef __cplusplus
}
#endif
