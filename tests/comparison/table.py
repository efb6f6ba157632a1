"""Prints outcomes side by side."""
from outcome import Outcome

COLUMNS = {"Sent": "sent", "Lost": "lost", "Duplicated": "duplicated", "Reordered": "reordered", "Errors": "errors",
           "Longest wait, s": "longest_wait_seconds"}


def print_table(title: str, sides: dict[str, Outcome]) -> None:
    first = next(iter(sides.values()))
    lines = [title, f"{' / '.join(sides):18}" + "".join(f"{heading:>16}" for heading in COLUMNS)]
    for name, tally in first.producers.items():
        cells = (" / ".join(str(getattr(side.producers[name], field)) for side in sides.values()) for field in COLUMNS.values())
        lines.append(f"{name:18}{''.join(f'{cell:>16}' for cell in cells)}  {tally.first_error}".rstrip())
    print("\n".join([*lines, *first.demotions, ""]), flush=True)
