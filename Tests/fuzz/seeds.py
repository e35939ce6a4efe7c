"""Writes the inputs that the fuzzers begin with: seeds.py FOLDER."""

import itertools
import sys
import warnings
import zlib
from pathlib import Path

import numpy as np
import rasterio

RANDOM = np.random.default_rng(1)


def land(height, width, bits, noise):
    """A slope with noise, and an edge without data."""
    slope = np.add.outer(np.arange(height), np.arange(width)) / (height + width)
    values = (slope * 0.5 + RANDOM.random((height, width)) * noise) * (2**bits - 1)
    values[:, : width // 5] = 0
    return values.astype("uint16" if bits > 8 else "uint8")


def write_jpeg2000(folder):
    shapes = [(1, 1), (3, 70), (33, 17), (64, 64), (70, 97)]
    orders = itertools.cycle(["LRCP", "RLCP", "RPCL", "PCRL", "CPRL"])
    kinds = itertools.product([8, 15], [True, False], [4, 16, 64], shapes)
    for number, (bits, reversible, block, (height, width)) in enumerate(kinds):
        options = {
            "CODEC": RANDOM.choice(["JP2", "J2K"]),
            "NBITS": bits,
            "REVERSIBLE": reversible,
            "QUALITY": "20,50,100" if number % 3 == 0 else "100",
            "RESOLUTIONS": 1 + min(number % 4, min(height, width).bit_length() - 1),
            "PROGRESSION": next(orders) if number % 7 else "LRCP",
            "CODEBLOCK_WIDTH": block,
            "CODEBLOCK_HEIGHT": block,
            "PRECINCTS": "{32,32},{16,16},{16,16},{16,16}" if number % 2 else "",
            "SOP": number % 6 == 1,
            "EPH": number % 6 == 2,
            "TLM": number % 3 == 1,
            "PLT": number % 8 == 3,
            "TILEPARTS": "RESOLUTIONS" if number % 4 == 2 else "DISABLED",
            "GMLJP2": False,
            "GEOJP2": False,
        }
        if height > 64 and number % 2:
            options |= {"BLOCKXSIZE": 64, "BLOCKYSIZE": 32, "RESOLUTIONS": 2}
        values = land(height, width, bits, noise=RANDOM.choice([0.01, 0.4]))
        profile = {"width": width, "height": height, "count": 1, "dtype": values.dtype}
        with rasterio.open(folder / f"{number}.jp2", "w", "JP2OpenJPEG", **profile, **options) as file:
            file.write(values, 1)


def write_deflate(folder):
    strategies = [zlib.Z_DEFAULT_STRATEGY, zlib.Z_HUFFMAN_ONLY, zlib.Z_RLE, zlib.Z_FIXED]
    kinds = itertools.product([0, 1, 9], strategies, [(1, 9), (8, 40), (50, 90)], [0, 0.002, 0.3])
    for number, (level, strategy, (height, width), noise) in enumerate(kinds):
        values = np.diff(land(height, width, 14, noise), prepend=np.uint16(0)).tobytes()
        packer = zlib.compressobj(level, wbits=-15, memLevel=1 + number % 9, strategy=strategy)
        (folder / f"{number}.deflate").write_bytes(packer.compress(values) + packer.flush())
    # Literals alternate with short matches, which the decoder joins into one token.
    runs = np.random.default_rng(0).integers(0, 256, 4000, "uint8").repeat(np.arange(4000) % 5 + 4)
    (folder / "leads.deflate").write_bytes(zlib.compress(runs.tobytes(), wbits=-15))


if __name__ == "__main__":
    warnings.simplefilter("ignore", rasterio.errors.NotGeoreferencedWarning)
    for name, write in [("jpeg2000", write_jpeg2000), ("inflate", write_deflate)]:
        folder = Path(sys.argv[1], name)
        folder.mkdir(parents=True, exist_ok=True)
        with rasterio.Env(GDAL_PAM_ENABLED=False):
            write(folder)
