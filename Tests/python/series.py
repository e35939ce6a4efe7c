"""Series of scenes for tests, and statistics over time as numpy computes them."""

import json
import threading
from http.server import ThreadingHTTPServer
from pathlib import Path

import numpy as np
import pandas
import rasterio
from benchmarks.catalogue import Answers
from harness import ROOT
from PIL import Image
from rasterio.transform import from_origin
from rasterio.warp import transform_bounds

CODES = {"blue": "B02", "green": "B03", "red": "B04", "nir": "B08", "swir16": "B11", "swir22": "B12"}
LEFT, TOP = 500_000, 5_200_000
UTM = rasterio.CRS.from_epsg(32633)


def read(path):
    with rasterio.open(path) as file:
        return file.read().squeeze()


def read_band(path):
    """Reads a file of a scene. Pillow opens it ten times as fast as GDAL, and a series has hundreds."""
    with Image.open(path) as image:
        return np.array(image)


def write(path, values, pixel=10, **more):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    grid = {"crs": UTM, "transform": from_origin(LEFT, TOP, pixel, pixel)}
    shape = {"height": len(values), "width": len(values[0]), "count": 1, "dtype": values.dtype}
    with rasterio.open(path, "w", driver="GTiff", **grid | shape | more) as file:
        file.write(values, 1)


class Cube:
    """The numbers of some scenes by band, date, row and column; NaN under clouds."""

    def __init__(self, scenes):
        self.scenes = sorted(scenes)
        self.times = pandas.to_datetime([scene.name.split("_")[2] for scene in self.scenes])
        is_hidden = np.isin([read_band(scene / "SCL.tif") for scene in self.scenes], [0, 1, 3, 8, 9, 10])
        self.bands = {}
        for name, code in CODES.items():
            if (self.scenes[0] / f"{code}.tif").exists():
                numbers = np.array([read_band(scene / f"{code}.tif") for scene in self.scenes], "float32")
                self.bands[name] = np.where(is_hidden | (numbers == 0), np.nan, numbers)

    def index(self, a, b):
        a, b = self.bands[a], self.bands[b]
        return ((a - b) / (a + b)).astype("float64")

    def within(self, first, last):
        return (self.times >= first) & (self.times <= pandas.Period(last).end_time)

    def summers(self, values, years, months=(6, 7, 8)):
        """The median of each year."""
        own = self.times.month.isin(months)
        return np.array([np.nanmedian(values[own & (self.times.year == year)], axis=0) for year in years])

    def dekads(self, values):
        """The median of each ten days from the first scene to the last, and their middles."""
        days = pandas.date_range(self.times[0] - pandas.Timedelta(days=11), periods=5000)
        edges = days[days.day.isin([1, 11, 21])]
        own = edges.searchsorted(self.times, side="right") - 1
        steps = np.arange(own.min(), own.max() + 1)
        nothing = np.full(values.shape[1:], np.nan)
        medians = [np.nanmedian(values[own == step], axis=0) if step in own else nothing for step in steps]
        return np.array(medians), edges[steps] + (edges[steps + 1] - edges[steps]) / 2


def forest(folder, rows, columns):
    """Writes a corner of the 140 dates of a real forest."""
    for scene in (ROOT / ".build-data/forest").iterdir():
        for file in scene.iterdir():
            write(folder / scene.name / file.name, read_band(file)[:rows, :columns])
    return Cube(folder.iterdir())


def days(times):
    return np.asarray((times - pandas.Timestamp("1970")) / pandas.Timedelta(days=1))


def holds(test, values):
    return np.where(np.isnan(values), np.nan, test)


def earliest(values):
    return np.take_along_axis(values, np.argmax(~np.isnan(values), axis=0)[None], 0)[0]


def slope(values, years):
    t = holds(np.asarray(years, float)[:, None, None], values)
    run, rise = t - np.nanmean(t, axis=0), values - np.nanmean(values, axis=0)
    return np.where(np.isfinite(t).sum(0) > 2, np.nansum(run * rise, 0) / np.nansum(run * run, 0), np.nan)


def sen(values, years):
    a, b = np.triu_indices(len(years), 1)
    slopes = (values[b] - values[a]) / (years[b] - years[a])[:, None, None]
    return np.where(np.isfinite(values).sum(0) > 2, np.nanmedian(slopes, axis=0), np.nan)


