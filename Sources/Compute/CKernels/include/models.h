// The loops of trained models (Models.md). A row has the values of n pixels, n a multiple of ARB_MODEL_LANES. Sums are
// float64 in the order of the model's file.
#pragma once

#include <stddef.h>
#include <stdint.h>

#define ARB_DECLARE(RESULT, NAME, PARAMETERS) \
  RESULT NAME PARAMETERS;                     \
  RESULT NAME##_avx2 PARAMETERS;              \
  RESULT NAME##_base PARAMETERS

enum { ARB_MODEL_LANES = 8, ARB_TREE_FEATURES = 1 << 10, ARB_TREE_SLOTS = 1 << 20 };

// No number has a key from here on, so a pixel stays in a leaf.
#define ARB_LEAF 0xFF800000u

// A pixel goes on to the slot `link >> 12`, or to the one behind it if the key of the feature `(link & 4095) / 4` is
// above `limit`. A leaf links to itself, and its limit is ARB_LEAF plus its number.
struct arb_slot {
  uint32_t limit, link;
};

// A tree adds `width` weights of a leaf to the sums from `target` on. The width is 1, or a multiple of 4.
struct arb_tree {
  size_t slots, weights, target, width, depth;
};

// A whole number in the order of the floats. Infinities count as the largest finite ones.
uint32_t arb_tree_key(float value);

// Writes the keys of `count` rows, which are rounded to float32 first.
ARB_DECLARE(void, arb_tree_keys, (const double *const *rows, size_t count, uint32_t *keys, size_t n));

// Adds what the trees say to the `stride` sums of each pixel.
ARB_DECLARE(void, arb_forest, (const struct arb_tree *trees, size_t count, const struct arb_slot *slots,
                               const float *weights, const uint32_t *keys, size_t features, double *sums, size_t stride,
                               size_t n));

// out = the sum of `count` rows, each times its weight.
ARB_DECLARE(void, arb_weigh_rows, (const double *const *rows, const double *weights, size_t count, double *out,
                                   size_t n));

#undef ARB_DECLARE
