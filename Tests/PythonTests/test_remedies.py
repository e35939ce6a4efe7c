"""Applies the remedies of errors and warnings as they are printed, and checks the values that they give."""

import contextlib
import functools
import json
import re
import shutil
import subprocess
from pathlib import Path

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas as pd
import pytest
import rasterio
import shapely
import xarray as xr
from harness import PROGRAM, ROOT
from sklearn.tree import DecisionTreeClassifier
from small_jobs import LEFT, TOP, attempt, granule, read, refusal, run, write
from tile_catalogue import TileCatalogue

# Each row has a request, a part of its message, the remedy in that message, and outputs with their means.
# The remedy replaces the text in «», or else is appended. An arrow shows how its placeholders are filled.
REMEDIES = """
maps --expression 'x = «ndvi - mean(ndvi)»' | one value per date | latest(ndvi) - mean(ndvi) | x 0.4
maps --each date --expression 'x = «ndvi - mean(ndvi)»' | one value per date
  | latest(ndvi) - mean(ndvi[1900/2100]) | x_2024-07-25 0.4
maps --each date --expression 'x = latest(ndvi) - «mean(ndvi)»' | a single date | mean(ndvi[2024/2024])
  | x_2024-07-25 0.4
maps --expression 'x = «ndvi[2024]»' | only valid inside | median(ndvi[2024]) | x 0.4
maps --expression 'x = «moving(ndvi, 3)»' | return a time series | max(moving(ndvi, 3)) | x 0.5
maps --expression 'x = sum(moving(ndvi < 0.5, 3) == 1 «»)' | first windows | where lag(doy, 2) > 0 | x 0
maps --select «meadian» | did you mean median? | median | ndvi 0.4
maps --each «mnth» | did you mean month? | month | ndvi_2024-07 0.2
maps --resampling «cubik» | did you mean cubic? | cubic | ndvi 0.2
maps --columns «summ» | did you mean sum? | sum | ndvi 0.2
maps «--datetime 2023» | 2024-07-05 to 2024-07-25 | --datetime 2024 | ndvi 0.2
maps «--scale 30» | multiplies the values | --resolution 30 | ndvi 0.2
maps «--where ndvi» | no comparison | --where 'ndvi > 0.5' | ndvi 0.9
maps «--step month-of-year» | different years | --step month | ndvi 0.4
maps --each month «--step year» | is longer than | --step month | ndvi_2024-07 0.4
maps --fill linear:60 | consecutive periods | --step 10-days | ndvi 0.4
maps «--select least-cloud» | has no cloud | --select first | ndvi 0.2
maps --index ndvi «--by ndvi» | needs integers | --expression 'high = ndvi > 0.5' --by high | ndvi 0.2
maps --fields fields.gpkg --each month | first clear scene | --select mean | ndvi 0.5
maps --fields twins.gpkg --datetime 2024-07-05 | include it in the table | --keep name | ndvi 0.2
maps «--bbox 46.952,15,46.953,15.002» | did you mean | --bbox 15,46.952,15.002,46.953 | ndvi 0.2
years.tif --expression 'x = slope(ndvi)' | seasonal variation | --step year | x 0.1
years.tif «--step year» --expression 'x = mean(ndvi[2021-06])' | only part of | --step date | x 0.16
years.tif «--step year» --expression 'x = mean(ndvi[2021-07])' | only part of | --step month | x 0.17
years.tif «--each month» --expression 'x = mean(ndvi[2022]) - mean(ndvi[2020])' | same result
  | --each month-of-year | x_*07 0.2
years.tif --months 7 --each year --expression 'x = mean(ndvi - lag(ndvi, 1))' | too few dates | --step year
  | x_2021 0.1
years.tif --each year --fill linear:5 --expression 'x = max(ndvi)' | a single value | --step 10-days
  | x_2021 0.22
years.tif «--datetime summer» --select mean | the season | --months 6-8 | ndvi 0.17
years.tif --expression 'x = mean(ndvi[2022-06/2022-08]) - mean(ndvi[2020])' | different seasons
  | --months 6-8 | x 0.2
years.tif --months 12-2 --each year --select max | incomplete | --datetime 2020-12/2022-02 | ndvi_2021 0.12
scenes --index «ndiv» | did you mean ndvi? | ndvi | ndvi 0.2
scenes --index ndvi «--index rgb» | unknown index | --rgb nir,red,green | ndvi 0.2
scenes --index ndvi «--index rgb» | unknown index | --index truecolor | ndvi 0.2
scenes «--scale 30» | has no effect | --resolution 30 | ndvi 0.2
scenes «--offset 1000» | wrong sign | --offset -1000 | ndvi 0.2
scenes «--offset -0.1» | is a reflectance | --offset -1000 | ndvi 0.2
scenes --expression 'x = mean(ndvi > «5000»)' | never reaches | 0.5 | x 0.5
scenes --step month --select max «--expression 'x = nir / red'» | different dates
  | --index 'x = nir / red' | x 9
scenes «--expression 'x = qualityMosaic(ndvi)'» | write | --select max:ndvi | ndvi 0.8
scenes radar --expression 'x = min(vv where ndvi < 0.3)' | has no band | --step 10-days | x 0.1
radar scenes --expression 'x = min(vv where ndvi < 0.3)' | has no band | --step 10-days | x 0.1
scenes «--expression 'x = resample(ndvi)'» | write | --each month | ndvi_2024-04 0.2
scenes --each month «--expression 'x = fillna(ndvi)'» | write | --fill linear:60 | ndvi_2024-04 0.2
years.tif --expression 'x = «polyfit(ndvi)»' --step year | write | slope(ndvi) | x 0.1
years.tif --expression 'x = «theilsen(ndvi)»' --step year | write | sen(ndvi) | x 0.1
years.tif --expression 'x = «filterDate(ndvi)»' | write | median(ndvi[2020-06/2020-08]) | x 0.07
maps --expression 'x = «percentile(ndvi)»' | write | p90(ndvi) | x 0.8
maps --expression 'x = max(«diff(ndvi)»)' | write | ndvi - lag(ndvi, 1) | x 0.5
maps --expression 'x = max(«shift(ndvi)»)' | write | lag(ndvi, 1) | x 0.4
maps --expression 'x = max(«rolling(ndvi)»)' | write | moving(ndvi, 3) | x 0.5
maps --expression 'x = sum(«between(ndvi)»)' | write | ndvi >= 0.2 and ndvi <= 0.5 | x 2
maps --expression 'x = «ndvi.mean()»' | no methods | mean(ndvi) | x 0.5
unclear.tif | which satellite | --bands green=1,red=2,nir=3 | ndvi 0.5
landsat8.tif | collection is unknown | --offset -7272.7 | ndvi 0.5
radar | choose a band | --index vv | vv 0.1
item.json «--max-cloud 0.2» | is a percentage | --max-cloud 20 | ndvi 0.2
bare | is unknown | --offset -1000 | ndvi 0.2
floats | instead of classes | --mask none | ndvi 0.2
height.tif | gives no name | --index height | height 700
height.tif --index height «--resolution 10» | not aligned | --like height.tif | height 700
classes | do not say which | --index class | class 10
classes --index class «--select median» | would mix | --select mode | class 30
classes --expression 'x = «mean(class)»' | would mix | mode(class) | x 30
classes «--index class» --select mean | would mix | --index 'share = class == 30' | share 0.6667
landcover.tif --index landcover --resolution 40 | nearest value | --resampling landcover=mode | landcover 10
landcover.tif --index landcover «--columns area» | is not a class | --columns mode | landcover 14.375
landcover.tif --index landcover --columns area | is not a class | --by landcover | landcover 45
stated.tif --index stated «--columns total» | multiplies by the area | --columns sum | stated 50
landcover.tif --index landcover «--resolution 40» | nearest value | --like landcover.tif | landcover 14.375
soil.tif --index soil --resolution 40 | is interpolated | --resampling soil=mode | soil 10
soil.tif --index soil --resolution 5 | is interpolated | --resampling nearest | soil 14.375
maps --layer n=census.tif --expression 'x = n * (ndvi > 0)' --columns sum | multiplies its sums
  | --resampling n=sum | x 0.5
maps --layer n=census.tif --expression 'x = area_sum(n) + 0 * ndvi' | multiplies its sums
  | --resampling n=sum | x 200
maps --layer n=stated.tif --expression 'x = n > 9 and ndvi > 0' | its threshold
  | --resampling n=nearest | x 1
ndvi_stored.tif | far outside | --scale 0.0001 | ndvi 0.5
ndvi_tagged.tif | far outside | --product '{name: own, scale: 0.0001}' | ndvi 0.5
twice.tif --index twice | already scaled | --product '{name: own, scale: 1, offset: 0}' | twice 2.5
mixed.tif --expression 'x = extra / red' | is not scaled | --scale 0.0001 | x 2
depth.tif --index depth | far from its other | --nodata -999 | depth 5
snow.tif --index snow | the codes 237, 250 | --valid 0,100 | snow 40
gamma0.tif --index gamma0 | has zeros | --nodata 0 | gamma0 0.2
green_bay.tif --expression 'x = green' | its zeros | --scale 1 | x 2
maps --layer n=stated.tif --layer m=census.tif --expression 'x = m / n + 0 * ndvi' | multiplies its sums
  | --resampling m=sum | x 1
stated.tif --index stated --resolution 50 --resampling cubic | multiplies its sums | --resampling stated=sum
  | stated 12.5
hourly.nc --each date --expression 'x = «sum(tp)»' | day before | sum(lag(tp, -1)) | x_2023-06-11 124
evaporation.nc --each date --expression 'x = «sum(tp)»' | running total
  | sum(lag(tp, -1) where lag(doy, -1) != doy) | x_2023-06-11 -24
daily.nc --each date --expression 'x = «sum(tp)»' | running total
  | sum(lag(tp, -1) where lag(doy, -1) != doy) | x_2023-06-11 24
forecast.nc --each date --expression 'x = «sum(tp)»' | running total
  | sum(where(abs(lag(tp, -1)) < 0.99 * abs(tp), lag(tp, -1), lag(tp, -1) - tp)) | x_2023-06-11 24
height.tif --index height --range 0,900 «--type int16» | needs a scale | --type int16:0.1 | height 700
maps «--type int16:0» | positive scale | --type int16:0.01 | ndvi 0.2
maps --select max «--type uint8:0.001» | larger scale | --type float32 | ndvi 0.9
maps --model crop=crop.onnx | no formula calls | --expression 'class = crop()' | class 1
maps --model crop=crop.onnx --expression 'x = «probability(crop())»' | takes a model | probability(crop(), 3)
  | x 0
maps --expression 'x = 0 * ndvi + «area_percentile(ndvi)»' | from 0 to 100 | area_percentile(ndvi, 90) | x 0.2
ndvi_varied.tif --expression 'x = «ndvi' --where 'ndvi > area_mean(ndvi)»' | cannot contain
  | ndvi where ndvi > area_mean(ndvi) | x 0.6
years.tif --expression 'x = «ndvi' --where 'count(ndvi) > 5»' | cannot contain
  | mean(ndvi) where count(ndvi) > 5 | x 0.165
scenes --select geomedian --index red,nir --expression 'x = «doy + 0 * red»' | has no date
  | median(doy) | x 98
maps «--expression 'x = max(ndvi - area_mean(ndvi))'» | two jobs | --each date | ndvi_2024-07-15 0.4
maps --fill linear:60 | consecutive periods | --each 10-days | ndvi_2024-07-11* 0.4
long.nc --expression 'x = sen(v)' | all pairs | --step year | x 1
long.nc --expression 'x = sen(v)' | all pairs | --step month | x 1
maps --layer n=normals --expression 'x = ndvi - n' years.tif | not all in one month | --each month
  | x_2020-03 -0.1
drone.tif | are named like | --product sentinel-2 | ndvi 0.5
drone.tif | are named like | --product plain --index BAND → --product plain --index b04 | b04 1000
drone.tif --product plain | assign them | --bands red=N,nir=N → --bands red=1,nir=2 | ndvi 0.5
drone.tif --product plain | as stored | --index b04,b08 | b08 3000
hls «--index red» | do not occur | --product plain --index BAND → --product plain --index b04 | b04 1e6
twins/a twins/b --index rain «twins/wind_20240705.tif --expression 'x = rain * wind'» | cannot join
  | --each day | rain_2024-07-05 1
landsat8.tif | collection is unknown | --offset 0 | ndvi 0.25
long.nc --step year --expression 'x = «kendalltau(ndvi)»' | write | kendall(ndvi) | x 0.00853
burn/scenes --expression 'x = «dnbr»' | write
  | median(nbr[2023]) - median(nbr[2024]) | x 0.5
maps --expression 'x = «median(ndvi, 0)»' | only one argument | median(ndvi) | x 0.4
maps --expression 'x = ndvi «=» ndvi' | write | == | x 1
maps --expression 'x = ndvi > 0 «&» ndvi > 0.5' | write | and | x 0
maps --expression 'x = «!» (ndvi > 0.5)' | write | not | x 1
scenes --expression 'x = «scl in (4, 5)»' | write | scl == 4 or scl == 5 | x 1
maps --expression 'x = ndvi * «pi»' | write | 3.14159 | x 0.62832
--config lab.yaml --stac lab --collection weather --bbox 15,46.95,15.01,46.96 --index rain --select max
  | but has some | --datetime 2020 | rain 2
countries --index people --resolution 200 --resampling sum | of only one | --select sum | people 200
censuses --index people --resolution 200 --resampling sum --select mean | of only one
  | --select sum and --each date → --select sum --each date | people_2020* 200 people_2021* 400
nested --resolution 200 --resampling sum «--index people --select sum,max» | counts it twice
  | sum(people) → --expression 'x = sum(people)' | x 100
globe.tif --expression 'x = area_mean(globe) + 0 * globe' | each pixel once | --crs EPSG:6933 | x 286.9
globe.tif --index globe «--columns pixels» | each pixel once | --columns area,total | globe 286.9
globe.tif --index globe --resampling sum «--crs 6933» | edge of its map | --crs EPSG:4326 | globe 279.92
scenes «--bands red,nir» | NAME=NUMBER | --index red,nir | red 0.16 nir 0.24
numbered | do not say which | --index ndvi1,ndvi2,ndvi3 | ndvi1 0.1 ndvi2 0.2 ndvi3 0.6
numbered | do not say which | --bands ndvi=1 --index ndvi --select median | ndvi 0.2
numbered/NDVI1.tif numbered/NDVI2.tif numbered/NDVI3.tif | gives no name | --index ndvi1,ndvi2,ndvi3
  | ndvi1 0.1 ndvi2 0.2 ndvi3 0.6
tiles | do not say which | --bands height=1 --index height | height 200
labelled --select mean | do not say which | --index soil_025deg | soil_025deg 40
rain_2020.tif | gives no name | --index b1,b2,b3,b4,b5,b6,b7,b8,b9,b10,b11,b12 | b1 1 b12 12
extremes | choose a band | --index ndvi_max,ndvi_min
  | ndvi_max 0.11 ndvi_min 0.01
years.tif --datetime 2022 --each month --expression 'x = ndvi - low' --layer low=«extremes»
  | choose one output | extremes/ndvi_min | x_2022-01 0.2 x_2022-07 0.2
rain_20200101.tif --each month «--index b1» | have no dates
  | --bands NAME=NUMBER → --bands rain=3 --index rain | rain_2020-01 3
maps --resampling «average» | which averages | bilinear | ndvi 0.2
maps --resampling «near» | invalid value | nearest | ndvi 0.2
maps --select «average» | use mean | mean | ndvi 0.5
maps --select «p0.9» | use p90 | p90 | ndvi 0.8
maps --select «q2» | use median | median | ndvi 0.4
maps --select «greenest» | invalid value | max:ndvi | ndvi 0.9
maps --each «weekly» | use 7-days | 7-days | ndvi_2024-07-01* 0.2
maps --each «5d» | use 5-days | 5-days | ndvi_2024-07-04* 0.2
maps --each «1M» | use month | month | ndvi_2024-07 0.2
height.tif --index height --type «double» | use float32 | float32 | height 700
maps --fields fields.gpkg «--statistics count» | invalid value | --columns pixels | ndvi 0.2
maps --fields fields.gpkg «--statistics majority» | invalid value | --columns mode | ndvi 0.2
maps --fields fields.gpkg --statistics mean,«median» | use p50 | p50 | ndvi 0.2
maps --columns «count» | did you mean pixels? | pixels | ndvi 0.2
scenes «--index red nir» | with commas | --index red,nir | red 0.16 nir 0.24
item.json «--max-cloud 0.1» | clearest scene | --max-cloud 12 | ndvi 0.2
ndvi_varied.tif --expression 'x = 0 * ndvi + «area_percentile(ndvi, 0.9)»' | takes a percentage
  | area_percentile(ndvi, 90) | x 0.6
wide.tif --index wide --range 0,1 --memory 400MB | skip the PNG | --no-png | wide 1
"""

