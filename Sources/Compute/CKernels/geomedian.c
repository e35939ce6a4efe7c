// The geometric median, eight pixels at a time.
//
// Weiszfeld's iteration replaces each distance by a parabola, and crawls near an observation, where that fits badly.
// Here the nearest observation keeps its true distance, for which the best point has a closed form. Steps carry
// Nesterov's momentum, which begins anew when it leads uphill. A pixel starts at its mean, and stops when a step is
// below a millionth of its brightness.
#include <math.h>

#include "dispatch.h"
#include "over_time.h"

enum { LANES = 8, ROUNDS = 1000, BANDS = ARB_GEOMEDIAN_BANDS };
#define TOLERANCE 1e-6f

typedef float floats __attribute__((ext_vector_type(LANES), aligned(4), may_alias));
typedef int32_t flags __attribute__((ext_vector_type(LANES)));

#define AT(PLANE) (*(floats *)((PLANE) + base))

// The observations of some pixels around their mean. Each has its bands, then a number that is equal for equal ones
// and infinite for none, then the square of its distance.
struct cloud {
  floats *rows;
  size_t count;
};

// Leaves the squares of the distances from `point` in the rows, and the bands and the number of the nearest.
ARB_BODY void find_nearest(const struct cloud *c, size_t depth, const floats *point, floats *nearest, floats *least) {
  floats best = INFINITY;
  flags place = 0;
  for (size_t p = 0; p < c->count; p++) {
    floats *own = c->rows + p * (depth + 2), square = 0.0f;
    for (size_t b = 0; b < depth; b++) square += (own[b] - point[b]) * (own[b] - point[b]);
    own[depth + 1] = square = own[depth] < INFINITY ? square : INFINITY;
    place = square < best ? (int32_t)p : place;
    best = square < best ? square : best;
  }
  for (size_t b = 0; b <= depth; b++)
    for (int l = 0; l < LANES; l++) nearest[b][l] = c->rows[(size_t)place[l] * (depth + 2) + b][l];
  *least = best;
}

ARB_BODY void step(const struct cloud *c, size_t depth, const floats *point, floats *next) {
  floats nearest[BANDS + 1], pull[BANDS], least, weights = 0.0f, copies = 0.0f, force = 0.0f;
  find_nearest(c, depth, point, nearest, &least);
  for (size_t b = 0; b < depth; b++) pull[b] = 0.0f;
  for (size_t p = 0; p < c->count; p++) {
    const floats *own = c->rows + p * (depth + 2);
    flags is_nearest = (own[depth + 1] == least) & (own[depth] == nearest[depth]);
    floats weight = 1 / __builtin_elementwise_sqrt(is_nearest ? INFINITY : own[depth + 1] + 1e-30f);
    copies += is_nearest ? (floats)1.0f : (floats)0.0f;
    weights += weight;
    for (size_t b = 0; b < depth; b++) pull[b] += own[b] * weight;
  }
  for (size_t b = 0; b < depth; b++) {
    pull[b] -= nearest[b] * weights;
    force += pull[b] * pull[b];
  }
  floats factor = force > copies * copies ? (1 - copies / __builtin_elementwise_sqrt(force)) / weights : 0.0f;
  for (size_t b = 0; b < depth; b++) next[b] = nearest[b] + pull[b] * factor;
}

// Moves `centre`, which is 0 at first, in the lanes that have more than two observations.
ARB_BODY void approach(const struct cloud *c, size_t depth, const floats *known, const floats *size, floats *centre) {
  floats ahead[BANDS], next[BANDS], run = 0.0f;
  flags is_moving = *known > 2;
  for (size_t b = 0; b < depth; b++) ahead[b] = 0.0f;
  for (int round = 0; round < ROUNDS && __builtin_reduce_or(is_moving); round++) {
    floats length = 0.0f, moved = 0.0f, along = 0.0f;
    step(c, depth, ahead, next);
    for (size_t b = 0; b < depth; b++) {
      length += (next[b] - ahead[b]) * (next[b] - ahead[b]);
      moved += (next[b] - centre[b]) * (next[b] - centre[b]);
      along += (next[b] - ahead[b]) * (next[b] - centre[b]);
    }
    run = along > 0 ? run + 1 : 0.0f;
    for (size_t b = 0; b < depth; b++) {
      ahead[b] = is_moving ? next[b] + (next[b] - centre[b]) * (run / (run + 2)) : centre[b];
      centre[b] = is_moving ? next[b] : centre[b];
    }
    is_moving &= length + moved > *size * (TOLERANCE * TOLERANCE);
  }
}

ARB_BODY void solve(const float *const *bands, size_t count, size_t depth, float *const *out, size_t n, void *scratch) {
  for (size_t base = 0; base < n; base += LANES) {
    struct cloud c = {.rows = (floats *)scratch, .count = 0};
    floats mean[BANDS], centre[BANDS], known = 0.0f, size = 0.0f;
    for (size_t b = 0; b < depth; b++) mean[b] = centre[b] = 0.0f;
    for (size_t p = 0; p < count; p++) {
      floats *own = c.rows + c.count * (depth + 2), number = 0.0f;
      for (size_t b = 0; b < depth; b++) number = number * 1.618034f + AT(bands[p * depth + b]);
      flags has = number == number;
      if (!__builtin_reduce_or(has)) continue;
      for (size_t b = 0; b < depth; b++) mean[b] += own[b] = has ? AT(bands[p * depth + b]) : 0.0f;
      own[depth] = has ? number : INFINITY;
      known += has ? (floats)1.0f : (floats)0.0f;
      c.count++;
    }
    for (size_t b = 0; b < depth; b++) {
      mean[b] = known > 0 ? mean[b] / known : 0.0f;
      size += mean[b] * mean[b];
      for (size_t p = 0; p < c.count; p++) c.rows[p * (depth + 2) + b] -= mean[b];
    }
    approach(&c, depth, &known, &size, centre);
    for (size_t b = 0; b < depth; b++) AT(out[b]) = known > 0 ? mean[b] + centre[b] : NAN;
  }
}

// With a number of bands that the compiler knows, they stay in registers.
ARB_BODY void arb_geomedian_body(const float *const *bands, size_t count, size_t depth, float *const *out, size_t n,
                                 void *scratch) {
  switch (depth) {
    case 3: solve(bands, count, 3, out, n, scratch); break;
    case 4: solve(bands, count, 4, out, n, scratch); break;
    case 6: solve(bands, count, 6, out, n, scratch); break;
    default: solve(bands, count, depth, out, n, scratch);
  }
}
ARB_KERNEL(void, arb_geomedian,
           (const float *const *bands, size_t count, size_t depth, float *const *out, size_t n, void *scratch),
           (bands, count, depth, out, n, scratch))
