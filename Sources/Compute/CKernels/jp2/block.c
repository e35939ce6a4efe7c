// The coefficient bits of a code block (ITU-T T.800, annex D), plane by plane in three passes.
//
// Which samples belong to a pass is known for 32 at a time, from a few operations on words; the passes
// then step from one member to the next instead of asking each sample.
#include "block.h"

/// The first bits of the eight columns of a word, and their samples.
static const uint64_t columns = 0x041041041041u << 6;
static const uint64_t samples = 0x1E * (0x041041041041u << 6);

/// Eight columns of a stripe with the rows above and below.
ARB_BODY uint64_t upright(uint64_t words[][GROUPS + 2], int stripe, int group) {
    uint64_t above = words[stripe][group + 1] >> 4 & columns;
    uint64_t below = words[stripe + 2][group + 1] << 4 & columns << 5;
    return words[stripe + 1][group + 1] | above | below;
}

/// The same with the columns beside.
ARB_BODY uint64_t surrounded(uint64_t left, uint64_t word, uint64_t right) {
    return (left >> 48 & 0x3F) | word | (right & 0xFC0) << 48;
}

/// Samples with a one among themselves and their eight neighbours.
ARB_BODY uint64_t spread(uint64_t word) {
    uint64_t upright = word | word << 1 | word >> 1;
    return upright | upright << 6 | upright >> 6;
}

/// The samples of a group that lie inside the code block.
ARB_BODY uint64_t present(const struct arb_jp2_coded *coded, int stripe, int group) {
    int rows = coded->height - 4 * stripe, width = coded->width - 8 * group;
    uint64_t mask = samples;
    if (rows < 4) mask &= columns * ((2u << rows) - 1);
    if (width < 8) mask &= ((uint64_t)64 << (6 * width)) - 1;
    return mask;
}

/// Brings the bits of three columns together at the upper end.
ARB_BODY uint32_t gather(uint32_t bits) { return bits * 0x20100800u; }

ARB_BODY mq_state *zero_context(struct arb_jp2_block *block, const uint8_t *table, uint64_t word, int place) {
    return block->states + table[gather((uint32_t)(word >> (place - 7)) & 0x7147) >> 23];
}

ARB_BODY uint64_t decode_sign(struct mq *m, struct arb_jp2_block *block, uint64_t word, uint64_t signs,
                              int place) {
    uint32_t near = (uint32_t)(word >> (place - 7)) & 0x2142,
             minus = (uint32_t)(signs >> (place - 7)) & 0x2142;
    uint32_t entry = block->sign[gather(near | minus << 1) >> 24];
    return mq_decode(m, block->states + (entry >> 1)) ^ (entry & 1);
}

/// Samples beside significant ones.
ARB_BODY void significance_pass(struct mq *m, struct arb_jp2_block *block, const struct arb_jp2_coded *coded,
                                const uint8_t *zero, int plane) {
    for (int stripe = 0; stripe * 4 < coded->height; stripe++) {
        uint64_t left = 0, here = upright(block->significant, stripe, 0);
        uint64_t left_signs = 0, here_signs = upright(block->negative, stripe, 0);
        for (int group = 0; group * 8 < coded->width; group++) {
            uint64_t right = upright(block->significant, stripe, group + 1);
            uint64_t right_signs = upright(block->negative, stripe, group + 1);
            uint64_t word = surrounded(left, here, right),
                     signs = surrounded(left_signs, here_signs, right_signs);
            uint64_t mask = present(coded, stripe, group), before = word, visited = 0;
            uint64_t members = spread(word) & ~word & mask;
            while (members) {
                int place = __builtin_ctzll(members);
                uint64_t bit = members & -members;
                members ^= bit;
                visited |= bit;
                if (mq_decode(m, zero_context(block, zero, word, place))) {
                    signs |= decode_sign(m, block, word, signs, place) << place;
                    word |= bit;
                    members |= (uint64_t)0xE2 << place & mask & ~word;
                }
            }
            block->significant[stripe + 1][group + 1] = word & samples;
            block->negative[stripe + 1][group + 1] = signs & samples;
            block->visited[stripe][group] = visited;
            block->planes[plane][stripe][group] = word ^ before;
            left = word, here = right;
            left_signs = signs, here_signs = right_signs;
        }
    }
}

