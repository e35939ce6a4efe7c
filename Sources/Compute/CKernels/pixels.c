#include "pixels.h"

#include <math.h>
#include <string.h>

#include "dispatch.h"

// `alone`: only `nodata` is missing; without one that a sample can have, nothing is.
#define CONVERT(NAME, TYPE)                                                                                        \
  ARB_BODY void NAME(const void *p, float *dst, size_t n, int has, double nodata, int alone) {                       \
    const TYPE *src = p;                                                                                           \
    int named = has && nodata >= (double)MIN_##TYPE && nodata <= (double)MAX_##TYPE && nodata == floor(nodata);    \
    TYPE none = named ? (TYPE)nodata : 0, zero = alone ? none : 0;                                                 \
    double most = alone ? NAN : 65535.0;                                                                           \
    if (alone && !named) {                                                                                         \
      for (size_t i = 0; i < n; i++) dst[i] = (float)src[i];                                                       \
      return;                                                                                                      \
    }                                                                                                              \
    for (size_t i = 0; i < n; i++) {                                                                               \
      TYPE v = src[i];                                                                                             \
      dst[i] = (v == zero || v == none || (double)v == most) ? NAN : (float)v;                                     \
    }                                                                                                              \
  }
#define MIN_uint8_t 0
#define MAX_uint8_t UINT8_MAX
#define MIN_int8_t INT8_MIN
#define MAX_int8_t INT8_MAX
#define MIN_int16_t INT16_MIN
#define MAX_int16_t INT16_MAX
#define MIN_uint32_t 0
#define MAX_uint32_t UINT32_MAX
#define MIN_int32_t INT32_MIN
#define MAX_int32_t INT32_MAX
CONVERT(from_u8, uint8_t)
CONVERT(from_i8, int8_t)
CONVERT(from_i16, int16_t)
CONVERT(from_u32, uint32_t)
CONVERT(from_i32, int32_t)

// `nodata` is rounded to 53 bits, so these samples are, too.
#define CONVERT_WIDE(NAME, TYPE)                                                                  \
    ARB_BODY void NAME(const TYPE *src, float *dst, size_t n, int has, double nodata, int alone) { \
        for (size_t i = 0; i < n; i++) {                                                          \
            int missing = (has && (double)src[i] == nodata) || (!alone && (src[i] == 0 || src[i] == 65535)); \
            dst[i] = missing ? NAN : (float)src[i];                                               \
        }                                                                                         \
    }
CONVERT_WIDE(from_u64, uint64_t)
CONVERT_WIDE(from_i64, int64_t)

ARB_BODY void from_u16(const void *p, float *dst, size_t n, int has, double nodata, int alone) {
  const uint16_t *src = p;
  int named = has && nodata >= 0 && nodata <= 65535 && nodata == floor(nodata);
  uint16_t none = named ? (uint16_t)nodata : 0, zero = alone ? none : 0, most = alone ? none : 65535;
  if (alone && !named) {
    for (size_t i = 0; i < n; i++) dst[i] = (float)src[i];
    return;
  }
  for (size_t i = 0; i < n; i++) {
    uint16_t v = src[i];
    int missing = (v == zero) | (v == most) | (v == none);
    dst[i] = missing ? NAN : (float)v;
  }
}

// 0 and 65535 are missing whatever the file says.
ARB_BODY void from_w16(const void *p, float *dst, size_t n) {
  const uint16_t *src = p;
  for (size_t i = 0; i < n; i++) {
    uint16_t v = src[i];
    int missing = (v == 0) | (v == 65535);
    dst[i] = missing ? NAN : (float)(int16_t)v;
  }
}

ARB_BODY void from_f32(const void *p, float *dst, size_t n, int has, double nodata) {
  const float *src = p;
  float none = has ? (float)nodata : NAN;
  for (size_t i = 0; i < n; i++) dst[i] = (src[i] == none || !(fabsf(src[i]) <= 3.402823466e38f)) ? NAN : src[i];
}

