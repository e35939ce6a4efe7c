"""Mosaics, time series and zonal statistics from satellite scenes.

`run` creates a mosaic on this machine, and `Client` submits jobs to a cluster. Both give you a `Mosaic`,
which you can open as an xarray Dataset. The keyword arguments match the command-line options, which
`arbutus run --help` explains. `preview` shows a request as an image before you run it.

    import arbutus_eo as ab

    mosaic = ab.run(stac="earth-search", bbox=(14.9, 46.7, 15.4, 47.1), datetime="2024-07", index="ndvi")
    mosaic.to_xarray()
"""

from importlib.metadata import version

from ._client import Client
from ._cluster_job import Job
from ._errors import ArbutusError
from ._explore import explore
from ._frames import plan, search
from ._inspect import Description, inspect
from ._local import chunk, run
from ._models import save_model
from ._mosaic import Mosaic
from ._preview import preview
from ._schedules import Schedule

__all__ = [
    "ArbutusError",
    "Client",
    "Description",
    "Job",
    "Mosaic",
    "Schedule",
    "chunk",
    "explore",
    "inspect",
    "plan",
    "preview",
    "run",
    "save_model",
    "search",
]
__version__ = version("arbutus_eo")
