name: modis-vegetation
title: MODIS vegetation indices
source: NASA, MODIS Vegetation Index User's Guide (MOD13)
files:
  - "M[OY]D13[AQC][123].A{yyyy}{ddd}.h##v##*"
  - "M[OY]D13[AQC][123].###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "M[OY]D13[AQC][123]{id}"
pixels: [231.656, 463.313, 926.625]
collections: ["modis-13*", "M[OY]D13*"]
# NASA's files say 10000, and mean it as a divisor.
divides: true
scale: 0.0001
nodata: -1000
range: [-1, 2]
bands:
  ndvi: {names: NDVI_B01, nodata: -3000}
  evi: {names: EVI_B02, nodata: -3000}
  red: [red_reflectance, sur_refl_b01, RR_B04]
  nir: [NIR_reflectance, sur_refl_b02, NIRR_B05]
  blue: [blue_reflectance, sur_refl_b03, BR_B06]
  swir22: [MIR_reflectance, sur_refl_b07, MIRR_B07]
  day: {names: [composite_day_of_the_year, DayOfYear, CDOY_B11], scale: 1, nodata: -1, range: [1, 366]}
masks:
  - names: [pixel_reliability, SummaryQA, PR_B12]
    title: pixel reliability of MODIS
    flags:
      - {is: nodata, values: 255}
      - {is: clear, values: [0, 1]}
      - {is: snow, values: 2}
      - {is: cloud, values: 3}
    otherwise: unknown
