name: plain
title: plain numbers
# Whatever is not recognised: bands under their own names, with the scale and the no data that they declare.
# Bands with a common name, such as red and nir, are reflectance.
# Beside such bands, these are reflectance, too.
reflectances: [swir, "swir#", "swir##", "swir_#", "nir#", "nir_#", nir_narrow, nir_broad, narrow_nir, rededge,
  "rededge#", "rededge_#", red_edge, "red_edge#", "red_edge_#", re, "re#", yellow, pan, coastal_aerosol, coastal_blue]
# Bands with these words hold classes or bits.
class_names: ["*_qa_*", "*_qc_*", "*_flag_*", "*_flags_*", "*_class_*", "*_classes_*", "*_classification_*",
  "*_landcover_*", "*_land_cover_*", "*_landuse_*", "*_land_use_*", "*_lulc_*", "*_worldcover_*", "*_lc_type#_*",
  "_lc_", "*_firemask_*", "*_burn_date_*", "*_maximum_snow_extent_*"]
# Behind the name of a band, these words make it another band: ndvi_std_dev is no NDVI.
qualifiers: [std, stdev, stddev, sd, sigma, var, variance, err, error, rmse, unc, uncertainty, conf, confidence,
  qa, qc, quality, qflag, flag, flags, fill, count, nobs, anomaly]
