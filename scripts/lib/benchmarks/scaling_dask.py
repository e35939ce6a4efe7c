#!/usr/bin/env python3
"""The wide and the deep workload of scaling.py on dask.distributed, under the same caps.

    scaling_dask.py --workload wide --way tuned --nodes 8

odc    odc-stac, xarray and odc-geo's save_cog_with_dask. For deep, give --dates 24: that takes 9 GB already.
tuned  futures that read with rasterio, compress their own blocks, and write them side by side into one file.

Both write a COG with overviews to a disk that all share: no PNG, no checksum, no second copy. Scheduler and
client are one more machine. Imports do not count, and dask's monitors are slowed like the workers.
The pixels are compared with those of `arbutus run`. The last line is JSON.
"""

from __future__ import annotations

import functools
import json
import os
import struct
import subprocess
import sys
import tempfile
import time
import warnings
from pathlib import Path
from typing import Any, Callable, cast

import imagecodecs
import numpy as np
import rasterio
import scaling
from numpy.typing import NDArray
from rasterio.windows import Window
from scaling_inputs import CRS, LEFT, TOP
from scaling_machines import Machines, cpu, warm_memory

Pixels = NDArray[Any]
HIDDEN, EDGE, BLOCK = [0, 1, 3, 8, 9, 10], 1024, 512
SETTINGS = {
    "DASK_DISTRIBUTED__ADMIN__TICK__INTERVAL": "1s",
    "DASK_DISTRIBUTED__ADMIN__TICK__LIMIT": "300s",
    "DASK_DISTRIBUTED__ADMIN__SYSTEM_MONITOR__INTERVAL": "5s",
    "DASK_DISTRIBUTED__WORKER__PROFILE__ENABLED": "False",
    "DASK_DISTRIBUTED__COMM__TIMEOUTS__CONNECT": "300s",
    "GDAL_DISABLE_READDIR_ON_OPEN": "EMPTY_DIR",
    "GDAL_CACHEMAX": "64",
    "OPENBLAS_NUM_THREADS": "1",
    "NUMPY_MADVISE_HUGEPAGE": "0",  # these would bypass the warm memory
    "MALLOC_TRIM_THRESHOLD_": str(1 << 30),
    "MALLOC_MMAP_THRESHOLD_": str(1 << 25),
    "PYTHONPATH": str(Path(__file__).resolve().parent),
}


def load_modules(way: str) -> None:
    from distributed.comm.inproc import global_manager

    global_manager._ip = "127.0.0.1"  # or dask looks for the route to a public address
    warnings.filterwarnings("ignore")
    for name in ("odc.stac", "odc.geo.cog", "dask.array", "dask.bag", "tifffile") if way == "odc" else ():
        __import__(name)


def by_odc(client: Any, items: list[Path], is_deep: bool, out: str) -> None:
    import odc.stac
    import pystac
    from odc.geo.cog import save_cog_with_dask
    from odc.geo.geobox import GeoBox

    _, columns, rows = layout(items)
    grid = GeoBox((rows, columns), rasterio.Affine(10, 0, LEFT, 0, -10, TOP), CRS)
    scenes: list[Any] = [pystac.Item.from_file(str(path)).make_asset_hrefs_absolute() for path in items]
    edge, bands = (EDGE, ["red", "nir", "scl"]) if is_deep else (2 * EDGE, ["red", "nir"])
    cube = odc.stac.load(scenes, bands=bands, geobox=grid, chunks={"x": edge, "y": edge})
    red, nir = cube.red.astype("float32"), cube.nir.astype("float32")
    ndvi = (nir - red) / (nir + red)
    ndvi = ndvi.where(~cube.scl.isin(HIDDEN)).median("time") if is_deep else ndvi.squeeze("time", drop=True)
    ndvi.attrs = {"nodata": float("nan")}
    rules: dict[str, Any] = {
        "compression": "deflate",
        "level": 1,
        "predictor": 3,
        "overview_resampling": "average",
    }
    save_cog_with_dask(ndvi.odc.assign_crs(CRS), out, blocksize=BLOCK, stats=False, **rules).compute()