# `png=true` is a default in a help text. The others need nodes or a clock, and are applied in
# test_searched_sheets.py, test_scheduled_searches.py and test_module.py. The share of a class and the
# output folder have their own tests below.
WITHOUT_ROW = {"resampling=share=bilinear", "datetime=P30D/now", "stac=nodes", "png=true", "out="}

# The functions and names of other tools, with the values that their advised formulas give on `scenes`.
FOREIGN = """
avg() 0.5 med() 0.5 amax() 0.8 amin() 0.2 total() 1 sd() 0.4243 var() 0.18 ptp() 0.6 iqr() 0.3 len() 2
countif() 1 any() 1 all() 0 argmax() 103 argmin() 93 first() 0.2 last() 0.8 clip() 0.2 isin() 1 nd() 0.2
updatemask() 0.8 isnan() 0 mndwi 0 ndbi -0.5 gndvi 0.5 evi2 0.12315 swir1 0.08
swir2 0.08 nbr2 0 ndre 0.5 ln() -1.83258 log2() -2.64386 square() 0.0256 fabs() 0.16 add() 0.4 subtract() 0.08
multiply() 0.0384 divide() 1.5 gt() 1 gte() 1 lt() 0 lte() 0 eq() 0 neq() 1 logical_and() 1 logical_or() 1
logical_not() 0 iif() 0.24
"""


