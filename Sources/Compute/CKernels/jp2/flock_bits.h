// The arithmetic decoder of `bits.h` for 32 strings of bits at once.
//
// States and decisions are bytes, one for each string. The registers have 16 bits, so each is two vectors.
#pragma once
#include <immintrin.h>

#include "flock.h"

#define FLOCK_BODY ARB_AVX2 ARB_BODY

/// A byte of each code block. As a condition: -1 or 0.
typedef int8_t octets __attribute__((vector_size(FLOCK)));
typedef uint16_t halves __attribute__((vector_size(FLOCK)));

FLOCK_BODY int any(octets condition) { return _mm256_movemask_epi8((__m256i)condition) != 0; }

/// By the highest bit of `condition`.
FLOCK_BODY octets either(octets condition, octets yes, octets no) {
    return (octets)_mm256_blendv_epi8((__m256i)no, (__m256i)yes, (__m256i)condition);
}

FLOCK_BODY octets least(octets a, octets b) { return (octets)_mm256_min_epu8((__m256i)a, (__m256i)b); }

/// The entry of the lowest four bits; 0 for a negative number. The table stands in both halves of its vector.
FLOCK_BODY octets pick(octets table, octets number) {
    return (octets)_mm256_shuffle_epi8((__m256i)table, (__m256i)number);
}
#define TABLE(...) ((octets){__VA_ARGS__, __VA_ARGS__})

FLOCK_BODY octets upper_nibbles(octets x) { return (octets)((halves)x >> 4) & 15; }

/// Bytes 0-7 and 16-23 go to half 0, the others to half 1.
FLOCK_BODY halves widened(octets low, octets high, int half) {
    return (halves)(half ? _mm256_unpackhi_epi8((__m256i)low, (__m256i)high)
                         : _mm256_unpacklo_epi8((__m256i)low, (__m256i)high));
}

FLOCK_BODY octets narrowed(const halves *both) {
    return (octets)_mm256_packs_epi16((__m256i)both[0], (__m256i)both[1]);
}

enum {
    /// Bits that a step shifts by, at most; `flock_refill` does the rare rest.
    MOST_SHIFT = 7,
    /// `used` turns negative when the next step may need more than 32 bits.
    UNUSED = 127 - 32 + MOST_SHIFT,
};

/// A state is a row of table C.2, with the likely symbol in its highest bit.
struct flock_mq {
    halves interval[2], code[2];
    halves next[2], after[2];  // the 32 bits that follow `code`
    octets used;               // UNUSED, and how many of them have moved on since they were read
    octets states[CONTEXTS];
    /// What each row has, in three parts of 16. A part holds where it differs from the one before.
    octets estimate_low[3], estimate_high[3], likely_change[3], unlikely_change[3];
    const uint8_t *bytes[FLOCK], *last[FLOCK];
    size_t places[FLOCK];  // the bit at which `next` was read
};

FLOCK_BODY uint64_t flock_bits(const struct flock_mq *m, int lane, size_t place) {
    const uint8_t *byte = m->bytes[lane] + place / 8;
    return mq_word(byte < m->last[lane] ? byte : m->last[lane]) << place % 8;
}

/// Brings all intervals to their full size, and reads 32 bits of each string.
ARB_AVX2 __attribute__((noinline)) static void flock_refill(struct flock_mq *m) {
    uint16_t *intervals = (uint16_t *)m->interval, *codes = (uint16_t *)m->code;
    uint16_t *next = (uint16_t *)m->next, *after = (uint16_t *)m->after;
    const uint8_t *used = (const uint8_t *)&m->used;
#pragma clang loop unroll(full)
    for (int lane = 0; lane < FLOCK; lane++) {
        const int own = (lane & 7) + (lane & 8) * 2 + (lane & 16) / 2;
        size_t place = m->places[lane] + used[lane] - UNUSED;
        uint64_t bits = flock_bits(m, lane, place);
        if (__builtin_expect(intervals[own] < 0x8000, 0)) {
            const int shift = __builtin_clz(intervals[own]) - 16;
            intervals[own] = (uint16_t)(intervals[own] << shift);
            codes[own] = (uint16_t)(codes[own] << shift | bits >> (64 - shift));
            place += (size_t)shift, bits <<= shift;
        }
        m->places[lane] = place;
        next[own] = (uint16_t)(bits >> 48), after[own] = (uint16_t)(bits >> 32);
    }
    m->used = (octets){0} + UNUSED;
}

/// Enters what a row of the table has; rows come in their order.
FLOCK_BODY void flock_enter(octets *parts, int row, uint32_t value) {
    for (int part = 0; part < row / 16; part++) value ^= (uint8_t)parts[part][row % 16];
    parts[row / 16][row % 16] = parts[row / 16][row % 16 + 16] = (int8_t)value;
}

