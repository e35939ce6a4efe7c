// Unpacks the samples of TIFF files that do not fill whole bytes.
#pragma once

#include <stddef.h>
#include <stdint.h>

/// Unpacks `count` samples of 9 to 15 bits, which are stored with the highest bit first.
/// The 16 bytes after the last sample must be readable.
void arb_unpack_samples(const uint8_t *packed, unsigned bits, uint16_t *samples, size_t count);
