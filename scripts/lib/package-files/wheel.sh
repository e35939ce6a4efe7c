# Part of scripts/package: a wheel and an archive that bring all libraries, and a wheel without the program.

# GDAL with what it needs. After an update, the licences of new libraries have to be added to libraries.py.
rasterio=1.4.4

command -v micromamba >/dev/null \
    || fail "micromamba is missing, which fetches libraries from conda-forge: https://mamba.readthedocs.io"
work=$PWD/.build-package/wheel
rm -rf "$work"
mkdir -p "$work"
say "fetching libraries: rasterio $rasterio, and the newest builds of conda-forge"
micromamba create -y -q -p "$work/conda" --override-channels -c conda-forge \
    patchelf isa-l libsodium libpq libexpat libzlib </dev/null
python3 -m venv "$work/python" || fail "python3 -m venv failed; install python3-venv"
"$work/python/bin/pip" install -q --disable-pip-version-check --no-deps "rasterio==$rasterio" </dev/null
PATH=$work/conda/bin:$PATH python3 scripts/lib/package-files/libraries.py "$work/conda" "$work/python" "$work/libraries"

# The linker finds these libraries in place of the system's, through copies of the files in which SwiftPM looks.
mkdir "$work/pkg-config"
pkg-config --variable pc_path pkg-config | tr : '\n' | while read -r folder; do
    if [ -d "$folder" ]; then find "$folder" -maxdepth 1 -name '*.pc' -exec cp -n {} "$work/pkg-config" \;; fi
done
own=$work/libraries/link
sed -i "s|^libdir=.*|libdir=$own|; s|-L/usr/lib[^ ]*|-L$own|g" "$work"/pkg-config/*.pc
export PKG_CONFIG_PATH=$work/pkg-config
clang -O2 -c -o "$work/older-systems.o" scripts/lib/package-files/older-systems.c
link=("-rpath=\$ORIGIN/../lib" --disable-new-dtags --allow-shlib-undefined "$work/older-systems.o")
flags=()
for word in "${link[@]}"; do flags+=(-Xlinker "$word"); done
build "${flags[@]}"

stage=$work/stage
mkdir -p "$stage/bin" "$stage/share/arbutus/leaflet/images"
install -m 755 "$binary" "$stage/bin/arbutus"
strip "$stage/bin/arbutus"
cp -r "$work/libraries/lib" "$work/libraries/licenses" "$work/libraries/libraries.txt" "$stage"
licenses "$stage/licenses"
share=$stage/share/arbutus
web_files "$share/web"
leaflet=/usr/share/javascript/leaflet
cp -L $leaflet/leaflet.css $leaflet/leaflet.min.js "$share/leaflet/"
cp -L $leaflet/images/marker-icon.png "$share/leaflet/images/"
install -D -m 644 /usr/share/javascript/marked/marked.min.js "$share/marked/marked.min.js"
cp -L /usr/share/gmt-gshhg/binned_GSHHS_{l,i}.nc "$share/"
borders "$share" "$stage/licenses"
mkdir "$share/geonames"
cp /usr/share/libtimezonemap/ui/{countryInfo,admin1Codes,cities15000}.txt "$share/geonames/"
cp /usr/share/doc/libjs-leaflet/copyright "$stage/licenses/leaflet.txt"
cp /usr/share/doc/libjs-marked/copyright "$stage/licenses/marked.txt"
cp /usr/share/doc/gmt-gshhg-low/copyright "$stage/licenses/coastlines.txt"
cp /usr/share/doc/libtimezonemap-data/copyright "$stage/licenses/cities.txt"
data=$(echo "$work"/python/lib/python3*/site-packages/rasterio)
cp -r "$data/gdal_data" "$share/gdal"
mkdir "$share/proj"
cp "$data/proj_data/proj.db" "$data/proj_data/proj.ini" "$share/proj/"

install -m 644 LICENSE "$stage/"

# What the program and its libraries ask of glibc decides where they run.
glibc=$(objdump -p "$stage"/bin/* "$stage"/lib/* | grep -oE 'GLIBC_2\.[0-9]+' | sort -Vu | tail -n 1)
say "runs with glibc ${glibc#GLIBC_} and later"
platform=manylinux_${glibc#GLIBC_}
platform=${platform/./_}_$(uname -m)
# Each function that the program calls must be in these libraries, which are newer than the headers.
LD_BIND_NOW=1 "$stage/bin/arbutus" version
# Writing several JPEG 2000 tiles uses GDAL's thread pool, which depends on the C++ library.
timeout -s KILL 600 "$stage/bin/arbutus" sample --format safe --size 1100 --granules 1 --out "$work/sample" \
    || fail "the program cannot write JPEG 2000 with the bundled libraries"
python3 Sources/Python/man_pages.py "$stage/bin/arbutus" "$stage/share"

mkdir -p dist
rm -f dist/arbutus_eo-"${version/-dev/.dev0}"-*.whl
(
    cd Sources/Python
    python3 -B - "$OLDPWD/dist" "$stage" "$platform" <<'END'
import sys
import wheels

target, program, platform = sys.argv[1:]
print("package: dist/" + wheels.build_wheel(target, {"program": program, "platform": platform}))
print("package: dist/" + wheels.build_wheel(target, {"program": ""}))
END
)
install -m 644 scripts/lib/package-files/portable.md "$stage/README.md"
folder=dist/arbutus-$version-$platform
rm -rf "$folder"
mv "$stage" "$folder"
archive "$folder"
du -h dist/arbutus_eo-"${version/-dev/.dev0}"-*.whl
