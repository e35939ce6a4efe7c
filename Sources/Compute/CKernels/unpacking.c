#include "unpacking.h"

#include <string.h>

#include "dispatch.h"

/// Returns at least 57 bits from a position on, with the first as the highest.
ARB_BODY uint64_t bits_at(const uint8_t *packed, size_t position) {
    uint64_t word;
    memcpy(&word, packed + position / 8, sizeof word);
    return __builtin_bswap64(word) << position % 8;
}

ARB_BODY void unpack(const uint8_t *packed, size_t bits, uint16_t *samples, size_t count) {
    const uint64_t mask = (1U << bits) - 1;
    size_t done = 0;
    // Four samples begin at a whole or a half byte, so one word holds them.
    for (; done + 4 <= count; done += 4) {
        const uint64_t word = bits_at(packed, done * bits);
        for (size_t i = 0; i < 4; i++) {
            samples[done + i] = (uint16_t)(word >> (64 - bits * (i + 1)) & mask);
        }
    }
    for (; done < count; done++) {
        samples[done] = (uint16_t)(bits_at(packed, done * bits) >> (64 - bits));
    }
}

void arb_unpack_samples(const uint8_t *packed, unsigned bits, uint16_t *samples, size_t count) {
    // Sentinel-2 has 15 bits, and constant shifts are faster.
    if (bits == 15) {
        unpack(packed, 15, samples, count);
    } else {
        unpack(packed, bits, samples, count);
    }
}
