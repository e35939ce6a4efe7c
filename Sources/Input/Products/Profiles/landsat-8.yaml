name: landsat-8
title: Landsat 8 and 9
source: USGS, Landsat 8-9 Collection 2 Level 2 Science Product Guide
# Reflectance is 0.0000275 x number - 0.2 in Collection 2, and 0.0001 x number before; names and pixels tell which.
sensor: landsat
files: ["L[CT]0[89]_L2S[PR]_*"]
collections: ["landsat*"]
platforms: ["*landsat*"]
words: ["l[cot]0[89]", "l[cot][89]#############???##", "landsat[89]"]
hints: [l8, l9, oli]
marks: [SR_B6, ST_B10, B9, B10, B11, QA_AEROSOL, SR_AEROSOL, AEROSOL_QA, QA_PIXEL, PIXEL_QA, QA_RADSAT, RADSAT_QA]
years: [2013, 9999]
finest: 2
bands:
  coastal: [SR_B1, B1]
  blue: [SR_B2, B2]
  green: [SR_B3, B3]
  red: [SR_B4, B4]
  nir: {names: [SR_B5, B5], fallback: nir08}
  swir16: [SR_B6, B6]
  swir22: [SR_B7, B7]
  lwir: {names: [ST_B10, lwir11], scale: 0.00341802, offset: 149, nodata: 0, unit: kelvin, range: [149, 373]}
masks:
  - {names: [QA_PIXEL], decoder: qaPixel}
  - {names: [pixel_qa], decoder: pixelQA}
passes: {constellation: landsat, minutes: 45}
