"""Long series: one place on many dates, from a disk, from a server and in a cluster."""

from __future__ import annotations

import argparse
import json
import random
import statistics
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from cluster import is_complete
from files import FileServer, certificates
from inputs import PEERS, Inputs
from measuring import Figures, Verdicts, contest, touch_memory
from nodes import Cluster

PARTS = [
    "disk",
    "statistics",
    "fill",
    "spill",
    "area",
    "deep",
    "growth",
    "server",
    "points",
    "cores",
    "overhead",
    "wide",
]
# Five kilometres, and a field of 200 m in them.
BOX, FIELD = "15.01,46.90,15.07,46.94", (15.030, 46.920, 15.033, 46.922)
WINDOW = "78,152,458,445"
MEDIAN = ("--index", "ndvi", "--select", "median", "--no-png")
Command = tuple[list[Any], None, dict[str, Path]]


def scenes(stack: Path) -> list[Path]:
    return sorted(stack.glob("S2*"))


def outline(path: Path) -> Path:
    west, south, east, north = FIELD
    ring = [[west, south], [east, south], [east, north], [west, north], [west, south]]
    field = {
        "type": "Feature",
        "properties": {"name": "a"},
        "geometry": {"type": "Polygon", "coordinates": [ring]},
    }
    path.write_text(json.dumps({"type": "FeatureCollection", "features": [field]}))
    return path


