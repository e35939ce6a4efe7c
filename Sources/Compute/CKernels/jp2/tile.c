// From a tile's bytes to its samples.
#include "tile.h"

#include <stdlib.h>

#include "flock.h"
#include "red_zones.h"
#include "system_calls.h"
#include "wavelet.h"

/// The loops for one kind of processor.
struct kernels {
    void (*decode)(struct arb_jp2_block *block, const struct arb_jp2_coded *coded);
    void (*join)(const struct arb_jp2_bands *level, int32_t *scratch);
    int has_flocks;
};

/// A code block with bytes, and where it lies.
struct placed {
    const struct band *band;
    const struct code_block *block;
};

/// What one tile needs besides its layout.
struct workshop {
    struct kernels kernels;
    struct arb_jp2_block *block;
    void *flock;
    struct placed *placed;  // all that are wanted
    uint8_t *joined;        // the bytes of one code block as they came
    uint8_t *plain;         // those of a flock without stuffing
    int32_t *numbers;       // of all bands
    int32_t *finer[2];      // the resolutions, in turn; behind the numbers
    int32_t *scratch;
};

/// Brings a code block's bytes to `plain`.
static struct arb_jp2_coded prepare(const struct workshop *shop, struct placed placed, uint8_t *plain) {
    const struct band *band = placed.band;
    const struct code_block *block = placed.block;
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
    return (struct arb_jp2_coded){
        .bytes = plain,
        .last = arb_jp2_unstuff(bytes, block->size, plain),
        .width = block->width,
        .height = block->height,
        .planes = block->planes,
        .passes = block->passes,
        .orientation = band->orientation,
        .step = band->step,
        .out = band->numbers + (size_t)block->y * stride + block->x,
        .stride = stride,
    };
}

/// Whether code blocks take less time together. A flock's time goes by its samples and passes, however few
/// blocks are in it, and a single block's by its bytes.
static int is_worth_flocking(const struct placed *placed, size_t count) {
    size_t bytes = 0, width = 0, height = 0, passes = 0;
    for (size_t i = 0; i < count; i++) {
        const struct code_block *block = placed[i].block;
        bytes += block->size;
        if (block->width > width) width = block->width;
        if (block->height > height) height = block->height;
        if (block->passes > passes) passes = block->passes;
    }
    return 8 * bytes > (width * height + 64) * passes;
}

/// Decodes up to FLOCK code blocks, together or one after the other.
static void decode_some(const struct workshop *shop, const struct placed *placed, size_t count,
                        int as_flock) {
    struct arb_jp2_coded coded[FLOCK];
    uint8_t *plain = shop->plain;
    for (size_t i = 0; i < count; plain += placed[i++].block->size + 24)
        coded[i] = prepare(shop, placed[i], plain);
    if (as_flock) return arb_jp2_flock_decode(shop->flock, coded, (int)count);
    for (size_t i = 0; i < count; i++) shop->kernels.decode(shop->block, coded + i);
}

/// Blocks that are alike make the best flock: by size, then by bytes, which tell in which planes their work
/// lies. Those with too many planes come last.
static int compare(const void *left, const void *right) {
    const struct code_block *a = ((const struct placed *)left)->block,
                            *b = ((const struct placed *)right)->block;
    if ((a->planes > FLOCK_PLANES) != (b->planes > FLOCK_PLANES)) return a->planes - b->planes;
    if (a->width * a->height != b->width * b->height) return b->width * b->height - a->width * a->height;
    return (a->size < b->size) - (a->size > b->size);
}

/// The number of the resolution that is wanted.
static int finest(const struct tile *tile) { return tile->header->levels - tile->header->left_out; }

/// Counts the code blocks that have bytes, and lists them where `placed` is not NULL.
static size_t list_blocks(const struct tile *tile, struct placed *placed) {
    size_t count = 0;
    for (int r = 0; r <= finest(tile); r++) {
        const struct resolution *res = tile->resolutions + r;
        for (uint32_t p = 0; p < res->precincts; p++) {
            for (int b = 0; b < res->bands; b++) {
                const struct field *field = res->precinct[p].fields + b;
                for (uint32_t i = 0; i < field->columns * field->rows; i++) {
                    if (field->blocks[i].passes == 0) continue;
                    if (placed != NULL) placed[count] = (struct placed){field->band, field->blocks + i};
                    count++;
                }
            }
        }
    }
    return count;
}