def pattern(*values, kind="float32"):
    return np.resize(np.array(values, kind), (20, 20))


def write_series():
    for day, value, code in ("05", 0.2, 10), ("15", 0.4, 30), ("25", 0.9, 30):
        write(f"maps/ndvi_202407{day}.tif", pattern(value))
        write(f"classes/class_202407{day}.tif", pattern(code, kind="uint8"))
    months = [(year, month) for year in range(3) for month in range(1, 13)]
    write(
        "years.tif",
        [pattern(y / 10 + m / 100) for y, m in months],
        names=[f"ndvi_202{y}{m:02}15" for y, m in months],
    )
    others = dict.fromkeys(["B02", "B03", "B05", "B11", "B12"], pattern(1800))
    for day, red, power in (20240402, 2600, 0.1), (20240412, 1400, 0.05):
        granule(day, B04=pattern(red), B08=pattern(6000 - red), **others)
        write(f"radar/S1A_IW_{day + 5}T170512_DVP_RTC10_G_gpuned_A1B2_VV.tif", pattern(power))
    hours = np.arange(96)
    axes = {
        "time": pd.date_range("2023-06-10 01:00", periods=96, freq="h"),
        "lat": [47.0, 46],
        "lon": [10.0, 11],
    }
    for name, values in ("daily", hours % 24 + 1), ("forecast", hours + 1), ("hourly", hours * 5 % 11):
        cube = xr.DataArray(
            values[:, None, None] * np.ones((2, 2)), axes, name="tp", attrs={"GRIB_stepType": "accum"}
        )
        cube.to_netcdf(f"{name}.nc")
    cube.copy(data=-xr.load_dataarray("daily.nc").values)[5::6].to_netcdf("evaporation.nc")
    cube.assign_coords(time=hours).to_netcdf("undated.nc")


