#define _GNU_SOURCE
#include "system_calls.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

int arb_bypass_cache(int file, int bypass) {
    int flags = fcntl(file, F_GETFL);
    if (flags < 0) return -1;
    return fcntl(file, F_SETFL, bypass ? flags | O_DIRECT : flags & ~O_DIRECT);
}

void arb_discard_stdio_output(void) {
    FILE *nowhere = fopen("/dev/null", "we");
    if (nowhere) stdout = nowhere;
}

void arb_start_write_back(int file, int64_t offset, int64_t length) {
    (void)sync_file_range(file, offset, length, SYNC_FILE_RANGE_WRITE);
}

void arb_set_aside(int file, int64_t offset, int64_t length) {
    (void)fallocate(file, FALLOC_FL_KEEP_SIZE, offset, length);
}

void *arb_allocate_large(size_t bytes) {
    void *memory;
    if (posix_memalign(&memory, bytes < ARB_LARGE_PAGE ? 4096 : ARB_LARGE_PAGE, bytes) != 0) return NULL;
    if (bytes >= ARB_LARGE_PAGE) (void)madvise(memory, bytes, MADV_HUGEPAGE);
    return memory;
}

void arb_limit_arenas(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur >> 30 > 1024) return;
    (void)mallopt(M_ARENA_MAX, limit.rlim_cur >> 30 > 1 ? (int)(limit.rlim_cur >> 30) : 1);
}

int arb_is_in_memory(const char *folder) {
    struct statfs status;
    return statfs(folder, &status) == 0 && (status.f_type == TMPFS_MAGIC || status.f_type == RAMFS_MAGIC);
}

void arb_return_buffers_from(size_t bytes) {
    (void)mallopt(M_MMAP_THRESHOLD, (int)bytes);
    // Or the heap shrinks and grows again with each smaller buffer, such as the frames between nodes.
    (void)mallopt(M_TRIM_THRESHOLD, 4 * (int)bytes);
}

_Static_assert(sizeof(struct stat) <= 256, "arb_file_status_bytes");

struct arb_file_status arb_read_file_status(const void *status) {
    const struct stat *source = status;
    return (struct arb_file_status){.mode = source->st_mode,
                                    .size = source->st_size,
                                    .seconds = source->st_mtim.tv_sec,
                                    .nanoseconds = source->st_mtim.tv_nsec};
}

void arb_fill_file_status(void *status, int is_folder, int64_t size, int64_t seconds, int64_t nanoseconds) {
    struct stat *target = status;
    memset(target, 0, sizeof *target);
    target->st_mode = is_folder ? S_IFDIR | 0555 : S_IFREG | 0444;
    target->st_size = size;
    target->st_mtim.tv_sec = seconds;
    target->st_mtim.tv_nsec = nanoseconds;
}
