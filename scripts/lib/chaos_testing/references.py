"""Compares the files of a job with those that `arbutus run` writes."""

import filecmp
from pathlib import Path

import numpy as np
import rasterio  # type: ignore[import-untyped]

from .system import sh


class References:
    """The outputs of one program, which are computed when they are first needed."""

    def __init__(self, folder: Path, program: str, jobs: dict[str, list[str]]) -> None:
        self.folder, self.program, self.jobs = folder, program, jobs

    def outputs(self, kind: str) -> Path:
        folder = self.folder / kind
        if not folder.exists():
            # Sheets are compared with the undivided mosaic.
            arguments = self.jobs[kind][:-2] if kind == "sheets" else self.jobs[kind]
            sh(self.program, "run", *arguments, "--out", folder)
        return folder

    def differences(self, kind: str, fetched: Path) -> list[str]:
        """Returns the names of the files that differ, or that only one side has."""
        wanted = self.outputs(kind)
        if kind == "sheets":
            try:
                with rasterio.open(fetched / "savi.vrt") as got, rasterio.open(wanted / "savi.tif") as whole:
                    return [] if np.array_equal(got.read(), whole.read(), equal_nan=True) else ["savi.vrt"]
            except rasterio.RasterioIOError as error:
                return [str(error)]
        names = {path.name for path in [*fetched.iterdir(), *wanted.iterdir()] if path.name[0] != "."}
        _, different, absent = filecmp.cmpfiles(fetched, wanted, names - {"provenance.json"}, shallow=False)
        return sorted(different + absent)