def write_rasters():
    for name, value in ("B04", 2600), ("B08", 3400):
        write(f"bare/{name}.tif", pattern(value, kind="uint16"))
        write(f"floats/{name}.tif", pattern(value - 1000, kind="uint16"))
    write("floats/SCL.tif", pattern(4))
    assets = {"red": {"href": "floats/B04.tif"}, "nir": {"href": "floats/B08.tif"}}
    properties = {"datetime": "2020-07-01T10:00:00Z", "eo:cloud_cover": 12}
    item = {"type": "Feature", "stac_version": "1.0.0", "id": "a", "properties": properties, "assets": assets}
    Path("item.json").write_text(json.dumps(item))
    write("height.tif", pattern(700), at=(LEFT + 3, TOP))
    cover = pattern(10, kind="uint8")
    cover[2::4, 2::4] = 80
    shutil.copy(write("landcover.tif", cover), "soil.tif")
    write("census.tif", pattern(50)[:2, :2], 100)
    write("stated.tif", pattern(50)[:2, :2], 100, unit="people")
    shutil.copy(write("ndvi_stored.tif", pattern(5000, kind="int16")), "ndvi_tagged.tif")
    for path in "ndvi_tagged.tif", write("twice.tif", pattern(2.5)):
        with rasterio.open(path, "r+") as file:
            file.scales = [0.1]
    write("mixed.tif", [pattern(n, kind="uint16") for n in (1000, 2000)], names=["red", "extra"])
    for path, numbers in ("unclear.tif", (800, 1000, 3000)), ("landsat8.tif", (10000, 10909, 18182)):
        write(path, [pattern(n, kind="uint16") for n in numbers], 30, names=["B3", "B4", "B5"])
    write("depth.tif", pattern(4, 5, 6, -999))
    write("snow.tif", pattern(0, 80, 237, 250, kind="uint8"), nodata=255)
    write("gamma0.tif", pattern(0, 0.2))
    write("green_bay.tif", pattern(0, 1, 2, 3, 4, kind="uint8"))
    box = shapely.box(LEFT, TOP - 100, LEFT + 100, TOP)
    for path, names in ("fields.gpkg", "ab"), ("twins.gpkg", "aa"):
        geopandas.GeoDataFrame({"name": list(names)}, geometry=[box, box], crs=32633).to_file(path)


