name: dea-sentinel-2
title: Digital Earth Australia, Sentinel-2
source: Geoscience Australia, definition of the product ga_s2am_ard_3; the scale is that of its dea_tools
collections: ["ga_s2?m_ard_*"]
sensor: sentinel2
scale: 0.0001
nodata: -999
unit: reflectance
range: [-0.1, 2]
bands:
  coastal: nbart_coastal_aerosol
  blue: nbart_blue
  green: nbart_green
  red: nbart_red
  rededge1: nbart_red_edge_1
  rededge2: nbart_red_edge_2
  rededge3: nbart_red_edge_3
  nir: nbart_nir_1
  nir08: nbart_nir_2
  swir16: nbart_swir_2
  swir22: nbart_swir_3
masks:
  - {names: oa_fmask, decoder: fmaskClasses}
passes: {constellation: sentinel-2, minutes: 45}
