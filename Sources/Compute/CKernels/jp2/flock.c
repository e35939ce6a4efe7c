// The three passes of `block.c` for 32 code blocks at once.
//
// All blocks walk through the same plane, pass and sample. Where the sample belongs to the pass in any of
// them, a symbol is decoded for those, and the others wait.
#ifdef __x86_64__
#include "flock_bits.h"

/// What a sample tells its neighbours. In a sum of these, the lower four bits count the significant ones, and
/// the upper four add up their signs.
enum { PLUS = 0x11, MINUS = 0x01 - 0x10 };

/// How far a sample is; above 0, it became significant in the plane of that number less 1.
enum { UNTOUCHED = -2, BESIDE_SIGNIFICANT = -1, ABSENT = 0 };

enum { ROW = BLOCK_SIDE + 2 };

struct flock {
    struct flock_mq m;
    int width, height;       // the largest
    octets is_hl, is_hh;     // orientations
    octets signs[ROW][ROW];  // within an empty edge
    octets stages[BLOCK_SIDE][ROW];
    octets numbers[2][BLOCK_SIDE][ROW];  // lower and upper byte of the magnitude; the highest bit is the sign
};

size_t arb_jp2_flock_space(void) { return sizeof(struct flock); }

/// The sums of a sample's neighbours.
struct around {
    octets across, along, diagonal;
};

FLOCK_BODY struct around around(const struct flock *f, int y, int x) {
    const octets *above = f->signs[y] + x, *here = f->signs[y + 1] + x, *below = f->signs[y + 2] + x;
    return (struct around){here[0] + here[2], below[1] + above[1], above[0] + above[2] + below[0] + below[2]};
}

FLOCK_BODY octets is_alone(struct around near) { return (near.across | near.diagonal | near.along) == 0; }

/// Table D.1: one count chooses a range of contexts, and another one a context in it.
FLOCK_BODY octets decode_significance(struct flock *f, struct around near, octets members) {
    const octets first = either(f->is_hl, near.along, near.across), both = (near.across + near.along) & 15;
    const octets range = either(f->is_hh, near.diagonal + 11, first + first + first + both) & 15;
    const octets other = either(f->is_hh, both, near.diagonal & 15);
    const octets choice = pick(TABLE(0, 3, 4, 0, 5, 7, 7, 0, 8, 8, 8, 0, 3, 6, 8, 8), range) +
                          least(pick(TABLE(2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 2, 2, 1, 0, 0), range), other);
    return flock_decode_among(&f->m, 0, CONTEXT_SIGN, choice, members);
}

FLOCK_BODY void set_bit(struct flock *f, int y, int x, int plane, octets ones) {
    f->numbers[plane / 8][y][x] |= ones & (int8_t)(1 << plane % 8);
}

/// A sample becomes significant in `members`: its sign follows (table D.3).
FLOCK_BODY void decode_sign(struct flock *f, int y, int x, int plane, struct around near, octets members) {
    const octets sum =
        pick(TABLE(4, 7, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1), upper_nibbles(near.across)) +
        pick(TABLE(0, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1), upper_nibbles(near.along));
    const octets choice = pick(TABLE(4, 3, 2, 1, 0, 1, 2, 3, 4, 0, 0, 0, 0, 0, 0, 0), sum);
    const octets minus = flock_decode_among(&f->m, CONTEXT_SIGN, 5, choice, members) ^ ((sum < 4) & members);
    f->signs[y + 1][x + 1] |= (members & PLUS) ^ (minus & (PLUS ^ MINUS));
    f->stages[y][x] = either(members, (octets){0} + (int8_t)(plane + 1), f->stages[y][x]);
    f->numbers[1][y][x] |= minus & -128;
    set_bit(f, y, x, plane, members);
}

#define EACH_COLUMN(f, top, x)                   \
    for (int top = 0; top < f->height; top += 4) \
        for (int x = 0; x < f->width; x++)

/// Samples beside significant ones.
ARB_AVX2 static void significance_pass(struct flock *f, int plane, octets taking_part) {
    EACH_COLUMN (f, top, x) {
        for (int y = top; y < top + 4; y++) {
            const struct around near = around(f, y, x);
            const octets members = (f->stages[y][x] < ABSENT) & taking_part & ~is_alone(near);
            if (!any(members)) continue;
            f->stages[y][x] |= members & BESIDE_SIGNIFICANT;
            const octets ones = decode_significance(f, near, members);
            if (any(ones)) decode_sign(f, y, x, plane, near, ones);
        }
    }
}

/// One more bit of what was significant before this plane.
ARB_AVX2 static void refinement_pass(struct flock *f, int plane, octets taking_part) {
    EACH_COLUMN (f, top, x) {
        for (int y = top; y < top + 4; y++) {
            const octets stage = f->stages[y][x], members = (stage > (int8_t)(plane + 1)) & taking_part;
            if (!any(members)) continue;
            const octets choice =
                either(stage > (int8_t)(plane + 2), (octets){0} + 2, is_alone(around(f, y, x)) + 1);
            set_bit(f, y, x, plane, flock_decode_among(&f->m, CONTEXT_REFINE, 3, choice, members));
        }
    }
}

/// Of a column far from anything significant: the row of its first 1, or 4. Of others -1.
FLOCK_BODY octets decode_run(struct flock *f, int top, int x, octets untouched) {
    octets near = f->signs[top][x + 1] | f->signs[top + 5][x + 1];
    for (int y = top; y < top + 6; y++) near |= f->signs[y][x] | f->signs[y][x + 2];
    const octets members = untouched & (near == 0);
    if (!any(members)) return ~members;
    const octets ones = flock_decode(&f->m, CONTEXT_RUN, members);
    octets row = (members & ~ones & 4) | ~members;
    if (!any(ones)) return row;
#pragma clang loop unroll(disable)
    for (int8_t bit = 2; bit > 0; bit--) row |= flock_decode(&f->m, CONTEXT_UNIFORM, ones) & bit;
    return row;
}

