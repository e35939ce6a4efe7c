// Where the parts of a tile lie.
#include <stdlib.h>
#include <string.h>

#include "red_zones.h"
#include "tile.h"

struct arena_piece {
    struct arena_piece *next;
    _Alignas(16) uint8_t bytes[];
};

void *arena_take(struct arena *arena, size_t size) {
    enum { PIECE = 1 << 18 };
    size = ((size + 15) & ~(size_t)15) + RED_ZONE;
    if (size > arena->left) {
        size_t room = size > PIECE ? size : PIECE;
        struct arena_piece *piece = calloc(1, sizeof *piece + room);
        if (piece == NULL) return NULL;
        piece->next = arena->pieces;
        arena->pieces = piece;
        arena->left = room;
    }
    arena->left -= size;
    FORBID(arena->pieces->bytes + arena->left + size - RED_ZONE, RED_ZONE);
    return arena->pieces->bytes + arena->left;
}

void arena_free(struct arena *arena) {
    while (arena->pieces != NULL) {
        struct arena_piece *next = arena->pieces->next;
        free(arena->pieces);
        arena->pieces = next;
    }
}

static uint32_t halved(uint64_t value, int times) {
    return (uint32_t)((value + ((uint64_t)1 << times) - 1) >> times);
}

static struct tag_node *tag_tree(struct arena *arena, uint32_t columns, uint32_t rows) {
    size_t count = 0;
    for (uint32_t c = columns, r = rows;; c = (c + 1) / 2, r = (r + 1) / 2) {
        count += (size_t)c * r;
        if (c * r <= 1) break;
    }
    struct tag_node *nodes = arena_take(arena, count * sizeof *nodes), *level = nodes;
    if (nodes == NULL) return NULL;
    for (uint32_t c = columns, r = rows; c * r > 1; c = (c + 1) / 2, r = (r + 1) / 2) {
        struct tag_node *above = level + (size_t)c * r;
        for (uint32_t i = 0; i < c * r; i++) level[i].parent = above + i / c / 2 * ((c + 1) / 2) + i % c / 2;
        level = above;
    }
    return nodes;
}

/// The code blocks of a band between `x0`, `y0` and `x1`, `y1`, in a grid that starts at 0.
static int lay_out_field(struct tile *tile, struct field *field, struct band *band, const uint64_t area[4],
                         int wide, int high) {
    uint32_t x0 = (uint32_t)(area[0] > band->x0 ? area[0] : band->x0),
             x1 = (uint32_t)(area[2] < band->x1 ? area[2] : band->x1);
    uint32_t y0 = (uint32_t)(area[1] > band->y0 ? area[1] : band->y0),
             y1 = (uint32_t)(area[3] < band->y1 ? area[3] : band->y1);
    field->band = band;
    if (x0 >= x1 || y0 >= y1) return 1;
    field->columns = ((x1 - 1) >> wide) - (x0 >> wide) + 1;
    field->rows = ((y1 - 1) >> high) - (y0 >> high) + 1;
    field->blocks = arena_take(&tile->arena, (size_t)field->columns * field->rows * sizeof *field->blocks);
    field->included = tag_tree(&tile->arena, field->columns, field->rows);
    field->empty = tag_tree(&tile->arena, field->columns, field->rows);
    if (field->blocks == NULL || field->included == NULL || field->empty == NULL) return 0;
    struct code_block *block = field->blocks;
    for (uint32_t row = y0 >> high; row <= (y1 - 1) >> high; row++) {
        uint32_t top = row << high > y0 ? row << high : y0,
                 bottom = (row + 1) << high < y1 ? (row + 1) << high : y1;
        for (uint32_t column = x0 >> wide; column <= (x1 - 1) >> wide; column++, block++) {
            uint32_t left = column << wide > x0 ? column << wide : x0;
            uint32_t right = (column + 1) << wide < x1 ? (column + 1) << wide : x1;
            block->x = left - band->x0;
            block->y = top - band->y0;
            block->width = (uint8_t)(right - left);
            block->height = (uint8_t)(bottom - top);
            block->length_bits = 3;
        }
    }
    return 1;
}

