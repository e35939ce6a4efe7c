// The packets of a tile (ITU-T T.800, annex B): which bytes belong to which code block.
#include <string.h>

#include "reading.h"
#include "tile.h"

/// Bytes of the tile's parts one after the other. Packets do not cross from one part to the next.
struct source {
    const uint8_t *at, *end;  // of this part
    const uint8_t *next, *last;
    uint32_t tile;
};

/// Goes on to the next part that holds packets.
static enum arb_jp2_result next_part(struct source *source) {
    while (source->at == source->end) {
        struct arb_jp2_part part;
        size_t left = (size_t)(source->last - source->next);
        if (arb_jp2_read_part(source->next, left, &part) != ARB_JP2_DONE || part.tile != source->tile) {
            return ARB_JP2_DAMAGED;
        }
        if (part.length > left) return ARB_JP2_DAMAGED;
        const uint8_t *at = source->next + 12;
        source->next = source->end = part.length == 0 ? source->last : source->next + part.length;
        for (;;) {
            if (source->end - at < 2) return ARB_JP2_DAMAGED;
            uint32_t marker = read16(at);
            at += 2;
            if (marker == 0xFF93) break;
            // Lengths of packets and comments may stand here; all else changes how to decode.
            if (marker != 0xFF58 && marker != 0xFF64) return ARB_JP2_FOREIGN;
            if (source->end - at < 2 || read16(at) < 2 || (size_t)(source->end - at) < read16(at))
                return ARB_JP2_DAMAGED;
            at += read16(at);
        }
        source->at = at;
    }
    return ARB_JP2_DONE;
}

/// The bits of a packet's header; a byte after 0xFF has seven.
struct bits {
    const uint8_t *at, *end;
    uint32_t byte;
    int left, failed;
};

static uint32_t bit(struct bits *bits) {
    if (bits->left == 0) {
        bits->left = bits->byte == 0xFF ? 7 : 8;
        if (bits->at == bits->end) {
            bits->failed = 1;
            bits->byte = 0;
        } else {
            bits->byte = *bits->at++;
        }
    }
    return bits->byte >> --bits->left & 1;
}

static uint32_t number(struct bits *bits, int count) {
    uint32_t value = 0;
    while (count-- > 0) value = value << 1 | bit(bits);
    return value;
}

/// Whether a node's number is below `bound`, which then is `least`.
static int tag_below(struct bits *bits, struct tag_node *node, uint32_t bound) {
    if (node->parent != NULL) {
        tag_below(bits, node->parent, bound);
        if (node->least < node->parent->least) node->least = node->parent->least;
    }
    while (!node->known && node->least < bound) {
        if (bit(bits)) {
            node->known = 1;
        } else {
            node->least++;
        }
    }
    return node->known && node->least < bound;
}

static uint32_t read_passes(struct bits *bits) {
    if (!bit(bits)) return 1;
    if (!bit(bits)) return 2;
    uint32_t more = number(bits, 2);
    if (more < 3) return 3 + more;
    more = number(bits, 5);
    return more < 31 ? 6 + more : 37 + number(bits, 7);
}

/// What a packet says of one code block. Its bytes follow the header: until then `last` has none.
static enum arb_jp2_result read_block(struct tile *tile, struct bits *bits, struct field *field, uint32_t i,
                                      uint32_t layer) {
    struct code_block *block = field->blocks + i;
    if (block->passes > 0) {
        if (!bit(bits)) return ARB_JP2_DONE;
    } else {
        if (!tag_below(bits, field->included + i, layer + 1)) return ARB_JP2_DONE;
        uint32_t empty = 0;
        while (!tag_below(bits, field->empty + i, empty + 1)) {
            if (++empty > 74 || bits->failed) return ARB_JP2_DAMAGED;
        }
        if ((int)empty >= field->band->planes) return ARB_JP2_DAMAGED;
        block->planes = (uint8_t)(field->band->planes - (int)empty);
        if (block->planes > 30) return ARB_JP2_FOREIGN;
    }
    uint32_t passes = read_passes(bits);
    while (bit(bits)) {
        if (++block->length_bits > 31) return ARB_JP2_DAMAGED;
    }
    int length_bits = block->length_bits + 31 - __builtin_clz(passes);
    if (length_bits > 31 || block->passes + passes > 3u * block->planes - 2) return ARB_JP2_DAMAGED;
    block->passes = (uint16_t)(block->passes + passes);
    struct piece *piece = arena_take(&tile->arena, sizeof *piece);
    if (piece == NULL) return ARB_JP2_MEMORY;
    piece->size = number(bits, length_bits);
    if (block->first == NULL) {
        block->first = piece;
    } else {
        block->last->next = piece;
    }
    block->last = piece;
    return ARB_JP2_DONE;
}

