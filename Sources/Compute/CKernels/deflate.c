// Deflate whose only matches are runs: what predictors and filters leave is noise between runs of one value,
// and a search for other matches costs three times as long and finds chance.
#include "deflate.h"

#ifdef __x86_64__
#include <immintrin.h>
#endif

#include "dispatch.h"

typedef uint8_t octets __attribute__((ext_vector_type(64)));
typedef _Bool lanes __attribute__((ext_vector_type(64)));

// Bit i: whether a[i] equals b[i], for 64 bytes.
ARB_BODY uint64_t equal64(const uint8_t *a, const uint8_t *b) {
    octets x, y;
    memcpy(&x, a, sizeof x);
    memcpy(&y, b, sizeof y);
    lanes same = __builtin_convertvector(x == y, lanes);
    uint64_t bits;
    memcpy(&bits, &same, sizeof bits);
    return bits;
}

// Four tables, so that equal neighbours do not wait for each other's sum.
typedef uint32_t histogram[4][256];

// Eight literals of each 8 x sampling into `seen`; what is left, all of it, into `frequencies`.
ARB_BODY void count_literals(const uint8_t *bytes, size_t count, size_t sampling, histogram seen,
                             uint32_t *frequencies) {
    size_t i = 0;
    for (; i + 8 * sampling <= count; i += 8 * sampling) {
        uint64_t eight;
        memcpy(&eight, bytes + i, sizeof eight);
        for (int k = 0; k < 8; k++) seen[k & 3][eight >> (8 * k) & 255]++;
    }
    for (; i < count; i++) frequencies[bytes[i]]++;
}

// The length symbols of a run: of 258 bytes as long as 3 or more are left behind (RFC 1951, 3.2.5).
ARB_BODY uint32_t next_piece(uint32_t left) { return left > 260 ? 258 : left > 258 ? left - 3 : left; }

ARB_BODY uint32_t extra_bits(uint32_t length) {
    uint32_t beyond = length - 3;
    return beyond < 8 || length == 258 ? 0 : 29 - (uint32_t)__builtin_clz(beyond);
}

ARB_BODY uint32_t length_symbol(uint32_t length) {
    uint32_t extra = extra_bits(length);
    return ARB_DEFLATE_FIRST_LENGTH + (length == 258 ? 28 : 4 * extra + ((length - 3) >> extra));
}

// Where a run ends that goes on at `i`.
ARB_BODY size_t run_end(const uint8_t *bytes, size_t i, size_t count, size_t distance) {
    while (i + 64 <= count) {
        uint64_t differ = ~equal64(bytes + i, bytes + i - distance);
        if (differ) return i + (size_t)__builtin_ctzll(differ);
        i += 64;
    }
    while (i < count && bytes[i] == bytes[i - distance]) i++;
    return i;
}

ARB_BODY size_t arb_deflate_scan_body(const uint8_t *bytes, size_t count, size_t distance, size_t sampling,
                                      struct arb_run *runs, uint32_t *frequencies) {
    histogram seen;
    memset(seen, 0, sizeof seen);
    size_t found = 0, done = 0, i = distance;
    while (i + 64 <= count) {
        uint64_t same = equal64(bytes + i, bytes + i - distance);
        same &= same >> 1;
        same &= same >> 2;
        same &= same >> 2;  // bit b: six from b on are the same
        if (!same) {
            i += 64 - (ARB_SHORTEST_RUN - 1);
            continue;
        }
        size_t start = i + (size_t)__builtin_ctzll(same);
        size_t end = run_end(bytes, start + ARB_SHORTEST_RUN, count, distance);
        runs[found++] = (struct arb_run){(uint32_t)start, (uint32_t)(end - start)};
        count_literals(bytes + done, start - done, sampling, seen, frequencies);
        for (uint32_t left = (uint32_t)(end - start), piece; left > 0; left -= piece) {
            piece = next_piece(left);
            frequencies[length_symbol(piece)]++;
        }
        done = end;
        i = end + 1;
    }
    count_literals(bytes + done, count - done, sampling, seen, frequencies);
    for (int value = 0; value < 256; value++)
        frequencies[value] +=
            (uint32_t)sampling * (seen[0][value] + seen[1][value] + seen[2][value] + seen[3][value]);
    return found;
}
ARB_KERNEL(size_t, arb_deflate_scan,
           (const uint8_t *bytes, size_t count, size_t distance, size_t sampling, struct arb_run *runs,
            uint32_t *frequencies),
           (bytes, count, distance, sampling, runs, frequencies))

