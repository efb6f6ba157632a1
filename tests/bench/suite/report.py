"""Formats the results as Markdown sections."""
import statistics
import textwrap
from collections.abc import Iterable, Sequence

from . import outage_rows, script_tables
from .memory import CONNECTIONS, PARTITIONS
from .results import Results, RowResult
from .rows import MEMORY, ROWS, Figure, Row
from .scripts import PAGE_SCRIPTS, SCRIPTS
from .stats import median_and_range, number
from .systems import FLOOR, KAFKA, KAFKA_DEFAULTS, KAFKA_LABELS, PENSTOCK, SYSTEMS

# Each of these scripts also runs as NAME-kafka, and one section shows both runs.
COMPARED = {"failover": script_tables.failover_cases, "gray-failures": script_tables.gray_cases, "outages": outage_rows.cases}


def table_row(cells: Sequence[str]) -> str:
    return f"| {' | '.join(cells)} |"


def table(header: Sequence[str], lines: Iterable[Sequence[str]]) -> str:
    return "\n".join([table_row(header), "|---" * len(header) + "|", *map(table_row, lines)])


def print_figures(figures: dict[str, float]) -> None:
    """Prints rows of a table with two columns at once, so that a later failure does not lose them. Counts stay exact."""
    for label, value in figures.items():
        print(table_row([label, f"{value:,}" if isinstance(value, int) else number(value)]), flush=True)


def measured_rows(results: Results) -> list[tuple[Row, RowResult]]:
    return [(row, results.rows[row.name]) for row in ROWS if row.name in results.rows]


def measured_systems(results: Results) -> list[str]:
    """Returns the systems that have a column. KAFKA stands for the better of Kafka's configurations."""
    measured = {KAFKA if system == KAFKA_DEFAULTS else system for result in results.rows.values() for system in result.samples}
    return [system for system in SYSTEMS if system in measured]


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
    kafka = result.better_kafka(figure) or KAFKA
    measured = [kafka if system == KAFKA else system for system in systems]
    cells = {system: median_cell(result, system, figure.key) for system in measured}
    if not result.is_settled(kafka):
        cells[kafka] += f" (not settled after {result.warmups[kafka].seconds / 60:.0f} min)"
    if FLOOR in cells and row.why_no_floor:
        cells[FLOOR] = "No floor"
    settings = [KAFKA_LABELS[kafka] if cells[kafka] else ""] if kafka in cells else []
    return [*cells.values(), *(ratio_cell(result, figure, other) for other in measured if other != PENSTOCK), *settings]


def load_section(results: Results) -> str:
    systems = measured_systems(results)
    header = ["Workload", "Figure", *(system.capitalize() for system in systems),
              *(f"Penstock ÷ {system.capitalize()}" for system in systems if system != PENSTOCK),
              *(["Kafka's settings"] if KAFKA in systems else [])]
    lines = [["" if index else f"{row.title} (`{row.name}`)", figure.label, *figure_cells(row, result, figure, systems)]
             for row, result in measured_rows(results) for index, figure in enumerate(row.figures)]
    return table(header, lines)


def no_floor_notes(rows: Iterable[Row]) -> str:
    names_by_reason: dict[str, list[str]] = {}
    for row in rows:
        if row.why_no_floor:
            names_by_reason.setdefault(row.why_no_floor, []).append(f"`{row.name}`")
    return "\n".join(f"- {' and '.join(names)} {'has' if len(names) == 1 else 'have'} no floor. {reason}"
                     for reason, names in names_by_reason.items())