def bridged(values, times, gap):
    def pixel(series):
        t, known = days(times), ~np.isnan(series)
        before = np.maximum.accumulate(np.where(known, t, -np.inf))
        after = np.minimum.accumulate(np.where(known, t, np.inf)[::-1])[::-1]
        return (
            np.where(after - before <= gap, np.interp(t, t[known], series[known]), np.nan)
            if known.any()
            else series
        )

    return np.apply_along_axis(pixel, 0, values)


def smoothed(values, times, deviation):
    apart, known = (days(times)[None] - days(times)[:, None]) / deviation, np.isfinite(values) * 1.0
    weights = np.exp(-(apart**2) / 2) * (abs(apart) <= 4)
    sides = [np.tensordot(weights * side, known, 1) > 0 for side in (apart <= 0, apart >= 0)]
    mean = np.tensordot(weights, np.nan_to_num(values), 1) / np.tensordot(weights, known, 1)
    return np.where(sides[0] & sides[1], mean, np.nan)


def geomedian(bands):
    """Of an array by band, date, row and column."""
    bands = np.where(np.isnan(bands).any(0), np.nan, bands.astype("float64"))
    centre, numbers, known = np.nanmean(bands, axis=1), np.nan_to_num(bands), np.isfinite(bands[0])
    for _ in range(2000):
        weights = known / np.maximum(np.sqrt(((numbers - centre[:, None]) ** 2).sum(0)), 1e-9)
        centre = (numbers * weights).sum(1) / weights.sum(0)
    return centre


def land(folder, dates, size=16, bands=tuple(CODES), rows=None):
    """Scenes with four strips: a field, a lake, a forest that is cut in 2021, and one that burns in 2024."""
    chance, strip = np.random.default_rng(57), np.arange(size) * 4 // size + np.zeros((rows or size, 1), int)
    soil, leaf, water = (
        (900, 1200, 1600, 2100, 3000, 2600),
        (300, 600, 400, 3800, 1700, 800),
        (500, 700, 400, 200, 90, 60),
    )
    snow = (8000, 8000, 7900, 7000, 700, 600)
    for date in dates:
        season = np.exp(-(((date.day_of_year - 190) / 60) ** 2))
        cover = np.choose(strip, [season, 0, date.year < 2021, date < pandas.Timestamp("2024-08-10")])
        scene = folder / f"S2B_33TWM_{date:%Y%m%d}_0_L2A"
        for place, name in enumerate(CODES):
            numbers = np.where(strip == 1, water[place], soil[place] + (leaf[place] - soil[place]) * cover)
            numbers = np.where((strip == 0) & (date.month < 4), snow[place], numbers)
            if name in bands:
                noisy = numbers * chance.uniform(0.9, 1.1, strip.shape)
                write(scene / f"{CODES[name]}.tif", noisy.astype("uint16"), nodata=0)
        write(scene / "SCL.tif", np.where(chance.random(strip.shape) < 0.2, 9, 4).astype("uint8"))
    return Cube(folder.glob("S2B*"))


def box(size):
    return transform_bounds("EPSG:32633", "EPSG:4326", LEFT, TOP - 10 * size, LEFT + 10 * size, TOP)


def catalogue(cube):
    """A STAC API on loopback over a cube of `land`; it ends with the process."""
    west, south, east, north = box(cube.bands["red"].shape[-1])
    ring = [[west, south], [east, south], [east, north], [west, north], [west, south]]
    numbers = {"raster:bands": [{"scale": 0.0001, "offset": 0, "nodata": 0}]}

    class Items(Answers):
        root = cube.scenes[0].parent

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            items = [self.item(scene.name, time) for scene, time in zip(cube.scenes, cube.times)]
            page = {"type": "FeatureCollection", "features": items, "links": []}
            self.answer(200, json.dumps(page).encode(), "application/geo+json")

        def item(self, name, time):
            place = f"http://{self.headers['Host']}/{name}"
            assets = {band: {"href": f"{place}/{code}.tif"} | numbers for band, code in CODES.items()}
            facts = {"constellation": "sentinel-2", "eo:cloud_cover": 20, "s2:processing_baseline": "03.01"}
            return {
                "type": "Feature",
                "stac_version": "1.0.0",
                "id": name,
                "collection": "sentinel-2-l2a",
                "bbox": [west, south, east, north],
                "geometry": {"type": "Polygon", "coordinates": [ring]},
                "properties": facts | {"datetime": f"{time:%Y-%m-%d}T10:00:00Z"},
                "assets": assets | {"scl": {"href": f"{place}/SCL.tif"}},
            }

    server = ThreadingHTTPServer(("127.0.0.1", 0), Items)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"
