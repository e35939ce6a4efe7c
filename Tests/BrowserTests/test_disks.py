"""Tests what the pages say while a node's folder of mosaics is missing."""

import json
import urllib.request

from cluster import until
from nodes import granules, shoot
from playwright.sync_api import expect


def test_a_missing_folder_is_shown_until_it_returns(page, start_nodes, sample, shots):
    nodes = start_nodes(2)
    home = nodes[0]
    request = {"inputs": {"scenes": granules(sample(128)), "indices": ["ndvi"]}}
    submission = urllib.request.Request(
        f"{home.address}/processes/mosaic/execution",
        json.dumps(request).encode(),
        {"Content-Type": "application/json"},
    )
    with urllib.request.urlopen(submission) as answer:
        job = json.load(answer)["jobID"]
    until("two nodes have the mosaic", lambda: len(home.get(f"/jobs/{job}")["holders"]) == 2)
    folders = [(node.folder / "data/mosaics", node.folder / "away") for node in nodes]

    page.goto(f"{home.address}/#/cluster")
    folders[1][0].rename(folders[1][1])
    expect(page.locator(".disks .chip")).to_have_text(["mosaics missing"])
    expect(page.locator(".resilience")).to_contain_text("No. n1 has the only replica of 1 finished result")
    shoot(page, shots, "cluster-missing-folder")

    folders[0][0].rename(folders[0][1])
    expect(page.locator(".resilience")).to_contain_text("All replicas of 1 finished result are offline")
    page.goto(f"{home.address}/#/job/{job}")
    expect(page.locator(".downloads .notice").first).to_contain_text("They are stored on n1, n2.")
    shoot(page, shots, "job-offline")

    for folder, away in folders:
        away.rename(folder)
    page.goto(f"{home.address}/#/cluster")
    expect(page.locator(".resilience")).to_contain_text("Can I lose a node now? Yes.")
    expect(page.locator(".disks")).to_have_count(0)
    assert home.get(f"/jobs/{job}")["run"] == 1
