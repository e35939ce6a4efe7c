from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from base64 import b64encode
from collections.abc import Iterable, Mapping
from contextlib import suppress
from html import escape
from numbers import Integral
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

from ._arrays import dataset, joined_slices, points
from ._errors import ArbutusError, missing_package
from ._grids import aligned
from ._job_inputs import MosaicOutput
from ._kept import KeptFiles
from ._legend import colour_bar, grid_words
from ._program import call, program
from ._request import fields as request_of
from ._tables import read_table
from ._training import note_table
from ._wording import in_python

if TYPE_CHECKING:
    import ipyleaflet
    import pandas
    import xarray


class Mosaic:
    """The result of a finished job.

    `run`, `Job.wait` and `Job.fetch` return a `Mosaic`. You can also create one from an output folder of
    `arbutus run` or `arbutus fetch`.

    Attributes:
        item: The STAC item of the result, with its footprint, dates, scenes, statistics and files.
    """

    _like: dict[str, Any] | None = None

    def __init__(self, folder: str | os.PathLike[str]) -> None:
        if "://" in str(folder):
            raise ArbutusError("a Mosaic needs a local folder; download the result, or pass its URL to run")
        self._place = str(Path(folder).expanduser().absolute())
        try:
            self.item: dict[str, Any] = json.loads(Path(self._place, "mosaic.json").read_bytes())
        except FileNotFoundError:
            raise ArbutusError(f"there is no mosaic in {self._place}: it has no mosaic.json") from None
        folder = Path(self._place)
        sheets = [str(path.relative_to(folder)) for path in folder.glob("sheets/*/*.tif")]
        sidecars = [path.name for ending in ("qml", "csvt") for path in folder.glob(f"*.{ending}")]
        names = {
            "mosaic.json",
            "provenance.json",
            *sidecars,
            *map(_name, self.item["assets"].values()),
            *sheets,
        }
        self._kept = KeptFiles(folder, names)

    # How its files are reached; those of a job lie on nodes.

    def _read(self, name: str) -> bytes:
        return (self._kept.folder / name).read_bytes()

    def _path(self, name: str) -> str:
        return str(self._kept.path(name))

    def _lasting_path(self, name: str) -> str:
        """Returns a path that stays valid for arrays that are read lazily."""
        self._kept.outlive()
        return str(self._kept.folder / name)

    def _small(self, name: str, side: int) -> bytes:

        command = [program(), "thumbnail", str(self._kept.folder / name), "--side", str(side)]
        return subprocess.run(command, capture_output=True, check=True).stdout

    def _options(self) -> dict[str, str]:
        """Returns the GDAL configuration options for reading the files."""
        return {"GDAL_DISABLE_READDIR_ON_OPEN": "EMPTY_DIR"}

    @property
    def files(self) -> dict[str, str]:
        """A dictionary with the path or URL of each output file, keyed by its STAC asset name.

        For example, `files["ndvi"]` is the GeoTIFF of NDVI. For a job on a cluster, the values are URLs. If
        the cluster is private, a program that opens them must send the header `Authorization: Bearer TOKEN`.
        """
        return {key: self._path(_name(asset)) for key, asset in self.item["assets"].items()}

    @property
    def notes(self) -> list[str]:
        """Messages that explain the choices that Arbutus made for zonal statistics.

        They say which column identifies the zones, which layer and CRS of the vector file were used, and
        how the dates were combined.
        """
        with suppress(OSError, ArbutusError):
            if self._files("text"):
                return list(map(in_python, json.loads(self._read("provenance.json")).get("fieldNotes", ())))
        return []

    @property
    def summary(self) -> dict[str, Any]:
        """The grid, the warnings, the statistics of each raster, and the values of area statistics.

        For example, `summary["areaStatistics"][0]["value"]` is the threshold that `area_otsu` has chosen.
        """
        facts, provenance = self.item["properties"], json.loads(self._read("provenance.json"))
        rows, columns = facts.get("proj:shape", (None, None))
        rasters = self._files("image").items()
        return {
            "crs": facts.get("proj:code") or facts.get("proj:wkt2"),
            "columns": columns,
            "rows": rows,
            "products": [{"name": key, **asset["bands"][0].get("statistics", {})} for key, asset in rasters],
            "areaStatistics": facts.get("arbutus:area_statistics", []),
            "warnings": provenance.get("warnings", []),
        }

    def output(self, name: str) -> MosaicOutput:
        """Returns one output, such as `"ndvi"` or `"ndvi_2024-07"`, as an input for another job."""
        return MosaicOutput(self, name)

    def _as_input(self, option: str, output: str | None = None) -> Any:
        """Returns the paths that an option needs, which have this result even if a later run replaced it."""
        folder = self._kept.path("mosaic.json").parent
        if option in ("layer", "layers") or (option == "scenes" and output is None):
            return str(folder / (output or ""))
        series = {one["name"]: one["index"] for one in self.item["properties"].get("arbutus:mosaics", ())}
        rasters = self._files("image")
        paths = [
            str(folder / _name(asset))
            for key, asset in rasters.items()
            if output in (None, key, series.get(key))
        ]
        if not paths or (option != "scenes" and len(paths) > 1):
            raise ArbutusError(
                f"{option} needs one of the rasters {', '.join(rasters)}; choose it with output(name)"
            )
        return paths if option == "scenes" else paths[0]

    def _say_notes(self) -> None:
        for note in self.notes:
            print(note, file=sys.stderr)

    def to_xarray(self, chunks: Any = 2048) -> xarray.Dataset:
        """Opens the mosaic as an xarray Dataset with one variable per index and the dimensions time, y, x.

        The Dataset has a CRS, and nodata is NaN. Pixels are loaded lazily, in square Dask chunks that are
        `chunks` pixels wide. As in xarray, `chunks` may also be a dictionary of dimensions, `{}`, `"auto"` or
        -1, and None loads the pixels at once. Requires `pip install 'arbutus_eo[xarray]'`.

        - In a geographic CRS, the spatial dimensions are called `latitude` and `longitude`. If you passed an
          array as `like`, they have the same names as in that array.
        - The time of a composite is the time of its first scene. A time series also has the coordinate
          `period`.
        - If a Python function returned a variable without time, that variable has only y and x. A further
          dimension of its result is restored.
        - True colour is returned as the variables `red`, `green` and `blue`, which hold reflectance.
        """
        is_side = isinstance(chunks, Integral) and int(chunks) > 0
        data = joined_slices(self._dataset(int(chunks) if is_side else 2048), self.item)
        data = aligned(data, self._like) if self._like else data
        if chunks is None:
            return data.load()
        if isinstance(chunks, Mapping):
            # As in odc-stac, x and y also name longitude and latitude.
            names = dict(zip("yx", data.odc.spatial_dims))
            chunks = {names.get(name, name): size for name, size in chunks.items()}
        try:
            return data if is_side else data.chunk(chunks)
        except (TypeError, ValueError, ZeroDivisionError) as error:
            raise ArbutusError(f"cannot use chunks={chunks!r}: {error}") from None

    def _dataset(self, chunks: int) -> xarray.Dataset:
        try:
            import odc.stac  # noqa: F401
            import rasterio
        except ImportError as error:
            raise missing_package(error) from None
        options, rasters = self._options(), self._files("image")
        if not rasters:
            raise ArbutusError(
                "the result has no rasters: either no pixel is valid, "
                "or the job made tables, which table() returns"
            )
        rasters = {key: asset | {"href": self._lasting_path(_name(asset))} for key, asset in rasters.items()}
        order: list[str] = []
        with suppress(OSError, ArbutusError):  # without it, by name
            request = json.loads(self._read("provenance.json"))["request"]
            order = [index.partition("=")[0].strip() for index in request.get("indices", ())]
            order += [own["name"] for own in request.get("expressions", ())]
        with rasterio.Env(**options):
            return dataset(self.item, rasters, order, chunks)

    def explore(
        self,
        *,
        map: ipyleaflet.Map | None = None,
        name: str | None = None,
        output: str | None = None,
        period: str | None = None,
    ) -> ipyleaflet.Map:
        """Shows the rasters in their own colours on an interactive map in a notebook, and returns the map.

        The arguments are the same as for the function `explore`. Requires `pip install 'arbutus_eo[map]'`.
        """
        from ._map import result_map

        return result_map(self, map, name, output, period)

    def series(self, lon: Any, lat: Any) -> pandas.DataFrame:
        """Returns the values at one or more points as a DataFrame with one row per point, date and index.

        `lon` and `lat` are coordinates in degrees, or lists of coordinates. The column `point` numbers the
        points from 0. Points outside the mosaic get NaN. Requires `pip install 'arbutus_eo[xarray]'`.
        """
        import numpy
        import pyproj
        import xarray

        data = self._dataset(chunks=512)
        if "time" not in data.dims:
            data = data.expand_dims(time=[numpy.datetime64("NaT", "s")])
        grid, (east, north) = data.odc.geobox, points(lon, lat)
        place = pyproj.Transformer.from_crs(4326, grid.crs.to_wkt(), always_xy=True).transform(east, north)
        # As in tables, a point on an edge belongs to the pixel that begins there.
        across, _, left, _, down, top = self.item["properties"]["proj:transform"][:6]
        row, column = (place[1] - top) / down + 1e-6, (place[0] - left) / across + 1e-6
        pixels = numpy.floor([row, column % (360 / across) if grid.crs.geographic else column])
        is_inside = ((pixels >= 0) & (pixels < [[grid.height], [grid.width]])).all(axis=0)
        chosen = (
            xarray.DataArray(numpy.where(is_inside, own, 0).astype(int), dims="point") for own in pixels
        )
        values = data.isel(dict(zip(grid.dims, chosen))).where(xarray.DataArray(is_inside, dims="point"))
        frame = (
            values.to_array("index").to_dataframe("value", dim_order=["point", "time", "index"]).reset_index()
        )
        frame = frame.rename(columns={"time": "date"}).set_index("date")
        return frame[[name for name in ("point", "period", "index", "value") if name in frame]]

    def table(
        self,
        fields: Any = None,
        field_id: str | None = None,
        *,
        radius: float | None = None,
        pixels: bool = False,
        keep: str | Iterable[str] = (),
        inset: float | None = None,
        field_layer: str | None = None,
        field_place: str | Iterable[str] | None = None,
        field_crs: Any = None,
        columns: str | Iterable[str] = (),
        by: str | None = None,
        statistics: str | Iterable[str] = (),
    ) -> pandas.DataFrame:
        """Returns zonal statistics as a DataFrame with one row per index, date and zone.

        Without `fields`, this method returns the table that the job computed, so the job must have been run
        with `fields`. With `fields`, the `arbutus` program on this machine computes a new table from the
        rasters of this mosaic. `fields` can be the path of a file with polygons or points, GeoJSON, a shapely
        geometry or a GeoDataFrame.

        The other arguments are the same as for `run`. For example, `pixels=True` returns one row per pixel.
        The page "Zonal statistics" of the manual describes the columns. The DataFrame's `attrs["notes"]`
        holds the messages of `Mosaic.notes`. Requires pandas.
        """

        given = {
            "radius": radius,
            "keep": keep,
            "inset": inset,
            "columns": columns,
            "by": by,
            "statistics": statistics,
            "field_layer": field_layer,
        }
        given |= {"field_place": field_place, "field_crs": field_crs, "fields": fields}
        options = request_of((), given)
        path = options.pop("fields", "")
        words = [
            f"--{name.replace('_', '-')}={value}"
            for name, own in options.items()
            for value in (own if isinstance(own, Iterable) and not isinstance(own, str) else [own])
        ] + (["--pixels"] if pixels else [])
        if fields is not None or by or columns:
            with TemporaryDirectory(prefix="arbutus-") as folder:
                place = Path(folder)
                words += [] if field_id is None else [f"--field-id={field_id}"]
                if path.startswith("{"):
                    Path(folder, "fields").write_text(path, encoding="utf-8")
                    path = f"{folder}/fields"
                if hasattr(self, "_kept"):
                    place = self._kept.folder
                else:  # its files lie on nodes
                    self._copy_rasters(place)
                words += ["--fields", path] if path else []
                call("table", str(place), *words, "--out", f"{folder}/table")
                made = Mosaic(f"{folder}/table")
                made._say_notes()
                return made.table()
        if words:
            raise ArbutusError(
                "options such as radius and keep require the argument fields; "
                "to apply them to the job's own fields, pass them to run()"
            )
        table = self._table()
        table.attrs["notes"] = self.notes
        return table

    def _table(self) -> pandas.DataFrame:
        import pandas

        kinds = self.item["properties"].get("arbutus:kept_kinds", [])
        frames = {
            key: read_table(self._read(_name(asset)), kinds) for key, asset in self._files("text").items()
        }
        if not frames:
            raise ArbutusError(
                "the job made no table, because it was run without fields; "
                'pass the zones to this method, as in table("parcels.gpkg")'
            )
        if list(frames) == ["pixels"] and list(frames["pixels"])[1:3] != ["from", "to"]:
            note_table(frames["pixels"], self._read("provenance.json"))
            return frames["pixels"]
        # A kept column of that name makes room, as those do that the table has itself.
        frames = {key: frame.rename(columns={"index": "index_1"}) for key, frame in frames.items()}
        return pandas.concat(frames, names=["index"]).reset_index("index").reset_index(drop=True)

    def _copy_rasters(self, folder: Path) -> None:
        """Copies the STAC item and the data rasters to a folder, including the sheets of a VRT."""
        (folder / "mosaic.json").write_text(json.dumps(self.item), encoding="utf-8")
        for name in map(_name, self._files("image").values()):
            content = self._read(name)
            (folder / name).write_bytes(content)
            text = content.decode() if name.endswith(".vrt") else ""
            for sheet in set(re.findall(r">(sheets/\d+-\d+/[\w.-]+\.tif)<", text)):
                (folder / sheet).parent.mkdir(parents=True, exist_ok=True)
                (folder / sheet).write_bytes(self._read(sheet))

    def _files(self, kind: str) -> dict[str, dict[str, Any]]:
        """Returns the data assets of one media type: `image` for rasters, or `text` for tables."""
        files = self.item["assets"].items()
        return {key: file for key, file in files if "data" in file["roles"] and file["type"].startswith(kind)}

    # What a notebook shows.

    def __repr__(self) -> str:
        return f"<Mosaic {self._place}: {', '.join(self._files(''))}>"

    def _pictures(self, most: int, side: int) -> dict[str, bytes]:
        found = [(key, asset) for key, asset in self.item["assets"].items() if "visual" in asset["roles"]]
        return {key.removesuffix("-png"): self._small(_name(asset), side) for key, asset in found[:most]}

    def _colour_bar(self, name: str) -> str:
        with suppress(OSError, ArbutusError):  # a folder without its styles shows the pictures alone
            return colour_bar(self._read(f"{name}.qml").decode())
        return ""

    def _repr_png_(self) -> bytes | None:
        return next(iter(self._pictures(1, 512).values()), None)

    def _repr_html_(self) -> str:
        if self._files("text"):
            return str(self.table().to_html(max_rows=10))
        rows = {key: asset["bands"][0].get("statistics", {}) for key, asset in self._files("image").items()}
        side = 400 if len(rows) < 3 else 200
        pictures = "".join(
            f'<figure style="margin:0 8px 8px 0"><img alt="{escape(name)}" src="data:image/png;base64,'
            f'{b64encode(picture).decode()}" style="width:{side}px;max-height:{side}px;object-fit:contain;'
            f'image-rendering:pixelated">{self._colour_bar(name)}<figcaption>{escape(name)}</figcaption></figure>'
            for name, picture in self._pictures(most=8, side=side).items()
        )
        lines = "".join(
            f"<tr><th>{escape(name)}</th>"
            + "".join(f"<td>{facts[key]:.3g}</td>" if key in facts else "<td>–</td>" for key in _COLUMNS)
            + "</tr>"
            for name, facts in rows.items()
        )
        heads = "".join(f"<th>{word}</th>" for word in _COLUMNS.values())
        measured = "".join(
            f"<p><code>{escape(one['text'])}</code> {escape(one.get('period', ''))} = {one['value']:.4g}</p>"
            for one in self.item["properties"].get("arbutus:area_statistics", [])[:12]
            if one.get("value") is not None
        )
        title = escape(self.item["properties"].get("title") or "")
        return (
            f"<div><b>{title}</b> {grid_words(self.item)}"
            f'<div style="display:flex;flex-wrap:wrap">{pictures}</div>'
            f"<table><tr><th></th>{heads}</tr>{lines}</table>{measured}</div>"
        )


_COLUMNS = {"mean": "mean", "minimum": "minimum", "maximum": "maximum", "valid_percent": "% valid"}


def _name(asset: dict[str, Any]) -> str:
    return str(asset["href"]).removeprefix("./")
