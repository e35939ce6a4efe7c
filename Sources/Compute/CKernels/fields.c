// Numbers of fields: how much of each pixel a polygon covers, and the pixels' values in a form that tasks can share.
#include "fields.h"

#include <math.h>
#include <string.h>

#pragma STDC FP_CONTRACT OFF

// A piece of an edge inside one row, `height` tall with its sign, from x0 to x1 ≥ x0. Each pixel gets the change that
// the piece makes to the running sum of its row: the part of the pixel to the right of the edge, and the rest one
// further (as font rasterisers sum signed areas).
static void add_piece(double *row, size_t columns, double x0, double x1, double height) {
    double width = x1 - x0;
    if (x0 >= (double)columns) return;
    if (x1 <= 0) {
        row[0] += height;
        return;
    }
    if (x0 < 0) {
        row[0] += height * (-x0 / width);
        height *= x1 / width;
        x0 = 0;
        width = x1;
    }
    if (x1 > (double)columns) {
        height *= ((double)columns - x0) / width;
        x1 = (double)columns;
        width = x1 - x0;
    }
    size_t first = (size_t)x0;
    if (first >= columns) return;
    if (x1 <= (double)(first + 1)) {
        double right = height * ((x0 + x1) / 2 - (double)first);
        row[first] += height - right;
        row[first + 1] += right;
        return;
    }
    double slope = height / width;
    for (size_t column = first; column < columns && (double)column < x1; column++) {
        double from = x0 > (double)column ? x0 : (double)column;
        double to = x1 < (double)(column + 1) ? x1 : (double)(column + 1);
        double part = slope * (to - from);
        double right = part * ((from + to) / 2 - (double)column);
        row[column] += part - right;
        row[column + 1] += right;
    }
}

static void add_edge(double *shares, size_t columns, size_t rows, double xa, double ya, double xb, double yb) {
    if (ya == yb || !(xa < (double)columns || xb < (double)columns)) return;
    double sign = 1;
    if (ya > yb) {
        double x = xa, y = ya;
        xa = xb, ya = yb, xb = x, yb = y;
        sign = -1;
    }
    if (yb <= 0 || ya >= (double)rows) return;
    double slope = (xb - xa) / (yb - ya);
    double top = ya > 0 ? ya : 0, bottom = yb < (double)rows ? yb : (double)rows;
    double from = ya > 0 ? xa : xa - ya * slope;
    for (size_t row = (size_t)top; row < rows && (double)row < bottom; row++) {
        double end = (double)(row + 1) < bottom ? (double)(row + 1) : bottom;
        double to = end == yb ? xb : xa + (end - ya) * slope;
        double *line = shares + row * (columns + 1);
        add_piece(line, columns, from < to ? from : to, from < to ? to : from, sign * (end - top));
        top = end;
        from = to;
    }
}

int arb_field_shares(const double *x, const double *y, const uint32_t *ends, size_t rings, double left, double top,
                     size_t columns, size_t rows, double least_share, double *shares) {
    memset(shares, 0, (columns + 1) * rows * sizeof *shares);
    size_t corner = 0;
    for (size_t ring = 0; ring < rings; ring++) {
        for (; corner + 1 < ends[ring]; corner++)
            add_edge(shares, columns, rows, x[corner] - left, y[corner] - top, x[corner + 1] - left, y[corner + 1] - top);
        corner = ends[ring];
    }
    int any = 0;
    for (size_t row = 0; row < rows; row++) {
        double *line = shares + row * (columns + 1);
        double sum = 0, rounded = 0;
        for (size_t column = 0; column < columns; column++) {
            // Only an edge changes the share.
            if (line[column] != 0) {
                sum += line[column];
                double share = fabs(sum);
                rounded = share < least_share ? 0 : share > 1 - least_share ? 1 : share;
                any |= share >= least_share;
            }
            line[column] = rounded;
        }
        line[columns] = 0;
    }
    return any;
}

// Floats as whole numbers in the same order.
static uint32_t ordered(float value) {
    uint32_t bits;
    // Both zeros are one value.
    value += 0.0f;
    memcpy(&bits, &value, 4);
    return bits & 0x80000000u ? ~bits : bits | 0x80000000u;
}

