"""A forest of 200 trees of depth 12 on 40 features.

forest.py FOLDER make | FOLDER scikit-learn|onnxruntime OUT.npy | OURS.tif compare OUT.npy
"""

import pickle
import sys
from importlib import import_module
from pathlib import Path

import numpy as np
import rasterio

SIDE, FEATURES, CLASSES = 1024, 40, 8


def make(folder: Path) -> None:
    """Parcels of 16 pixels a side, whose classes overlap."""
    chance = np.random.default_rng(75)
    truth = chance.integers(0, CLASSES, (SIDE // 16, SIDE // 16)).repeat(16, 0).repeat(16, 1)
    values = chance.standard_normal((FEATURES, SIDE, SIDE), "float32")
    values += chance.normal(0, 0.4, (FEATURES, CLASSES))[:, truth]
    folder.mkdir(exist_ok=True)
    place = "EPSG:32633", rasterio.Affine(10, 0, 500_000, 0, -10, 5_200_000)
    with rasterio.open(
        folder / "features.tif",
        "w",
        "GTiff",
        SIDE,
        SIDE,
        FEATURES,
        *place,
        "float32",
        tiled=True,
        interleave="band",
    ) as file:
        file.write(values)
        file.descriptions = [f"f{number}" for number in range(FEATURES)]
    given = values.reshape(FEATURES, -1).T[::101]
    forest = import_module("sklearn.ensemble").RandomForestClassifier(200, max_depth=12, random_state=1)
    (folder / "forest.pickle").write_bytes(pickle.dumps(forest.fit(given, truth.ravel()[::101])))
    model = import_module("skl2onnx").to_onnx(forest, given[:1], options={"zipmap": False})
    (folder / "forest.onnx").write_bytes(model.SerializeToString())


def predict(folder: Path, library: str, out: str) -> None:
    """One thread costs both libraries the least CPU."""
    with rasterio.open(folder / "features.tif") as file:
        parts = map(np.ascontiguousarray, np.split(file.read().reshape(FEATURES, -1).T, 64))
    if library == "scikit-learn":
        found = list(map(pickle.loads((folder / "forest.pickle").read_bytes()).predict, parts))
    else:
        runtime = import_module("onnxruntime")
        options = runtime.SessionOptions()
        options.intra_op_num_threads = 1
        model = runtime.InferenceSession(folder / "forest.onnx", options)
        found = [model.run(["label"], {"X": part})[0] for part in parts]
    np.save(out, np.concatenate(found))


if __name__ == "__main__":
    if sys.argv[2] == "make":
        make(Path(sys.argv[1]))
    elif sys.argv[2] == "compare":
        with rasterio.open(sys.argv[1]) as ours:
            print((ours.read(1).ravel() != np.load(sys.argv[3])).sum())
    else:
        predict(Path(sys.argv[1]), *sys.argv[2:])
