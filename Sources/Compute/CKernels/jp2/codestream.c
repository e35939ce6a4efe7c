// The headers of a JPEG 2000 file: boxes (ITU-T T.800, annex I) and markers (annex A).
#include <string.h>

#include "../include/jpeg2000.h"
#include "reading.h"

enum {
    START = 0xFF4F,
    SIZE = 0xFF51,
    CODING = 0xFF52,
    TILE_LENGTHS = 0xFF55,
    PACKET_LENGTHS = 0xFF57,
    QUANTISER = 0xFF5C,
    REGISTRATION = 0xFF63,
    COMMENT = 0xFF64,
    PART = 0xFF90,
};

/// Finds the codestream among the boxes of a file.
static enum arb_jp2_result find_codestream(const uint8_t *bytes, size_t size, size_t *found) {
    *found = 0;
    if (size < 12) return ARB_JP2_SHORT;
    if (read16(bytes) == START) return ARB_JP2_DONE;
    if (memcmp(bytes, "\0\0\0\x0CjP  \r\n\x87\n", 12) != 0) return ARB_JP2_FOREIGN;
    size_t at = 0;
    while (size - at >= 16) {
        uint64_t length = read32(bytes + at);
        size_t head = 8;
        if (length == 1) {
            length = (uint64_t)read32(bytes + at + 8) << 32 | read32(bytes + at + 12);
            head = 16;
        }
        if (memcmp(bytes + at + 4, "jp2c", 4) == 0) {
            *found = at + head;
            return ARB_JP2_DONE;
        }
        if (length < head) return ARB_JP2_DAMAGED;
        if (length > size - at) return ARB_JP2_SHORT;
        if (memcmp(bytes + at + 4, "jp2h", 4) == 0) {
            // A palette turns samples into others.
            for (size_t i = at + head; i + 4 <= at + length; i++) {
                if (memcmp(bytes + i, "pclr", 4) == 0) return ARB_JP2_FOREIGN;
            }
        }
        at += length;
    }
    return ARB_JP2_SHORT;
}

static enum arb_jp2_result read_size(const uint8_t *b, size_t size, struct arb_jp2_header *h) {
    if (size < 36) return ARB_JP2_DAMAGED;
    h->width = read32(b + 2);
    h->height = read32(b + 6);
    h->tile_width = read32(b + 18);
    h->tile_height = read32(b + 22);
    if (read16(b + 34) != 1) return ARB_JP2_FOREIGN;
    if (size != 39 || h->width == 0 || h->height == 0 || h->tile_width == 0 || h->tile_height == 0) {
        return ARB_JP2_DAMAGED;
    }
    // Offsets of the image or of its tiles, signed samples, subsampling.
    for (int i = 10; i < 34; i += i == 14 ? 12 : 4) {
        if (read32(b + i) != 0) return ARB_JP2_FOREIGN;
    }
    if (b[36] > 15 || b[37] != 1 || b[38] != 1) return ARB_JP2_FOREIGN;
    h->bits = (uint8_t)(b[36] + 1);
    if (h->tile_width > h->width) h->tile_width = h->width;
    if (h->tile_height > h->height) h->tile_height = h->height;
    uint64_t across = (h->width - 1) / h->tile_width + 1, down = (h->height - 1) / h->tile_height + 1;
    if (across * down > 65535) return ARB_JP2_DAMAGED;
    return (uint64_t)h->tile_width * h->tile_height > 1u << 26 ? ARB_JP2_FOREIGN : ARB_JP2_DONE;
}

static enum arb_jp2_result read_coding(const uint8_t *b, size_t size, struct arb_jp2_header *h) {
    if (size < 10 || b[5] > 32) return ARB_JP2_DAMAGED;
    h->start_marks = b[0] >> 1 & 1;
    h->end_marks = b[0] >> 2 & 1;
    h->progression = b[1];
    h->layers = (uint16_t)read16(b + 2);
    h->levels = b[5];
    if (b[1] > 4 || h->layers == 0 || b[6] > 8 || b[7] > 8 || b[6] + b[7] > 8 || b[9] > 1)
        return ARB_JP2_DAMAGED;
    h->block_width = (uint8_t)(b[6] + 2);
    h->block_height = (uint8_t)(b[7] + 2);
    h->reversible = b[9];
    memset(h->precincts, 0xFF, sizeof h->precincts);
    // Blocks longer than 64 and passes with a code of their own.
    if (b[4] != 0 || b[8] != 0 || h->block_width > 6 || h->block_height > 6) return ARB_JP2_FOREIGN;
    if (!(b[0] & 1)) return ARB_JP2_DONE;
    if (size < 11u + h->levels) return ARB_JP2_DAMAGED;
    memcpy(h->precincts, b + 10, 1u + h->levels);
    for (int i = 0; i <= h->levels; i++) {
        if ((h->precincts[i] & 15) < 4 || h->precincts[i] >> 4 < 4) return ARB_JP2_FOREIGN;
    }
    return ARB_JP2_DONE;
}

