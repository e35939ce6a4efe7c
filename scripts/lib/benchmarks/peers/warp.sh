#!/usr/bin/env bash
# warp.sh DATA OUT: NDVI of W-warp with GDAL's programs, as OUT.tif (COG) and OUT.png. Both granules are warped to
# EPSG:32610, bilinear and on all cores; the first lies on top.
set -euo pipefail
data=$1 out=$2
export GDAL_NUM_THREADS=ALL_CPUS GDAL_CACHEMAX=2048 GDAL_PAM_ENABLED=NO
work=$(mktemp -d "$(dirname "$out")/warp.XXXXXX")
trap 'rm -rf "$work"' EXIT
tiled=(-co TILED=YES -co BIGTIFF=IF_SAFER)
for band in B08 B04; do
    gdalwarp -q -multi -wo NUM_THREADS=ALL_CPUS -wm 512 -t_srs EPSG:32610 -tr 10 10 -tap -r bilinear -srcnodata 0 \
        -dstnodata 0 "${tiled[@]}" "$data/T10UEB/$band.tif" "$data/T10UDB/$band.tif" "$work/$band.tif"
done
gdal_calc.py --quiet -A "$work/B08.tif" -B "$work/B04.tif" --calc="(A.astype(float32)-B)/(A.astype(float32)+B)" \
    --type=Float32 --NoDataValue=-9999 --co=TILED=YES --co=BIGTIFF=IF_SAFER --outfile="$work/ndvi.tif"
gdal_translate -q -of COG -co COMPRESS=DEFLATE -co PREDICTOR=3 -co BLOCKSIZE=512 -co NUM_THREADS=ALL_CPUS \
    -co BIGTIFF=IF_SAFER -co OVERVIEW_RESAMPLING=AVERAGE "$work/ndvi.tif" "$out.tif"
gdal_translate -q -of PNG -ot Byte -scale -1 1 1 255 -a_nodata 0 "$out.tif" "$out.png"
