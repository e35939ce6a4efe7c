// A decoder for deflate (RFC 1951) as noisy bands have it: literals and short matches in no order that a
// processor could guess (Reading.md, GeoTIFF).
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Bytes of the memory that `arb_inflate` works in.
size_t arb_inflate_space(void);

/// Decodes the deflate stream with which `size` bytes begin to exactly `count` bytes. Nothing outside the two
/// buffers and `space` is read or written. `space` is aligned to 64 bytes; what it holds does not matter.
///
/// Returns the bytes of the stream; 0 when it is left to others: it is damaged, holds another number of bytes
/// or is of a kind that takes long here, or the processor has no AVX2.
size_t arb_inflate(void *space, const uint8_t *bytes, size_t size, uint8_t *out, size_t count);

/// Continues the Adler-32 of a zlib stream, which begins as 1.
uint32_t arb_inflate_checksum(uint32_t checksum, const uint8_t *bytes, size_t count);

#ifdef __cplusplus
}
#endif
