// BLAKE2b of one message, with a row of its state in each vector, and of four, with a message in each lane.
#include "hashing.h"

#include <string.h>

#include "dispatch.h"

typedef uint64_t lanes __attribute__((vector_size(32)));
typedef uint8_t octets __attribute__((vector_size(32)));

static const uint64_t start[8] = {
    0x6A09E667F3BCC908, 0xBB67AE8584CAA73B, 0x3C6EF372FE94F82B, 0xA54FF53A5F1D36F1,
    0x510E527FADE682D1, 0x9B05688C2B3E6C1F, 0x1F83D9ABFB41BD6B, 0x5BE0CD19137E2179,
};

// Which words of a block each round takes (RFC 7693, 2.7); rounds 10 and 11 are 0 and 1 again.
static const uint8_t schedule[12][16] = {
    {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
    {14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3},
    {11, 8, 12, 0, 5, 2, 15, 13, 10, 14, 3, 6, 7, 1, 9, 4},
    {7, 9, 3, 1, 13, 12, 11, 14, 2, 6, 5, 10, 4, 0, 15, 8},
    {9, 0, 5, 7, 2, 4, 10, 15, 14, 1, 11, 12, 6, 8, 3, 13},
    {2, 12, 6, 10, 0, 11, 8, 3, 4, 13, 7, 5, 15, 14, 1, 9},
    {12, 5, 1, 15, 14, 13, 4, 10, 0, 7, 6, 3, 9, 2, 8, 11},
    {13, 11, 7, 14, 12, 1, 3, 9, 5, 0, 15, 4, 8, 6, 2, 10},
    {6, 15, 14, 9, 11, 3, 0, 8, 12, 2, 13, 7, 1, 4, 10, 5},
    {10, 2, 8, 4, 7, 6, 1, 5, 15, 11, 9, 14, 3, 12, 13, 0},
    {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
    {14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3},
};

// The function G of RFC 7693, 3.1, on words of any kind that TURN can rotate right.
#define MIX(TURN, a, b, c, d, x, y)                                            \
    do {                                                                       \
        a = a + b + (x), d = TURN(d ^ a, 32), c = c + d, b = TURN(b ^ c, 24);  \
        a = a + b + (y), d = TURN(d ^ a, 16), c = c + d, b = TURN(b ^ c, 63);  \
    } while (0)

#define ROUNDS(TURN, v, m)                                                     \
    _Pragma("clang loop unroll(full)") for (int r = 0; r < 12; r++) {          \
        const uint8_t *s = schedule[r];                                        \
        MIX(TURN, v[0], v[4], v[8], v[12], m[s[0]], m[s[1]]);                  \
        MIX(TURN, v[1], v[5], v[9], v[13], m[s[2]], m[s[3]]);                  \
        MIX(TURN, v[2], v[6], v[10], v[14], m[s[4]], m[s[5]]);                 \
        MIX(TURN, v[3], v[7], v[11], v[15], m[s[6]], m[s[7]]);                 \
        MIX(TURN, v[0], v[5], v[10], v[15], m[s[8]], m[s[9]]);                 \
        MIX(TURN, v[1], v[6], v[11], v[12], m[s[10]], m[s[11]]);               \
        MIX(TURN, v[2], v[7], v[8], v[13], m[s[12]], m[s[13]]);                \
        MIX(TURN, v[3], v[4], v[9], v[14], m[s[14]], m[s[15]]);                \
    }

#define TURN_WORD(x, n) ((x) >> (n) | (x) << (64 - (n)))

// `count` of the block's bytes belong to the message.
static void compress(struct arb_hash *message, const uint8_t *block, size_t count, int is_last) {
    uint64_t m[16], v[16];
    memcpy(m, block, sizeof m);
    memcpy(v, message->words, sizeof message->words);
    memcpy(v + 8, start, sizeof start);
    message->count += count;
    v[12] ^= message->count;
    if (is_last) v[14] = ~v[14];
    ROUNDS(TURN_WORD, v, m)
    for (int i = 0; i < 8; i++) message->words[i] ^= v[i] ^ v[i + 8];
}

struct arb_hash arb_hash_begin(uint32_t digest_bytes) {
    struct arb_hash message = {.count = 0};
    memcpy(message.words, start, sizeof start);
    message.words[0] ^= 0x01010000 ^ digest_bytes;
    return message;
}

void arb_hash_end(struct arb_hash *message, const uint8_t *data, size_t count) {
    const size_t blocks = count > 0 ? (count - 1) / ARB_HASH_BLOCK : 0;
    arb_hash_one(message, data, blocks);
    count -= blocks * ARB_HASH_BLOCK;
    uint8_t last[ARB_HASH_BLOCK] = {0};
    if (count > 0) memcpy(last, data + blocks * ARB_HASH_BLOCK, count);
    compress(message, last, count, 1);
}

void arb_hash_one_base(struct arb_hash *message, const uint8_t *data, size_t blocks) {
    for (size_t i = 0; i < blocks; i++) compress(message, data + i * ARB_HASH_BLOCK, ARB_HASH_BLOCK, 0);
}

void arb_hash_four_base(struct arb_hash *messages, const uint8_t *const *data, size_t blocks) {
    for (int lane = 0; lane < ARB_HASH_LANES; lane++) arb_hash_one_base(messages + lane, data[lane], blocks);
}

// Turns of whole bytes: in each word, byte i comes from byte i + n / 8.
#define BYTES(x, a, b, c, d, e, f, g, h)                                                                  \
    ((lanes)__builtin_shufflevector((octets)(x), (octets)(x), a, b, c, d, e, f, g, h, a + 8, b + 8, c + 8, \
                                    d + 8, e + 8, f + 8, g + 8, h + 8, a + 16, b + 16, c + 16, d + 16,     \
                                    e + 16, f + 16, g + 16, h + 16, a + 24, b + 24, c + 24, d + 24,        \
                                    e + 24, f + 24, g + 24, h + 24))
#define TURN_32(x) BYTES(x, 4, 5, 6, 7, 0, 1, 2, 3)
#define TURN_24(x) BYTES(x, 3, 4, 5, 6, 7, 0, 1, 2)
#define TURN_16(x) BYTES(x, 2, 3, 4, 5, 6, 7, 0, 1)
#define TURN_63(x) ((x) >> 63 | (x) + (x))
#define TURN_LANES(x, n) TURN_##n(x)
// AVX-512 turns by any number of bits in one step, and has registers for all words.
#define TURN_WIDEST(x, n) (has_avx512 ? TURN_WORD(x, n) : TURN_LANES(x, n))

/// Keeps the compiler from taking a value apart again.
ARB_AVX2 ARB_BODY lanes whole(lanes x) {
#ifdef __x86_64__
    __asm__("" : "+x"(x));
#endif
    return x;
}

ARB_AVX2 ARB_BODY lanes word_everywhere(const uint8_t *block, int number) {
    uint64_t word;
    memcpy(&word, block + 8 * number, sizeof word);
    return whole((lanes){word, word, word, word});
}

ARB_AVX2 ARB_BODY lanes four_words(const uint8_t *block, int a, int b, int c, int d) {
    lanes low = __builtin_shufflevector(word_everywhere(block, a), word_everywhere(block, b), 0, 5, 2, 7);
    lanes high = __builtin_shufflevector(word_everywhere(block, c), word_everywhere(block, d), 0, 5, 2, 7);
    return __builtin_shufflevector(whole(low), whole(high), 0, 1, 6, 7);
}

// Each step waits for the one before it, so the longest chain is the time. It runs through `b`: the message is
// added to `a` before `b` is there, and the other rows move for the diagonals.
#define MIX_ROWS(x, y)                                                                             \
    do {                                                                                           \
        a = whole(a + (x)) + b, d = TURN_LANES(d ^ a, 32), c = c + d, b = TURN_LANES(b ^ c, 24);   \
        a = whole(a + (y)) + b, d = TURN_LANES(d ^ a, 16), c = c + d, b = TURN_LANES(b ^ c, 63);   \
    } while (0)
#define MOVED(x, n) whole(__builtin_shufflevector(x, x, (n) % 4, (n + 1) % 4, (n + 2) % 4, (n + 3) % 4))

ARB_AVX2 void arb_hash_one_avx2(struct arb_hash *message, const uint8_t *data, size_t blocks) {
    lanes upper, lower, first, second;
    memcpy(&upper, message->words, sizeof upper);
    memcpy(&lower, message->words + 4, sizeof lower);
    memcpy(&first, start, sizeof first);
    memcpy(&second, start + 4, sizeof second);
    uint64_t count = message->count;
    for (; blocks > 0; blocks--, data += ARB_HASH_BLOCK) {
        count += ARB_HASH_BLOCK;
        lanes a = upper, b = lower, c = first, d = second ^ (lanes){count};
#pragma clang loop unroll(full)
        for (int r = 0; r < 12; r++) {
            const uint8_t *s = schedule[r];
            // Reading the words again is cheaper than keeping sixteen of them.
            __asm__("" : "+r"(data));
            MIX_ROWS(four_words(data, s[0], s[2], s[4], s[6]), four_words(data, s[1], s[3], s[5], s[7]));
            a = MOVED(a, 3), c = MOVED(c, 1), d = MOVED(d, 2);
            MIX_ROWS(four_words(data, s[14], s[8], s[10], s[12]), four_words(data, s[15], s[9], s[11], s[13]));
            a = MOVED(a, 1), c = MOVED(c, 3), d = MOVED(d, 2);
        }
        upper ^= a ^ c, lower ^= b ^ d;
    }
    memcpy(message->words, &upper, sizeof upper);
    memcpy(message->words + 4, &lower, sizeof lower);
    message->count = count;
}

// The words of four blocks: `m[i]` has word i of each.
ARB_AVX2 ARB_BODY void gather(const uint8_t *const *data, size_t place, lanes *m) {
    for (int i = 0; i < 16; i += 4) {
        lanes a, b, c, d;
        memcpy(&a, data[0] + place + 8 * i, sizeof a);
        memcpy(&b, data[1] + place + 8 * i, sizeof b);
        memcpy(&c, data[2] + place + 8 * i, sizeof c);
        memcpy(&d, data[3] + place + 8 * i, sizeof d);
        lanes even_ab = __builtin_shufflevector(a, b, 0, 4, 2, 6);
        lanes even_cd = __builtin_shufflevector(c, d, 0, 4, 2, 6);
        lanes odd_ab = __builtin_shufflevector(a, b, 1, 5, 3, 7);
        lanes odd_cd = __builtin_shufflevector(c, d, 1, 5, 3, 7);
        m[i] = __builtin_shufflevector(even_ab, even_cd, 0, 1, 4, 5);
        m[i + 1] = __builtin_shufflevector(odd_ab, odd_cd, 0, 1, 4, 5);
        m[i + 2] = __builtin_shufflevector(even_ab, even_cd, 2, 3, 6, 7);
        m[i + 3] = __builtin_shufflevector(odd_ab, odd_cd, 2, 3, 6, 7);
    }
}

ARB_AVX2 ARB_BODY void hash_four(struct arb_hash *messages, const uint8_t *const *data, size_t blocks,
                                 int has_avx512) {
    lanes words[8], count = {0};
    for (int lane = 0; lane < ARB_HASH_LANES; lane++) {
        for (int i = 0; i < 8; i++) words[i][lane] = messages[lane].words[i];
        count[lane] = messages[lane].count;
    }
    for (size_t block = 0; block < blocks; block++) {
        lanes m[16], v[16];
        gather(data, block * ARB_HASH_BLOCK, m);
        for (int i = 0; i < 8; i++) {
            v[i] = words[i];
            v[i + 8] = (lanes){start[i], start[i], start[i], start[i]};
        }
        count += ARB_HASH_BLOCK;
        v[12] ^= count;
        ROUNDS(TURN_WIDEST, v, m)
        for (int i = 0; i < 8; i++) words[i] ^= v[i] ^ v[i + 8];
    }
    for (int lane = 0; lane < ARB_HASH_LANES; lane++) {
        for (int i = 0; i < 8; i++) messages[lane].words[i] = words[i][lane];
        messages[lane].count = count[lane];
    }
}

ARB_AVX2 void arb_hash_four_avx2(struct arb_hash *messages, const uint8_t *const *data, size_t blocks) {
    hash_four(messages, data, blocks, 0);
}

ARB_AVX512 void arb_hash_four_avx512(struct arb_hash *messages, const uint8_t *const *data, size_t blocks) {
    hash_four(messages, data, blocks, 1);
}

void arb_hash_one(struct arb_hash *message, const uint8_t *data, size_t blocks) {
    const int uses_vectors = arb_has_avx2() && !arb_has_slow_vector_steps();
    (uses_vectors ? arb_hash_one_avx2 : arb_hash_one_base)(message, data, blocks);
}

void arb_hash_four(struct arb_hash *messages, const uint8_t *const *data, size_t blocks) {
    if (arb_has_avx512()) return arb_hash_four_avx512(messages, data, blocks);
    (arb_has_avx2() ? arb_hash_four_avx2 : arb_hash_four_base)(messages, data, blocks);
}