def write_others():
    days = pd.date_range("2019", "2024-12-31")
    values = np.arange(len(days))[:, None, None] / np.full((2, 2), 365.25)
    cube = xr.DataArray(values, {"time": days, "lat": [47.0, 46], "lon": [10.0, 11]})
    xr.Dataset({"v": cube, "ndvi": cube / 10}).to_netcdf("long.nc")
    Path("burn").mkdir()
    with contextlib.chdir("burn"):
        for day, nir in (20230701, 4000), (20240701, 2000):
            granule(day, B08=pattern(nir), B12=pattern(2000))
    write("ndvi_varied.tif", pattern(0.2, 0.6))
    write("hls/HLS.L30.T33TWN.2024187T100031.v2.0.B04.tif", pattern(1e6))
    for name in "a/rain", "b/rain", "wind":
        write(f"twins/{name}_20240705.tif", pattern(1))
    write("drone.tif", [pattern(n, kind="uint16") for n in (1000, 3000)], names=["B04", "B08"])
    write("wide.tif", np.ones((1, 600_000), "uint8"), 0.1, tiled=True, blockysize=16)
    tree = DecisionTreeClassifier().fit(pd.DataFrame({"ndvi": [0.1, 0.9]}), [1, 3])
    ab.save_model(tree, "crop.onnx")
    run("years.tif --each month-of-year --select mean", "normals")


