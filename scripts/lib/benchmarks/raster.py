"""The raster engine beside its peers."""
import json
import pathlib
import shutil
import statistics
import subprocess
import tempfile

from files import FileServer
from inputs import PEERS, Inputs
from measuring import Figures, Verdicts, contest, run


class Bench:
    def __init__(self, options):
        self.options = options
        self.inputs = Inputs(options.data)
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="bench.", dir=options.scratch))
        self.verdicts = Verdicts()

    def ours(self, name, scenes, *more, index=("ndvi",)):
        def make(folder):
            words = [w for i in index for w in ("--index", i)]
            out = folder / "out"
            command = [self.options.arbutus, "run", *scenes, *words, "--mask", "none", "--offset", "0", "--store",
                       folder / "store", "--out", out, "--json", *more]
            return command, None, {"tif": out / f"{index[0]}.tif", "png": out / f"{index[0]}.png"}
        return Figures(name, make)

    def peer(self, name, script, data, *more):
        def make(folder):
            path = PEERS / script
            head = [self.inputs.python, path] if path.suffix == ".py" else ["bash", path]
            out = folder / "out"
            return ([*head, data, out, "ndvi", *more], None,
                    {"tif": out.with_suffix(".tif"), "png": out.with_suffix(".png")})
        return Figures(name, make)

    def table(self, title, contenders):
        print(f"\n{title}")
        rows = [["", "wall s", "min-max", "CPU s", "peak MB", "TIFF MB", "PNG MB"], *(c.row() for c in contenders)]
        widths = [max(len(r[i]) for r in rows) for i in range(len(rows[0]))]
        for r in rows:
            print("  " + "  ".join(c.ljust(w) if i == 0 else c.rjust(w) for i, (c, w) in enumerate(zip(r, widths))))

    def present(self, name):
        if self.options.only and name not in self.options.only:
            return None
        return self.inputs.granules(name)

    def whole_granules(self, part):
        """W-full for another part than its own; None when that is not wanted."""
        wanted = not self.options.only or part in self.options.only
        return self.inputs.granules("W-full") if wanted else None

    # --- the parts ---

    def full(self):
        data = self.present("W-full")
        if not data:
            return
        scenes = [data / "T10UDB", data / "T10UEB"]
        ours = self.ours("arbutus", scenes)
        both = self.ours("arbutus ndvi+ndsi", scenes, index=("ndvi", "ndsi"))
        alike = self.ours("arbutus ndvi+savi", scenes, index=("ndvi", "savi"))
        contenders = [ours, both, alike]
        tuned = self.peer("rasterio tuned", "granules.py", data, "--level", "1", "--pnglevel", "1")
        default = self.peer("rasterio default", "granules.py", data)
        contenders += [tuned, default]
        contest(contenders, self.options.runs, self.scratch)
        self.table("W-full, NDVI: two granules of 10980 px, COG + PNG", contenders)
        self.verdicts.most("CPU / tuned rasterio", ours.cpu / tuned.cpu, 0.22)
        self.verdicts.most("wall / tuned rasterio", ours.wall / tuned.wall, 0.40)
        print(f"  CPU / default rasterio: {ours.cpu / default.cpu:.2f}, wall: {ours.wall / default.wall:.2f}")
        self.verdicts.most("peak memory", ours.peak / 1e6, 600, " MB")
        self.verdicts.most("TIFF", ours.sizes["tif"] / 1e6, 870, " MB")
        self.verdicts.most("PNG", ours.sizes["png"] / 1e6, 106, " MB")
        # The two indices, which share no band, share next to nothing: NDSI alone costs 0.9 of NDVI.
        self.verdicts.most("NDVI and NDSI / NDVI alone, wall", both.wall / ours.wall, 1.8)
        self.verdicts.most("NDVI and NDSI / NDVI alone, CPU", both.cpu / ours.cpu, 1.6)
        self.verdicts.most("NDVI and SAVI, of the same bands / NDVI alone, CPU", alike.cpu / ours.cpu, 1.2)
        self.compare(ours, tuned)

    def masked(self):
        """Two indices that share the classification and no band, with much memory and with little."""
        data = self.whole_granules("masked")
        if not data:
            return
        scenes = [data / "T10UDB", data / "T10UEB"]
        contenders = [self.ours(f"--memory {memory}", scenes, "--mask", "auto", "--memory", memory,
                                index=("ndvi", "ndsi")) for memory in ("2G", "400M")]
        contest(contenders, self.options.runs, self.scratch)
        self.table("W-full, NDVI and NDSI, clouds masked", contenders)
        # Blocks of 512: 22 x 22 of three bands, 11 x 11 of another and the classification, of two granules.
        for c in contenders:
            self.verdicts.most(f"blocks decoded, each once, {c.name}", blocks_decoded(c), 3388)

    def jp2(self):
        data = self.present("W-full-jp2")
        if not data:
            return
        scenes = sorted(data.glob("*.SAFE"))
        ours = self.ours("arbutus", scenes)
        both = self.ours("arbutus ndvi+ndsi", scenes, index=("ndvi", "ndsi"))
        alike = self.ours("arbutus ndvi+savi", scenes, index=("ndvi", "savi"))
        contenders = [ours, both, alike]
        whole = self.peer("rasterio, whole bands", pathlib.Path(__file__).with_name("whole_bands.py"), data)
        windows = self.peer("rasterio, windows", "granules.py", data)
        contenders += [whole, windows]
        contest(contenders, self.options.runs, self.scratch)
        self.table("W-full-jp2, NDVI: the same from JPEG 2000", contenders)
        self.verdicts.most("NDVI and NDSI / NDVI alone, wall", both.wall / ours.wall, 1.8)
        self.verdicts.most("NDVI and NDSI / NDVI alone, CPU", both.cpu / ours.cpu, 1.6)
        self.verdicts.most("NDVI and SAVI, of the same bands / NDVI alone, CPU", alike.cpu / ours.cpu, 1.2)
        self.verdicts.most("CPU / rasterio, whole bands", ours.cpu / whole.cpu, 0.65)
        self.verdicts.most("CPU / rasterio, windows", ours.cpu / windows.cpu, 0.30)
        self.compare(ours, whole)
        self.compare(ours, windows)
        # Blocks of 1024 in 10980 px: 11 x 11, two bands of two granules.
        self.verdicts.most("JP2 blocks decoded, each once", blocks_decoded(ours), 4 * 121)

    def warp(self):
        data = self.present("W-warp")
        if not data:
            return
        # The peer's grid: EPSG:32610 at 10 m, both granules.
        ours = self.ours("arbutus", [data / "T10UDB", data / "T10UEB"], "--crs", "EPSG:32610", "--resolution", "10")
        contenders = [ours]
        if shutil.which("gdalwarp"):
            warp = self.peer("gdalwarp", "warp.sh", data)
            contenders.append(warp)
        contest(contenders, self.options.runs, self.scratch)
        self.table("W-warp, NDVI: two UTM zones", contenders)
        if len(contenders) > 1:
            self.verdicts.most("CPU / gdalwarp + gdal_calc", ours.cpu / warp.cpu, 0.09)

    def selection(self):
        """Five scenes over one area: the two granules' acquisitions of a sample."""
        if self.options.only and "select" not in self.options.only:
            return
        sample = self.scratch / "sample"
        run([self.options.arbutus, "sample", "--out", sample, "--size", str(self.options.sample), "--granules", "9"],
            self.scratch / "sample.log")
        scenes = sorted(p for p in sample.iterdir() if "_33TWM_" in p.name)
        contenders = [self.ours(f"--select {rule}", scenes, "--select", rule) for rule in ("mean", "median")]
        contest(contenders, self.options.runs, self.scratch)
        self.table(f"Selection over {len(scenes)} scenes of {self.options.sample} px, NDVI", contenders)
        self.verdicts.most("median / mean, CPU", contenders[1].cpu / contenders[0].cpu, 1.3)

    def threads(self):
        """One thread and two in the render phase, by the run's own summary."""
        data = self.whole_granules("threads")
        if not data:
            return
        seconds = {}
        for number in range(self.options.runs):
            for threads in (1, 2) if number % 2 == 0 else (2, 1):
                folder = self.scratch / f"threads-{threads}"
                shutil.rmtree(folder, ignore_errors=True)
                folder.mkdir()
                command, _, _ = self.ours("", [data / "T10UDB", data / "T10UEB"], "--threads",
                                          str(threads)).make(folder)
                with open(folder / "log", "w") as log:
                    done = subprocess.run([str(w) for w in command], stdout=subprocess.PIPE, stderr=log, check=True)
                seconds.setdefault(threads, []).append(render_seconds(json.loads(done.stdout)))
        if None in seconds[1] + seconds[2]:
            print("\nThreads: skipped, the summary (--json) names no seconds of the render phase")
            return
        one, two = (statistics.median(seconds[n]) for n in (1, 2))
        print(f"\nRender phase, W-full NDVI: one thread {one:.1f} s, two threads {two:.1f} s")
        self.verdicts.least("two threads / one", one / two, 1.85, " times as fast")

    def remote(self):
        """A granule from a disk and from servers that answer after a while, as ratios of the same round."""
        if self.options.only and "remote" not in self.options.only:
            return
        sample = self.scratch / "granule"
        run([self.options.arbutus, "sample", "--out", sample, "--size", "4096", "--granules", "1"],
            self.scratch / "granule.log")
        item = next(p for p in sample.glob("*/*.json") if p.name != "labels.json").relative_to(sample)
        programs = {"arbutus": self.item_by_us}
        for name, module in (("rasterio", "rasterio"), ("odc-stac", "odc.stac")):
            known = [self.inputs.python, "-c", f"import {module}"]
            if subprocess.run(known, capture_output=True).returncode == 0:
                programs[name] = lambda place, name=name: self.item_by_peer(name, place)
        with FileServer(sample, 0.05) as near, FileServer(sample, 0.2) as far:
            places = {"disk": f"{sample}/{item}", "50 ms": f"{near.address}/{item}", "200 ms": f"{far.address}/{item}"}
            figures = {(program, place): Figures(f"{program}, {place}", make(address))
                       for program, make in programs.items() for place, address in places.items()}
            contest(list(figures.values()), self.options.runs, self.scratch)
            counts = {"50 ms": near.counts(), "200 ms": far.counts()}
        self.table("NDVI of a granule of 4096 px, from a disk and from servers", figures.values())
        print(f"  the servers' counts, all programs and runs: {counts}")
        for (program, place), figure in figures.items():
            local = figures[program, "disk"]
            ratio = statistics.median(r[0] / l[0] for r, l in zip(figure.runs, local.runs))
            if place == "disk":
                continue
            if program == "arbutus":
                self.verdicts.most(f"{place} / disk", ratio, 1.3 if place == "50 ms" else 1.6)
            else:
                print(f"  {program}, {place} / disk: {ratio:.2f}")

    def item_by_us(self, item):
        def make(folder):
            command = [self.options.arbutus, "run", item, "--index", "ndvi", "--no-png", "--store",
                       folder / "store", "--out", folder / "out"]
            return command, None, {"tif": folder / "out/ndvi.tif"}
        return make

    def item_by_peer(self, name, item):
        def make(folder):
            script = pathlib.Path(__file__).with_name("items.py")
            return [self.inputs.python, script, name, item, folder / "ndvi.tif"], None, {"tif": folder / "ndvi.tif"}
        return make

    def compare(self, ours, peer):
        is_equal, words = self.inputs.compare(ours.outputs["tif"], peer.outputs["tif"])
        self.verdicts.note(is_equal)
        print(f"  pixels against {peer.name}: {words}")


def blocks_decoded(figures):
    """Source blocks that our last run decoded, by the JSON object that ends its output."""
    lines = figures.log.read_text().splitlines(keepends=True)
    start = max(i for i, line in enumerate(lines) if line.startswith("{"))
    return json.loads("".join(lines[start:]))["blocksDecoded"]


def render_seconds(summary):
    """The seconds of the render phase in a run's summary, wherever it stands; None if it has none."""
    if isinstance(summary, dict):
        for key, value in summary.items():
            if "render" in key.lower() and isinstance(value, (int, float)):
                return value
            found = render_seconds(value)
            if found is not None:
                return found
    return None


def raster(options):
    """Measures every input; whether the goals hold."""
    bench = Bench(options)
    try:
        bench.full()
        bench.masked()
        bench.jp2()
        bench.warp()
        bench.selection()
        bench.threads()
        bench.remote()
    finally:
        shutil.rmtree(bench.scratch, ignore_errors=True)
    return bench.verdicts.end()
