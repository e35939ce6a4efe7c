#define _GNU_SOURCE
#include "disk_faults.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char watched[PATH_MAX];
static long first_failing, failing;
static atomic_long calls;
static atomic_bool is_on;

void arb_fail_reads(const char *folder, long first, long count) {
    (void)snprintf(watched, sizeof watched, "%s", folder);
    first_failing = first;
    failing = count;
    calls = 0;
    is_on = true;
}

long arb_end_failing(void) {
    is_on = false;
    return calls;
}

static bool fails(const char *path) {
    if (!is_on || strncmp(path, watched, strlen(watched)) != 0) return false;
    // GDAL looks for dozens of files that are not there, and a failure tells it the same.
    if (access(path, F_OK) != 0) return false;
    const long number = ++calls;
    if (number < first_failing || number - first_failing >= failing) return false;
    errno = EIO;
    return true;
}

static bool fails_at(FILE *file) {
    if (!is_on) return false;
    char link[64];
    char path[PATH_MAX] = {0};
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fileno(file));
    return readlink(link, path, sizeof path - 1) > 0 && fails(path);
}

// Declares `real`, the C library's function of a name.
#define REAL(name)                                                  \
    static __typeof__(&name) _Atomic found;                         \
    if (!found) found = (__typeof__(&name))dlsym(RTLD_NEXT, #name); \
    __typeof__(&name) real = found

FILE *fopen64(const char *path, const char *mode) {
    REAL(fopen64);
    return fails(path) ? NULL : real(path, mode);
}

size_t fread(void *target, size_t size, size_t count, FILE *file) {
    REAL(fread);
    return fails_at(file) ? 0 : real(target, size, count, file);
}

int stat64(const char *path, struct stat64 *facts) {
    REAL(stat64);
    return fails(path) ? -1 : real(path, facts);
}

DIR *opendir(const char *path) {
    REAL(opendir);
    return fails(path) ? NULL : real(path);
}
