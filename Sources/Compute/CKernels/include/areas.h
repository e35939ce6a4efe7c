// Resamples by the area that each source sample shares with an output pixel.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// A window of a source raster, row by row, with NaN for nodata.
struct arb_area_source {
    const float *samples;
    int64_t left, top, width, height;
    /// The number of columns in 360 degrees of longitude, or infinity for a projected raster.
    double period;
    /// A sample stands for its number plus this offset, and so does a sum.
    double offset;
};

/// Output pixels, with their corners in the pixel coordinates of the source.
struct arb_area_target {
    float *values;
    /// A row of corners has `stride` + 1 entries.
    const double *xs, *ys;
    size_t width, height, stride;
};

/// Gives each pixel the sum of the samples, each weighted by its fraction inside the pixel.
void arb_area_sum(struct arb_area_source source, struct arb_area_target target);

/// Gives each pixel the value that covers most of it. In a tie, the value that first reaches that area in row
/// order wins, as in GDAL. Returns false if there is no memory.
bool arb_area_mode(struct arb_area_source source, struct arb_area_target target);

/// Returns whether any sample is NaN.
bool arb_area_has_gap(const float *samples, size_t count);

/// Replaces each NaN by the sample of another tile.
void arb_area_fill_gaps(float *samples, const float *others, size_t count);