/// All others. What once lay beside a significant sample belongs to each later pass of significance.
ARB_AVX2 static void cleanup_pass(struct flock *f, int plane, octets taking_part) {
    EACH_COLUMN (f, top, x) {
        octets some = {0}, all = taking_part;
        for (int y = top; y < top + 4; y++)
            some |= f->stages[y][x] == UNTOUCHED, all &= f->stages[y][x] == UNTOUCHED;
        if (!any(some &= taking_part)) continue;
        const octets first = decode_run(f, top, x, all);
        if (!any(some & (first < 4))) continue;
#pragma clang loop unroll(disable)
        for (int8_t row = 0; row < 4; row++) {
            const int y = top + row;
            const octets members = (f->stages[y][x] == UNTOUCHED) & taking_part & (first < row);
            const struct around near = around(f, y, x);
            octets ones = first == row;
            if (any(members)) ones |= decode_significance(f, near, members);
            if (any(ones)) decode_sign(f, y, x, plane, near, ones);
        }
    }
}

/// From 16 samples of all blocks to `rows`, which has one for each block.
FLOCK_BODY void transpose(const octets *samples, uint8_t rows[FLOCK][BLOCK_SIDE], int x) {
    octets now[16], next[16];
    memcpy(now, samples + x, sizeof now);
    for (int round = 0; round < 4; round++) {
        for (int i = 0; i < 16; i++) next[i] = (octets)widened(now[i / 2], now[i / 2 + 8], i % 2);
        memcpy(now, next, sizeof now);
    }
    for (int lane = 0; lane < FLOCK; lane++)
        memcpy(rows[lane] + x, (uint8_t *)(now + lane % 16) + lane / 16 * 16, 16);
}

/// Writes the coefficients. What was cut off counts as half of its range.
FLOCK_BODY void assemble(const struct flock *f, const struct arb_jp2_coded *coded, int count) {
    for (int y = 0; y < f->height; y++) {
        uint8_t bytes[2][FLOCK][BLOCK_SIDE];
        for (int x = 0; x < f->width; x += 16)
            for (int upper = 0; upper < 2; upper++) transpose(f->numbers[upper][y], bytes[upper], x);
        for (int lane = 0; lane < count; lane++) {
            const struct arb_jp2_coded *own = coded + lane;
            if (y >= own->height) continue;
            const int plane = own->planes - 1 - (own->passes + 1) / 3;
            // After a pass of significance, the samples of earlier planes lack a bit.
            const int32_t half = 1 << plane, coarse = own->passes % 3 == 2 ? 2 * half : INT32_MAX;
            int32_t row[BLOCK_SIDE];
            for (int x = 0; x < own->width; x++) {
                const int32_t size = bytes[0][lane][x] | (bytes[1][lane][x] & 127) << 8;
                const int32_t doubled = 2 * size + (size > 0 ? half : 0) + (size >= coarse ? half : 0);
                row[x] = bytes[1][lane][x] & 128 ? -doubled : doubled;
            }
            write_row(own, y, row);
        }
    }
}

FLOCK_BODY void begin(struct flock *f, const struct arb_jp2_coded *coded, int count) {
    octets widths = {0}, heights = {0};
    f->width = f->height = 0, f->is_hl = f->is_hh = (octets){0};
    for (int lane = 0; lane < count; lane++) {
        const struct arb_jp2_coded *own = coded + lane;
        widths[lane] = (int8_t)own->width, heights[lane] = (int8_t)own->height;
        if (own->width > f->width) f->width = own->width;
        if (own->height > f->height) f->height = own->height;
        f->is_hl[lane] = -(own->orientation == 1), f->is_hh[lane] = -(own->orientation == 3);
    }
    const int rows = (f->height + 3) / 4 * 4;
    for (int y = 0; y < rows + 2; y++) memset(f->signs[y], 0, (size_t)(f->width + 2) * FLOCK);
    for (int8_t y = 0; y < rows; y++) {
        for (int8_t x = 0; x < f->width; x++) {
            f->stages[y][x] = (heights > y) & (widths > x) & UNTOUCHED;
            f->numbers[0][y][x] = f->numbers[1][y][x] = (octets){0};
        }
    }
    flock_begin(&f->m, coded, count);
}

ARB_AVX2 void arb_jp2_flock_decode(void *space, const struct arb_jp2_coded *coded, int count) {
    struct flock *f = space;
    begin(f, coded, count);
    // Passes are numbered from the last one of the lowest plane upwards.
    octets first = {0}, beyond = {0};
    for (int lane = 0; lane < count; lane++) {
        first[lane] = (int8_t)(3 * (coded[lane].planes - 1));
        beyond[lane] = (int8_t)(first[lane] - coded[lane].passes);
    }
    for (int8_t pass = 3 * (FLOCK_PLANES - 1); pass >= 0; pass--) {
        const octets taking_part = (first >= pass) & (beyond < pass);
        if (!any(taking_part)) continue;
        if (pass % 3 == 2) significance_pass(f, pass / 3, taking_part);
        if (pass % 3 == 1) refinement_pass(f, pass / 3, taking_part);
        if (pass % 3 == 0) cleanup_pass(f, pass / 3, taking_part);
    }
    assemble(f, coded, count);
}
#else
#include "flock.h"

size_t arb_jp2_flock_space(void) { return 0; }

void arb_jp2_flock_decode(void *space, const struct arb_jp2_coded *coded, int count) { __builtin_trap(); }
#endif
