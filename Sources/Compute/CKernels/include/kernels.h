// Inner loops over pixels that want AVX2. Each is one body compiled twice (AVX2 and baseline x86-64); the
// processor's own flags choose at load time. Contraction to fused multiply-add is off, so both give the same
// bits (Engine.md). `encoding.h` and `deflate.h` hold those of the encoders, `system_calls.h` what Swift's C
// library module lacks.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Whether the AVX2 versions run on this processor: it has AVX2, BMI, BMI2 and LZCNT.
int arb_has_avx2(void);

/// Whether it also has AVX-512 with VL, BW, VBMI and VBMI2, as from Ice Lake and Zen 4 on.
int arb_has_avx512(void);

/// Whether a vector addition takes two cycles, as on AMD's Zen 5. A chain of steps that wait for each other is
/// then twice as fast in ordinary registers.
int arb_has_slow_vector_steps(void);

#ifdef __cplusplus
}
#endif
