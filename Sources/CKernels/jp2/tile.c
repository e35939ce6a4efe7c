// From a tile's bytes to its samples.
#include "tile.h"

#include <stdlib.h>
#include <sys/mman.h>

#include "block.h"
#include "wavelet.h"

/// The loops for one kind of processor.
struct kernels {
    void (*decode)(struct arb_jp2_block *block, const struct arb_jp2_coded *coded);
    void (*join)(const struct arb_jp2_bands *level, int32_t *scratch);
};

/// What one tile needs besides its layout.
struct workshop {
    struct kernels kernels;
    struct arb_jp2_block *block;
    uint8_t *joined, *plain;  // the bytes of one code block, as they came and without stuffing
    int32_t *numbers;         // of all bands
    int32_t *finer[2];        // the resolutions, in turn; behind the numbers
    int32_t *scratch;
};

static void decode_block(const struct workshop *shop, const struct band *band,
                         const struct code_block *block) {
    const uint8_t *bytes = block->first->bytes;
    if (block->first->next != NULL) {
        uint8_t *at = shop->joined;
        for (const struct piece *piece = block->first; piece != NULL; piece = piece->next) {
            memcpy(at, piece->bytes, piece->size);
            at += piece->size;
        }
        bytes = shop->joined;
    }
    size_t stride = band->x1 - band->x0;
    struct arb_jp2_coded coded = {
        .bytes = shop->plain,
        .last = arb_jp2_unstuff(bytes, block->size, shop->plain),
        .width = block->width,
        .height = block->height,
        .planes = block->planes,
        .passes = block->passes,
        .orientation = band->orientation,
        .step = band->step,
        .out = band->numbers + (size_t)block->y * stride + block->x,
        .stride = stride,
    };
    shop->kernels.decode(shop->block, &coded);
}

/// The number of the resolution that is wanted.
static int finest(const struct tile *tile) { return tile->header->levels - tile->header->left_out; }

static void decode_blocks(const struct tile *tile, const struct workshop *shop) {
    for (int r = 0; r <= finest(tile); r++) {
        const struct resolution *res = tile->resolutions + r;
        for (uint32_t p = 0; p < res->precincts; p++) {
            for (int b = 0; b < res->bands; b++) {
                const struct field *field = res->precinct[p].fields + b;
                for (uint32_t i = 0; i < field->columns * field->rows; i++) {
                    if (field->blocks[i].passes > 0) decode_block(shop, field->band, field->blocks + i);
                }
            }
        }
    }
}

static size_t wide(const struct band *band) { return band->x1 - band->x0; }

static void join_resolutions(const struct tile *tile, const struct workshop *shop, void *out, size_t stride) {
    const struct band *coarse = tile->resolutions->band;
    const int most = finest(tile);
    struct arb_jp2_bands level = {
        .bands = {coarse->numbers},
        .strides = {wide(coarse)},
        .x0 = coarse->x0,
        .y0 = coarse->y0,
        .x1 = coarse->x1,
        .y1 = coarse->y1,
        .reversible = tile->header->reversible,
        .bits = tile->header->bits,
        .samples = out,
        .stride = stride,
    };
    if (most == 0) arb_jp2_copy(&level);
    for (int r = 1; r <= most; r++) {
        const struct resolution *res = tile->resolutions + r;
        int last = r == most;
        for (int b = 0; b < 3; b++) {
            level.bands[b + 1] = res->band[b].numbers;
            level.strides[b + 1] = wide(res->band + b);
        }
        level.x0 = res->x0, level.y0 = res->y0, level.x1 = res->x1, level.y1 = res->y1;
        level.bits = last ? tile->header->bits : 0;
        level.stride = last ? stride : res->x1 - res->x0;
        level.numbers = shop->finer[r & 1];
        shop->kernels.join(&level, shop->scratch);
        level.bands[0] = level.numbers;
        level.strides[0] = level.stride;
    }
}

/// Memory in pages of 2 MiB where it fills one and the system has them (madvise(2)). In small pages, a tile
/// costs a thousand page faults.
static void *allocate_large(size_t bytes) {
    enum { PAGE = 2 << 20 };
    if (bytes < PAGE) return malloc(bytes);
    void *memory;
    if (posix_memalign(&memory, PAGE, bytes) != 0) return NULL;
    (void)madvise(memory, bytes, MADV_HUGEPAGE);
    return memory;
}

static int furnish(struct tile *tile, struct workshop *shop) {
    const struct resolution *wanted = tile->resolutions + finest(tile);
    size_t width = wanted->x1 - wanted->x0, height = wanted->y1 - wanted->y0;
    shop->block = calloc(1, sizeof *shop->block);
    shop->joined = malloc(tile->longest + 1);
    shop->plain = malloc(tile->longest + 24);
    // The finest resolution goes straight to the samples.
    size_t all = width * height, quarter = (width / 2 + 1) * (height / 2 + 1);
    shop->numbers = allocate_large((all + 2 * quarter) * 4);
    shop->scratch = malloc(arb_jp2_join_space(width) * 4);
    if (shop->block == NULL || shop->joined == NULL || shop->plain == NULL || shop->numbers == NULL ||
        shop->scratch == NULL) {
        return 0;
    }
    memset(shop->numbers, 0, all * 4);
    for (int i = 0; i < 2; i++) shop->finer[i] = shop->numbers + all + i * quarter;
    arb_jp2_block_begin(shop->block);
    int32_t *numbers = shop->numbers;
    for (int r = 0; r <= finest(tile); r++) {
        for (int b = 0; b < tile->resolutions[r].bands; b++) {
            struct band *band = tile->resolutions[r].band + b;
            band->numbers = numbers;
            numbers += (size_t)(band->x1 - band->x0) * (band->y1 - band->y0);
        }
    }
    return 1;
}

static void dismiss(struct workshop *shop) {
    free(shop->block);
    free(shop->joined);
    free(shop->plain);
    free(shop->numbers);
    free(shop->scratch);
}

static enum arb_jp2_result decode_tile(struct kernels kernels, const struct arb_jp2_header *header,
                                       uint32_t number, const uint8_t *bytes, size_t size, void *out,
                                       size_t stride) {
    struct tile tile = {0};
    struct workshop shop = {.kernels = kernels};
    if (header->left_out > header->levels) return ARB_JP2_FOREIGN;
    enum arb_jp2_result result = tile_lay_out(&tile, header, number);
    if (result == ARB_JP2_DONE) result = tile_read_packets(&tile, number, bytes, size);
    if (result == ARB_JP2_DONE && !furnish(&tile, &shop)) result = ARB_JP2_MEMORY;
    if (result == ARB_JP2_DONE) {
        decode_blocks(&tile, &shop);
        join_resolutions(&tile, &shop, out, stride);
    }
    dismiss(&shop);
    arena_free(&tile.arena);
    return result;
}

#define DECODE_TILE(SUFFIX)                                                                                  \
    enum arb_jp2_result arb_jp2_decode_tile##SUFFIX(const struct arb_jp2_header *header, uint32_t tile,      \
                                                    const uint8_t *bytes, size_t size, void *out,            \
                                                    size_t stride) {                                         \
        struct kernels kernels = {arb_jp2_block_decode##SUFFIX, arb_jp2_join##SUFFIX};                       \
        return decode_tile(kernels, header, tile, bytes, size, out, stride);                                 \
    }

DECODE_TILE()
DECODE_TILE(_base)
DECODE_TILE(_avx2)