def conditions_section(results: Results) -> str:
    """Shows what a reader needs to judge whether the runs were fair."""
    def largest(result: RowResult, key: str) -> str:
        return f"{max(statistics.median(result.values(system, key)) for system in result.samples):.2f}"

    def kafka_cells(row: Row, result: RowResult) -> list[str]:
        if not (kafka := result.better_kafka(row.figures[0])):
            return [""] * 3
        warmup = result.warmups[kafka]
        return [f"{warmup.seconds:.0f} s", f"{number(warmup.costs[0])} to {number(warmup.costs[-1])}",
                f"{statistics.median(result.values(kafka, 'compiler_share')):.0%}"]

    header = ["Row", "Kafka's warm-up", "Its CPU figure during the warm-up", "JIT share of its CPU afterwards", "Client, cores",
              "Idle systems, cores", "All other work, cores"]
    keys = ("client_cores", "idle_systems_cores", "other_cores")
    lines = [[f"`{row.name}`", *kafka_cells(row, result), *(largest(result, key) for key in keys)]
             for row, result in measured_rows(results)]
    notes = no_floor_notes(row for row, _ in measured_rows(results))
    return (f"Each row has {results.setup['pairs']} runs on each system, with windows of {results.setup['seconds']} s.\n\n"
            f"{table(header, lines)}\n\nThe columns about Kafka describe the configuration that took less CPU time.\n"
            "The last three columns give the median for the system where it was highest. "
            f"All other work includes the idle systems,\nkernel threads, and time that the hypervisor took.\n\n{notes}").strip()


def memory_section(results: Results) -> str:
    result = results.rows[MEMORY]
    labels = {"idle_mb": "An idle broker", **{f"connections_{count}_mb": f"Added by {count:,} idle connections" for count in CONNECTIONS},
              **{f"partitions_{count}_mb": f"Added by {count:,} partitions with records" for count in PARTITIONS}}

    def cell(values: Sequence[float]) -> str:
        return median_and_range(values) if values else ""

    return table(["Anonymous memory in MB", *(f"Kafka, {KAFKA_LABELS[system].lower()}" if system in KAFKA_LABELS else system.capitalize()
                                              for system in result.samples)],
                 [[label, *(cell(result.values(system, key)) for system in result.samples)] for key, label in labels.items()])


def table_lines(text: str) -> list[str]:
    return [line.strip() for line in text.splitlines() if line.startswith("|")]


def command_of(script: str) -> str:
    return f"`{SCRIPTS[script].split(' --directory')[0]}`"


def section_name(script: str) -> str:
    return script.removesuffix("-kafka")


def script_section(name: str, output: str) -> str:
    """Keeps only the table of a script that the page shows, because the manual describes its method."""
    if name == "planner" and (plans := script_tables.planner_rows(output)):
        output = table(script_tables.PLANNER_HEADER, plans)
    lines = table_lines(output) if name in PAGE_SCRIPTS else []
    text = ["```text", *(textwrap.fill(line, 120, subsequent_indent="  ") for line in output.strip().splitlines()), "```"]
    return f"From {command_of(name)}:\n\n" + "\n".join(lines or text)


def compared_section(name: str, outputs: dict[str, str]) -> str:
    """Returns one table for each fault, with a column for each system that was measured."""
    scripts = {system: script for system, script in (("Penstock", name), ("Kafka", f"{name}-kafka")) if script in outputs}
    runs = [COMPARED[name](outputs[script]) for script in scripts.values()]
    parts = ["From " + " and\n".join(map(command_of, scripts.values())) + ":"]
    for title in dict.fromkeys(title for run in runs for title in run):
        columns = [run.get(title, {}) for run in runs]
        labels = dict.fromkeys(label for column in columns for label in column)
        parts.append(table([title, *scripts], [[label, *(column.get(label, "") for column in columns)] for label in labels]))
    return "\n\n".join(parts)


def script_sections(results: Results) -> dict[str, str]:
    return {name: compared_section(name, results.scripts) if name in COMPARED else script_section(name, results.scripts[name])
            for name in map(section_name, results.scripts)}


def machine_section(results: Results) -> str:
    return f"Measured on {results.machine}."


def sections(results: Results) -> dict[str, str]:
    """Returns the text of each section that has results, by the name in its marker."""
    found = {"machine": machine_section(results)}
    if measured_rows(results):
        found |= {"load": load_section(results), "conditions": conditions_section(results)}
    if MEMORY in results.rows:
        found[MEMORY] = memory_section(results)
    return found
