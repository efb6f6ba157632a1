#!/usr/bin/env python3
"""Runs the health checks of Argo CD and Flux on the states that tests/e2e/gitops_health_test.py captured on Kubernetes."""
import copy
import json
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from gitops import EXAMPLES, EXPECTED, HEALTH_CHECK, HOUR_SECONDS, ROOT, argo_health, as_of, captured

STATES = captured()
FAILURES = {"DiskFull", "FeaturesRefused", "Forbidden", "NoActiveController", "PartitionsOffline", "PartitionsUnderMinISR", "QuorumLost",
            "Refused", "RefusedByBroker", "CertificateIssuanceFailed", "LoadBalancerFailed", "RouteRefsUnresolved", "RouteRefused",
            "TaskFailed"}
LONG_RUNNING = {"Progressing", "Reassigning", "RotationWaits", "Queued", "Restoring", "Running", "TopicsReadOnly", "WaitingForMirror"}


def documented_reasons():
    page = (ROOT / "docs/reference/conditions.md").read_text()
    tables = page[page.index("## Reasons for all resources"):page.index("## Events")]
    return {reason for cell in re.findall(r"(?m)^\| (.*?) \|", tables) for reason in re.findall(r"`(\w+)`", cell)}


def changed(state, **conditions):
    """Returns a captured state in which each of the conditions has just changed to (status, reason)."""
    resource, now = copy.deepcopy(STATES[state])
    latest = max(one["lastTransitionTime"] for one in resource["status"]["conditions"])
    by_type = {one["type"]: one for one in resource["status"]["conditions"]}
    for kind, (status, reason) in conditions.items():
        by_type[kind] = {"type": kind, "status": status, "reason": reason, "lastTransitionTime": latest}
    resource["status"]["conditions"] = list(by_type.values())
    return resource, now


def now_and_later(cases, **options):
    """Returns the health of each case at its time and an hour later."""
    results = argo_health([(resource, now + age) for resource, now in cases.values() for age in (0, HOUR_SECONDS)], **options)
    return {name: (results[2 * i][0], results[2 * i + 1][0]) for i, name in enumerate(cases)}


class ArgoTest(unittest.TestCase):
    maxDiff = None

    def test_captured_states_in_any_time_zone(self):
        for zone in ("UTC", "JST-9", "PST8"):
            self.assertEqual(now_and_later(STATES, time_zone=zone), {name: row[:2] for name, row in EXPECTED.items()}, zone)

    def test_the_message_gives_the_cause(self):
        resource, now = STATES["cluster-missing-image"]
        (_, image), (_, invalid) = argo_health([(resource, now + HOUR_SECONDS), STATES["topic-invalid"]])
        self.assertIn("localhost/penstock:missing", image)
        self.assertRegex(invalid, r"^RefusedByBroker: .*retention\.ms")

    def test_a_missing_status_is_progressing(self):
        resource, now = STATES["cluster-new"]
        bare = {key: value for key, value in resource.items() if key != "status"}
        cases = [(bare, now), (bare | {"status": {}}, now), (bare | {"status": {"observedGeneration": 1}}, now)]
        self.assertEqual([status for status, _ in argo_health(cases)], ["Progressing"] * 3)

    def test_every_reason_of_ready_and_of_stalled(self):
        reasons = documented_reasons() - {"Suspended"} | {"AddedLater"}
        self.assertLessEqual(FAILURES | LONG_RUNNING, reasons)
        self.assertEqual(now_and_later({reason: changed("cluster-ready", Ready=("False", reason)) for reason in reasons}),
                         {reason: ("Degraded" if reason in FAILURES else "Progressing",
                                   "Progressing" if reason in LONG_RUNNING else "Degraded") for reason in reasons})
        stalled = {reason: changed("cluster-ready", Ready=("False", reason), Stalled=("True", reason)) for reason in reasons}
        self.assertEqual(now_and_later(stalled), dict.fromkeys(reasons, ("Degraded", "Degraded")))

    def test_every_reason_of_degraded(self):
        reasons = documented_reasons() | {"AddedLater"}
        tolerated = {"BrokersMissing": ("Progressing", "Degraded"), "PartitionsUnderReplicated": ("Healthy", "Degraded")}
        self.assertEqual(now_and_later({reason: changed("cluster-ready", Degraded=("True", reason)) for reason in reasons}),
                         dict.fromkeys(reasons, ("Degraded", "Degraded")) | tolerated)

    def test_a_rebalance_is_healthy_unless_it_stays_stalled(self):
        def in_state(state):
            resource, now = copy.deepcopy(STATES["cluster-ready"])
            resource["status"]["balancing"] = {"state": state, "lastTransitionTime": resource["metadata"]["creationTimestamp"]}
            return resource, now

        expected = dict.fromkeys(("Off", "Balanced", "Waiting", "Rebalancing"), ("Healthy", "Healthy"))
        expected["Stalled"] = ("Healthy", "Degraded")
        self.assertEqual(now_and_later({state: in_state(state) for state in expected}), expected)

    def test_a_scale_down_is_progressing_unless_it_stays_stalled(self):
        def in_state(state):
            resource, now = changed("cluster-ready", Ready=("False", "Progressing"))
            resource["status"]["balancing"] = {"state": state, "lastTransitionTime": resource["metadata"]["creationTimestamp"]}
            return resource, now

        expected = {"Rebalancing": ("Progressing", "Progressing"), "Stalled": ("Progressing", "Degraded")}
        self.assertEqual(now_and_later({state: in_state(state) for state in expected}), expected)

    def test_the_shipped_files_configure_every_kind(self):
        kinds = [yaml.safe_load(file.read_text())["spec"]["names"]["kind"] for file in (ROOT / "crds").glob("*.yaml")]
        wanted = {f"resource.customizations.health.penstock.dev_{kind}": HEALTH_CHECK.read_text() for kind in kinds}
        self.assertEqual(yaml.safe_load(HEALTH_CHECK.with_name("argocd-cm-patch.yaml").read_text()), {"data": wanted})
        self.assertEqual(yaml.safe_load(HEALTH_CHECK.with_name("helm-values.yaml").read_text()), {"configs": {"cm": wanted}})


@unittest.skipUnless(shutil.which("go"), "go is not installed")
class LibrariesTest(unittest.TestCase):
    maxDiff = None

    def test_gopher_lua_kstatus_and_cel_agree(self):
        _, kafka = yaml.safe_load_all((EXAMPLES / "flux/clusters/production/penstock.yaml").read_text())
        resources = [as_of(resource, now + age) for resource, now in STATES.values() for age in (0, HOUR_SECONDS)]
        request = {"script": HEALTH_CHECK.read_text(), "healthCheckExprs": kafka["spec"]["healthCheckExprs"], "resources": resources}
        done = subprocess.run(["go", "run", "."], cwd=pathlib.Path(__file__).with_name("evaluate"), input=json.dumps(request),
                              stdout=subprocess.PIPE, text=True, check=True)
        results = json.loads(done.stdout)
        pairs = dict(zip(STATES, zip(results[::2], results[1::2])))
        self.assertEqual({name: (now["argo"], later["argo"], now["flux"]) for name, (now, later) in pairs.items()}, EXPECTED)
        self.assertEqual({name: now["kstatus"] for name, (now, _) in pairs.items() if now["kstatus"] != now["flux"]},
                         {"cluster-suspended": "InProgress", "topic-suspended": "InProgress",
                          "cluster-deleting": "Terminating", "topic-deleting": "Terminating"})


if __name__ == "__main__":
    unittest.main()
