// Finishes the planes that users' functions return, and starts the processes that compute them.
#pragma once

#include <spawn.h>
#include <stddef.h>
#include <stdint.h>

// Gives each value of a function's result its reason, and makes it NaN unless it is valid. A pixel that no scene
// covers at any time (`all`) is outside, so that a result does not depend on where chunks end. Where the function
// gives no finite value, the reason is that of its input at this time (`step`), or undefined if that was valid.
void arb_settle_result(float *value, const uint8_t *all, const uint8_t *step, uint8_t *reason, size_t n);

// Closes all descriptors from `first` in a spawned process. Swift cannot import this extension of glibc.
void arb_spawn_close_from(posix_spawn_file_actions_t *actions, int first);
