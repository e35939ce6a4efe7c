// Converts between physical values and the scaled integers of an output file.
#pragma once
#include <stddef.h>
#include <stdint.h>

/// A stored number from `low` to `high` stands for number * scale + offset.
struct arb_integers {
    double scale, offset;
    int32_t low, high, nodata;
    /// The size of a number, 1 or 2.
    int32_t bytes;
};

/// Replaces each value with the nearest one that can be stored, or with NaN if it is out of range.
void arb_round_to_integers(const float *values, float *out, size_t n, struct arb_integers type);

/// Stores up to 512 values as a row of 512 numbers with TIFF's predictor 2. The rest of the row is nodata.
void arb_encode_integers(const float *values, size_t n, void *row, struct arb_integers type);

/// Restores the 512 values of such a row.
void arb_decode_integers(const void *row, float *values, struct arb_integers type);
