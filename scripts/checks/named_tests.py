#!/usr/bin/env python3
"""Each line of the tables in docs/internals/testing.md names tests that are there, or says what it waits for."""
import argparse
import pathlib
import re
import sys


def known_tests(source):
    """Every test by the name that the page gives it."""
    known = {f"checks.{path.stem}" for path in (source / "scripts/checks").glob("*.py")}
    for path in (source / "tests/unit").rglob("*_test.cc"):
        known.update(f"{suite}.{name}" for suite, name in re.findall(r"^TEST(?:_F|_P)?\((\w+),\s*(\w+)\)", path.read_text(), re.M))
    for folder in ("integration", "e2e"):
        for path in (source / "tests" / folder).rglob("*_test.py"):
            known.update(f"{path.stem}.{name}" for name in re.findall(r"^    def (test_\w+)\(", path.read_text(), re.M))
    return known


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--source", default=pathlib.Path(__file__).resolve().parents[2], type=pathlib.Path)
    source = parser.parse_args().source
    known = known_tests(source)
    wrong, rows, named = [], 0, 0
    for number, line in enumerate((source / "docs/internals/testing.md").read_text().splitlines(), 1):
        if not line.startswith("| ") or line.startswith("| expected "):
            continue
        rows += 1
        shown_by = line.rstrip("| ").rpartition(" | ")[2]
        tests = re.findall(r"`([^`]+)`", shown_by)
        named += len(tests)
        wrong += [f"{number}: there is no test {test}" for test in tests if test not in known]
        if not tests and not shown_by.startswith("waits for "):
            wrong.append(f"{number}: neither a test nor what it waits for")
    if wrong or not named:
        sys.exit("\n".join(f"docs/internals/testing.md:{one}" for one in wrong) or "docs/internals/testing.md names no test")
    print(f"{rows} conventions, {named} names of tests are right")


if __name__ == "__main__":
    main()
