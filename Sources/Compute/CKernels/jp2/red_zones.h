// The address sanitizer sees only where an allocation ends. Under it (scripts/fuzz-decoders), the parts of one
// allocation get gaps between them that must not be touched. Otherwise all this is nothing.
#pragma once

#if __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
enum { RED_ZONE = 64 };
#define FORBID(START, BYTES) ASAN_POISON_MEMORY_REGION(START, BYTES)
#define ALLOW(START, BYTES) ASAN_UNPOISON_MEMORY_REGION(START, BYTES)
#else
enum { RED_ZONE = 0 };
#define FORBID(START, BYTES) ((void)0)
#define ALLOW(START, BYTES) ((void)0)
#endif
