name: hls-s30
title: Harmonized Landsat and Sentinel-2, S30
source: NASA, HLS Product User Guide, version 2.0
files:
  - "HLS.S30.T{tile}.{yyyy}{ddd}T{hh}{mi}{ss}.v#.#*"
  - "HLS.S30.T{tile}.{yyyy}{ddd}.v#.#*"
  - "HLSS30.###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "HLS.S30{id}"
  - "HLSS30{id}"
collections: ["hls*S30*"]
sensor: sentinel2
scale: 0.0001
nodata: -9999
unit: reflectance
range: [-0.2, 3.3]
bands:
  coastal: [B01, B1]
  blue: [B02, B2]
  green: [B03, B3]
  red: [B04, B4]
  rededge1: [B05, B5]
  rededge2: [B06, B6]
  rededge3: [B07, B7]
  # B8A is adjusted to Landsat's near infrared, and B08 is not.
  nir: {names: [B8A, nir08], fallback: nir_broad}
  nir_broad: [B08, B8]
  nir09: [B09, B9]
  cirrus: [B10]
  swir16: [B11]
  swir22: [B12]
masks:
  - {names: [Fmask], decoder: fmask}
passes: {constellation: sentinel-2, minutes: 45, names_datatake: true}
