#!/usr/bin/env python3
"""Checks the tables of the benchmark scripts, without starting any process."""
import argparse
import contextlib
import io
import pathlib
import sys
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
import groups
import many_connectors
import many_topics
from suite import outage_rows, report
from suite.rows import ROWS


class TablesTest(unittest.TestCase):
    def test_an_outage_has_a_cell_for_each_client(self):
        output = "cut: default waited 2.4 s; consumer waited 2.6 s; default lost 0 of 1251; acks-1 lost 37 of 1248 in 1.2 s\n"
        for name in ("outages", "outages-kafka"):
            self.assertEqual(report.table_lines(report.script_section(name, output))[2:],
                             ["| `cut` | waited 2.4 s, lost 0 |  | **lost 37 of 1,248** in 1.2 s | waited 2.6 s |  |"])

    def test_an_outage_keeps_failed_checks_and_unknown_results(self):
        results = "it is not true that all clients make progress; it is not true that a|b; other lost 1 of 2"
        self.assertEqual(outage_rows.row("cut", results)[-1], r"A client did not recover. Failed check: a\|b. other lost 1 of 2.")

    def test_group_figures_are_rounded(self):
        self.assertEqual(groups.figure_row("Rate", [1701316.096], [415751.011], True), "| Rate | 1,701,316 | 415,751 | 4.09 (4.09-4.09) |")
        self.assertIn("| 2.03 | 2.06 (not settled) |", groups.figure_row("Time", [2.031], [2.057], False))

    def test_each_reason_for_a_missing_floor_appears_once(self):
        notes = report.no_floor_notes(ROWS)
        for row in filter(lambda row: row.why_no_floor, ROWS):
            self.assertEqual((notes.count(row.why_no_floor), notes.count(f"`{row.name}`")), (1, 1))


class OperatorTablesTest(unittest.TestCase):
    def printed_by(self, script, measure, **results):
        """Replaces the named functions of the script with their results, and checks that it prints only a table."""
        results |= {"wait_until": None, "is_ready": True, "writes_of": 1200, "peak_mib": 46.123}
        with (mock.patch.multiple(script, **{name: mock.Mock(return_value=value) for name, value in results.items()}),
              mock.patch("time.sleep"), contextlib.redirect_stdout(io.StringIO()) as output):
            measure()
        lines = output.getvalue().splitlines()
        self.assertEqual(lines[1], "|---|---|")
        self.assertEqual({line.count("|") for line in lines}, {3})
        return lines

    def test_topics(self):
        options = argparse.Namespace(topics=8, settled=30, silent=1, replicas=1)
        home = mock.MagicMock()
        (home / "kubeconfig").read_text.return_value = "http://127.0.0.1:1"
        lines = self.printed_by(many_topics, lambda: many_topics.measure(options, home, mock.Mock()),
                                Api=mock.MagicMock(), free_port=1, passes_of=8, cpu_seconds=4.567, memory_mb=3.612)
        self.assertIn("| Restarted: CPU seconds | 4.57 |", lines)
        self.assertIn("| Restarted: API writes | 1,200 |", lines)

    def test_connectors(self):
        options = argparse.Namespace(connectors=2, settled=30)
        bench = mock.MagicMock()
        bench.cpu.side_effect = [[0.0], [0.48], [0.0], [0.36]]
        lines = self.printed_by(many_connectors, lambda: many_connectors.measure(bench, mock.MagicMock(), options),
                                connect_records=5, lines_workers={}, lines_connector={})
        self.assertIn("| Settled: % of a core | 1.60 |", lines)
        self.assertIn("| Restarted: peak resident MiB | 46.1 |", lines)


if __name__ == "__main__":
    unittest.main()
