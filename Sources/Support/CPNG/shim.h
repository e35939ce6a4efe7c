// libpng writes small images. Its simplified API handles setjmp itself, so Swift can call it.
#pragma once
#include <png.h>

// Swift cannot import these macros.
static const png_uint_32 arb_png_rgba = PNG_FORMAT_RGBA;
static inline size_t arb_png_max_bytes(const png_image *image) { return PNG_IMAGE_PNG_SIZE_MAX(*image); }
