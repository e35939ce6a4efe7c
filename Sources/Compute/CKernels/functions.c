#define _GNU_SOURCE
#include "functions.h"

#include <math.h>

// These are the raw values of `Reason`.
enum { VALID = 0, OUTSIDE = 1, UNDEFINED = 4 };

void arb_settle_result(float *restrict value, const uint8_t *all, const uint8_t *step,
                       uint8_t *restrict reason, size_t n) {
    for (size_t i = 0; i < n; i++) {
        const uint8_t missing = step[i] == VALID ? UNDEFINED : step[i];
        const uint8_t inside = fabsf(value[i]) < INFINITY ? VALID : missing;
        const uint8_t settled = all[i] == OUTSIDE ? OUTSIDE : inside;
        reason[i] = settled;
        value[i] = settled == VALID ? value[i] : NAN;
    }
}

void arb_spawn_close_from(posix_spawn_file_actions_t *actions, int first) {
    posix_spawn_file_actions_addclosefrom_np(actions, first);
}
