// The inverse wavelets of JPEG 2000.
#pragma once
#include <stddef.h>
#include <stdint.h>

/// Four bands that make the next finer resolution, which spans x0 ..< x1, y0 ..< y1. Numbers are int32 for
/// 5/3 and float, by their bits, for 9/7.
struct arb_jp2_bands {
    const int32_t *bands[4];  // LL, HL, LH, HH
    size_t strides[4];
    uint32_t x0, y0, x1, y1;
    int reversible;
    int bits;          // of the samples, when `samples` are wanted; 0: numbers
    int32_t *numbers;  // rows x stride
    void *samples;     // bytes, above 8 bits uint16
    size_t stride;
};

/// How many int32 `arb_jp2_join` needs as scratch space for rows of `width`.
size_t arb_jp2_join_space(size_t width);

/// Joins the bands. `scratch` is for its own use.
void arb_jp2_join(const struct arb_jp2_bands *level, int32_t *scratch);
void arb_jp2_join_avx2(const struct arb_jp2_bands *level, int32_t *scratch);
void arb_jp2_join_base(const struct arb_jp2_bands *level, int32_t *scratch);

/// The samples of a tile without wavelet: those of the first band.
void arb_jp2_copy(const struct arb_jp2_bands *level);
