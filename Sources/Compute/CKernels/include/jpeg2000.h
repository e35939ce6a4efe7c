// A decoder for what Sentinel-2 uses of JPEG 2000 (ITU-T T.800): one component of up to 16 bits without sign,
// any tiles, code blocks of up to 64 x 64, the wavelets 5/3 and 9/7, any number of layers. Everything else is
// told apart and left to others. Samples come out as OpenJPEG 2.5 gives them. A damaged file gives an error
// or wrong samples, no more.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum arb_jp2_result {
    ARB_JP2_DONE,
    ARB_JP2_SHORT,  // more bytes are needed
    ARB_JP2_FOREIGN,  // valid perhaps, but not for this decoder
    ARB_JP2_DAMAGED,
    ARB_JP2_MEMORY,  // no memory
};

/// What stands before the first tile.
struct arb_jp2_header {
    uint32_t width, height, tile_width, tile_height;
    uint8_t bits;  // of a sample
    uint8_t levels;  // of the wavelet
    uint8_t reversible;  // 5/3, else 9/7
    uint8_t progression;  // order of packets
    uint8_t start_marks, end_marks;  // around packets' headers
    uint8_t block_width, block_height;  // of code blocks, as powers of two
    uint8_t guard_bits;
    uint8_t precincts[33];  // log2 of their sides for each resolution: width in the lower half
    uint8_t exponents[97];  // of the quantiser for each band
    uint16_t mantissas[97];
    uint16_t layers;
    uint64_t codestream;  // where it begins
    uint64_t first_part;  // where its first tile-part begins
    uint8_t left_out;  // last steps of the wavelet, for the caller to set: each halves columns and rows
};

/// A tile comes in one or more parts.
struct arb_jp2_part {
    uint32_t tile;
    uint32_t parts;  // of the tile, or 0 where this one does not tell
    uint64_t length;  // with its header; 0: up to the end
};

/// Reads the header of a file or bare codestream from its first `size` bytes.
enum arb_jp2_result arb_jp2_read_header(const uint8_t *bytes, size_t size, struct arb_jp2_header *header);

/// Reads how long all tile-parts are, where the header tells, into at most `room` of `parts`. Takes the bytes
/// of `arb_jp2_read_header`. Returns how many; 0: the header does not tell.
size_t arb_jp2_read_lengths(const uint8_t *bytes, const struct arb_jp2_header *header,
                            struct arb_jp2_part *parts, size_t room);

/// Reads the first 12 bytes of a tile-part. The next begins `length` bytes later.
enum arb_jp2_result arb_jp2_read_part(const uint8_t *bytes, size_t size, struct arb_jp2_part *part);

/// What tiles are decoded in, one after the other: fresh memory has to be cleared by the system first. It begins
/// as zeros and grows as needed.
struct arb_jp2_memory {
    void *start;
    size_t size;
};

void arb_jp2_release(struct arb_jp2_memory *memory);

/// Decodes a tile from its parts, which stand behind each other in `bytes`, to `out`: rows of `stride`
/// samples, as many rows and columns as the tile has within the image, halved as `left_out` says. A sample of
/// up to 8 bits takes one byte, others two.
#define ARB_DECLARE(NAME)                                                                                    \
    enum arb_jp2_result NAME(const struct arb_jp2_header *header, uint32_t tile, const uint8_t *bytes,       \
                             size_t size, void *out, size_t stride, struct arb_jp2_memory *memory)

ARB_DECLARE(arb_jp2_decode_tile);
ARB_DECLARE(arb_jp2_decode_tile_avx2);
ARB_DECLARE(arb_jp2_decode_tile_base);

#undef ARB_DECLARE

#ifdef __cplusplus
}
#endif
