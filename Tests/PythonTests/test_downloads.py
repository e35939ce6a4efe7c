"""Jobs download what their pixels need, and ask for it before they need it."""

import json
import re
import threading

import numpy as np
import rasterio
from cluster import PATIENCE
from cube_case import cube, netcdf, store
from harness import WORK
from numpy.testing import assert_allclose
from rasterio.transform import from_origin
from server_case import Case, Server, fresh


def is_late_chunk(ask, path):
    """Whether a request is for pixels after the first quarter of a cube, which planning does not read."""
    if path.is_dir():
        chunk = re.search(r"/v/(c/)?(\d+)", ask.path)
        return chunk and int(chunk[2]) >= 10
    first, last = map(int, re.findall(r"\d+", ask.headers["Range"]))
    # The dates of a classic NetCDF file lie between its pixels, and planning reads 16 KiB around each.
    return first > path.stat().st_size / 4 and last - first > 1 << 15


class Barrier:
    """Holds back the late chunks of a cube until four of them are requested at once."""

    def __init__(self, path):
        self.path = path
        self.held = set()
        self.opened = threading.Event()
        self.was_full = False

    def answer(self, ask):
        if is_late_chunk(ask, self.path) and not self.opened.is_set():
            self.held.add((ask.path, ask.headers["Range"]))
            if len(self.held) >= 4:
                self.was_full = True
            else:
                self.opened.wait(PATIENCE)
            self.opened.set()
        ask.file()


class Downloads(Case):
    def test_packed_samples(self):
        place = "EPSG:32633", from_origin(500000, 5200000, 10, 10)
        sizes = [(bits, {"tiled": bits % 2 == 1, "blockysize": 256}) for bits in range(9, 16)] + [
            (15, {"blockysize": 32})
        ]
        self.values = np.array(
            [np.random.default_rng(bits).integers(1, 1 << bits, (301, 333)) for bits, _ in sizes]
        )
        self.names = [f"files/rain_2024-07-0{day + 1}.tif" for day in range(len(sizes))]
        for name, plane, (bits, layout) in zip(self.names, self.values, sizes):
            with rasterio.open(
                self.home / name,
                "w",
                "GTiff",
                333,
                301,
                1,
                *place,
                "uint16",
                nbits=bits,
                compress="deflate",
                **layout,
            ) as file:
                file.write(plane, 1)
        self.right(*self.at(self.home))

    def test_chunks_are_requested_together_and_once(self):
        data = cube(40, 90, 90, "float64", 1 / 64)
        wide = cube(40, 200, 200, "float64", 1 / 64)
        for path, values in [
            (store(data, 2, chunks=(1, 90, 90)), data.v),
            (store(data, chunks=(1, 90, 90), shards=(2, 90, 90), compressors=None), data.v),
            (netcdf(data.assign(other=data.v), "NETCDF3_CLASSIC", ["time"]), data.v),
            (netcdf(wide, chunksizes=(1, 200, 200)), wide.v),
        ]:
            job = "--expression", "m = sum(v)", "--threads", "1", "--no-png"
            chunks = Barrier(path)
            server = Server(WORK, chunks.answer)
            done = self.call("run", f"{server.url}/{path.name}", *job, "--out", out := fresh())
            assert done.returncode == 0, done.stderr
            with rasterio.open(out / "m.tif") as file:
                assert_allclose(file.read(1), values.sum("time"))
            assert chunks.was_full, path
            assert server.bytes() < 1.2 * sum(file.stat().st_size for file in [path, *path.rglob("*")])

    def search(self, level, *words):
        """Returns the red of one field and the downloaded bytes, for items as in Earth Search v2."""
        path, server, place = fresh() / "band.tif", Server(WORK), from_origin(500000, 5200000, 10, 10)
        with rasterio.open(
            path,
            "w",
            "COG",
            1536,
            1536,
            1,
            "EPSG:32633",
            place,
            "uint16",
            compress="deflate",
            predictor=2,
            resampling="nearest",
        ) as file:
            file.write(np.random.default_rng(0).integers(level - 200, level + 200, (1, 1536, 1536)))
        for day in range(1, 5):
            assets = {}
            for name in "red", "green", "blue":
                (link := path.with_name(f"{day}-{name}.tif")).symlink_to(path)
                assets[name] = {
                    "href": f"s3://{link.relative_to(WORK)}",
                    "raster:scale": 1e-4,
                    "raster:offset": -0.1,
                    "nodata": 0,
                    "storage:refs": ["aws"],
                }
            properties = {
                "datetime": f"2024-07-0{day}T10:00:00Z",
                "constellation": "sentinel-2",
                "storage:schemes": {"aws": {"type": "aws-s3", "requester_pays": False}},
            }
            server.items.append(
                {
                    "type": "Feature",
                    "stac_version": "1.1.0",
                    "id": f"S2A_T33TWN_2024070{day}T100000_L2A",
                    "collection": "sentinel-2-l2a",
                    "bbox": [14.9, 46.7, 15.4, 47],
                    "assets": assets,
                    "properties": properties,
                }
            )
        words += (
            "--stac",
            server.url,
            "--collection",
            "sentinel-2-l2a",
            "--bbox",
            "15.01,46.93,15.02,46.94",
            "--datetime",
            "2024-07",
        )
        done = self.call(
            "run",
            *words,
            "--index",
            "red",
            "--mask",
            "none",
            "--no-png",
            "--json",
            "--out",
            out := fresh(),
            AWS_ENDPOINT_URL=server.url,
        )
        assert done.returncode == 0, done.stderr
        with rasterio.open(out / "red.tif") as file:
            return round(float(file.read(1).mean()), 3), json.loads(done.stdout)["bytesDownloaded"]

    def test_a_field_pays_little_for_the_check_of_the_offset(self):
        (red, checked), (_, needed) = self.search(1500), self.search(1500, "--offset=-1000")
        assert red == 0.05 and checked < 1.5 * needed
        assert self.search(500)[0] == 0.05
