// All headers, so that the compiler notices a new one: of a folder it remembers what it found there first.
#include "deflate.h"
#include "encoding.h"
#include "fields.h"
#include "hashing.h"
#include "jpeg2000.h"
#include "kernels.h"
#include "pixels.h"
#include "system_calls.h"
