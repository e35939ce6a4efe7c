#include <math.h>

#include "dispatch.h"
#include "pixels.h"

// Samples are compared as WIDE, which holds them exactly up to 53 bits. A pass takes three values, which is
// all that most bands have.
#define BLANK(NAME, TYPE, WIDE) \
    ARB_BODY size_t NAME(const TYPE *src, float *dst, size_t n, struct arb_gaps gaps) { \
        WIDE low = (WIDE)gaps.low, high = (WIDE)gaps.high; \
        uint32_t met = 0; \
        for (size_t k = 0; k == 0 || k < gaps.count; k += 3) { \
            WIDE a = value(gaps, k), b = value(gaps, k + 1), c = value(gaps, k + 2); \
            for (size_t i = 0; i < n; i++) { \
                WIDE v = (WIDE)src[i]; \
                float had = dst[i]; \
                int is_gap = (v < low) | (v > high) | (v == a) | (v == b) | (v == c); \
                met += is_gap & !isnan(had); \
                dst[i] = is_gap ? NAN : had; \
            } \
        } \
        return met; \
    }

ARB_BODY double value(struct arb_gaps gaps, size_t place) { return place < gaps.count ? gaps.values[place] : NAN; }

BLANK(blank_f32, float, float)
BLANK(blank_u32, uint32_t, double)
BLANK(blank_i32, int32_t, double)
BLANK(blank_u64, uint64_t, double)
BLANK(blank_i64, int64_t, double)
BLANK(blank_f64, double, double)

ARB_BODY size_t arb_blank_gaps_body(const void *src, enum arb_sample type, float *dst, size_t n, struct arb_gaps gaps) {
    switch (type) {
    case ARB_U32: return blank_u32(src, dst, n, gaps);
    case ARB_I32: return blank_i32(src, dst, n, gaps);
    case ARB_U64: return blank_u64(src, dst, n, gaps);
    case ARB_I64: return blank_i64(src, dst, n, gaps);
    case ARB_F64: return blank_f64(src, dst, n, gaps);
    // The floats of all other types are exact.
    default: return blank_f32(dst, dst, n, gaps);
    }
}
ARB_KERNEL(size_t, arb_blank_gaps, (const void *src, enum arb_sample type, float *dst, size_t n, struct arb_gaps gaps),
    (src, type, dst, n, gaps))
