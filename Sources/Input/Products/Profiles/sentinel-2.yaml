name: sentinel-2
title: Sentinel-2
source: ESA, Sentinel-2 Products Specification Document
# Scale and offset come from the product's XML, the item or the baseline, and are checked against the pixels.
sensor: sentinel2
files: ["S2[ABCD]_MSIL1C_*", "S2[ABCD]_MSIL2A_*"]
collections: ["sentinel-2*", "sentinel-s2*", "gm_s2_*"]
platforms: ["*sentinel-2*"]
words: ["s2[abcd]", sentinel2, "sentinel2[abcd]", "t##[cdefghjklmnpqrstuvwx][abcdefghjklmnpqrstuvwxyz][abcdefghjklmnpqrstuv]"]
hints: [s2]
marks: ["B0#", B8A, B9, B10, B11, B12, SCL, "QA[126]0", CLDPRB]
years: [2015, 9999]
finest: 0.9
bands:
  coastal: [B01, B1]
  blue: [B02, B2]
  green: [B03, B3]
  red: [B04, B4]
  rededge1: [B05, B5]
  rededge2: [B06, B6]
  rededge3: [B07, B7]
  nir: {names: [B08, B8], fallback: nir08}
  nir08: [B8A]
  nir09: [B09, B9]
  cirrus: [B10]
  swir16: [B11]
  swir22: [B12]
masks:
  - names: [SCL]
    title: scene classification (SCL)
    decoder: scl
  - names: [QA60]
    flags:
      - {is: cloud, bits: 10}
      - {is: cirrus, bits: 11}
passes:
  minutes: 45
  cycle: 10
  least_sun: 8
  # Two satellites have covered all land since March 2018. 2C took the place of 2A, which came back later, two
  # days behind 2B and not everywhere.
  satellites:
    - {name: S2A, day: 0, from: 2018-03-01, until: 2025-01-21}
    - {name: S2B, day: 5, from: 2018-03-01}
    - {name: S2C, day: 0, from: 2025-01-21}
    - {name: S2A, day: 7, from: 2025-03-13, optional: true}
