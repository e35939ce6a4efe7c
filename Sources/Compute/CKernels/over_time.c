// Statistics over time, sixteen pixels at a time.
#include "over_time.h"

#include <math.h>
#include <string.h>

#include "dispatch.h"
#include "reducers.h"

enum { LANES = ARB_TIME_LANES };
typedef float floats __attribute__((ext_vector_type(LANES), aligned(4), may_alias));
typedef int32_t keys __attribute__((ext_vector_type(LANES), aligned(4), may_alias));
typedef double doubles __attribute__((ext_vector_type(LANES), aligned(8)));

#define AT(PLANE) (*(floats *)((PLANE) + base))
#define WIDE(VALUES) __builtin_convertvector(VALUES, doubles)
#define NARROW(VALUES) __builtin_convertvector(VALUES, floats)
// 1 for the lanes that have a value, and the values with 0 for none.
#define HAS(VALUES) WIDE((VALUES) == (VALUES) ? (floats)1.0f : (floats)0.0f)
#define OR_ZERO(VALUES) WIDE((VALUES) == (VALUES) ? (VALUES) : (floats)0.0f)

ARB_BODY void first_value(const float *const *planes, size_t count, float *out, size_t base) {
  floats found = NAN;
  for (size_t p = 0; p < count; p++) found = found == found ? found : AT(planes[p]);
  AT(out) = found;
}

ARB_BODY void arb_summarise_body(arb_statistic statistic, const float *const *planes, const double *years, size_t count,
                                 float *out, size_t n) {
  for (size_t base = 0; base < n; base += LANES) {
    if (statistic == ARB_FIRST) {
      first_value(planes, count, out, base);
      continue;
    }
    doubles known = 0, sum = 0, time = 0, above = 0, below = 0;
    for (size_t p = 0; p < count; p++) {
      floats values = AT(planes[p]);
      known += HAS(values);
      sum += OR_ZERO(values);
      if (statistic == ARB_SLOPE) time += HAS(values) * years[p];
    }
    doubles mean = sum / known, middle = time / known;
    for (size_t p = 0; p < count && statistic >= ARB_DEVIATION; p++) {
      floats values = AT(planes[p]);
      doubles rise = (OR_ZERO(values) - mean) * HAS(values);
      if (statistic == ARB_DEVIATION) {
        above += rise * rise;
        continue;
      }
      doubles run = (years[p] - middle) * HAS(values);
      above += run * rise;
      below += run * run;
    }
    floats number = NARROW(known), result;
    switch (statistic) {
      case ARB_SUM: result = number > 0 ? NARROW(sum) : NAN; break;
      case ARB_MEAN: result = NARROW(mean); break;
      case ARB_DEVIATION:
        result = number > 1 ? NARROW(__builtin_elementwise_sqrt(above / (known - 1))) : NAN;
        break;
      // Times that differ by less than a second are rounding errors of one time.
      case ARB_SLOPE: result = ((number > 2) & (NARROW(below) > 1e-16f)) ? NARROW(above / below) : NAN; break;
      default: result = number;
    }
    AT(out) = __builtin_elementwise_abs(result) < INFINITY ? result : NAN;
  }
}
ARB_KERNEL(void, arb_summarise,
           (arb_statistic statistic, const float *const *planes, const double *years, size_t count, float *out,
            size_t n),
           (statistic, planes, years, count, out, n))

ARB_BODY void arb_guided_body(const float *const *planes, const float *const *guides, size_t count, float sign,
                              float *out, uint16_t *chosen, size_t n) {
  for (size_t base = 0; base < n; base += LANES) {
    first_value(planes, count, out, base);
    floats best = INFINITY, found = AT(out);
    keys number = 0;
    for (size_t p = 0; p < count; p++) {
      floats guide = AT(guides[p]) * sign;
      found = guide < best ? AT(planes[p]) : found;
      number = guide < best ? (int32_t)p + 1 : number;
      best = guide < best ? guide : best;
    }
    AT(out) = found;
    for (size_t lane = 0; lane < LANES; lane++) chosen[base + lane] = (uint16_t)number[lane];
  }
}
ARB_KERNEL(void, arb_guided,
           (const float *const *planes, const float *const *guides, size_t count, float sign, float *out,
            uint16_t *chosen, size_t n),
           (planes, guides, count, sign, out, chosen, n))

// The bits of floats as whole numbers of the same order, and back.
#define ORDERED(BITS) ((BITS) < 0 ? (BITS) ^ INT32_MAX : (BITS))
#define ROW(NUMBER) (*(keys *)(void *)(rows + (NUMBER) * n + base))

