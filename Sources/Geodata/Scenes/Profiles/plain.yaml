name: plain
title: plain numbers
# Whatever is not recognised: bands under their own names, with the scale and the no data that they declare.
# Bands with a common name, such as red and nir, are reflectance.
