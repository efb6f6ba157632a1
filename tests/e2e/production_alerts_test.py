#!/usr/bin/env python3
"""Breaks the production cluster, waits for the alert in a real Prometheus, and resolves it with the commands of the alert's runbook.

The alerts are the chart's, with shorter durations. The test acts as the storage driver (small_volumes.py), and as the Prometheus Operator
and pod discovery. Prometheus runs on the node, which NetworkPolicies do not restrict, so the test compares its targets with the policy.
network_policy_test.py scrapes through an enforced policy.
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

sys.path[:0] = [__file__.rsplit("/tests/", 1)[0] + f"/tests/{folder}" for folder in ("support", "monitoring")]
from kubernetes import BIN, OPERATOR_NAMESPACE, READY_SECONDS, ROOT, kubectl, wait_until
from kubernetes_load import ctr
from pages import Reader, blocks
from production import ProductionTest, diagnostics, wait_for
from prometheus import Prometheus, discovered, rendered, scrape_configs
from small_volumes import AMPLE_BYTES, SmallVolume, allow_expansion

BROKERS = 3
OF_CLUSTER = {"namespace": "kafka", "penstock_cluster": "demo"}
ALERTS = ("PenstockDiskFull", "PenstockNodeDown", "PenstockResourceStalled")
RUNNING = (f"sum(up) == {BROKERS + 1}", "sum(kafka_controller_kafkacontroller_activecontrollercount) == 1",
           "sum(kafka_controller_kafkacontroller_fencedbrokercount) == 0",
           "sum(kafka_controller_kafkacontroller_offlinepartitionscount) == 0")
# An alert also ends when its series disappears, so these queries must have a result too.
HEALTHY = (*RUNNING, f"count(penstock_disk_full == 0) == {BROKERS}", "sum(kafka_server_replicamanager_underreplicatedpartitions) == 0")
# With two full brokers, min.insync.replicas stops the writes. The third is usually full too.
FULL = (*RUNNING, "sum(penstock_disk_full) >= 2")
FREE_BYTES = 24 << 20


class ProductionAlertsTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        allow_expansion(cls)
        cls.volumes = [SmallVolume(cls, "kafka", f"data-demo-{ordinal}") for ordinal in range(BROKERS)]
        super().setUpClass()
        cls.acknowledged = []
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.discover_pods()
        discovery = {"file_sd_configs": [{"files": [str(cls.directory / "targets.json")]}]}
        scrapes = [one | discovery for monitor in rendered("pod_monitors") for one in scrape_configs(monitor, [])]
        cls.prometheus = Prometheus(cls.directory, scrapes)
        cls.addClassCleanup(cls.prometheus.stop)
        cls.prometheus.wait(lambda: cls.prometheus.query("up"), "the first scrape")

    @classmethod
    def discover_pods(cls):
        running = ("get", "pods", "--field-selector=status.phase=Running", "-o", "json")
        brokers, operators = (json.loads(kubectl("-n", name, *running).stdout)["items"] for name in ("kafka", OPERATOR_NAMESPACE))
        # The PodMonitor selects the chart's operator, and this one comes from install.yaml.
        for pod in operators:
            pod["metadata"]["labels"] = rendered("deployment")[0]["spec"]["template"]["metadata"]["labels"]
        staged = cls.directory / "targets.new"
        staged.write_text(json.dumps(discovered(brokers + operators)))
        staged.replace(cls.directory / "targets.json")

    def setUp(self):
        super().setUp()
        self.reader = Reader()
        self.addCleanup(self.reader.close)
        self.reader.environment["KUBECONFIG"] = os.environ["KUBECONFIG"]
        self.discover_pods()
        self.wait_healthy()
        self.produce_orders()

    def targets(self):
        return self.prometheus.ask("targets")["activeTargets"]

    def unhealthy(self):
        return [name for name in ALERTS if self.prometheus.alerts(name)] + [query for query in HEALTHY if not self.prometheus.query(query)]

    def report(self):
        disks = subprocess.run(["df", "-h", *(one.path for one in self.volumes)], capture_output=True, text=True).stdout
        return (f"\nUnhealthy: {self.unhealthy()}\nAlerts: {[(one['state'], one['labels']) for one in self.prometheus.alerts()]}\n"
                f"Targets: {[(one['scrapeUrl'], one['health'], one['lastError']) for one in self.targets()]}\n{disks}{diagnostics()}")

    def wait(self, condition, what):
        # A broker whose disk fills up repeatedly waits in CrashLoopBackOff.
        return wait_until(condition, 2 * READY_SECONDS, lambda: what + self.report())

    def wait_healthy(self):
        self.wait(lambda: not self.unhealthy(), "Prometheus sees a healthy cluster")

    def wait_firing(self, name, /, **labels):
        """Returns the alert. A label whose value is None must be absent."""
        def firing():
            return [one for one in self.prometheus.alerts(name)
                    if one["state"] == "firing" and all(one["labels"].get(key) == value for key, value in labels.items())]
        alert = self.wait(firing, f"{name} fires with {labels}")[0]
        print(f"  {name}: {alert['annotations']['summary']}", flush=True)
        return alert

    def follow(self, alert, words, replace=None, namespace=None):
        """Runs the block of the alert's runbook that contains the words, adapted as docs/runbooks/README.md says. Returns its output."""
        found = [one for one in blocks.of_page(ROOT, ROOT / alert["annotations"]["runbook"])[0] if words in one.text]
        self.assertEqual(len(found), 1, f"Exactly one block must contain {words!r}")
        block, text = found[0], found[0].text
        for old, new in (replace or {}).items():
            text = re.sub(rf"\b{re.escape(old)}\b", new, text)
        status, output = self.reader.type(f'kubectl() {{ command kubectl "$@" -n {namespace or alert["labels"]["namespace"]}; }}\n{text}')
        if status != 0 or not all(re.search(one, output, re.M) for one in block.prints):
            self.fail(f"{block} must succeed and print {block.prints}, but exited with {status}:\n{text}\n{output}{self.report()}")
        return output

    def produce_orders(self):
        orders = [f"order-{len(self.acknowledged) + number}" for number in range(60)]
        self.plugin("produce", "shop.orders", "-K", ":", "--kafka-user", "shop/shop.api", stdin="".join(f"{one}:{one}\n" for one in orders))
        self.acknowledged.extend(orders)

    def assert_recovered(self):
        self.wait_healthy()
        print("  The alert has resolved.", flush=True)
        wait_for("kafka", "kafkacluster/demo")
        self.produce_orders()
        self.assertCountEqual(self.plugin("consume", "shop.orders", "--exit-at-end").stdout.split(), self.acknowledged)

    def fill_disks(self, topic):
        """Produces to a new topic of the team until the alert fires, and returns the alert. Every broker has a replica."""
        kubectl("create", "-f", "-", stdin=json.dumps({
            "apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaTopic",
            "metadata": {"name": topic, "namespace": "shop", "labels": {"team": "shop"}},
            "spec": {"clusterRef": {"name": "demo", "namespace": "kafka"}, "partitions": BROKERS, "replicationFactor": BROKERS}}))
        wait_for("shop", f"kafkatopic/{topic}")
        for volume in self.volumes:
            self.assertEqual(volume.claim()["spec"]["volumeName"], volume.name)
            volume.set_free_bytes(FREE_BYTES)
            self.addCleanup(volume.set_free_bytes, AMPLE_BYTES)
        lines = self.directory / "lines"
        lines.write_text(f"{'x' * 8191}\n" * (2 * FREE_BYTES // 8192))
        command = [BIN / "kubectl-penstock", "produce", topic, "-n", self.namespace]
        with lines.open() as stdin, subprocess.Popen(command, stdin=stdin, start_new_session=True) as producer:
            try:
                alert = self.wait_firing("PenstockDiskFull", **OF_CLUSTER)
                # The shortened alert can fire before the other brokers refuse the topic.
                self.wait(lambda: all(map(self.prometheus.query, FULL)), "the other brokers are full too")
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(producer.pid, signal.SIGTERM)
        self.assertIn(topic, self.follow(alert, "penstock topics list"))
        return alert

    def test_an_invalid_topic_is_corrected(self):
        kubectl("-n", "shop", "patch", "kafkatopic/shop.orders", "--type=merge", "-p", '{"spec": {"config": {"retention.ms": "7d"}}}')
        alert = self.wait_firing("PenstockResourceStalled", kind="KafkaTopic", namespace="shop", name="shop.orders")
        names = {"kafkaclusters": alert["labels"]["kind"], "demo": "shop.orders", "test": "shop.orders"}
        stalled = json.loads(self.follow(alert, "Stalled", names))
        self.assertIn("retention.ms", stalled["message"])
        self.assertIn(f"`{stalled['reason']}`", (ROOT / "docs/reference/conditions.md").read_text())
        self.produce_orders()
        self.follow(alert, "kubectl patch", names)
        self.assert_recovered()
        self.assertEqual(json.loads(self.follow(alert, "Stalled", names))["status"], "False")

    def test_a_dead_broker_is_brought_back(self):
        # The broker is frozen first, so that it dies without a controlled shutdown.
        container = self.get("pod", "demo-0")["status"]["containerStatuses"][0]["containerID"].removeprefix("containerd://")
        ctr("task", "kill", "--all", "--signal", "SIGSTOP", container)
        self.wait_firing("PenstockNodeDown", **OF_CLUSTER, pod="demo-0")
        self.addCleanup(kubectl, "uncordon", "node1")
        kubectl("cordon", "node1")
        self.kubectl("delete", "pod", "demo-0", "--grace-period=1")
        self.discover_pods()
        alert = self.wait_firing("PenstockNodeDown", **OF_CLUSTER, pod=None)
        self.produce_orders()
        self.assertRegex(self.follow(alert, "penstock status"), r"demo-0 .* Pending")
        self.follow(alert, "kubectl logs")
        self.assertRegex(self.follow(alert, "kubectl describe"), r"(?s)FailedScheduling.*node1 +Ready,SchedulingDisabled")
        self.follow(alert, "kubectl uncordon")
        wait_for("kafka", "pod/demo-0")
        self.discover_pods()
        self.assert_recovered()

    def test_full_disks_are_expanded(self):
        alert = self.fill_disks("shop.clicks")
        self.follow(alert, "kubectl patch kafkacluster")
        for volume in self.volumes:
            self.wait(volume.expand_if_requested, f"the operator expands PVC {volume.pvc}")
        self.assert_recovered()

    def test_full_disks_are_freed_by_a_lower_retention(self):
        alert = self.fill_disks("shop.views")
        # The records are only seconds old. For that case, the runbook says to choose a retention below their age.
        self.follow(alert, "retention.ms", {"test": "shop.views", "86400000": "1000"}, namespace="shop")
        self.assert_recovered()

    def test_the_network_policy_admits_prometheus_to_the_scraped_port(self):
        labeled_namespaces = {"namespaceSelector": {"matchLabels": {"penstock.dev/collects-metrics": "true"}}}
        admitted = {port["port"] for rule in self.get("networkpolicy", "demo")["spec"]["ingress"]
                    if labeled_namespaces in rule.get("from", []) for port in rule["ports"]}
        scraped = {urllib.parse.urlsplit(one["scrapeUrl"]).port for one in self.targets() if one["labels"]["namespace"] == "kafka"}
        self.assertEqual(scraped, admitted)


if __name__ == "__main__":
    unittest.main(verbosity=2)
