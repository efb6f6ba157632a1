#!/usr/bin/env python3
"""Runs one test program and makes sure that none of its skipped tests counts as passed.

    run_test.py FILE.py [ARG...]       a Python script; unittest's skips are recorded
    run_test.py PROGRAM [ARG...]       any other program; GoogleTest's skipped and disabled tests are recorded
    run_test.py --skip TEST REASON     records that a test cannot run

Each skip is printed, and appended to $PENSTOCK_SKIP_LOG for the summary of scripts/test. A program that failed keeps its exit
status. Otherwise the status is 77 (ctest's "Skipped") if it skipped a test, or 1 if CI=true and the skip is not expected.

Extended tests run only with PENSTOCK_TEST_ALL=1. They are those of tests/extended.txt, and those whose skip reason names
PENSTOCK_TEST_ALL or --all. Without that variable they are reported, but the program's other tests still count as passed.

With PENSTOCK_STAGE_DIRECTORY, a program that has passed on the same inputs does not run again. See stage_record.py.
"""
import json
import os
import pathlib
import runpy
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

from stage_record import StageRecord

TESTS = pathlib.Path(__file__).resolve().parents[1]
SKIPPED = 77
NO_TESTS_RAN = 5
RUNS_ALL = os.environ.get("PENSTOCK_TEST_ALL") == "1"
# Parts of the reasons for which CI may skip a test. Installing something cannot remove any of these.
EXPECTED_REASONS = (
    "a sanitizer's runtime wants to be loaded before everything else",
    "cutting the network needs root",
    "acting as another user needs root",
    "this kernel takes no such wishes",  # Linux before 6.12 has no per-thread time slices.
    "SO_BUF_LOCK needs Linux 5.14",
    "this kubelet measures no disks",
    "PENSTOCK_KARAPACE is not set",
    "the vptr check of UBSan needs a free file descriptor",
)


def extended_tests():
    """The (file, Class.test) pairs of tests/extended.txt."""
    lines = (line.partition("#")[0].split() for line in (TESTS / "extended.txt").read_text().splitlines())
    return {tuple(words) for words in lines if words}


class Outcome:
    def __init__(self):
        self.skips = {}  # Reasons by test.
        self.tests_run = None  # Those that were not skipped; None if the program uses no test framework.

    def count(self, tests_run):
        self.tests_run = (self.tests_run or 0) + tests_run


def run_python(script, arguments, outcome):
    script = pathlib.Path(script).resolve()
    file = os.path.relpath(script, TESTS)
    extended = set() if RUNS_ALL else extended_tests()
    get_names, run_suite = unittest.TestLoader.getTestCaseNames, unittest.TextTestRunner.run

    def names_without_extended(loader, case):
        names = get_names(loader, case)
        left_out = [name for name in names if (file, f"{case.__name__}.{name}") in extended]
        outcome.skips.update((f"{file} {case.__name__}.{name}", "runs with scripts/test --all") for name in left_out)
        return [name for name in names if name not in left_out]

    def run_and_record(runner, suite):
        result = run_suite(runner, suite)
        outcome.skips.update((f"{file} {test.id().replace('__main__.', '')}", reason) for test, reason in result.skipped)
        whole_tests = {test.id() for test, _ in result.skipped if isinstance(test, unittest.TestCase) and not hasattr(test, "test_case")}
        outcome.count(result.testsRun - len(whole_tests))
        return result

    unittest.TestLoader.getTestCaseNames, unittest.TextTestRunner.run = names_without_extended, run_and_record
    sys.argv, sys.path[0] = [str(script), *arguments], str(script.parent)
    try:
        runpy.run_path(str(script), run_name="__main__")
    except SystemExit as stop:
        # Since Python 3.12, unittest exits with this status if it ran no test. verdict() decides whether that is a failure.
        return 0 if stop.code == NO_TESTS_RAN and outcome.tests_run == 0 else stop.code or 0
    return 0


def run_program(command, outcome):
    with tempfile.TemporaryDirectory(prefix="penstock-gtest-") as directory:
        report = pathlib.Path(directory) / "report.xml"
        status = subprocess.run(command, env={**os.environ, "GTEST_OUTPUT": f"xml:{report}"}).returncode
        if status == 0 and report.exists():
            outcome.count(0)
            for case in ElementTree.parse(report).iter("testcase"):
                name = f"{pathlib.Path(command[0]).name} {case.get('classname')}.{case.get('name')}"
                if case.get("result") == "completed":
                    outcome.count(1)
                elif (skipped := case.find("skipped")) is not None:
                    outcome.skips[name] = " ".join(skipped.get("message", "").split())
                else:
                    outcome.skips[name] = "the test is disabled"
    return f"{command[0]} was killed by signal {-status}" if status < 0 else status


def kind_of(reason):
    if not RUNS_ALL and ("PENSTOCK_TEST_ALL" in reason or "--all" in reason):
        return "extended"
    return "expected" if any(part in reason for part in EXPECTED_REASONS) else "unexpected"


def report_skips(outcome):
    for test, reason in outcome.skips.items():
        print(f"SKIPPED ({kind_of(reason)}) {test}: {reason}", flush=True)
        if log := os.environ.get("PENSTOCK_SKIP_LOG"):
            with open(log, "a") as stream:
                stream.write(json.dumps({"kind": kind_of(reason), "test": test, "reason": reason}) + "\n")


def verdict(outcome):
    """The argument of sys.exit() for a program that did not fail."""
    kinds = {kind_of(reason) for reason in outcome.skips.values()}
    if "unexpected" in kinds and os.environ.get("CI") == "true":
        return "An unexpected skip fails in CI. Install what the test needs in scripts/install-deps or scripts/install-tools."
    if outcome.tests_run == 0 and not kinds:
        return "The program ran no test."
    return SKIPPED if outcome.tests_run == 0 or kinds - {"extended"} else 0


def run(program, *arguments):
    outcome = Outcome()
    if program == "--skip":
        test, reason = arguments
        outcome.skips[test], status = reason, 0
        outcome.count(0)
    elif program.endswith(".py"):
        status = run_python(program, arguments, outcome)
    else:
        status = run_program([program, *arguments], outcome)
    if status == SKIPPED:
        outcome.skips[program], status = f"exited with {SKIPPED}; its output has the reason", 0
    report_skips(outcome)
    return status or verdict(outcome)


def main():
    command = sys.argv[1:]
    if not command:
        return __doc__
    # The variable is removed, so that a test that runs this script records nothing.
    if not (stage := os.environ.pop("PENSTOCK_STAGE_DIRECTORY", None)):
        return run(*command)
    record = StageRecord(stage, command)
    record.note("started")
    if record.has_passed():
        print("This test passed in an earlier run on the same programs.")
        record.note("earlier")
        return 0
    status = run(*command)
    record.note({0: "passed", SKIPPED: "skipped"}.get(status, "failed"))
    return status


if __name__ == "__main__":
    sys.exit(main())
