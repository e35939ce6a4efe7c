// Statistics that look at the values of all scenes at a pixel together. They take sixteen pixels at a time, one cache
// line of each plane, and leave out the planes without a value there: clouds are larger than that.
#include <math.h>
#include <string.h>

#include "dispatch.h"
#include "reducers.h"

enum { LANES = 16 };
typedef float floats __attribute__((ext_vector_type(LANES), aligned(4)));
typedef int32_t keys __attribute__((ext_vector_type(LANES), aligned(4), may_alias));
typedef int16_t digits __attribute__((ext_vector_type(LANES), aligned(4), may_alias));
typedef uint16_t counts __attribute__((ext_vector_type(LANES)));

// Loads sixteen pixels, or the last few and NaN.
ARB_BODY void load(floats *values, const float *plane, size_t base, size_t n) {
  if (n - base >= LANES) {
    memcpy(values, plane + base, sizeof *values);
  } else {
    *values = NAN;
    memcpy(values, plane + base, (n - base) * sizeof *plane);
  }
}

// The bits of floats as whole numbers of the same order, and back. No two of them are equal and differ in a bit, as -0
// and 0 do, so a result does not depend on the order of the planes.
#define ORDERED(BITS) ((BITS) ^ (((BITS) >> 31) & INT32_MAX))

// The values of sixteen pixels: a row of keys for each plane that has any, and NaN above all others.
struct series {
  keys valid;
  keys *rows;
  digits *work;
  size_t count;
};

// So many rows are sorted. Among more, a value is found in 32 steps a row.
enum { FEW = 32, FEW_BITS = 5 };

typedef int32_t half_keys __attribute__((ext_vector_type(LANES / 2), aligned(4), may_alias));
#define UNROLLED _Pragma("clang loop unroll(full)")

// Sorts up to `size` rows by Batcher's odd-even merges. The size is a constant, so the rows stay in registers.
ARB_BODY void sort_network(keys *rows, size_t count, const size_t size) {
#pragma clang loop unroll(disable)
    for (half_keys *half = (half_keys *)rows; half < (half_keys *)rows + 2; half++) {
        half_keys v[FEW];
        UNROLLED for (size_t i = 0; i < FEW; i++) v[i] = i < size && i < count ? half[2 * i] : INT32_MAX;
        UNROLLED for (int merge = 0; merge < FEW_BITS; merge++)
            UNROLLED for (int step = 0; step < FEW_BITS; step++)
                UNROLLED for (size_t a = 0; a < FEW; a++) {
                    const size_t gap = (size_t)1 << merge >> step, b = a + gap;
                    if (!gap || b >= size || (size_t)1 << merge >= size || !(a & gap) != !step || (a ^ b) >> merge > 1)
                        continue;
                    const half_keys low = __builtin_elementwise_min(v[a], v[b]);
                    v[b] = __builtin_elementwise_max(v[a], v[b]);
                    v[a] = low;
                }
        UNROLLED for (size_t i = 0; i < FEW; i++)
            if (i < size && i < count) half[2 * i] = v[i];
    }
}

ARB_BODY void sort_few_body(keys *rows, size_t count) {
    if (count <= 4) sort_network(rows, count, 4);
    else if (count <= 8) sort_network(rows, count, 8);
    else if (count <= 16) sort_network(rows, count, 16);
    else if (count <= 24) sort_network(rows, count, 24);
    else sort_network(rows, count, FEW);
}

// The networks take long to compile, so all statistics share one copy of them for each kind of processor.
typedef void sorter(keys *rows, size_t count);
__attribute__((noinline)) static void sort_few_base(keys *rows, size_t count) { sort_few_body(rows, count); }
__attribute__((noinline)) ARB_AVX2 static void sort_few_avx2(keys *rows, size_t count) { sort_few_body(rows, count); }

