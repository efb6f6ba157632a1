"""Selects the headline figures, each with the better of Kafka's results."""
import dataclasses
import re

from . import BenchError
from .report import table, table_lines
from .results import Results
from .rows import MEMORY, ROW_BY_NAME
from .script_tables import cells_of
from .stats import median_and_range
from .systems import KAFKA, KAFKA_DEFAULTS, KAFKA_LABELS, PENSTOCK

# Less is better for each of them.
HEADLINES = {
    "idle": "A producer's p99 on an otherwise idle cluster, in ms",
    "replicas": "The same while another topic goes from one replica to three",
    "failover": "A producer's pause after `kill -9` of the leader, in s, without a warm-up",
    "small": "CPU µs per small request, on one broker",
    "small-3": "The same with three replicas",
    "large-3": "CPU s per GB in 1 MB batches, with three replicas",
    MEMORY: "Memory of an idle broker in MB, where Kafka has a 1 GB heap",
    "first-record": "Seconds from the start to the first consumed record",
}
# run.py measures the others on both configurations of Kafka, and kafka_defaults.py repeats these.
SCRIPT_HEADLINES = [name for name in HEADLINES if name != MEMORY and name not in ROW_BY_NAME]
HEADER = ["Measure", "Penstock's median", "Its range", "Kafka's median", "Its range", "Kafka's settings"]
CELL = re.compile(r"([\d.,]+) \((.+?)\)(.*)")


@dataclasses.dataclass(frozen=True)
class Headline:
    median: str
    extremes: str
    warning: str = ""

    @classmethod
    def parse(cls, cell: str) -> "Headline":
        if not (match := CELL.fullmatch(cell)):
            raise BenchError(f'The summary needs a median with its range, but found "{cell}".')
        return cls(match[1], match[2].replace("-", " to "), match[3])

    @property
    def value(self) -> float:
        return float(self.median.replace(",", ""))

    def cells(self) -> list[str]:
        return [self.median + self.warning, self.extremes]


def script_line(results: Results, script: str, text: str) -> list[str]:
    lines = [line for line in table_lines(results.scripts[script]) if text in line]
    if len(lines) != 1:
        raise BenchError(f"The summary needs one line with {text} in the output of {script}, but it has {len(lines)}.")
    return cells_of(lines[0])


def from_script(results: Results, name: str) -> list[Headline]:
    """Returns the figures of Penstock and of the tuned Kafka."""
    if name == "failover":
        lines = [script_line(results, script, "| leader |") for script in ("failover", "failover-kafka")]
        return [Headline(line[2], f"up to {line[4]}") for line in lines]
    if name == "first-record":
        return [Headline.parse(cell) for cell in script_line(results, name, "consumed")[1:3]]
    return [Headline.parse(script_line(results, "bulk-work", f"`{name}`")[column]) for column in (2, 5)]


def measured(results: Results, name: str) -> list[Headline]:
    """Returns the figures of Penstock, of the tuned Kafka, and of Kafka with its defaults."""
    if name in SCRIPT_HEADLINES:
        return [*from_script(results, name), Headline.parse(script_line(results, "kafka-defaults", f"`{name}`")[1])]
    result, key = results.rows[name], "idle_mb" if name == MEMORY else ROW_BY_NAME[name].figures[0].key
    return [Headline.parse(median_and_range(result.values(system, key)) + ("" if result.is_settled(system) else " (not settled)"))
            for system in (PENSTOCK, KAFKA, KAFKA_DEFAULTS)]


def summary_section(results: Results) -> str:
    lines = []
    for name, label in HEADLINES.items():
        ours, tuned, defaults = measured(results, name)
        kafka = [*defaults.cells(), KAFKA_LABELS[KAFKA_DEFAULTS]] if defaults.value < tuned.value else [*tuned.cells(), KAFKA_LABELS[KAFKA]]
        lines.append([label, *ours.cells(), *kafka])
    return f"{table(HEADER, lines)}\n\nKafka ran both tuned and with its defaults, and each row shows its better result."
