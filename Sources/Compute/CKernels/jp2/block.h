// Code blocks of JPEG 2000: from bytes to the coefficients of up to 64 x 64 samples.
#pragma once
#include "bits.h"

enum { BLOCK_SIDE = 64, STRIPES = BLOCK_SIDE / 4, GROUPS = BLOCK_SIDE / 8 };

/// A code block holds stripes of four rows. A word tells one thing about the samples of eight columns of a
/// stripe. It has six bits for each column: those in the middle are its four samples, the outer ones leave
/// room for the rows above and below. The first and the last six bits leave room for the columns beside.
struct arb_jp2_block {
    mq_state states[CONTEXTS];
    uint8_t zero[3][512];  // contexts by the neighbours' significance: for LL and LH, HL, HH
    uint8_t sign[256];     // context and expected sign
    uint64_t significant[STRIPES + 2][GROUPS + 2];  // within an empty edge, as the next
    uint64_t negative[STRIPES + 2][GROUPS + 2];
    uint64_t visited[STRIPES][GROUPS];
    uint64_t refined[STRIPES][GROUPS];
    uint64_t planes[31][STRIPES][GROUPS];
};

/// What a packet's header tells of a code block, and where its coefficients go.
struct arb_jp2_coded {
    const uint8_t *bytes, *last;  // as `arb_jp2_unstuff` leaves them
    int width, height, planes, passes;
    int orientation;  // 0: LL, 1: HL, 2: LH, 3: HH
    float step;       // 0: whole numbers
    int32_t *out;     // or float
    size_t stride;
};

/// Writes a row of a code block from its coefficients in halves.
ARB_BODY void write_row(const struct arb_jp2_coded *coded, int y, const int32_t *restrict halves) {
    int32_t *restrict out = coded->out + (size_t)y * coded->stride;
    const float step = coded->step * 0.5f;
    for (int x = 0, width = coded->width; x < width; x++) {
        const float value = (float)halves[x] * step;
        if (coded->step == 0) out[x] = halves[x] / 2;
        else memcpy(out + x, &value, 4);
    }
}

/// Fills in the tables of contexts, once for each `arb_jp2_block`.
void arb_jp2_block_begin(struct arb_jp2_block *block);

/// Copies `size` coded bytes without stuffing and appends 16 bytes of ones; `out` holds size + 24. Returns
/// where the ones begin.
uint8_t *arb_jp2_unstuff(const uint8_t *bytes, size_t size, uint8_t *out);

/// Decodes one code block.
void arb_jp2_block_decode(struct arb_jp2_block *block, const struct arb_jp2_coded *coded);
void arb_jp2_block_decode_avx2(struct arb_jp2_block *block, const struct arb_jp2_coded *coded);
void arb_jp2_block_decode_base(struct arb_jp2_block *block, const struct arb_jp2_coded *coded);
