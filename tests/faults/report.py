"""docs/faults.tsv holds the latest run of each fault. The table in docs/internals/faults.md is generated from it."""
import dataclasses
import subprocess

from catalogue import CATALOGUE
from world import ROOT

TSV = ROOT / "docs" / "faults.tsv"
PAGE = ROOT / "docs/internals/faults.md"
# For each option of a run: the suffix of the fault's name, and its description in the table.
BESIDES = {"compacted": ("+cleaner", "with compaction"),
           "transactions": ("+copies", "with transactions")}
BEGIN, END = "<!-- runs -->", "<!-- end of runs -->"


@dataclasses.dataclass
class Run:
    fault: str
    episodes: int
    seed: int
    writers: str
    acked: int
    lost: int
    doubled: int
    failed: int
    recovered_max: float
    pause_median: float
    pause_max: float

    @property
    def is_good(self):
        return self.lost == self.doubled == self.failed == 0


COLUMNS = ["commit", *(field.name for field in dataclasses.fields(Run))]


def git(*arguments):
    return subprocess.run(["git", *arguments], cwd=ROOT, check=True, capture_output=True, text=True).stdout.strip()


def commit():
    """What is checked out; with a + when more has changed than what is written here."""
    changed = git("status", "--porcelain", "--untracked-files=no", "--", ".", ":!docs")
    return git("rev-parse", "--short", "HEAD") + ("+" if changed else "")


def suffix(needs, own):
    """What the run had besides what the fault has by itself."""
    return "".join(text for name, (text, _) in BESIDES.items() if getattr(needs, name) and not getattr(own, name))


def read_results():
    """Returns the recorded row of each fault, by the fault's name."""
    lines = TSV.read_text().splitlines()[1:] if TSV.exists() else []
    rows = (dict(zip(COLUMNS, line.split("\t"))) for line in lines)
    return {row["fault"]: row for row in rows}


def record(run):
    """Replaces the recorded result of this run's fault."""
    values = [f"{value:.1f}" if isinstance(value, float) else str(value) for value in dataclasses.astuple(run)]
    write_results({**read_results(), run.fault: dict(zip(COLUMNS, [commit(), *values]))})


def write_results(rows):
    lines = [COLUMNS, *(rows[name].values() for name in sorted(rows, key=order))]
    TSV.write_text("".join("\t".join(line) + "\n" for line in lines))
    table = ["| Fault | Description | Episodes | Acknowledged | Lost | Duplicated | Failed | Recovery, max "
             "| Pause: median, max |", "|---|---|---|---|---|---|---|---|---|"]
    for name in sorted(CATALOGUE, key=order):
        what = CATALOGUE[name].what
        same = "The same" if name in rows else what
        for row, text in ((name, what), *((name + end, f"{same}, {option}") for end, option in BESIDES.values())):
            if row in rows:
                table.append(f"| {row} | {text} | {cells_of(rows[row])} |")
    before, rest = PAGE.read_text().split(BEGIN)
    PAGE.write_text(before + "\n".join([BEGIN, "", *table, "", END]) + rest.split(END)[1])


def order(name):
    return int("".join(c for c in name if c.isdigit())), name


def cells_of(row):
    return (f"{row['episodes']} | {int(row['acked']):,} | {row['lost']} | {row['doubled']} | {row['failed']} "
            f"| {row['recovered_max']} s | {row['pause_median']} s, {row['pause_max']} s")
