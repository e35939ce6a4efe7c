// The steps of expressions, on planes.
#include <math.h>
#include <string.h>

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

void arb_gather_rows(const float *const *planes, size_t rows, size_t start, size_t count, float *out, size_t n) {
  for (size_t row = 0; row < rows; row++, out += n) {
    size_t known = planes[row] ? count : 0;
    if (known) {
      // No processor foresees hundreds of planes that are read in turn.
      for (size_t i = 0; i < n; i += ARB_TIME_LANES) __builtin_prefetch(planes[row] + start + n + i, 0, 2);
      memcpy(out, planes[row] + start, known * sizeof *out);
    }
    for (size_t i = known; i < n; i++) out[i] = NAN;
  }
}

enum { VALID, OUTSIDE, NODATA, MASKED, UNDEFINED, FAILED };

void arb_unmet(const float *restrict values, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) reason[i] = (reason[i] != VALID) | (values[i] == 0);
}

void arb_join_reasons(const uint8_t *restrict given, uint8_t *restrict reason, size_t n) {
  // What explains a missing value best. An input that has values leaves only the formula to blame.
  static const uint8_t weight[] = {[OUTSIDE] = 0, [VALID] = 1, [UNDEFINED] = 2, [NODATA] = 3, [MASKED] = 4, [FAILED] = 5};
  for (size_t i = 0; i < n; i++)
    if (weight[given[i]] > weight[reason[i]]) reason[i] = given[i];
}

void arb_settle_reasons(float *restrict values, size_t depth, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) {
    int is_valid = reason[i] != OUTSIDE && reason[i] != FAILED;
    for (size_t plane = 0; plane < depth; plane++) is_valid &= KNOWN(values[plane * n + i]);
    reason[i] = is_valid ? VALID : reason[i] == VALID ? UNDEFINED : reason[i];
    for (size_t plane = 0; plane < depth && !is_valid; plane++) values[plane * n + i] = NAN;
  }
}
