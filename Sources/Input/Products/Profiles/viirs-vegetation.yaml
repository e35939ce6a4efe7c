name: viirs-vegetation
title: VIIRS vegetation indices
source: NASA's VNP13A1, as the catalogues of Earth Engine and stactools describe it
files:
  - "V[NJ][P12]13[AC][123].A{yyyy}{ddd}.h##v##*"
  - "V[NJ][P12]13[AC][123].###_{band}_doy{yyyy}{ddd}{id}"  # as AppEEARS delivers it
  - "V[NJ][P12]13[AC][123]{id}"
collections: ["viirs-13*", "V[NJ][P12]13*"]
divides: true
scale: 0.0001
nodata: -1000
range: [-1, 2]
bands:
  # A file can tag only one of the fills, that of water or that of land.
  ndvi: {nodata: [-15000, -13000], valid: [-10000, 10000]}
  evi: {nodata: [-15000, -13000], valid: [-10000, 10000]}
  evi2: {nodata: [-15000, -13000], valid: [-10000, 10000]}
  blue: blue_reflectance
  green: green_reflectance
  red: red_reflectance
  nir: NIR_reflectance
  swir12: {names: SWIR1_reflectance, unit: reflectance}
  swir16: SWIR2_reflectance
  swir22: SWIR3_reflectance
  # 0 to 6 are observations from the best on; 7 is shadow, 8 snow and 9 cloud; 10 and 11 are estimates.
  pixel_reliability: {scale: 1, nodata: [-1, -4], range: [0, 11], classes: true}
