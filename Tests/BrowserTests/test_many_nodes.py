"""Tests the Cluster page and the job page with mocked answers about 200 nodes and 1,000 sheets."""

import json
import time

from nodes import shoot
from playwright.sync_api import expect

JOB = "ab" * 16
IDS = [f"{number:016x}" for number in range(200)]
TROUBLE = {
    150: {"state": "dead", "why": "no answer for 40 s; its machine is up, but the node is not running"},
    90: {"state": "suspect", "why": "no answer for 3 s"},
    30: {"disks": {"mosaics": "hung"}, "why": "reachable; takes no new work: its folder of mosaics hangs"},
}
# The page gets its members from this stream, and gets them again with each call of `tellMembers`.
STREAM = """
delete window.SharedWorker;
window.EventSource = class extends EventTarget {
  constructor() {
    super();
    window.tellMembers = () => this.dispatchEvent(new MessageEvent('members', { data: JSON.stringify(%s) }));
    queueMicrotask(tellMembers);
  }
  close() {}
};
"""
# Lists the elements that scroll, but neither take the focus nor contain anything that does.
UNFOCUSABLE = """[...document.querySelectorAll('main *')]
  .filter((box) => /auto|scroll/.test(getComputedStyle(box).overflow))
  .filter((box) => box.scrollWidth > box.clientWidth || box.scrollHeight > box.clientHeight)
  .filter((box) => ![box, ...box.querySelectorAll('*')].some((part) => part.tabIndex >= 0))
  .map((box) => box.className)"""


def member(n):
    room = {"free": (300 - n) * 1e9, "mosaics": 4e10, "tasks": 1e9, "tasksLimit": 1e10}
    facts = {
        "version": "0.6.0", "load": 3, "cores": 4, "slots": 4, "running": n % 5, "queued": 2, "uptime": 600,
        "memory": (100 + n) * 1e7, "memoryLimit": 8e9,
        "activity": {"interval": 5, "cpu": [n % 5 * 0.9] * 60, "received": [3e7] * 60, "sent": [1e6] * 60},
        "steals": [{"victim": IDS[n], "thief": IDS[n - 1], "count": n}],
        "room": room | {"largest": [{"job": JOB, "title": "Europe", "bytes": 4e10}]},
    }  # fmt: skip
    return {
        "node": IDS[n], "name": f"vm{n}", "state": "alive", "why": "reachable", "address": f"vm{n}:7480",
        "epoch": 1, "since": 600, "isSelf": n == 0, "roundTrip": 0.001, "facts": facts,
        "responsibilities": {"jobs": [], "coordinates": 0, "resultReplicas": 10}, **TROUBLE.get(n, {}),
    }  # fmt: skip


def task(n):
    x, y = n % 40 * 0.75, 55 - n // 40 * 0.5
    outline = [x, y, x + 0.75, y, x + 0.75, y - 0.5, x, y - 0.5]
    return {"task": n, "node": n % 200, "state": "done" if n < 600 else "running", "outline": outline}


def timeline_row(n):
    kind = "unfinished" if n == 150 else "rendered"
    bars = [{"kind": kind, "lane": lane, "begin": lane, "end": 40 + n % 20, "task": n} for lane in range(4)]
    outages = [{"begin": 51, "end": 60}] if n == 150 else []
    return {"node": IDS[n], "name": f"vm{n}", "slots": 4, "busy": 180, "bars": bars, "outages": outages}


def answers():
    now = time.time()
    changes = [*((n, "joined", 500) for n in range(200)), (150, "died", 40), (90, "suspected", 3)]
    events = [{"node": IDS[n], "kind": k, "time": now - ago, "text": f"vm{n} {k}"} for n, k, ago in changes]
    job = {"jobID": JOB, "title": "Europe", "state": "running", "phase": "running", "coordinator": IDS[0]}
    shares = [{"node": node, "done": n % 7, "running": 2, "queued": 0} for n, node in enumerate(IDS)]
    index = {"name": "ndvi", "title": "NDVI", "low": -1, "high": 1, "colours": ["#ffffff", "#006600"]}
    phases = [{"name": "running", "text": "Rendering", "begin": 0, "end": 60}]
    timeline = {"seconds": 60, "phases": phases, "rows": [timeline_row(n) for n in range(200)]}
    sheets = [{"column": n, "row": 0, "state": "complete" if n % 10 else "failed"} for n in range(1000)]
    return {
        f"stac/collections/mosaics/items/{JOB}": {"assets": {}, "properties": {}},
        f"jobs/{JOB}/sheets": {"sheets": sheets},
        "members/history": {"now": now, "events": events},
        f"jobs/{JOB}": job,
        f"jobs/{JOB}/history": {"events": [], "timeline": timeline},
        f"jobs/{JOB}/scenes": {"scenes": [{"id": f"scene-{n}", "outline": []} for n in range(1500)]},
        f"jobs/{JOB}/tasks": {
            "bbox": [0, 42.5, 30, 55],
            "indices": [index],
            "nodes": IDS,
            "tasks": [task(n) for n in range(1000)],
            "progress": {"count": 1000, "done": 600, "running": 400, "nodes": shares, "pixelsPerSecond": 2e5},
        },
    }


