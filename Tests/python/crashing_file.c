// Preloaded into a node, this crashes each process that reads a file named "crash" at or past $CRASH_OFFSET.
#include <dlfcn.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void crash_at(int file, long offset) {
    const char *first = getenv("CRASH_OFFSET");
    char link[64];
    char path[4096] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (first && offset >= strtol(first, NULL, 10) && readlink(link, path, sizeof path - 1) > 0 &&
        strstr(path, "/crash_")) {
        (void)signal(SIGSEGV, SIG_DFL);
        (void)raise(SIGSEGV);
    }
}

ssize_t pread(int file, void *target, size_t count, off_t offset) {
    crash_at(file, offset);
    return ((__typeof__(&pread))dlsym(RTLD_NEXT, "pread"))(file, target, count, offset);
}

size_t fread(void *target, size_t size, size_t count, FILE *file) {
    crash_at(fileno(file), ftell(file));
    return ((__typeof__(&fread))dlsym(RTLD_NEXT, "fread"))(target, size, count, file);
}
