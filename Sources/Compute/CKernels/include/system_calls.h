// Linux and glibc calls that Swift's C library module does not show.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Makes writes go past the system's cache of files, or (0) through it again: fcntl(2), O_DIRECT. 0, or -1
/// with errno set where the file system cannot.
int arb_bypass_cache(int file, int bypass);

/// Discards what libraries print with printf(3). The file descriptor 1 stays as it is.
void arb_discard_stdio_output(void);

/// Begins writing a range of a file to its disk without waiting: sync_file_range(2). A hint, it cannot fail.
void arb_start_write_back(int file, int64_t offset, int64_t length);

/// Finds the blocks for a part of a file at once, where the file system can (fallocate(2)). Otherwise a write
/// books them one by one.
void arb_set_aside(int file, int64_t offset, int64_t length);

#define ARB_LARGE_PAGE (2 << 20)

/// Memory that begins with a page, in large ones where it fills one and the system has them (madvise(2)); for
/// free(3). NULL when there is none.
void *arb_allocate_large(size_t bytes);

/// The most bytes for one write to the page cache. Larger writes get large pages, which the host of a virtual
/// machine often has to supply first, at more than twice the CPU time.
#define ARB_CACHED_WRITE (1 << 18)

/// Buffers of at least so many bytes go back to the system when they are freed: mallopt(3), M_MMAP_THRESHOLD.
void arb_return_buffers_from(size_t bytes);

/// Under `ulimit -v`, keeps glibc's arenas, which reserve 64 MiB each, within a sixteenth of that limit.
void arb_limit_arenas(void);

/// Returns 1 if a folder is on tmpfs or ramfs, so that its files take memory.
int arb_is_in_memory(const char *folder);

// A `struct stat` for GDAL, and one from it. Swift beside GDAL cannot touch it: several C modules declare that
// structure, and which one the compiler takes changes with the order in which it reads them.

/// Bytes of a `struct stat`, or a few more.
static const size_t arb_file_status_bytes = 256;

/// What a `struct stat` says.
struct arb_file_status {
    uint32_t mode;
    int64_t size;
    int64_t seconds;
    int64_t nanoseconds;
};

/// Reads a `struct stat`.
struct arb_file_status arb_read_file_status(const void *status);

/// Fills a `struct stat` for a file of `size` bytes, or a folder, that nobody may write.
void arb_fill_file_status(void *status, int is_folder, int64_t size, int64_t seconds, int64_t nanoseconds);

#ifdef __cplusplus
}
#endif
