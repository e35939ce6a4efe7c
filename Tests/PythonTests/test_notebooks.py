"""Runs the notebooks on the scenes that scripts/fetch-forest downloads.

Every cell must finish without an error and produce the same kinds of output (images, tables, text) as the
stored notebook. The pytest option --update-notebooks writes the new outputs into the notebooks.
"""

import subprocess

import nbformat
import pytest
from harness import ROOT, WORK
from nbclient import NotebookClient


def kinds(notebook):
    """Returns the MIME types of each cell's outputs. Their text may differ from run to run."""
    outputs = [cell.get("outputs", []) for cell in notebook.cells]
    return [sorted({kind for output in own for kind in output.get("data", {})}) for own in outputs]


@pytest.mark.nightly
@pytest.mark.parametrize(
    "path", sorted((ROOT / "docs/tutorials").glob("*.ipynb")), ids=lambda path: path.stem
)
def test_a_notebook_shows_what_is_stored(path, request):
    # What a notebook writes must not land in the repository.
    (work := WORK / path.stem).mkdir()
    subprocess.run([ROOT / "scripts/fetch-forest", work / "forest.nc"], check=True)
    notebook = nbformat.read(path, as_version=4)
    expected = kinds(notebook)
    NotebookClient(notebook, timeout=None, resources={"metadata": {"path": str(work)}}).execute()
    if request.config.getoption("update_notebooks"):
        # A map needs a running kernel, so its state is not worth storing.
        notebook.metadata.pop("widgets", None)
        for cell in notebook.cells:
            cell.metadata.pop("execution", None)
            if cell.cell_type == "code":  # without the progress
                cell.outputs = [output for output in cell.outputs if output.output_type != "stream"]
        path.write_text(nbformat.writes(notebook).replace(f"{work}/", "") + "\n", encoding="utf-8")
    else:
        assert kinds(notebook) == expected, "if the change is intended, run pytest with --update-notebooks"
