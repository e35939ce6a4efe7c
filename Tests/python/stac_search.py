"""Answers a STAC search for the mock catalogues. test_catalogue_servers.py compares it with real servers."""

from datetime import datetime


def answer(items, query, url, max_page=10_000):
    """Returns the status and the document that answer the body of `POST /search`."""
    first, slash, last = query.get("datetime", "../..").partition("/")
    first, last = _seconds(first, "-inf"), _seconds(last if slash else first, "inf")
    if first > last:
        return 400, {"code": "BadRequest", "description": "the interval ends before it begins"}
    found = [item for item in items if _has_time(item, first, last) and _matches(item, query)]
    start = query.get("token", 0)
    end = start + min(query.get("limit", 10), max_page)
    wanted = query.get("fields", {}).get("include")
    features = [_selected(item, wanted) if wanted else item for item in found[start:end]]
    link = {"rel": "next", "href": f"{url}/search", "method": "POST", "body": query | {"token": end}}
    links = [link] if end < len(found) else []
    return 200, {
        "type": "FeatureCollection",
        "features": features,
        "numberMatched": len(found),
        "links": links,
    }


def _seconds(text, if_open=None):
    return float(if_open) if text in ("", "..") else datetime.fromisoformat(text).timestamp()


def _has_time(item, first, last):
    times = item["properties"]
    start, end = (_seconds(times.get(f"{name}_datetime") or times["datetime"]) for name in ("start", "end"))
    return first <= end and start <= last


def _matches(item, query):
    west, south, east, north = query.get("bbox", (-180, -90, 180, 90))
    left, bottom, right, top = item["bbox"]
    limit = query.get("query", {}).get("eo:cloud_cover", {}).get("lte")
    return (
        item["collection"] in query.get("collections", [item["collection"]])
        and (left <= east and west <= right and bottom <= north and south <= top)
        and (limit is None or item["properties"].get("eo:cloud_cover", limit + 1) <= limit)
    )


def _selected(value, paths):
    """Keeps the members that dotted paths name."""
    kept = {}
    for name, member in value.items():
        inner = [path.removeprefix(f"{name}.") for path in paths if path.startswith(f"{name}.")]
        if name in paths or inner:
            kept[name] = member if name in paths else _selected(member, inner)
    return kept
