"""GRIB, NetCDF and Zarr files with the peculiarities of real archives."""

import json
import struct
import subprocess
import zipfile

import netCDF4
import numpy as np
import pandas
import pyproj
import rasterio
import zarr
from cube_case import Case, cube, fresh, in_month, netcdf, projected, store
from harness import PROGRAM
from numpy.testing import assert_allclose
from rasterio.transform import from_origin
from server_case import Server
from small_jobs import read, refusal, run


def message(
    values,
    box=(10, 49, 11, 50),
    parameter=134,
    day=1,
    member=0,
    grid=0,
    table=(128, 98),
    scan=0,
    hours=None,
    time=(1, 0, 0, 0),
    local=None,
):
    """Returns a padded message of GRIB edition 1. `time` has the unit, P1, P2 and the range indicator."""

    def number(value, size=3):
        return (abs(round(value)) | (value < 0) << 8 * size - 1).to_bytes(size, "big")

    (rows, columns), (west, south, east, north) = values.shape, (1000 * float(edge) for edge in box)
    span = (1, *hours, 4) if hours else time
    product = bytes(
        [*table, 1, 255, 128, parameter, 1, 0, 0, 21, 1, day, 0, 0, *span, 0, 0, 0, 21, *[0] * 15]
    )
    product += local or bytes([1, 23, 2, 4, 6, *b"0001", member, 10, 0])
    place = (
        bytes([0, 255, grid]) + number(columns, 2) + number(rows, 2) + number(north) + number(west) + b"\x80"
    )
    place += number(south) + number(east) + number((east - west) / (columns - 1), 2)
    place += number(rows / 2 if grid else (north - south) / (rows - 1), 2) + bytes([scan, 0, 0, 0, 0])
    data = bytes([8, *[0] * 6, 16]) + values.astype(">u2").tobytes() + b"\0"
    body = b"".join(number(len(section) + 3) + section for section in (product, place, data)) + b"7777"
    return b"GRIB" + number(len(body) + 8) + b"\1" + body + bytes(-(len(body) + 8) % 120)


def grib(*messages):
    (path := fresh(".grib")).write_bytes(b"".join(messages))
    return path


def level(value):
    return np.full((5, 5), value)


class Points(Case):
    def at(self, path, formula, *points):
        (file := fresh(".csv")).write_text("lon,lat\n" + "".join(f"{x},{y}\n" for x, y in points))
        self.made(path, "--expression", f"m = {formula}", "--fields", file)
        return list(pandas.read_csv(self.out / "m.csv")["mean"])


class Grib(Points):
    def test_the_unit_is_that_of_the_values(self):
        for table, parameter in ((128, 98), 167), ((2, 7), 11):
            path = grib(*[message(level(280), table=table, parameter=parameter, day=day) for day in (1, 2)])
            band = json.loads(subprocess.check_output([PROGRAM, "inspect", path, "--json"]))["bands"][0]
            wanted = {"K": 280, "C": 6.85}[band["facts"]["unit"]["value"]]
            assert_allclose(self.at(path, f"mean({band['names'][0]})", (10.5, 49.5)), wanted, atol=1e-3)

    def test_global_grids(self):
        gaussian = np.degrees(np.arcsin(np.polynomial.legendre.leggauss(48)[0]))[::-1]
        for grid, latitudes in (4, gaussian), (0, np.linspace(90, -90, 37)):
            values = np.arange(len(latitudes) * 96).reshape(-1, 96)
            path = grib(message(values, (0, latitudes[-1], 356.25, latitudes[0]), grid=grid))
            points = (15, latitudes[1] - 1.5), (-30, latitudes[-1] + 1.5)
            assert self.at(path, "mean(sp)", *points) == [values[1, 4], values[-1, -8]]

    def test_fields_of_one_time_are_separate_bands(self):
        path = grib(
            *[message(level(10 * one + day), day=day, member=one) for day in (1, 2) for one in (0, 7)]
        )
        self.gives(path, [level(71), level(72)], "sp_member7")
        path = grib(message(level(1)), message(level(2)), message(level(4), day=2))
        assert self.at(path, "sum(sp)", (10.5, 49.5)) == [5] and "same time and level" in self.said

    def test_what_cannot_be_read_is_named(self):
        path = grib(message(level(1)), message(level(2), (20, 49, 21, 50), day=2))
        assert self.at(path, "sum(sp)", (10.5, 49.5)) == [1] and "not on the grid" in self.said
        # Octet 4 of the data section has the flag of second-order packing, for which GDAL returns zeros.
        packed = bytearray(message(level(2), day=2))
        packed[8 + 52 + 32 + 3] |= 0x40
        self.refuses(grib(message(level(1)), packed), "second-order packing", "sp")
        self.refuses(grib(message(level(1), grid=50)), "spherical harmonics", "sp")
        self.refuses(grib(message(level(1), (11, 49, 10, 50), scan=128)), "from east to west", "sp")
        self.refuses(grib(message(level(1)), message(level(2), day=2)[:130]), "damaged or incomplete", "sp")


