"""Turns the lines that tests/faults/outages.py prints, one for each case, into table rows."""
import re

CLIENTS = {"default": "Default producer", "idempotent": "Idempotent producer", "acks-1": "`acks=1` producer", "consumer": "Consumer"}
HEADER = ["Fault", *CLIENTS.values(), "Notes"]
CASE = re.compile(r"^([a-z-]+): (.+)$", re.MULTILINE)
WAIT = re.compile(r"(\S+) waited ([\d.]+ s)")
LOSS = re.compile(r"(\S+) lost (\d+) of (\d+)( in [\d.]+ s)?")
NOTES = {
    r"it is not true that all clients make progress": "A client did not recover",
    r"it is not true that (\S+) has its records once and in order": r"Partition `\1` has duplicated or reordered records",
    r"it is not true that (.+)": r"Failed check: \1",
}


def note(result: str) -> str:
    """Keeps a result that it does not recognize, so that the table hides no failure."""
    text = next((match.expand(wording) for pattern, wording in NOTES.items() if (match := re.fullmatch(pattern, result))), result)
    return text.replace("|", r"\|") + "."


def row(case: str, results: str) -> list[str]:
    cells: dict[str, list[str]] = {client: [] for client in CLIENTS}
    notes = []
    for result in results.split("; "):
        if (wait := WAIT.fullmatch(result)) and wait[1] in cells:
            cells[wait[1]].append(f"waited {wait[2]}")
        elif (loss := LOSS.fullmatch(result)) and loss[1] in cells:
            cells[loss[1]].append(f"**lost {int(loss[2]):,} of {int(loss[3]):,}**{loss[4] or ''}" if int(loss[2]) else "lost 0")
        else:
            notes.append(note(result))
    return [f"`{case}`", *(", ".join(parts) for parts in cells.values()), " ".join(notes)]


def rows(output: str) -> list[list[str]]:
    return [row(case, results) for case, results in CASE.findall(output)]
