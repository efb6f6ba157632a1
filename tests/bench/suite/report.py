"""Formats the results as Markdown sections."""
import statistics
from collections.abc import Iterable, Sequence

from .memory import CONNECTIONS, PARTITIONS
from .results import Results, RowResult
from .rows import MEMORY, ROWS, Figure, Row
from .scripts import SCRIPTS
from .stats import number, spread
from .systems import FLOOR, KAFKA, PENSTOCK, SYSTEMS


def table(header: Sequence[str], lines: Iterable[Sequence[str]]) -> str:
    return "\n".join([f"| {' | '.join(header)} |", "|---" * len(header) + "|", *(f"| {' | '.join(line)} |" for line in lines)])


def measured_rows(results: Results) -> list[tuple[Row, RowResult]]:
    return [(row, results.rows[row.name]) for row in ROWS if row.name in results.rows]


def measured_systems(results: Results) -> list[str]:
    return [system for system in SYSTEMS if any(system in result.samples for result in results.rows.values())]


def median_cell(result: RowResult, system: str, key: str) -> str:
    values = result.values(system, key)
    return number(statistics.median(values)) if values else ""


def ratio_cell(result: RowResult, figure: Figure, other: str) -> str:
    """Marks the ratio if the other system is ahead, unless that is the floor."""
    ratio = result.ratio(figure.key, PENSTOCK, other)
    if ratio is None:
        return ""
    if other == FLOOR or (ratio.mean >= 1 if figure.is_rate else ratio.mean <= 1):
        return str(ratio)
    low, high = ratio.interval
    return f"**{ratio}**" + (", within noise" if low < 1 < high else "")


def figure_cells(row: Row, result: RowResult, figure: Figure, systems: Sequence[str]) -> list[str]:
    cells = {system: median_cell(result, system, figure.key) for system in systems}
    if cells.get(KAFKA) and not result.is_kafka_settled:
        cells[KAFKA] += f" (not settled after {result.warmup_seconds / 60:.0f} min)"
    if FLOOR in cells and row.why_no_floor:
        cells[FLOOR] = "No floor"
    return [*cells.values(), *(ratio_cell(result, figure, other) for other in systems if other != PENSTOCK)]


def load_section(results: Results) -> str:
    systems = measured_systems(results)
    header = ["Row", "Figure", *(system.capitalize() for system in systems),
              *(f"÷ {system.capitalize()}" for system in systems if system != PENSTOCK)]
    lines = [["" if index else f"{row.title} (`{row.name}`)", figure.label, *figure_cells(row, result, figure, systems)]
             for row, result in measured_rows(results) for index, figure in enumerate(row.figures)]
    notes = [f"- `{row.name}` has no floor. {row.why_no_floor}" for row, _ in measured_rows(results)
             if row.why_no_floor and FLOOR in systems]
    method = (f"Measured on {results.machine}.\nEach row has {results.setup['pairs']} interleaved runs on each system, with windows of "
              f"{results.setup['seconds']} s. A figure is the median. A ratio is Penstock divided by\nthe other system: the geometric mean "
              "over the pairs, with the range in parentheses. A bold ratio means that the other broker is ahead,\n"
              'and "within noise" that the 95% confidence interval of that ratio contains 1.')
    return "\n\n".join(filter(None, [method, table(header, lines), "\n".join(notes)]))


def conditions_section(results: Results) -> str:
    """Shows what a reader needs to judge whether the runs were fair."""
    def largest(result: RowResult, key: str) -> str:
        return f"{max(statistics.median(result.values(system, key)) for system in result.samples):.2f}"

    def kafka_cells(result: RowResult) -> list[str]:
        if KAFKA not in result.samples:
            return [""] * 3
        costs = result.warmup_costs
        return [f"{result.warmup_seconds:.0f} s", f"{number(costs[0])} to {number(costs[-1])}",
                f"{statistics.median(result.values(KAFKA, 'compiler_share')):.0%}"]

    header = ["Row", "Kafka's warm-up", "Its CPU figure during the warm-up", "JIT share of its CPU afterwards", "Client, cores",
              "Idle systems, cores", "All other work, cores"]
    keys = ("client_cores", "idle_systems_cores", "other_cores")
    lines = [[f"`{row.name}`", *kafka_cells(result), *(largest(result, key) for key in keys)] for row, result in measured_rows(results)]
    return (f"{table(header, lines)}\n\nThe last three columns give the median for the system where it was highest. "
            "All other work includes the idle systems,\nkernel threads, and time that the hypervisor took.")


def memory_section(results: Results) -> str:
    result = results.rows[MEMORY]
    labels = {"idle_mb": "An idle broker", **{f"connections_{count}_mb": f"Added by {count:,} idle connections" for count in CONNECTIONS},
              **{f"partitions_{count}_mb": f"Added by {count:,} partitions with records" for count in PARTITIONS}}

    def cell(values: Sequence[float]) -> str:
        return spread(values) if values else ""

    return table(["Anonymous memory in MB", *(system.capitalize() for system in result.samples)],
                 [[label, *(cell(result.values(system, key)) for system in result.samples)] for key, label in labels.items()])


def script_sections(results: Results) -> dict[str, str]:
    return {name: f"Output of `{SCRIPTS[name]}`:\n\n```text\n{output.strip()}\n```" for name, output in results.scripts.items()}


def sections(results: Results) -> dict[str, str]:
    """Returns the text of each section that has results, by the name in its marker."""
    found = {"load": load_section(results), "conditions": conditions_section(results)} if measured_rows(results) else {}
    if MEMORY in results.rows:
        found[MEMORY] = memory_section(results)
    return found
