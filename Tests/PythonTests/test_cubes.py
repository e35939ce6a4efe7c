"""Cubes as xarray, netCDF4, zarr and GDAL write them: from disks, servers and other nodes."""

import itertools
import json
import shutil
import subprocess
import threading
from http.server import ThreadingHTTPServer

import netCDF4
import numpy as np
import pandas
import pyproj
import pytest
import rasterio
import rasterio.shutil
import xarray
import zarr
from cluster import Cluster
from cube_case import RANDOM, Case, Files, cube, fresh, in_month, netcdf, projected, stack, store
from harness import PROGRAM, WORK
from numpy.testing import assert_allclose, assert_array_equal


class Places(Case):
    def test_any_order_direction_and_chunks(self):
        self.check_layouts(range(7))

    @pytest.mark.nightly
    def test_more_orders_directions_and_chunks(self):
        self.check_layouts(range(7, 24))

    def check_layouts(self, numbers):
        """The number chooses the type, the order of the axes, and one of seven ways to store a cube."""
        for number in numbers:
            kind = ["float32", "int16", "float64", "int8", "int32"][number % 5]
            data = cube(
                5, *RANDOM.permutation([RANDOM.integers(2, 40), RANDOM.integers(2, 600)]), kind, 1 / 64
            )
            turned = data.isel({axis: slice(None, None, RANDOM.choice([1, -1])) for axis in data.dims})
            turned = turned.transpose(*list(itertools.permutations(data.v.dims))[number % 6])
            chunks = tuple(int(RANDOM.integers(1 + size // 20, size + 1)) for size in turned.v.shape)
            way, options = [
                (netcdf, {"chunksizes": chunks, "zlib": True, "shuffle": number < 12}),
                (netcdf, {"chunksizes": chunks, "fletcher32": True} if number % 2 else {}),
                (
                    netcdf,
                    {
                        "kind": ["NETCDF3_CLASSIC", "NETCDF3_64BIT"][number % 2],
                        "unlimited": turned.v.dims[: number // 12 % 2],
                    },
                ),
                (store, {"chunks": chunks, "version": 2}),
                (store, {"chunks": chunks}),
                (store, {"chunks": chunks, "shards": tuple(2 * size for size in chunks)}),
                (
                    store,
                    {
                        "chunks": chunks,
                        "filters": [zarr.codecs.TransposeCodec(order=(1, 2, 0))],
                        "serializer": zarr.codecs.BytesCodec(endian="big"),
                        "compressors": [zarr.codecs.GzipCodec(), zarr.codecs.Crc32cCodec()],
                    },
                ),
            ][number % 7]
            with self.subTest(number, axes=turned.v.sizes, **options):
                self.gives(way(turned, **options), data.v)
                assert_allclose((self.bounds.left, self.bounds.top), (10, 50))

    def test_longitudes(self):
        data = cube(1, 2, 4)
        for lon, west in [
            ([178.5, 179.5, -179.5, -178.5], 178),
            ([358.5, 359.5, 0.5, 1.5], -2),
            ([290.5, 291.5, 292.5, 293.5], -70),
            (np.float32([10.1, 10.2, 10.3, 10.4]), 10.05),
        ]:
            self.gives(netcdf(data.assign_coords(lon=lon)), data.v)
            self.assertAlmostEqual(self.bounds.left, west, 12)

    def test_the_globe(self):
        for lat in np.linspace(90, -90, 73), -np.degrees(np.arcsin(np.polynomial.legendre.leggauss(73)[0])):
            data = cube(1, 73, 144).assign_coords(lat=lat, lon=np.arange(144) * 2.5)
            self.gives(path := netcdf(data), data.v)
            self.assertEqual(
                self.made(path, "--index", "v", "--bbox=-70.5,-0.5,-69.5,0.5")["v"], data.v.values[0, 36, 116]
            )

    def test_packed_coordinates(self):
        data = cube()
        data.lat.encoding = {"dtype": "int16", "scale_factor": -0.25, "add_offset": 49.875}
        self.gives(netcdf(data), data.v)
        self.assertEqual(self.bounds.top, 50)

    def test_systems(self):
        x, y = 500_500.0 + 1000 * np.arange(4), 5_199_500.0 - 1000 * np.arange(3)
        full = pyproj.CRS(32633).to_cf()
        bare = {key: value for key, value in full.items() if key != "crs_wkt"}
        same_grid = [
            projected(full | {"GeoTransform": "0 10 0 0 0 -10"}, x, y),
            projected(full | {"GeoTransform": "500000 1000 0 5200000 0 -1000"}, x, y).drop_vars(["x", "y"]),
            projected(full, x / 1000, y / 1000, "km"),
        ]
        jobs = same_grid, [projected(full, x, y[:1])], [projected(bare, x, y)]
        for cubes, way in itertools.product(jobs, (netcdf, store)):
            paths = [way(in_month(month, data)) for month, data in enumerate(cubes, 1)]
            self.gives(paths, np.concatenate([data.v for data in cubes]))
            self.assertEqual(
                (self.crs.to_epsg(), self.bounds.left, self.bounds.top), (32633, 500_000, 5_200_000)
            )
        self.refuses(netcdf(projected({}, x, y)), "has no coordinate reference system")

    def test_grids_that_are_none(self):
        self.refuses(netcdf(cube().isel(lon=[0, 1, 2, 7])), "unevenly spaced along lon")
        bent = cube().drop_vars(["lat", "lon"]).rename(lat="j", lon="i")
        self.refuses(
            netcdf(bent.assign_coords({name: (("j", "i"), np.ones((6, 8))) for name in ("lat", "lon")})),
            "instead of a regular grid",
        )


class Meanings(Case):
    def test_bounds_and_a_single_date(self):
        data = cube().assign_coords(
            time=("time", [31, 59, 90], {"units": "days since 2001-1-1", "bounds": "ends"})
        )
        data["ends"] = ("time", "two"), [[0, 31], [31, 59], [59, 90]]
        for way in netcdf, store:
            self.assertEqual(self.gives(way(data), data.v), ["2001-01-01", "2001-02-01", "2001-03-01"])
            self.assertIn("each step is dated to its start", self.said)
            self.assertEqual(self.gives(way(one := cube().isel(time=1)), [one.v]), ["2021-01-02"])

    def test_numbers(self):
        cases = [
            (
                np.float32([1, -99.9, -77, 0]),
                {"missing_value": np.float32([-99.9, -77])},
                [1, np.nan, np.nan, 0],
            ),
            (np.int8([-5, -128, 100, 0]), {"valid_range": np.int8([-100, 99])}, [-5, np.nan, np.nan, 0]),
            (
                np.int16([-2, -1, 3, 0]),
                {"_Unsigned": "true", "missing_value": np.int16(-1)},
                [65534, np.nan, 3, 0],
            ),
            (np.array([4, -32767, 6, 0], ">i2"), {"scale_factor": 0.5, "add_offset": 1.0}, [3, np.nan, 4, 1]),
        ]
        paths, expected = [], {}
        for month, (kind, (stored, attributes, wanted)) in enumerate(
            itertools.product(["NETCDF4", "NETCDF3_64BIT_DATA"], cases), 1
        ):
            with netCDF4.Dataset(path := fresh(".nc"), "w", format=kind) as file:
                for name in "time", "lat", "lon":
                    file.createDimension(name, 2)
                    file.createVariable(name, "f8", name)[:] = [1, 0] if name == "lat" else [0, 1]
                file["time"].units = f"days since 2000-{month:02}-01"
                layout = {"chunksizes": (1, 2, 2), "zlib": True, "endian": "big"} if kind == "NETCDF4" else {}
                group = file.createGroup("Grid") if layout else file
                variable = group.createVariable("v", stored.dtype, ("time", "lat", "lon"), **layout)
                variable[0] = stored.reshape(2, 2)
                variable.setncatts(attributes)
            paths.append(path)
            expected[f"v_2000-{month:02}-01"] = wanted, f"{kind} with {attributes}"
        found = self.made(*paths, "--index", "v", "--each", "date")
        for name, (wanted, case) in expected.items():
            assert_array_equal(found[name].ravel(), wanted, case)

    def test_chunks_that_nobody_wrote(self):
        data = cube()
        with netCDF4.Dataset(path := netcdf(data), "a") as file:
            file.createVariable("w", "f4", data.v.dims, chunksizes=(3, 2, 8), zlib=True)[:, :2] = data.v[
                :, :2
            ]
        self.gives(path, holed := data.v.where(data.lat > 49.5), "w")
        zeroed, paths = holed.fillna(0).astype("int16"), []
        for version, (values, fill) in itertools.product(
            (2, 3), [(holed, {"_FillValue": -5.0}), (zeroed, {})]
        ):
            paths.append(
                store(in_month(len(paths) + 1, values.to_dataset()), version, chunks=(1, 2, 4), **fill)
            )
        self.gives(paths, np.concatenate([holed, zeroed] * 2))

    def test_further_axes(self):
        levels = xarray.concat([cube(), cube()], pandas.Index([500, 850], name="level"))
        for path in (
            netcdf(levels, chunksizes=(2, 2, 3, 3)),
            store(levels.assign(w=levels.v).transpose("time", ..., "level")),
        ):
            self.gives(path, levels.v[1] - levels.v[0], "d = v_850 - v_500")
            self.refuses(path, "axis level in addition to time; choose one of its values: v_500, v_850")
        named = levels.rename(level="band").assign_coords(band=["rain", "heat"])
        ways = [(netcdf, "NETCDF4"), (netcdf, "NETCDF3_CLASSIC"), (store, 3), (store, 2)]
        paths = [way(in_month(month, named), form) for month, (way, form) in enumerate(ways, 1)]
        self.gives(paths, np.concatenate([named.v[1]] * 4), "heat")

    def test_files_join(self):
        data = cube(4).assign(a=cube(4).v)
        paths = [
            netcdf(data[["v"]].isel(time=[0])),
            netcdf(data[["v"]].isel(time=[1, 2, 3])),
            store(data[["a"]]),
        ]
        assert_array_equal(
            self.made(*paths, "--expression", "s = sum(v where a > 0) - sum(a)")["s"],
            (data.v - data.a).sum("time"),
        )
        self.gives(f'NETCDF:"{(path := netcdf(data))}":a', data.a, "a")
        assert_array_equal(
            self.made(path, "--bands", "second=2", "--index", "second", "--select", "max")["second"],
            data.a.max("time"),
        )

    def test_stacks(self):
        data = cube(3, 40, 50).v
        forms = [
            "%Y_%m_%d_lai",
            "lai.%Y.%m.%d",
            "%Y-%m-%d 00:00:00",
            "X%Y.%m.%d",
            "%Y%m%dT100319_%Y%m%dT100321_T33TWM_lai",
            "LC08_044034_%Y%m%d_lai",
        ]
        tiled = {"tiled": True, "blockxsize": 16, "blockysize": 16, "compress": "lzw"}
        paths = [
            stack(data.values, list(in_month(month, data).time.dt.strftime(form).values), "lai.tif", **layout)
            for month, form, layout in zip(range(1, 7), forms, [tiled, {"interleave": "band"}, {}] * 2)
        ]
        self.assertEqual(
            self.gives(paths, np.concatenate([data] * 6), "lai"),
            [f"2021-0{month}-0{day}" for month in range(1, 7) for day in (1, 2, 3)],
        )
        assert_array_equal(self.made(paths[-1], "--index", "d = b3 - b1")["d"], data[2] - data[0])
        path = stack(data.values, ["lai", "lai_1", "lai_2"])
        assert_array_equal(self.made(path, "--index", "lai", "--select", "max")["lai"], data.max("time"))
        assert_array_equal(self.made(path, "--index", "d = lai_2 - lai")["d"], data[2] - data[0])
        days = ["2021-01-01", "2021-01-02", "2021-01-05"]
        self.assertEqual(
            self.gives(stack(data.values, name="fire.tif", tags={"Dates": " ".join(days)}), data, "fire"),
            days,
        )

    def test_grib(self):
        data, path = cube().v.values, fresh(".grib")
        for day, plane in enumerate(data, 1):
            product = "1 8 2 0 96 0 0 1 0 1 0 0 255 0 0"
            rasterio.shutil.copy(
                stack(plane[None]),
                part := fresh(".grb2"),
                driver="GRIB",
                IDS=f"REF_TIME=2019-03-0{day}T00:00:00Z",
                PDS_PDTN=0,
                PDS_TEMPLATE_ASSEMBLED_VALUES=product,
            )
            with open(path, "ab") as file:
                file.write(part.read_bytes())
        self.assertEqual(self.gives(path, data, "apcp")[2], "2019-03-03")


class Chunks(Case):
    def test_each_is_decoded_once(self):
        self.count_decoded([((14, 350, 350), 12)])

    @pytest.mark.nightly
    def test_whole_dates_and_whole_series_are_decoded_once(self):
        self.count_decoded([((1, 700, 700), 40), ((40, 100, 100), 49)])

    def count_decoded(self, layouts):
        data = cube(40, 700, 700, "float64", 1 / 64)
        (plots := fresh(".csv")).write_text(
            "name,lon,lat\n"
            + "".join(f"p{x}_{y},{10.1 + x},{49.9 - y}\n" for y in range(11) for x in range(11))
        )
        for chunks, count in layouts:
            path = netcdf(data, chunksizes=chunks)
            for words in (
                ["--select", "max"],
                ["--each", "10-days", "--select", "mean"],
                ["--each", "date", "--fields", plots],
            ):
                with self.subTest(chunks=chunks, words=words):
                    found = self.made(path, "--index", "v", *words, "--json", "--memory", "260MB")
                    self.assertEqual(json.loads(self.printed)["blocksDecoded"], count)
                    if "v" in found:
                        assert_array_equal(found["v"], data.v.max("time"))
                    elif found:
                        assert_allclose(list(found.values())[1], data.v[10:20].mean("time"), rtol=1e-6)
                    else:
                        assert_array_equal(
                            pandas.read_csv(self.out / "v.csv")["mean"],
                            data.v.values[:, 6::64, 6::64].ravel(),
                        )
            path.unlink()

    def test_a_changed_chunk_is_noticed(self):
        self.gives(path := store(data := cube(), chunks=(1, 3, 4)), data.v)
        data.v[1, 0, 0] = zarr.open(path)["v"][1, 0, 0] = 500
        self.gives(path, data.v)

    def test_damage_is_no_answer(self):
        for path in netcdf(cube(), "NETCDF3_CLASSIC", ["time"]), netcdf(cube(), zlib=True):
            path.write_bytes(path.read_bytes()[:-20])
            self.refuses(path, "restore the file")
        ((path := store(cube())) / "v/c/0/0/0").write_bytes(b"")
        self.refuses(path, "is damaged")
        (path / "v/zarr.json").write_text((path / "v/zarr.json").read_text().replace("zstd", "pcodec"))
        self.refuses(path, "the Zarr codec 'pcodec' is not supported by this GDAL")


class Elsewhere(Case):
    def setUp(self):
        super().setUp()
        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Files))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.base = f"http://127.0.0.1:{server.server_port}"

    def test_servers_and_archives(self):
        data = cube().where(lambda own: own.lat > 49).assign(w=cube().v)
        months = [in_month(month, data) for month in range(1, 5)]
        paths = [
            netcdf(months[0], zlib=True),
            netcdf(months[1], "NETCDF3_64BIT"),
            store(months[2], chunks=(1, 2, 8), shards=(3, 2, 8)),
            store(months[3], 2, chunks=(1, 2, 8)),
        ]
        wanted = np.concatenate([data.v] * 4)
        self.gives([f"{self.base}/{path.name}" for path in paths], wanted)
        self.gives([f"{self.base}/signed/{path.name}?sig=1" for path in paths], wanted)
        zipped, array, bare, path = (store(month, 2, chunks=(1, 2, 8)) for month in months)
        served = f"{self.base}/{shutil.copytree(path, fresh()).name}"
        self.gives(
            [shutil.make_archive(zipped, "zip", zipped), array / "v", bare.rename(fresh()), served], wanted
        )
        self.refuses(f"{self.base}/signed/{path.name}", "403")
        Files.faults[f"{path.name}/v/1.0.0"] = 403
        self.refuses(f"{self.base}/{path.name}", "403")

    def search(self, assets, dates, *words, **properties):
        Files.items = [
            {
                "type": "Feature",
                "id": "one",
                "collection": "c",
                "bbox": [9, 45, 17, 51],
                "properties": properties,
                "assets": assets,
            }
        ]
        return self.made("--stac", self.base, "--collection", "c", "--datetime", dates, *words)

    def test_the_dates_of_an_asset(self):
        data, period = (
            cube(),
            {"start_datetime": "2021-01-01T00:00:00Z", "end_datetime": "2021-01-03T23:59:59Z"},
        )
        for path, kind in (netcdf(data), "application/netcdf"), (stack(data.v.values), "image/tiff"):
            asset = {"href": f"{self.base}/{path.relative_to(WORK)}", "type": kind}
            found = self.search(
                {"v": asset},
                "2021-01-02/2021-03",
                "--bbox",
                "10,48.5,12,50",
                "--index",
                "v",
                "--each",
                "date",
                **period,
            )
            assert_array_equal(list(found.values()), data.v[1:])

    def test_products_of_eopf(self):
        def group(metres, **bands):
            steps = np.arange(metres // 2, 80, metres)
            return xarray.Dataset(
                {
                    name: (("y", "x"), np.broadcast_to(value, [len(steps)] * 2))
                    for name, value in bands.items()
                },
                {"x": 500_000 + steps, "y": 5_200_000 - steps},
            )

        light, mask = "measurements/reflectance", "conditions/mask/l2a_classification/r20m"
        groups = {
            f"{light}/r10m": group(10, b04=0.1, b08=0.3),
            f"{light}/r20m": group(20, b04=0.2),
            mask: group(20, scl=np.uint8([4, 4, 4, 9])),
            "conditions/mask/detector_footprint/r10m": group(10, b04=3),
        }
        for band in groups[f"{light}/r10m"].values():
            band.encoding = {"dtype": "uint16", "scale_factor": 1e-4, "add_offset": -0.1, "_FillValue": 0}
        tree = xarray.DataTree.from_dict(groups)
        tree.attrs["other_metadata"] = {"horizontal_CRS_code": "EPSG:32633", "nothing": np.nan}
        wanted = np.broadcast_to([0.5] * 6 + [np.nan] * 2, (8, 8))
        for version, places in (
            (2, {"B04_10m": f"{light}/r10m/b04", "B08_10m": f"{light}/r10m/b08"}),
            (3, {"reflectance": light}),
        ):
            tree.to_zarr(
                path := WORK / f"S2A_MSIL2A_20251113T102311_N0511_R065_T33TWN_2025111{version}T142515.zarr",
                zarr_format=version,
            )
            assert_allclose(self.made(path)["ndvi"], wanted, rtol=1e-6)
            assets = {
                key: {"href": f"{self.base}/{path.name}/{place}", "type": "application/vnd+zarr"}
                for key, place in (places | {"SCL_20m": f"{mask}/scl"}).items()
            }
            assets.get("reflectance", {})["bands"] = [{"name": "b04"}, {"name": "b08"}]
            found = self.search(
                assets,
                "2025",
                "--like",
                self.out / "ndvi.tif",
                datetime="2025-11-13T10:23:11Z",
                platform="sentinel-2a",
            )
            assert_allclose(found["ndvi"], wanted, rtol=1e-6)

    def test_on_the_disk_of_another_node(self):
        data = cube(20, 30, 1100, step=1 / 64).assign(w=lambda own: own.v + 1)
        paths = [
            netcdf(data, zlib=True, chunksizes=(20, 16, 100)),
            netcdf(data, "NETCDF3_64BIT"),
            store(data, chunks=(7, 30, 400)),
        ]
        formula = "--expression", "m = median(v * w)"
        assert_array_equal(self.made(paths[0], *formula)["m"], (data.v * data.w).median("time"))
        (empty := fresh()).mkdir()
        with Cluster(fresh(), 3, [WORK, empty, empty]) as cluster:

            def ask(*words):
                return subprocess.run(
                    [PROGRAM, *words, "--node", cluster.address(1)], capture_output=True, text=True
                )

            for path in paths:
                if path == paths[-1]:
                    cluster.kill(2)
                done = ask("submit", path, *formula, "--no-png", "--watch")
                self.assertEqual(done.returncode, 0, done.stderr + done.stdout)
                ask("fetch", done.stdout.split()[0], "--out", out := fresh())
                self.assertEqual((out / "m.tif").read_bytes(), (self.out / "m.tif").read_bytes())