static float unordered(uint32_t order) {
    uint32_t bits = order & 0x80000000u ? order & 0x7FFFFFFFu : ~order;
    float value;
    memcpy(&value, &bits, 4);
    return value;
}

static float weight_of(uint64_t element) {
    uint32_t bits = (uint32_t)element;
    float weight;
    memcpy(&weight, &bits, 4);
    return weight;
}

size_t arb_field_gather(const double *shares, size_t columns, size_t rows, const float *values, const uint8_t *reason,
                        size_t stride, uint64_t *elements, double *reasons) {
    size_t count = 0;
    double valid = 0;
    for (size_t row = 0; row < rows; row++) {
        // The rows of a field lie a page or more apart, where the processor does not prefetch by itself.
        for (size_t column = 0; row + 3 < rows && column < columns; column += 16) {
            __builtin_prefetch(values + (row + 3) * stride + column);
            __builtin_prefetch(reason + (row + 3) * stride + column);
        }
        for (size_t column = 0; column < columns; column++) {
            double share = shares[row * (columns + 1) + column];
            if (share == 0) continue;
            uint8_t why = reason[row * stride + column];
            if (why != 0) {
                reasons[why < 6 ? why : 5] += share;
                continue;
            }
            valid += share;
            float weight = (float)share;
            uint32_t bits;
            memcpy(&bits, &weight, 4);
            elements[count++] = (uint64_t)ordered(values[row * stride + column]) << 32 | bits;
        }
    }
    reasons[0] += valid;
    return count;
}

// A bin keeps the first 10 bits of a value behind its leading one.
enum { bin_shift = 32 + 13, digit_bits = 10, digits = 1 << digit_bits };

static void insert_sort(uint64_t *elements, size_t count) {
    for (size_t i = 1; i < count; i++) {
        uint64_t element = elements[i];
        size_t place = i;
        for (; place > 0 && elements[place - 1] >> bin_shift > element >> bin_shift; place--)
            elements[place] = elements[place - 1];
        elements[place] = element;
    }
}

void arb_field_sort(uint64_t *elements, uint64_t *scratch, size_t count) {
    if (count < 64) {
        insert_sort(elements, count);
        return;
    }
    uint32_t places[2][digits] = {{0}};
    for (size_t i = 0; i < count; i++) {
        places[0][elements[i] >> bin_shift & (digits - 1)]++;
        places[1][elements[i] >> (bin_shift + digit_bits)]++;
    }
    for (int pass = 0; pass < 2; pass++) {
        uint32_t sum = 0;
        for (int digit = 0; digit < digits; digit++) {
            uint32_t own = places[pass][digit];
            places[pass][digit] = sum;
            sum += own;
        }
    }
    for (size_t i = 0; i < count; i++) scratch[places[0][elements[i] >> bin_shift & (digits - 1)]++] = elements[i];
    for (size_t i = 0; i < count; i++) elements[places[1][scratch[i] >> (bin_shift + digit_bits)]++] = scratch[i];
}

void arb_field_sum(const uint64_t *elements, size_t count, struct arb_field_sums *out) {
    memset(out, 0, sizeof *out);
    if (count == 0) return;
    // From one of the values, so that close numbers are not lost beside large sums. Four lanes add side by side.
    double first = unordered((uint32_t)(elements[0] >> 32));
    double weights[4] = {0}, sums[4] = {0}, squares[4] = {0};
    uint64_t lowest = UINT64_MAX, highest = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t element = elements[i];
        double share = weight_of(element), off = unordered((uint32_t)(element >> 32)) - first;
        weights[i & 3] += share;
        sums[i & 3] += share * off;
        squares[i & 3] += share * off * off;
        lowest = element < lowest ? element : lowest;
        highest = element > highest ? element : highest;
    }
    double weight = weights[0] + weights[1] + (weights[2] + weights[3]);
    double sum = sums[0] + sums[1] + (sums[2] + sums[3]);
    double square = squares[0] + squares[1] + (squares[2] + squares[3]);
    double deviations = square - sum / weight * sum;
    out->weight = weight;
    out->mean = first + sum / weight;
    out->deviations = deviations > 0 ? deviations : 0;
    out->minimum = unordered((uint32_t)(lowest >> 32));
    out->maximum = unordered((uint32_t)(highest >> 32));
}

