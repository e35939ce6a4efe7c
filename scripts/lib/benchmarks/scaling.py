"""Measures how one job scales over real nodes, from its submission to `complete`.

    scaling.py --workload wide --nodes 1,8             each node is held to a tenth of a core (needs root)
    scaling.py --workload wide --nodes 1,8 --link 100  each node also has a link of 100 Mb/s
    scaling.py --workload wide --nodes 8 --quick       runs at full speed, so only CPU times count

A tenth of a core with 100 Mb/s models a whole core with 1 Gb/s. `scripts/bench cluster` runs this for all
workloads. The last line is JSON. The exit code is 1 if the fetched files differ from those of `arbutus run`.
"""

from __future__ import annotations

import argparse
import json
import mmap
import os
import secrets
import signal
import subprocess
import sys
import tempfile
import threading
import time
import zlib
from pathlib import Path
from typing import Any

from scaling_inputs import WORKLOADS, make_scenes
from scaling_machines import Machines, Node, cpu, enter_private_network, peak_megabytes, warm_memory


def checksums(folder: Path) -> dict[str, int]:
    sums = {}
    for path in (path for path in folder.rglob("*") if path.suffix in (".tif", ".png", ".csv")):
        with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
            sums[str(path.relative_to(folder))] = zlib.crc32(content)
    return sums


def function_options(request: dict[str, Any]) -> tuple[str, ...]:
    return ("--allow-function", "--python", sys.executable) if "function" in request else ()


def run_alone(machines: Machines, request: dict[str, Any]) -> tuple[float, dict[str, int]]:
    """CPU time and files of `arbutus run`, which makes no sheets."""
    file, out = machines.folder / "request.json", machines.folder / "out"
    file.write_text(json.dumps({key: value for key, value in request.items() if key != "sheets"}))
    words = ("run", "--request", file, "--out", out, "--threads", 1, "--json", *function_options(request))
    return machines.run("alone", machines.options.arbutus, *words), checksums(out)


def start_nodes(machines: Machines, count: int, scenes: Path) -> list[Node]:
    key, empty = machines.folder / "key", machines.folder / "empty"
    key.touch(0o600)
    key.write_text(secrets.token_hex(32))
    empty.mkdir()
    nodes = []
    for number in range(count):
        # A node with a root reads nothing else from its own disk.
        root = ("--scene-root", empty if number else scenes) if machines.options.scenes == "one-node" else ()
        python = ("--python", sys.executable) if machines.options.workload == "function" else ()
        nodes.append(Node(machines, number, key, *root, *python))
    for node in nodes:
        node.wait_for_members(count)
    return nodes


def submit(node: Node, request: dict[str, Any]) -> str:
    """Submits a job. One with a function goes through the program, which first tries the function."""
    if "function" not in request:
        return str(node.ask("/processes/mosaic/execution", {"inputs": request})["jobID"])
    token = node.ask("/tokens", {"name": "bench", "role": "submit", "functions": True})["token"]
    words = [node.machines.options.arbutus, "submit", "--request", "-", "--node", node.url]
    return subprocess.check_output(
        [*words, *function_options(request)],
        input=json.dumps(request),
        text=True,
        env={**os.environ, "ARBUTUS_TOKEN": token},
    ).strip()


def run_job(nodes: list[Node], request: dict[str, Any]) -> tuple[str, list[tuple[float, list[float]]]]:
    """The job's id, and the nodes' CPU times as it went. Questions are rare, as they cost the node time."""
    samples, ended = [], threading.Event()

    def sample() -> None:
        samples.append((time.time(), [cpu(node.process) for node in nodes]))

    def watch() -> None:
        while not ended.wait(0.05):
            sample()

    sample()
    threading.Thread(target=watch, daemon=True).start()
    try:
        job = submit(nodes[0], request)
        while (status := nodes[0].ask(f"/jobs/{job}"))["state"] == "running":
            time.sleep(1)
    finally:
        ended.set()
    sample()
    if status["state"] != "complete":
        sys.exit(f"the job is {status['state']}: {status.get('message')}")
    return job, samples


def measure(
    machines: Machines, count: int, scenes: Path, request: dict[str, Any]
) -> tuple[dict[str, Any], dict[str, int]]:
    """The figures and the files of a job on so many nodes. The times of its phases come from its history."""
    options, out = machines.options, machines.folder / "out"
    nodes = start_nodes(machines, count, scenes)
    machines.throttle()
    job, samples = run_job(nodes, request)
    counters = [node.counters() for node in nodes]
    peak = max(peak_megabytes(node.process.pid) for node in nodes)
    machines.unthrottle()
    machines.run("client", options.arbutus, "fetch", job, "--node", nodes[0].url, "--out", out, "--json")
    history = nodes[0].ask(f"/jobs/{job}/history")
    if options.histories:
        options.histories.mkdir(parents=True, exist_ok=True)
        (options.histories / f"{options.workload}-{options.scenes}-{count}.json").write_text(
            json.dumps(history)
        )
    line = history["timeline"]
    planned = min(phase["begin"] for phase in line["phases"] if phase["name"] == "running")
    rendered = max(bar["end"] for row in line["rows"] for bar in row["bars"] if bar["kind"] == "rendered")
    marks = [samples[0][0]] + [line["begin"] + at for at in (planned, rendered, line["seconds"])]
    used = [min(samples, key=lambda sample: abs(sample[0] - mark))[1] for mark in marks]
    totals = [after - before for before, after in zip(used[0], used[3])]
    planned, rendered, complete = (mark - marks[0] for mark in marks[1:])
    print(f"\n{count} node(s): planned after {planned:.1f} s, rendered {rendered:.1f} s, ", end="")
    print(f"complete {complete:.1f} s")
    print("  node   CPU s: plan  render  finish     all   tasks   MB in  MB out")
    for n, node in enumerate(nodes):
        seconds = [after[n] - before[n] for before, after in zip(used, used[1:])] + [totals[n]]
        cells = [f"{x:8.2f}" for x in seconds] + [f"{x:8}" for x in counters[n].values()]
        print(f"  {node.name:10}{''.join(cells)}")
    figures: dict[str, Any] = {
        "nodes": count,
        "planned": planned,
        "rendered": rendered,
        "complete": complete,
        "tasks": sum(one["tasks"] for one in counters),
        "cpu_all": sum(totals),
        "cpu_busiest": max(totals),
        "peak_mb": peak,
        "most_mb_in": max(one["mb_in"] for one in counters),
        "most_mb_out": max(one["mb_out"] for one in counters),
        "output_mb": round(sum(path.stat().st_size for path in out.rglob("*")) / 1e6),
    }
    return figures, checksums(out)


