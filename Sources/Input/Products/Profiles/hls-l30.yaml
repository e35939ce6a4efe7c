name: hls-l30
title: Harmonized Landsat and Sentinel-2, L30
source: NASA, HLS Product User Guide, version 2.0
files:
  - "HLS.L30.T{tile}.{yyyy}{ddd}T{hh}{mi}{ss}.v#.#*"
  - "HLS.L30.T{tile}.{yyyy}{ddd}.v#.#*"
  - "HLSL30.###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "HLS.L30{id}"
  - "HLSL30{id}"
collections: ["hls*L30*"]
sensor: sentinel2
scale: 0.0001
nodata: -9999
unit: reflectance
range: [-0.2, 3.3]
bands:
  coastal: [B01, B1, band01]
  blue: [B02, B2, band02]
  green: [B03, B3, band03]
  red: [B04, B4, band04]
  nir: [B05, B5, band05, nir08]
  swir16: [B06, B6, band06]
  swir22: [B07, B7, band07]
  cirrus: [B09, B9, band09]
  bt11: {names: [B10, band10], scale: 0.01, unit: degrees Celsius, range: [-100, 100]}
  bt12: {names: [B11, band11], scale: 0.01, unit: degrees Celsius, range: [-100, 100]}
masks:
  - {names: [Fmask], decoder: fmask}
passes: {constellation: landsat, minutes: 45}
