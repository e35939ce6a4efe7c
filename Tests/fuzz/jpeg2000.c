// libFuzzer target: any bytes as a JPEG 2000 file, read in the order in which `Jpeg2000Tiles` reads one.
// Besides what the sanitizers see, the plain and the vector decoder must agree.
#include <stdlib.h>
#include <string.h>

#include "jpeg2000.h"
#include "kernels.h"

// Larger tiles have no other code, and would take the time of thousands of inputs.
enum { MOST_SAMPLES = 1 << 18, MOST_PARTS = 16 };

/// A copy that ends where the bytes do, so that a read past them is seen.
static uint8_t *copy_of(const uint8_t *bytes, size_t size) { return memcpy(malloc(size), bytes, size); }

static size_t side(uint32_t image, uint32_t tile, uint32_t number, int halvings) {
    size_t left = image - (size_t)number * tile;
    return (((left < tile ? left : tile) - 1) >> halvings) + 1;
}

static void decode(const struct arb_jp2_header *header, uint32_t tile, const uint8_t *bytes, size_t size) {
    uint32_t across = (header->width - 1) / header->tile_width + 1;
    uint32_t down = (header->height - 1) / header->tile_height + 1;
    size_t stride = ((header->tile_width - 1) >> header->left_out) + 1;
    size_t rows = tile / across < down ? side(header->height, header->tile_height, tile / across, header->left_out) : 1;
    size_t room = stride * rows * (header->bits > 8 ? 2 : 1);
    uint8_t *input = copy_of(bytes, size), *plain = calloc(1, room), *fast = calloc(1, room);
    struct arb_jp2_memory memory = {0};
    enum arb_jp2_result result = arb_jp2_decode_tile_base(header, tile, input, size, plain, stride, &memory);
    // The second finds the first one's leavings in the memory, as a node's next tile does.
    if (arb_jp2_decode_tile(header, tile, input, size, fast, stride, &memory) != result) abort();
    if (result == ARB_JP2_DONE && memcmp(plain, fast, room) != 0) abort();
    arb_jp2_release(&memory);
    free(input), free(plain), free(fast);
}

/// As `Jpeg2000Tiles.halvings`: tiles must not end within a sample.
static int most_halvings(const struct arb_jp2_header *header) {
    int most = header->levels;
    if (header->tile_width < header->width && __builtin_ctz(header->tile_width) < most)
        most = __builtin_ctz(header->tile_width);
    if (header->tile_height < header->height && __builtin_ctz(header->tile_height) < most)
        most = __builtin_ctz(header->tile_height);
    return most < 31 ? most : 31;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct arb_jp2_header header;
    if (arb_jp2_read_header(bytes, size, &header) != ARB_JP2_DONE) return 0;
    struct arb_jp2_part parts[MOST_PARTS];
    if (arb_jp2_read_lengths(bytes, &header, parts, MOST_PARTS) > MOST_PARTS) abort();
    if ((uint64_t)header.tile_width * header.tile_height > MOST_SAMPLES) return -1;
    // The last byte is of the mark that ends a file, which nobody reads: 0xD9 asks for all resolutions.
    header.left_out = (uint8_t)((bytes[size - 1] ^ 0xD9) % (most_halvings(&header) + 1));

    size_t start = header.first_part, at = start;
    uint32_t tile = 0;
    for (int count = 0; count < MOST_PARTS; count++) {
        struct arb_jp2_part part;
        if (arb_jp2_read_part(bytes + at, size - at, &part) != ARB_JP2_DONE) break;
        if (part.tile != tile && at > start) decode(&header, tile, bytes + start, at - start), start = at;
        tile = part.tile;
        at += part.length == 0 || part.length > size - at ? size - at : part.length;
    }
    if (at > start) decode(&header, tile, bytes + start, at - start);
    return 0;
}
