name: earthdaily
title: EarthDaily mosaic
source: EarthDaily, documentation of the AI-ready mosaics
# Its numbers have the 1000 of Sentinel-2 added, whatever the items say.
sensor: earthDaily
files: ["*ai-ready-mosaics*"]
collections: ["ai-ready-mosaics*"]
bands:
  blue: {number: 1}
  green: {number: 2}
  red: {number: 3}
  nir: {number: 4, fallback: nir08}
