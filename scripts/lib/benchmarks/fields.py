"""Tables of fields beside exactextract over rasterio."""
import csv
import datetime
import json
import math
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from measuring import Figures, Verdicts, contest

PEER = pathlib.Path(__file__).with_name("zonal.py")
DATES = 12


def scenes(options, folder):
    """A tile on twelve dates: half of them are the others again, a season later."""
    subprocess.run([options.arbutus, "sample", "--out", folder / "sample", "--size", str(options.sample),
                    "--granules", str(DATES)], check=True, stdout=subprocess.DEVNULL)
    items = sorted((folder / "sample").glob("*/*.json"))
    items = [item for item in items if "assets" in json.loads(item.read_text())]
    tile = [item for item in items if item.parent.name.split("_")[1] == items[0].parent.name.split("_")[1]]
    made = []
    for number in range(DATES):
        item = tile[number % len(tile)]
        scene = folder / f"scene-{number:02}"
        shutil.copytree(item.parent, scene)
        facts = json.loads(item.read_text())
        facts["id"] = scene.name
        # Scenes of one datatake would count as one.
        for name in ("datatake_id", "datastrip_id", "granule_id", "product_uri"):
            del facts["properties"][f"s2:{name}"]
        date = datetime.date(2024, 1, 5) + datetime.timedelta(days=30 * number)
        facts["properties"]["datetime"] = f"{date}T10:00:00Z"
        (scene / item.name).unlink()
        (scene / "item.json").write_text(json.dumps(facts))
        made.append(scene)
    return made


def difference(ours, theirs, sliver=None):
    """The largest difference of two means of the same field and date, and how many pairs there are.

    For the field `sliver`, only the peer may have a mean: we ignore less than a millionth of a pixel.
    """
    means = {(row["field"], row["from"]): row["mean"] for row in csv.DictReader(open(ours))}
    largest, pairs = 0, 0
    for row in csv.DictReader(open(theirs)):
        one, other = means.pop((row["name"], row["date"])), row["mean"]
        if one and other:
            largest, pairs = max(largest, abs(float(one) - float(other))), pairs + 1
        elif one or (other and not math.isnan(float(other)) and row["name"] != sliver):
            largest = math.inf
    return (math.inf if means else largest), pairs


def fields(options):
    """Prints the figures; whether the goals hold."""
    python = os.environ.get("PEER_PY") or sys.executable
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="bench.", dir=options.scratch))
    try:
        tile = scenes(options, scratch)
        parcels = scratch / "parcels.gpkg"
        subprocess.run([python, PEER, "make", parcels, "10000", *tile], check=True)

        def ours(*more):
            def make(folder):
                command = [options.arbutus, "run", *tile, "--index", "ndvi", "--mask", "none", "--each", "date",
                           "--store", folder / "store", "--out", folder / "out", "--json", *more]
                return command, None, {}
            return make

        def theirs(folder):
            return [python, PEER, "measure", parcels, folder / "out.csv", *tile], None, {}

        table = Figures("arbutus table", ours("--fields", parcels))
        mosaic = Figures("arbutus mosaics", ours("--no-png"))
        peer = Figures("exactextract", theirs)
        print(f"\n10,000 fields on {DATES} dates, {options.sample} x {options.sample} pixels", flush=True)
        contest([table, mosaic, peer], options.runs, scratch)
        for figures in (table, mosaic, peer):
            print(f"  {figures.name}: {figures.wall:.1f} s, CPU {figures.cpu:.1f} s, {figures.peak / 1e6:.0f} MB")
        verdicts = Verdicts()
        verdicts.most("CPU / exactextract over rasterio", table.cpu / peer.cpu, 0.3)
        verdicts.most("CPU / the mosaics themselves", table.cpu / mosaic.cpu, 1.3)
        largest, pairs = difference(scratch / "arbutus-table/out/ndvi.csv", scratch / "exactextract/out.csv")
        print(f"  {pairs} means differ by {largest:.1e} at most: {verdicts.note(largest <= 1e-6)}")
        return verdicts.end()
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
