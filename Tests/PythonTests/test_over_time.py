"""Questions about time: a real forest against numpy, recipes of change, and a cluster."""

import json
import shutil
import warnings

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas
import pytest
import rasterio
import series
from cluster import Cluster, until
from expression_case import ExpressionCase
from harness import WORK
from series import LEFT, TOP, days, earliest, holds, read
from shapely.geometry import box


class ARealForest(ExpressionCase):
    """140 dates, of which a corner is taken."""

    @classmethod
    def setUpClass(cls):
        cls.cube = series.forest(WORK / "forest", 20, 24)
        cls.scenes, cls.ndvi = cls.cube.scenes, cls.cube.index("nir", "red")
        cls.year = [scene for scene in cls.scenes if "_2019" in scene.name]
        cls.of_year = cls.cube.times.year == 2019

    def make(self, scenes, line, *more, code=0):
        # In so small a corner, haze looks like the offset of later products.
        return super().make(scenes, line, "--offset=0", *more, code=code)

    def test_each_statistic(self):
        ndvi, years = self.ndvi, days(self.cube.times) / 365.25
        wanted = {
            rule: getattr(np, f"nan{rule}")(ndvi, axis=0) for rule in ("mean", "median", "min", "max", "sum")
        }
        wanted |= {f"p{percent}": np.nanpercentile(ndvi, percent, axis=0) for percent in (1, 10, 90)}
        wanted |= {"std": np.nanstd(ndvi, axis=0, ddof=1), "count": np.isfinite(ndvi).sum(0)}
        wanted |= {"earliest": earliest(ndvi), "latest": earliest(ndvi[::-1])}
        wanted |= {"slope": series.slope(ndvi, years), "sen": series.sen(ndvi, years)}
        said = self.make(self.scenes[::-1], f"--select {','.join(wanted)}")
        self.assertIn("seasonal variation affects a slope", said)
        for rule, values in wanted.items():
            self.expect(f"ndvi_{rule}", values)

    def test_a_trend_of_yearly_results_needs_no_warning_about_seasons(self):
        self.make(self.scenes, "--datetime 2017/2019 --each year --expression 'peak = max(ndvi)'")
        peaks = shutil.copytree(self.out, WORK / "peaks")
        self.assertNotIn("warning:", super().make([peaks], "--expression 'trend = sen(peak)'"))
        yearly = [np.nanmax(self.ndvi[self.cube.times.year == year], axis=0) for year in (2017, 2018, 2019)]
        self.expect("trend", series.sen(np.array(yearly), np.array([0, 365, 730]) / 365.25))

    def test_rules_of_single_scenes_keep_their_values_beside_a_statistic(self):
        for rule in ("last", "quartile", "medoid", "max:ndvi"):
            self.make(self.year, f"--select {rule} --index evi,red,nir")
            wanted = {name: read(self.out / f"{name}.tif") for name in ("evi", "red", "nir")}
            self.ask(self.year, f"--select {rule} --index evi,red,nir", n="count(ndvi)")
            for name, values in wanted.items():
                self.expect(name, values, within=0)

    def test_the_day_of_the_maximum_in_two_ways(self):
        wanted = np.asarray(self.cube.times.day_of_year[self.of_year])[
            np.nanargmax(self.ndvi[self.of_year], 0)
        ]
        self.ask(self.year, day="earliest(doy where ndvi == max(ndvi))")
        self.expect("day", wanted)
        self.ask(self.year, "--select max:ndvi", day="doy")
        self.expect("day", wanted)

    def test_a_bracket_reaches_beyond_the_period(self):
        self.ask(
            self.scenes, "--each year --months 6-8", usual="mean(ndvi[2016/2017])", gap="max(ndvi) - usual"
        )
        summer = self.cube.times.month.isin([6, 7, 8])
        usual = np.nanmean(self.ndvi[summer & self.cube.within("2016", "2017")], axis=0)
        self.expect("gap_2019", np.nanmax(self.ndvi[summer & self.of_year], axis=0) - usual)

    def test_winters_and_months_of_all_years(self):
        self.make(self.scenes, "--each year --months 11-3 --select count")
        self.expect("ndvi_2020", np.isfinite(self.ndvi[self.cube.within("2019-11", "2020-03")]).sum(0))
        self.make(self.scenes, "--each month-of-year --months 6,7 --select p90")
        self.expect("ndvi_month-07", np.nanpercentile(self.ndvi[self.cube.times.month == 7], 90, axis=0))

    def test_the_geomedian_gives_the_indices(self):
        self.make(self.year, "--select geomedian --index blue,green,red,nir,ndvi")
        wanted = series.geomedian(np.array(list(self.cube.bands.values()))[:, self.of_year] / 10_000)
        for name, values in zip(self.cube.bands, wanted):
            self.expect(name, values, within=1e-4)
        red, nir = read(self.out / "red.tif"), read(self.out / "nir.tif")
        self.expect("ndvi", (nir - red) / (nir + red))

    def test_filled_pixels_are_marked_and_not_counted(self):
        steps, middles = self.cube.dekads(np.where(self.of_year[:, None, None], self.ndvi, np.nan))
        self.ask(self.year, "--step 10-days --fill linear:40", n="count(ndvi)", total="sum(ndvi)")
        self.expect("n", np.isfinite(steps).sum(0))
        self.expect("total", np.nansum(series.bridged(steps, middles, 40), axis=0))
        self.make(self.year, "--each 10-days --fill linear:90 --provenance")
        count, _, _ = read(self.out / "provenance_2019-05-11_2019-05-20.tif")
        np.testing.assert_array_equal(
            count, np.isfinite(self.ndvi[self.cube.within("2019-05-11", "2019-05-20")]).sum(0)
        )
        self.assertTrue((count[np.isfinite(read(self.out / "ndvi_2019-05-11_2019-05-20.tif"))] == 0).any())

    def test_rows_of_filled_periods_count_their_own_scenes(self):
        plot = box(LEFT + 20, TOP - 100, LEFT + 100, TOP - 20)
        geopandas.GeoDataFrame({"name": ["a"]}, geometry=[plot], crs=32633).to_file(WORK / "plot.gpkg")
        self.make(self.year, "--each month --fill linear:120 --fields plot.gpkg")
        rows = pandas.read_csv(self.out / "ndvi.csv", parse_dates=["from"])
        months = self.cube.times[self.of_year].month
        self.assertEqual(list(rows.scenes), [(months == day.month).sum() for day in rows["from"]])

    def test_dates_outside_all_brackets_are_not_opened(self):
        broken = shutil.copytree(self.year[0], WORK / "broken" / self.year[0].name)
        (broken / "B04.tif").write_bytes(b"no raster")
        scenes, formula = [broken, *self.year[1:]], "d=median(ndvi[2019-07])-median(ndvi[2019-09])"
        self.make(scenes, "", "--expression", formula)
        self.assertRegex(self.call("plan", *scenes, "--expression", formula), r"\[2019-09\] +4 dates")
        said = self.call("plan", *scenes, "--expression", formula + "+sum(ndvi[2031])", code=1)
        self.assertIn("[2031] contains none of the job's dates", said)

    def test_an_earlier_expression_is_part_of_the_key(self):
        for factor in (1, 2):
            self.ask(self.year, a=f"{factor} * nir", b="max(a)", c="mean(green)")
            self.expect("b", factor * np.nanmax(self.cube.bands["nir"][self.of_year], axis=0) / 10_000)

    def test_steps_act_on_an_own_index(self):
        index, options = "ratio = max(nir, red) / red, ndvi", {"step": "year", "select": "max", "offset": 0}
        made = ab.run(self.year, index=index, out=self.out, store=WORK / "store", progress=False, **options)
        self.assertEqual(list(made.to_xarray()), ["ratio", "ndvi"])
        red, nir = (self.cube.bands[name][self.of_year] for name in ("red", "nir"))
        self.expect("ratio", np.nanmax(np.maximum(nir, red) / red, axis=0))

    def test_layers_and_given_grids(self):
        heights = np.arange(-60, 60, dtype="int16").reshape(10, 12)
        series.write(WORK / "heights.tif", heights, pixel=20, nodata=59)
        fine = np.where(heights == 59, np.nan, heights).repeat(2, 0).repeat(2, 1)
        self.ask(
            self.year, "--layer h=heights.tif", low="count(ndvi where h < 0)", h2="2 * h + 0 * count(red)"
        )
        self.expect("h2", 2 * fine)
        self.expect("low", np.isfinite(self.ndvi[self.of_year]).sum(0) * (fine < 0))
        self.make(self.year, "--like heights.tif --select p90")
        with rasterio.open(self.out / "ndvi.tif") as ours, rasterio.open(WORK / "heights.tif") as given:
            self.assertEqual(
                (ours.crs, ours.transform, ours.shape), (given.crs, given.transform, given.shape)
            )
        series.write(WORK / "far.tif", heights, crs="EPSG:32634")
        self.assertIn("outside the mosaic", self.make(self.year, "--layer h=far.tif --where h>0", code=1))

    def test_explain_shows_the_series_and_each_statistic(self):
        west, _, _, north = series.box(1)
        words = ["--expression", "x = p90(ndvi) - mean(red)", "--at", west + 6e-5, north - 4e-5, "--json"]
        said = json.JSONDecoder().raw_decode(self.call("explain", *self.year, *words))[0]
        self.assertEqual((said["inputs"], len(said["scenes"])), (["ndvi", "red"], len(self.year)))
        values = {part["text"]: part["verdict"]["value"] for part in said["statistics"]}
        self.assertAlmostEqual(values["p90(ndvi)"], np.nanpercentile(self.ndvi[self.of_year, 0, 0], 90), 5)
        self.assertAlmostEqual(said["decision"][0]["value"], values["p90(ndvi)"] - values["mean(red)"], 5)


