#!/usr/bin/env python3
"""Checks that the comparison counts and reports each kind of problem."""
import sys
import unittest
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("support", "faults")]
import verdict
from client_process import Record
from outcome import Outcome, Tally, tally


def outcome_of(name: str, **fields: float) -> Outcome:
    return Outcome({name: Tally(name.split("/")[1], **fields)}, [])


class TallyTest(unittest.TestCase):
    def test_only_acknowledged_records_can_be_lost(self) -> None:
        records = [Record("a", 0, 0, "ok"), Record("b", 0, 0, "ok"), Record("c", 0, 0, "timeout", 3)]
        self.assertEqual(tally("1", records, ["a", "other"]),
                         Tally("1", sent=3, lost=1, errors=1, longest_wait_seconds=3, first_error="timeout"))

    def test_order_counts_for_first_copies_within_a_partition(self) -> None:
        records = [Record("a", 0, 0, "ok"), Record("b", 0, 0, "ok"), Record("c", 1, 0, "ok")]
        self.assertEqual(tally("1", records, list("caba")), Tally("1", sent=3, duplicated=1))
        self.assertEqual(tally("1", records, list("bac")), Tally("1", sent=3, reordered=1))


class VerdictTest(unittest.TestCase):
    def test_guarantees(self) -> None:
        for name, count, is_broken in (("sarama/1", "lost", True), ("sarama/all", "lost", True), ("sarama/0", "lost", False),
                                       ("java/all", "duplicated", True), ("java/all", "reordered", True), ("java/1", "reordered", False)):
            self.assertEqual(any(verdict.broken_guarantees(outcome_of(name, **{count: 1}))), is_broken, (name, count))

    def test_an_expired_session_excuses_only_acks_1(self) -> None:
        self.assertFalse(any(verdict.broken_guarantees(outcome_of("sarama/1", lost=1), may_session_expire=True)))
        self.assertTrue(any(verdict.broken_guarantees(outcome_of("sarama/all", lost=1), may_session_expire=True)))

    def test_a_demotion_for_an_unknown_cause_is_false(self) -> None:
        lines = ["Demoting broker 1 because its disk does not respond", "Demoting broker 1 because of something new"]
        self.assertEqual(list(verdict.false_demotions(Outcome({}, lines))), lines[1:])

    def test_errors_that_kafka_does_not_cause(self) -> None:
        failed = outcome_of("java/1", errors=1)
        self.assertTrue(any(verdict.new_errors(failed, outcome_of("java/1"))))
        self.assertFalse(any(verdict.new_errors(failed, failed)))

    def test_margins(self) -> None:
        kafka = outcome_of("java/1", duplicated=2, longest_wait_seconds=1)
        for value, is_worse in ((7, False), (8, True)):
            penstock = outcome_of("java/1", duplicated=value, longest_wait_seconds=value)
            self.assertEqual(any(verdict.longer_waits(penstock, kafka)), is_worse)
            self.assertEqual(any(verdict.higher_counts([(penstock, kafka)], margin_records=3)), is_worse)


if __name__ == "__main__":
    unittest.main()
