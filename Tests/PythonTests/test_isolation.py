"""Jobs whose coordinators die twice in the same phase."""

import json
import os
import signal

import pytest
from cluster import until
from rain_jobs import RAIN, Nodes, assert_same_files, call, empty, write_rain


def held_process(hold):
    """Returns the next process that has reached the phase."""
    mark = until("a process is held", lambda: next(hold.parent.glob(hold.name + ".*"), None))
    mark.unlink()
    return int(mark.suffix[1:])


@pytest.mark.parametrize("phase", ["planning", "assembly"])
def test_the_third_coordinator_uses_a_child_process(tmp_path, phase):
    scenes = write_rain(tmp_path / "scenes", 3, 64)
    call("run", scenes, *RAIN, "--out", tmp_path / "alone")
    (hold := tmp_path / f"hold.{phase}").touch()
    variables = {n: {"ARBUTUS_HOLD": str(tmp_path / "hold")} for n in range(3)}
    # Only a guest has the scenes, so the child reads them through its node.
    with Nodes(tmp_path, 4, [empty(tmp_path)] * 3 + [scenes], variables, {3: ["--guest"]}) as nodes:
        job, alive = nodes.submit(scenes, *RAIN), {nodes.processes[n].pid: n for n in range(3)}
        for _ in range(2):
            victim = alive.pop(held_process(hold))
            expected = (json.loads(nodes.read("/members", victim))["node"], phase[:7])

            def all_know(expected=expected):
                known = [nodes.status(job, n) for n in alive.values()]
                return all((status["coordinator"], status["phase"][:7]) == expected for status in known)

            until("all know the phase", all_know)
            nodes.kill(victim)
        (last,) = alive.values()
        # A service manager stops the child in a restart, which is not the job's fault.
        os.kill(held_process(hold), signal.SIGTERM)
        os.kill(held_process(hold), signal.SIGKILL)
        assert "a separate process then crashed too (signal 9" in nodes.wait_for_cause(job, "crashed", last)
        assert nodes.status(job, last)["state"] == "failed"

        call("resume", job, "--node", nodes.address(last))
        assert held_process(hold) not in alive
        hold.unlink()
        call("watch", job, "--node", nodes.address(last))
        call("fetch", job, "--out", tmp_path / "out", "--node", nodes.address(last))
    assert_same_files(tmp_path / "alone", tmp_path / "out")


def test_partitions_move_into_child_processes_after_two_deaths(tmp_path, default_heap):
    # This is just large enough for three partitions.
    words = [write_rain(tmp_path / "scenes", 6, 1856, cell=64), *RAIN, "--each", "date"]
    call("run", *words, "--out", tmp_path / "alone")
    (hold := tmp_path / "hold.partition").touch()
    variables = {n: {"ARBUTUS_HOLD": str(tmp_path / "hold")} for n in range(4)}
    with Nodes(tmp_path, 4, words[0], variables, ["--memory", "256MB"]) as nodes:
        job, others = nodes.submit(*words), {nodes.processes[n].pid: n for n in (1, 2, 3)}
        victims = []
        while len(victims) < 2:
            if (process := held_process(hold)) in others:
                victims.append(others.pop(process))
        for victim in victims:
            nodes.kill(victim)
        hold.unlink()
        nodes.call("watch", job)
        nodes.call("fetch", job, "--out", tmp_path / "out")
    assert any("writing files in a separate process" in log.read_text() for log in tmp_path.glob("vm*/log"))
    assert_same_files(tmp_path / "alone", tmp_path / "out")