RECIPES = """\
--datetime 2024-06/2024-09 --expression 'dnbr = median(nbr[2024-06/2024-07]) - median(nbr[2024-09])'
--datetime 2020/2025 --expression 'wet = mean(ndwi > 0) where count(ndwi) >= 20'
--datetime 2017/2025 --months 6-8 --step year --expression 'greening = sen(ndvi)'
--datetime 2017/2026 --months 7 --step year --expression 'z = (mean(ndvi[2026]) - \
mean(ndvi[2017/2025])) / std(ndvi[2017/2025])'
--datetime 2019/2025 --each year --step 10-days --fill gauss:16 --expression 'start = earliest(doy \
where ndvi > (min(ndvi) + max(ndvi)) / 2)'
--datetime 2019/2025 --where 'ndvi < 0.25 and ndwi < 0' --index truecolor --select geomedian
--datetime 2025-02/2025-08 --expression 'melt = latest(doy where ndsi > 0.4)'
--datetime 2025 --each date --fields lakes.gpkg --expression 'water = ndwi > 0'
--datetime 2025 --each 10-days --select median --fill linear:60 --layer cover=worldcover.tif --where \
'cover == 40'
--datetime 2017/2025 --months 6-8 --step year --expression 'cut = earliest(year where nbr < 0.2) \
where earliest(nbr) > 0.5'
--datetime 2017/2025 --months 6-8 --step year --expression 'trend = sen(ndvi) where kendall(ndvi) < \
0.05'
--datetime 2023-10/2024-04 --months 10-4 --each year --expression 'peak = earliest(season_day where \
ndvi == max(ndvi))'
--datetime 2025-06/2025-08 --rgb nir,red,green --select median
"""


