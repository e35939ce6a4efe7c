/*
 * What Swift's libraries ask of newer systems than the wheel is for: see wheel.sh.
 */
#include <math.h>

/* glibc has these anew in 2.35. The wider types neither overflow nor lose small parts. */
double hypot(double x, double y) {
    if (isinf(x) || isinf(y)) return INFINITY;
    return (double)sqrtl((long double)x * x + (long double)y * y);
}

float hypotf(float x, float y) {
    if (isinf(x) || isinf(y)) return INFINITY;
    return (float)sqrt((double)x * x + (double)y * y);
}

/* std::condition_variable::wait: GCC 12 gave it a new version, and kept the old one, which does the same. */
#define WAIT _ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE
#define TEXT_OF(name) #name
#define TEXT(name) TEXT_OF(name)
__asm__(".symver older_wait, " TEXT(WAIT) "@GLIBCXX_3.4.11");
extern void older_wait(void *condition, void *lock);

/* If the program exported this function, the dynamic linker would make it call itself for ever. */
__attribute__((visibility("hidden"))) void WAIT(void *condition, void *lock) { older_wait(condition, lock); }
