"""make_granules.py OUT [--warp] [--jp2]: two granules of 10980 pixels like those of Sentinel-2.

W-full has them as COGs in one UTM zone, W-warp in two, W-full-jp2 in the folders of SAFE as lossless JPEG
2000. They show terrain, fields, water, snow, clouds with shadows, the sensor's noise and the edge of a swath.
All is a function of hashed coordinates, so each run on one kind of machine gives the same bits.
"""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import Any

import numpy as np
import rasterio
import rasterio.shutil
from numba import njit, prange
from numpy.typing import NDArray

# One of numpy's scalars: their sizes decide the bits.
Number = Any
Plane = NDArray[Any]

SIDE, STEP, NOISE = 10980, 8, 9.0
NAMES = ("T10UDB", "T10UEB")
# Left edge and EPSG code of each granule.
ONE_ZONE, TWO_ZONES = ((399960.0, 32610), (499980.0, 32610)), ((640020.0, 32609), (300000.0, 32610))
TOP = 5600040.0
METRES = {"B03": 10, "B04": 10, "B08": 10, "B11": 20, "SCL": 20}


@njit(inline="always")
def scramble(x: Number, y: Number, s: Number) -> Number:
    h = (
        np.uint32(np.uint32(x) * np.uint32(0x9E3779B1))
        ^ np.uint32(np.uint32(y) * np.uint32(0x85EBCA77))
        ^ np.uint32(np.uint32(s) * np.uint32(0xC2B2AE3D))
    )
    h = np.uint32(h)
    h = np.uint32(h ^ (h >> np.uint32(15)))
    h = np.uint32(h * np.uint32(0x2C1B3C6D))
    h = np.uint32(h ^ (h >> np.uint32(12)))
    h = np.uint32(h * np.uint32(0x297A2D39))
    h = np.uint32(h ^ (h >> np.uint32(15)))
    return h


@njit(inline="always")
def uniform(x: Number, y: Number, s: Number) -> Number:
    return np.float32(scramble(x, y, s)) * np.float32(1 / 4294967296.0) - np.float32(0.5)


@njit(inline="always")
def value_noise(fx: Number, fy: Number, s: Number) -> Number:
    ix = np.int32(np.floor(fx))
    iy = np.int32(np.floor(fy))
    tx = np.float32(fx - ix)
    ty = np.float32(fy - iy)
    tx = tx * tx * (np.float32(3) - np.float32(2) * tx)
    ty = ty * ty * (np.float32(3) - np.float32(2) * ty)
    a = uniform(ix, iy, s)
    b = uniform(ix + 1, iy, s)
    c = uniform(ix, iy + 1, s)
    d = uniform(ix + 1, iy + 1, s)
    a += (b - a) * tx
    c += (d - c) * tx
    return a + (c - a) * ty


@njit(parallel=True)
def octaves(
    x0: int, y0: int, w: int, h: int, step: int, seed: int, lmax: int, octs: int, pers: float
) -> Plane:
    out = np.empty((h, w), np.float32)
    for j in prange(h):
        for i in range(w):
            L = np.float64(lmax)
            amp = np.float32(1)
            v = np.float32(0)
            for o in range(octs):
                v += amp * value_noise((x0 + i * step) / L + 4096, (y0 + j * step) / L + 4096, seed + o)
                amp *= np.float32(pers)
                L *= 0.5
            out[j, i] = v
    return out


@njit(inline="always")
def bilinear(g: Plane, fx: Number, fy: Number) -> Number:
    ix = np.int32(fx)
    iy = np.int32(fy)
    tx = np.float32(fx - ix)
    ty = np.float32(fy - iy)
    a = g[iy, ix] + (g[iy, ix + 1] - g[iy, ix]) * tx
    b = g[iy + 1, ix] + (g[iy + 1, ix + 1] - g[iy + 1, ix]) * tx
    return a + (b - a) * ty


@njit(inline="always")
def smoothstep(a: float, b: float, x: Number) -> Number:
    t = (x - a) / (b - a)
    t = np.float32(0) if t < 0 else (np.float32(1) if t > 1 else np.float32(t))
    return t * t * (np.float32(3) - np.float32(2) * t)


