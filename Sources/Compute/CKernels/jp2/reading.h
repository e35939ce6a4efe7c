// Numbers as JPEG 2000 writes them: the upper byte first.
#pragma once
#include <stdint.h>

static inline uint32_t read16(const uint8_t *bytes) { return (uint32_t)bytes[0] << 8 | bytes[1]; }
static inline uint32_t read32(const uint8_t *bytes) { return read16(bytes) << 16 | read16(bytes + 2); }
