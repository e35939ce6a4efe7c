// From a deflate stream to its bytes, without a jump on what a token is.
//
// Where a token begins is known only when the one before it is decoded, so one cursor leaves most of a
// processor idle. But a cursor that starts at any bit soon falls into step with the true tokens. So a round
// starts several, a little less apart than each is expected to get, and takes a cursor's tokens from the bit
// on at which the one before it ended. If none of its tokens begins there, the round ends: a guess costs time
// and never a byte.
#ifdef __x86_64__
#include <immintrin.h>

#include "codes.h"
#include "inflate.h"

enum {
    CURSORS = 8,
    STEPS = 512,         // tokens of a cursor in a round
    OVERLAP = 12,        // of these, how many the next cursor is meant to have, too
    ROOM = STEPS + 160,  // with those that it decodes alone, to reach the next one
    REACH = (CURSORS * STEPS + ROOM) * LONGEST_TOKEN / 8 + 1024,  // bytes that a header and a round may read
    LANES = 8,
    COPY = 16,                         // bytes that are copied for a token, at most
    POOL = 4 * (ROOM + LANES) + COPY,  // the output's last bytes hold literals until their own turn comes
};

struct space {
    struct codes codes;
    size_t places[CURSORS];  // the bit at which each cursor stands
    uint32_t tokens[CURSORS][ROOM + LANES];
    uint32_t distances[CURSORS][ROOM + LANES];             // the bits of each token from its distance on
    int32_t from[ROOM + 2 * LANES], to[ROOM + 2 * LANES];  // where in the output each token is copied
    int32_t starts[ROOM + 2 * LANES];                      // the same with its leading literal
    uint8_t is_slow[ROOM / LANES + 16];  // a bit for each token that one copy does not write
    uint8_t tail[2 * REACH];             // the stream's end, with zeros behind it
};

struct stream {
    const uint8_t *bytes;
    size_t size, place;  // in bytes, in bits
    size_t passed;       // bytes before `bytes`
    size_t stride;       // bits between two cursors
    size_t rounds;
    uint8_t *out;
    int32_t written, count;
    int is_dense;  // nearly all matches are short, and half of COPY is the faster copy
};

enum outcome { GOES_ON, ENDED, GIVEN_UP };

#pragma clang attribute push(ARB_AVX2, apply_to = function)

/// Sees to it that REACH bytes can be read. Returns 0 when the stream is used up.
ARB_BODY int can_read(struct stream *s, struct space *space) {
    const size_t done = s->place / 8;
    if (done >= s->size) return 0;
    if (s->size - done >= REACH || s->bytes == space->tail) return 1;
    s->size -= done, s->passed += done, s->place %= 8;
    memcpy(space->tail, s->bytes + done, s->size);
    memset(space->tail + s->size, 0, REACH);
    s->bytes = space->tail;
    return 1;
}

/// Enters the token with which `bits` begin, as the tables have it.
ARB_BODY uint32_t look_up(struct space *space, uint64_t bits, int cursor, size_t number) {
    uint32_t token = space->codes.first[bits & ((1 << FIRST_BITS) - 1)];
    bits >>= token & TOKEN_SIZE;
    space->distances[cursor][number] = (uint32_t)bits;
    token += space->codes.second[((uint32_t)bits & ((1 << SECOND_BITS) - 1)) | (token & TOKEN_LITERAL)];
    return space->tokens[cursor][number] = token;
}

/// Decodes the token at bit `place`, and returns where the next begins.
ARB_BODY size_t step(struct space *space, const uint8_t *bytes, size_t place, int cursor, size_t number) {
    const uint64_t bits = bits_at(bytes, place);
    if (look_up(space, bits, cursor, number) & TOKEN_RARE) {
        const uint64_t both = arb_inflate_rare_token(&space->codes, bits);
        space->tokens[cursor][number] = (uint32_t)both;
        space->distances[cursor][number] = (uint32_t)(both >> 32);
    }
    return place + (space->tokens[cursor][number] & TOKEN_SIZE);
}

