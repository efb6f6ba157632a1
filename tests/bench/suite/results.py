"""Saves the results after each row, so that an interrupted run can resume."""
import dataclasses
import json
import pathlib
import statistics
from collections.abc import Collection

from . import BenchError, Sample
from .rows import Figure
from .stats import Ratio
from .systems import KAFKA_JVMS


@dataclasses.dataclass
class Warmup:
    seconds: float = 0
    costs: list[float] = dataclasses.field(default_factory=list)
    is_settled: bool = False


@dataclasses.dataclass
class RowResult:
    samples: dict[str, list[Sample]]  # Each system has one sample for each pair.
    warmups: dict[str, Warmup] = dataclasses.field(default_factory=dict)  # Only Kafka is warmed up.

    def better_kafka(self, figure: Figure) -> str | None:
        """Returns the configuration of Kafka that has the better median, if any was measured."""
        medians = {system: statistics.median(values) for system in KAFKA_JVMS if (values := self.values(system, figure.key))}
        return (max if figure.is_rate else min)(medians, key=medians.__getitem__, default=None)

    def is_settled(self, system: str) -> bool:
        return system not in self.warmups or self.warmups[system].is_settled

    def values(self, system: str, key: str) -> list[float]:
        return [sample[key] for sample in self.samples.get(system, []) if key in sample]

    def ratio(self, key: str, numerator: str, denominator: str) -> Ratio | None:
        above, below = self.values(numerator, key), self.values(denominator, key)
        return Ratio.of(above, below) if above and below else None


@dataclasses.dataclass
class Results:
    setup: dict[str, str]  # It holds the settings, the machine and the programs' checksums, which a resumed run must share.
    machine: str
    rows: dict[str, RowResult] = dataclasses.field(default_factory=dict)
    scripts: dict[str, str] = dataclasses.field(default_factory=dict)

    def only(self, systems: Collection[str]) -> "Results":
        """Returns a copy without the samples of other systems."""
        rows = {name: dataclasses.replace(row, samples={system: found for system, found in row.samples.items() if system in systems})
                for name, row in self.rows.items()}
        return dataclasses.replace(self, rows=rows)

    def save(self, path: pathlib.Path) -> None:
        path.with_suffix(".new").write_text(json.dumps(dataclasses.asdict(self), indent=1))
        path.with_suffix(".new").replace(path)

    def resume(self, path: pathlib.Path) -> None:
        if not path.exists():
            return
        saved = json.loads(path.read_text())
        if changed := [key for key, value in self.setup.items() if saved["setup"].get(key, value) != value]:
            raise BenchError(f"The results in {path} were measured with different values of: {', '.join(changed)}. "
                             "Delete that file, or choose another --directory.")
        self.setup = saved["setup"] | self.setup
        self.machine = saved["machine"]
        self.rows = {name: RowResult(row["samples"], {system: Warmup(**warmup) for system, warmup in row["warmups"].items()})
                     for name, row in saved["rows"].items()}
        self.scripts = saved["scripts"]
