// The inverse wavelets 5/3 and 9/7 (ITU-T T.800, annex F) by lifting.
//
// Rows run through a ring: a row is joined from its two halves, lifted with its neighbours as soon as those
// are there, and leaves finished. So each number is read from memory once and written once.
#include "wavelet.h"

#include <string.h>

#include "../dispatch.h"

enum { RING = 8, MARGIN = 16 };

size_t arb_jp2_join_space(size_t width) { return (RING + 2) * (width + 2 * MARGIN); }

ARB_BODY float as_float(int32_t bits) {
    float value;
    memcpy(&value, &bits, 4);
    return value;
}

ARB_BODY int32_t as_bits(float value) {
    int32_t bits;
    memcpy(&bits, &value, 4);
    return bits;
}

/// A sum that wraps: damaged files hold anything.
ARB_BODY int32_t plus(int32_t a, int32_t b) { return (int32_t)((uint32_t)a + (uint32_t)b); }

/// One step of lifting: `row` by its neighbours on both sides. Steps 0, 2 are for the lower half, 1, 3 for
/// the upper.
ARB_BODY void lift(int reversible, int step, int32_t *row, const int32_t *a, const int32_t *b, size_t count) {
    static const float factors[4] = {0.443506852f, 0.882911075f, -0.052980118f, -1.586134342f};
    if (!reversible) {
        float factor = factors[step];
        for (size_t i = 0; i < count; i++) {
            row[i] = as_bits(as_float(row[i]) - factor * (as_float(a[i]) + as_float(b[i])));
        }
    } else if (step == 0) {
        for (size_t i = 0; i < count; i++) row[i] = plus(row[i], -(plus(plus(a[i], b[i]), 2) >> 2));
    } else {
        for (size_t i = 0; i < count; i++) row[i] = plus(row[i], plus(a[i], b[i]) >> 1);
    }
}

ARB_BODY void copy(int reversible, float factor, const int32_t *from, int32_t *to, size_t count) {
    if (reversible) {
        memcpy(to, from, count * 4);
    } else {
        for (size_t i = 0; i < count; i++) to[i] = as_bits(as_float(from[i]) * factor);
    }
}

static const float low_factor = 1.230174105f, high_factor = 1.625732422f;

/// Joins one row from its halves. `odd`: it begins with a number of the upper half.
ARB_BODY void join_row(int reversible, int odd, const int32_t *lower, const int32_t *upper, size_t width,
                       int32_t *out, int32_t *scratch) {
    size_t lows = (width + !odd) / 2, highs = width - lows;
    if (width == 1) {
        out[0] = odd ? *upper : *lower;
        if (odd && reversible) out[0] /= 2;
        return;
    }
    // high[i] stands behind low[i], high[-1] before low[0].
    int32_t *low = scratch + MARGIN / 2, *high = low + width / 2 + MARGIN;
    copy(reversible, low_factor, lower, low, lows);
    copy(reversible, high_factor, upper, high - odd, highs);
    ptrdiff_t last = (ptrdiff_t)highs - odd;  // the first place behind the upper half
    for (int step = 0; step < (reversible ? 2 : 4); step += 2) {
        if (!odd) high[-1] = high[0];
        if (last < (ptrdiff_t)lows) high[last] = high[last - 1];
        lift(reversible, step, low, high - 1, high, lows);
        low[-1] = low[0];
        low[lows] = low[lows - 1];
        lift(reversible, step + 1, high - odd, low - odd, low - odd + 1, highs);
    }
    if (odd) *out++ = high[-1];
    size_t pairs = (width - (size_t)odd) / 2;
    for (size_t i = 0; i < pairs; i++) {
        out[2 * i] = low[i];
        out[2 * i + 1] = high[i];
    }
    if (lows > pairs) out[2 * pairs] = low[pairs];
}

/// A sample of `bits` bits.
ARB_BODY uint32_t sample(int reversible, int bits, int32_t value) {
    const int32_t middle = 1 << (bits - 1), most = 2 * middle - 1;
    if (!reversible) {
        // Adding 1.5 x 2^23 rounds to whole numbers.
        float number = as_float(value);
        number = number < -65536 ? -65536 : number > 65536 ? 65536 : number;
        value = as_bits(number + 12582912.0f) - 0x4B400000;
    }
    value = plus(value, middle);
    return (uint32_t)(value < 0 ? 0 : value > most ? most : value);
}

/// A finished row to where it is wanted.
ARB_BODY void emit(const struct arb_jp2_bands *level, int reversible, const int32_t *row, size_t y,
                   size_t width) {
    const int bits = level->bits;
    if (bits == 0) {
        memcpy(level->numbers + y * level->stride, row, width * 4);
    } else if (bits <= 8) {
        uint8_t *out = (uint8_t *)level->samples + y * level->stride;
        for (size_t x = 0; x < width; x++) out[x] = (uint8_t)sample(reversible, bits, row[x]);
    } else {
        uint16_t *out = (uint16_t *)level->samples + y * level->stride;
        for (size_t x = 0; x < width; x++) out[x] = (uint16_t)sample(reversible, bits, row[x]);
    }
}

ARB_BODY void join(const struct arb_jp2_bands *level, int32_t *scratch, int reversible) {
    const size_t width = level->x1 - level->x0;
    const ptrdiff_t height = (ptrdiff_t)level->y1 - level->y0;
    const int odd_x = level->x0 & 1, odd_y = level->y0 & 1, steps = reversible ? 2 : 4;
    if (width == 0) return;
    int32_t *rows[RING], *halves = scratch + RING * (width + 2 * MARGIN);
    for (int i = 0; i < RING; i++) rows[i] = scratch + (size_t)i * (width + 2 * MARGIN);
    for (ptrdiff_t y = 0; y <= height + steps; y++) {
        if (y < height) {
            int upper = (y + odd_y) & 1;
            size_t line = (size_t)y / 2;
            const int32_t *left = level->bands[2 * upper] + line * level->strides[2 * upper];
            const int32_t *right = level->bands[2 * upper + 1] + line * level->strides[2 * upper + 1];
            int32_t *row = rows[y % RING];
            join_row(reversible, odd_x, left, right, width, row, halves);
            if (!reversible && height > 1) copy(0, upper ? high_factor : low_factor, row, row, width);
            if (reversible && height == 1 && odd_y) {
                for (size_t x = 0; x < width; x++) row[x] /= 2;
            }
        }
        for (int step = 0; step < steps && height > 1; step++) {
            ptrdiff_t at = y - 1 - step;
            if (at < 0 || at >= height || ((at + odd_y) & 1) != (step & 1)) continue;
            const int32_t *above = rows[(at > 0 ? at - 1 : at + 1) % RING];
            const int32_t *below = rows[(at + 1 < height ? at + 1 : at - 1) % RING];
            lift(reversible, step, rows[at % RING], above, below, width);
        }
        if (y > steps) emit(level, reversible, rows[(y - steps - 1) % RING], (size_t)(y - steps - 1), width);
    }
}

ARB_BODY void arb_jp2_join_body(const struct arb_jp2_bands *level, int32_t *scratch) {
    if (level->reversible) {
        join(level, scratch, 1);
    } else {
        join(level, scratch, 0);
    }
}

ARB_KERNEL(void, arb_jp2_join, (const struct arb_jp2_bands *level, int32_t *scratch), (level, scratch))

void arb_jp2_copy(const struct arb_jp2_bands *level) {
    for (size_t y = 0; y < level->y1 - level->y0; y++) {
        emit(level, level->reversible, level->bands[0] + y * level->strides[0], y, level->x1 - level->x0);
    }
}
