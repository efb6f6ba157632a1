#!/usr/bin/env python3
"""Runs the schedules and the cases of run.py as tests."""
import os
import sys
import unittest
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("support", "faults")]
from cases import CASES, run_case
from comparison import run_kafka, run_penstock
from isolation import has_network_namespaces
from schedule import generate
from testbed import prepare

# This schedule has three nodes and every kind of step but a restart. Its pause is short enough to stay under 2 s on a busy machine.
CI_SEED = 13
CI_CASES = ("vanished-voter", "reassignment-with-broker-down", "paused-leader", "removed-follower", "repeated-handovers",
            "stops-one-by-one")

extended = unittest.skipUnless(os.environ.get("PENSTOCK_TEST_ALL") == "1", "runs with PENSTOCK_TEST_ALL=1")


@unittest.skipUnless(os.geteuid() == 0 and has_network_namespaces(), "cutting the network needs root and network namespaces")
class ComparisonTest(unittest.TestCase):
    def setUp(self) -> None:
        prepare()

    def check(self, problems: list[str]) -> None:
        if problems:
            self.fail("\n".join(problems))


class OneSchedule(ComparisonTest):
    def test_guarantees_hold(self) -> None:
        schedules = [generate(CI_SEED)]
        self.check(run_kafka(schedules) + run_penstock(schedules, is_timed=False))


class ThirtySchedules(ComparisonTest):
    @extended
    def test_penstock_is_no_worse_than_kafka(self) -> None:
        schedules = [generate(seed) for seed in range(1, 31)]
        self.check(run_kafka(schedules) + run_penstock(schedules, is_timed=not os.environ.get("PENSTOCK_SANITIZE")))


class Cases(ComparisonTest):
    def test_cheap_cases(self) -> None:
        self.check([problem for name in CI_CASES for problem in run_case(name)])

    @extended
    def test_expensive_cases(self) -> None:
        self.check([problem for name in CASES if name not in CI_CASES for problem in run_case(name)])


if __name__ == "__main__":
    unittest.main()