def mock_cluster(page, address):
    members = {"node": IDS[0], "members": [member(n) for n in range(200)]}
    page.add_init_script(STREAM % json.dumps(members | {"resilience": {"canLoseNode": True, "text": "Yes."}}))
    for path, answer in answers().items():
        page.route(f"{address}/{path}", lambda route, _, answer=answer: route.fulfill(json=answer))


def height(page):
    return page.locator("main").evaluate("main => main.scrollHeight")


def expect_first(names, *expected):
    for index, name in enumerate(expected):
        expect(names.nth(index)).to_have_text(name)


def test_the_pages_of_200_nodes_are_short_and_begin_with_trouble(page, start_nodes, shots):
    [node] = start_nodes(1)
    mock_cluster(page, node.address)
    page.goto(f"{node.address}/#/cluster")
    names = page.locator(".line button")
    expect_first(names, "vm150", "vm90", "vm30", "vm0", "vm1", "vm2")
    expect_first(page.locator(".totals dd"), "198 of 200", "3")
    expect(page.locator(".lane .is-dead")).to_have_count(1)
    expect_first(page.locator(".room .name"), "vm199")
    assert height(page) < 2800
    assert page.evaluate(UNFOCUSABLE) == []
    shoot(page, shots, "cluster")

    # The node died at least 40 s ago, which is most of a minute.
    page.get_by_label("Time shown").select_option("1 minute")
    assert page.evaluate("parseFloat(document.querySelector('.lane .is-dead').style.width)") > 60

    for expected in ("vm199", "vm0"):
        page.get_by_role("button", name="Memory").click()
        expect_first(names, expected)
    page.get_by_label("Filter the nodes").fill("hangs")
    expect(names).to_have_text(["vm30"])
    names.press("Enter")
    page.evaluate("tellMembers()")
    expect(names).to_be_focused()
    expect(page.get_by_role("button", name="Drain")).to_be_visible()

    page.goto(f"{node.address}/#/job/{JOB}")
    names = page.locator(".job-nodes .name")
    expect_first(names, "vm150", "vm90", "vm30", "vm0")
    expect(page.locator(".jobtime .who").nth(1)).to_have_attribute("title", IDS[150])
    expect(page.locator(".progress")).to_contain_text("Megapixels/s0.2")
    dead_row = page.get_by_role("img", name="vm150: 75 % with tasks. Node down from 51 s to 1 min")
    expect(dead_row.locator(".outage")).to_have_attribute("x", "85%")
    expect(page.locator(".jobtime .key").last).to_contain_text("Node down")
    expect(page.locator(".scenes li").last).to_have_text("and 500 older scenes")
    assert height(page) < 2000
    assert page.evaluate(UNFOCUSABLE) == []
    shoot(page, shots, "job")

    page.get_by_label("Order of the nodes").select_option("Most done")
    expect_first(names, "vm6", "vm13")
    page.get_by_label("Filter the nodes").fill("dead")
    expect(names).to_have_text(["vm150"])
    page.get_by_label("Filter the timeline").fill("vm77")
    expect(page.locator(".jobtime .who[title]")).to_have_count(1)

    storage = {"parts": 1001, "partsOffline": 1, "offline": [{"name": "sheet 1, 0", "nodes": IDS[:40]}]}
    ended = {"jobID": JOB, "state": "partial", "storage": storage}
    page.route(f"{node.address}/jobs/{JOB}", lambda route: route.fulfill(json=ended))
    page.reload()
    expect(page.locator(".downloads")).to_contain_text("Incomplete sheets (100 of 1,000): 0-0, 10-0")
    expect(page.locator(".downloads .notice")).to_contain_text("and 32 more.")
