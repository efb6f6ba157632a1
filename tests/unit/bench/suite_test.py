#!/usr/bin/env python3
"""Checks the benchmark's statistics, tables, saved results and page writer."""
import pathlib
import shutil
import sys
import tempfile
import unittest
from unittest import mock
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
from suite import ROOT, BenchError, machine, page, plots, report, stats
from suite.bulk_rows import BULK_ROWS
from suite.results import Results, RowResult, Warmup
from suite.rows import MEMORY, ROWS
from suite.scripts import OTHER_BULK_ROWS, PAGE_SCRIPTS, REASSIGNMENT_ROWS, SCRIPTS
from suite.stats import Ratio
from suite.summary import SCRIPT_HEADLINES
from suite.systems import PAGE_SYSTEMS

COSTS = {"penstock": 10, "kafka": 40, "kafka-defaults": 50, "floor": 8, "previous": 20}


def complete_results():
    """Returns results in which Penstock is ahead of every system but the floor."""
    results = Results({"pairs": "5", "seconds": "3"}, "a test machine")
    for row in ROWS:
        conditions = {"client_cores": 0.5, "idle_systems_cores": 0.01, "other_cores": 0.02, "compiler_share": 0.01}
        samples = {system: [conditions | {figure.key: 1000 / cost if figure.is_rate else cost for figure in row.figures} for _ in range(5)]
                   for system, cost in COSTS.items() if system != "floor" or not row.why_no_floor}
        results.rows[row.name] = RowResult(samples, {system: Warmup(30, [60, 41, 40], True) for system in ("kafka", "kafka-defaults")})
    memory = {"idle_mb": 4, "connections_200_mb": 1, "connections_2000_mb": 9, "partitions_100_mb": 1, "partitions_1000_mb": 5}
    results.rows[MEMORY] = RowResult({"penstock": [dict(memory) for _ in range(5)], "kafka": [{"idle_mb": 300}] * 5,
                                      "kafka-defaults": [{"idle_mb": 290}] * 5})
    return results


def lines_with(text, word):
    return [line for line in text.splitlines() if word in line]


class StatsTest(unittest.TestCase):
    def test_a_ratio_is_paired_so_that_a_drift_cancels(self):
        self.assertEqual(str(Ratio.of([1, 10, 100], [2, 20, 200])), "0.50 (0.50-0.50)")
        self.assertEqual(str(Ratio.of([1, 4], [2, 2])), "1.00 (0.50-2.00)")
        self.assertRaises(ValueError, Ratio.of, [1, 2], [1])

    def test_the_interval_follows_students_t(self):
        # The logarithms to base 2 are -2 to 2, so their standard error is the root of 0.5.
        low, high = Ratio((0.25, 0.5, 1, 2, 4)).interval
        self.assertAlmostEqual(high, 2 ** (2.776 * 0.5**0.5))
        self.assertAlmostEqual(low, 1 / high)
        self.assertEqual(Ratio((2,)).interval, (0, float("inf")))

    def test_kafka_settles_when_its_cost_is_level_and_its_compiler_is_idle(self):
        self.assertTrue(stats.has_settled([300, 100, 96], 0.01))
        self.assertTrue(stats.has_settled([100, 120], 0))
        for costs, compiler_share in ([100], 0), ([100, 94], 0), ([100, 106], 0.02), ([100, 100], 0.3):
            self.assertFalse(stats.has_settled(costs, compiler_share), costs)

    def test_the_order_reverses_in_every_other_round(self):
        self.assertEqual("".join(stats.interleaved("abc", 3)), "abccbaabc")

    def test_numbers_have_three_significant_digits(self):
        self.assertEqual([stats.number(value) for value in (0, 0.1234, 1.234, 12.34, 12345.6)], ["0", "0.123", "1.23", "12.3", "12,346"])

    def test_a_busy_machine_is_refused(self):
        with mock.patch("time.sleep"), mock.patch.object(machine, "busy_seconds", side_effect=[0, 0.3, 0.3, 0.31]):
            self.assertRaisesRegex(BenchError, "busy: 1.0 cores", machine.wait_until_quiet, -1)
            machine.wait_until_quiet(-1)


