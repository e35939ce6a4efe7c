#include "kernels.h"

static int has_avx2, has_avx512;

#ifdef __x86_64__
__attribute__((constructor)) static void ask_processor(void) {
    __builtin_cpu_init();
    has_avx2 = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") &&
               __builtin_cpu_supports("bmi2") && __builtin_cpu_supports("lzcnt");
    has_avx512 = has_avx2 && __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512bw") &&
                 __builtin_cpu_supports("avx512vbmi") && __builtin_cpu_supports("avx512vbmi2");
}
#endif

int arb_has_avx2(void) { return has_avx2; }

int arb_has_avx512(void) { return has_avx512; }