static void decode_blocks(const struct tile *tile, const struct workshop *shop) {
    const size_t all = list_blocks(tile, shop->placed);
    qsort(shop->placed, all, sizeof *shop->placed, compare);
    for (size_t done = 0, count; done < all; done += count) {
        const struct placed *next = shop->placed + done;
        for (count = 0; count < FLOCK && done + count < all && next[count].block->planes <= FLOCK_PLANES;)
            count++;
        const int as_flock = shop->kernels.has_flocks && is_worth_flocking(next, count);
        // A few large blocks may be all that keeps the small ones from a flock.
        if (!as_flock) count = 1;
        decode_some(shop, next, count, as_flock);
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

/// Sees to it that there are so many bytes.
static int reserve(struct arb_jp2_memory *memory, size_t bytes) {
    if (bytes <= memory->size) return 1;
    arb_jp2_release(memory);
    // The next tile may need a little more.
    bytes += bytes / 16;
    void *start = arb_allocate_large(bytes);
    if (start == NULL) return 0;
    *memory = (struct arb_jp2_memory){start, bytes};
    return 1;
}

void arb_jp2_release(struct arb_jp2_memory *memory) {
    free(memory->start);
    *memory = (struct arb_jp2_memory){NULL, 0};
}

/// `size`: the tile's bytes.
static int furnish(struct tile *tile, size_t size, struct workshop *shop, struct arb_jp2_memory *memory) {
    const struct resolution *wanted = tile->resolutions + finest(tile);
    size_t width = wanted->x1 - wanted->x0, height = wanted->y1 - wanted->y0;
    // The finest resolution goes straight to the samples.
    size_t all = width * height, quarter = (width / 2 + 1) * (height / 2 + 1);
    enum { BLOCK, FLOCKS, PLACED, JOINED, PLAIN, NUMBERS, SCRATCH, PARTS };
    const size_t sizes[PARTS] = {
        [BLOCK] = sizeof *shop->block,
        [FLOCKS] = arb_jp2_flock_space(),
        [PLACED] = list_blocks(tile, NULL) * sizeof *shop->placed,
        [JOINED] = tile->longest + 1,
        [PLAIN] = (size < FLOCK * tile->longest ? size : FLOCK * tile->longest) + FLOCK * 24,
        [NUMBERS] = (all + 2 * quarter) * 4,
        [SCRATCH] = arb_jp2_join_space(width) * 4,
    };
    size_t starts[PARTS + 1] = {0};
    for (int part = 0; part < PARTS; part++)
        starts[part + 1] = starts[part] + (sizes[part] + 63) / 64 * 64 + RED_ZONE;
    if (!reserve(memory, starts[PARTS])) return 0;
    uint8_t *start = memory->start;
    FORBID(start, memory->size);
    for (int part = 0; part < PARTS; part++) ALLOW(start + starts[part], sizes[part]);
    shop->block = (void *)(start + starts[BLOCK]), shop->flock = start + starts[FLOCKS];
    shop->placed = (void *)(start + starts[PLACED]);
    shop->joined = start + starts[JOINED], shop->plain = start + starts[PLAIN];
    shop->numbers = (void *)(start + starts[NUMBERS]), shop->scratch = (void *)(start + starts[SCRATCH]);
    memset(shop->block, 0, sizeof *shop->block);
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

static enum arb_jp2_result decode_tile(struct kernels kernels, const struct arb_jp2_header *header,
                                       uint32_t number, const uint8_t *bytes, size_t size, void *out,
                                       size_t stride, struct arb_jp2_memory *memory) {
    struct tile tile = {0};
    struct workshop shop = {.kernels = kernels};
    if (header->left_out > header->levels) return ARB_JP2_FOREIGN;
    enum arb_jp2_result result = tile_lay_out(&tile, header, number);
    if (result == ARB_JP2_DONE) result = tile_read_packets(&tile, number, bytes, size);
    if (result == ARB_JP2_DONE && !furnish(&tile, size, &shop, memory)) result = ARB_JP2_MEMORY;
    if (result == ARB_JP2_DONE) {
        decode_blocks(&tile, &shop);
        join_resolutions(&tile, &shop, out, stride);
    }
    arena_free(&tile.arena);
    return result;
}

#define DECODE_TILE(SUFFIX, HAS_FLOCKS)                                                                 \
    enum arb_jp2_result arb_jp2_decode_tile##SUFFIX(const struct arb_jp2_header *header, uint32_t tile, \
                                                    const uint8_t *bytes, size_t size, void *out,       \
                                                    size_t stride, struct arb_jp2_memory *memory) {     \
        struct kernels kernels = {arb_jp2_block_decode##SUFFIX, arb_jp2_join##SUFFIX, HAS_FLOCKS};      \
        return decode_tile(kernels, header, tile, bytes, size, out, stride, memory);                    \
    }

DECODE_TILE(, arb_has_avx2())
DECODE_TILE(_base, 0)
DECODE_TILE(_avx2, arb_has_avx2())