def write_parts():
    """Writes rasters of which advice could pick one."""
    run("years.tif --datetime 2020/2021 --each month-of-year --select min,max", "extremes")
    for number, (value, day) in enumerate([(1, 20220103), (2, 20220110), (6, 20220117)], 1):
        write(f"numbered/NDVI{number}.tif", pattern(value / 10))
        write(f"months/tavg_{number:02}.tif", pattern(value))
        write(f"labelled/soil_025deg_{day}.tif", pattern(40 * value / 3), names=[f"soil_025deg_{day}"])
    for name in "rain_2020.tif", "rain_20200101.tif":
        write(name, [pattern(month) for month in range(1, 13)])
    for name, shift in ("west", 0), ("east", 1):
        write(f"tiles/{name}_height.tif", pattern(100 + 200 * shift), at=(LEFT + 200 * shift, TOP))
        at = LEFT + 95 * shift, TOP
        write(f"countries/{name}_people.tif", pattern(1)[:, :5], at=at)
        for year in 1, 2:
            write(f"censuses/{name}_people_{2019 + year}.tif", pattern(year)[:, :5], at=at)
        write(f"nested/{name}_people.tif", np.roll(pattern(1, 0), shift)[: 7 - 4 * shift], nodata=0)
    latitudes = np.radians(np.arange(89.5, -90, -1))[:, None].repeat(360, 1)
    write("globe.tif", np.float32(250 + 47 * np.cos(latitudes)), 1, (-180, 90), crs="EPSG:4326")