def arguments(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawTextHelpFormatter)
    add = parser.add_argument
    add("--arbutus", default=os.environ.get("ARBUTUS", "arbutus"), help="a release build (default: $ARBUTUS)")
    add("--one-node", help="another build for the run with one node, such as the last release")
    add("--workload", choices=WORKLOADS, default="wide")
    add("--nodes", type=lambda text: sorted(map(int, text.split(","))), default=[1, 8], help="such as 1,8,16")
    add("--quick", action="store_true", help="do not throttle the nodes")
    add("--share", type=float, default=0.1, help="of a core, for each node ")
    add("--period", type=int, default=100, help="of the quota, in ms")
    add("--scenes", choices=["shared", "one-node"], default="shared", help="where they are stored")
    add("--link", type=int, help="limit each node's link to so many Mb/s (default: loopback)")
    add("--size", type=int, help="pixels a side of a scene, in place of the workload's")
    add("--dates", type=int, help="in place of the workload's")
    add("--request", type=json.loads, default={}, help="further fields, such as '{\"png\": false}'")
    add("--data", type=Path, default=Path("scaling-data"), help="for inputs and nodes; needs 10 GB")
    add("--warm", type=float, default=5, help="GB of memory to touch first")
    add("--port", type=int, default=30000, help="the first of 2 N + 1")
    add("--histories", type=Path, help="keep the jobs' histories in this folder")
    return parser


def prepare(options: argparse.Namespace) -> tuple[Path, dict[str, Any]]:
    """The folder of scenes and the request."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    if not options.quick and max(options.nodes) * options.share > 0.7 * (os.cpu_count() or 1):
        sys.exit("this machine cannot give every node its share; choose a smaller --share")
    options.data = options.data.resolve()
    load = WORKLOADS[options.workload]
    load = load._replace(size=options.size or load.size, dates=options.dates or load.dates)
    scenes = make_scenes(options.data, load)
    items = [f"{path}/item.json" for path in sorted(scenes.glob("scene-*"))]
    request = {"scenes": items, "indices": ["ndvi"], **load.request, **options.request}
    if "function" in request:
        request["function"] = (
            f"{Path(__file__).resolve().with_name('peers')}/methods.py:{request['function']}"
        )
    if "fields" in request:
        request["fields"] = str(scenes / request["fields"])
    return scenes, request


def main() -> int:
    options = arguments(__doc__).parse_args()
    scenes, request = prepare(options)
    if options.link:
        enter_private_network()
    results = []
    with tempfile.TemporaryDirectory(dir=options.data) as scratch, warm_memory(options.warm):
        with Machines(Path(scratch) / "alone", options) as machines:
            alone, expected = run_alone(machines, request)
        peak = machines.peak_mb
        print(f"{options.workload}, {len(request['scenes'])} scenes: arbutus run takes {alone:.2f} s of CPU")
        for count in options.nodes:
            program = options.one_node if count == 1 and options.one_node else options.arbutus
            chosen = argparse.Namespace(**{**vars(options), "arbutus": program})
            with Machines(Path(scratch) / "cluster", chosen) as machines:
                figures, files = measure(machines, count, scenes, request)
            figures.update(cpu_alone=alone, peak_mb_alone=peak)
            results.append(figures)
            figures["cpu_efficiency"] = alone / count / figures["cpu_busiest"]
            if options.nodes[0] == 1 and not options.quick:
                figures["efficiency"] = results[0]["complete"] / count / figures["complete"]
            comparable = "sheets" not in request and program == options.arbutus
            figures["equal"] = bool(files) and files == expected if comparable else None
            print(
                "  " + ", ".join(f"{k} {v:.2f}" for k, v in figures.items() if "efficiency" in k), flush=True
            )
    runs = [{k: round(v, 3) if isinstance(v, float) else v for k, v in one.items()} for one in results]
    facts = {"workload": options.workload, "scenes": options.scenes, "cpu_alone": round(alone, 2)}
    print(json.dumps({**facts, "share": None if options.quick else options.share, "runs": runs}))
    return int(any(one["equal"] is False for one in results))


if __name__ == "__main__":
    sys.exit(main())
