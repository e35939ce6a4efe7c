#include "chunks.h"

#include <stdint.h>
#include <string.h>

#include "dispatch.h"

// Each caller has constants for `size` and most steps, so the compiler makes vector code of the loops.
ARB_BODY void copy_row(const uint8_t *restrict from, ptrdiff_t step, ptrdiff_t byte_step, uint8_t *restrict to,
                       ptrdiff_t count, ptrdiff_t size) {
#define COPY(TYPE)                                                                                   \
    for (ptrdiff_t i = 0; i < count; i++) {                                                          \
        TYPE value = 0;                                                                              \
        for (ptrdiff_t b = 0; b < size; b++) value |= (TYPE)from[i * step + b * byte_step] << 8 * b; \
        ((TYPE *)to)[i] = value;                                                                     \
    }
    switch (size) {
    case 1: COPY(uint8_t) break;
    case 2: COPY(uint16_t) break;
    case 4: COPY(uint32_t) break;
    default: COPY(uint64_t)
    }
}

ARB_BODY void gather(struct arb_chunk_plane p, uint8_t *to, size_t stride, ptrdiff_t size) {
    ptrdiff_t unit = p.shuffled ? 1 : size, apart = p.shuffled ? (ptrdiff_t)p.shuffled : 1;
    ptrdiff_t step = p.column_step * unit, byte_step = p.is_big_endian ? -apart : apart, count = p.columns;
    const uint8_t *first = (const uint8_t *)p.chunk + p.first * unit + (p.is_big_endian ? (size - 1) * apart : 0);
    for (ptrdiff_t row = 0; row < (ptrdiff_t)p.rows; row++, to += stride * size) {
        const uint8_t *from = first + row * p.row_step * unit;
        if (step == size && byte_step == 1) memcpy(to, from, count * size);
        else if (step == size && byte_step == -1) copy_row(from, size, -1, to, count, size);
        else if (step == 1) copy_row(from, 1, byte_step, to, count, size);
        else if (byte_step == 1) copy_row(from, step, 1, to, count, size);
        else copy_row(from, step, byte_step, to, count, size);
    }
}

ARB_BODY void arb_gather_plane_body(struct arb_chunk_plane plane, void *target, size_t stride) {
    switch (plane.sample_bytes) {
    case 1: gather(plane, target, stride, 1); break;
    case 2: gather(plane, target, stride, 2); break;
    case 4: gather(plane, target, stride, 4); break;
    default: gather(plane, target, stride, 8);
    }
}
ARB_KERNEL(void, arb_gather_plane, (struct arb_chunk_plane plane, void *target, size_t stride), (plane, target, stride))