@pytest.fixture(scope="module", autouse=True)
def inputs(tmp_path_factory):
    with contextlib.chdir(tmp_path_factory.mktemp("remedies")), TileCatalogue(Path.cwd()) as server:
        write_series()
        write_rasters()
        write_others()
        write_parts()
        for month in 1, 2:
            server.add(f"m{month}", (0, 0), f"2020-0{month}-01", pattern(month))
        Path("lab.yaml").write_text(json.dumps({"sources": {"lab": {"url": server.url}}}))
        yield
        server.shutdown()


def physical(path):
    with rasterio.open(path) as file:
        return file.read(1, masked=True).compressed() * file.scales[0] + file.offsets[0]


def check_means(result):
    """Compares the outputs with their expected means. A table with totals is weighted by area."""
    words = result.split()
    for name, wanted in zip(words[::2], words[1::2], strict=True):
        if rasters := list(Path("out").glob(f"{name}.tif")):
            values = physical(rasters[0])
        else:
            table = pd.read_csv(f"out/{name}.csv")
            values = table["total"] / table["area"] if "total" in table else table["mean"]
        assert np.nanmean(values) == pytest.approx(float(wanted), rel=1e-3), name


def messages(line):
    shutil.rmtree("out", ignore_errors=True)
    done = attempt(line)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


@functools.cache
def complaint(line):
    """Several rows try different remedies for the same request."""
    return messages(line)[1]


@pytest.mark.parametrize("row", REMEDIES.strip().replace("\n  |", " |").splitlines())
def test_the_remedy_ends_the_message_and_gives_the_right_value(row):
    request, message, remedy, result = row.split(" | ")
    said = complaint(re.sub("[«»]", "", request))
    assert message in said
    assert remedy.split(" → ")[0] in said
    remedy = remedy.split(" → ")[-1]
    code, said = messages(re.sub("«.*»", remedy, request) if "«" in request else f"{request} {remedy}")
    assert code == 0, said
    assert message not in said
    check_means(result)


@pytest.mark.parametrize(
    ("scenes", "result"),
    [
        ("labelled", "soil_025deg 26.667"),
        ("numbered", "ndvi1 0.1 ndvi2 0.2 ndvi3 0.6"),
        ("months", "tavg 2"),
        ("tiles", "height 200"),
        ("rain_2020.tif", "b1 1 b12 12"),
    ],
)
def test_the_suggested_command_reads_all_rasters(scenes, result):
    code, said = messages(re.search("arbutus run (.*) --out", ab.inspect(scenes)["command"])[1])
    assert code == 0, said
    check_means(result)


def test_bands_without_dates_are_no_series_until_they_get_dates():
    for line in "--index b1 --each month", "--index b1 --each year", "--bands r=1 --index r --each month":
        assert "into its description" in refusal(f"rain_2020.tif {line}")
    with rasterio.open(shutil.copy("rain_2020.tif", "dated_2020.tif"), "r+") as file:
        file.descriptions = [f"2020-{month:02}-01" for month in range(1, 13)]
    assert not run("dated_2020.tif --index b1 --each month")
    check_means("b1_2020-01 1 b1_2020-07 7")


