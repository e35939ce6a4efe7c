"""Compares trained models with their libraries, series with pandas and scipy, and areas with pyproj."""

import functools
import json
import pickle

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas
import pyproj
import rasterio
import series
import shapely
from cluster import Cluster, until
from expression_case import ExpressionCase
from harness import WORK
from numpy.testing import assert_allclose, assert_array_equal
from rasterio.transform import from_origin
from scipy import stats
from series import LEFT, TOP, read
from sklearn import cluster, decomposition, ensemble, linear_model, neural_network, preprocessing
from sklearn.pipeline import make_pipeline

NAMES = np.array(["beech", "larch, old", "spruce"])
FEATURES = {
    "high": "p90(ndvi)",
    "low": "p10(ndvi)",
    "summer": "mean(nir[2019-06/2019-08])",
    "ratio": "nir / red",
}


def plots(*boxes):
    shapes = [shapely.box(LEFT + x, TOP - y - side, LEFT + x + side, TOP - y) for x, y, side in boxes]
    return geopandas.GeoDataFrame(geometry=shapes, crs=32633)


@functools.cache
def forest():
    return series.forest(WORK / "forest", 20, 20)


class Forest(ExpressionCase):
    @classmethod
    def setUpClass(cls):
        cls.cube = forest()
        cls.ndvi = cls.cube.index("nir", "red")
        cls.frame = pandas.DataFrame(cls.ndvi.reshape(len(cls.ndvi), -1), cls.cube.times)

    def mosaic(self, **options):
        return ab.run(
            self.cube.scenes, offset=0, out=self.out, store=WORK / "store", progress=False, **options
        )

    def answers(self, wanted, **options):
        self.mosaic(expression={f"e{n}": text for n, text in enumerate(wanted)}, range=(0, 1), **options)
        for number, (text, values) in enumerate(wanted.items()):
            with self.subTest(text):
                self.expect(f"e{number}", np.reshape(np.array(values, float), (20, 20)))

    def compare(self, classifiers, regressors):
        given = self.mosaic(let=FEATURES, select="median", fields=plots((0, 0, 200)), pixels=True).table()[
            list(FEATURES)
        ]
        three, models, wanted = pandas.qcut(given.high - given.summer, 3, labels=False), {}, {}
        for estimator, labels in classifiers:
            models[name := f"m{len(models)}"] = estimator.fit(given, np.take(labels, three))
            found, last = estimator.predict(given), estimator.classes_.tolist()[-1]
            wanted[f"{name}()"] = NAMES.searchsorted(found) + 1 if labels is NAMES else found
            wanted[f"probability({name}(), {last!r})"] = estimator.predict_proba(given)[:, -1]
        for estimator in regressors:
            models[name := f"m{len(models)}"] = estimator.fit(given, given.high * given.ratio)
            if hasattr(estimator, "predict"):
                wanted[f"{name}()"] = estimator.predict(given)
            else:
                wanted[f"{name}(2)"] = estimator.transform(given.astype(float))[:, 1]
        self.answers(wanted, let=FEATURES, select="median", model=models)