class TheRecipes(ExpressionCase):
    """Recipes of change against numpy, on synthetic land that has a lake, snow and bare soil."""

    @classmethod
    def setUpClass(cls):
        dates = pandas.date_range("2017-01-09", "2026-09-01", freq="27D")
        cls.cube = series.land(WORK / "land", dates)
        cls.catalogue = series.catalogue(cls.cube)
        cls.ndvi, cls.nbr = cls.cube.index("nir", "red"), cls.cube.index("nir", "swir22")
        cls.ndwi, cls.years = cls.cube.index("green", "nir"), np.arange(2017, 2026)

    def follow(self, word):
        (line,) = (line for line in RECIPES.splitlines() if word in line)
        inner = series.transform_bounds("EPSG:32633", "EPSG:4326", LEFT + 2, TOP - 158, LEFT + 158, TOP - 2)
        self.make([], line, "--stac", self.catalogue, "--bbox", ",".join(map(str, inner)))

    def test_burn(self):
        self.follow("dnbr =")
        periods = [self.cube.within("2024-06", "2024-07"), self.cube.within("2024-09", "2024-09")]
        self.expect("dnbr", np.subtract(*(np.nanmedian(self.nbr[own], axis=0) for own in periods)))

    def test_significant_trend(self):
        self.follow("trend =")
        self.assertLess(np.nanmean(read(self.out / "trend.tif")[:, 8:12]), -0.01)  # the forest that is cut
        self.assertLess(np.isfinite(read(self.out / "trend.tif")[:, 4:8]).mean(), 0.2)  # the lake

    @pytest.mark.nightly
    def test_southern_season(self):
        self.follow("season_day")
        own = self.cube.within("2023-10", "2024-04")
        counted = (self.cube.times[own] - pandas.Timestamp("2023-09-30")).days.to_numpy()
        self.expect("peak_2024", counted[np.nanargmax(self.ndvi[own], axis=0)])

    def test_false_colour(self):
        self.follow("--rgb")
        bands = [
            self.cube.bands[name][self.cube.within("2025-06", "2025-08")] for name in ("nir", "red", "green")
        ]
        self.expect("rgb", np.nan_to_num(np.nanmedian(bands, axis=1)), within=0.01)

    @pytest.mark.nightly
    def test_water(self):
        self.follow("wet =")
        ndwi = self.ndwi[self.cube.within("2020", "2025")]
        self.expect("wet", np.nanmean(holds(ndwi > 0, ndwi), axis=0))

    @pytest.mark.nightly
    def test_greening(self):
        self.follow("greening =")
        starts = days(pandas.to_datetime([str(year) for year in range(2017, 2027)]))
        middles = (starts[:-1] + starts[1:]) / 2 / 365.25
        self.expect("greening", series.sen(self.cube.summers(self.ndvi, self.years), middles))

    @pytest.mark.nightly
    def test_anomaly(self):
        self.follow("z =")
        julys = self.cube.summers(self.ndvi, range(2017, 2027), months=[7])
        usual = julys[:-1]
        self.expect("z", (julys[-1] - np.nanmean(usual, 0)) / np.nanstd(usual, 0, ddof=1), within=1e-3)

    def test_season(self):
        self.follow("start =")
        steps, middles = self.cube.dekads(self.ndvi)
        own = middles.year == 2022
        curve = series.smoothed(steps, middles, 16)[own]
        is_green = curve > (np.nanmin(curve, 0) + np.nanmax(curve, 0)) / 2
        self.expect(
            "start_2022",
            earliest(np.where(is_green, np.asarray(middles.day_of_year)[own, None, None], np.nan)),
        )

    @pytest.mark.nightly
    def test_bare_soil(self):
        self.follow("geomedian")
        is_bare = (self.ndvi < 0.25) & (self.ndwi < 0) & self.cube.within("2019", "2025")[:, None, None]
        bands = np.array(
            [np.where(is_bare, self.cube.bands[name], np.nan) for name in ("red", "green", "blue")]
        )
        np.testing.assert_allclose(
            read(self.out / "truecolor.tif"), np.nan_to_num(series.geomedian(bands)), atol=1
        )

    @pytest.mark.nightly
    def test_snow(self):
        self.follow("melt =")
        has_snow = (self.cube.index("green", "swir16") > 0.4) & self.cube.within("2025-02", "2025-08")[
            :, None, None
        ]
        self.expect(
            "melt",
            earliest(
                np.where(has_snow, np.asarray(self.cube.times.day_of_year)[:, None, None], np.nan)[::-1]
            ),
        )

    @pytest.mark.nightly
    def test_lakes(self):
        shore = box(LEFT + 60, TOP - 160, LEFT + 100, TOP)
        geopandas.GeoDataFrame({"name": ["shore"]}, geometry=[shore], crs=32633).to_file(WORK / "lakes.gpkg")
        self.follow("water =")
        ndwi = self.ndwi[self.cube.within("2025", "2025"), :, 6:10]
        wanted = np.nanmean(holds(ndwi > 0, ndwi), axis=(1, 2))
        np.testing.assert_allclose(pandas.read_csv(self.out / "water.csv")["mean"], wanted, atol=1e-3)

    def test_cropland(self):
        series.write(WORK / "worldcover.tif", np.array([[40, 80, 10, 10]] * 4, "uint8"), pixel=40)
        self.follow("--layer")
        is_seen = self.cube.within("2025", "2025")[:, None, None] & (np.arange(16) < 4)
        steps, middles = self.cube.dekads(np.where(is_seen, self.ndvi, np.nan))
        filled = series.bridged(steps, middles, 60)
        for day, name in (("06", "01_2025-06-10"), ("16", "11_2025-06-20"), ("26", "21_2025-06-30")):
            self.expect(f"ndvi_2025-06-{name}", filled[middles == f"2025-06-{day}"][0])

    @pytest.mark.nightly
    def test_logging(self):
        self.follow("cut =")
        nbr = self.cube.summers(self.nbr, self.years)
        cut = earliest(np.where(nbr < 0.2, self.years[:, None, None], np.nan))
        self.expect("cut", np.where(earliest(nbr) > 0.5, cut, np.nan))


