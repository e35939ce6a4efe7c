name: dea-landsat
title: Digital Earth Australia, Landsat
source: Geoscience Australia, definition of the product ga_ls8c_ard_3; the scale is that of its dea_tools
collections: ["ga_ls#?_ard_*"]
sensor: landsat
scale: 0.0001
nodata: -999
unit: reflectance
range: [-0.1, 2]
bands:
  coastal: nbart_coastal_aerosol
  blue: nbart_blue
  green: nbart_green
  red: nbart_red
  nir: nbart_nir
  swir16: nbart_swir_1
  swir22: nbart_swir_2
masks:
  - {names: oa_fmask, decoder: fmaskClasses}
passes: {constellation: landsat, minutes: 45}
