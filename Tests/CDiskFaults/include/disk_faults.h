// Makes single reads of a folder fail as those of a broken disk do. The tests' program has its own fopen,
// fread, stat and opendir for that, which GDAL calls in place of those of the C library.
#pragma once

/// From now on the calls about files below `folder` are counted from 1, and `count` of them fail with EIO,
/// from number `first` on. One test at a time may use this.
void arb_fail_reads(const char *folder, long first, long count);

/// No call fails any more. Returns how many there were.
long arb_end_failing(void);