static int lay_out_precincts(struct tile *tile, int r) {
    const struct arb_jp2_header *header = tile->header;
    struct resolution *res = tile->resolutions + r;
    int wide = header->precincts[r] & 15, high = header->precincts[r] >> 4, coarser = header->levels - r;
    if (res->x0 == res->x1 || res->y0 == res->y1) return 1;
    uint32_t left = res->x0 >> wide, top = res->y0 >> high;
    uint32_t columns = ((res->x1 - 1) >> wide) - left + 1, rows = ((res->y1 - 1) >> high) - top + 1;
    res->precincts = columns * rows;
    res->precinct = arena_take(&tile->arena, (size_t)res->precincts * sizeof *res->precinct);
    if (res->precinct == NULL) return 0;
    int band_wide = wide - (r > 0), band_high = high - (r > 0);
    int block_wide = header->block_width < band_wide ? header->block_width : band_wide;
    int block_high = header->block_height < band_high ? header->block_height : band_high;
    for (uint32_t i = 0; i < res->precincts; i++) {
        struct precinct *precinct = res->precinct + i;
        uint64_t x = left + i % columns, y = top + i / columns;
        precinct->x = i % columns == 0 ? tile->x0 : x << (wide + coarser);
        precinct->y = i / columns == 0 ? tile->y0 : y << (high + coarser);
        uint64_t area[4] = {x << band_wide, y << band_high, (x + 1) << band_wide, (y + 1) << band_high};
        for (int b = 0; b < res->bands; b++) {
            if (!lay_out_field(tile, precinct->fields + b, res->band + b, area, block_wide, block_high))
                return 0;
        }
    }
    return 1;
}

static void lay_out_band(const struct tile *tile, struct band *band, int r, int orientation) {
    const struct arb_jp2_header *header = tile->header;
    int times = header->levels - r + (r > 0), number = r == 0 ? 0 : 3 * (r - 1) + orientation;
    uint64_t half = r == 0 ? 0 : (uint64_t)1 << (times - 1);
    uint64_t dx = orientation & 1 ? half : 0, dy = orientation & 2 ? half : 0;
    band->x0 = tile->x0 > dx ? halved(tile->x0 - dx, times) : 0;
    band->x1 = tile->x1 > dx ? halved(tile->x1 - dx, times) : 0;
    band->y0 = tile->y0 > dy ? halved(tile->y0 - dy, times) : 0;
    band->y1 = tile->y1 > dy ? halved(tile->y1 - dy, times) : 0;
    band->orientation = orientation;
    band->planes = header->guard_bits + header->exponents[number] - 1;
    if (header->reversible) return;
    band->step = 1 + (float)header->mantissas[number] / 2048;
    for (int i = header->exponents[number]; i < header->bits; i++) band->step *= 2;
    for (int i = header->bits; i < header->exponents[number]; i++) band->step /= 2;
}

enum arb_jp2_result tile_lay_out(struct tile *tile, const struct arb_jp2_header *header, uint32_t number) {
    uint32_t across = (header->width - 1) / header->tile_width + 1;
    uint32_t down = (header->height - 1) / header->tile_height + 1;
    if (number >= across * down) return ARB_JP2_DAMAGED;
    tile->header = header;
    tile->x0 = number % across * header->tile_width;
    tile->y0 = number / across * header->tile_height;
    tile->x1 = header->width - tile->x0 > header->tile_width ? tile->x0 + header->tile_width : header->width;
    tile->y1 =
        header->height - tile->y0 > header->tile_height ? tile->y0 + header->tile_height : header->height;
    for (int r = 0; r <= header->levels; r++) {
        struct resolution *res = tile->resolutions + r;
        int times = header->levels - r;
        res->x0 = halved(tile->x0, times);
        res->x1 = halved(tile->x1, times);
        res->y0 = halved(tile->y0, times);
        res->y1 = halved(tile->y1, times);
        res->bands = r == 0 ? 1 : 3;
        for (int b = 0; b < res->bands; b++) lay_out_band(tile, res->band + b, r, r == 0 ? 0 : b + 1);
        if (!lay_out_precincts(tile, r)) return ARB_JP2_MEMORY;
    }
    return ARB_JP2_DONE;
}