ARB_BODY void from_f64(const void *p, float *dst, size_t n, int has, double nodata) {
  const double *src = p;
  double none = has ? nodata : NAN;
  for (size_t i = 0; i < n; i++)
    dst[i] = (src[i] == none || !(fabs(src[i]) <= 3.402823466e38)) ? NAN : (float)src[i];
}

ARB_BODY void arb_to_float_body(const void *src, enum arb_sample type, float *dst, size_t n, int has, double nodata,
                                int alone) {
  switch (type) {
    case ARB_U8: from_u8(src, dst, n, has, nodata, alone); break;
    case ARB_I8: from_i8(src, dst, n, has, nodata, alone); break;
    case ARB_U16: from_u16(src, dst, n, has, nodata, alone); break;
    case ARB_W16: from_w16(src, dst, n); break;
    case ARB_I16: from_i16(src, dst, n, has, nodata, alone); break;
    case ARB_U32: from_u32(src, dst, n, has, nodata, alone); break;
    case ARB_I32: from_i32(src, dst, n, has, nodata, alone); break;
    case ARB_U64: from_u64(src, dst, n, has, nodata, alone); break;
    case ARB_I64: from_i64(src, dst, n, has, nodata, alone); break;
    case ARB_F32: from_f32(src, dst, n, has, nodata); break;
    case ARB_F64: from_f64(src, dst, n, has, nodata); break;
  }
}
ARB_KERNEL(void, arb_to_float,
      (const void *src, enum arb_sample type, float *dst, size_t n, int has, double nodata, int alone),
      (src, type, dst, n, has, nodata, alone))

ARB_BODY void arb_normalised_difference_body(const float *restrict a, const float *restrict b, float *restrict out,
                                  uint8_t *restrict reason, size_t n, float oa, float ob, float fa, float fb,
                                  int clamp) {
  float floor_value = clamp ? 0.0f : -INFINITY;
  for (size_t i = 0; i < n; i++) {
    float x = (a[i] + oa) * fa, y = (b[i] + ob) * fb;
    int missing = (x != x) | (y != y);
    x = x > floor_value ? x : floor_value;
    y = y > floor_value ? y : floor_value;
    float sum = x + y;
    float value = (x - y) / sum;
    int valid = (sum > 0) & !missing;
    out[i] = valid ? value : NAN;
    reason[i] = missing ? 2 : (valid ? 0 : 4);
  }
}
ARB_KERNEL(void, arb_normalised_difference,
      (const float *a, const float *b, float *out, uint8_t *reason, size_t n, float oa, float ob, float fa, float fb,
       int clamp),
      (a, b, out, reason, n, oa, ob, fa, fb, clamp))

ARB_BODY void arb_reflectance_body(const float *samples, float offset, float scale, float least, float *out, size_t n) {
  for (size_t i = 0; i < n; i++) {
    float value = (samples[i] + offset) * scale;
    out[i] = value <= least ? least : value;
  }
}
ARB_KERNEL(void, arb_reflectance, (const float *samples, float offset, float scale, float least, float *out, size_t n),
      (samples, offset, scale, least, out, n))

ARB_BODY void arb_formula_values_body(const float *restrict results, const float *const *bands, size_t count, size_t start,
                                      float *restrict out, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) reason[i] = fabsf(results[i]) < INFINITY ? 0 : 4;
  for (size_t band = 0; band < count; band++) {
    const float *samples = bands[band] + start;
    for (size_t i = 0; i < n; i++) {
      uint8_t had = reason[i];
      reason[i] = samples[i] != samples[i] ? 2 : had;
    }
  }
  for (size_t i = 0; i < n; i++) {
    float value = results[i];
    out[i] = reason[i] == 0 ? value : NAN;
  }
}
ARB_KERNEL(void, arb_formula_values,
      (const float *results, const float *const *bands, size_t count, size_t start, float *out, uint8_t *reason, size_t n),
      (results, bands, count, start, out, reason, n))