static uint8_t *put_number(uint8_t *out, uint32_t number) {
    for (; number >= 128; number >>= 7) *out++ = (uint8_t)(number | 128);
    *out++ = (uint8_t)number;
    return out;
}

// An entry: its elements and whether they are whole pixels, the step from the value before, and else their weight.
static uint8_t *put_entry(uint8_t *out, uint32_t *last, uint32_t value, uint32_t count, double weight) {
    int partial = weight != count;
    out = put_number(out, count << 1 | (uint32_t)partial);
    out = put_number(out, value - *last);
    *last = value;
    if (partial) {
        float short_weight = (float)weight;
        memcpy(out, &short_weight, 4);
        out += 4;
    }
    return out;
}

// Brings the smallest element of a bin to its beginning and the largest to its end.
static void part(uint64_t *bin, size_t count) {
    size_t low = 0, high = 0;
    for (size_t i = 1; i < count; i++) {
        if (bin[i] < bin[low]) low = i;
        if (bin[i] >= bin[high]) high = i;
    }
    uint64_t smallest = bin[low], largest = bin[high];
    bin[low] = bin[0];
    if (high == 0) high = low;
    bin[0] = smallest;
    bin[high] = bin[count - 1];
    bin[count - 1] = largest;
}

size_t arb_field_pack(uint64_t *elements, size_t count, uint8_t *out) {
    uint8_t *start = out;
    uint32_t last = 0;
    uint64_t before = 0;
    for (size_t from = 0, to; from < count; from = to) {
        uint64_t bin = elements[from] >> bin_shift;
        for (to = from + 1; to < count && elements[to] >> bin_shift == bin;) to++;
        // Beside an empty bin it matters where exactly the values end: quantiles lie between them.
        int begins = before + 1 != bin, ends = to == count || elements[to] >> bin_shift != bin + 1;
        if (to - from > 1 && (begins || ends)) part(elements + from, to - from);
        size_t low = from + (size_t)begins, high = to - (size_t)ends;
        if (low > from)
            out = put_entry(out, &last, (uint32_t)(elements[from] >> 32), 1, weight_of(elements[from]));
        if (low < high) {
            double weight = 0;
            uint64_t sum = 0;
            for (size_t i = low; i < high; i++) {
                weight += weight_of(elements[i]);
                sum += elements[i] >> 32;
            }
            out = put_entry(out, &last, (uint32_t)(sum / (high - low)), (uint32_t)(high - low), weight);
        }
        if (high < to && to - 1 >= low)
            out = put_entry(out, &last, (uint32_t)(elements[to - 1] >> 32), 1, weight_of(elements[to - 1]));
        before = bin;
    }
    return (size_t)(out - start);
}

static const uint8_t *take_number(const uint8_t *bytes, const uint8_t *end, uint32_t *number) {
    *number = 0;
    for (int shift = 0; bytes < end && shift < 35; shift += 7) {
        *number |= (uint32_t)(*bytes & 127) << shift;
        if (*bytes++ < 128) return bytes;
    }
    return NULL;
}

size_t arb_field_unpack(const uint8_t *bytes, size_t length, float *values, uint32_t *counts, double *weights) {
    const uint8_t *end = bytes + length;
    uint32_t last = 0;
    size_t entries = 0;
    while (bytes < end) {
        uint32_t head, step;
        bytes = take_number(bytes, end, &head);
        if (bytes) bytes = take_number(bytes, end, &step);
        if (!bytes || head < 2 || step > UINT32_MAX - last) return SIZE_MAX;
        last += step;
        values[entries] = unordered(last);
        counts[entries] = head >> 1;
        weights[entries] = head >> 1;
        if (head & 1) {
            float weight;
            if (end - bytes < 4) return SIZE_MAX;
            memcpy(&weight, bytes, 4);
            bytes += 4;
            weights[entries] = weight;
        }
        entries++;
    }
    return entries;
}
