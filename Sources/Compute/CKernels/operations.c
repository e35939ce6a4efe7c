// The steps of expressions, on planes.
#include <math.h>

#include "dispatch.h"
#include "over_time.h"

#define EACH(VALUE)                          \
  for (size_t i = 0; i < n; i++) a[i] = (VALUE); \
  return
#define KNOWN(X) (fabsf(X) < INFINITY)
#define TRUTH(TEST) ((KNOWN(a[i]) & KNOWN(b[i])) ? (float)(TEST) : NAN)

ARB_BODY void arb_operate_body(arb_operation operation, float *restrict a, const float *restrict b,
                               const float *restrict c, size_t n) {
  switch (operation) {
    case ARB_ADD: EACH(a[i] + b[i]);
    case ARB_SUBTRACT: EACH(a[i] - b[i]);
    case ARB_MULTIPLY: EACH(a[i] * b[i]);
    case ARB_DIVIDE: EACH(a[i] / (b[i] == 0 ? NAN : b[i]));
    case ARB_NEGATE: EACH(-a[i]);
    case ARB_MINIMUM: EACH(((a[i] != a[i]) | (a[i] < b[i])) ? a[i] : b[i]);
    case ARB_MAXIMUM: EACH(((a[i] != a[i]) | (a[i] > b[i])) ? a[i] : b[i]);
    case ARB_ABSOLUTE: EACH(fabsf(a[i]));
    case ARB_SQUARE_ROOT: EACH(__builtin_elementwise_sqrt(a[i]));
    case ARB_LESS: EACH(TRUTH(a[i] < b[i]));
    case ARB_LESS_OR_EQUAL: EACH(TRUTH(a[i] <= b[i]));
    case ARB_GREATER: EACH(TRUTH(a[i] > b[i]));
    case ARB_GREATER_OR_EQUAL: EACH(TRUTH(a[i] >= b[i]));
    case ARB_EQUAL: EACH(TRUTH(a[i] == b[i]));
    case ARB_NOT_EQUAL: EACH(TRUTH(a[i] != b[i]));
    case ARB_AND: EACH(TRUTH((a[i] != 0) & (b[i] != 0)));
    case ARB_OR: EACH(TRUTH((a[i] != 0) | (b[i] != 0)));
    case ARB_NOT: EACH(KNOWN(a[i]) ? (float)(a[i] == 0) : NAN);
    case ARB_KEEP: EACH((KNOWN(b[i]) & (b[i] != 0)) ? a[i] : NAN);
    case ARB_CHOOSE: EACH(KNOWN(a[i]) ? (a[i] != 0 ? b[i] : c[i]) : NAN);
    case ARB_FINITE: EACH(KNOWN(a[i]) ? a[i] : NAN);
    case ARB_IF_KNOWN: EACH(b[i] == b[i] ? a[i] : NAN);
  }
}
ARB_KERNEL(void, arb_operate, (arb_operation operation, float *a, const float *b, const float *c, size_t n),
           (operation, a, b, c, n))

enum { VALID, OUTSIDE, NODATA, MASKED, UNDEFINED, FAILED };

void arb_unmet(const float *restrict values, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) reason[i] = (reason[i] != VALID) | (values[i] == 0);
}

// What explains a missing value best: outside, valid, undefined, nodata, masked, failed. An input that has values
// leaves only the formula to blame.
ARB_BODY uint8_t weight(uint8_t reason) { return reason == VALID ? 5 : reason == UNDEFINED ? 6 : (uint8_t)(4 * reason); }

void arb_join_reasons(const uint8_t *restrict given, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) reason[i] ^= (reason[i] ^ given[i]) & -(weight(given[i]) > weight(reason[i]));
}

ARB_BODY void arb_settle_reasons_body(const float *const *planes, size_t depth, uint8_t *restrict reason, size_t n) {
  // There is one plane, or three.
  const float *a = planes[0], *b = planes[depth / 2], *c = planes[depth - 1];
  for (size_t i = 0; i < n; i++) {
    const uint8_t had = reason[i];
    const uint8_t is_valid = (had != OUTSIDE) & (had != FAILED) & KNOWN(a[i]) & KNOWN(b[i]) & KNOWN(c[i]);
    reason[i] = (had + UNDEFINED * (had == VALID)) & (uint8_t)(is_valid - 1);
  }
}
ARB_KERNEL(void, arb_settle_reasons, (const float *const *planes, size_t depth, uint8_t *reason, size_t n),
           (planes, depth, reason, n))

ARB_BODY void arb_require_plane_body(const float *restrict values, const uint8_t *restrict given,
                                     uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) {
    const uint8_t own = given[i] + UNDEFINED * ((given[i] == VALID) & (values[i] != values[i]));
    reason[i] |= own & -(reason[i] == VALID);
  }
}
ARB_KERNEL(void, arb_require_plane, (const float *values, const uint8_t *given, uint8_t *reason, size_t n),
           (values, given, reason, n))

void arb_whole_numbers(const float *restrict numbers, const uint8_t *restrict reason, uint16_t *restrict out, size_t n) {
  for (size_t i = 0; i < n; i++) {
    const float number = ((reason[i] == VALID) & (numbers[i] > 0)) ? numbers[i] : 0;
    out[i] = (uint16_t)(number < UINT16_MAX ? number : UINT16_MAX);
  }
}
