"""Turns the samples of tests/bench/traffic_shapes.py into Markdown tables and JSON rows."""
import statistics
import typing

from . import Sample
from .report import table
from .shapes import CONSUMERS, SHAPES
from .stats import Ratio, number
from .systems import KAFKA, PENSTOCK, PREVIOUS

CPU = "cpu_us_per_record"
FIGURES = {CPU: "CPU µs per record", "wakeups_per_record": "Wake-ups per record", "system_calls_per_record": "System calls per record",
           "produce_requests_per_second": "Produce requests/s", "fetch_requests_per_second": "Fetch requests/s",
           "rss_mb": "Largest broker's RSS MB", "p99_ms": "End-to-end p99 ms"}
# A backlog is served in larger batches, which understates the cost of a record.
OVERLOADED_P99_MS = 1000
# While a hypervisor takes the cores away for other guests, a record can cost half as much again.
STOLEN_CORES_MAX = 0.04
SYSTEM_TITLES = {PENSTOCK: "Penstock", PREVIOUS: "The previous build", KAFKA: "Kafka"}


class Case(typing.NamedTuple):
    system: str
    reactors: int  # It is 0 for Kafka.
    consumer: str
    shape: str


Samples = dict[Case, list[Sample]]  # A case has one sample for each round.


def is_disturbed(sample: Sample) -> bool:
    return sample["stolen_cores"] > STOLEN_CORES_MAX


def medians(rounds: list[Sample]) -> Sample:
    return {key: statistics.median(sample[key] for sample in rounds) for key in rounds[0]}


def cpu_ratios(samples: Samples, case: Case) -> dict[str, float]:
    """Returns geometric means of the ratios within a round, by what the case is compared with."""
    first = next(iter(samples))
    bases = {"first_shape": case._replace(shape=first.shape)}
    if case.reactors != first.reactors:
        bases["first_reactors"] = case._replace(reactors=first.reactors)
    if case.system == PENSTOCK:
        bases |= {PREVIOUS: case._replace(system=PREVIOUS), KAFKA: case._replace(system=KAFKA, reactors=0)}
    return {name: Ratio(tuple(own[CPU] / other[CPU] for own, other in zip(samples[case], samples[base]))).mean
            for name, base in bases.items() if base in samples}


def json_rows(samples: Samples) -> list[dict[str, object]]:
    return [{**case._asdict(), "median": medians(rounds), "cpu_relative_to": cpu_ratios(samples, case), "rounds": rounds}
            for case, rounds in samples.items()]


def cells(samples: Samples, case: Case) -> dict[str, str]:
    bases = {"first_shape": "the first row", "first_reactors": f"{next(iter(samples)).reactors} reactors",
             PREVIOUS: "the previous build", KAFKA: "Kafka"}
    figures = medians(samples[case])
    is_cold = any(sample.get("is_warm") is False for sample in samples[case])
    is_overloaded = any(sample["p99_ms"] > OVERLOADED_P99_MS for sample in samples[case])
    notes = {" (overloaded)": is_overloaded, " (still warming up)": is_cold, " (disturbed)": any(map(is_disturbed, samples[case]))}
    note = next((text for text, applies in notes.items() if applies), "")
    return {"The same traffic on": SHAPES[case.shape].title + note,
            **{label: number(figures[key]) for key, label in FIGURES.items() if key in figures},
            **{f"CPU relative to {bases[name]}": f"{ratio:.2f}" for name, ratio in cpu_ratios(samples, case).items()}}


def markdown(samples: Samples) -> str:
    tables: dict[str, list[dict[str, str]]] = {}
    for case in samples:
        reactors = f"{case.reactors} reactors and " if case.reactors else ""
        tables.setdefault(f"{SYSTEM_TITLES[case.system]} with {reactors}{CONSUMERS[case.consumer].title}", []).append(cells(samples, case))
    return "\n\n".join(f"{title}:\n\n{table(list(rows[0]), ([row.get(label, '') for label in rows[0]] for row in rows))}"
                       for title, rows in tables.items())