def layout(items: list[Path]) -> tuple[list[tuple[str, int]], int, int]:
    """Folder and first column of each scene, and the size of the mosaic."""
    reds = [json.loads(path.read_text())["assets"]["red"] for path in items]
    lefts, size = [(red["proj:transform"][2] - LEFT) // 10 for red in reds], reds[0]["proj:shape"][0]
    return [(str(path.parent), left) for path, left in zip(items, lefts)], max(lefts) + size, size


opened = functools.cache(rasterio.open)


def ndvi_of(scene: str, window: Window, out: Pixels) -> None:
    red, nir = (opened(f"{scene}/{b}.tif").read(1, window=window).astype("float32") for b in ("red", "nir"))
    np.divide(nir - red, nir + red, out=out)


def first_of(scenes: list[tuple[str, int]], size: int, window: Window) -> Pixels:
    """The generated scenes have no gaps, so none is read below another."""
    values, done = np.empty((window.height, window.width), "float32"), 0
    for scene, left in scenes:
        width = min(window.width, left + size - window.col_off) - done
        if width > 0:
            part = Window(window.col_off + done - left, window.row_off, width, window.height)
            ndvi_of(scene, part, values[:, done : done + width])
            done += width
    return values


def median_of(scenes: list[tuple[str, int]], size: int, window: Window) -> Pixels:
    stack = np.empty((len(scenes), window.height, window.width), "float32")
    hidden, half = np.isin(np.arange(256), HIDDEN), Window(*(x // 2 for x in window.flatten()))
    for plane, (scene, _) in zip(stack, scenes):
        ndvi_of(scene, window, plane)
        plane[hidden[opened(f"{scene}/scl.tif").read(1, window=half)].repeat(2, 1).repeat(2, 0)] = np.nan
    median = np.empty_like(stack[0])
    for row in range(window.height):
        values = np.ascontiguousarray(stack[:, row].copy().T)
        values.sort(axis=1)
        count, at = (values == values).sum(1), np.arange(len(values))
        median[row] = (values[at, (count - 1) // 2] + values[at, count // 2]) * np.float32(0.5)
    return np.asarray(median)


def halved(values: Pixels) -> Pixels:
    def sums(a: Pixels) -> Pixels:
        rows = a[::2] + a[1::2]
        return np.asarray(rows[:, ::2] + rows[:, 1::2])

    values = np.pad(values, [(0, n % 2) for n in values.shape], "edge")
    valid = values == values
    return (
        sums(values) / 4 if valid.all() else sums(np.where(valid, values, 0)) / sums(valid.astype("float32"))
    )


def encode(values: Pixels, x: int, y: int, levels: range) -> tuple[dict[Any, Any], Pixels]:
    """Compressed blocks by level, row and column, and the pixels of the next level."""
    blocks = {}
    for level in levels:
        for top in range(0, values.shape[0], BLOCK):
            for left in range(0, values.shape[1], BLOCK):
                block = values[top : top + BLOCK, left : left + BLOCK]
                block = np.pad(block, [(0, BLOCK - n) for n in block.shape])
                planes = block.view("uint8").reshape(BLOCK, BLOCK, 4)[..., ::-1].transpose(0, 2, 1)
                deltas = np.diff(planes.reshape(BLOCK, -1), prepend=np.uint8(0))
                place = (level, ((y >> level) + top) // BLOCK, ((x >> level) + left) // BLOCK)
                blocks[place] = imagecodecs.deflate_encode(cast(bytes, deltas), level=1)
        values = halved(values)
    return blocks, values


class Part:
    """Blocks, which stay on the worker that made them."""

    def __init__(self, blocks: dict[Any, Any], rest: Pixels) -> None:
        self.blocks, self.rest = blocks, rest

    def __sizeof__(self) -> int:
        return sum(map(len, self.blocks.values()))

    def summary(self) -> tuple[dict[Any, Any], Pixels]:
        return {place: len(block) for place, block in self.blocks.items()}, self.rest

    def write(self, offsets: dict[Any, Any], out: str) -> None:
        with open(out, "r+b") as file:
            for place, block in self.blocks.items():
                os.pwrite(file.fileno(), block, offsets[place])


def render(
    window: Window, rule: Callable[..., Pixels], scenes: list[tuple[str, int]], size: int, levels: int
) -> Part:
    return Part(*encode(rule(scenes, size, window), window.col_off, window.row_off, range(levels)))


def header(columns: int, rows: int, lengths: dict[Any, Any], offsets: dict[Any, Any]) -> bytes:
    """Of a classic TIFF, with all its directories."""
    text, last = b"II*\0\x08\0\0\0", max(lengths)[0]
    for level in range(last + 1):
        places = sorted(place for place in lengths if place[0] == level)
        shorts = {258: 32, 259: 8, 262: 1, 277: 1, 317: 3, 322: BLOCK, 323: BLOCK, 339: 3}
        longs = {254: min(level, 1), 256: -(-columns >> level), 257: -(-rows >> level)}
        tags: dict[int, tuple[str, Any]] = {tag: ("H", [n]) for tag, n in shorts.items()} | {
            tag: ("I", [n]) for tag, n in longs.items()
        }
        tags |= {324: ("I", [offsets[p] for p in places]), 325: ("I", [lengths[p] for p in places])}
        tags[42113] = ("B", b"nan\0")
        if level == 0:
            tags |= {33550: ("d", [10, 10, 0]), 33922: ("d", [0, 0, 0, LEFT, TOP, 0])}
            tags[34735] = ("H", [1, 1, 0, 3, 1024, 0, 1, 1, 1025, 0, 1, 1, 3072, 0, 1, int(CRS[5:])])
        end, values = len(text) + 6 + 12 * len(tags), b""
        text += struct.pack("<H", len(tags))
        for tag, (form, numbers) in sorted(tags.items()):
            value = struct.pack(f"<{len(numbers)}{form}", *numbers)
            if len(value) > 4:
                value, values = struct.pack("<I", end + len(values)), values + value
            text += struct.pack("<HHI4s", tag, {"B": 2, "H": 3, "I": 4, "d": 12}[form], len(numbers), value)
        text += struct.pack("<I", 0 if level == last else end + len(values)) + values
    return text


def by_futures(client: Any, items: list[Path], is_deep: bool, out: str) -> None:
    scenes, columns, rows = layout(items)
    rule, edge, levels = (median_of, EDGE, 2) if is_deep else (first_of, 2 * EDGE, 3)
    xs, ys = range(0, columns, edge), range(0, rows, edge)
    windows = [Window(x, y, min(edge, columns - x), min(edge, rows - y)) for y in ys for x in xs]
    parts = client.map(functools.partial(render, rule=rule, scenes=scenes, size=rows, levels=levels), windows)
    sizes, rests = zip(*client.gather(client.map(Part.summary, parts, priority=1)))
    rest = np.block([list(rests[n : n + len(xs)]) for n in range(0, len(rests), len(xs))])
    top = Part(*encode(rest, 0, 0, range(levels, ((max(columns, rows) - 1) // BLOCK).bit_length() + 1)))
    lengths = {place: length for some in (*sizes, top.summary()[0]) for place, length in some.items()}
    offsets, at = {}, len(header(columns, rows, lengths, lengths))
    for place in sorted(lengths, key=lambda place: (-place[0], place)):
        offsets[place], at = at, at + lengths[place]
    Path(out).write_bytes(header(columns, rows, lengths, offsets))
    holders = client.who_has(parts)
    writes = [
        client.submit(Part.write, part, {p: offsets[p] for p in own}, out, workers=list(holders[part.key]))
        for part, own in zip(parts, sizes)
    ]
    top.write(offsets, out)
    client.gather(writes)


def worker(port: str, number: str, way: str) -> None:
    import asyncio

    from distributed import Worker

    async def serve() -> None:
        own = int(port) + 2 + 2 * int(number)
        addresses = {"host": "127.0.0.1", "port": own, "dashboard_address": f"127.0.0.1:{own + 1}"}
        async with Worker(f"tcp://127.0.0.1:{port}", nthreads=1, memory_limit=0, **addresses) as one:
            await one.finished()

    load_modules(way)
    asyncio.run(serve())


def head(port: str, count: str, way: str, workload: str, scenes: str, folder: str) -> None:
    """Scheduler and client. Files in the folder say when all are ready, when to go, and when it is done."""
    import distributed.scheduler

    distributed.scheduler.heartbeat_interval = lambda _: 5
    load_modules(way)
    addresses = {"scheduler_port": int(port), "dashboard_address": f"127.0.0.1:{int(port) + 1}"}
    cluster = distributed.LocalCluster(
        n_workers=0, host="127.0.0.1", scheduler_kwargs={"dashboard": False}, **addresses
    )
    client = distributed.Client(cluster)
    while len(client.nthreads()) < int(count):
        time.sleep(0.2)
    Path(folder, "ready").touch()
    while not Path(folder, "go").exists():
        time.sleep(0.02)
    items = sorted(Path(scenes).glob("*/item.json"))
    (by_odc if way == "odc" else by_futures)(client, items, workload == "deep", f"{folder}/ndvi.tif")
    Path(folder, "done").touch()
    time.sleep(3600)


def measure(machines: Machines, count: int, scenes: Path) -> dict[Any, Any]:
    options, folder = machines.options, machines.folder

    def start(name: str, role: str, *words: object) -> subprocess.Popen[bytes]:
        code = f"import sys, scaling_dask; scaling_dask.{role}(*sys.argv[1:])"
        settings = (f"{key}={value}" for key, value in SETTINGS.items())
        return machines.start(name, "env", *settings, sys.executable, "-c", code, options.port, *words)

    def wait_for(file: str) -> None:
        while not (folder / file).exists():
            for name in (name for name, process in processes.items() if process.poll() is not None):
                sys.exit(f"{name} ended: {machines.log(name)}")
            time.sleep(0.05)

    processes = {"head": start("head", "head", count, options.way, options.workload, scenes, folder)}
    processes |= {f"n{n}": start(f"n{n}", "worker", n, options.way) for n in range(count)}
    wait_for("ready")
    machines.throttle()
    before, began = [cpu(process) for process in processes.values()], time.monotonic()
    (folder / "go").touch()
    wait_for("done")
    seconds = round(time.monotonic() - began, 1)
    used = [round(cpu(process) - at, 2) for process, at in zip(processes.values(), before)]
    return {"nodes": count, "complete": seconds, "cpu_head": used[0], "cpu_workers": used[1:]}


def are_equal(one: Path, other: Path) -> bool:
    with rasterio.Env(GDAL_CACHEMAX=64), rasterio.open(one) as a, rasterio.open(other) as b:
        pairs = ((a.read(1, window=w), b.read(1, window=w)) for _, w in a.block_windows(1))
        return a.transform == b.transform and all(np.array_equal(*pair, equal_nan=True) for pair in pairs)


def main() -> int:
    from rio_cogeo.cogeo import cog_validate

    parser = scaling.arguments(__doc__)
    parser.add_argument("--way", choices=["odc", "tuned"], default="tuned")
    parser.add_argument("--reference", type=Path, help="ndvi.tif of arbutus run, if it is made already")
    options = parser.parse_args()
    if options.workload not in ("wide", "deep") or options.scenes != "shared" or options.link:
        parser.error("only wide and deep, from a shared disk and on loopback")
    scenes, request = scaling.prepare(options)
    runs = []
    with tempfile.TemporaryDirectory(dir=options.data) as scratch, warm_memory(options.warm):
        if not options.reference:
            with Machines(Path(scratch, "alone"), options) as machines:
                scaling.run_alone(machines, request)
                options.reference = (machines.folder / "out/ndvi.tif").rename(Path(scratch, "ours.tif"))
        for count in options.nodes:
            with Machines(Path(scratch, "cluster"), options) as machines:
                figures = measure(machines, count, scenes)
                out = (machines.folder / "ndvi.tif").rename(Path(scratch, "theirs.tif"))
            figures |= {"output_mb": round(out.stat().st_size / 1e6), "cog": cog_validate(out, quiet=True)[0]}
            runs.append(figures | {"equal": are_equal(options.reference, out)})
    facts = {"workload": options.workload, "way": options.way}
    print(json.dumps({**facts, "share": None if options.quick else options.share, "runs": runs}))
    return int(not all(one["equal"] for one in runs))


if __name__ == "__main__":
    sys.exit(main())
