"""Formats the results of a run, and the list of faults in docs/internals/faults.md, as Markdown tables."""
import dataclasses
from collections.abc import Iterable

from catalogue import CATALOGUE
from world import ROOT

PAGE = ROOT / "docs/internals/faults.md"
BEGIN, END = "<!-- faults -->", "<!-- end of faults -->"


@dataclasses.dataclass
class Run:
    fault: str
    episodes: int
    acked: int
    lost: int
    doubled: int
    failed: int
    recovered_max: float
    pause_median: float
    pause_max: float

    @property
    def is_good(self) -> bool:
        return self.lost == self.doubled == self.failed == 0


def results_table(runs: Iterable[Run]) -> str:
    lines = [f"| {run.fault} | {run.episodes} | {run.acked:,} | {run.lost} | {run.doubled} | {run.failed} | {run.recovered_max:.1f} s "
             f"| {run.pause_median:.1f} s, {run.pause_max:.1f} s |" for run in runs]
    return "\n".join(["| Fault | Episodes | Acknowledged | Lost | Duplicated | Failed | Recovery, max | Pause: median, max |",
                      "|---" * 8 + "|", *lines])


def write_page() -> None:
    """Replaces the page's list of faults with the catalogue."""
    names = sorted(CATALOGUE, key=lambda name: (int("".join(filter(str.isdigit, name))), name))
    table = ["| Fault | Description |", "|---|---|", *(f"| {name} | {CATALOGUE[name].what} |" for name in names)]
    before, rest = PAGE.read_text().split(BEGIN)
    PAGE.write_text(before + "\n".join([BEGIN, "", *table, "", END]) + rest.split(END)[1])
