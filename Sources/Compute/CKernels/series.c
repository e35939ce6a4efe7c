// Steps along the series of a pixel, and the sums of its tests (Expressions.md).
#include <math.h>

#include "dispatch.h"
#include "over_time.h"

void arb_cover(const uint8_t *inside, const uint8_t *classes, size_t stride, float *out, size_t columns, size_t rows) {
  for (size_t y = 0; y < rows; y++)
    for (size_t x = 0; x < columns; x++)
      out[y * columns + x] = inside[y * columns + x] && (!classes || classes[y * stride + x]) ? 1 : NAN;
}

void arb_along(const float *const *planes, const float *const *covers, size_t count, ptrdiff_t lag, size_t window,
               float *const *out, size_t n, uint32_t *places) {
  for (size_t i = 0; i < n; i++) {
    size_t length = 0;
    for (size_t row = 0; row < count; row++) {
      out[row][i] = NAN;
      places[length] = (uint32_t)row;
      length += !covers || !isnan(covers[row][i]) || !isnan(planes[row][i]);
    }
    for (size_t place = 0; place < length; place++) {
      const size_t last = place - (size_t)lag;
      if (last >= length || isnan(planes[places[last]][i])) continue;
      double sum = 0, known = 0;
      for (size_t other = last < window ? 0 : last + 1 - window; other <= last; other++) {
        const float value = planes[places[other]][i];
        sum += isnan(value) ? 0 : value;
        known += !isnan(value);
      }
      out[places[place]][i] = (float)(sum / known);
    }
  }
}

ARB_BODY void arb_kendall_body(const float *const *planes, size_t count, float *out, size_t n) {
  enum { LANES = ARB_TIME_LANES };
  typedef float floats __attribute__((vector_size(4 * LANES), aligned(4)));
  typedef int32_t counts __attribute__((vector_size(4 * LANES)));
  for (size_t start = 0; start < n; start += LANES) {
    double score[LANES] = {0}, variance[LANES] = {0}, known[LANES] = {0};
    for (size_t later = 0; later < count; later++) {
      const floats value = *(const floats *)(planes[later] + start);
      counts rises = {0}, ties = {0};
      for (size_t row = 0; row < later; row++) {
        const floats earlier = *(const floats *)(planes[row] + start);
        rises += (value < earlier) - (value > earlier);
        ties -= value == earlier;
      }
      for (size_t lane = 0; lane < LANES; lane++) {
        if (isnan(value[lane])) continue;
        // One more value adds 6k(k + 2) to k(k - 1)(2k + 5), both among all and among its equals.
        variance[lane] += known[lane] * (known[lane] + 2) - ties[lane] * (ties[lane] + 2.0);
        score[lane] += rises[lane];
        known[lane]++;
      }
    }
    for (size_t lane = 0; lane < LANES; lane++) {
      const double excess = fabs(score[lane]) - 1;
      out[start + lane] = known[lane] < 4 ? NAN : excess > 0 ? (float)(excess / sqrt(variance[lane] / 3)) : 0;
    }
  }
}
ARB_KERNEL(void, arb_kendall, (const float *const *planes, size_t count, float *out, size_t n), (planes, count, out, n))

struct arb_moments arb_moments_of(const float *const *planes, size_t count, size_t pixel) {
  struct arb_moments sample = {0};
  for (size_t row = 0; row < count; row++) {
    if (isnan(planes[row][pixel])) continue;
    sample.count++;
    sample.mean += planes[row][pixel];
  }
  sample.mean /= sample.count;
  for (size_t row = 0; row < count; row++) {
    const double off = planes[row][pixel] - sample.mean;
    sample.variance += isnan(off) ? 0 : off * off;
  }
  sample.variance /= sample.count - 1;
  return sample;
}
