"""Selects the headline figures from the tables of the benchmark page."""
import re

from . import BenchError
from .report import table, table_lines

RANGE = re.compile(r" \([\d.,-]+\)")
Cell = tuple[str, str, int]  # It has a section, a text that only one line of its table has, and a column.
HEADLINES: dict[str, tuple[Cell, Cell]] = {
    "A producer's p99 on an otherwise idle cluster, in ms": (("bulk-work", "`idle`", 2), ("bulk-work", "`idle`", 5)),
    "The same while another topic goes from one replica to three": (("bulk-work", "`replicas`", 2), ("bulk-work", "`replicas`", 5)),
    "A producer's pause after `kill -9` of the leader, in s, without a warm-up":
        (("failover", "| leader |", 2), ("failover-kafka", "| leader |", 2)),
    "CPU µs per small request, on one broker": (("load", "`small`", 2), ("load", "`small`", 3)),
    "The same with three replicas": (("load", "`small-3`", 2), ("load", "`small-3`", 3)),
    "CPU s per GB in 1 MB batches, with three replicas": (("load", "`large-3`", 2), ("load", "`large-3`", 3)),
    "Memory of an idle broker in MB, where Kafka has a 1 GB heap": (("memory", "idle broker", 1), ("memory", "idle broker", 2)),
    "Seconds from the start to the first consumed record": (("first-record", "consumed", 1), ("first-record", "consumed", 2)),
}


def median(sections: dict[str, str], cell: Cell) -> str:
    name, text, column = cell
    lines = [line for line in table_lines(sections[name]) if text in line]
    if len(lines) != 1:
        raise BenchError(f"The summary needs one line with {text} in the section {name}, but it has {len(lines)}.")
    return RANGE.sub("", lines[0].split("|")[column + 1]).strip()


def summary_table(sections: dict[str, str]) -> str:
    return table(["Measure", "Penstock", "Kafka"],
                 [[label, *(median(sections, cell) for cell in cells)] for label, cells in HEADLINES.items()])
