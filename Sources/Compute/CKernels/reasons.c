#include "reasons.h"

#include <math.h>
#include <string.h>

#include "dispatch.h"

enum { VALID, OUTSIDE, NODATA, MASKED, UNDEFINED, FAILED };

ARB_BODY void arb_double_classes_body(const uint8_t *restrict line, size_t phase, uint8_t *restrict out, size_t n) {
  if (phase && n) *out++ = *line++, n--;
  for (size_t i = 0; i < n / 2; i++) out[2 * i] = out[2 * i + 1] = line[i];
  if (n % 2) out[n - 1] = line[n / 2];
}
ARB_KERNEL(void, arb_double_classes, (const uint8_t *line, size_t phase, uint8_t *out, size_t n), (line, phase, out, n))

// Vectors cannot look into a table, but they can compare with its few runs of hidden classes.
ARB_BODY void arb_mask_classes_body(const uint8_t *restrict classes, const uint8_t *table, uint8_t *restrict hidden,
                                    size_t n) {
  enum { CHUNK = 4096 };
  uint8_t first[128], span[128];
  size_t runs = 0;
  for (int class = 0; class < 256; class++) {
    if (!table[class]) continue;
    if (class == 0 || !table[class - 1]) first[runs++] = (uint8_t)class;
    span[runs - 1] = (uint8_t)(class - first[runs - 1]);
  }
  for (size_t start = 0; start < n; start += CHUNK) {
    size_t end = start + CHUNK < n ? start + CHUNK : n;
    memset(hidden + start, 0, end - start);
    for (size_t run = 0; run < runs; run++) {
      uint8_t low = first[run], more = span[run];
      for (size_t i = start; i < end; i++) hidden[i] |= (uint8_t)(classes[i] - low) <= more;
    }
  }
}
ARB_KERNEL(void, arb_mask_classes, (const uint8_t *classes, const uint8_t *table, uint8_t *hidden, size_t n),
      (classes, table, hidden, n))

void arb_class_reasons(const uint8_t *restrict classes, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) reason[i] = classes[i] ? MASKED : NODATA;
}

int arb_any_open(const uint8_t *covered, const uint8_t *hidden, const uint8_t *taken, const uint8_t *reason, size_t n) {
  enum { CHUNK = 1024 };
  uint8_t open[CHUNK];
  for (size_t start = 0; start < n; start += CHUNK) {
    size_t count = n - start < CHUNK ? n - start : CHUNK;
    if (covered) memcpy(open, covered + start, count);
    else memset(open, 1, count);
    if (hidden)
      for (size_t i = 0; i < count; i++) open[i] &= hidden[start + i] == 0;
    if (taken)
      for (size_t i = 0; i < count; i++) open[i] &= taken[start + i] == 0;
    if (reason)
      for (size_t i = 0; i < count; i++) open[i] &= (uint8_t)(reason[start + i] - OUTSIDE) < FAILED - OUTSIDE;
    if (memchr(open, 1, count)) return 1;
  }
  return 0;
}

ARB_BODY void arb_nodata_body(const float *restrict value, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) reason[i] ^= (reason[i] ^ NODATA) & (uint8_t)-(value[i] != value[i]);
}
ARB_KERNEL(void, arb_nodata, (const float *value, uint8_t *reason, size_t n), (value, reason, n))

ARB_BODY void arb_hide_body(const uint8_t *restrict hidden, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) {
    uint8_t had = reason[i], hides = (uint8_t)-((hidden[i] != 0) & (had != NODATA));
    reason[i] = (had & ~hides) | (MASKED & hides);
  }
}
ARB_KERNEL(void, arb_hide, (const uint8_t *hidden, uint8_t *reason, size_t n), (hidden, reason, n))

void arb_dark(const float *restrict value, const uint8_t *restrict hidden, uint8_t *restrict reason, size_t n) {
  // Most blocks have no pixel without data.
  const uint8_t *first = memchr(reason, NODATA, n);
  for (size_t i = first ? (size_t)(first - reason) : n; i < n; i++) {
    int is_dark = (reason[i] == NODATA) & (value[i] == value[i]) & !(hidden && hidden[i]);
    reason[i] += (UNDEFINED - NODATA) * is_dark;
  }
}

void arb_once(uint8_t *restrict seen, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) {
    uint8_t valid = reason[i] == VALID;
    reason[i] += valid & seen[i];
    seen[i] |= valid;
  }
}

void arb_outside(const uint8_t *restrict covered, uint8_t *restrict reason, size_t n) {
  for (size_t i = 0; i < n; i++) {
    uint8_t outside = covered[i] == 0;
    reason[i] = (reason[i] & (uint8_t)(outside - 1)) | outside;
  }
}

ARB_BODY void arb_merge_reasons_body(const uint8_t *restrict given, uint8_t *restrict reason, size_t n,
                                     int keeps_valid) {
  uint8_t keeps = keeps_valid != 0;
  for (size_t i = 0; i < n; i++) {
    uint8_t had = reason[i], new = given[i], worse = had > new ? had : new;
    uint8_t valid = (((had == VALID) | (new == VALID)) & (worse != FAILED)) | ((had == VALID) & keeps);
    reason[i] = worse & (uint8_t)(valid - 1);
  }
}
ARB_KERNEL(void, arb_merge_reasons, (const uint8_t *given, uint8_t *reason, size_t n, int keeps_valid),
      (given, reason, n, keeps_valid))

ARB_BODY size_t arb_count_reason_body(const uint8_t *reason, uint8_t wanted, size_t n) {
  // A byte can count so many, and so vectors count in bytes.
  enum { CHUNK = 224 };
  size_t count = 0, i = 0;
  for (; i + CHUNK <= n; i += CHUNK) {
    uint8_t some = 0;
    for (size_t k = 0; k < CHUNK; k++) some += reason[i + k] == wanted;
    count += some;
  }
  for (; i < n; i++) count += reason[i] == wanted;
  return count;
}
ARB_KERNEL(size_t, arb_count_reason, (const uint8_t *reason, uint8_t wanted, size_t n), (reason, wanted, n))

typedef int32_t words __attribute__((ext_vector_type(8), aligned(4)));
typedef uint8_t octets __attribute__((ext_vector_type(8), aligned(1)));

ARB_BODY void arb_blank_body(const float *value, const uint8_t *reason, float *out, size_t n) {
  size_t i = 0;
  for (; i + 8 <= n; i += 8) {
    uint64_t any;
    memcpy(&any, reason + i, sizeof any);
    if (out == value && !any) continue;
    words bits, valid = __builtin_convertvector(*(const octets *)(reason + i), words) == VALID;
    memcpy(&bits, value + i, sizeof bits);
    bits = (bits & valid) | ((int32_t)ARB_NAN_BITS & ~valid);
    memcpy(out + i, &bits, sizeof bits);
  }
  for (; i < n; i++) out[i] = reason[i] == VALID ? value[i] : NAN;
}
ARB_KERNEL(void, arb_blank, (const float *value, const uint8_t *reason, float *out, size_t n), (value, reason, out, n))
