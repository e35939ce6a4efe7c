// Statistics that take one date after the other.
#include <math.h>
#include <string.h>

#include "dispatch.h"
#include "reducers.h"

// `a` where `takes` is 1, else `b`. Written as a choice it would become a store under a condition, which is slow.
ARB_BODY float either(uint32_t takes, float a, float b) {
  uint32_t x, y;
  memcpy(&x, &a, sizeof x);
  memcpy(&y, &b, sizeof y);
  y ^= (x ^ y) & -takes;
  memcpy(&b, &y, sizeof b);
  return b;
}

ARB_BODY void arb_fill_gaps_body(const float *restrict value, float *restrict out, size_t n) {
  for (size_t i = 0; i < n; i++) out[i] = either(out[i] != out[i], value[i], out[i]);
}
ARB_KERNEL(void, arb_fill_gaps, (const float *value, float *out, size_t n), (value, out, n))

ARB_BODY void arb_keep_best_body(const float *restrict value, float rank, float sign, float *restrict out,
                                 float *restrict ranks, size_t n) {
  for (size_t i = 0; i < n; i++) {
    const float new = value[i] * sign, had = out[i] * sign;
    const uint32_t takes = (value[i] == value[i]) & ((ranks[i] == 0) | (new < had) | ((new == had) & (rank < ranks[i])));
    out[i] = either(takes, value[i], out[i]);
    ranks[i] = either(takes, rank, ranks[i]);
  }
}
ARB_KERNEL(void, arb_keep_best, (const float *value, float rank, float sign, float *out, float *ranks, size_t n),
      (value, rank, sign, out, ranks, n))

ARB_BODY void arb_follow_body(const float *restrict value, const float *restrict ranks, float rank,
                              float *restrict out, size_t n) {
  for (size_t i = 0; i < n; i++) out[i] = either(ranks[i] == rank, value[i], out[i]);
}
ARB_KERNEL(void, arb_follow, (const float *value, const float *ranks, float rank, float *out, size_t n),
      (value, ranks, rank, out, n))

ARB_BODY void arb_count_body(const float *restrict value, float *restrict count, size_t n) {
  for (size_t i = 0; i < n; i++) count[i] += either(value[i] == value[i], 1, 0);
}
ARB_KERNEL(void, arb_count, (const float *value, float *count, size_t n), (value, count, n))

ARB_BODY void arb_accumulate_body(const float *restrict value, double *restrict sum, float *restrict count, size_t n) {
  for (size_t i = 0; i < n; i++) {
    sum[i] += (double)either(value[i] == value[i], value[i], 0);
    count[i] += either(value[i] == value[i], 1, 0);
  }
}
ARB_KERNEL(void, arb_accumulate, (const float *value, double *sum, float *count, size_t n), (value, sum, count, n))

void arb_finish_sums(const double *restrict sum, int is_mean, float *restrict count, size_t n) {
  for (size_t i = 0; i < n; i++) {
    const float result = (float)(is_mean ? sum[i] / count[i] : sum[i]);
    count[i] = either((count[i] > 0) & (fabsf(result) < INFINITY), result, NAN);
  }
}

void arb_take_chosen(const float *const *planes, const uint16_t *chosen, float *out, size_t n) {
  for (size_t i = 0; i < n; i++) out[i] = chosen[i] ? planes[chosen[i] - 1][i] : NAN;
}

void arb_name_chosen(const float *numbers, const uint16_t *chosen, float *out, size_t n) {
  for (size_t i = 0; i < n; i++) out[i] = chosen[i] ? numbers[chosen[i] - 1] : 0;
}
