name: landsat-7-old
title: Landsat 4 to 7, older names
source: USGS, product guides of the LEDAPS surface reflectance
files: ["L[ET][457]######{yyyy}{ddd}???##_B#", "L[ET][457]######{yyyy}{ddd}???##_fmask", "L[ET][457]######{yyyy}{ddd}???##_cfmask"]
# Level 1 has the same names, and samples without a sign.
sample: int16
sensor: landsat
scale: 0.0001
nodata: -9999
range: [-0.2, 2]
bands:
  blue: [B1]
  green: [B2]
  red: [B3]
  nir: [B4]
  swir16: [B5]
  swir22: [B7]
masks:
  - {names: [fmask, cfmask], decoder: fmaskCodes}
passes: {constellation: landsat, minutes: 45}
