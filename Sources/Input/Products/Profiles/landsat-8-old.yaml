name: landsat-8-old
title: Landsat 8, older names
source: USGS, product guides of the LaSRC surface reflectance
files: ["L[CO]8######{yyyy}{ddd}???##_B#", "L[CO]8######{yyyy}{ddd}???##_fmask", "L[CO]8######{yyyy}{ddd}???##_cfmask"]
# Level 1 has the same names, and samples without a sign.
sample: int16
sensor: landsat
scale: 0.0001
nodata: -9999
range: [-0.2, 2]
bands:
  coastal: [B1]
  blue: [B2]
  green: [B3]
  red: [B4]
  nir: [B5]
  swir16: [B6]
  swir22: [B7]
masks:
  - {names: [fmask, cfmask], decoder: fmaskCodes}
passes: {constellation: landsat, minutes: 45}
