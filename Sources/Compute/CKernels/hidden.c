#include "hidden.h"

#include <math.h>

bool arb_hidden_any(const uint8_t *classes, const uint8_t *table, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (table[classes[i]]) return true;
    }
    return false;
}

void arb_hidden_classes(const uint8_t *classes, const uint8_t *table, uint8_t *hidden, size_t count) {
    for (size_t i = 0; i < count; i++) hidden[i] = classes[i] ? table[classes[i]] : 0;
}

void arb_hidden_edge(const uint8_t *classes, uint8_t mark, uint8_t *hidden, size_t count) {
    for (size_t i = 0; i < count; i++) hidden[i] |= classes[i] ? 0 : mark;
}

void arb_hidden_blank(float *samples, const uint8_t *hidden, long line, const long *columns, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (hidden[line + columns[i]]) samples[i] = NAN;
    }
}
