"""What a user means by the options of time, in plain xarray."""

import dataclasses
import functools
import itertools

import numpy as np
import pandas as pd
import xarray as xr

DAY = pd.Timedelta(days=1)


@dataclasses.dataclass(frozen=True)
class Term:
    """A statistic of rain, with an optional window, and a bracket before or behind that window."""

    statistic: str
    window: tuple | None = None
    bracket: str | None = None
    is_bracket_inside: bool = False

    def __str__(self):
        inside, outside = (f"[{self.bracket}]" if self.bracket else "", "")[
            :: 1 if self.is_bracket_inside else -1
        ]
        series = f"{self.window[0]}(rain{inside}, {self.window[1]})" if self.window else f"rain{inside}"
        return f"{self.statistic}({series}{outside})"


def month_list(text):
    first, last = map(int, (text or "1-12").split("-"))
    return tuple((first - 1 + step) % 12 + 1 for step in range((last - first) % 12 + 1))


@functools.cache
def period(day, rule, months):
    """Returns the first and the last day of a period. A year is that in which its season ends."""
    if rule == "year":
        day += pd.DateOffset(years=int(months[0] > months[-1] and day.month >= months[0]))
    if rule == "10-days":
        first = day.replace(day=min(21, (day.day - 1) // 10 * 10 + 1))
        return first, first + (9 * DAY if first.day < 21 else pd.offsets.MonthEnd())
    whole = day.to_period({"date": "D", "month": "M", "season": "Q-NOV", "year": "Y"}[rule])
    return whole.start_time, whole.end_time.normalize()


def period_name(day, rule, months):
    if rule in (None, "month-of-year"):
        return f"_month-{day:%m}" if rule else ""
    first, last = period(day, rule, months)
    return f"_{first:%F}_{last:%F}"[: {"year": 5, "month": 8, "date": 11}.get(rule)]


def reduce(series, statistic):
    if not series.time.size:
        return series.sum("time") * np.nan
    return getattr(series, statistic)(
        "time", **{"sum": {"min_count": 1}, "std": {"ddof": 1}}.get(statistic, {})
    )


def resample(rain, rule, select, months):
    """Returns one value per step. `time` is the middle of the step, and `centre` that of its chosen days."""
    times = rain.indexes["time"]
    days = [day for day in pd.date_range(times[0] - 366 * DAY, times[-1] + 366 * DAY) if day.month in months]
    steps = []
    for (first, last), held in itertools.groupby(days, lambda day: period(day, rule, months)):
        start, end = pd.DatetimeIndex(list(held))[[0, -1]]
        if end >= times[0] and start <= times[-1]:
            value = reduce(rain.sel(time=slice(start, end)), select)
            steps.append(
                value.assign_coords(
                    time=first + (last + DAY - first) / 2, centre=start + (end + DAY - start) / 2
                )
            )
    return xr.concat(steps, "time", coords=["centre"])


def in_bracket(series, bracket, step):
    if not bracket:
        return series
    ends = [pd.Period(text) for text in bracket.split("/")]
    dates = series.time if step == "year" and "-" not in bracket else series.centre
    return series[(dates >= ends[0].start_time) & (dates <= ends[-1].end_time)]


def slide(series, window):
    if not window or not series.time.size:
        return series
    if window[0] == "lag":
        return series.shift(time=window[1])
    return series.rolling(time=min(window[1], series.time.size), min_periods=1).mean().where(series.notnull())


def results(rain, terms, select, each=None, step=None, months=None, fill=None):
    """Returns the first term minus the others, or the composite if there are none, by the period's name."""
    months, steps = month_list(months), step or (each if fill else None)
    rain = rain[rain.time.dt.month.isin(months)].assign_coords(centre=lambda kept: kept.time)
    if steps:
        rain = resample(rain, steps, select, months)
    if fill:
        known = rain.time.where(rain.notnull()).to_pandas()
        gaps = (known.bfill() - known.ffill()).to_numpy()
        rain = rain.interpolate_na("time").where(gaps <= int(fill.removeprefix("linear:")) * DAY)
    rain["period"] = "time", [period_name(day, each, months) for day in pd.to_datetime(rain.centre)]
    # A window does not jump from one season to the next, unless its places are whole seasons.
    is_seasonal = len(months) < 12 and each in (None, "year", "season") and steps not in ("year", "season")

    def value(term, name):
        def chosen(series):
            series = in_bracket(series, term.bracket, steps)
            return series if term.bracket and each != "month-of-year" else series[series.period == name]

        series = (
            chosen(rain) if is_seasonal else in_bracket(rain, term.is_bracket_inside and term.bracket, steps)
        )
        return reduce(chosen(slide(series, term.window)), term.statistic).values

    first, *others = terms or [Term(select)]
    return {
        name: value(first, name) - sum(value(term, name) for term in others)
        for name in set(rain.period.values)
    }