/// One more bit of what was significant before this plane.
ARB_BODY void refinement_pass(struct mq *m, struct arb_jp2_block *block, const struct arb_jp2_coded *coded,
                              int plane) {
    mq_state *states = block->states + CONTEXT_REFINE;
    for (int stripe = 0; stripe * 4 < coded->height; stripe++) {
        uint64_t left = 0, here = upright(block->significant, stripe, 0);
        for (int group = 0; group * 8 < coded->width; group++) {
            uint64_t right = upright(block->significant, stripe, group + 1);
            uint64_t word = surrounded(left, here, right);
            uint64_t members = word & samples & ~block->planes[plane][stripe][group];
            uint64_t again = block->refined[stripe][group], bits = 0;
            // A sample does not count as its own neighbour.
            uint64_t ends = word << 1 | word >> 1, whole = word | ends;
            uint64_t beside = ends | whole << 6 | whole >> 6 | again;
            block->refined[stripe][group] = members;
            while (members) {
                int place = __builtin_ctzll(members);
                members &= members - 1;
                bits |= (uint64_t)mq_decode(m, states + (beside >> place & 1) + (again >> place & 1))
                        << place;
            }
            block->planes[plane][stripe][group] |= bits;
            left = here, here = right;
        }
    }
}

/// All others; columns far from anything significant in one symbol.
ARB_BODY void cleanup_pass(struct mq *m, struct arb_jp2_block *block, const struct arb_jp2_coded *coded,
                           const uint8_t *zero, int plane) {
    for (int stripe = 0; stripe * 4 < coded->height; stripe++) {
        uint64_t left = 0, here = upright(block->significant, stripe, 0);
        uint64_t left_signs = 0, here_signs = upright(block->negative, stripe, 0);
        for (int group = 0; group * 8 < coded->width; group++) {
            uint64_t right = upright(block->significant, stripe, group + 1);
            uint64_t right_signs = upright(block->negative, stripe, group + 1);
            uint64_t word = surrounded(left, here, right),
                     signs = surrounded(left_signs, here_signs, right_signs);
            uint64_t mask = present(coded, stripe, group), before = word, near = spread(word);
            uint64_t members = mask & ~word & ~block->visited[stripe][group];
            while (members) {
                int place = __builtin_ctzll(members);
                uint64_t column = (uint64_t)0xF << place;
                if ((columns << 1 >> place & 1) && (mask & ~near & column) == column) {
                    if (!mq_decode(m, block->states + CONTEXT_RUN)) {
                        members &= ~column;
                        continue;
                    }
                    uint32_t run = mq_decode(m, block->states + CONTEXT_UNIFORM) << 1;
                    place += (int)(run | mq_decode(m, block->states + CONTEXT_UNIFORM));
                    members &= -((uint64_t)2 << place);
                } else {
                    members &= members - 1;
                    if (!mq_decode(m, zero_context(block, zero, word, place))) continue;
                }
                signs |= decode_sign(m, block, word, signs, place) << place;
                word |= (uint64_t)1 << place;
                near |= (uint64_t)0x71C7 << (place - 7);
            }
            block->significant[stripe + 1][group + 1] = word & samples;
            block->negative[stripe + 1][group + 1] = signs & samples;
            block->planes[plane][stripe][group] |= word ^ before;
            left = word, here = right;
            left_signs = signs, here_signs = right_signs;
        }
    }
}

