"""Numbers of fields with Python's usual tools: zonal.py make|measure FIELDS OUT.csv SCENE…

make draws FIELDS over the first scene, and takes their number in place of OUT.csv.
measure reads each scene's bands with rasterio, computes
NDVI in numpy and hands it to exactextract; OUT.csv gets a row for each field and date.
"""
import json
import math
import pathlib
import random
import sys


def make(path, scene, count):
    import geopandas
    import rasterio
    from shapely.geometry import Polygon

    chance = random.Random(7)
    with rasterio.open(scene / "B04.tif") as band:
        bounds, crs = band.bounds, band.crs
    shapes = []
    side = math.isqrt(count)
    width, height = (bounds.right - bounds.left) / side, (bounds.top - bounds.bottom) / side
    for number in range(count):
        # Neighbours with hedges and roads between them, as in a cadastre: most of the land, nothing twice.
        left, bottom = bounds.left + number % side * width, bounds.bottom + number // side * height
        corners = [(0, 0), (1, 0), (1, 1), (0, 1)]
        shapes.append(Polygon([(left + width * abs(x - chance.uniform(0.01, 0.15)),
                                bottom + height * abs(y - chance.uniform(0.01, 0.15))) for x, y in corners]))
    names = [f"parcel-{number}" for number in range(count)]
    geopandas.GeoDataFrame({"name": names}, geometry=shapes, crs=crs).to_file(path, driver="GPKG")


def measure(path, out, scenes):
    import geopandas
    import numpy
    import pandas
    import rasterio
    from exactextract import exact_extract
    from exactextract.raster import NumPyRasterSource

    fields = geopandas.read_file(path)
    quantiles = [f"quantile(q={share})" for share in (0.1, 0.25, 0.5, 0.75, 0.9)]
    tables = []
    for scene in scenes:
        bands = []
        for name in ("B04", "B08"):
            with rasterio.open(scene / f"{name}.tif") as band:
                number = band.read(1)
                value = numpy.maximum(number.astype("float32") - 1000, 0)
                value[number == 0] = numpy.nan
                bands.append(value)
                bounds, crs = band.bounds, band.crs
        red, nir = bands
        with numpy.errstate(invalid="ignore"):
            index = (nir - red) / (nir + red)
        source = NumPyRasterSource(index, *bounds, srs_wkt=crs.to_wkt())
        table = exact_extract(source, fields, ["mean", "stdev", "min", "max", "count", *quantiles],
                              include_cols=["name"], output="pandas")
        table.insert(1, "date", json.loads((scene / "item.json").read_text())["properties"]["datetime"][:10])
        tables.append(table)
    pandas.concat(tables).to_csv(out, index=False)


if __name__ == "__main__":
    word, fields, out, *scenes = sys.argv[1:]
    scenes = [pathlib.Path(scene) for scene in scenes]
    make(fields, scenes[0], int(out)) if word == "make" else measure(fields, out, scenes)