class Learned(Forest):
    def test_scikit_learn(self):
        np.random.seed(1)
        scaler = preprocessing.StandardScaler
        classifiers = [
            (ensemble.RandomForestClassifier(15), NAMES),
            (ensemble.ExtraTreesClassifier(15), [-1, 311, 311]),
            (ensemble.GradientBoostingClassifier(n_estimators=9), [0, 1, 1]),
            (ensemble.HistGradientBoostingClassifier(max_iter=9), [5, 2, 9]),
            (ensemble.AdaBoostClassifier(n_estimators=5), [5, 2, 9]),
            (linear_model.LogisticRegression(), [0, 0, 1]),
            (make_pipeline(scaler(), linear_model.LogisticRegression()), NAMES),
            (make_pipeline(scaler(), neural_network.MLPClassifier((9, 5), max_iter=30)), NAMES),
        ]
        network = neural_network.MLPRegressor(hidden_layer_sizes=6, activation="tanh", max_iter=9)
        regressors = [
            ensemble.RandomForestRegressor(9),
            linear_model.Ridge(),
            decomposition.PCA(2),
            cluster.KMeans(4),
        ]
        self.compare(classifiers, [*regressors, make_pipeline(preprocessing.MinMaxScaler(), network)])

    def test_along_the_series(self):
        ndvi, year = self.frame, self.frame.loc["2019"]
        classes = np.array([series.read_band(scene / "SCL.tif") for scene in self.cube.scenes])

        def kendall(values):
            known = values.dropna().to_numpy()
            score, (_, ties) = (
                np.tril(np.sign(known[:, None] - known)).sum(),
                np.unique(known, return_counts=True),
            )
            whole, tied = (np.sum(n * (n - 1) * (2 * n + 5)) / 18 for n in (len(known), ties))
            return 2 * stats.norm.sf((abs(score) - 1) / np.sqrt(whole - tied)) if score else 1

        wanted = {
            "min(ndvi - lag(ndvi, 1))": (ndvi - ndvi.shift(1)).min(),
            "sum(lag(ndvi, -2)[2019])": ndvi.shift(-2).loc["2019"].sum(),
            "sum(lag(ndvi[2019], -2))": year.shift(-2).sum(),
            "mean(moving(ndvi[2019], 5))": year.rolling(5, min_periods=1).mean().where(year.notna()).mean(),
            "kendall(ndvi)": ndvi.apply(kendall),
            "kendall(min(ndvi, 0.75))": ndvi.clip(upper=0.75).apply(kendall),
            "welch(ndvi[2019], ndvi)": stats.ttest_ind(year, ndvi, equal_var=False, nan_policy="omit").pvalue,
            "mean(ndvi where month == 7)": ndvi[ndvi.index.month == 7].mean(),
            "mean(scl >= 8)": (classes >= 8).mean(0),
        }
        self.answers(wanted)
        years = ndvi.resample("YS").median()
        self.answers(
            {"max(ndvi - lag(ndvi, 1))": years.diff().max(), "kendall(ndvi)": years.apply(kendall)},
            step="year",
        )
        winter = ndvi.loc["2018-11":"2019-04"]
        peak = (winter.idxmax() - pandas.Timestamp("2018-10-31")).dt.days
        for season in {}, {"months": "11-4"}:
            self.answers(
                {"earliest(season_day where ndvi == max(ndvi))": peak}, datetime="2018-11/2019-04", **season
            )
        self.mosaic(each="100-days-of-year", select="max")
        self.expect("ndvi_day-101", np.nanmax(self.ndvi[(ndvi.index.day_of_year - 1) // 100 == 1], 0))


class Boosted(Forest):
    def test_lightgbm_and_xgboost(self):
        import lightgbm
        import xgboost

        light, few = {"n_estimators": 20, "verbose": -1}, {"n_estimators": 20}
        classifiers = [(lightgbm.LGBMClassifier(**light), labels) for labels in (NAMES, [3, 3, 7])]
        classifiers += [(xgboost.XGBClassifier(**few), labels) for labels in ([0, 1, 2], [0, 1, 1])]
        classifiers += [(xgboost.XGBClassifier(gamma=1e9, **few), [0, 1, 1])]  # trees of one leaf
        self.compare(
            classifiers, [lightgbm.LGBMRegressor(objective="poisson", **light), xgboost.XGBRegressor(**few)]
        )


class Land(ExpressionCase):
    columns = 16

    @classmethod
    def setUpClass(cls):
        cls.folder = WORK / cls.__name__
        dates = pandas.date_range("2024-05-03", periods=6, freq="15D")
        cls.cube = series.land(cls.folder, dates, cls.columns, rows=16)
        cls.scenes, cls.bands = (
            cls.cube.scenes,
            np.stack([cls.cube.bands[b] / 1e4 for b in ("red", "nir")], -1),
        )
        given = np.random.default_rng(1).uniform(0, 0.4, (300, 2))
        cls.forest = ensemble.RandomForestClassifier(5, random_state=1).fit(
            given, NAMES[(given[:, 1] // 0.14).astype(int)]
        )
        ab.save_model(cls.forest, cls.folder / "crop.onnx", features=["red", "nir"])
        cls.model = f"--model crop={cls.folder}/crop.onnx"

    def mosaic(self, *scenes, **options):
        return ab.run(*scenes or [self.scenes], out=self.out, store=WORK / "store", progress=False, **options)

    def classes(self, bands):
        found = NAMES.searchsorted(self.forest.predict(bands.reshape(-1, 2))) + 1
        return series.holds(found.reshape(bands.shape[:-1]), bands[..., 0])


class Together(Land):
    def test_dates_composites_and_a_catalogue(self):
        dates = self.classes(self.bands)
        search = f"--stac {series.catalogue(self.cube)} --datetime 2024 --like {self.scenes[0]}/B04.tif"
        formulas = {
            "kind": "crop()",
            "often": "mean(crop() == 3)",
            "top": "crop(red, nir)",
            "clouds": "sum(scl == 9)",
        }
        said = self.ask([], f"{self.model} {search} --select max --overlay", **formulas)
        self.assertIn("takes red, nir; gives the classes 1 beech", said)
        self.expect("kind", kinds := self.classes(np.nanmax(self.bands, 0)))
        self.expect("often", np.nanmean(series.holds(dates == 3, dates), 0))
        self.expect("top", np.nanmax(dates, 0))
        self.expect("clouds", np.isnan(dates).sum(0))
        assert_array_equal(read(self.out / "kind.png"), np.nan_to_num(kinds))
        self.assertIn("2 larch, old", ab.Mosaic(self.out)._repr_html_())
        table = ab.Mosaic(self.out).table(by="kind", columns="pixels").query("index == 'kind'")
        self.assertEqual(
            dict(zip(table.kind_name, table.pixels)),
            {NAMES[int(k) - 1]: (kinds == k).sum() for k in np.unique(kinds)},
        )

    def test_what_is_refused(self):
        (WORK / "crop.pkl").write_bytes(pickle.dumps(self.forest))
        for line, formula, said in [
            ("--model crop=crop.pkl", "crop()", "pickle"),
            (self.model, "crop(red)", r"takes 2 arguments \(red, nir\), not 1"),
            (self.model, "probability(crop(), 4)", "no such class"),
            (self.model, "red", "no formula calls"),
            ("", "lag(red, 1)", "wrap the call in a statistic"),
            ("", "max(moving(red, 0))", "from 1 to 366"),
            ("--by x", "red", "distinct integer values"),
        ]:
            self.assertRegex(self.make(self.scenes, line, f"--expression=x={formula}", code=1), said)

    def test_areas(self):
        cover = np.random.default_rng(1).choice([2, 70_001, 70_002], (12, 12))
        for crs, corner, pixel in (4326, (170, -60), 0.5), (3857, (0, 8e6), 3000), (32633, (2e5, 5e6), 10):
            scene, place = WORK / f"{crs}/v_20200101.tif", from_origin(*corner, pixel, pixel)
            series.write(scene, cover.astype("int32"), crs=f"EPSG:{crs}", transform=place)
            cells = [shapely.box(*place * (x, y + 1), *place * (x + 1, y)) for y, x in np.ndindex(12, 12)]
            cells = geopandas.GeoSeries(cells, crs=crs)
            ground = [
                pyproj.Geod(ellps="WGS84").geometry_area_perimeter(cell)[0]
                for cell in cells.segmentize(pixel / 9).to_crs(4326)
            ]
            disc = shapely.Point(place * (6.2, 5.9)).buffer(4 * pixel)
            share = cells.intersection(disc).area / pixel**2
            areas, fields = (
                (share * ground).groupby(cover.ravel()).sum(),
                geopandas.GeoSeries([disc], crs=crs),
            )
            row = (
                self.mosaic(scene, index="v", fields=fields, columns="area,total,sum,pixels,mode")
                .table()
                .iloc[0, -5:]
            )
            assert_allclose(
                [*row],
                [areas.sum(), areas @ areas.index, share @ cover.ravel(), share.sum(), areas.idxmax()],
                5e-6,
            )
            table = self.mosaic(scene, index="v", fields=fields, layer={"c": scene}, by="c").table()
            assert_allclose(table[["c", "mean", "area"]].T, [areas.index, areas.index, areas], 5e-6)

    def test_three_outputs_as_a_picture(self):
        self.mosaic(rgb="red,green,blue", index="truecolor")
        assert_array_equal(read(self.out / "rgb.png"), read(self.out / "truecolor.png"))
        data = self.mosaic(
            rgb="min(ndvi), max(ndvi), ndvi", select="mean", range=(-1, 1), overlay=True
        ).to_xarray()
        wanted = np.array(
            [rule(self.cube.index("nir", "red"), 0) for rule in (np.nanmin, np.nanmax, np.nanmean)]
        )
        assert_allclose(data.to_array().squeeze(), wanted, atol=1e-4)
        assert_allclose(read(self.out / "rgb.png"), (wanted + 1) * 127.5, atol=1.1)


class OnNodes(Land):
    # This strip has four sheets.
    columns = 1540

    def test_the_same_bytes_after_a_kill(self):
        formulas = {"kind": "crop()", "drop": "min(ndvi - lag(ndvi, 1))"}
        options = {"expression": formulas, "model": {"crop": self.folder / "crop.onnx"}, "select": "median"}
        hold = WORK / "hold"
        hold.write_text("0")
        held = {node: {"ARBUTUS_HOLD": str(hold)} for node in range(3)}
        with Cluster(WORK / "nodes", nodes=3, scenes=self.folder, variables=held) as nodes:
            until("all nodes know each other", lambda: len(ab.Client(nodes.address(0)).nodes) == 3)
            client = ab.Client(nodes.address(0))
            table = client.submit(self.scenes, by="kind", **options)
            # This model stays on its disk.
            request = {"scenes": self.scenes, "models": options["model"], "select": "median", "sheets": 512}
            request["expressions"] = [{"name": name, "formula": text} for name, text in formulas.items()]
            job = client.job(client.ask("/processes/mosaic/execution", {"inputs": request})["jobID"])
            until("the job is planned", lambda: job.status["phase"] not in ("accepted", "planning"))
            nodes.kill(2)
            hold.unlink()
            job.wait(progress=False)
            job.fetch(WORK / "sheets")
            self.assertTrue(
                table.wait(progress=False).table().equals(self.mosaic(by="kind", **options).table())
            )
            self.assertIn("spruce", json.dumps(client.ask(f"/jobs/{job.id}/tasks")["indices"]))
        self.mosaic(**options)
        for name in formulas:
            assert_array_equal(read(WORK / f"sheets/{name}.vrt"), read(self.out / f"{name}.tif"))
        with rasterio.open(self.out / "kind.tif", overview_level=0) as small:
            self.assertLessEqual(set(np.nan_to_num(small.read(1)).flat), {0, 1, 2, 3})
