// A tile of JPEG 2000: its resolutions, bands, precincts and code blocks (ITU-T T.800, annex B).
#pragma once
#include "../include/jpeg2000.h"

/// Memory that is freed as a whole.
struct arena {
    struct arena_piece *pieces;
    size_t left;  // in the first piece
};

/// `size` zeroed bytes, or NULL.
void *arena_take(struct arena *arena, size_t size);
void arena_free(struct arena *arena);

/// Tells numbers of code blocks by halving (B.10.2).
struct tag_node {
    struct tag_node *parent;
    uint16_t least;
    uint8_t known;
};

/// Coded bytes of one packet.
struct piece {
    const uint8_t *bytes;
    size_t size;
    struct piece *next;
};

struct code_block {
    uint32_t x, y;  // within its band
    uint8_t width, height;
    uint8_t planes, length_bits;
    uint16_t passes;
    size_t size;
    struct piece *first, *last;
};

struct band {
    uint32_t x0, y0, x1, y1;
    int orientation;  // 0: LL, 1: HL, 2: LH, 3: HH
    int planes;
    float step;  // 0: whole numbers
    int32_t *numbers;
};

/// What a precinct has in one band.
struct field {
    struct band *band;
    uint32_t columns, rows;
    struct code_block *blocks;
    struct tag_node *included, *empty;
};

struct precinct {
    struct field fields[3];
    uint64_t x, y;  // where its turn comes, in pixels
    uint32_t layer;  // the next
};

struct resolution {
    uint32_t x0, y0, x1, y1;
    int bands;
    struct band band[3];
    uint32_t precincts;
    struct precinct *precinct;
};

struct tile {
    const struct arb_jp2_header *header;
    struct arena arena;
    uint32_t x0, y0, x1, y1;
    struct resolution resolutions[33];
    size_t longest;  // the most bytes that one code block has
};

/// Lays out a tile; its bands have no numbers yet.
enum arb_jp2_result tile_lay_out(struct tile *tile, const struct arb_jp2_header *header, uint32_t number);

/// Reads all packets of the tile: which bytes belong to which code block.
enum arb_jp2_result tile_read_packets(struct tile *tile, uint32_t number, const uint8_t *bytes, size_t size);
