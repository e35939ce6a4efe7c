// Preloaded into a node, this makes reads below $HUNG_FOLDER block while the file $HUNG_SWITCH exists.
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void wait_for_disk(int file) {
    const char *folder = getenv("HUNG_FOLDER");
    const char *hangs = getenv("HUNG_SWITCH");
    char link[64];
    char path[4096] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (!folder || !hangs || readlink(link, path, sizeof path - 1) < 0 || !strstr(path, folder)) {
        return;
    }
    while (access(hangs, F_OK) == 0) {
        sleep(1);
    }
}

ssize_t pread(int file, void *target, size_t count, off_t offset) {
    wait_for_disk(file);
    return ((__typeof__(&pread))dlsym(RTLD_NEXT, "pread"))(file, target, count, offset);
}

size_t fread(void *target, size_t size, size_t count, FILE *file) {
    wait_for_disk(fileno(file));
    return ((__typeof__(&fread))dlsym(RTLD_NEXT, "fread"))(target, size, count, file);
}
