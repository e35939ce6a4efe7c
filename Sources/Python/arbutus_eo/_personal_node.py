"""Runs the node that computes previews for a user without a cluster, and keeps their caches."""

from __future__ import annotations

import atexit
import json
import os
import sys
import threading
from pathlib import Path
from typing import Any

from ._client import Client
from ._errors import ArbutusError, missing_package
from ._node_process import NodeProcess
from ._program import environment

# Only these settings and the catalogues apply. Others could open the node, or make it join a cluster.
_WORK_KEYS = "memory", "slots", "retry_seconds", "credential_hosts"


class PersonalNode:
    """A node on loopback that refuses other users. It starts on demand, and ends with this process."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._process: NodeProcess | None = None
        self._client: Client | None = None
        self._setup: object = None
        self._has_python = False
        atexit.register(self.stop)

    def client(self, memory: str | None, config: str | os.PathLike[str] | None, needs_python: bool) -> Client:
        """Returns a client of the node. A node that has died or has outdated settings is replaced."""
        with self._lock:
            has_python = self._has_python or needs_python
            words = [f"--python={sys.executable}"] if has_python else []
            words += [f"--memory={memory}"] if memory else []
            settings = _read_settings(config) | {"web.users": "own"}
            setup = words, settings, _variables(), os.getcwd()
            is_running = self._process is not None and self._process.is_running
            if self._client is None or not is_running or setup != self._setup:
                self.stop()
                self._client = self._start(words, settings)
                self._setup, self._has_python = setup, has_python
            return self._client

    def stop(self) -> None:
        process, self._process, self._client = self._process, None, None
        self._has_python = False
        if process:
            process.stop()

    def _start(self, words: list[str], settings: dict[str, Any]) -> Client:
        self._process = process = NodeProcess()
        config = process.folder / "settings"
        config.write_text(json.dumps(settings, ensure_ascii=False), encoding="utf-8")
        command = ["node", "--listen=127.0.0.1:0", "--web=127.0.0.1:0", *words]
        command += [f"--data={process.folder}/data", f"--config={config}"]
        try:
            port = process.start(command, _variables(), ready=r"HTTP API on port (\d+)\D")[1]
        except ArbutusError as error:
            reason = str(error).replace(str(config), "the settings file")
            reason = reason.replace("work.python:", "cannot preview a function in a sandbox:")
            reason = reason.replace("remove the setting", "try the function with chunk() or run()")
            raise ArbutusError(reason) from None
        return Client(f"127.0.0.1:{port}", patience=5)


def _variables() -> dict[str, str]:
    """Returns the environment without the settings that are meant for the node of a cluster."""
    kept = ("ARBUTUS_SOURCES_", *(f"ARBUTUS_WORK_{key.upper()}" for key in _WORK_KEYS))
    variables = environment().items()
    return {key: text for key, text in variables if key.startswith(kept) or not key.startswith("ARBUTUS_")}


def _read_settings(config: str | os.PathLike[str] | None) -> dict[str, Any]:
    """Returns the catalogues and limits of the settings file that `arbutus run` would read."""
    default = Path(os.environ.get("XDG_CONFIG_HOME") or "~/.config", "arbutus/config.yaml")
    path = Path(config or default).expanduser()
    if not config and not path.exists():
        return {}
    try:
        import yaml
    except ImportError as error:
        raise missing_package(error) from None
    try:
        found = dict(yaml.load(path.read_bytes(), yaml.BaseLoader) or {})
        found |= {f"work.{key}": value for key, value in dict(found.get("work", {})).items()}
    except (OSError, ValueError, TypeError, yaml.YAMLError) as error:
        raise ArbutusError(f"cannot read the settings file {path}: {error}") from None
    return {key: found[key] for key in ("sources", *(f"work.{key}" for key in _WORK_KEYS)) if found.get(key)}
