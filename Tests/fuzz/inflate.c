// libFuzzer target: any bytes as a deflate stream. Besides what the sanitizers see, whatever `arb_inflate` takes
// must come out as from zlib.
#include "inflate.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>

enum { MOST_BYTES = 1 << 18 };

/// What zlib makes of a stream: all of it, or the bytes before the damage.
struct expected {
    uint8_t bytes[MOST_BYTES];
    size_t count, used;
    int is_whole;
    /// zlib refuses codes with unused or surplus symbols, which ours and RFC 1951 allow.
    int has_odd_codes;
};

static void ask_zlib(const uint8_t *bytes, size_t size, struct expected *expected) {
    z_stream stream = {.next_in = (uint8_t *)bytes,
                       .avail_in = (uInt)size,
                       .next_out = expected->bytes,
                       .avail_out = MOST_BYTES};
    if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) abort();
    expected->is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END;
    expected->count = stream.total_out, expected->used = stream.total_in;
    expected->has_odd_codes = stream.msg && (strstr(stream.msg, " set") || strstr(stream.msg, "too many"));
    inflateEnd(&stream);
}

static void check(const uint8_t *bytes, size_t size, size_t count, const struct expected *expected) {
    void *space;
    if (posix_memalign(&space, 64, arb_inflate_space()) != 0) abort();
    memset(space, (int)size, arb_inflate_space());
    uint8_t *out = malloc(count);
    size_t used = arb_inflate(space, bytes, size, out, count);
    if (used != 0 && !expected->has_odd_codes) {
        if (!expected->is_whole || count != expected->count || used != expected->used) abort();
        if (memcmp(out, expected->bytes, count) != 0) abort();
    }
    free(out), free(space);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static struct expected expected;
    ask_zlib(bytes, size, &expected);
    if (expected.count + 300 >= MOST_BYTES) return -1;
    // A file says how many bytes a block has, and may be wrong either way.
    check(bytes, size, expected.count, &expected);
    check(bytes, size, size % 2 ? expected.count + size % 300 : expected.count * (size % 16) / 16, &expected);
    return 0;
}
