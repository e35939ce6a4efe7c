#include "sorting.h"

#include <stdint.h>
#include <string.h>

static unsigned digit(double value, int shift) {
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    return (unsigned)(bits >> shift) & 255;
}

// A radix sort, lowest byte first: the bits of positive numbers have the order of their values.
void arb_sort_positive(double *values, double *scratch, size_t count) {
    if (count == 0) return;
    for (int shift = 0; shift < 64; shift += 8) {
        size_t starts[257] = {0};
        for (size_t i = 0; i < count; i++) starts[digit(values[i], shift) + 1]++;
        // Whole numbers share most of their bytes.
        if (starts[digit(values[0], shift) + 1] == count) continue;
        for (int d = 1; d < 256; d++) starts[d] += starts[d - 1];
        for (size_t i = 0; i < count; i++) scratch[starts[digit(values[i], shift)]++] = values[i];
        memcpy(values, scratch, count * sizeof *values);
    }
}
