"""Jobs keep within the limits that batch systems set."""

import tempfile
import threading
from pathlib import Path

import pytest
from cluster import PATIENCE
from harness import PROGRAM
from server_case import Case, Server


@pytest.mark.usefixtures("default_heap")
class BatchLimits(Case):
    def test_many_reading_threads_fit_a_small_address_space(self):
        self.draw(28)
        asked, are_many = set(), threading.Event()

        def answer(ask):
            asked.add(ask.path)
            if len(asked) >= 8:
                are_many.set()
            if len(asked) > 2:
                are_many.wait(PATIENCE)
            ask.file()

        limited = self.home / "limited"
        limited.write_text(f'#!/bin/bash\nulimit -c 0 -v 2097152\nexec "{PROGRAM}" "$@"\n')
        limited.chmod(0o755)
        server = Server(self.home, answer)
        # This is glibc's number of arenas on 32 cores.
        self.right(*self.at(server), "--threads=2", program=limited, MALLOC_ARENA_MAX="256")

    def test_downloads_on_tmpfs_take_a_fraction_of_the_memory(self):
        self.draw(28, 1280, blockxsize=512, blockysize=512, zlevel=1)
        server = Server(self.home)
        with tempfile.TemporaryDirectory(dir="/dev/shm") as store:
            limits = "--threads=1", "--memory=300MB", "--store", store
            self.right(*self.at(server), *limits, SLURM_MEM_PER_NODE="320")
            kept = sum(path.stat().st_size for path in Path(store).rglob("*"))
        assert kept < 62e6 < 80e6 < sum((self.home / name).stat().st_size for name in self.names)

    def at(self, server):
        return [f"{server.url}/{name}" for name in self.names]
