// scripts/chaos preloads this library into the nodes, and controls it through shared memory (shim.py).
// It pauses the threads that reach a chosen phase of a job, and shifts the clock of a node.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

// Finds the C library's function of a name.
#define REAL(name)                                                      \
    ({                                                                  \
        static __typeof__(&name) _Atomic found;                         \
        if (!found) found = (__typeof__(&name))dlsym(RTLD_NEXT, #name); \
        found;                                                          \
    })

enum { PLANNING = 1, RENDERING, ASSEMBLY, REPLICATION };

// These two structures must match those in shim.py.
struct machine {
    atomic_long clock_shift;
};
struct control {
    atomic_long phase, skip, reached_by;
    struct machine machines[16];
};

// A process without shared memory uses these empty settings.
static struct control unattached;
static struct control *control = &unattached;
static long me;

__attribute__((constructor)) static void attach(void) {
    const char *path = getenv("CHAOS_CONTROL");
    const char *node = getenv("CHAOS_NODE");
    const int file = path && node ? REAL(open)(path, O_RDWR) : -1;
    if (file < 0) return;
    void *memory = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    if (memory == MAP_FAILED) abort();
    me = atol(node);
    control = memory;
}

// Returns the phase of a job in which a node opens this file, or 0.
static long phase_of(const char *path, bool creates) {
    if (!creates) return strstr(path, "/inputs/") && strstr(path, ".tif") ? PLANNING : 0;
    if (strstr(path, "/store/tasks/")) return RENDERING;
    const char *name = strrchr(path, '/');
    if (!name || !strstr(path, "/mosaics/work/") || strstr(name, "manifest")) return 0;
    return name[1] == '.' && name[2] >= '0' && name[2] <= '9' ? REPLICATION : ASSEMBLY;
}

static void pause_at(const char *path, bool creates) {
    const long phase = control->phase;
    if (!phase || phase_of(path, creates) != phase || atomic_fetch_sub(&control->skip, 1) > 0) return;
    long nobody = 0;
    atomic_compare_exchange_strong(&control->reached_by, &nobody, me);
    while (control->phase == phase) usleep(20000);
}

#define OPEN(name)                               \
    int name(const char *path, int flags, ...) { \
        va_list rest;                            \
        va_start(rest, flags);                   \
        const int mode = va_arg(rest, int);      \
        va_end(rest);                            \
        pause_at(path, flags & O_CREAT);         \
        return REAL(name)(path, flags, mode);    \
    }
OPEN(open)
OPEN(open64)

FILE *fopen64(const char *path, const char *mode) {
    pause_at(path, *mode != 'r');
    return REAL(fopen64)(path, mode);
}

static long shift(void) { return control->machines[me].clock_shift; }

// Converts a deadline to the real clock. Small values belong to the monotonic clock, which is not shifted.
static struct timespec unshifted(struct timespec deadline) {
    if (deadline.tv_sec > 500000000) deadline.tv_sec -= shift();
    return deadline;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    const int result = REAL(clock_gettime)(clock, now);
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec += shift();
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    const int result = REAL(gettimeofday)(now, zone);
    now->tv_sec += shift();
    return result;
}

time_t time(time_t *copy) {
    const time_t now = REAL(time)(NULL) + shift();
    if (copy) *copy = now;
    return now;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *lock, const struct timespec *until) {
    const struct timespec real = unshifted(*until);
    return REAL(pthread_cond_timedwait)(condition, lock, &real);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *until) {
    const struct timespec real = unshifted(*until);
    return REAL(sem_timedwait)(semaphore, &real);
}

int timerfd_settime(int file, int flags, const struct itimerspec *value, struct itimerspec *former) {
    const struct itimerspec real = {value->it_interval, unshifted(value->it_value)};
    return REAL(timerfd_settime)(file, flags, &real, former);
}
