name: planetscope-8
title: PlanetScope, eight bands
source: Planet, PlanetScope Product Specifications
files: ["{yyyy}{mm}{dd}_{hh}{mi}{ss}_{id}_3B_*"]
# Without SR in its name, an image holds radiance.
stack: [AnalyticMS_SR_8b, analytic_8b_sr]
collections: ["PSScene*", "planetscope*"]
platforms: ["planetscope*"]
scale: 0.0001
nodata: 0
unit: reflectance
range: [0, 2]
bands:
  coastal: {number: 1, names: [B1, coastal_blue]}
  blue: {number: 2, names: B2}
  green_i: {number: 3, names: B3}
  green: {number: 4, names: [B4, green_ii]}
  yellow: {number: 5, names: B5}
  red: {number: 6, names: B6}
  rededge1: {number: 7, names: [B7, rededge, red_edge]}
  nir: {number: 8, names: [B8, near_infrared]}
masks:
  - names: [udm2]
    title: Planet's UDM2
    flags:
      - {is: cloud, band: 6}
      - {is: near-cloud, band: 5}  # heavy haze
      - {is: shadow, band: 3}
      - {is: cirrus, band: 4}  # light haze
      - {is: snow, band: 2}
      - {is: clear, band: 1}
    otherwise: nodata
# The frames of a strip overlap, and follow each other in seconds.
passes: {constellation: planetscope, minutes: 1}
