// Tells ThreadSanitizer about the contended paths of Swift's Mutex. They are in the Swift runtime, which is not
// instrumented, and hand the lock over through the kernel. Without this file, every contended lock is a race.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>
#include <stdint.h>

#define SWIFT_CALL __attribute__((swiftcall))
#define SWIFT_SELF __attribute__((swift_context))
#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"

SWIFT_CALL void annotated_lock(uint32_t thread, SWIFT_SELF void *mutex) __asm__(LOCK);
SWIFT_CALL void annotated_unlock(SWIFT_SELF void *mutex) __asm__(UNLOCK);

static __typeof__(annotated_lock) *runtime_lock;
static __typeof__(annotated_unlock) *runtime_unlock;

__attribute__((constructor)) static void find_runtime(void) {
    runtime_lock = (__typeof__(runtime_lock))dlsym(RTLD_NEXT, LOCK);
    runtime_unlock = (__typeof__(runtime_unlock))dlsym(RTLD_NEXT, UNLOCK);
}

SWIFT_CALL void annotated_lock(uint32_t thread, SWIFT_SELF void *mutex) {
    runtime_lock(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT_CALL void annotated_unlock(SWIFT_SELF void *mutex) {
    __tsan_release(mutex);
    runtime_unlock(mutex);
}
