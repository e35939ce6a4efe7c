name: sentinel-1
title: Sentinel-1 backscatter
source: product guides of ASF's RTC, OPERA's RTC-S1 and the Planetary Computer's sentinel-1-rtc
files:
  - "S1[ABCD]_??_{yyyy}{mm}{dd}T{hh}{mi}{ss}_???_RTC##_?_??????_????*"
  - "OPERA_L2_RTC-S1_{id}_{yyyy}{mm}{dd}T{hh}{mi}{ss}Z_*"
  - "S1[ABCD]_??_GRD?_1S??_{yyyy}{mm}{dd}T{hh}{mi}{ss}_*"
  - "S1[ABCD]_??_SLC__1S??_{yyyy}{mm}{dd}T{hh}{mi}{ss}_*"
collections: ["sentinel-1-rtc*", "OPERA_L2_RTC-S1*", "s1_rtc*"]
# Whole numbers are those of level 1, which is neither calibrated nor on a map.
sample: float32
# Power, amplitude or decibels, as the file has them.
scale: 1
# Borders are 0, whatever the file declares.
nodata: 0
corrects: nodata
bands:
  vv: []
  vh: []
  hh: []
  hv: []
passes: {minutes: 30}
