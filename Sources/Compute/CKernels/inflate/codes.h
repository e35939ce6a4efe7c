// The Huffman codes of a deflate block, as tables that give a token in two looks.
//
// A token is a match or a literal, which may follow a leading literal. It is the sum of an entry of `first`, which has
// a length, a literal or both, and one of `second`, which has the distance, or another literal, or nothing:
//
//     bits 0-5     how many bits of the stream it takes
//     bits 7-10    flags; so is bit 15
//     bits 11-14   of a match: the length of its distance's code
//     bits 16-23   the first literal; of a match without one: its length less 3
//     bits 24-31   the second literal; of a match: the number of its distance's extra bits x 4, and the two
//                  bits above these in the distance less 1
//     bits 30-31   of a match after a literal: its length less 3
#pragma once
#include <string.h>

#include "../dispatch.h"

enum { FIRST_BITS = 12, SECOND_BITS = 10, LONGEST_CODE = 15, LONGEST_TOKEN = 48, MOST_SYMBOLS = 288 };

enum {
    TOKEN_SIZE = 63,
    TOKEN_RARE = 1 << 7,  // the tables do not have it: `arb_inflate_rare_token` does
    TOKEN_STOP = 1 << 8,  // the block's end; in no table
    TOKEN_PAIR = 1 << 9,  // it has a leading literal
    TOKEN_LITERAL = 1 << SECOND_BITS,  // selects the half of `second`
    TOKEN_BROKEN = 1 << 15,            // with TOKEN_STOP: bits that mean nothing
};

/// A function that costs the loop which calls it no registers.
#define RARELY __attribute__((cold, noinline, preserve_most))

/// A code in the canonical form of RFC 1951, 3.2.2.
struct code {
    uint16_t counts[LONGEST_CODE + 1];  // of the symbols with a code of each length
    uint16_t symbols[MOST_SYMBOLS];     // in the order of their codes
};

struct codes {
    uint32_t first[1 << FIRST_BITS];
    uint32_t second[2 << SECOND_BITS];
    struct code literals, distances;
    int has_leads;  // whether matches have leading literals
};

/// At least 57 bits of a stream from bit `place` on.
ARB_BODY uint64_t bits_at(const uint8_t *bytes, size_t place) {
    uint64_t word;
    memcpy(&word, bytes + (place >> 3), sizeof word);
    return word >> (place & 7);
}

/// Makes the codes of a block of type 1.
void arb_inflate_fixed_codes(struct codes *codes);

/// Reads the codes of a block of type 2, which take less than 1024 bytes, and moves `place` behind them.
/// Returns 0 when they are damaged.
int arb_inflate_read_codes(struct codes *codes, const uint8_t *bytes, size_t *place);

/// The token with which `bits` begin; in the upper half, the bits from its distance on.
RARELY __attribute__((visibility("hidden"))) uint64_t arb_inflate_rare_token(const struct codes *codes,
                                                                             uint64_t bits);