class ReportTest(unittest.TestCase):
    def setUp(self):
        self.results = complete_results()

    def set_figure(self, row, key, values, system="penstock"):
        for sample, value in zip(self.results.rows[row].samples[system], values):
            sample[key] = value

    def marked(self):
        return lines_with(report.load_section(self.results), "**")

    def test_only_a_broker_that_is_ahead_is_marked(self):
        self.assertEqual(self.marked(), [])
        self.set_figure("cold", "end_to_end_p99_ms", [30] * 5)
        (line,) = self.marked()
        self.assertTrue(line.endswith("| 0.75 (0.75-0.75) |  | **1.50 (1.50-1.50)** | Tuned |"), line)

    def test_a_higher_cost_and_a_lower_rate_are_behind(self):
        self.results = self.results.only(PAGE_SYSTEMS)
        self.set_figure("small", "cpu_us_per_request", [50] * 5)
        self.set_figure("fsync", "requests_per_second", [20] * 5)
        self.assertEqual([line.split("**")[1] for line in self.marked()], ["1.25 (1.25-1.25)", "0.80 (0.80-0.80)"])

    def test_each_figure_is_compared_with_the_better_kafka(self):
        self.results = self.results.only(PAGE_SYSTEMS)
        self.set_figure("small", "cpu_us_per_request", [20] * 5, "kafka-defaults")
        self.set_figure("large", "megabytes_per_second", [200] * 5, "kafka-defaults")
        self.assertEqual([line.split(" | ", 1)[1] for line in report.load_section(self.results).splitlines()[2:6]], [
            "CPU µs/request | 10.0 | 20.0 | 8.00 | 0.50 (0.50-0.50) | 1.25 (1.25-1.25) | Defaults |",
            "Requests/s | 100 | 25.0 | 125 | 4.00 (4.00-4.00) | 0.80 (0.80-0.80) | Tuned |",
            "CPU s/GB | 10.0 | 40.0 | 8.00 | 0.25 (0.25-0.25) | 1.25 (1.25-1.25) | Tuned |",
            "MB/s | 100 | 200 | 125 | **0.50 (0.50-0.50)** | 0.80 (0.80-0.80) | Defaults |"])

    def test_a_wide_spread_is_reported_as_noise(self):
        self.set_figure("small-3", "cpu_us_per_request", [12, 16, 22, 30, 38])
        (line,) = self.marked()
        self.assertTrue(line.endswith("**1.09 (0.60-1.90)**, within noise | Tuned |"), line)

    def test_the_page_leaves_out_the_earlier_build(self):
        def text(results):
            return "".join([*report.sections(results).values(), *(svg for _, svg in plots.plots(results).values())])

        self.assertNotIn("Previous", text(self.results.only(PAGE_SYSTEMS)))
        self.assertIn("Previous", text(self.results))

    def test_an_unsettled_kafka_is_flagged_wherever_it_appears(self):
        self.results.rows["small"].warmups["kafka"] = Warmup(905, [60, 40], False)
        self.assertIn("| 10.0 | 40.0 (not settled after 15 min) | 8.00 | 20.0 | 0.25 (", report.load_section(self.results))
        self.assertIn(">small (not settled)<", plots.plots(self.results)["benchmark-cpu.svg"][1])


class FilesTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.directory / "page.md"

    def test_only_marked_sections_with_results_change(self):
        kept = page.marked("groups", "Earlier output.")
        self.page.write_text(f"Before.\n{page.marked('load', 'Stale.')}\nBetween.\n{kept}\n{page.marked('metrics', '')}\nAfter.\n")
        results = complete_results()
        results.scripts["metrics"] = "A backslash: \\1\n"
        page.write(self.page, results)
        text = self.page.read_text()
        self.assertRegex(text, r"(?s)^Before\.\n<!-- bench: load -->\n\n\| Workload .*<!-- /bench -->\nBetween\.\n.*After\.\n$")
        self.assertNotIn("Stale.", text)
        self.assertIn(kept, text)
        self.assertIn("A backslash: \\1\n```", text)
        self.assertIn("| No floor |", lines_with(text, "(`transactions-3`)")[0])
        page.write(self.page, results)
        self.assertEqual(self.page.read_text(), text)

    def stale_manual(self):
        shutil.copytree(ROOT / "docs", self.directory / "docs")
        shutil.copy(ROOT / "README.md", self.directory)
        pages = [self.directory / name for name in page.SECTIONS_BY_PAGE]
        for path in pages:
            page.write_sections(path, dict.fromkeys(page.SECTION.findall(path.read_text()), "Stale."))
        return pages

    def test_a_partial_run_replaces_only_complete_sections_that_no_headline_comes_from(self):
        pages = self.stale_manual()
        results = Results({}, "another machine", scripts=dict.fromkeys(("groups", "first-record", "outages", "metrics"), "| New |"))
        self.assertEqual(page.write_other_sections(self.directory, results), ["groups"])
        text = "".join(path.read_text() for path in pages)
        self.assertIn(page.marked("groups", "From `tests/bench/groups.py`:\n\n| New |\n\nMeasured on another machine."), text)
        self.assertEqual(text.count("| New |"), 1)

    def test_one_run_replaces_every_section_of_the_manual(self):
        pages = self.stale_manual()
        (self.directory / page.TIMELINE_FILE).write_text("<svg/>")
        results = complete_results().only(PAGE_SYSTEMS)
        results.scripts = dict.fromkeys(PAGE_SCRIPTS, "Progress.\n| The first consumed record | 1 (1-2) | 2 (2-3) |\n")
        results.scripts |= dict.fromkeys(("failover", "failover-kafka"), "| killed |\n| leader | 10 | 0.4 | 0.5 | 0.6 | 1 | 2 | 3 |")
        results.scripts["kafka-defaults"] = "\n".join(f"| `{name}` | {'0.30' if name == 'failover' else '1,000'} (0.2-2,000) |"
                                                      for name in SCRIPT_HEADLINES)
        self.assertRaisesRegex(BenchError, "one line with `idle`", page.write_headlines, self.directory, results, self.directory)
        results.scripts["bulk-work"] = ("| `idle` | 1 | 2 (1-3) | 3 | 4 | 5 (4-6) |\n"
                                        "| `replicas` | 1 | 2.5 (2-3) | 3 | 4 | 50 (9-1,000), **2 failed** |")
        page.write_headlines(self.directory, results, self.directory)
        page.write_other_sections(self.directory, results)
        self.assertNotRegex("".join(path.read_text() for path in pages), r"Stale\.|Progress\.")
        readme = (self.directory / "README.md").read_text()
        self.assertIn("one replica to three | 2.5 | 2 to 3 | 50, **2 failed** | 9 to 1,000 | Tuned |", readme)
        self.assertIn("1 GB heap | 4.00 | 4.00 to 4.00 | 290 | 290 to 290 | Defaults |", readme)
        self.assertIn("without a warm-up | 0.4 | up to 0.6 | 0.30 | 0.2 to 2,000 | Defaults |", readme)
        self.assertEqual((self.directory / "docs/images" / page.TIMELINE_FILE).read_text(), "<svg/>")

    def test_a_section_without_its_end_marker_is_refused(self):
        self.page.write_text(f"<!-- bench: load -->\nText by a person.\n{page.marked('plots', '')}\n")
        self.assertRaisesRegex(BenchError, "lacks these sections: load\\.", page.check_markers, self.page, ["load", "plots"])

    def test_plots_place_each_system_by_its_ratio_to_kafka(self):
        page.write_report(self.page, complete_results())
        self.assertEqual(len(lines_with(self.page.read_text(), "](images/benchmark-")), 3)
        svg = ElementTree.parse(self.directory / "images/benchmark-cpu.svg")
        ticks = {text.text: text.get("x") for text in svg.iterfind(".//{*}text")}
        for system, tick in ("penstock", "1/4"), ("previous", "1/2"):
            _legend, *dots = (dot.get("cx") for dot in svg.iterfind(f".//{{*}}circle[@fill='{plots.COLORS[system]}']"))
            self.assertEqual(dots, [ticks[tick]] * len(ROWS))

    def test_a_run_resumes_only_with_the_same_setup(self):
        path, saved = self.directory / "results.json", complete_results()
        saved.save(path)
        resumed = Results(dict(saved.setup), "the next day")
        resumed.resume(path)
        self.assertEqual(resumed, saved)
        self.assertRaisesRegex(BenchError, "different values of: pairs", Results({"pairs": "6"}, "").resume, path)

    def test_the_two_sections_of_bulk_work_have_every_row(self):
        self.assertEqual(set(f"{REASSIGNMENT_ROWS},{OTHER_BULK_ROWS}".split(",")), {"plot", *BULK_ROWS})

    def test_every_script_exists(self):
        scripts = [word for command in SCRIPTS.values() for word in command.split() if word.endswith(".py")]
        self.assertEqual([script for script in scripts if not (ROOT / script).is_file()], [])
        self.assertTrue(scripts)


if __name__ == "__main__":
    unittest.main()