RARELY static size_t two_rare_steps(struct space *space, const uint8_t *bytes, size_t place, int cursor,
                                    size_t number) {
    return step(space, bytes, step(space, bytes, place, cursor, number), cursor, number + 1);
}

/// Keeps the compiler from putting off what gives a value.
ARB_BODY uint64_t now(uint64_t value) {
    __asm__ volatile("" : "+r"(value) : : "memory");
    return value;
}

#define EACH_CURSOR _Pragma("clang loop unroll(full)") for (int c = 0; c < CURSORS; c++)

/// Lets all cursors decode STEPS tokens, and moves their places behind them. They take turns in small steps,
/// because a processor looks only some dozen waiting instructions ahead.
__attribute__((noinline)) static void race(struct space *space, const uint8_t *bytes) {
    size_t *places = space->places;
    uint64_t bits[CURSORS];
    for (size_t i = 0; i < STEPS; i += 2) {
        // Two tokens nearly always lie in the 57 bits of one load.
        EACH_CURSOR bits[c] = now(bits_at(bytes, places[c]));
        EACH_CURSOR bits[c] = now(bits[c] >> (look_up(space, bits[c], c, i) & TOKEN_SIZE));
        EACH_CURSOR {
            const uint32_t both = look_up(space, bits[c], c, i + 1) + space->tokens[c][i];
            // 58 bits or more carry into bit 6, two rare tokens into bit 8.
            const int is_rare = (both + 6) & (64 | TOKEN_RARE | 2 * TOKEN_RARE);
            places[c] = __builtin_expect(is_rare, 0) ? two_rare_steps(space, bytes, places[c], c, i)
                                                     : places[c] + (uint8_t)both;
        }
    }
}

typedef int32_t lanes __attribute__((ext_vector_type(LANES), aligned(4)));
typedef uint32_t words __attribute__((ext_vector_type(LANES), aligned(4)));

ARB_BODY lanes running_sums(lanes x) {
    x += (lanes)_mm256_slli_si256((__m256i)x, 4);
    x += (lanes)_mm256_slli_si256((__m256i)x, 8);
    return x + __builtin_shufflevector(x, (lanes)0, 8, 8, 8, 8, 3, 3, 3, 3);
}

/// Finds where `count` tokens are copied from and to, and where the last one ends. The literals of token i
/// are expected at `pool` + 4 x i + 2.
ARB_BODY void place_tokens(struct space *space, const uint32_t *tokens, const uint32_t *distances,
                           size_t count, int32_t written, int32_t pool, int32_t copy, int has_leads) {
    lanes end = written, own = pool + (lanes){2, 6, 10, 14, 18, 22, 26, 30};
    for (size_t i = 0; i <= count; i += LANES, own += 4 * LANES) {
        const words token = *(const words *)(tokens + i), extra = token >> 26 & (has_leads ? 15 : 63);
        const lanes is_literal = (lanes)(token << (31 - SECOND_BITS)) >> 31;
        const lanes is_pair = has_leads ? (lanes)(token * (0x80000000 / TOKEN_PAIR)) >> 31 : 0;
        const words literals = has_leads ? 1 : (token / TOKEN_PAIR & 1) + 1;
        const lanes length = (lanes)(is_literal ? literals : (is_pair ? token >> 30 : token >> 16 & 255) + 3);
        // A literal has any number there, and the processor shifts by any.
        const words upper = (words)_mm256_sllv_epi32((__m256i)(token >> 24 & 3), (__m256i)extra);
        const words above = (words)_mm256_sllv_epi32((__m256i)(lanes)-1, (__m256i)extra);
        const lanes distance =
            (lanes)(upper + (*(const words *)(distances + i) >> (token >> 11 & 15) & ~above)) + 1;
        const lanes sums = running_sums(length - is_pair), to = end + sums - length, from = to - distance;
        end += sums.s77777777;
        // Negative for a match that is long, overlaps itself or reaches before the output, and for a stop.
        const lanes is_slow =
            (copy - length) | (distance - length) | from | (lanes)(token * (0x80000000 / TOKEN_STOP));
        if (has_leads) *(lanes *)(space->starts + i) = to + is_pair;
        *(lanes *)(space->to + i) = to;
        *(lanes *)(space->from + i) = is_literal ? own - is_pair : from;
        space->is_slow[i / LANES] = (uint8_t)_mm256_movemask_ps((__m256)(is_slow & ~is_literal));
    }
}