@njit(parallel=True)
def render(
    band: int,
    px: float,
    gx0: float,
    W: float,
    gran: int,
    j0: int,
    rows: int,
    E: Plane,
    V: Plane,
    C: Plane,
    step: int,
    REF: Plane,
    noise: float,
) -> Plane:
    """Rows of a band. The pixel px, the granule's left edge gx0 and its width W count in 10 m."""
    n = np.int32(np.round(W / px))
    out = np.zeros((rows, n), np.uint16)
    for jj in prange(rows):
        j = j0 + jj
        yl = (j + 0.5) * px
        for i in range(n):
            xl = (i + 0.5) * px
            # swath edges -> nodata
            if gran == 0:
                if xl + 0.21 * yl > 1.08 * W:
                    continue
                if xl < 0.06 * (yl - 0.55 * W):
                    continue
            else:
                if xl < 0.05 * W - 0.1 * yl:
                    continue
                if xl > W * (0.82 + 0.25 * yl / W):
                    continue
            gx = xl + gx0
            cx = gx / step + 8
            cy = yl / step + 8
            e = bilinear(E, cx, cy)
            v = bilinear(V, cx, cy)
            c = bilinear(C, cx, cy)
            sh = (bilinear(E, cx + 1, cy) - e) * 2.2 + (bilinear(E, cx, cy + 1) - e) * 1.2
            ix = np.int32(gx)
            iy = np.int32(yl)
            f8 = value_noise(gx / 9.0 + 4096, yl / 9.0 + 4096, 901)
            f4 = value_noise(gx / 4.3 + 4096, yl / 4.3 + 4096, 902)
            f2 = value_noise(gx / 2.1 + 4096, yl / 2.1 + 4096, 903)
            tex = np.float32(0.5) * f8 + np.float32(0.32) * f4 + np.float32(0.22) * f2
            e2 = e + np.float32(0.02) * tex
            # parcels on the plains: rotated grid of ~30x18 px fields
            rx = gx * 0.94 + yl * 0.34
            ry = -gx * 0.34 + yl * 0.94
            par = uniform(np.int32(np.floor(rx / 31.0)) + 5000, np.int32(np.floor(ry / 19.0)) + 5000, 77)
            plain = np.float32(1) - smoothstep(0.05, 0.22, e)
            veg = smoothstep(-0.35, 0.45, v + np.float32(0.25) * tex + plain * np.float32(0.8) * par)
            wat = np.float32(1) - smoothstep(-0.275, -0.262, e2)
            sno = smoothstep(0.36, 0.44, e2 + np.float32(0.05) * v)
            if band == 4:
                if c > 0.62:
                    k = 9
                elif c > 0.5:
                    k = 8
                elif c > 0.43:
                    k = 10
                elif bilinear(C, cx - 3.0, cy - 3.0) > 0.55:
                    k = 3
                elif sno > 0.5:
                    k = 11
                elif wat > 0.5:
                    k = 6
                elif veg > 0.45:
                    k = 4
                else:
                    k = 5
                out[jj, i] = k
                continue
            r = REF[band, 0] * (1 - veg) + REF[band, 1] * veg
            r = (
                r * (np.float32(1) + np.float32(0.42) * tex * (np.float32(1) - np.float32(0.5) * veg))
                + np.float32(120) * par * plain
            )
            r = r * (1 - sno) + REF[band, 3] * sno * (np.float32(1) + np.float32(0.12) * tex)
            lit = np.float32(1) + np.float32(sh)
            lit = max(np.float32(0.25), min(np.float32(1.9), lit))
            r = r * lit
            r = r * (1 - wat) + REF[band, 2] * wat * (np.float32(1) + np.float32(0.1) * tex)
            cl = smoothstep(0.43, 0.66, c + np.float32(0.06) * f8)
            if bilinear(C, cx - 3.0, cy - 3.0) > 0.55:
                r *= np.float32(0.55)
            r = r * (1 - cl) + REF[band, 4] * cl * (np.float32(1) + np.float32(0.15) * f8)
            k1 = ix * 2 + (1 if xl - np.floor(xl) >= 0.5 else 0)
            s = 2000 + band * 16 + gran * 8
            g = uniform(k1, iy, s) + uniform(k1, iy, s + 1) + uniform(k1, iy, s + 2)  # ~gauss, sd 0.5
            r += (
                g
                * np.float32(2.0)
                * np.float32(noise)
                * (np.float32(0.6) + np.float32(0.4) * np.sqrt(max(r, np.float32(1)) / np.float32(1000)))
            )
            q = np.int32(r + 0.5)
            out[jj, i] = 1 if q < 1 else (16000 if q > 16000 else q)
    return out


