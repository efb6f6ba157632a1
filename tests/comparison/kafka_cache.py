"""Stores Kafka's outcomes in build/comparison, so that Kafka runs each schedule once."""
import dataclasses
import hashlib
import json
import os
from pathlib import Path

from libraries import BUILD
from outcome import Outcome, Tally
from penstock import KAFKA_LIBS
from schedule import Schedule

REVISION = 1  # Increase this when you change the clients, the load, the meaning of a step or the counting.


def path_of(schedule: Schedule) -> Path:
    version = next(KAFKA_LIBS.glob("kafka-clients-*.jar")).stem.removeprefix("kafka-clients-")
    digest = hashlib.sha256(repr((REVISION, schedule)).encode()).hexdigest()[:12]
    return BUILD / "comparison" / f"kafka-{version}-seed-{schedule.seed}-{digest}.json"


def load(schedule: Schedule) -> Outcome | None:
    if not (path := path_of(schedule)).exists():
        return None
    stored = json.loads(path.read_text())
    return Outcome({name: Tally(**fields) for name, fields in stored["producers"].items()}, stored["demotions"])


def store(schedule: Schedule, outcome: Outcome) -> None:
    path = path_of(schedule)
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_suffix(f".{os.getpid()}")
    partial.write_text(json.dumps({"schedule": repr(schedule), **dataclasses.asdict(outcome)}, indent=1))
    partial.replace(path)
