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
from suite import outage_rows, report, script_tables, shape_report, shape_window
from suite.rows import ROWS


class TablesTest(unittest.TestCase):
    def test_an_outage_shows_both_systems_in_one_table(self):
        outputs = {"outages": "silent-leader: default waited 2.4 s; acks-1 lost 0 of 1248\n",
                   "outages-kafka": "silent-leader: default waited 61.0 s; acks-1 lost 2393 of 8088 in 80.7 s\n"}
        self.assertEqual(script_tables.table_cells(report.compared_section("outages", outputs)),
                         [["A leader freezes", "Penstock", "Kafka"], ["Default producer: longest wait", "2.4 s", "61.0 s"],
                          ["`acks=1` producer: acknowledged records lost", "0 of 1,248", "2,393 of 8,088"],
                          ["`acks=1` producer: duration of the loss", "", "80.7 s"]])

    def test_a_disturbed_window_is_repeated_and_marked_if_it_stays_disturbed(self):
        def first_cell(stolen_cores, expected_cost):
            runs = iter({"cpu_us_per_record": cost, "p99_ms": 6, "stolen_cores": cores} for cost, cores in enumerate(stolen_cores, 1))
            with contextlib.redirect_stderr(io.StringIO()):
                sample = shape_window.repeat_while_disturbed(lambda: next(runs))
            self.assertEqual(sample["cpu_us_per_record"], expected_cost)
            return script_tables.table_cells(shape_report.markdown({shape_report.Case("penstock", 2, "java", "wide"): [sample]}))[1][0]

        self.assertEqual(first_cell([0.3, 0.02, 0], expected_cost=2), "300 partitions")
        self.assertEqual(first_cell([0.3, 0.4, 0.2, 0.5, 0], expected_cost=3), "300 partitions (disturbed)")

    def test_a_gray_failure_has_one_figure_in_each_cell(self):
        output = "| Fault | Node | New leader | java |\n|---|---|---|---|\n| slow | controller | None | 1.2, 4.9, 44.8 |"
        lines = script_tables.table_cells(report.compared_section("gray-failures", {"gray-failures-kafka": output}))
        self.assertEqual([cell for _, cell in lines], ["Kafka", "No failover", "1.2 s", "4.9 s", "44.8 s"])

    def test_a_plan_becomes_a_table_row(self):
        section = report.script_section("planner", "shape  CPU s\ntopics=1000 brokers=3->6 racks=3 skewed   0.35   85   150000   1   0\n")
        self.assertEqual(report.table_lines(section)[2:], ["| 1,000 | 3 | 6 | 3 | 0.35 | 85 | 150,000 | 1 | 0 |"])

    def test_an_outage_keeps_failed_checks_and_unknown_results(self):
        results = "it is not true that all clients make progress; it is not true that a|b; other lost 1 of 2"
        self.assertEqual(outage_rows.figures(results)["Other problems"],
                         r"A client did not recover. Failed check: a\|b. other lost 1 of 2.")

    def test_group_figures_are_rounded(self):
        self.assertEqual(groups.figure_row("Rate", [1701316.096], [415751.011], True),
                         "| Rate | 1.7 million | 415,751 | 4.09 (4.09-4.09) |")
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
