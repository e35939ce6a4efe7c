#include "integers.h"

#include <math.h>

#include "dispatch.h"

enum { ROW = 512 };

// Adding and subtracting 1.5 * 2^52 rounds to the nearest even integer, also where rint() is a slow call.
ARB_BODY double nearest(float value, double factor, double offset) {
    return ((value - offset) * factor + 0x1.8p52) - 0x1.8p52;
}

ARB_BODY void arb_round_to_integers_body(const float *values, float *out, size_t n, struct arb_integers type) {
    double factor = 1 / type.scale;
    for (size_t i = 0; i < n; i++) {
        double number = nearest(values[i], factor, type.offset);
        int fits = (number >= type.low) & (number <= type.high);
        out[i] = fits ? (float)(number * type.scale + type.offset) : NAN;
    }
}
ARB_KERNEL(void, arb_round_to_integers, (const float *values, float *out, size_t n, struct arb_integers type),
           (values, out, n, type))

ARB_BODY void arb_encode_integers_body(const float *values, size_t n, void *row, struct arb_integers type) {
    uint16_t numbers[ROW + 1];
    double factor = 1 / type.scale;
    numbers[0] = 0;
    for (size_t i = 0; i < n; i++) {
        double number = nearest(values[i], factor, type.offset);
        int fits = (number >= type.low) & (number <= type.high);
        numbers[i + 1] = (uint16_t)(int32_t)(fits ? number : type.nodata);
    }
    for (size_t i = n; i < ROW; i++) numbers[i + 1] = (uint16_t)type.nodata;
    if (type.bytes == 1) {
        for (size_t i = 0; i < ROW; i++) ((uint8_t *)row)[i] = (uint8_t)(numbers[i + 1] - numbers[i]);
    } else {
        for (size_t i = 0; i < ROW; i++) ((uint16_t *)row)[i] = (uint16_t)(numbers[i + 1] - numbers[i]);
    }
}
ARB_KERNEL(void, arb_encode_integers, (const float *values, size_t n, void *row, struct arb_integers type),
           (values, n, row, type))

void arb_decode_integers(const void *row, float *values, struct arb_integers type) {
    uint16_t bits = 0;
    for (size_t i = 0; i < ROW; i++) {
        bits = type.bytes == 1 ? (uint8_t)(bits + ((const uint8_t *)row)[i]) : bits + ((const uint16_t *)row)[i];
        int32_t number = type.low < 0 ? (int16_t)bits : bits;
        values[i] = number == type.nodata ? NAN : (float)(number * type.scale + type.offset);
    }
}
