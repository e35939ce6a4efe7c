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
CHOICES = {"kinds": KINDS, "phases": PHASES, "faults": FAULTS}


class Round(NamedTuple):
    number: int
    kind: str
    phase: str
    fault: str


def deal(options: argparse.Namespace) -> list[Round]:
    """Deals the choices like cards, so that a short run has many different ones."""

    def shuffled(cards: list[str]) -> list[str]:
        dice = random.Random(f"{options.seed} {cards[0]}")
        return [card for _ in range(options.rounds) for card in dice.sample(cards, len(cards))]

    kinds = shuffled(options.kinds or KINDS + PARTITIONED)
    phases = shuffled(options.phases or PHASES)
    faults = shuffled(options.faults or FAULTS)
    rounds = [Round(index + 1, kinds[index], phases[index], faults[index]) for index in range(options.rounds)]
    return rounds[options.first_round - 1 :]