/// The first token from `i` on that one copy does not write; `count` when there is none.
ARB_BODY size_t next_slow(const struct space *space, size_t i, size_t count) {
    for (; i < count; i += 56) {
        const uint64_t marks = bits_at(space->is_slow, i) << 8 >> 8;
        if (marks) return i + __builtin_ctzll(marks) < count ? i + __builtin_ctzll(marks) : count;
    }
    return count;
}

/// Writes token `i`. If it has no leading literal, the copy overwrites the first byte.
ARB_BODY void copy_quickly(uint8_t *out, const struct space *space, const uint32_t *tokens, size_t i, size_t bytes,
                           int has_leads) {
    if (has_leads) out[space->starts[i]] = (uint8_t)(tokens[i] >> 16);
    memmove(out + space->to[i], out + space->from[i], bytes);
}

/// Writes a token of any kind. Returns 0 when it reaches outside the output.
ARB_BODY int copy_slowly(const struct stream *s, uint32_t token, int32_t from, int32_t to, int32_t end) {
    if (end > s->count) return 0;
    if (token & TOKEN_LITERAL) {
        s->out[end - 1] = (uint8_t)(token >> 24);
        s->out[to] = (uint8_t)(token >> 16);
        return 1;
    }
    if (from < 0) return 0;
    if (token & TOKEN_PAIR) s->out[to++] = (uint8_t)(token >> 16);
    if (to - from == 1 && end - to > COPY) {
        memset(s->out + to, s->out[from], (size_t)(end - to));
        return 1;
    }
    // What it repeats is twice as long after each piece.
    for (int32_t piece; to < end; to += piece) {
        piece = to - from < end - to ? to - from : end - to;
        if (s->count - to >= COPY && piece <= COPY)
            memmove(s->out + to, s->out + from, COPY);
        else
            memcpy(s->out + to, s->out + from, (size_t)piece);
    }
    return 1;
}

/// Writes the bytes of `count` tokens, or of those before the block's end; then `place`, which is where they
/// begin, is moved behind that.
ARB_BODY enum outcome write_tokens(struct stream *s, struct space *space, const uint32_t *tokens,
                                   const uint32_t *distances, size_t count, int has_leads) {
    const int32_t pool = s->count - POOL, *from = space->from, *starts = has_leads ? space->starts : space->to;
    uint8_t *const out = s->out;
    place_tokens(space, tokens, distances, count, s->written, pool, s->is_dense ? COPY / 2 : COPY, has_leads);
    size_t quick = count;
    while (quick > 0 && starts[quick] + COPY > pool) quick--;
    if (quick > 0) memcpy(out + pool, tokens, 4 * quick);
    for (size_t i = 0;; i++) {
        const size_t slow = i < quick ? next_slow(space, i, quick) : i;
        if (s->is_dense) {
#pragma clang loop unroll_count(8)
            for (; i < slow; i++) copy_quickly(out, space, tokens, i, COPY / 2, has_leads);
        }
#pragma clang loop unroll_count(8)
        for (; i < slow; i++) copy_quickly(out, space, tokens, i, COPY, has_leads);
        s->written = starts[i];
        if (i == count) return GOES_ON;
        if (tokens[i] & TOKEN_STOP) {
            for (size_t k = 0; k <= i; k++) s->place += tokens[k] & TOKEN_SIZE;
            return tokens[i] & TOKEN_BROKEN ? GIVEN_UP : ENDED;
        }
        if (!copy_slowly(s, tokens[i], from[i], starts[i], starts[i + 1])) return GIVEN_UP;
    }
}

