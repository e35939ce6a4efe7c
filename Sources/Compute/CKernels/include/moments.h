// Measures a field without sorting its pixels, for tables that have no percentiles.
#pragma once
#include "fields.h"

/// The fractions of the pixels that a field covers. `columns` is a multiple of 8.
struct arb_field_weights {
    const float *weights;
    size_t columns, rows;
};

/// The moments of the valid pixels, and the weights of those that are masked or nodata.
struct arb_field_totals {
    struct arb_field_sums valid;
    double masked, nodata;
};

/// Values and reasons must be readable for all columns, but are arbitrary where the weight is 0.
struct arb_field_totals arb_field_moments(struct arb_field_weights field, const float *values, const uint8_t *reasons,
                                     size_t stride);