class TheSameBytes(ExpressionCase):
    """More dates than a task keeps by itself, on more than one block."""

    @classmethod
    def setUpClass(cls):
        dates = pandas.date_range("2024-05-03", periods=18, freq="5D")
        cls.scenes = series.land(WORK / "wide", dates, size=530, bands=("red", "nir")).scenes
        cover = np.random.default_rng(1).integers(0, 3, (60, 60), "uint8")
        series.write(WORK / "wide/cover.tif", cover, pixel=90)
        formulas = {
            "peak": "earliest(doy where ndvi == max(ndvi))",
            "d": "p90(ndvi) - mean(ndvi[2024-05]) where c < 2",
        }
        cls.options = {"expression": formulas, "layer": {"c": WORK / "wide/cover.tif"}, "where": "c > 0"}
        cls.options |= {"step": "10-days", "fill": "linear:30", "each": "season", "png": False}
        cls.names = [f"{name}_2024-06-01_2024-08-31" for name in formulas]
        cls.alone = cls.here("alone", threads=1, memory="210MB")

    @classmethod
    def here(cls, name, **limits):
        with warnings.catch_warnings(action="ignore"):
            return ab.run(
                cls.scenes,
                out=WORK / name,
                store=WORK / f"store-{name}",
                progress=False,
                **limits,
                **cls.options,
            )

    def test_with_more_threads_and_memory(self):
        data = self.here("roomy", threads=3).to_xarray()
        for name in self.names:
            self.assertEqual(*((WORK / f"{run}/{name}.tif").read_bytes() for run in ("alone", "roomy")))
        self.assertEqual((data.peak.units, data.sizes["time"]), ("day of the year", 2))
        with rasterio.open(WORK / f"alone/{self.names[0]}.tif", overview_level=0) as small:
            self.assertLessEqual(
                set(np.nan_to_num(small.read(1)).flat), set(np.nan_to_num(data.peak.values).flat)
            )

    def test_in_sheets_with_a_killed_node(self):
        hold = WORK / "hold"
        hold.write_text("0")
        held = {node: {"ARBUTUS_HOLD": str(hold)} for node in range(3)}
        with Cluster(WORK / "nodes", nodes=3, scenes=WORK / "wide", variables=held) as cluster:
            until("all nodes know each other", lambda: len(ab.Client(cluster.address(0)).nodes) == 3)
            job = ab.Client(cluster.address(0)).submit(self.scenes, sheets=512, **self.options)
            until("the job is planned", lambda: job.status["phase"] not in ("accepted", "planning"))
            cluster.kill(2)
            hold.unlink()
            job.wait(progress=False)
            self.call("fetch", job.id, "--node", cluster.address(0), "--out", self.out)
        for name in self.names:
            np.testing.assert_array_equal(read(self.out / f"{name}.vrt"), read(WORK / f"alone/{name}.tif"))
