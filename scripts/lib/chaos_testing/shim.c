// scripts/chaos preloads this library into the nodes, and controls it through shared memory (shim.py).
// It pauses the threads that reach a chosen phase of a job, breaks the folders of a node, and shifts
// its clock.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <unistd.h>

// Finds the C library's function of a name.
#define REAL(name)                                                      \
    ({                                                                  \
        static __typeof__(&name) _Atomic found;                         \
        if (!found) found = (__typeof__(&name))dlsym(RTLD_NEXT, #name); \
        found;                                                          \
    })

enum { PLANNING = 1, RENDERING, ASSEMBLY, REPLICATION };
enum { FAILING = 1, READ_ONLY, HUNG };
enum { CACHE = 1, MOSAICS, JOURNAL, DISK };

// These two structures must match those in shim.py.
struct machine {
    atomic_long clock_shift, disk_fault, folder, hits;
};
struct control {
    atomic_long phase, skip, reached_by;
    struct machine machines[16];
};

// A process without shared memory uses these empty settings.
static struct control unattached;
static struct control *control = &unattached;
static long me;
static char data[PATH_MAX];

__attribute__((constructor)) static void attach(void) {
    const char *path = getenv("CHAOS_CONTROL");
    const char *node = getenv("CHAOS_NODE");
    const char *folder = getenv("CHAOS_DATA");
    const int file = path && node && folder ? REAL(open)(path, O_RDWR) : -1;
    if (file < 0) return;
    void *memory = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    if (memory == MAP_FAILED) abort();
    me = atol(node);
    (void)snprintf(data, sizeof data, "%s", folder);
    control = memory;
}

// Returns the phase of a job in which a node opens this file, or 0.
static long phase_of(const char *path, bool creates) {
    if (strstr(path, "/.probe")) return 0;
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

static bool begins(const char *text, const char *start) { return strncmp(text, start, strlen(start)) == 0; }

// Returns the folder that a path belongs to, DISK for the node's other files, or 0.
static long folder_of(const char *path) {
    if (!begins(path, data)) return 0;
    const char *rest = path + strlen(data);
    if (begins(rest, "/store")) return CACHE;
    if (begins(rest, "/mosaics")) return MOSAICS;
    // A node judges the journal by a probe beside it.
    if (begins(rest, "/journal") || begins(rest, "/.probe") || !*rest) return JOURNAL;
    return *rest == '/' ? DISK : 0;
}

// Returns whether the faulty folder contains a file. The arguments are those of openat, except that an empty
// name means the descriptor itself.
static bool is_hit(int descriptor, const char *name) {
    char path[2 * PATH_MAX] = "";
    if (*name != '/') {
        char link[64];
        (void)snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
        if (readlink(link, path, PATH_MAX - 1) < 0) return false;
        if (*name) strcat(path, "/");
    }
    strncat(path, name, PATH_MAX - 1);
    struct machine *machine = &control->machines[me];
    const long folder = folder_of(path);
    if (!folder || (machine->folder != DISK && machine->folder != folder)) return false;
    machine->hits++;
    return true;
}

// Returns whether a write or a sync fails, and sets errno if so. On a hung disk, it waits for the repair.
static bool write_fails(int file) {
    const struct machine *machine = &control->machines[me];
    const long fault = machine->disk_fault;
    if (!fault || !is_hit(file, "")) return false;
    if (fault == HUNG) {
        while (machine->disk_fault == HUNG) usleep(20000);
        return false;
    }
    errno = fault == FAILING ? EIO : EROFS;
    return true;
}

// Returns whether a file cannot be created, opened for writing, renamed or removed, and sets errno if so.
static bool is_read_only(int folder, const char *name) {
    if (control->machines[me].disk_fault != READ_ONLY || !is_hit(folder, name)) return false;
    errno = EROFS;
    return true;
}

// Defines a function that returns `failure` if the condition holds, and otherwise calls the C library.
#define GUARD(type, name, parameters, arguments, condition, failure) \
    type name parameters { return (condition) ? (failure) : REAL(name) arguments; }
#define WRITE(type, name, parameters, arguments) \
    GUARD(type, name, parameters, arguments, write_fails(file), -1)
#define CHANGE(name, parameters, arguments, folder) \
    GUARD(int, name, parameters, arguments, is_read_only(folder, path), -1)

WRITE(ssize_t, write, (int file, const void *bytes, size_t count), (file, bytes, count))
WRITE(ssize_t, pwrite, (int file, const void *bytes, size_t count, off_t at), (file, bytes, count, at))
WRITE(ssize_t, pwrite64, (int file, const void *bytes, size_t count, off64_t at), (file, bytes, count, at))
WRITE(ssize_t, writev, (int file, const struct iovec *parts, int count), (file, parts, count))
WRITE(ssize_t, sendfile, (int file, int source, off_t *at, size_t count), (file, source, at, count))
WRITE(ssize_t, copy_file_range, (int source, off64_t *from, int file, off64_t *to, size_t n, unsigned flags),
      (source, from, file, to, n, flags))
WRITE(int, ftruncate, (int file, off_t size), (file, size))
WRITE(int, ftruncate64, (int file, off64_t size), (file, size))
WRITE(int, fsync, (int file), (file))
WRITE(int, fdatasync, (int file), (file))
GUARD(int, posix_fallocate, (int file, off_t at, off_t count), (file, at, count), write_fails(file), errno)
GUARD(size_t, fwrite, (const void *bytes, size_t size, size_t count, FILE *file), (bytes, size, count, file),
      control->machines[me].disk_fault && write_fails(fileno(file)), 0)

CHANGE(unlink, (const char *path), (path), AT_FDCWD)
CHANGE(unlinkat, (int folder, const char *path, int flags), (folder, path, flags), folder)
CHANGE(remove, (const char *path), (path), AT_FDCWD)
CHANGE(rmdir, (const char *path), (path), AT_FDCWD)
CHANGE(link, (const char *source, const char *path), (source, path), AT_FDCWD)
CHANGE(rename, (const char *source, const char *path), (source, path), AT_FDCWD)
CHANGE(renameat, (int from, const char *source, int to, const char *path), (from, source, to, path), to)
// For an existing folder, a read-only disk reports EEXIST as usual.
GUARD(int, mkdir, (const char *path, mode_t mode), (path, mode),
      control->machines[me].disk_fault && access(path, F_OK) != 0 && is_read_only(AT_FDCWD, path), -1)

#define OPEN(name)                                                                  \
    int name(const char *path, int flags, ...) {                                    \
        va_list rest;                                                               \
        va_start(rest, flags);                                                      \
        const int mode = va_arg(rest, int);                                         \
        va_end(rest);                                                               \
        pause_at(path, flags & O_CREAT);                                            \
        if (flags & (O_WRONLY | O_RDWR) && is_read_only(AT_FDCWD, path)) return -1; \
        return REAL(name)(path, flags, mode);                                       \
    }
OPEN(open)
OPEN(open64)

FILE *fopen64(const char *path, const char *mode) {
    pause_at(path, *mode != 'r');
    return *mode != 'r' && is_read_only(AT_FDCWD, path) ? NULL : REAL(fopen64)(path, mode);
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
