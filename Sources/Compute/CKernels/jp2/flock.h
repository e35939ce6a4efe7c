// Up to 32 code blocks of JPEG 2000 at once, each in a byte of AVX2's vectors (Reading.md, JPEG 2000).
#pragma once
#include "block.h"

enum { FLOCK = 32, FLOCK_PLANES = 15 };

/// Bytes of the memory that a flock is decoded in.
size_t arb_jp2_flock_space(void);

/// Decodes `count` (1 to FLOCK) code blocks of up to FLOCK_PLANES planes, to the coefficients that
/// `arb_jp2_block_decode` gives. Needs AVX2. `space` is aligned to 32 bytes; what it holds does not matter.
void arb_jp2_flock_decode(void *space, const struct arb_jp2_coded *coded, int count);
