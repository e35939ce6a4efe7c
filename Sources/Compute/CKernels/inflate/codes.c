// From the header of a deflate block to its tables (RFC 1951, 3.2.5 to 3.2.7).
#include "codes.h"

enum { END_OF_BLOCK = 256, LITERAL_SYMBOLS = 286, DISTANCE_SYMBOLS = 30, LENGTH_SYMBOLS = 19, SHORT_LENGTHS = 4 };

/// Returns 0 when the lengths ask for more codes than there are. Fewer are allowed: a block may have one
/// distance or none.
static int arrange(struct code *code, const uint8_t *lengths, int count) {
    memset(code->counts, 0, sizeof code->counts);
    for (int symbol = 0; symbol < count; symbol++) code->counts[lengths[symbol]]++;
    int next[LONGEST_CODE + 1], unused = 1, placed = 0;
    for (int length = 1; length <= LONGEST_CODE; length++) {
        unused = 2 * unused - code->counts[length];
        if (unused < 0) return 0;
        next[length] = placed;
        placed += code->counts[length];
    }
    next[0] = placed;
    for (int symbol = 0; symbol < count; symbol++) code->symbols[next[lengths[symbol]]++] = (uint16_t)symbol;
    return 1;
}

/// The symbol with which `bits` begin, bit by bit; MOST_SYMBOLS when they are no code.
static uint32_t walk(const struct code *code, uint64_t bits, uint32_t *length) {
    uint32_t beyond = 0, passed = 0;  // the code less the first of its length; symbols with shorter ones
    for (*length = 1; *length <= LONGEST_CODE; ++*length, bits >>= 1) {
        beyond = 2 * beyond + (bits & 1);
        if (beyond < code->counts[*length]) return code->symbols[passed + beyond];
        beyond -= code->counts[*length];
        passed += code->counts[*length];
    }
    return MOST_SYMBOLS;
}

static uint32_t length_extra(uint32_t symbol) {
    return symbol < 265 || symbol == 285 ? 0 : (symbol - 261) / 4;
}

/// The part of a token that a length's symbol gives; `bits` follow its code.
static uint32_t length_entry(uint32_t symbol, uint32_t length, uint64_t bits) {
    uint32_t extra = length_extra(symbol);
    uint32_t least = symbol == 285 ? 255 : symbol < 265 ? symbol - 257 : (4 + (symbol - 261) % 4) << extra;
    return (least + (bits & ((1u << extra) - 1))) << 16 | (length + extra);
}

static uint32_t distance_entry(uint32_t symbol, uint32_t length) {
    uint32_t extra = symbol < 4 ? 0 : symbol / 2 - 1, upper = symbol < 4 ? symbol : 2 + symbol % 2;
    return (4 * extra + upper) << 24 | length << 11 | (length + extra);
}

uint64_t arb_inflate_rare_token(const struct codes *codes, uint64_t bits) {
    const uint32_t broken = TOKEN_STOP | TOKEN_BROKEN | 1;
    uint32_t length, symbol = walk(&codes->literals, bits, &length);
    if (symbol < END_OF_BLOCK) return symbol << 16 | TOKEN_LITERAL | length;
    if (symbol == END_OF_BLOCK) return TOKEN_STOP | length;
    if (symbol >= LITERAL_SYMBOLS) return broken;
    uint32_t token = length_entry(symbol, length, bits >> length);
    bits >>= token & TOKEN_SIZE;
    symbol = walk(&codes->distances, bits, &length);
    return symbol < DISTANCE_SYMBOLS ? bits << 32 | (token + distance_entry(symbol, length)) : broken;
}

enum table { TABLE_FIRST, TABLE_DISTANCES, TABLE_SECOND_LITERALS, TABLE_LENGTHS };

/// 0 for a symbol that the table does not hold.
ARB_BODY uint32_t entry(enum table kind, uint32_t symbol, uint32_t length) {
    switch (kind) {
        case TABLE_FIRST:
            return symbol < END_OF_BLOCK ? symbol << 16 | TOKEN_LITERAL | length : 0;
        case TABLE_DISTANCES:
            return symbol < DISTANCE_SYMBOLS ? distance_entry(symbol, length) : 0;
        case TABLE_SECOND_LITERALS:
            return symbol < END_OF_BLOCK ? symbol << 24 | TOKEN_PAIR | length : 0;
        case TABLE_LENGTHS:
            return symbol << 16 | length;
    }
}

