"""The alert rules in cluster-configs, with Prometheus's own tool and the metrics of a real node."""

import json
import re
import subprocess

import numpy as np
import pytest
from harness import ROOT
from rain_jobs import RAIN, Nodes, write_raster
from servers import INSTALLED

RULES, PROMTOOL = ROOT / "cluster-configs/prometheus/alerts.yml", INSTALLED / "prometheus/usr/bin/promtool"
FAILED = 'arbutus_update_failed{name="rain",error=""}'
SUCCESS = 'arbutus_schedule_success_timestamp_seconds{name="rain"}'
PAUSED = 'arbutus_schedule_paused{name="rain"}'
SINGLE, DEAD = 'arbutus_mosaics{copies="1"}', 'arbutus_members{state="dead"}'
# Each case changes some samples of a healthy node, and names the alert that must fire.
CASES = [
    ({}, None),
    ({FAILED: 1}, "ArbutusUpdateFailed"),
    ({SUCCESS: -200_000}, "ArbutusScheduleNotChecked"),
    ({SUCCESS: -200_000, PAUSED: 1}, None),
    ({'arbutus_disk_state{folder="mosaics",state="ok"}': 0}, "ArbutusDiskFault"),
    ({'arbutus_disk_free_bytes{folder="data"}': 1}, "ArbutusDiskNearlyFull"),
    ({'arbutus_mosaics{copies="0"}': 2}, "ArbutusResultsOffline"),
    ({SINGLE: 1, DEAD: 1}, "ArbutusResultsOnOneNode"),
]


@pytest.mark.nightly
@pytest.mark.skipif(not PROMTOOL.exists(), reason="promtool is not installed; run scripts/setup --servers")
def test_each_fault_fires_its_alert_and_no_other(tmp_path):
    scene = write_raster(tmp_path / "scenes/rain.tif", np.ones((8, 8), "float32"))
    with Nodes(tmp_path, 1, tmp_path) as nodes:
        nodes.submit(scene, *RAIN, "--name", "rain", "--every", "1d", "--watch")
        healthy = dict(re.findall(r"^(arbutus_\S+) (\S+)$", nodes.read("/metrics"), re.M))
    # The test must not depend on how full this machine's disk is.
    healthy |= {
        key.replace("_bytes", "_free_bytes"): size for key, size in healthy.items() if "disk_bytes" in key
    }
    tests = []
    for changes, alert in CASES:
        assert changes.keys() <= healthy.keys()
        series = [
            {"series": key, "values": f"{float(value):f}+0x70"} for key, value in (healthy | changes).items()
        ]
        firing = [{"labels": f'{{alertname="{alert}"}}', "value": 1}] if alert else []
        check = {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "65m"}
        tests.append(
            {"interval": "1m", "input_series": series, "promql_expr_test": [check | {"exp_samples": firing}]}
        )
    (tmp_path / "cases.yml").write_text(json.dumps({"rule_files": [str(RULES)], "tests": tests}))
    subprocess.run([PROMTOOL, "test", "rules", tmp_path / "cases.yml"], check=True)
