// A normalised difference straight from samples of 16 bits.
#include <math.h>
#include <string.h>

#include "dispatch.h"
#include "pixels.h"
#include "reasons.h"

enum { LANES = 8, CHUNK = 512 };
typedef uint16_t numbers __attribute__((ext_vector_type(LANES), aligned(2), may_alias));
typedef uint8_t octets __attribute__((ext_vector_type(LANES), aligned(1), may_alias));
typedef int32_t words __attribute__((ext_vector_type(LANES), aligned(4), may_alias));
typedef float floats __attribute__((ext_vector_type(LANES)));

// The lowest value that n samples give, before it is clamped; NaN unless each of them is sure to be a plain number.
ARB_BODY float lowest(const struct arb_numbers *band, const uint16_t *samples, size_t n) {
  uint16_t least = UINT16_MAX, most = 0;
  for (size_t i = 0; i < n; i++) {
    least = samples[i] < least ? samples[i] : least;
    most = samples[i] > most ? samples[i] : most;
  }
  int is_plain = least > 0 && most <= INT16_MAX && !(least <= band->nodata && band->nodata <= most) && band->factor > 0;
  return is_plain ? ((float)least + band->offset) * band->factor : NAN;
}

#define VALUES(SAMPLES, BAND) ((__builtin_convertvector(*(const numbers *)(SAMPLES), floats) + BAND.offset) * BAND.factor)

// Pixels of which all have a value unless they are hidden; n is a multiple of LANES.
ARB_BODY void plain_pixels(const struct arb_numbers a, const struct arb_numbers b, float least,
                           const uint8_t *restrict hidden, float *restrict out, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i += LANES) {
    uint64_t hides = 0;
    if (hidden) memcpy(&hides, hidden + i, sizeof hides);
    const uint64_t reasons = 3 * hides;
    memcpy(reason + i, &reasons, sizeof reasons);
    __builtin_prefetch(out + i + CHUNK, 1, 2);
    words bits = (int32_t)ARB_NAN_BITS;
    if (hides != 0x0101010101010101) {
      floats x = VALUES(a.samples + i, a), y = VALUES(b.samples + i, b);
      x = x > least ? x : least;
      y = y > least ? y : least;
      const words values = (words)((x - y) / (x + y));
      if (__builtin_expect(!hides, 1)) bits = values;
      else bits = __builtin_convertvector(*(const octets *)(hidden + i), words) == 0 ? values : bits;
    }
    *(words *)(out + i) = bits;
  }
}

static void any_pixels(const struct arb_numbers *a, const struct arb_numbers *b, int clamp, const uint8_t *hidden,
                       float *out, uint8_t *reason, size_t n) {
  float x[CHUNK], y[CHUNK];
  arb_to_float(a->samples, a->type, x, n, !isnan(a->nodata), a->nodata, a->alone);
  arb_to_float(b->samples, b->type, y, n, !isnan(b->nodata), b->nodata, b->alone);
  arb_normalised_difference(x, y, out, reason, n, a->offset, b->offset, a->factor, b->factor, clamp);
  if (hidden) arb_hide(hidden, reason, n);
  if (a->is_dark) arb_dark(x, hidden, reason, n);
  if (b->is_dark) arb_dark(y, hidden, reason, n);
  arb_blank(out, reason, out, n);
}

ARB_BODY void arb_direct_difference_body(struct arb_numbers first, struct arb_numbers second, int clamp,
                                         const uint8_t *hidden, float *out, uint8_t *reason, size_t stride,
                                         size_t columns, size_t rows) {
  for (size_t row = 0; row < rows; row++)
    for (size_t column = 0, n; column < columns; column += n) {
      const size_t left = columns - column;
      n = left < LANES ? left : left < CHUNK ? left / LANES * LANES : CHUNK;
      struct arb_numbers a = first, b = second;
      a.samples += row * a.stride + column, b.samples += row * b.stride + column;
      // Rows are too short for the processor to foresee the next one.
      for (size_t i = 0; i < n; i += 32)
        __builtin_prefetch(a.samples + a.stride + i), __builtin_prefetch(b.samples + b.stride + i);
      const size_t at = row * stride + column;
      if (n >= LANES && lowest(&a, a.samples, n) + lowest(&b, b.samples, n) > 0)
        plain_pixels(a, b, clamp ? 0.0f : -INFINITY, hidden ? hidden + at : 0, out + at, reason + at, n);
      else
        any_pixels(&a, &b, clamp, hidden ? hidden + at : 0, out + at, reason + at, n);
    }
}
ARB_KERNEL(void, arb_direct_difference,
      (struct arb_numbers a, struct arb_numbers b, int clamp, const uint8_t *hidden, float *out, uint8_t *reason,
       size_t stride, size_t columns, size_t rows),
      (a, b, clamp, hidden, out, reason, stride, columns, rows))