/// The samples of a word, a byte for each column with the first row in bit 1.
ARB_BODY void unpack(uint64_t word, uint8_t *bytes) {
    word >>= 6;
    word = (word & 0xFFFFFF) | (word & 0xFFFFFF000000) << 8;
    word = (word & 0x00000FFF00000FFF) | (word & 0x00FFF00000FFF000) << 4;
    word = (word & 0x003F003F003F003F) | (word & 0x0FC00FC00FC00FC0) << 2;
    memcpy(bytes, &word, 8);
}

/// Coefficients from planes `top` to `plane`; `unrefined`: the last pass was the first of its plane. What was
/// cut off counts as half of its range.
ARB_BODY void assemble(const struct arb_jp2_block *block, const struct arb_jp2_coded *coded, int top,
                       int plane, int unrefined) {
    for (int stripe = 0; stripe * 4 < coded->height; stripe++) {
        uint8_t bits[31][BLOCK_SIDE], significant[BLOCK_SIDE], negative[BLOCK_SIDE], coarse[BLOCK_SIDE];
        for (int group = 0; group < GROUPS; group++) {
            uint64_t word = block->significant[stripe + 1][group + 1];
            for (int p = top; p >= plane; p--) unpack(block->planes[p][stripe][group], bits[p] + 8 * group);
            unpack(word, significant + 8 * group);
            unpack(block->negative[stripe + 1][group + 1], negative + 8 * group);
            unpack(unrefined ? word & ~block->planes[plane][stripe][group] : 0, coarse + 8 * group);
        }
        for (int y = 4 * stripe; y < 4 * stripe + 4 && y < coded->height; y++) {
            const int bit = y % 4 + 1;
            uint32_t values[BLOCK_SIDE] = {0};
            for (int p = top; p >= plane; p--) {
                for (int x = 0; x < BLOCK_SIDE; x++) values[x] = values[x] * 2 + (bits[p][x] >> bit & 1u);
            }
            int32_t row[BLOCK_SIDE];
            for (int x = 0; x < BLOCK_SIDE; x++) {
                // In halves, so that there is room for half a unit.
                uint32_t half = (significant[x] >> bit & 1u) + (coarse[x] >> bit & 1u);
                uint32_t minus = -(uint32_t)(negative[x] >> bit & 1);
                row[x] = (int32_t)(((values[x] * 2 + half) << plane ^ minus) - minus);
            }
            write_row(coded, y, row);
        }
    }
}

ARB_BODY void arb_jp2_block_decode_body(struct arb_jp2_block *block, const struct arb_jp2_coded *coded) {
    static const uint8_t tables[4] = {0, 1, 0, 2};
    const uint8_t *zero = block->zero[tables[coded->orientation]];
    memset(block->significant, 0, sizeof block->significant);
    memset(block->negative, 0, sizeof block->negative);
    memset(block->visited, 0, sizeof block->visited);
    memset(block->refined, 0, sizeof block->refined);
    for (int i = 0; i < CONTEXTS; i++) block->states[i] = arb_jp2_states[0];
    block->states[0] = arb_jp2_states[2 * 4];
    block->states[CONTEXT_RUN] = arb_jp2_states[2 * 3];
    block->states[CONTEXT_UNIFORM] = arb_jp2_states[2 * 46];
    struct mq m = mq_begin(coded->bytes, coded->last);
    int plane = coded->planes - 1, kind = 2;
    memset(block->planes[plane], 0, sizeof block->planes[plane]);
    for (int pass = 0;; kind = (kind + 1) % 3) {
        if (kind == 0) significance_pass(&m, block, coded, zero, plane);
        if (kind == 1) refinement_pass(&m, block, coded, plane);
        if (kind == 2) cleanup_pass(&m, block, coded, zero, plane);
        if (++pass == coded->passes) break;
        if (kind == 2) plane--;
    }
    assemble(block, coded, coded->planes - 1, plane, kind == 0);
}

ARB_KERNEL(void, arb_jp2_block_decode, (struct arb_jp2_block * block, const struct arb_jp2_coded *coded),
           (block, coded))

