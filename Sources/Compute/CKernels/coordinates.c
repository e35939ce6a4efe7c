#include "coordinates.h"

#include <math.h>
#include <string.h>

#include "dispatch.h"

typedef double doubles __attribute__((ext_vector_type(4)));

ARB_BODY struct arb_extent arb_extent_within_body(const double *xs, const double *ys, size_t n,
                                                  struct arb_extent limits) {
    const doubles none = NAN;
    doubles left = INFINITY, top = INFINITY, right = -INFINITY, bottom = -INFINITY;
    for (size_t i = 0; i < n;) {
        doubles x = xs[i], y = ys[i];
        if (i + 4 <= n) memcpy(&x, xs + i, sizeof x), memcpy(&y, ys + i, sizeof y), i += 4;
        else i++;
        __auto_type inside = (x > limits.left) & (y > limits.top) & (x < limits.right) & (y < limits.bottom);
        x = inside ? x : none, y = inside ? y : none;
        left = x < left ? x : left, right = x > right ? x : right;
        top = y < top ? y : top, bottom = y > bottom ? y : bottom;
    }
    return (struct arb_extent){__builtin_reduce_min(left), __builtin_reduce_min(top), __builtin_reduce_max(right),
                               __builtin_reduce_max(bottom)};
}
ARB_KERNEL(struct arb_extent, arb_extent_within,
           (const double *xs, const double *ys, size_t n, struct arb_extent limits), (xs, ys, n, limits))

ARB_BODY size_t arb_mark_within_body(const double *xs, const double *ys, size_t n, struct arb_extent limits,
                                     uint8_t *restrict marks) {
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        marks[i] = (xs[i] >= limits.left) & (xs[i] <= limits.right) & (ys[i] >= limits.top) & (ys[i] <= limits.bottom);
        count += marks[i];
    }
    return count;
}
ARB_KERNEL(size_t, arb_mark_within,
           (const double *xs, const double *ys, size_t n, struct arb_extent limits, uint8_t *marks),
           (xs, ys, n, limits, marks))

ARB_BODY void arb_interpolate_body(double from, double to, int32_t first, double step, double *out, int32_t n) {
    for (int32_t i = 0; i < n; i++) out[i] = from + (to - from) * (((double)(first + i) + 0.5) * step);
}
ARB_KERNEL(void, arb_interpolate, (double from, double to, int32_t first, double step, double *out, int32_t n),
           (from, to, first, step, out, n))

ARB_BODY void arb_from_centre_body(const double *places, double origin, float *out, size_t n) {
    for (size_t i = 0; i < n; i++) out[i] = (float)(places[i] - 0.5 - origin);
}
ARB_KERNEL(void, arb_from_centre, (const double *places, double origin, float *out, size_t n),
           (places, origin, out, n))
