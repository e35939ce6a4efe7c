// How much of each pixel lies in a polygon, and what the pixels of a field come to.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// What a field's valid pixels come to; weights are shares of pixels.
struct arb_field_sums {
    double weight;
    double mean;
    /// Sum of the weighted squared deviations from the mean.
    double deviations;
    float minimum;
    float maximum;
};

/// Shares of the pixels of a window that rings enclose.
///
/// @param x, y       corners in pixels, y downwards; a ring's first corner is its last one, too
/// @param ends       for each ring the place behind its last corner
/// @param left, top  where the window begins
/// @param shares     columns × rows, and a column more that is 0
/// @return whether any share is not 0
int arb_field_shares(const double *x, const double *y, const uint32_t *ends, size_t rings, double left, double top,
                     size_t columns, size_t rows, double least_share, double *shares);

/// Adds the pixels of a window to a field: those with a value as elements, all by reason.
///
/// @param shares    columns + 1 in a row
/// @param stride    of values and reasons
/// @param elements  room for columns × rows more
/// @param reasons   sums of shares for the reasons 0 to 5
/// @return how many elements were added
size_t arb_field_gather(const double *shares, size_t columns, size_t rows, const float *values, const uint8_t *reason,
                        size_t stride, uint64_t *elements, double *reasons);

/// Sorts elements by about their values, as arb_field_pack wants them.
void arb_field_sort(uint64_t *elements, uint64_t *scratch, size_t count);

/// Sums of elements in any order.
void arb_field_sum(const uint64_t *elements, size_t count, struct arb_field_sums *out);

/// Writes sorted elements as bytes. Where values lie close together, one entry stands for all in a thousandth of their
/// size or less.
///
/// @param out  room for 14 bytes an element
/// @return how many bytes were written
size_t arb_field_pack(uint64_t *elements, size_t count, uint8_t *out);

/// Reads what arb_field_pack wrote.
///
/// @param values, counts, weights  room for `length` / 2 entries: value, elements and their weight
/// @return how many entries there are; SIZE_MAX (−1 to Swift) when the bytes are damaged
size_t arb_field_unpack(const uint8_t *bytes, size_t length, float *values, uint32_t *counts, double *weights);

#ifdef __cplusplus
}
#endif
