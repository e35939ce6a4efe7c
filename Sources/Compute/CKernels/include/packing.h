// Planes without their gaps. A group is sixteen pixels, one cache line of floats; a packed plane has only the groups
// with a value, and a bit for each group says which these are. Clouds are larger than a group.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { ARB_GROUP = 16 };

// Sets the bit of each group from pixel `first`, where one begins, to before `end` that has a value. Returns their
// number. `present` holds zeros before.
size_t arb_mark_groups(const float *values, size_t first, size_t end, uint64_t *present);

// Copies the marked groups of n values behind each other; NaN completes the last one. `out` is aligned to 64 bytes.
// With `is_cold` they pass by the processor's caches, because they are read much later.
void arb_pack_groups(const float *values, const uint64_t *present, size_t n, float *out, int is_cold);

// The number of marked groups that begin before a pixel.
size_t arb_groups_before(const uint64_t *present, size_t pixel);

struct arb_row {
  const float *values;      // a whole plane, or the next group of a packed one; NULL: all pixels are `empty`
  const uint64_t *present;  // NULL for a whole plane
  float empty;
};

// Copies `count` pixels from `start` on of each row into rows of n; the rest gets NaN. Packed rows move on to their
// next group; for them `start` and n are whole groups.
void arb_gather_rows(struct arb_row *rows, size_t row_count, size_t start, size_t count, float *out, size_t n);

#ifdef __cplusplus
}
#endif
