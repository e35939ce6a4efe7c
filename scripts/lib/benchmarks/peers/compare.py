"""compare.py OURS.tif THEIRS.tif [TOLERANCE]: whether the pixels that both cover are equal.

Without a tolerance, they must have the same bits.
"""

from __future__ import annotations

import sys

import numpy as np
import rasterio
from rasterio.windows import Window


def main() -> None:
    ours, theirs = (rasterio.open(path) for path in sys.argv[1:3])
    tolerance = float(sys.argv[3]) if sys.argv[3:] else 0
    column, row = ~theirs.transform * (ours.bounds.left, ours.bounds.top)
    x, y = round(column), round(row)
    # The corners of a box in degrees may fall into other pixels.
    if (
        ours.res != theirs.res
        or max(abs(column - x), abs(row - y)) > 1e-6
        or max(abs(x), abs(y), abs(ours.width - theirs.width), abs(ours.height - theirs.height)) > 2
    ):
        sys.exit(
            f"the grids differ: {ours.shape} {ours.transform[:6]}, {theirs.shape} {theirs.transform[:6]}"
        )
    left, right = max(0, -x), min(ours.width, theirs.width - x)
    bottom = min(ours.height, theirs.height - y)
    valid = alone = differing = 0
    for top in range(max(0, -y), bottom, 1024):
        size = (right - left, min(1024, bottom - top))
        a, b = (
            ours.read(1, window=Window(left, top, *size)),
            theirs.read(1, window=Window(left + x, top + y, *size)),
        )
        has_a, has_b = ~np.isnan(a), ~np.isnan(b) & (b != theirs.nodata)
        both = has_a & has_b
        valid, alone = valid + int(both.sum()), alone + int((has_a != has_b).sum())
        a, b = a[both], b[both]
        differing += int((abs(a - b) > tolerance if tolerance else a.view("u4") != b.view("u4")).sum())
    how = f"more than {tolerance} apart" if tolerance else "with other bits"
    print(f"{valid} pixels valid in both, {alone} in one only, {differing} {how}")
    sys.exit(0 if alone == differing == 0 and valid > 0 else 1)


if __name__ == "__main__":
    main()
