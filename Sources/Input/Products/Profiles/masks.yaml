name: masks
title: masks that several products have, or that users bring
source: USGS, Landsat product guides; NASA, HLS Product User Guide, version 2.0; the documents of each program
# It is no product. Other profiles name these masks by their ids, as their decoder.
masks:
  - id: qaPixel
    title: Landsat's QA_PIXEL
    names: QA_PIXEL
    flags:
      - {is: nodata, values: 0}
      - {is: nodata, bits: 0}
      - {is: cloud, bits: 3}
      - {is: cirrus, bits: 2}
      - {is: shadow, bits: 4}
      - {is: near-cloud, bits: 1}
      - {is: snow, bits: 5}
      - {is: water, bits: 7}
  - id: pixelQA
    title: pixel_qa of Landsat's Collection 1
    names: pixel_qa
    flags:
      - {is: nodata, values: 0}
      - {is: nodata, bits: 0}
      - {is: cloud, bits: 5}
      - {is: cirrus, bits: [8, 9], values: 3}
      - {is: shadow, bits: 3}
      - {is: snow, bits: 4}
      - {is: water, bits: 2}
  # Three forms are called Fmask: that of HLS, that of python-fmask and Digital Earth, and that of its authors.
  - id: fmask
    title: Fmask as bits
    names: fmask
    flags:
      - {is: nodata, values: 255}
      - {is: cloud, bits: 1}
      - {is: cirrus, bits: 0}
      - {is: shadow, bits: 3}
      - {is: near-cloud, bits: 2}
      - {is: snow, bits: 4}
      - {is: water, bits: 5}
  - id: fmaskClasses
    title: Fmask with 1 as clear
    names: oa_fmask
    flags:
      - {is: nodata, values: 0}
      - {is: clear, values: 1}
      - {is: cloud, values: 2}
      - {is: shadow, values: 3}
      - {is: snow, values: 4}
      - {is: water, values: 5}
    otherwise: unknown
  - id: fmaskCodes
    title: Fmask with 0 as clear
    names: [cfmask, Fmask4, Fmask5, MTLFmask]
    flags:
      - {is: nodata, values: 255}
      - {is: clear, values: 0}
      - {is: water, values: 1}
      - {is: shadow, values: 2}
      - {is: snow, values: 3}
      - {is: cloud, values: 4}
    otherwise: unknown
  - id: s2cloudlessClasses
    title: s2cloudless with 1 as clear
    names: [oa_s2cloudless_mask, final_s2cloudless_mask, interim_s2cloudless_mask, nrt_s2cloudless_mask]
    flags:
      - {is: nodata, values: 0}
      - {is: clear, values: 1}
      - {is: cloud, values: 2}
    otherwise: unknown
# These come with --mask-file alone. A score hides from its threshold on, or below it, as its authors advise.
# `certain` is the whole number that means 1.
own_masks:
  - {kind: flags, title: 0 clear and 1 hidden, classes: [clear, cloud]}
  - {kind: omnicloudmask, title: OmniCloudMask, names: [omnicloudmask, ocm], classes: [clear, cloud, cirrus, shadow]}
  - {kind: cloudscore, title: Cloud Score+, names: [cs_cdf, cloudscore, cloud_score, cs], threshold: 0.6}
  - kind: s2cloudless
    title: s2cloudless
    names: [s2cloudless, probability, cloud_prob, cldprb, clp]
    threshold: 0.4
    certain: {clp: 255, cldprb: 100, probability: 100, prob: 100}