// Batcher's merge exchange (Knuth, volume 3, 5.2.2 M): the same comparisons for every pixel.
ARB_BODY void arb_sort_rows_body(const float *const *planes, size_t count, float *rows, size_t n) {
  for (size_t base = 0; base < n; base += LANES) {
    keys known = 0;
    size_t kept = 0, top = 1;
    for (size_t p = 0; p < count; p++) {
      floats values = AT(planes[p]);
      keys has = values == values;
      ROW(kept) = has ? ORDERED((keys)values) : INT32_MAX;
      known -= has;
      kept += (size_t)(__builtin_reduce_min(has) < 0);
    }
    while (2 * top < kept) top *= 2;
    for (size_t bit = top; bit > 0; bit /= 2)
      for (size_t q = top, phase = 0, gap = bit;; gap = q - bit, q /= 2, phase = bit) {
        for (size_t run = phase; run + gap < kept; run += 2 * bit)
          for (size_t i = run; i < run + bit && i + gap < kept; i++) {
            keys low = ROW(i), high = ROW(i + gap);
            ROW(i) = __builtin_elementwise_min(low, high);
            ROW(i + gap) = __builtin_elementwise_max(low, high);
          }
        if (q == bit) break;
      }
    for (size_t p = 0; p < kept; p++) ROW(p) = ORDERED(ROW(p));
    ROW(count) = (keys) __builtin_convertvector(known, floats);
  }
}
ARB_KERNEL(void, arb_sort_rows, (const float *const *planes, size_t count, float *rows, size_t n),
           (planes, count, rows, n))

void arb_percentile(const float *rows, size_t count, int percent, float *out, size_t n) {
  for (size_t i = 0; i < n; i++) {
    size_t known = (size_t)rows[count * n + i];
    if (!known) {
      out[i] = NAN;
      continue;
    }
    size_t place = (known - 1) * (size_t)percent, rest = place % 100;
    float low = rows[place / 100 * n + i], high = rest ? rows[(place / 100 + 1) * n + i] : low;
    out[i] = !rest ? low : rest == 50 ? (low + high) * 0.5f : (float)(low + ((double)high - low) * (double)rest / 100);
  }
}

_Static_assert(ARB_PAIR_BYTES == sizeof(floats) + ARB_SELECTION_BYTES + sizeof(float *), "room for a pair");

ARB_BODY void arb_sen_body(const float *const *planes, const double *years, size_t count, float *out, size_t n,
                           void *scratch) {
  const size_t most = count * count / 2;
  floats *slopes = (floats *)scratch;
  char *work = (char *)(slopes + most);
  const float **places = (const float **)(work + most * ARB_SELECTION_BYTES);
  for (size_t base = 0; base < n; base += LANES) {
    size_t pairs = 0;
    keys known = 0;
    for (size_t p = 0; p < count; p++) {
      floats early = AT(planes[p]);
      known -= early == early;
      if (!__builtin_reduce_or(early == early)) continue;
      for (size_t q = p + 1; q < count; q++) {
        if (years[q] == years[p]) continue;
        floats slope = (AT(planes[q]) - early) * (float)(1 / (years[q] - years[p]));
        slopes[pairs] = slope == slope ? slope : NAN;
        places[pairs] = (const float *)(slopes + pairs);
        pairs += __builtin_reduce_or(slope == slope) != 0;
      }
    }
    arb_median(places, pairs, out + base, LANES, work);
    AT(out) = known > 2 ? AT(out) : NAN;
  }
}
ARB_KERNEL(void, arb_sen,
           (const float *const *planes, const double *years, size_t count, float *out, size_t n, void *scratch),
           (planes, years, count, out, n, scratch))

// Going forward, each row gets the last value and its day. Going back, it meets the next one.
ARB_BODY void arb_fill_linear_body(const float *rows, const float *days, size_t count, double gap, size_t first,
                                   size_t end, float *out, size_t n, float *scratch) {
  floats *since = (floats *)(void *)scratch;
  // Days are whole or half ones.
  const float longest = (float)(int)(2 * gap) / 2;
  for (size_t base = 0; base < n; base += LANES) {
    floats value = NAN, day = NAN;
    for (size_t row = 0; row < end; row++) {
      const floats own = AT(rows + row * n);
      value = own == own ? own : value, day = own == own ? days[row] : day;
      if (row >= first) AT(out + row * n) = value, since[row - first] = day;
    }
    value = NAN, day = NAN;
    for (size_t row = count; row-- > first;) {
      const floats own = AT(rows + row * n);
      value = own == own ? own : value, day = own == own ? days[row] : day;
      if (row >= end || !__builtin_reduce_or(own != own)) continue;
      const floats span = day - since[row - first];
      const doubles low = WIDE(AT(out + row * n)), rise = (WIDE(value) - low) / WIDE(span);
      const floats filled = NARROW(low + rise * WIDE(days[row] - since[row - first]));
      AT(out + row * n) = ((own != own) & (span <= longest)) ? filled : own;
    }
  }
}
ARB_KERNEL(void, arb_fill_linear,
           (const float *rows, const float *days, size_t count, double gap, size_t first, size_t end, float *out,
            size_t n, float *scratch),
           (rows, days, count, gap, first, end, out, n, scratch))

ARB_BODY void arb_smooth_body(const float *rows, const double *weights, size_t count, size_t own, float *out, size_t n) {
  for (size_t base = 0; base < n; base += LANES) {
    doubles sum = 0, total = 0;
    keys before = 0, after = 0;
    for (size_t p = 0; p < count; p++) {
      floats values = AT(rows + p * n);
      sum += OR_ZERO(values) * weights[p];
      total += HAS(values) * weights[p];
      if (p <= own) before |= values == values;
      if (p >= own) after |= values == values;
    }
    AT(out) = (before & after) ? NARROW(sum / total) : NAN;
  }
}
ARB_KERNEL(void, arb_smooth, (const float *rows, const double *weights, size_t count, size_t own, float *out, size_t n),
           (rows, weights, count, own, out, n))
