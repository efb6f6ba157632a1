#!/usr/bin/env python3
"""The chart's alerts and dashboards, without a cluster. tests/monitoring/run.py tries them on real ones."""
import json
import re
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/monitoring")
import dashboards  # noqa: E402
from prometheus import ALERTS, CHART, ROOT, program  # noqa: E402
from penstock import run  # noqa: E402

HERE = ROOT / "tests/monitoring"
# Name, severity, page.
RULES = re.findall(r"- alert: (\w+)\n.*?severity: (\w+).*?runbook: (\S+)", ALERTS.read_text(), re.S)


class MonitoringTest(unittest.TestCase):
    def test_alerts_fire_after_their_time_and_no_sooner(self):
        run([program("promtool"), "test", "rules", HERE / "rules_test.yaml"], timeout=240)

    def test_strimzis_panels_get_the_kubelets_figures_of_brokers_alone(self):
        run([program("promtool"), "test", "rules", HERE / "strimzi_test.yaml"], timeout=240)

    def test_each_alert_has_a_page_a_case_and_a_cause(self):
        self.assertEqual(len(RULES), ALERTS.read_text().count("- alert:"))
        self.assertEqual({ROOT / page for _, _, page in RULES}, set((ROOT / "docs/runbooks").glob("[a-z]*.md")))
        causes = (HERE / "causes.py").read_text().replace("_", "").lower() + (HERE / "run.py").read_text().lower()
        for name, severity, page in RULES:
            with self.subTest(name):
                text = (ROOT / page).read_text()
                self.assertEqual(re.findall(r"^#+ (.*)", text, re.M), [name, "How to see it", "What it means", "What to do"])
                self.assertIn(f"Severity: {severity}.", text)
                self.assertIn("```sh", text)
                self.assertIn(f"[{name}]({page.rpartition('/')[2]}) | {severity} |", (ROOT / "docs/runbooks/README.md").read_text())
                # Beside Strimzi, kubectl takes the bare name for Strimzi's kind.
                self.assertNotRegex((ROOT / page).read_text(), r"kubectl .*kafka(topic|user)s?[ /]")
                self.assertIn(f'alertname="{name}"', (HERE / "rules_test.yaml").read_text())
                self.assertRegex(causes, rf'def {name.removeprefix("Penstock").lower()}\(|wait_firing\("{name.lower()}"')

    def test_every_series_that_is_asked_for_is_one_that_the_programs_have(self):
        known = (ROOT / "docs/reference/metrics.md").read_text() + "".join(path.read_text() for path in (ROOT / "operator/server").glob("*.cc"))
        asked = ALERTS.read_text() + " ".join(re.findall(r"^\w+", (HERE / "strimzi_series.txt").read_text(), re.M))
        for path in (CHART / "monitoring/dashboards").glob("*.json"):
            asked += " " + " ".join(expression for _, expression in dashboards.queries(json.loads(path.read_text())["panels"]))
        names = set(re.findall(r"\b(?:penstock|kafka|process|controller_runtime|leader|rest|workqueue)_\w+", asked)) - {"penstock_cluster"}
        self.assertGreater(len(names), 60)
        self.assertEqual([name for name in sorted(names)
                          if not re.search(rf"\b({name}|{re.sub('_(bucket|sum|count)$', '', name)})\b", known)], [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
