name: landsat-7
title: Landsat 4 to 7
source: USGS, Landsat 4-7 Collection 2 Level 2 Science Product Guide
# Reflectance is 0.0000275 x number - 0.2 in Collection 2, and 0.0001 x number before; names and pixels tell which.
sensor: landsat
files: ["L[ET]0[457]_L2S[PR]_*"]
collections: ["landsat*"]
platforms: ["*landsat*"]
words: ["l[et]0[457]", "l[et][457]#############???##", "landsat[457]"]
hints: [l4, l5, l7, tm, etm]
marks: [ST_B6, VCID, OPACITY, QA_PIXEL, PIXEL_QA, QA_RADSAT, RADSAT_QA]
years: [1982, 2024]
finest: 2
bands:
  blue: [SR_B1, B1]
  green: [SR_B2, B2]
  red: [SR_B3, B3]
  nir: {names: [SR_B4, B4], fallback: nir08}
  swir16: [SR_B5, B5]
  swir22: [SR_B7, B7]
  lwir: {names: [ST_B6], scale: 0.00341802, offset: 149, nodata: 0, unit: kelvin, range: [149, 373]}
masks:
  - {names: [QA_PIXEL], decoder: qaPixel}
  - {names: [pixel_qa], decoder: pixelQA}
passes: {constellation: landsat, minutes: 45}
