#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Samples that a classification hides. A `table` has 256 entries, 1 for the classes that are hidden.

/// Whether the table hides any of the classes.
bool arb_hidden_any(const uint8_t *classes, const uint8_t *table, size_t count);

/// Looks the classes up, but for class 0, which becomes 0.
void arb_hidden_classes(const uint8_t *classes, const uint8_t *table, uint8_t *hidden, size_t count);

/// Adds `mark` to the pixels of class 0.
void arb_hidden_edge(const uint8_t *classes, uint8_t mark, uint8_t *hidden, size_t count);

/// Makes NaN of each sample `i` for which `hidden[line + columns[i]]` is set.
void arb_hidden_blank(float *samples, const uint8_t *hidden, long line, const long *columns, size_t count);