ARB_BODY uint64_t code_bits(uint32_t code) { return code >> 8; }

/// The codes of the literals, each part in a table of its own.
struct literals {
    _Alignas(64) uint8_t lengths[256], low[256], high[256];
    uint64_t bits[256];
};

ARB_BODY void put_literals(const uint8_t *bytes, size_t count, const struct literals *codes,
                           struct arb_bit_writer *writer) {
    struct arb_bit_writer w = *writer;
    size_t i = 0;
    for (; i + 4 <= count; i += 4) {
        for (int k = 0; k < 4; k++) {
            const uint8_t literal = bytes[i + k];
            w.bits |= codes->bits[literal] << (w.count & 63);
            w.count = (uint8_t)(w.count + codes->lengths[literal]);
        }
        arb_put(&w, 0, 0);
    }
    for (; i < count; i++) arb_put(&w, codes->bits[bytes[i]], codes->lengths[bytes[i]]);
    *writer = w;
}

#ifdef __x86_64__
ARB_AVX512 ARB_BODY __m512i look_up(const uint8_t *table, __m512i bytes, __mmask64 wanted) {
    const __m512i *part = (const __m512i *)table;
    return _mm512_mask_blend_epi8(_mm512_movepi8_mask(bytes),
                                  _mm512_maskz_permutex2var_epi8(wanted, part[0], bytes, part[1]),
                                  _mm512_maskz_permutex2var_epi8(wanted, part[2], bytes, part[3]));
}

typedef uint32_t doubled __attribute__((vector_size(64)));
typedef uint64_t quads __attribute__((vector_size(64)));

/// Lane i gets what lane i - n has, and the first ones 0.
#define LATER(x, n) ((quads)_mm512_alignr_epi64((__m512i)(x), _mm512_setzero_si512(), 8 - (n)))

/// Appends `count` (1 to 32) codes, which come with their lengths in lanes of 16 bits; the others are 0. The
/// bits of the byte at hand are those in memory, not the writer's.
ARB_AVX512 ARB_BODY void put_lanes(doubled codes, doubled lengths, size_t count, struct arb_bit_writer *w) {
    const quads pairs = (quads)((codes & 0xFFFF) | codes >> 16 << (lengths & 0xFFFF));
    const quads first_lengths = (quads)_mm512_sad_epu8((__m512i)((quads)lengths & 0xFFFFFFFF), (__m512i){0});
    const quads quad_lengths = (quads)_mm512_sad_epu8((__m512i)lengths, (__m512i){0});
    quads ends = quad_lengths;
    ends += LATER(ends, 1), ends += LATER(ends, 2), ends += LATER(ends, 4);
    // Each lane moves to its place within its first byte, and hands what it has of its last byte to the next.
    const quads start = (w->count - quad_lengths + ends) & 7, whole = (start + quad_lengths) & 56;
    const quads bits = ((pairs & 0xFFFFFFFF) | pairs >> 32 << first_lengths) << start, rest = bits >> whole;
    // Four codes may end in the byte in which they began, eight never do.
    const quads handed = LATER(rest | (LATER(rest, 1) & (quads)(whole == 0)), 1);
    const uint64_t filled = _mm512_movepi8_mask((__m512i) ~(~(quads){0} << whole));
    const uint64_t last = ~0ull << ((count - 1) / 4 * 8);
    const uint8_t before = *w->next;
    _mm512_storeu_si512(w->next, _mm512_maskz_compress_epi8(filled | last, (__m512i)(bits | handed)));
    *(volatile uint8_t *)w->next |= before;
    w->count += (uint32_t)ends[7], w->next += w->count >> 3, w->count &= 7;
}

