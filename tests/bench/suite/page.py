"""Writes sections into a Markdown page, each between the lines `<!-- bench: NAME -->` and `<!-- /bench -->`."""
import dataclasses
import pathlib
import re
import shutil
from collections.abc import Iterable

from . import BenchError, report
from .plots import plots
from .results import Results
from .scripts import HEADLINE_SCRIPTS, PAGE_SCRIPTS
from .summary import summary_section

TIMELINE_FILE = "benchmark-timeline.svg"
LOAD_SECTIONS = ("machine", "load", "plots", "memory")
PAGE = "docs/benchmarks.md"
TOOL_SECTIONS = ("decoding", "encoding", "commands", "planner")
SCRIPT_SECTIONS = dict.fromkeys(map(report.section_name, PAGE_SCRIPTS))
SECTIONS_BY_PAGE = {PAGE: ("summary", *LOAD_SECTIONS, *(name for name in SCRIPT_SECTIONS if name not in TOOL_SECTIONS)),
                    "docs/internals/tool-benchmarks.md": TOOL_SECTIONS,
                    "docs/benchmark-methods.md": ("conditions",), "README.md": ("summary",)}
END = "<!-- /bench -->"
# A section that lacks its end marker must not reach into the next one.
SECTION = re.compile(rf"^<!-- bench: (\S+) -->\n(?:(?!<!-- bench: ).*\n)*?{END}$", re.MULTILINE)


def marked(name: str, content: str) -> str:
    return f"<!-- bench: {name} -->\n\n{content}\n\n{END}"


def check_markers(page: pathlib.Path, names: Iterable[str]) -> None:
    present = SECTION.findall(page.read_text())
    if missing := [name for name in names if name not in present]:
        raise BenchError(f"{page} lacks these sections: {', '.join(missing)}. Add the lines <!-- bench: NAME --> and {END} for each.")


def write(page: pathlib.Path, results: Results) -> dict[str, str]:
    """Replaces the page's sections that have results, writes the plots to `images` beside it, and returns the sections."""
    sections, drawn = report.sections(results) | report.script_sections(results), plots(results)
    (page.parent / "images").mkdir(exist_ok=True)
    for name, (_, svg) in drawn.items():
        (page.parent / "images" / name).write_text(svg)
    if drawn:
        sections["plots"] = "\n\n".join(f"![{title}](images/{name})" for name, (title, _) in drawn.items())
    write_sections(page, sections)
    return sections


def write_sections(page: pathlib.Path, sections: dict[str, str]) -> None:
    page.write_text(SECTION.sub(lambda old: marked(old[1], sections[old[1]]) if old[1] in sections else old[0], page.read_text()))


def check_manual(checkout: pathlib.Path) -> None:
    for name, sections in SECTIONS_BY_PAGE.items():
        check_markers(checkout / name, sections)


def write_headlines(checkout: pathlib.Path, results: Results, directory: pathlib.Path) -> None:
    """Replaces the headlines and their sections. Their results must be complete, and `directory` must have the timeline."""
    check_manual(checkout)
    results = dataclasses.replace(results, scripts={name: results.scripts[name] for name in HEADLINE_SCRIPTS})
    summary = summary_section(results)
    sections = write(checkout / PAGE, results) | {"summary": summary}
    shutil.copy(directory / TIMELINE_FILE, checkout / "docs/images" / TIMELINE_FILE)
    for name in SECTIONS_BY_PAGE:
        write_sections(checkout / name, sections)


def write_other_sections(checkout: pathlib.Path, results: Results) -> list[str]:
    """Replaces each other section whose scripts have all run, and returns their names. Each section names its own machine."""
    check_manual(checkout)
    skipped = {report.section_name(name) for name in PAGE_SCRIPTS if name in HEADLINE_SCRIPTS or name not in results.scripts}
    sections = {name: f"{text}\n\n{report.machine_section(results)}" for name, text in report.script_sections(results).items()
                if name in SCRIPT_SECTIONS and name not in skipped}
    for name in SECTIONS_BY_PAGE:
        write_sections(checkout / name, sections)
    return list(sections)


def write_report(path: pathlib.Path, results: Results) -> None:
    """Writes a page of its own that has every result."""
    names = (*LOAD_SECTIONS, "conditions", *report.script_sections(results))
    path.write_text("".join(f"## {name}\n\n{marked(name, 'Not measured.')}\n\n" for name in names))
    write(path, results)