/// Lanes beyond `count` read the first string, for nobody.
FLOCK_BODY void flock_begin(struct flock_mq *m, const struct arb_jp2_coded *coded, int count) {
    memset(m, 0, sizeof *m);
    for (uint32_t row = 0; row < 47; row++) {
        const mq_state state = arb_jp2_states[2 * row];
        const uint32_t likely = state >> 8 & 0xFF, unlikely = state >> 16 & 0xFF;
        flock_enter(m->estimate_low, row, state >> 48 & 0xFF);
        flock_enter(m->estimate_high, row, state >> 56);
        flock_enter(m->likely_change, row, row ^ likely / 2);
        flock_enter(m->unlikely_change, row, (row ^ unlikely / 2) | unlikely % 2 << 7);
    }
    m->states[0] += 4, m->states[CONTEXT_RUN] += 3, m->states[CONTEXT_UNIFORM] += 46;
    for (int lane = 0; lane < FLOCK; lane++)
        m->bytes[lane] = coded[lane < count ? lane : 0].bytes,
        m->last[lane] = coded[lane < count ? lane : 0].last;
    // The smallest interval takes in the first 15 bits.
    m->interval[0] += 1, m->interval[1] += 1, m->used += UNUSED;
    flock_refill(m);
}

FLOCK_BODY octets of_row(const octets *parts, octets row) {
    return pick(parts[0], row) ^ pick(parts[1], row - 16) ^ pick(parts[2], row - 32);
}

/// Shifts left by multiplying: AVX2 has no shift of 16 bits that differs between lanes.
FLOCK_BODY halves shifted(halves x, halves following, halves factor) {
    return x * factor | (halves)_mm256_mulhi_epu16((__m256i)following, (__m256i)factor);
}

/// Decodes a symbol for each of `members`, and returns where it is 1. The others get an estimate of 0, which
/// changes nothing. `change`: the bits in which the state's next differs from it.
FLOCK_BODY octets flock_step(struct flock_mq *m, octets state, octets members, octets *change) {
    const octets row = (state & 63) | ~members;
    const octets low = of_row(m->estimate_low, row), high = of_row(m->estimate_high, row);
    halves is_unlikely[2], tops[2];
    for (int half = 0; half < 2; half++) {
        const halves estimate = widened(low, high, half), rest = m->interval[half] - estimate;
        const halves is_upper = (halves)(m->code[half] >= estimate);
        is_unlikely[half] = is_upper ^ (halves)(rest >= estimate);
        m->code[half] -= estimate & is_upper;
        m->interval[half] = (halves)either((octets)is_upper, (octets)rest, (octets)estimate);
        tops[half] = m->interval[half] >> 8;
    }
    const octets unlikely = narrowed(is_unlikely);
    const octets top = (octets)_mm256_packus_epi16((__m256i)tops[0], (__m256i)tops[1]);
    *change = either(unlikely, of_row(m->unlikely_change, row), of_row(m->likely_change, row) & (top >= 0));
    const octets shift =
        least(pick(TABLE(7, 3, 2, 2, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0), upper_nibbles(top)),
              pick(TABLE(7, 7, 6, 6, 5, 5, 5, 5, 4, 4, 4, 4, 4, 4, 4, 4), top));
    const octets factors = pick(TABLE(1, 2, 4, 8, 16, 32, 64, -128, 0, 0, 0, 0, 0, 0, 0, 0), shift);
    for (int half = 0; half < 2; half++) {
        const halves factor = widened(factors, (octets){0}, half);
        m->interval[half] *= factor;
        m->code[half] = shifted(m->code[half], m->next[half], factor);
        m->next[half] = shifted(m->next[half], m->after[half], factor);
        m->after[half] *= factor;
    }
    m->used = (octets)_mm256_add_epi8((__m256i)m->used, (__m256i)shift);
    if (__builtin_expect(any(m->used | (top == 0)), 0)) flock_refill(m);
    return ((state < 0) ^ unlikely) & members;
}

/// As `flock_step`, in one context.
FLOCK_BODY octets flock_decode(struct flock_mq *m, int context, octets members) {
    octets change, ones = flock_step(m, m->states[context], members, &change);
    m->states[context] ^= change;
    return ones;
}

/// As `flock_step`, each member in the context `first` + its `choice`, which is below `count`.
FLOCK_BODY octets flock_decode_among(struct flock_mq *m, int first, int count, octets choice,
                                     octets members) {
    octets *states = m->states + first, state = {0}, change;
#pragma clang loop unroll(full)
    for (int8_t i = 0; i < count; i++) state |= states[i] & (choice == i);
    const octets ones = flock_step(m, state, members, &change);
#pragma clang loop unroll(full)
    for (int8_t i = 0; i < count; i++) states[i] ^= change & (choice == i);
    return ones;
}