#            soil  veg   water snow  cloud
REF = np.array(
    [
        [980, 620, 420, 8600, 6200],  # B03
        [1350, 420, 260, 8500, 6100],  # B04
        [2150, 3700, 160, 7600, 6300],  # B08
        [2900, 1800, 90, 900, 3900],
    ],
    np.float32,
)  # B11


def write(path: Path, band: str, granule: int, place: tuple[float, int], land: list[Plane]) -> None:
    metres, plain = METRES[band], path.with_suffix(".plain.tif")
    size, kind = SIDE * 10 // metres, "uint8" if band == "SCL" else "uint16"
    path.parent.mkdir(parents=True, exist_ok=True)
    with rasterio.open(
        plain,
        "w",
        driver="GTiff",
        width=size,
        height=size,
        count=1,
        dtype=kind,
        tiled=True,
        blockxsize=512,
        blockysize=512,
        crs=f"EPSG:{place[1]}",
        transform=rasterio.transform.from_origin(place[0], TOP, metres, metres),
        nodata=0,
    ) as file:
        for top in range(0, size, 1024):
            rows = min(1024, size - top)
            samples = render(
                list(METRES).index(band),
                metres / 10,
                granule * 10002.0,
                float(SIDE),
                granule,
                top,
                rows,
                *land,
                STEP,
                REF,
                NOISE,
            )
            file.write(samples.astype(kind), 1, window=((top, top + rows), (0, size)))
    if path.suffix == ".jp2":
        rasterio.shutil.copy(
            plain,
            path,
            driver="JP2OpenJPEG",
            QUALITY="100",
            REVERSIBLE="YES",
            BLOCKXSIZE="1024",
            BLOCKYSIZE="1024",
            RESOLUTIONS="6",
        )
    else:
        rasterio.shutil.copy(
            plain,
            path,
            driver="COG",
            COMPRESS="DEFLATE",
            PREDICTOR="2",
            BLOCKSIZE=512,
            NUM_THREADS="ALL_CPUS",
            OVERVIEW_RESAMPLING="NEAREST" if band == "SCL" else "AVERAGE",
        )
    plain.unlink()
    Path(f"{path}.aux.xml").unlink(missing_ok=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    parser.add_argument("--warp", action="store_true")
    parser.add_argument("--jp2", action="store_true")
    options = parser.parse_args()
    area = (-8 * STEP, -8 * STEP, 20982 // STEP + 40, SIDE // STEP + 40, STEP)
    heights, plants = octaves(*area, 11, 6000, 9, 0.52) * np.float32(0.9), octaves(*area, 131, 2600, 8, 0.6)
    for granule, (name, place) in enumerate(zip(NAMES, TWO_ZONES if options.warp else ONE_ZONE)):
        clouds, day = octaves(*area, 300 + 40 * granule, 3000, 8, 0.5), f"2024071{granule}"
        safe = f"S2A_MSIL2A_{day}T190911_N0510_R056_{name}_{day}T230000.SAFE/GRANULE/L2A_{name}/IMG_DATA"
        for band, metres in METRES.items():
            path = (
                f"{safe}/R{metres}m/{name}_{day}T190911_{band}_{metres}m.jp2"
                if options.jp2
                else f"{name}/{band}.tif"
            )
            write(options.out / path, band, granule, place, [heights, plants, clouds])


if __name__ == "__main__":
    main()
