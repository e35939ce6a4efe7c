// Trees and dense layers of trained models.
#include "models.h"

#include <float.h>
#include <string.h>

#include "dispatch.h"

enum { LANES = ARB_MODEL_LANES };
typedef float f32x4 __attribute__((vector_size(16), aligned(4)));
typedef double f64x4 __attribute__((vector_size(32), aligned(8)));

ARB_BODY uint32_t key_of(float value) {
  value = value < FLT_MAX ? value : FLT_MAX;
  // Both zeros are one value.
  value = (value > -FLT_MAX ? value : -FLT_MAX) + 0.0f;
  uint32_t bits;
  memcpy(&bits, &value, 4);
  return bits >> 31 ? ~bits : bits | 0x80000000u;
}

uint32_t arb_tree_key(float value) { return key_of(value); }

ARB_BODY void arb_tree_keys_body(const double *const *rows, size_t count, uint32_t *restrict keys, size_t n) {
  for (size_t row = 0; row < count; row++)
    for (size_t start = 0; start < n; start += LANES)
      for (size_t lane = 0; lane < LANES; lane++)
        keys[start * count + row * LANES + lane] = key_of((float)rows[row][start + lane]);
}
ARB_KERNEL(void, arb_tree_keys, (const double *const *rows, size_t count, uint32_t *keys, size_t n),
           (rows, count, keys, n))

// Eight pixels go down a tree side by side and without a branch, so that their loads overlap.
ARB_BODY void descend(const struct arb_slot *slots, const uint32_t *keys, size_t steps, size_t *at) {
  for (; steps > 0; steps--) {
#pragma clang loop unroll(full)
    for (size_t lane = 0; lane < LANES; lane++) {
      const size_t link = slots[at[lane]].link;
      at[lane] = (link >> 12) + (keys[2 * (link & 4095) + lane] > slots[at[lane]].limit);
    }
  }
}

ARB_BODY void arb_forest_body(const struct arb_tree *trees, size_t count, const struct arb_slot *all,
                              const float *weights, const uint32_t *keys, size_t features, double *restrict sums,
                              size_t stride, size_t n) {
  for (size_t number = 0; number < count; number++) {
    const struct arb_tree tree = trees[number];
    const struct arb_slot *slots = all + tree.slots;
    for (size_t start = 0; start < n; start += LANES) {
      size_t at[LANES] = {0};
      // Few pixels reach the deepest leaves of a tree that was not pruned.
      for (size_t left = tree.depth, steps = 12; left > 0; left -= steps, steps = 3) {
        steps = steps < left ? steps : left;
        descend(slots, keys + start * features, steps, at);
        if (steps == left) break;
        uint32_t common = ARB_LEAF;
        for (size_t lane = 0; lane < LANES; lane++) common &= slots[at[lane]].limit;
        if (common == ARB_LEAF) break;
      }
      const float *leaves[LANES];
      for (size_t lane = 0; lane < LANES; lane++)
        leaves[lane] = weights + tree.weights + (slots[at[lane]].limit - ARB_LEAF) * tree.width;
      double *own = sums + start * stride + tree.target;
      for (size_t lane = 0; lane < LANES && tree.width == 1; lane++) own[lane * stride] += *leaves[lane];
      for (size_t target = 0; target + 4 <= tree.width; target += 4)
        for (size_t lane = 0; lane < LANES; lane++)
          *(f64x4 *)(own + lane * stride + target) +=
              __builtin_convertvector(*(const f32x4 *)(leaves[lane] + target), f64x4);
    }
  }
}
ARB_KERNEL(void, arb_forest,
           (const struct arb_tree *trees, size_t count, const struct arb_slot *slots, const float *weights,
            const uint32_t *keys, size_t features, double *sums, size_t stride, size_t n),
           (trees, count, slots, weights, keys, features, sums, stride, n))

ARB_BODY void arb_weigh_rows_body(const double *const *rows, const double *weights, size_t count, double *restrict out,
                                  size_t n) {
  memset(out, 0, n * sizeof *out);
  for (size_t row = 0; row < count; row++)
    for (size_t i = 0; i < n; i++) out[i] += weights[row] * rows[row][i];
}
ARB_KERNEL(void, arb_weigh_rows,
           (const double *const *rows, const double *weights, size_t count, double *out, size_t n),
           (rows, weights, count, out, n))