class Grids(Points):
    def test_mercator_past_180_degrees(self):
        for crs in "+proj=merc +lat_ts=20 +R=6371200", "EPSG:3857":
            place, x = from_origin(14e6, 5e6, 1e5, 1e5), pyproj.Proj(crs)(1, 0)[0]
            with rasterio.open(
                path := fresh(".tif"), "w", "GTiff", 250, 60, 1, crs, place, "float32"
            ) as file:
                file.write(np.arange(15000).reshape(1, 60, 250))
            wanted = [
                250 * ((5e6 - pyproj.Proj(crs)(0, 21)[1]) // 1e5) + (east * x - 14e6) // 1e5
                for east in (145, 202)
            ]
            assert self.at(path, "mean(b1)", (145, 21), (-158, 21)) == wanted
            for words in (), ("--crs", "4326"):
                assert (
                    wanted[1]
                    in self.made(
                        path, "--index", "b1", "--bbox=-161,18,-155,24", "--resampling", "nearest", *words
                    )["b1"]
                )

    def test_a_rotated_pole_keeps_its_grid(self):
        mapping = {
            "grid_mapping_name": "rotated_latitude_longitude",
            "grid_north_pole_latitude": 39.25,
            "grid_north_pole_longitude": -162.0,
        }
        data = projected(mapping, np.arange(4.0), -np.arange(3.0), "degrees")
        self.gives(path := netcdf(data), data.v)
        point = pyproj.Transformer.from_crs(pyproj.CRS.from_cf(mapping), 4326, always_xy=True).transform(
            3, -2
        )
        assert_allclose(
            pyproj.Transformer.from_crs(4326, self.crs, always_xy=True).transform(*point), (3, -2)
        )
        assert self.at(path, "max(v)", point) == [data.v[:, 2, 3].max()]

    def test_units_and_projections_are_never_ignored(self):
        utm = {"crs_wkt": pyproj.CRS(32633).to_wkt()}
        self.made(netcdf(projected(utm, [4.5, 5.5], [52.5, 51.5], "100 km")), "--index", "v")
        assert self.bounds == (4e5, 51e5, 6e5, 53e5)
        self.refuses(netcdf(projected(utm, [1.0, 2], [2.0, 1], "furlongs")), "unit 'furlongs'")
        self.refuses(
            netcdf(projected({"grid_mapping_name": "bonne", "earth_radius": 6371e3}, [1.0, 2], [2.0, 1])),
            "mapping 'bonne'",
        )


class Arrays(Case):
    def test_variables_and_their_unlimited_axis_differ_in_length(self):
        data = cube()
        for options in {"chunksizes": (2, 4, 5), "zlib": True}, {"fletcher32": True, "dtype": "int16"}:
            self.gives(netcdf(data.swap_dims(time="record"), unlimited=["record"], **options), data.v)
            with netCDF4.Dataset(path := netcdf(data, unlimited=["time"], **options), "a") as file:
                file["time"][3:6] = [3, 4, 5]
            assert_allclose(self.made(path, "--expression", "m = sum(v)")["m"], data.v.sum("time"))

    def test_the_type_of_a_valid_range_says_what_it_counts(self):
        data, packing = cube(), {"dtype": "int16", "scale_factor": 0.125, "_FillValue": -1}
        for limits in np.float32([0, 50]), np.int16([0, 400]):
            data.v.attrs["valid_range"] = limits
            paths = [
                netcdf(data, **packing),
                netcdf(in_month(2, data), "NETCDF3_CLASSIC", **packing),
                store(in_month(3, data), **packing),
            ]
            self.gives(paths, np.concatenate([data.v.where(data.v <= 50)] * 3))

    def test_forms_of_the_reference_time(self):
        data = cube(1)
        paths = [
            netcdf(data.assign_coords(time=("time", [1], {"units": units, "calendar": "JULIAN"})))
            for units in (
                "ms since 20200102",
                "hours since 2020-02-02 00:00:00 0:00",
                "hours since 2020-03-03 00:00 UTC+2",
            )
        ]
        assert self.gives(paths, np.concatenate([data.v] * 3)) == ["2020-01-02", "2020-02-02", "2020-03-02"]

    def test_omitted_chunks_without_a_fill_value_are_zero(self):
        data = cube()
        data.v[1] = 0
        self.gives(store(data, 2, chunks=(1, 6, 8), _FillValue=None), data.v)

    def test_the_last_entry_of_a_zip_counts(self):
        for version, method in (2, zipfile.ZIP_DEFLATED), (3, zipfile.ZIP_STORED):
            data = cube()
            with zarr.storage.ZipStore(path := fresh(".zarr.zip"), mode="w", compression=method) as zipped:
                data.to_zarr(
                    zipped,
                    zarr_format=version,
                    encoding={"v": {"dtype": "i2", "scale_factor": 0.5, "_FillValue": -1}},
                )
                zarr.open_array(zipped, path="v")[1], data.v[1] = 14, 7
            assert self.gives(path, data.v)[2] == "2021-01-03"
            self.gives(f"{Server(path.parent).url}/{path.name}", data.v)


def daily_rain(value, day, packing=0, template=8, before=0, after=0, length=(1, 24), end=None):
    """Returns a message of GRIB edition 2 with the total of a day in January 2021.

    The template has `before` more octets than 4.8 before the forecast time, and `after` more after the level.
    """
    start, end = (struct.pack(">H5B", 2021, *date, 0, 0, 0) for date in ((1, day), end or (1, day + 1)))
    grid = struct.pack(">xI4xB15xII4xi", 25, 6, 5, 5, -1)
    grid += struct.pack(">IIBIIIIx", 50_000_000, 10_000_000, 48, 49_000_000, 11_000_000, 250_000, 250_000)
    product = struct.pack(f">2xH2B{before}x3B3xBIB5xB5x{after}x", template, 1, 8, 2, 0, 96, 1, 0, 1, 255)
    sections = {
        1: bytes([0, 7, 0, 0, 2, 1, 1, *start, 0, 1]),
        3: grid,
        4: product + end + struct.pack(">B4x3BIB4x", 1, 1, 2, *length, 255),
        5: struct.pack(">IH8xBx", 25, packing, 16),
        6: b"\xff",
        7: level(value).astype(">u2").tobytes(),
    }
    body = b"".join(struct.pack(">IB", len(data) + 5, number) + data for number, data in sections.items())
    return b"GRIB\0\0\0\2" + struct.pack(">Q", len(body) + 20) + body + b"7777"


def test_intervals_are_dated_to_their_start(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "forecast").mkdir()
    for day in 1, 2:
        (tmp_path / f"forecast/gfs.f00{day}").write_bytes(daily_rain(10 * day, day))
    assert not run("forecast --each date --expression 'x = sum(apcp24)'")
    assert [read(f"x_2021-01-0{day}")[0, 0] for day in (1, 2)] == [10, 20]
    rain = [message(level(day), parameter=228, day=day, hours=(0, 24)) for day in (1, 2, 3)]
    path = grib(*rain, *(message(level(day), day=day) for day in (2, 3, 4)))
    run(f"{path} --each date --expression 'x = sum(tp)' --expression 'y = mean(sp)'")
    assert read("x_2021-01-02")[0, 0] == read("y_2021-01-02")[0, 0] == 2
    assert "end of its interval" in run(f"{path} --expression 'x = sum(tp where sp > 2)'")
    assert read("x")[0, 0] == 5
    path = grib(*(message(level(hour), parameter=228, hours=(0, hour)) for hour in (6, 12)))
    assert "tp is a running total" in refusal(f"{path} --expression 'x = sum(tp)'")
    assert "packingType=grid_simple" in refusal(f"{grib(daily_rain(1, 1, packing=61))} --index b1")


class Headers(Case):
    def dates(self, path, each="date"):
        """Returns the value of the file's only band for each period."""
        (band,) = json.loads(subprocess.check_output([PROGRAM, "inspect", path, "--json"]))["bands"]
        found = self.made(path, "--expression", f"x = mean({band['names'][0]})", "--each", each)
        return {name[2:]: values[0, 0] for name, values in found.items()}

    def test_templates_that_gdal_does_not_date(self):
        for template, before, after in (72, 5, 0), (42, 2, 0), (61, 0, 10):
            path = grib(*(daily_rain(day, day, 0, template, before, after) for day in (1, 2)))
            assert self.dates(path) == {"2021-01-01": 1, "2021-01-02": 2}, template
        # Octet 11 of the product section is the number of the parameter.
        snow = bytearray(daily_rain(5, 2, template=72, before=5))
        snow[16 + 21 + 72 + 10] = 13
        path = grib(daily_rain(1, 1, template=72, before=5), snow)
        assert self.made(path, "--expression", "x = sum(unknown_0_1_13)")["x"][0, 0] == 5
        path = grib(*(daily_rain(day, day, template=50008) for day in (1, 3)))
        (band,) = json.loads(subprocess.check_output([PROGRAM, "inspect", path, "--json"]))["bands"]
        assert self.made(path, "--expression", f"x = mean({band['names'][0]})")["x"][0, 0] == 2
        assert "template 4.50008" in self.said

    def test_monthly_means_are_dated_to_their_month(self):
        assert self.dates(grib(daily_rain(7, 1, length=(3, 1), end=(2, 1))), "month") == {"2021-01": 7}
        wanted = {"2021-01": 1, "2021-02": 2}
        months = [message(level(month), time=(3, month - 1, month, 3)) for month in (1, 2)]
        assert self.dates(grib(*months), "month") == wanted
        seasonal = [
            message(
                level(month),
                time=(1, *divmod(hours, 256), 10),
                local=struct.pack(">3BH4s6xI21x", 16, 1, 86, 1221, b"0001", 202100 + month),
            )
            for month, hours in ((1, 744), (2, 1416))
        ]
        assert self.dates(grib(*seasonal), "month") == wanted

    def test_era5_land_accumulates_from_midnight(self):
        def radiation(day, hour):
            local = bytes([1, 33, 9, 4, 1, *b"0001", 0, 0, 0])
            return message(level(day * hour), parameter=169, day=day, hours=(hour - 1, hour), local=local)

        assert self.dates(grib(radiation(1, 24), radiation(2, 24))) == {"2021-01-01": 24, "2021-01-02": 48}
        path = grib(*(radiation(day, hour) for day in (1, 2) for hour in (6, 12, 18, 24)))
        assert self.call(path, "--expression", "x = sum(ssrd)") and "is a running total" in self.said
        remedy = self.said.split(" write ")[1]
        found = self.made(path, "--expression", f"x = {remedy}", "--each", "date")
        assert [found[f"x_2021-01-0{day}"][0, 0] for day in (1, 2)] == [24, 48]

    def test_forecasts_accumulate_what_they_encode_as_instants(self):
        path = grib(*(message(level(hour), parameter=169, time=(1, hour, 0, 0)) for hour in (3, 6, 9, 12)))
        self.made(path, "--expression", "x = sum(ssrd)")
        assert "running total" in self.said

    def test_a_later_packing_is_refused_only_where_it_is_read(self):
        path = grib(daily_rain(1, 1), daily_rain(2, 2, packing=200))
        self.refuses(path, "packed with run lengths", "apcp24")
        assert self.made(path, "--index", "apcp24", "--datetime", "2021-01-01")["apcp24"][0, 0] == 1
