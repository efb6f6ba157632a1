"""The blocks of commands on the pages of docs/, each with where it is run. docs/internals/writing.md has the marks."""
import collections
import dataclasses
import re
import textwrap

PLACES = {"quickstart": "beside the quickstart", "secure": "beside the secure quickstart", "kubernetes": "on Kubernetes"}
BY_TEST, NOT_RUN = "run by", "not run"
SHELLS = {"sh", "bash", "shell", "console"}
MARK = re.compile(r"\s*<!-- (run|run by|not run|prints|prints soon):\s*(.*?)\s*-->\s*$")
COMMENT = re.compile(r"\s*<!--.*-->\s*$")
FENCE = re.compile(r"\s*```(\w*)")
# By these a block that names no language is known as commands, so that none goes untested by mistake.
COMMAND = re.compile(r"(\$ |\w+=\S+ +\S|(scripts|tests|build)/|kafka-[a-z-]+(\.sh)? |penstock(-[a-z]+)? |"
                     r"(kubectl|helm|kcat|curl|echo|cmake|ninja|podman|docker|promtool|python3|sim|source) )")


@dataclasses.dataclass
class Block:
    page: str  # From the checkout: docs/start.md.
    line: int
    text: str
    place: str = "quickstart"  # One of PLACES, BY_TEST or NOT_RUN.
    note: str = ""  # The test that runs it, or why none does.
    prints: tuple = ()  # Regular expressions that its output must match.
    is_repeated: bool = False  # Until it does.

    def __str__(self):
        return f"{self.page}:{self.line}"


def code_of(lines):
    """(index of the first line, language, text) of each block of code, fenced or indented."""
    at = 0
    while at < len(lines):
        first, fence = at, FENCE.match(lines[at])
        at += 1
        if fence:
            while at < len(lines) and not FENCE.match(lines[at]):
                at += 1
            yield first, fence[1], textwrap.dedent("\n".join(lines[first + 1:at]))
            at += 1
        elif lines[first].startswith("    ") and lines[first].strip() and not COMMENT.match(lines[first]) and (
                first == 0 or not lines[first - 1].strip() or COMMENT.match(lines[first - 1])):
            while at < len(lines) and lines[at].startswith("    "):
                at += 1
            yield first, "", textwrap.dedent("\n".join(lines[first:at]))


def marks_before(lines, at):
    """Indexes of the marks above a line."""
    found = []
    while at > 0 and (not lines[at - 1].strip() or MARK.match(lines[at - 1])):
        at -= 1
        if lines[at].strip():
            found.insert(0, at)
    return found


def apply_mark(block, kind, value, source):
    """What is wrong with it, or None."""
    if kind == "run":
        block.place = value
        return None if value in PLACES else f"unknown place '{value}' in a 'run' mark; use one of {', '.join(PLACES)}"
    if kind == BY_TEST:
        block.place, block.note = kind, value
        return None if (source / value).is_file() else f"test {value} does not exist"
    if kind == NOT_RUN:
        block.place, block.note = kind, value
        return None if value else "a 'not run' mark needs a reason"
    block.prints += (value,)
    block.is_repeated |= kind == "prints soon"
    try:
        re.compile(value)
    except re.error as error:
        return f"'{value}' is not a valid regular expression: {error}"
    return None


def of_page(source, path):
    """Its blocks, and what is wrong with their marks."""
    page, lines = path.relative_to(source).as_posix(), path.read_text().split("\n")
    found, problems, taken = [], [], set()
    for first, language, text in code_of(lines):
        taken.update(range(first, first + text.count("\n") + 2))
        if language not in SHELLS and (language or not COMMAND.match(text)):
            continue
        block = Block(page, first + 1, text)
        for at in marks_before(lines, first):
            taken.add(at)
            if problem := apply_mark(block, *MARK.match(lines[at]).groups(), source):
                problems.append(f"{page}:{at + 1}: {problem}")
        if block.prints and block.place not in PLACES:
            problems.append(f"{block}: a 'prints' mark has no effect on a block that is not run")
        found.append(block)
    problems += [f"{page}:{at + 1}: no command block follows this mark" for at, line in enumerate(lines)
                 if MARK.match(line) and at not in taken]
    return found, problems


def of_all_pages(source):
    found, problems = [], []
    for path in sorted((source / "docs").rglob("*.md")):
        of_one, wrong = of_page(source, path)
        found += of_one
        problems += wrong
    return found, problems


def summary(blocks):
    count = collections.Counter(block.place for block in blocks)
    parts = [f"{count[place]} run {words}" for place, words in PLACES.items()]
    lines = [f"{len(blocks)} command blocks: {', '.join(parts)}, {count[BY_TEST]} covered by other tests, "
             f"{count[NOT_RUN]} not run"]
    return "\n".join(lines + [f"  {block}: {block.note}" for block in blocks if block.place == NOT_RUN])
