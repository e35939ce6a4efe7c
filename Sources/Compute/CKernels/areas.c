#include "areas.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

// Smaller areas, in samples, are rounding errors.
#define MIN_AREA 1e-9
#define MIN_SIDE 1e-4
// A square pixel has this slant at a rotation of about 6 degrees.
#define MAX_SLANT 0.125

// The outline of an output pixel in source coordinates.
struct quad {
    double x[4], y[4];
};

// The part of an edge that crosses one row of samples. Its height is negative if it runs upwards.
struct edge {
    double low, high, height;
};

// An entry of the hash table of classes. It is free unless it has the number of the current pixel.
struct class_area {
    double area;
    float value;
    uint32_t pixel;
};

// What is known about the current pixel. Sums have no table.
struct tally {
    double total;
    float result;
    struct class_area *table;
    size_t slots;
    uint32_t pixel;
};

static inline double least(double a, double b) { return a < b ? a : b; }
static inline double most(double a, double b) { return a > b ? a : b; }
static inline double lowest(const double *v) { return least(least(v[0], v[1]), least(v[2], v[3])); }
static inline double highest(const double *v) { return most(most(v[0], v[1]), most(v[2], v[3])); }

// Grids in degrees miss their common edges by rounding errors.
static double snapped(double position) {
    double edge = rint(position);
    return fabs(position - edge) < 1e-6 ? edge : position;
}

// Returns false for a pixel that the projection cannot place.
static bool outline(const struct arb_area_target *target, size_t column, size_t row, struct quad *quad) {
    size_t first = row * (target->stride + 1) + column;
    size_t corners[4] = {first, first + 1, first + target->stride + 2, first + target->stride + 1};
    for (int i = 0; i < 4; i++) {
        quad->x[i] = snapped(target->xs[corners[i]]);
        quad->y[i] = snapped(target->ys[corners[i]]);
        if (!(fabs(quad->x[i]) < 1e12 && fabs(quad->y[i]) < 1e12)) return false;
    }
    return true;
}

// Returns the number of edges in a row. Their x counts from `origin`, which keeps small areas precise.
static int edges_in_row(const struct quad *quad, double top, double origin, struct edge *edges) {
    int count = 0;
    for (int i = 0; i < 4; i++) {
        int next = (i + 1) % 4;
        double from = least(most(quad->y[i], top), top + 1);
        double to = least(most(quad->y[next], top), top + 1);
        if (from == to) continue;
        double slope = (quad->x[next] - quad->x[i]) / (quad->y[next] - quad->y[i]);
        double a = quad->x[i] - origin + slope * (from - quad->y[i]);
        double b = quad->x[i] - origin + slope * (to - quad->y[i]);
        edges[count++] = (struct edge){least(a, b), most(a, b), to - from};
    }
    return count;
}

// By Green's theorem, the area to the left of `limit` is the integral of min(x, limit) dy along the outline.
static inline double area_before(const struct edge *edges, int count, double limit) {
    double area = 0;
    for (const struct edge *edge = edges; edge < edges + count; edge++) {
        double mean = limit;
        if (limit >= edge->high) {
            mean = (edge->low + edge->high) / 2;
        } else if (limit > edge->low) {
            mean -= (limit - edge->low) * (limit - edge->low) / (2 * (edge->high - edge->low));
        }
        area += mean * edge->height;
    }
    return fabs(area);
}

static inline void add_class(struct tally *tally, float value, double area) {
    uint32_t bits = 0;
    if (value != 0) memcpy(&bits, &value, sizeof bits);
    size_t slot = (size_t)((bits * 0x9E3779B97F4A7C15ULL) >> 32) & (tally->slots - 1);
    while (tally->table[slot].pixel == tally->pixel && tally->table[slot].value != value) {
        slot = (slot + 1) & (tally->slots - 1);
    }
    struct class_area *entry = &tally->table[slot];
    if (entry->pixel != tally->pixel) *entry = (struct class_area){0, value, tally->pixel};
    entry->area += area;
    if (entry->area > tally->total + MIN_AREA) {
        tally->total = entry->area;
        tally->result = value;
    }
}

