#include "packing.h"

#include <math.h>
#include <string.h>

#include "dispatch.h"

typedef float group __attribute__((ext_vector_type(ARB_GROUP), aligned(4), may_alias));
typedef float aligned_group __attribute__((ext_vector_type(ARB_GROUP), aligned(64), may_alias));

ARB_BODY uint64_t has_value(const float *values, size_t n) {
  uint64_t any = 0;
  for (size_t i = 0; i < n; i++) any |= values[i] == values[i];
  return any;
}

ARB_BODY size_t arb_mark_groups_body(const float *values, size_t first, size_t end, uint64_t *present) {
  size_t count = 0;
  uint64_t word = 0;
  for (size_t i = first; i < end; i += ARB_GROUP) {
    const size_t bit = i / ARB_GROUP % 64;
    const uint64_t any = end - i < ARB_GROUP ? has_value(values + i, end - i) : has_value(values + i, ARB_GROUP);
    word = (bit ? word : 0) | any << bit;
    present[i / ARB_GROUP / 64] = word;
    count += any;
  }
  return count;
}
ARB_KERNEL(size_t, arb_mark_groups, (const float *values, size_t first, size_t end, uint64_t *present),
           (values, first, end, present))

ARB_BODY void arb_pack_groups_body(const float *values, const uint64_t *present, size_t n, float *out, int is_cold) {
  for (size_t word = 0; word * 64 * ARB_GROUP < n; word++)
    for (uint64_t bits = present[word]; bits; bits &= bits - 1, out += ARB_GROUP) {
      const size_t at = (word * 64 + (size_t)__builtin_ctzll(bits)) * ARB_GROUP;
      if (n - at < ARB_GROUP)
        for (size_t i = 0; i < ARB_GROUP; i++) out[i] = at + i < n ? values[at + i] : NAN;
      else if (is_cold)
        __builtin_nontemporal_store(*(const group *)(const void *)(values + at), (aligned_group *)(void *)out);
      else
        memcpy(out, values + at, sizeof(group));
    }
#ifdef __x86_64__
  __builtin_ia32_sfence();
#endif
}
ARB_KERNEL(void, arb_pack_groups, (const float *values, const uint64_t *present, size_t n, float *out, int is_cold),
           (values, present, n, out, is_cold))

ARB_BODY size_t arb_groups_before_body(const uint64_t *present, size_t pixel) {
  const size_t groups = (pixel + ARB_GROUP - 1) / ARB_GROUP;
  size_t count = groups % 64 ? (size_t)__builtin_popcountll(present[groups / 64] << (64 - groups % 64)) : 0;
  for (size_t word = 0; word < groups / 64; word++) count += (size_t)__builtin_popcountll(present[word]);
  return count;
}
ARB_KERNEL(size_t, arb_groups_before, (const uint64_t *present, size_t pixel), (present, pixel))

// Returns the pixels that it has written.
ARB_BODY size_t unpack(struct arb_row *row, size_t start, size_t count, float *out, size_t n) {
  static const float gap[ARB_GROUP] = {NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN};
  const uint64_t *present = row->present;
  const float *next = row->values;
  size_t i = 0;
  for (size_t number = start / ARB_GROUP; i < count; i += ARB_GROUP, number++) {
    const uint64_t has = present[number / 64] >> number % 64 & 1;
    // No processor foresees hundreds of planes that are read in turn.
    __builtin_prefetch(next + n, 0, 2);
    memcpy(out + i, __builtin_unpredictable(has) ? next : gap, sizeof gap);
    next += has * ARB_GROUP;
  }
  row->values = next;
  return i;
}

ARB_BODY void arb_gather_rows_body(struct arb_row *rows, size_t row_count, size_t start, size_t count, float *out,
                                   size_t n) {
  for (struct arb_row *row = rows; row < rows + row_count; row++, out += n) {
    const float rest = row->values ? NAN : row->empty;
    size_t done = row->values ? count : 0;
    if (row->present)
      done = unpack(row, start, count, out, n);
    else if (row->values)
      memcpy(out, row->values + start, count * sizeof *out);
    for (size_t i = done; i < n; i++) out[i] = rest;
  }
}
ARB_KERNEL(void, arb_gather_rows,
           (struct arb_row * rows, size_t row_count, size_t start, size_t count, float *out, size_t n),
           (rows, row_count, start, count, out, n))
