"""Chooses the job, the phase and the fault of each round."""

from __future__ import annotations

import argparse
import random
from typing import NamedTuple

KINDS = ["mosaic", "large", "series", "sheets", "table", "model", "function", "many"]
# Jobs of these kinds have enough pixels to be assembled as partitions.
PARTITIONED = ["large", "series"]
PHASES = ["planning", "rendering", "assembly", "replication", "complete"]
FAULTS = ["kill", "kill-two", "freeze", "restart", "restart-empty", "drain", "split", "full-disk", "clock"]
NETWORK_FAULTS = ["firewall", "cut", "large-packets", "slow-link", "new-address"]
# The order of these two lists, and that of the phases, must match the enumerations in shim.c.
DISK_FAULTS = ["failing", "read-only", "hung", "missing"]
FOLDERS = ["cache", "mosaics", "journal", "disk"]
ALL_FAULTS = [*FAULTS, *NETWORK_FAULTS, *DISK_FAULTS, "holders-away"]
CHOICES = {"kinds": KINDS, "phases": PHASES, "faults": ALL_FAULTS, "folders": FOLDERS}


class Round(NamedTuple):
    number: int
    kind: str
    phase: str
    fault: str
    # Only disk faults use the folder.
    folder: str


def deal(options: argparse.Namespace) -> list[Round]:
    """Deals the choices like cards, so that a short run has many different ones."""

    def shuffled(cards: list[str]) -> list[str]:
        dice = random.Random(f"{options.seed} {cards[0]}")
        return [card for _ in range(options.rounds) for card in dice.sample(cards, len(cards))]

    kinds = shuffled(options.kinds or KINDS + PARTITIONED)
    phases = shuffled(options.phases or PHASES)
    faults = shuffled(options.faults or ALL_FAULTS + DISK_FAULTS)
    folders = iter(shuffled(options.folders or FOLDERS))
    rounds = []
    for number, kind, phase, fault in zip(range(1, options.rounds + 1), kinds, phases, faults):
        folder = next(folders) if fault in DISK_FAULTS else ""
        if (fault, folder) == ("missing", "journal"):
            # A journal does not vanish under a running node, which keeps it open.
            folder = "mosaics"
        if (kind, phase) == ("function", "planning"):
            # Pausing the planning would also pause the sample on which submit tries the function.
            phase = "rendering"
        rounds.append(Round(number, kind, "complete" if fault == "holders-away" else phase, fault, folder))
    return rounds[options.first_round - 1 :]