class SeriesBench:
    def __init__(self, options: argparse.Namespace, scratch: Path) -> None:
        self.options, self.scratch = options, scratch
        self.inputs, self.verdicts = Inputs(options.data), Verdicts()

    def ours(self, name: str, *words: object, before: tuple[str, ...] = (), file: str = "ndvi") -> Figures:
        def make(folder: Path) -> Command:
            places = ["--store", folder / "store", "--out", folder / "out"]
            return (
                [*before, self.options.arbutus, "run", *words, *places],
                None,
                {"tif": folder / f"out/{file}.tif"},
            )

        return Figures(name, make)

    def peer(self, name: str, way: str, items: Path, *more: str) -> Figures:
        def make(folder: Path) -> Command:
            return (
                [self.inputs.python, PEERS / "stack.py", way, items, folder / "out", *more],
                None,
                {"tif": folder / "out.tif"},
            )

        return Figures(name, make)

    def measure(self, title: str, *contenders: Figures) -> None:
        contest(list(contenders), self.options.runs, self.scratch)
        print(f"\n{title}")
        for one in contenders:
            print(f"  {one.name}: {one.wall:.1f} s, CPU {one.cpu:.2f} s, {one.peak / 1e6:.0f} MB")

    def compare(self, ours: Figures, peer: Figures, tolerance: float = 0) -> None:
        is_equal, words = self.inputs.compare(ours.outputs["tif"], peer.outputs["tif"], tolerance)
        self.verdicts.note(is_equal)
        print(f"  pixels against {peer.name}: {words}")

    def disk(self) -> None:
        for dates in (24, 73, 150, 365):
            stack = self.inputs.stack(dates)
            ours, peer = (
                self.ours("arbutus", *scenes(stack), *MEDIAN),
                self.peer("numpy", "numpy", stack / "items.json"),
            )
            self.measure(f"Median NDVI of {dates} dates of 2048 px, from the disk", ours, peer)
            self.verdicts.most("CPU / rasterio and numpy's sort", ours.cpu / peer.cpu, 0.25)
            self.compare(ours, peer)

    def statistics(self) -> None:
        stack = self.inputs.stack(73)
        several, median, peer = (
            self.ours("arbutus", *scenes(stack), "--select", "p10,median,p90,std", "--no-png"),
            self.ours("its median alone", *scenes(stack), *MEDIAN),
            self.peer("numpy", "spread", stack / "items.json"),
        )
        self.measure("p10, median, p90 and std of NDVI on 73 dates of 2048 px", several, median, peer)
        self.verdicts.most("CPU / rasterio and numpy's sort", several.cpu / peer.cpu, 0.25)
        self.verdicts.most("CPU / our median alone", several.cpu / median.cpu, 1.3)
        stack, bands = self.inputs.spectra(73, 512), "blue,green,red,nir,swir16,swir22"
        ours, peer = (
            self.ours("arbutus", *scenes(stack), "--select", "geomedian", "--index", bands, "--no-png"),
            self.peer("geomad", "geomad", stack / "items.json"),
        )
        self.measure("Geomedian of six bands on 73 dates of 512 px", ours, peer)
        self.verdicts.most("CPU / geomad", ours.cpu / peer.cpu, 0.25)

    def fill(self) -> None:
        tiles, options = self.inputs.tiles(375, 512), ("--each", "10-days", "--fill", "linear:60")

        def numpy(folder: Path) -> Command:
            words = [self.inputs.python, PEERS / "fill.py", tiles / "items.json", folder / "out"]
            return words, None, {"tif": folder / "out/2020-07-11.tif"}

        ours = self.ours("arbutus", *scenes(tiles), *MEDIAN, *options, file="ndvi_2020-07-11_2020-07-20")
        peer = Figures("numpy", numpy)
        self.measure("Filled medians of ten days, of four tiles of 512 px on 375 dates", ours, peer)
        self.verdicts.most("CPU / rasterio and numpy", ours.cpu / peer.cpu, 0.5)
        self.compare(ours, peer, 1e-6)

    def spill(self) -> None:
        stack = scenes(self.inputs.stack(365, 1024))
        little, room = (self.ours(size, *stack, *MEDIAN, "--memory", size) for size in ("500MB", "4GB"))
        self.measure("Median NDVI of 365 dates of 1024 px, by --memory", little, room)
        self.verdicts.most("memory", little.peak / 1e6, 500, " MB")
        self.verdicts.most("CPU / that with room", little.cpu / room.cpu, 1.5)
        self.compare(little, room)

    def with_constants(self, formula: str, stack: Path) -> str:
        """Replaces the area statistics by their values. Other values would change the cost of compression."""
        job = self.ours("measuring", *scenes(stack), "--expression", formula, file="z")
        job.measure(self.scratch / "numbers")
        item = json.loads(job.outputs["tif"].with_name("mosaic.json").read_text())
        for number in item["properties"]["arbutus:area_statistics"]:
            formula = formula.replace(number["text"], f"({number['value']})")
        return formula

    def area(self) -> None:
        score = "z = (median(ndvi) - area_mean(median(ndvi))) / area_std(median(ndvi))"
        for dates, size in (24, 2048), (1, 8192):
            stack = self.inputs.stack(dates, size)
            for written in score, "z = median(ndvi) > area_otsu(median(ndvi))":
                pair = written, self.with_constants(written, stack)
                measured, constant = (
                    self.ours(name, *scenes(stack), "--expression", formula, file="z")
                    for name, formula in zip(("area statistics", "constants"), pair)
                )
                self.measure(f"{written} on {dates} dates of {size} px", measured, constant)
                self.verdicts.most("CPU / that with constants", measured.cpu / constant.cpu, 2.2)
        stack, items, downloads = self.inputs.stack(24), self.scratch / "served.json", []
        with FileServer(stack, 0) as server:
            items.write_text((stack / "items.json").read_text().replace(str(stack), server.address))
            for number, formula in enumerate((score, self.with_constants(score, stack))):
                job = self.ours("from a server", items, "--expression", formula, file="z")
                job.measure(self.scratch / f"served{number}")
                downloads.append(server.counts()["bytes"])
        self.verdicts.most("downloaded bytes / those with constants", downloads[0] / downloads[1], 1.01)

    def deep(self) -> None:
        limited = ("bash", "-c", 'ulimit -n 1024 && exec "$@"', "-")
        few, many = (
            self.ours(
                f"{dates} dates",
                *scenes(self.inputs.stack(dates, 128)),
                *MEDIAN,
                "--memory",
                "500MB",
                before=limited,
            )
            for dates in (365, 3650)
        )
        self.measure("Median NDVI of 128 px with --memory 500MB and 1,024 open files", few, many)
        self.verdicts.most("memory", many.peak / 1e6, 500, " MB")
        self.verdicts.most("CPU a date, 3650 / 365", many.cpu / few.cpu / 10, 1.1)

    def growth(self) -> None:
        kinds: dict[str, list[Any]] = {
            "each date": ["--each", "date", "--no-png"],
            "each month": ["--each", "month", *MEDIAN],
            "a table": ["--each", "date", "--fields", outline(self.scratch / "field.geojson")],
            "true colour by median": ["--index", "truecolor", "--select", "median"],
            "true colour by max:ndvi": ["--index", "truecolor", "--select", "max:ndvi"],
            "medoid": ["--select", "medoid", "--no-png"],
        }
        for kind, words in kinds.items():
            few, many = (
                self.ours(f"{n} dates", *scenes(self.inputs.stack(n, 1024)), *words) for n in (36, 360)
            )
            self.measure(f"Ten times the dates of 1024 px: {kind}", few, many)
            if kind == "medoid":
                print(
                    f"  CPU a date, 360 / 36: {many.cpu / few.cpu / 10:.2f}; it compares all pairs of dates"
                )
            else:
                self.verdicts.most("CPU a date, 360 / 36", many.cpu / few.cpu / 10, 1.1)

    def far(
        self, title: str, words: list[Any], theirs: list[Any], goals: tuple[float, float]
    ) -> tuple[Figures, Figures]:
        """Us and async-geotiff, over HTTPS from a server that answers after 80 ms."""
        stack, items = self.inputs.stack(73), self.scratch / "far.json"
        own, trusted = certificates(self.scratch)
        before = ("env", f"SSL_CERT_FILE={trusted}")

        def remote(folder: Path) -> Command:
            command = [*before, self.inputs.python, PEERS / "remote.py", items, folder / "out", *theirs]
            return command, None, {"tif": folder / "out.tif"}

        ours, peer = self.ours("arbutus", items, *words, before=before), Figures("async-geotiff", remote)
        counts: dict[str, dict[str, int]] = {}
        with FileServer(stack, 0.08, own) as server:
            items.write_text((stack / "items.json").read_text().replace(str(stack), server.address))
            for _ in range(self.options.runs):
                for one in (ours, peer):
                    one.measure(self.scratch / one.name)
                    counts[one.name] = server.counts()
            places: list[Any] = [
                "--store",
                self.scratch / "arbutus/store",
                "--out",
                self.scratch / "arbutus/next",
            ]
            subprocess.run(
                [*before, self.options.arbutus, "run", items, *words, "--index", "savi", *places],
                capture_output=True,
                check=True,
            )
            again = server.counts()
        print(f"\n{title} on 73 dates, over HTTPS from a server 80 ms away")
        for one in (ours, peer):
            asked = counts[one.name]
            traffic = f"{asked['requests']} requests, {asked['bytes'] / 1e6:.0f} MB"
            print(f"  {one.name}: {one.wall:.2f} s, CPU {one.cpu:.2f} s, {traffic}")
        mine = counts[ours.name]
        self.verdicts.most("CPU / async-geotiff", ours.cpu / peer.cpu, goals[0])
        self.verdicts.most("wall / async-geotiff", ours.wall / peer.wall, goals[1])
        self.verdicts.most("requests / async-geotiff", mine["requests"] / counts[peer.name]["requests"], 1)
        self.verdicts.most("requests at once", mine["most at once"], 32)
        self.verdicts.most("bytes of the next question", 100 * again["bytes"] / mine["bytes"], 5, " %")
        return ours, peer

    def server(self) -> None:
        self.compare(
            *self.far("Median NDVI of 5 km", [*MEDIAN, "--bbox", BOX], ["--window", WINDOW], (0.65, 0.75))
        )

    def points(self) -> None:
        item = json.loads((self.inputs.stack(73) / "items.json").read_text())["features"][0]
        place, draw = item["assets"]["red"]["proj:transform"], random.Random(1).uniform
        shapes = [
            {"type": "Point", "coordinates": [place[2] + draw(0, 20480), place[5] - draw(0, 20480)]}
            for _ in range(1000)
        ]
        features = [{"type": "Feature", "properties": {}, "geometry": shape} for shape in shapes]
        system = {"type": "name", "properties": {"name": f"EPSG:{item['properties']['proj:epsg']}"}}
        file = self.scratch / "points.geojson"
        file.write_text(json.dumps({"type": "FeatureCollection", "crs": system, "features": features}))
        self.far(
            "NDVI of 1,000 points", ["--each", "date", "--fields", file], ["--points", file], (0.85, 0.85)
        )

    def cores(self) -> None:
        stack = scenes(self.inputs.stack(365))
        for rule in ("median", "mean"):
            one = self.ours("one task", *stack, "--select", rule, "--no-png", "--bbox", BOX, "--threads", "2")
            self.measure(f"The {rule} of 5 km on 365 dates, on two threads", one)
            self.verdicts.least("cores at work", one.cpu / one.wall, 1.7)

    def overhead(self) -> None:
        stack = scenes(self.inputs.stack(73, 4096))
        alone, together = self.ours("arbutus run", *stack, "--index", "ndvi", "--select", "median"), []
        for _ in range(self.options.runs):
            alone.measure(self.scratch / "alone")
            with Cluster(self.options.arbutus, self.scratch / "three", 3, "--slots", 1) as cluster:
                touch_memory()
                before, node = cluster.cpu(), cluster.nodes[1]
                node.wait(f"/jobs/{node.submit(stack, select='median')}", is_complete, 1800)
                together.append(cluster.cpu() - before)
        three = statistics.median(together)
        print("\nMedian NDVI of 73 dates of 4096 px")
        print(f"  CPU of three nodes {three:.1f} s, of arbutus run {alone.cpu:.1f} s")
        self.verdicts.most("CPU of three nodes / arbutus run", three / alone.cpu, 1.10)

    def wide(self) -> None:
        """What is good for long series must not cost wide mosaics."""
        data = self.inputs.granules("W-full")
        ours = self.ours("arbutus", data / "T10UDB", data / "T10UEB", "--mask", "none", "--offset", "0")

        def tuned(folder: Path) -> Command:
            words = [data, folder / "out", "--level", "1", "--pnglevel", "1"]
            return [self.inputs.python, PEERS / "granules.py", *words], None, {"tif": folder / "out.tif"}

        peer = Figures("tuned rasterio", tuned)
        self.measure("W-full, NDVI: two granules of 10980 px, COG and PNG", ours, peer)
        self.verdicts.most("CPU / tuned rasterio", ours.cpu / peer.cpu, 0.22)
        self.compare(ours, peer)


def series(options: argparse.Namespace) -> bool:
    """Measures the parts; whether the goals hold."""
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.scratch) as scratch:
        bench = SeriesBench(options, Path(scratch))
        for part in options.only or PARTS:
            getattr(bench, part)()
    return bool(bench.verdicts.end())
