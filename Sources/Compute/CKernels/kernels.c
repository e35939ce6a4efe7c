#include "kernels.h"

static int has_avx2, has_avx512, has_slow_vector_steps;

#ifdef __x86_64__
#include <cpuid.h>

static unsigned processor_family(void) {
    unsigned version = 0, unused[3];
    __get_cpuid(1, &version, &unused[0], &unused[1], &unused[2]);
    return (version >> 8 & 0xF) + (version >> 20 & 0xFF);
}

__attribute__((constructor)) static void ask_processor(void) {
    __builtin_cpu_init();
    has_avx2 = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") &&
               __builtin_cpu_supports("bmi2") && __builtin_cpu_supports("lzcnt");
    has_avx512 = has_avx2 && __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512bw") &&
                 __builtin_cpu_supports("avx512vbmi") && __builtin_cpu_supports("avx512vbmi2");
    has_slow_vector_steps = __builtin_cpu_is("amd") && processor_family() == 0x1A;
}
#endif

int arb_has_avx2(void) { return has_avx2; }

int arb_has_avx512(void) { return has_avx512; }

int arb_has_slow_vector_steps(void) { return has_slow_vector_steps; }
