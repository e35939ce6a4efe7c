#include "moments.h"

#include <string.h>

#include "dispatch.h"

// These are the raw values of Swift's `Reason`.
enum { VALID = 0, OUTSIDE = 1, MASKED = 3 };

typedef float floats __attribute__((ext_vector_type(8)));
typedef double doubles __attribute__((ext_vector_type(8)));
typedef double totals __attribute__((ext_vector_type(4)));
typedef int32_t lanes __attribute__((ext_vector_type(8)));
typedef uint8_t bytes __attribute__((ext_vector_type(8)));

#define ALL_MASKED (0x0101010101010101ULL * MASKED)
#define WIDE(vector) __builtin_convertvector(vector, doubles)
#define WHERE(condition, vector) WIDE((floats)((lanes)(vector) & (condition)))
#define FOLDED(vector) ((vector).lo + (vector).hi)
#define TOTAL(vector) (((vector)[0] + (vector)[1]) + ((vector)[2] + (vector)[3]))

ARB_BODY float first_valid(struct arb_field_weights field, const float *values, const uint8_t *reasons, size_t stride) {
    for (size_t row = 0; row < field.rows; row++) {
        for (size_t group = 0; group < field.columns; group += 8) {
            uint64_t codes;
            memcpy(&codes, reasons + row * stride + group, sizeof codes);
            for (size_t column = group; codes != ALL_MASKED && column < group + 8; column++) {
                size_t pixel = row * stride + column;
                if (reasons[pixel] == VALID && field.weights[row * field.columns + column] > 0) return values[pixel];
            }
        }
    }
    return 0;
}

ARB_BODY struct arb_field_totals arb_field_moments_body(struct arb_field_weights field, const float *values,
                                                   const uint8_t *reasons, size_t stride) {
    // Differences from one of the values keep a small variance precise beside a large mean.
    float first = first_valid(field, values, reasons, stride);
    floats low = first;
    floats high = first;
    totals weight = 0;
    totals sum = 0;
    totals squares = 0;
    totals masked = 0;
    totals nodata = 0;
    for (size_t row = 0; row < field.rows; row++) {
        for (size_t column = 0; column < field.columns; column += 8) {
            floats share;
            floats value;
            uint64_t codes;
            __builtin_prefetch(field.weights + row * field.columns + column + 512);
            memcpy(&share, field.weights + row * field.columns + column, sizeof share);
            memcpy(&codes, reasons + row * stride + column, sizeof codes);
            if (codes == ALL_MASKED) {
                masked += FOLDED(WIDE(share));
                continue;
            }
            memcpy(&value, values + row * stride + column, sizeof value);
            lanes reason = __builtin_convertvector(__builtin_bit_cast(bytes, codes), lanes);
            lanes is_valid = (reason == VALID) & (share > 0);
            value = is_valid ? value : (floats)first;
            low = value < low ? value : low;
            high = value > high ? value : high;
            doubles valid_share = WHERE(is_valid, share);
            doubles difference = WIDE(value) - (double)first;
            doubles part = valid_share * difference;
            weight += FOLDED(valid_share);
            sum += FOLDED(part);
            squares += FOLDED(part * difference);
            if (codes == 0) continue;
            masked += FOLDED(WHERE(reason == MASKED, share));
            nodata += FOLDED(WHERE((reason > OUTSIDE) & (reason != MASKED), share));
        }
    }
    struct arb_field_totals out = {.valid.weight = TOTAL(weight), .masked = TOTAL(masked), .nodata = TOTAL(nodata)};
    if (out.valid.weight == 0) return out;
    double shift = TOTAL(sum) / out.valid.weight;
    double deviations = TOTAL(squares) - shift * TOTAL(sum);
    out.valid.mean = first + shift;
    out.valid.deviations = deviations > 0 ? deviations : 0;
    out.valid.minimum = out.valid.maximum = first;
    for (int lane = 0; lane < 8; lane++) {
        out.valid.minimum = low[lane] < out.valid.minimum ? low[lane] : out.valid.minimum;
        out.valid.maximum = high[lane] > out.valid.maximum ? high[lane] : out.valid.maximum;
    }
    return out;
}
ARB_KERNEL(struct arb_field_totals, arb_field_moments,
           (struct arb_field_weights field, const float *values, const uint8_t *reasons, size_t stride),
           (field, values, reasons, stride))