static enum arb_jp2_result read_bodies(struct tile *tile, struct source *source, struct precinct *precinct,
                                       int bands) {
    for (int b = 0; b < bands; b++) {
        struct field *field = precinct->fields + b;
        for (uint32_t i = 0; i < field->columns * field->rows; i++) {
            struct code_block *block = field->blocks + i;
            struct piece *piece = block->last;
            if (piece == NULL || piece->bytes != NULL) continue;
            if (piece->size > (size_t)(source->end - source->at)) return ARB_JP2_DAMAGED;
            piece->bytes = source->at;
            source->at += piece->size;
            block->size += piece->size;
            if (block->size > tile->longest) tile->longest = block->size;
        }
    }
    return ARB_JP2_DONE;
}

/// Reads the next packet, which is the next layer of this precinct.
static enum arb_jp2_result read_packet(struct tile *tile, struct source *source, struct precinct *precinct,
                                       int bands) {
    enum arb_jp2_result result = next_part(source);
    if (result != ARB_JP2_DONE) return result;
    uint32_t layer = precinct->layer++;
    if (tile->header->start_marks && source->end - source->at >= 6 && read16(source->at) == 0xFF91)
        source->at += 6;
    struct bits bits = {source->at, source->end, 0, 0, 0};
    if (bit(&bits)) {
        for (int b = 0; b < bands; b++) {
            struct field *field = precinct->fields + b;
            for (uint32_t i = 0; i < field->columns * field->rows; i++) {
                result = read_block(tile, &bits, field, i, layer);
                if (result != ARB_JP2_DONE) return result;
            }
        }
    }
    // After a last byte 0xFF one more follows, for its stuffing bit.
    if (bits.byte == 0xFF) bits.left = 0, bit(&bits);
    if (bits.failed) return ARB_JP2_DAMAGED;
    source->at = bits.at;
    if (tile->header->end_marks && source->end - source->at >= 2 && read16(source->at) == 0xFF92)
        source->at += 2;
    return read_bodies(tile, source, precinct, bands);
}

/// Packets by place: all layers of the precinct whose corner comes first, the coarsest resolution before
/// others.
static enum arb_jp2_result read_by_place(struct tile *tile, struct source *source) {
    uint32_t done[33] = {0};
    for (;;) {
        struct precinct *next = NULL;
        int at = 0;
        for (int r = 0; r <= tile->header->levels; r++) {
            struct resolution *res = tile->resolutions + r;
            if (done[r] == res->precincts) continue;
            struct precinct *here = res->precinct + done[r];
            if (next == NULL || here->y < next->y || (here->y == next->y && here->x < next->x))
                next = here, at = r;
        }
        if (next == NULL) return ARB_JP2_DONE;
        done[at]++;
        for (uint32_t layer = 0; layer < tile->header->layers; layer++) {
            enum arb_jp2_result result = read_packet(tile, source, next, tile->resolutions[at].bands);
            if (result != ARB_JP2_DONE) return result;
        }
    }
}

/// One layer of a resolution, or all layers of one precinct after the other.
static enum arb_jp2_result read_resolution(struct tile *tile, struct source *source, int r, uint32_t layers) {
    struct resolution *res = tile->resolutions + r;
    for (uint32_t i = 0; i < res->precincts; i++) {
        for (uint32_t layer = 0; layer < layers; layer++) {
            enum arb_jp2_result result = read_packet(tile, source, res->precinct + i, res->bands);
            if (result != ARB_JP2_DONE) return result;
        }
    }
    return ARB_JP2_DONE;
}

enum arb_jp2_result tile_read_packets(struct tile *tile, uint32_t number, const uint8_t *bytes, size_t size) {
    const uint32_t layers = tile->header->layers;
    const int levels = tile->header->levels;
    struct source source = {bytes, bytes, bytes, bytes + size, number};
    enum arb_jp2_result result = ARB_JP2_DONE;
    switch (tile->header->progression) {
    case 0:
        for (uint32_t layer = 0; layer < layers; layer++) {
            for (int r = 0; r <= levels && result == ARB_JP2_DONE; r++)
                result = read_resolution(tile, &source, r, 1);
        }
        return result;
    case 1:
        for (int r = 0; r <= levels; r++) {
            for (uint32_t layer = 0; layer < layers && result == ARB_JP2_DONE; layer++) {
                result = read_resolution(tile, &source, r, 1);
            }
        }
        return result;
    case 2:
        for (int r = 0; r <= levels && result == ARB_JP2_DONE; r++)
            result = read_resolution(tile, &source, r, layers);
        return result;
    default: return read_by_place(tile, &source);
    }
}