def test_the_table_of_a_result_warns_of_unequal_pixels():
    run("globe.tif --index globe", "world")
    words = PROGRAM, "table", "world", "--out", "out", "--store=store", "--columns"
    assert "--columns area,total" in subprocess.run([*words, "area"], capture_output=True, text=True).stderr
    shutil.rmtree("out")
    assert "warning" not in subprocess.run([*words, "area,total"], capture_output=True, text=True).stderr
    check_means("globe 286.9")


def test_the_share_of_a_class_takes_two_jobs():
    said = run("landcover.tif --index landcover --resolution 40")
    first, second = re.search(r"compute (--index '.*') on its own grid.* with (.*)", said).groups()
    run(f"landcover.tif {first.replace('CLASS', '80')}", "share")
    assert not run(f"share --index share --resolution 40 {second}")
    assert physical("out/share.tif") == pytest.approx(1 / 16)


def test_a_limit_that_no_scene_can_meet_is_left_out():
    for limit in "0.2", "20":
        assert "; leave out --max-cloud," in refusal(f"maps --max-cloud {limit}")
    assert "; leave out --datetime," in refusal("height.tif --index height --datetime 2024")


def test_an_output_folder_that_is_named_like_a_file():
    assert run("maps", "result.TIF").endswith("such as --out result")
    assert physical("result.TIF/ndvi.tif") == pytest.approx(0.2)
    assert '"code":"out"' in attempt("maps --json-lines", "result.csv").stdout.replace(" ", "")
    assert not run("maps", "result.2024")


def test_each_option_value_in_a_message_has_a_row():
    flags = {"indices": "index", "expressions": "expression", "max_cloud": "max-cloud"}
    rows = REMEDIES.replace("--no-png", "--png false")
    missing = set()
    for path in (ROOT / "Sources").rglob("*.swift"):
        # The value ends where the message interpolates a part. Capitals are placeholders, such as FILE.
        for key, value in re.findall(
            r"`(\w+)=(?![A-Z][A-Z,:])([^`\\]*)", re.sub(r"// .*", "", path.read_text())
        ):
            if f"--{flags.get(key, key)} {value}" not in rows:
                missing.add(f"{key}={value}")
    assert missing == WITHOUT_ROW


def test_the_formulas_for_words_of_other_tools():
    words = FOREIGN.split()
    line = "scenes --let a=nir --let b=red --let x=red --let 'condition=nir > red'"
    for number, word in enumerate(words[::2]):
        said = refusal(f"scenes --expression 'x = {word.replace('()', '(ndvi)')}'")
        formula = re.search(r"write (.*?)(, or | for the |;|$)", said, re.MULTILINE)[1]
        line += f" --expression 'x{number} = {formula}'"
    run(line)
    for number, wanted in enumerate(words[1::2]):
        assert read(f"x{number}")[0, 0] == pytest.approx(float(wanted), abs=1e-4), words[2 * number]


def test_sound_requests_get_no_advice():
    assert not run(write("flood_vv.tif", pattern(0, 1, kind="uint8")) + " --index flood_vv")
    assert not run("globe.tif --expression 'x = globe - area_max(globe)'")
    assert not run("globe.tif --bbox 10,46,12,48 --expression 'x = globe - area_mean(globe)' --columns area")
    assert not run("globe.tif --bands people=1 --expression 'x = people / area_sum(people)' --columns sum")
    assert not run("hourly.nc --expression 'x = sum(tp)'")
    assert not run("scenes radar --step 10-days --expression 'x = min(vv where ndvi < 0.3)'")
    assert not run("maps --layer n=census.tif --expression 'x = ndvi where n > 9' --columns sum")


def test_overlapping_files_are_not_summed_in_silence():
    assert "count that time twice" in run("hourly.nc daily.nc --expression 'x = sum(tp)'")


def test_steps_without_dates_are_blamed_on_their_axis():
    assert "give its time axis units" in refusal("undated.nc --index tp --each month")
