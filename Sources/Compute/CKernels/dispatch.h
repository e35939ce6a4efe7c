// One body, two wrappers, one choice: how every kernel of this target is compiled.
//
// The body is plain C or vector extensions and always inlined; `NAME_base` compiles it for baseline x86-64,
// `NAME_avx2` for AVX2, BMI and LZCNT, and `NAME` asks the processor. Neither contracts to fused multiply-add, so all give
// the same bits (Engine.md, Reproducible arithmetic); the tests compare them. On ARM `NAME_base` runs, which
// scripts/check-arm compares with x86-64.
#pragma once
#include "kernels.h"

#pragma STDC FP_CONTRACT OFF

#define ARB_BODY static inline __attribute__((always_inline))

/// For functions that run only after `arb_has_avx2` or `arb_has_avx512` said yes.
#ifdef __x86_64__
#define ARB_AVX2 __attribute__((target("avx2,bmi,bmi2,lzcnt")))
#define ARB_AVX512 __attribute__((target("avx2,bmi,bmi2,lzcnt,avx512vl,avx512bw,avx512vbmi,avx512vbmi2")))
#else
#define ARB_AVX2
#define ARB_AVX512
#endif

#define ARB_KERNEL(RESULT, NAME, PARAMETERS, ARGUMENTS)                                \
    RESULT NAME##_base PARAMETERS { return NAME##_body ARGUMENTS; }                    \
    ARB_AVX2 RESULT NAME##_avx2 PARAMETERS {                                           \
        return NAME##_body ARGUMENTS;                                                  \
    }                                                                                  \
    RESULT NAME PARAMETERS {                                                           \
        return arb_has_avx2() ? NAME##_avx2 ARGUMENTS : NAME##_base ARGUMENTS;         \
    }

/// The one NaN that leaves our kernels: quiet, positive, no payload.
#define ARB_NAN_BITS 0x7FC00000u
