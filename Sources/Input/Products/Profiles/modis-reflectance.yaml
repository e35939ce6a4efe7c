name: modis-reflectance
title: MODIS surface reflectance
source: NASA, MODIS Surface Reflectance User's Guide (MOD09), and the guide of MCD43A4
files:
  - "M[OY]D09[AQG][1AQ].A{yyyy}{ddd}.h##v##*"
  - "M[OY]D09[AQG][1AQ].###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "M[OY]D09[AQG][1AQ]{id}"
  - "MCD43A4.A{yyyy}{ddd}.h##v##*"
  - "MCD43A4.###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "MCD43A4{id}"
pixels: [231.656, 463.313, 926.625]
collections: ["modis-09*", "modis-43A4*", "M[OY]D09*", "MCD43A4*"]
scale: 0.0001
# MOD09 has the first, and MCD43A4 the second.
nodata: [-28672, 32767]
unit: reflectance
range: [-0.01, 3.3]
bands:
  red: [sur_refl_b01, sur_refl_b01_1, Nadir_Reflectance_Band1, B01, B1]
  nir: [sur_refl_b02, sur_refl_b02_1, Nadir_Reflectance_Band2, B02, B2]
  blue: [sur_refl_b03, sur_refl_b03_1, Nadir_Reflectance_Band3, B03, B3]
  green: [sur_refl_b04, sur_refl_b04_1, Nadir_Reflectance_Band4, B04, B4]
  swir12: [sur_refl_b05, sur_refl_b05_1, Nadir_Reflectance_Band5, B05, B5]
  swir16: [sur_refl_b06, sur_refl_b06_1, Nadir_Reflectance_Band6, B06, B6]
  swir22: [sur_refl_b07, sur_refl_b07_1, Nadir_Reflectance_Band7, B07, B7]
masks:
  - names: [sur_refl_state_500m, sur_refl_state_250m, state_1km, state_1km_1, StateQA]
    title: state flags of MODIS
    flags:
      - {is: nodata, values: 65535}
      - {is: cloud, bits: [0, 1], values: [1, 2]}
      - {is: cloud, bits: 10}
      - {is: cirrus, bits: [8, 9], values: 3}
      - {is: shadow, bits: 2}
      - {is: snow, bits: [12, 15]}
      - {is: water, bits: [3, 4, 5], values: [0, 3, 5, 6, 7]}
