"""A real JupyterLab on loopback, for the tests of notebook maps."""

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import nbformat
from cluster import free_port, until
from harness import WORK


@contextlib.contextmanager
def notebook(cell):
    """Serves a notebook with one cell, and yields its URL."""
    kernel = {"kernelspec": {"name": "python3", "display_name": "Python"}}
    nbformat.write(
        nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(cell)], metadata=kernel), "map.ipynb"
    )
    port, log = free_port(), WORK / "jupyter.log"
    words = [
        *("--allow-root", "--no-browser", "--ip=127.0.0.1", f"--port={port}", "--port-retries=0"),
        *("--expose-app-in-browser", "--IdentityProvider.token=secret"),
        # Jupyter would ask the internet for extensions, news and updates, and look for language servers.
        *("--LabApp.extension_manager=readonly", "--LabApp.news_url=None"),
        "--LabApp.check_for_updates_class=jupyterlab.NeverCheckForUpdate",
        "--LanguageServerManager.autodetect=False",
    ]
    variables = os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    with log.open("w") as output:
        server = subprocess.Popen([sys.executable, "-m", "jupyterlab", *words], stderr=output, env=variables)
    try:
        until("Jupyter listens", lambda: "is running at" in log.read_text() or server.poll() is not None)
        assert server.poll() is None, log.read_text()
        yield f"http://127.0.0.1:{port}/doc/tree/map.ipynb?token=secret"
    finally:
        server.terminate()
        server.wait()


def run_notebook(page, url):
    page.goto(url)
    page.wait_for_function(
        "window.jupyterapp?.shell.currentWidget?.sessionContext?.kernelDisplayStatus == 'idle'"
    )
    page.evaluate("void jupyterapp.commands.execute('notebook:run-all-cells')")