ARB_BODY enum outcome decode_round(struct stream *s, struct space *space) {
    size_t starts[CURSORS], *ends = space->places, first = 0;
    for (int cursor = 0; cursor < CURSORS; cursor++)
        starts[cursor] = ends[cursor] = s->place + cursor * s->stride;
    race(space, s->bytes);
    const size_t begin = s->place;
    size_t decoded = 0;
    for (int cursor = 0; cursor < CURSORS && first < STEPS; cursor++) {
        size_t count = STEPS, place = ends[cursor], next = STEPS;
        if (cursor + 1 < CURSORS) {
            // Whoever is behind goes on, until both stand at one bit.
            size_t other = starts[cursor + 1];
            for (next = 0; other != place && next < STEPS && count < ROOM;) {
                if (other < place)
                    other += space->tokens[cursor + 1][next++] & TOKEN_SIZE;
                else
                    place = step(space, s->bytes, place, cursor, count++);
            }
            if (other != place) next = STEPS;
        }
        const uint32_t *tokens = space->tokens[cursor] + first, *distances = space->distances[cursor] + first;
        // Each call is compiled for its constant.
        enum outcome outcome = space->codes.has_leads ? write_tokens(s, space, tokens, distances, count - first, 1)
                                                      : write_tokens(s, space, tokens, distances, count - first, 0);
        if (outcome != GOES_ON) return outcome;
        s->place = place, decoded += count - first, first = next;
    }
    s->stride = (s->place - begin) * (STEPS - OVERLAP) / decoded;
    return GOES_ON;
}

/// A block of type 0.
ARB_BODY enum outcome copy_stored(struct stream *s) {
    const size_t start = (s->place + 7) / 8 + 4;
    const uint32_t both = (uint32_t)bits_at(s->bytes, 8 * (start - 4)), length = both & 0xFFFF;
    if ((length ^ both >> 16) != 0xFFFF || start + length > s->size ||
        length > (uint32_t)(s->count - s->written))
        return GIVEN_UP;
    memcpy(s->out + s->written, s->bytes + start, length);
    s->written += length, s->place = 8 * (start + length);
    return ENDED;
}

/// Whether rounds get far enough. They do not in tiny blocks, or where all codes have one length.
ARB_BODY int pays(struct stream *s) {
    return s->rounds++ < 12 + (8 * s->passed + s->place) / (4 * CURSORS * STEPS);
}

ARB_BODY enum outcome decode_block(struct stream *s, struct space *space, uint32_t type) {
    if (type == 0) return copy_stored(s);
    if (type == 1)
        arb_inflate_fixed_codes(&space->codes);
    else if (type == 3 || !arb_inflate_read_codes(&space->codes, s->bytes, &s->place))
        return GIVEN_UP;
    enum outcome outcome = GOES_ON;
    while (outcome == GOES_ON) outcome = pays(s) && can_read(s, space) ? decode_round(s, space) : GIVEN_UP;
    return outcome;
}

static size_t decode_stream(void *space, const uint8_t *bytes, size_t size, uint8_t *out, size_t count) {
    struct stream s = {
        .bytes = bytes, .size = size, .stride = 12 * STEPS, .out = out, .count = (int32_t)count};
    s.is_dense = 2 * size > count;
    for (uint32_t head = 0; !(head & 1);) {
        if (!can_read(&s, space)) return 0;
        head = bits_at(s.bytes, s.place) & 7;
        s.place += 3;
        if (decode_block(&s, space, head >> 1) != ENDED) return 0;
    }
    const size_t used = (s.place + 7) / 8;
    return used <= s.size && s.written == s.count ? s.passed + used : 0;
}

#pragma clang attribute pop

size_t arb_inflate_space(void) { return sizeof(struct space); }

size_t arb_inflate(void *space, const uint8_t *bytes, size_t size, uint8_t *out, size_t count) {
    return arb_has_avx2() && count > 0 && count <= 1 << 30 ? decode_stream(space, bytes, size, out, count)
                                                           : 0;
}
#else
#include "inflate.h"

size_t arb_inflate_space(void) { return 64; }

size_t arb_inflate(void *space, const uint8_t *bytes, size_t size, uint8_t *out, size_t count) { return 0; }
#endif
