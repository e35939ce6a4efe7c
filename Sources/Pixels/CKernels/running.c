// Reducers that take one scene after the other.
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

// With a sign of 0 no value is better than one that is there.
ARB_BODY uint32_t is_better(float value, uint8_t reason, float had, float sign) {
  return (reason == 0) & ((had != had) | (sign != 0 && value * sign < had * sign));
}

ARB_BODY void arb_extreme_body(const float *restrict value, const uint8_t *restrict reason, float *restrict out,
                               uint16_t *restrict scene, uint16_t number, size_t n, float sign) {
  if (scene)
    for (size_t i = 0; i < n; i++) scene[i] ^= (scene[i] ^ number) & -is_better(value[i], reason[i], out[i], sign);
  for (size_t i = 0; i < n; i++) out[i] = either(is_better(value[i], reason[i], out[i], sign), value[i], out[i]);
}
ARB_KERNEL(void, arb_extreme,
      (const float *value, const uint8_t *reason, float *out, uint16_t *scene, uint16_t number, size_t n, float sign),
      (value, reason, out, scene, number, n, sign))

ARB_BODY void arb_first_body(const float *value, const uint8_t *reason, float *out, uint16_t *scene, uint16_t number,
                             size_t n) {
  arb_extreme_body(value, reason, out, scene, number, n, 0);
}
ARB_KERNEL(void, arb_first,
      (const float *value, const uint8_t *reason, float *out, uint16_t *scene, uint16_t number, size_t n),
      (value, reason, out, scene, number, n))

ARB_BODY void arb_follow_body(const float *restrict value, const uint16_t *restrict scene, uint16_t number,
                              float *restrict out, size_t n) {
  for (size_t i = 0; i < n; i++) out[i] = either(scene[i] == number, value[i], out[i]);
}
ARB_KERNEL(void, arb_follow, (const float *value, const uint16_t *scene, uint16_t number, float *out, size_t n),
      (value, scene, number, out, n))

ARB_BODY void arb_accumulate_body(const float *restrict value, const uint8_t *restrict reason, double *restrict sum,
                                  size_t n) {
  for (size_t i = 0; i < n; i++) sum[i] += (double)either(reason[i] == 0, value[i], 0);
}
ARB_KERNEL(void, arb_accumulate, (const float *value, const uint8_t *reason, double *sum, size_t n),
      (value, reason, sum, n))

ARB_BODY void arb_count_body(const uint8_t *restrict reason, uint16_t *restrict count, size_t n) {
  for (size_t i = 0; i < n; i++) count[i] += reason[i] == 0;
}
ARB_KERNEL(void, arb_count, (const uint8_t *reason, uint16_t *count, size_t n), (reason, count, n))
