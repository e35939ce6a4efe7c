"""function.py WAY ITEMS.json OUT: a function of methods.py over odc-stac and Dask's threads, as OUT.tif.

cheap maps the function over blocks with all dates. filtered uses map_overlap on each date's blocks.
"""

from __future__ import annotations

import argparse
import json
from pathlib import Path

from methods import box_filter, smoothed_peak
from stack import cube, write


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("way", choices=["cheap", "filtered"])
    parser.add_argument("items", type=Path)
    parser.add_argument("out")
    options = parser.parse_args(namespace=argparse.Namespace(bbox=None))
    ndvi, grid = cube(json.loads(options.items.read_text())["features"], options)
    if options.way == "cheap":
        peak = ndvi.data.rechunk({0: -1}).map_blocks(smoothed_peak, drop_axis=0, dtype="float32")
    else:
        peak = ndvi.data.map_overlap(box_filter, depth=(0, 2, 2), boundary="none", dtype="float32").max(0)
    write(options.out, peak.compute(scheduler="threads", num_workers=2), grid.transform, grid.crs.wkt)


if __name__ == "__main__":
    main()