static enum arb_jp2_result read_quantiser(const uint8_t *b, size_t size, struct arb_jp2_header *h) {
    if (size < 2) return ARB_JP2_DAMAGED;
    int bands = 3 * h->levels + 1, style = b[0] & 31;
    h->guard_bits = b[0] >> 5;
    if (style > 2 || (style == 0) != h->reversible) return ARB_JP2_DAMAGED;
    if (size < 1u + (style == 0 ? bands : style == 1 ? 2 : 2 * bands)) return ARB_JP2_DAMAGED;
    for (int i = 0; i < bands; i++) {
        if (style == 0) {
            h->exponents[i] = b[1 + i] >> 3;
            continue;
        }
        uint32_t value = read16(b + (style == 1 ? 1 : 1 + 2 * i));
        int exponent = (int)(value >> 11) - (style == 1 && i > 0 ? (i - 1) / 3 : 0);
        if (exponent < 0) return ARB_JP2_DAMAGED;
        h->exponents[i] = (uint8_t)exponent;
        h->mantissas[i] = value & 2047;
    }
    return ARB_JP2_DONE;
}

enum arb_jp2_result arb_jp2_read_header(const uint8_t *bytes, size_t size, struct arb_jp2_header *header) {
    memset(header, 0, sizeof *header);
    size_t at;
    enum arb_jp2_result result = find_codestream(bytes, size, &at);
    if (result != ARB_JP2_DONE) return result;
    const uint8_t *coding = NULL, *quantiser = NULL;
    size_t coding_size = 0, quantiser_size = 0;
    if (size - at < 2) return ARB_JP2_SHORT;
    if (read16(bytes + at) != START) return ARB_JP2_DAMAGED;
    header->codestream = at;
    for (at += 2;;) {
        if (size - at < 4) return ARB_JP2_SHORT;
        uint32_t marker = read16(bytes + at), length = read16(bytes + at + 2);
        if (marker == PART) break;
        if (length < 2) return ARB_JP2_DAMAGED;
        if (size - at < 2 + length) return ARB_JP2_SHORT;
        const uint8_t *body = bytes + at + 4;
        if ((marker == SIZE) != (header->width == 0)) return ARB_JP2_DAMAGED;
        switch (marker) {
        case SIZE:
            result = read_size(body, length - 2, header);
            if (result != ARB_JP2_DONE) return result;
            break;
        case CODING: coding = body, coding_size = length - 2; break;
        case QUANTISER: quantiser = body, quantiser_size = length - 2; break;
        case TILE_LENGTHS:
        case PACKET_LENGTHS:
        case REGISTRATION:
        case COMMENT: break;
        default: return ARB_JP2_FOREIGN;
        }
        at += 2 + length;
    }
    if (coding == NULL || quantiser == NULL) return ARB_JP2_DAMAGED;
    header->first_part = at;
    result = read_coding(coding, coding_size, header);
    return result == ARB_JP2_DONE ? read_quantiser(quantiser, quantiser_size, header) : result;
}

/// The entries of one marker.
static size_t read_entries(const uint8_t *b, size_t size, struct arb_jp2_part *parts, size_t count,
                           size_t room) {
    size_t tile_bytes = b[1] >> 4 & 3, length_bytes = b[1] & 0x40 ? 4 : 2, each = tile_bytes + length_bytes;
    if (tile_bytes == 3 || (size - 2) % each != 0 || (size - 2) / each > room - count) return 0;
    for (b += 2, size -= 2; size > 0; b += each, size -= each, count++) {
        parts[count].tile = tile_bytes == 0 ? (uint32_t)count : tile_bytes == 1 ? b[0] : read16(b);
        parts[count].length = length_bytes == 2 ? read16(b + tile_bytes) : read32(b + tile_bytes);
        parts[count].parts = 0;
    }
    return count;
}

size_t arb_jp2_read_lengths(const uint8_t *bytes, const struct arb_jp2_header *header,
                            struct arb_jp2_part *parts, size_t room) {
    size_t count = 0;
    uint32_t markers = 0;
    for (size_t at = header->codestream + 2; at < header->first_part; at += 2 + read16(bytes + at + 2)) {
        if (read16(bytes + at) != TILE_LENGTHS) continue;
        // They may come in any order; only the usual one is read.
        if (read16(bytes + at + 2) < 4 || bytes[at + 4] != markers++) return 0;
        size_t more = read_entries(bytes + at + 4, read16(bytes + at + 2) - 2, parts, count, room);
        if (more == 0) return 0;
        count = more;
    }
    return count;
}

enum arb_jp2_result arb_jp2_read_part(const uint8_t *bytes, size_t size, struct arb_jp2_part *part) {
    if (size < 12) return ARB_JP2_SHORT;
    if (read16(bytes) != PART || read16(bytes + 2) != 10) return ARB_JP2_DAMAGED;
    part->tile = read16(bytes + 4);
    part->length = read32(bytes + 6);
    part->parts = bytes[11];
    return part->length != 0 && part->length < 14 ? ARB_JP2_DAMAGED : ARB_JP2_DONE;
}