/// Contexts of significance (table D.1) by horizontal, vertical and diagonal neighbours.
static uint8_t zero_entry(int across, int along, int diagonal) {
    if (across == 2) return 8;
    if (across == 1) return along > 0 ? 7 : diagonal > 0 ? 6 : 5;
    if (along > 0) return (uint8_t)(2 + along);
    return diagonal > 2 ? 2 : (uint8_t)diagonal;
}

static uint8_t diagonal_entry(int others, int diagonal) {
    if (others > 2) others = 2;
    if (diagonal > 2) return 8;
    if (diagonal == 2) return others > 0 ? 7 : 6;
    return (uint8_t)(3 * diagonal + others);
}

void arb_jp2_block_begin(struct arb_jp2_block *block) {
    for (int i = 0; i < 512; i++) {
        int across = (i >> 1 & 1) + (i >> 7 & 1), along = (i >> 3 & 1) + (i >> 5 & 1);
        int diagonal = (i & 1) + (i >> 2 & 1) + (i >> 6 & 1) + (i >> 8 & 1);
        block->zero[0][i] = zero_entry(across, along, diagonal);
        block->zero[1][i] = zero_entry(along, across, diagonal);
        block->zero[2][i] = diagonal_entry(across + along, diagonal);
    }
    // Signs (table D.3) by what neighbours left, above, below and right hold: nothing, plus, minus.
    static const uint32_t places[4] = {1u << 1, 1u << 6, 1u << 8, 1u << 13};
    for (int i = 0; i < 81; i++) {
        uint32_t near = 0;
        int sum[2] = {0, 0};
        for (int n = 0, rest = i; n < 4; n++, rest /= 3) {
            if (rest % 3 != 0) near |= places[n];
            if (rest % 3 == 2) near |= places[n] << 1;
            sum[n == 1 || n == 2] += rest % 3 == 1 ? 1 : rest % 3 == 2 ? -1 : 0;
        }
        int across = (sum[0] > 0) - (sum[0] < 0), along = (sum[1] > 0) - (sum[1] < 0);
        int minus = across < 0 || (across == 0 && along < 0);
        int context = across == 0 ? along != 0 : 3 + (minus ? -along : along);
        block->sign[gather(near) >> 24] = (uint8_t)((CONTEXT_SIGN + context) << 1 | minus);
    }
}

uint8_t *arb_jp2_unstuff(const uint8_t *bytes, size_t size, uint8_t *out) {
    uint8_t *start = out;
    uint64_t pending = 0;
    int count = 0;  // bits not yet written
    uint8_t previous = 0;
    for (size_t i = 0; i < size; i++) {
        // Eight bytes at a time where none is 0xFF.
        for (; previous != 0xFF && i + 8 < size; i += 8, out += 8) {
            const uint64_t ones = 0x0101010101010101, word = mq_word(bytes + i);
            if ((~word - ones) & word & ones << 7) break;
            uint64_t plain = __builtin_bswap64(pending << 1 << (63 - count) | word >> count);
            memcpy(out, &plain, 8);
            pending = word & (((uint64_t)1 << count) - 1);
        }
        if (previous == 0xFF) {
            if (bytes[i] > 0x8F) break;
            // Seven new bits; the eighth is a carry into what stands before.
            pending = (pending << 7) + bytes[i];
            count += 7;
            if (pending >> count & 1) {
                for (uint8_t *carry = out; carry > start && ++*--carry == 0;) continue;
                pending &= ((uint64_t)1 << count) - 1;
            }
        } else {
            pending = pending << 8 | bytes[i];
            count += 8;
        }
        previous = bytes[i];
        while (count >= 8) {
            count -= 8;
            *out++ = (uint8_t)(pending >> count);
            pending &= ((uint64_t)1 << count) - 1;
        }
    }
    if (count > 0) *out++ = (uint8_t)(pending << (8 - count) | 0xFF >> count);
    memset(out, 0xFF, 16);
    return out;
}