/// As `put_literals`, 64 at a time. Writes up to 64 bytes beyond them.
ARB_AVX512 ARB_BODY void put_many_literals(const uint8_t *bytes, size_t count, const struct literals *codes,
                                           struct arb_bit_writer *writer) {
    // The order in which unpacking gives the first 32 bytes to one vector and the others to the second.
    const __m512i order = _mm512_setr_epi64(0, 4, 1, 5, 2, 6, 3, 7), zero = _mm512_setzero_si512();
    const __m512i numbers = (__m512i)((quads)order * 0x0808080808080808 + 0x0706050403020100);
    struct arb_bit_writer w = *writer;
    *w.next = (uint8_t)w.bits;
    for (size_t i = 0; i < count; i += 64) {
        const size_t taken = count - i < 64 ? count - i : 64;
        const __m512i given = _mm512_maskz_loadu_epi8(_bzhi_u64(~0ull, (uint32_t)taken), bytes + i);
        const __m512i literals = _mm512_permutexvar_epi64(order, given);
        const __mmask64 kept = _mm512_cmplt_epu8_mask(numbers, _mm512_set1_epi8((char)taken));
        const __m512i lengths = look_up(codes->lengths, literals, kept);
        const __m512i low = look_up(codes->low, literals, kept), high = look_up(codes->high, literals, kept);
        put_lanes((doubled)_mm512_unpacklo_epi8(low, high), (doubled)_mm512_unpacklo_epi8(lengths, zero),
                  taken < 32 ? taken : 32, &w);
        if (taken <= 32) break;
        put_lanes((doubled)_mm512_unpackhi_epi8(low, high), (doubled)_mm512_unpackhi_epi8(lengths, zero),
                  taken - 32, &w);
    }
    w.bits = *w.next;
    *writer = w;
}
#else
#define put_many_literals put_literals
#endif

ARB_BODY void take_apart(const uint32_t *codes, struct literals *literals) {
    for (int i = 0; i < 256; i++) {
        literals->lengths[i] = (uint8_t)codes[i], literals->bits[i] = code_bits(codes[i]);
        literals->low[i] = (uint8_t)(codes[i] >> 8), literals->high[i] = (uint8_t)(codes[i] >> 16);
    }
}

ARB_BODY void put_run(uint32_t length, const uint32_t *codes, struct arb_bit_writer *writer) {
    for (uint32_t left = length, piece; left > 0; left -= piece) {
        piece = next_piece(left);
        uint32_t code = codes[length_symbol(piece)], extra = extra_bits(piece);
        uint64_t beyond = (piece - 3) & ((1u << extra) - 1);
        arb_put(writer, code_bits(code) | beyond << (code & 63), (code & 63) + extra + 1);
    }
}

#define EMIT_PARAMETERS                                                                \
    (const uint8_t *bytes, size_t count, const struct arb_run *runs, size_t run_count, \
     const uint32_t *codes, struct arb_bit_writer *writer)

#define EMIT(NAME, PUT_LITERALS)                                                                       \
    void NAME EMIT_PARAMETERS {                                                                        \
        struct literals literals;                                                                      \
        take_apart(codes, &literals);                                                                  \
        struct arb_bit_writer w = *writer;                                                             \
        for (size_t r = 0, done = 0;; r++) {                                                           \
            PUT_LITERALS(bytes + done, (r < run_count ? runs[r].start : count) - done, &literals, &w); \
            if (r == run_count) break;                                                                 \
            put_run(runs[r].length, codes, &w);                                                        \
            done = (size_t)runs[r].start + runs[r].length;                                             \
        }                                                                                              \
        *writer = w;                                                                                   \
    }

EMIT(arb_deflate_emit_base, put_literals)
ARB_AVX2 EMIT(arb_deflate_emit_avx2, put_literals)
ARB_AVX512 EMIT(arb_deflate_emit_avx512, put_many_literals)

void arb_deflate_emit EMIT_PARAMETERS {
    (arb_has_avx512() ? arb_deflate_emit_avx512
     : arb_has_avx2() ? arb_deflate_emit_avx2
                      : arb_deflate_emit_base)(bytes, count, runs, run_count, codes, writer);
}
