// Planes out of the chunks of cubes.
#pragma once

#include <stdbool.h>
#include <stddef.h>

/// A rectangle of samples in a decoded chunk. Places and steps count samples, and steps may be negative.
struct arb_chunk_plane {
    const void *chunk;
    size_t sample_bytes;
    /// The samples of the whole chunk if its bytes are shuffled (all first bytes, then all second ones), else 0.
    size_t shuffled;
    bool is_big_endian;
    ptrdiff_t first, column_step, row_step;
    size_t columns, rows;
};

/// Copies the rectangle into rows of little-endian samples, which lie `stride` samples apart.
void arb_gather_plane(struct arb_chunk_plane plane, void *target, size_t stride);