// Like ARB_KERNEL, for a body whose first parameter is the sorter.
#define SORTING_KERNEL(NAME, PARAMETERS, ...)                                            \
    void NAME##_base PARAMETERS { NAME##_body(sort_few_base, __VA_ARGS__); }             \
    ARB_AVX2 void NAME##_avx2 PARAMETERS { NAME##_body(sort_few_avx2, __VA_ARGS__); }    \
    void NAME PARAMETERS { (arb_has_avx2() ? NAME##_avx2 : NAME##_base)(__VA_ARGS__); }

ARB_BODY void gather(sorter *sort_few, struct series *s, const float *const *planes, size_t count, size_t base, size_t n,
                     void *scratch) {
  keys valid = 0, *rows = (keys *)scratch;
  size_t kept = 0;
  for (size_t p = 0; p < count; p++) {
    floats values;
    load(&values, planes[p], base, n);
    keys has = values == values;
    rows[kept] = has ? ORDERED((keys)values) : INT32_MAX;
    valid -= has;
    int any = 0;
        for (int lane = 0; lane < LANES; lane++) any |= values[lane] == values[lane];
        kept += (size_t)any;
  }
  *s = (struct series){.valid = valid, .rows = rows, .work = (digits *)(rows + count), .count = kept};
  if (kept > 1 && kept <= FEW) sort_few(rows, kept);
}

// Of each lane the highest number that has at most `rank` digits below it, bit by bit.
ARB_BODY void find_digit(const digits *work, size_t count, const keys *rank, keys *found) {
  const counts most = __builtin_convertvector(*rank, counts);
  digits best = INT16_MIN;
  for (int bit = 15; bit >= 0; bit--) {
    digits trial = best ^ (int16_t)(1 << bit);
    counts below = 0;
#pragma clang loop unroll_count(8)
    for (size_t p = 0; p < count; p++) below -= (counts)(work[p] < trial);
    best = below <= most ? trial : best;
  }
  *found = __builtin_convertvector(best, keys);
}

// The key of each pixel at a place in ascending order; anything for a pixel with fewer values. It is found by counting,
// first its upper 16 bits and then the lower, so the time is in proportion to the rows.
ARB_BODY void select_key(const struct series *s, const keys *rank, keys *key) {
  if (s->count <= FEW) {
    *key = INT32_MAX;
    for (size_t p = 0; p < s->count; p++) *key = *rank == (int32_t)p ? s->rows[p] : *key;
    return;
  }
  keys upper, lower;
  for (size_t p = 0; p < s->count; p++) s->work[p] = __builtin_convertvector(s->rows[p] >> 16, digits);
  find_digit(s->work, s->count, rank, &upper);
  const keys least = upper * 65536, middle = least + 32768, most = least + 65535;
  for (size_t p = 0; p < s->count; p++) {
    keys near = __builtin_elementwise_min(__builtin_elementwise_max(s->rows[p], least), most);
    s->work[p] = __builtin_convertvector(near - middle, digits);
  }
  find_digit(s->work, s->count, rank, &lower);
  *key = middle + lower;
}

// The key one place after `key`, which is the one at `rank`.
ARB_BODY void next_key(const struct series *s, const keys *rank, const keys *key, keys *next) {
  if (s->count <= FEW) {
        const keys following = *rank + 1;
        return select_key(s, &following, next);
    }
    keys higher = 0, least = INT32_MAX;
  for (size_t p = 0; p < s->count; p++) {
    keys is_higher = s->rows[p] > *key;
    higher -= is_higher;
    least = __builtin_elementwise_min(least, is_higher ? s->rows[p] : INT32_MAX);
  }
  *next = (int32_t)s->count - higher > *rank + 1 ? *key : least;
}

ARB_BODY void store(const struct series *s, const floats *values, float *out, size_t base, size_t n) {
  floats known = s->valid > 0 ? *values : NAN;
  memcpy(out + base, &known, (n - base < LANES ? n - base : LANES) * sizeof *out);
}

ARB_BODY void arb_median_body(sorter *sort_few, const float *const *planes, size_t count, float *out, size_t n,
                              void *scratch) {
  for (size_t base = 0; base < n; base += LANES) {
    struct series s;
    gather(sort_few, &s, planes, count, base, n, scratch);
    keys rank = (s.valid - 1) / 2, key, next;
    select_key(&s, &rank, &key);
    next_key(&s, &rank, &key, &next);
    floats low = (floats)ORDERED(key), middle = (s.valid & 1) == 1 ? low : (low + (floats)ORDERED(next)) * 0.5f;
    store(&s, &middle, out, base, n);
  }
}
SORTING_KERNEL(arb_median, (const float *const *planes, size_t count, float *out, size_t n, void *scratch),
               planes, count, out, n, scratch)

ARB_BODY void arb_quartile_body(sorter *sort_few, const float *const *planes, size_t count, float *out, size_t n,
                                void *scratch) {
  for (size_t base = 0; base < n; base += LANES) {
    struct series s;
    gather(sort_few, &s, planes, count, base, n, scratch);
    keys rank = s.valid / 4, key;
    select_key(&s, &rank, &key);
    floats value = (floats)ORDERED(key);
    store(&s, &value, out, base, n);
  }
}
SORTING_KERNEL(arb_quartile, (const float *const *planes, size_t count, float *out, size_t n, void *scratch),
               planes, count, out, n, scratch)

ARB_BODY void arb_select_percentile_body(sorter *sort_few, const float *const *planes, size_t count, int percent,
                                         float *out, size_t n, void *scratch) {
  typedef double doubles __attribute__((ext_vector_type(LANES)));
  for (size_t base = 0; base < n; base += LANES) {
    struct series s;
    gather(sort_few, &s, planes, count, base, n, scratch);
    keys place = (s.valid - 1) * percent, rank = place / 100, rest = place % 100, key, next;
    select_key(&s, &rank, &key);
    next_key(&s, &rank, &key, &next);
    floats low = (floats)ORDERED(key), high = (floats)ORDERED(next);
    doubles from = __builtin_convertvector(low, doubles), rise = __builtin_convertvector(high, doubles) - from;
    floats between = __builtin_convertvector(from + rise * __builtin_convertvector(rest, doubles) / 100, floats);
    floats value = rest == 0 ? low : rest == 50 ? (low + high) * 0.5f : between;
    store(&s, &value, out, base, n);
  }
}
SORTING_KERNEL(arb_select_percentile,
               (const float *const *planes, size_t count, int percent, float *out, size_t n, void *scratch),
               planes, count, percent, out, n, scratch)

// Added and taken away again, it leaves the nearest whole number of 0 ... 2^22; larger ones stay about as they are.
#define WHOLE 12582912.0f

// Distances are whole numbers, so their sums are exact below 2^24, and equal ones are equal whatever the order of scenes.
ARB_BODY void arb_medoid_body(const float *const *planes, const float *const *bands, size_t count, size_t depth,
                              float steps, float *out, uint16_t *chosen, size_t n, void *scratch) {
  floats *sums = (floats *)scratch, *samples = sums + count;
  uint32_t *numbers = (uint32_t *)(samples + count * depth);
  for (size_t base = 0; base < n; base += LANES) {
    size_t kept = 0;
    for (size_t p = 0; p < count; p++) {
      floats values, band;
      load(&values, planes[p], base, n);
      keys has = values == values;
      if (!__builtin_reduce_or(has)) continue;
      for (size_t b = 0; b < depth; b++) {
        load(&band, bands[p * depth + b], base, n);
        samples[kept * depth + b] = has ? __builtin_elementwise_roundeven(band * steps) : NAN;
      }
      sums[kept] = 0.0f;
      numbers[kept++] = (uint32_t)p;
    }
    for (size_t p = 0; p < kept; p++)
      for (size_t q = p + 1; q < kept; q++) {
        floats square = 0.0f;
        for (size_t b = 0; b < depth; b++) {
          floats gap = samples[p * depth + b] - samples[q * depth + b];
          square += gap * gap;
        }
        floats distance = (__builtin_elementwise_sqrt(square) + WHOLE) - WHOLE;
        distance = distance == distance ? distance : 0.0f;
        sums[p] += distance;
        sums[q] += distance;
      }
    for (size_t l = 0; l < LANES && base + l < n; l++) {
      size_t best = kept;
      for (size_t p = 0; p < kept; p++) {
        float value = planes[numbers[p]][base + l];
        if (value == value && (best == kept || sums[p][l] < sums[best][l])) best = p;
      }
      out[base + l] = best < kept ? planes[numbers[best]][base + l] : NAN;
      chosen[base + l] = (uint16_t)(best < kept ? numbers[best] + 1 : 0);
    }
  }
}
ARB_KERNEL(void, arb_medoid,
      (const float *const *planes, const float *const *bands, size_t count, size_t depth, float steps, float *out,
       uint16_t *chosen, size_t n, void *scratch),
      (planes, bands, count, depth, steps, out, chosen, n, scratch))
