// Loops over the coordinates of a block's pixels in a source grid, which may be anything, also not finite.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct arb_extent {
    double left, top, right, bottom;
};

/// The extent of those points that lie strictly inside `limits`; left > right when none does.
struct arb_extent arb_extent_within(const double *xs, const double *ys, size_t n, struct arb_extent limits);

/// Marks with 1 the points inside `limits` or on their edge, with 0 the others. Returns how many have 1.
size_t arb_mark_within(const double *xs, const double *ys, size_t n, struct arb_extent limits, uint8_t *marks);

/// out[i] = from + (to - from) * ((first + i + 0.5) * step)
void arb_interpolate(double from, double to, int32_t first, double step, double *out, int32_t n);

/// Coordinates from the outer corner become those from the centre of sample `origin`.
void arb_from_centre(const double *places, double origin, float *out, size_t n);

#ifdef __cplusplus
}
#endif
