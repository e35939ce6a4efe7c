"""The functions that Arbutus and Dask both run. Each takes a dataset with NDVI over time."""

from __future__ import annotations

from typing import Any

import numpy as np
import scipy.ndimage
import xarray


def smoothed_peak(ndvi: Any) -> Any:
    """The highest value of a series that is smoothed over time, with gaps taken as 0."""
    weights = np.array([-2, 3, 6, 7, 6, 3, -2], "float32") / 21  # Savitzky and Golay, of the second degree
    return scipy.ndimage.correlate1d(np.nan_to_num(ndvi), weights, axis=0).max(axis=0)


def box_filter(ndvi: Any) -> Any:
    """The mean of 5 by 5 pixels on each date."""
    return scipy.ndimage.uniform_filter(np.nan_to_num(ndvi), (1, 5, 5))


def cheap(ds: xarray.Dataset) -> xarray.Dataset:
    return xarray.Dataset({"peak": (("y", "x"), smoothed_peak(ds.ndvi.values))})


def filtered(ds: xarray.Dataset) -> xarray.Dataset:
    return xarray.Dataset({"peak": (("y", "x"), box_filter(ds.ndvi.values).max(axis=0))})


def expensive(ds: xarray.Dataset) -> xarray.Dataset:
    """The median of 5 by 5 pixels on each date, and the highest of these."""
    median = scipy.ndimage.median_filter(np.nan_to_num(ds.ndvi.values), (1, 5, 5))
    return xarray.Dataset({"peak": (("y", "x"), median.max(axis=0))})
