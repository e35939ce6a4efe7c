name: modis-temperature
title: MODIS land surface temperature
source: NASA, MODIS Land Surface Temperature Products Users' Guide (MOD11)
files:
  - "M[OY]D11[ABC][123].A{yyyy}{ddd}.h##v##*"
  - "M[OY]D11[ABC][123].###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "M[OY]D11[ABC][123]{id}"
pixels: [231.656, 463.313, 926.625]
collections: ["modis-11*", "M[OY]D11*"]
# Pixels under clouds have no value, so there is no mask.
scale: 0.02
nodata: 0
unit: kelvin
range: [150, 400]
bands:
  lst_day: [LST_Day_1km, LST_Day_6km, LST_Day_CMG, LSTD_B01, lwir]
  lst_night: [LST_Night_1km, LST_Night_6km, LST_Night_CMG, LSTN_B05]
  # 0 is the best quality, and some files declare it as their fill.
  qc_day: {scale: 1, unit: bits, range: [0, 255], classes: true, nodata: none, corrects: nodata}
  qc_night: {scale: 1, unit: bits, range: [0, 255], classes: true, nodata: none, corrects: nodata}
