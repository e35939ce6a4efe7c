// The arithmetic (MQ) decoder of JPEG 2000 (ITU-T T.800, annex C) without branches on what it decodes.
//
// Half of what a code block holds is close to noise, so a processor that guesses the next decision guesses
// wrong. Every decision is thus computed by selection. The stuffing bits after 0xFF bytes are taken out
// beforehand (`arb_jp2_unstuff`), which leaves a plain string of bits; 64 of them are at hand at a time.
#pragma once
#include <string.h>

#include "../dispatch.h"

/// A condition that the compiler should select by, not jump.
#if defined(__has_builtin) && __has_builtin(__builtin_unpredictable)
#define EITHER(CONDITION) __builtin_unpredictable(CONDITION)
#else
#define EITHER(CONDITION) (CONDITION)
#endif

enum { CONTEXTS = 19, CONTEXT_SIGN = 9, CONTEXT_REFINE = 14, CONTEXT_RUN = 17, CONTEXT_UNIFORM = 18 };

/// What a context knows: its estimate Qe in the upper 16 bits; below, bytes with its own number in
/// `arb_jp2_states`, the next after a likely and the next after an unlikely symbol. The number's lowest bit
/// is the likely symbol.
typedef uint64_t mq_state;
extern const mq_state arb_jp2_states[94];

/// Both registers are aligned to the upper end of 64 bits; `valid` counts the bits of `code` that are real.
struct mq {
    uint64_t interval, code;
    int valid;
    const uint8_t *next, *last;
};

ARB_BODY uint64_t mq_word(const uint8_t *bytes) {
    uint64_t word;
    memcpy(&word, bytes, 8);
    return __builtin_bswap64(word);
}

/// `last`: where eight bytes of ones begin, which follow every string.
ARB_BODY struct mq mq_begin(const uint8_t *bytes, const uint8_t *last) {
    struct mq m = {(uint64_t)1 << 63, mq_word(bytes) >> 1, 57, bytes + 7, last};
    if (m.next > last) m.next = last;
    return m;
}

ARB_BODY void mq_refill(struct mq *m) {
    m->code |= mq_word(m->next) >> m->valid;
    int bytes = (64 - m->valid) >> 3;
    m->valid += bytes * 8;
    m->next += bytes;
    if (m->next > m->last) m->next = m->last;
}

/// Decodes one symbol in a context. Both states that may follow are fetched before it is known which does.
ARB_BODY uint32_t mq_decode(struct mq *m, mq_state *context) {
    mq_state state = *context;
    mq_state likely = arb_jp2_states[state >> 8 & 0xFF], unlikely = arb_jp2_states[state >> 16 & 0xFF];
    uint64_t estimate = state & 0xFFFF000000000000u;
    uint64_t rest = m->interval - estimate, code = m->code - estimate;
    int low = m->code < estimate;
    int small = rest < estimate;
    uint64_t interval = EITHER(low) ? estimate : rest;
    m->code = EITHER(low) ? m->code : code;
    likely = EITHER((int64_t)interval < 0) ? state : likely;
    *context = EITHER(low != small) ? unlikely : likely;
    int shift = __builtin_clzll(interval);
    m->interval = interval << shift;
    m->code <<= shift;
    m->valid -= shift;
    if (__builtin_expect(m->valid < 16, 0)) mq_refill(m);
    return ((uint32_t)state & 1) ^ (uint32_t)(low ^ small);
}
