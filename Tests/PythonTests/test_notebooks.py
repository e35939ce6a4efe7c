#!/usr/bin/env python3
"""Runs the notebooks on the real scenes of the tests.

usage: notebooks.py ARBUTUS WORK-FOLDER [--keep]

Every cell has to end without an error, and to show what the notebook in the repository shows: pictures,
tables, text. --keep writes the new outputs into the notebooks. Exit code 0: all of it held.
"""

import os
import sys
from pathlib import Path

import nbformat
from cluster import install
from nbclient import NotebookClient

ROOT = Path(__file__).resolve().parents[2]


def kinds(notebook):
    """What each cell shows, without words that differ from run to run."""
    outputs = [cell.get("outputs", []) for cell in notebook.cells]
    return [sorted({kind for output in own for kind in output.get("data", {})}) for own in outputs]


def main():
    program, work = sys.argv[1], Path(sys.argv[2])
    (work / "data").symlink_to(ROOT / ".build-data")
    install(work / "site")
    os.environ |= {"ARBUTUS": program, "XDG_CACHE_HOME": str(work / "cache")}
    for path in sorted((ROOT / "docs/tutorials").glob("*.ipynb")):
        notebook = nbformat.read(path, as_version=4)
        expected = kinds(notebook)
        # In a folder of its own: what a notebook writes does not land in the repository.
        NotebookClient(notebook, timeout=300, resources={"metadata": {"path": str(work)}}).execute()
        found = kinds(notebook)
        if "--keep" in sys.argv:
            for cell in notebook.cells:
                cell.metadata.pop("execution", None)
                if cell.cell_type == "code":  # without the progress
                    cell.outputs = [output for output in cell.outputs if output.output_type != "stream"]
            path.write_text(nbformat.writes(notebook).replace(f"{work}/", "") + "\n", encoding="utf-8")
        elif found != expected:
            sys.exit(f"{path.name} shows {found}, in the repository {expected}; run this with --keep")
        print(f"{path.name}: {sum(map(len, found))} outputs")


main()