static void add_quad(const struct arb_area_source *source, const struct quad *quad, struct tally *tally) {
    double origin = floor(lowest(quad->x));
    int64_t left = (int64_t)most(origin, (double)source->left);
    int64_t right = (int64_t)least(ceil(highest(quad->x)), (double)(source->left + source->width));
    int64_t top = (int64_t)most(floor(lowest(quad->y)), (double)source->top);
    int64_t bottom = (int64_t)least(ceil(highest(quad->y)), (double)(source->top + source->height));
    for (int64_t row = top; row < bottom; row++) {
        const float *samples = source->samples + (row - source->top) * source->width;
        struct edge edges[4];
        int count = edges_in_row(quad, (double)row, origin, edges);
        double before = area_before(edges, count, (double)left - origin);
        for (int64_t column = left; column < right; column++) {
            double through = area_before(edges, count, (double)(column + 1) - origin);
            double area = through - before;
            float value = samples[column - source->left];
            before = through;
            if (area <= MIN_AREA || isnan(value)) continue;
            if (tally->table) {
                add_class(tally, value, area);
            } else {
                tally->total += area * (value + source->offset);
                tally->result = (float)(tally->total - source->offset);
            }
        }
    }
}

// Makes the table at least twice as large as the number of samples under a pixel.
static bool reserve(struct tally *tally, const struct arb_area_source *source, const struct quad *quad) {
    double cells = (highest(quad->x) - lowest(quad->x) + 4) * (highest(quad->y) - lowest(quad->y) + 2);
    size_t needed = 2 * (size_t)least(cells, (double)(source->width * source->height));
    if (tally->table && tally->slots >= needed) return true;
    while (tally->slots < needed) tally->slots *= 2;
    free(tally->table);
    tally->table = calloc(tally->slots, sizeof *tally->table);
    return tally->table != NULL;
}

// Moves the western corners of a pixel across the seam of a global raster to the east, if it has any.
static bool unwrap(struct quad *quad, double period) {
    double limit = highest(quad->x) - period / 2;
    if (lowest(quad->x) >= limit) return false;
    for (int i = 0; i < 4; i++) quad->x[i] += quad->x[i] < limit ? period : 0;
    return true;
}

// gdalwarp takes a mode in the rectangle between two opposite corners. That rectangle shrinks to a line as a pixel is
// rotated or sheared, so it replaces only an outline that is nearly upright.
static void straighten(struct quad *quad) {
    if (fabs(quad->x[3] - quad->x[0]) > MAX_SLANT * fabs(quad->x[2] - quad->x[0]) ||
        fabs(quad->y[1] - quad->y[0]) > MAX_SLANT * fabs(quad->y[2] - quad->y[0])) {
        return;
    }
    double left = least(quad->x[0], quad->x[2]);
    double top = least(quad->y[0], quad->y[2]);
    double right = most(most(quad->x[0], quad->x[2]), left + MIN_SIDE);
    double bottom = most(most(quad->y[0], quad->y[2]), top + MIN_SIDE);
    *quad = (struct quad){{left, right, right, left}, {top, top, bottom, bottom}};
}

static bool resample(const struct arb_area_source *source, const struct arb_area_target *target, bool is_mode) {
    struct tally tally = {.slots = 64};
    for (size_t row = 0; row < target->height; row++) {
        for (size_t column = 0; column < target->width; column++) {
            struct quad quad;
            tally.pixel++;
            tally.total = 0;
            tally.result = NAN;
            if (outline(target, column, row, &quad)) {
                bool crosses_seam = unwrap(&quad, source->period);
                if (is_mode) straighten(&quad);
                if (is_mode && !reserve(&tally, source, &quad)) return false;
                add_quad(source, &quad, &tally);
                if (crosses_seam) {
                    for (int i = 0; i < 4; i++) quad.x[i] -= source->period;
                    add_quad(source, &quad, &tally);
                }
            }
            target->values[row * target->stride + column] = tally.result;
        }
    }
    free(tally.table);
    return true;
}

void arb_area_sum(struct arb_area_source source, struct arb_area_target target) {
    resample(&source, &target, false);
}

bool arb_area_mode(struct arb_area_source source, struct arb_area_target target) {
    return resample(&source, &target, true);
}

bool arb_area_has_gap(const float *samples, size_t count) {
    bool found = false;
    for (size_t i = 0; i < count; i++) found |= isnan(samples[i]) != 0;
    return found;
}

void arb_area_fill_gaps(float *samples, const float *others, size_t count) {
    for (size_t i = 0; i < count; i++) samples[i] = isnan(samples[i]) ? others[i] : samples[i];
}