/// Fills a table for the next `bits` of a stream, in which a code's first bit is the lowest. The table of one
/// length, twice behind itself, is that of the next without its own codes.
ARB_BODY void fill(enum table kind, uint32_t *table, uint32_t bits, const struct code *code,
                   uint32_t others, int has_leads) {
    struct {
        uint32_t symbol, length, place;
    } matches[MOST_SYMBOLS - END_OF_BLOCK];
    int match_count = 0;
    // The literals in the order of their codes, and how many have at most each length.
    uint32_t literals[END_OF_BLOCK], literal_count = 0, ends[FIRST_BITS + 1] = {0};
    const uint16_t *symbol = code->symbols;
    table[0] = others;
    for (uint32_t length = 1, number = 0; length <= bits; length++, number *= 2) {
        memcpy(table + (1 << (length - 1)), table, sizeof *table << (length - 1));
        for (int i = 0; i < code->counts[length]; i++, symbol++, number++) {
            uint32_t place = __builtin_bitreverse32(number) >> (32 - length),
                     found = entry(kind, *symbol, length);
            if (found) table[place] = found;
            if (found && has_leads) literals[literal_count++] = (uint32_t)*symbol << 16 | place;
            if (kind != TABLE_FIRST || *symbol <= END_OF_BLOCK || *symbol >= LITERAL_SYMBOLS) continue;
            matches[match_count++] = (typeof(matches[0])){*symbol, length, place};
        }
        ends[length] = literal_count;
        // A length with its extra bits counts as one code.
        for (int i = 0; i < match_count; i++) {
            uint32_t extra = length_extra(matches[i].symbol), own = matches[i].length;
            for (uint32_t more = 0; own + extra == length && more < 1u << extra; more++)
                table[matches[i].place | more << own] = length_entry(matches[i].symbol, own, more);
            // So does a literal with a short length after it.
            const uint32_t excess = matches[i].symbol - (END_OF_BLOCK + 1), lead = length - own;
            if (!has_leads || excess >= SHORT_LENGTHS || lead == 0) continue;
            for (uint32_t k = ends[lead - 1]; k < ends[lead]; k++)
                table[(literals[k] & 0xFFFF) | matches[i].place << lead] =
                    excess << 30 | (literals[k] & 0xFF0000) | TOKEN_PAIR | length;
        }
    }
}

/// The fraction of all symbols that these codes stand for.
static double frequency(const uint8_t *lengths, int count) {
    int sum = 0;
    for (int i = 0; i < count; i++) sum += lengths[i] ? 1 << (LONGEST_CODE - lengths[i]) : 0;
    return (double)sum / (1 << LONGEST_CODE);
}

static int make_tables(struct codes *codes, const uint8_t *lengths, int literals, int distances) {
    if (!arrange(&codes->literals, lengths, literals)) return 0;
    if (!arrange(&codes->distances, lengths + literals, distances)) return 0;
    // Leading literals make every token cost more, so they pay only where literals and short matches often meet.
    codes->has_leads = frequency(lengths, END_OF_BLOCK) * frequency(lengths + END_OF_BLOCK + 1, SHORT_LENGTHS) > 0.15;
    // A rare entry passes for a literal, so that no second one is added to it.
    fill(TABLE_FIRST, codes->first, FIRST_BITS, &codes->literals, TOKEN_RARE | TOKEN_LITERAL, codes->has_leads);
    fill(TABLE_DISTANCES, codes->second, SECOND_BITS, &codes->distances, TOKEN_RARE, 0);
    fill(TABLE_SECOND_LITERALS, codes->second + TOKEN_LITERAL, SECOND_BITS, &codes->literals, 0, 0);
    return 1;
}

void arb_inflate_fixed_codes(struct codes *codes) {
    uint8_t lengths[MOST_SYMBOLS + 32];
    for (int i = 0; i < MOST_SYMBOLS + 32; i++)
        lengths[i] = i < 144 ? 8 : i < 256 ? 9 : i < 280 ? 7 : i < MOST_SYMBOLS ? 8 : 5;
    (void)make_tables(codes, lengths, MOST_SYMBOLS, 32);
}

static uint32_t take(const uint8_t *bytes, size_t *place, uint32_t count) {
    uint32_t bits = bits_at(bytes, *place) & ((1u << count) - 1);
    *place += count;
    return bits;
}

int arb_inflate_read_codes(struct codes *codes, const uint8_t *bytes, size_t *place) {
    static const uint8_t order[LENGTH_SYMBOLS] = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                  11, 4,  12, 3, 13, 2, 14, 1, 15};
    size_t at = *place;
    const uint32_t literals = 257 + take(bytes, &at, 5), distances = 1 + take(bytes, &at, 5);
    const uint32_t given = 4 + take(bytes, &at, 4);
    uint8_t lengths[MOST_SYMBOLS + 32] = {0};
    for (uint32_t i = 0; i < given; i++) lengths[order[i]] = (uint8_t)take(bytes, &at, 3);
    struct code code;
    uint32_t table[1 << 7];
    if (!arrange(&code, lengths, LENGTH_SYMBOLS)) return 0;
    fill(TABLE_LENGTHS, table, 7, &code, 0, 0);
    for (uint32_t i = 0; i < literals + distances;) {
        uint32_t found = table[bits_at(bytes, at) & 127], symbol = found >> 16;
        if (found == 0 || (symbol == 16 && i == 0)) return 0;
        at += found & TOKEN_SIZE;
        if (symbol < 16) {
            lengths[i++] = (uint8_t)symbol;
            continue;
        }
        uint32_t times = symbol == 18 ? 11 + take(bytes, &at, 7) : 3 + take(bytes, &at, symbol - 14);
        if (times > literals + distances - i) return 0;
        memset(lengths + i, symbol == 16 ? lengths[i - 1] : 0, times);
        i += times;
    }
    *place = at;
    return make_tables(codes, lengths, (int)literals, (int)distances);
}
