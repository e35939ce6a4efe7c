#pragma once

#include <stddef.h>

/// Sorts positive numbers in ascending order. `scratch` has room for as many.
void arb_sort_positive(double *values, double *scratch, size_t count);
