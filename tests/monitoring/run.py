#!/usr/bin/python3 -B
"""A real Prometheus scrapes real clusters: every query of the dashboards has data, and every alert fires by its real cause and ends.

    tests/monitoring/run.py                        all of it, in some minutes; as root, with helm and kcat
    tests/monitoring/run.py --dashboards FOLDER    also the dashboards in there, such as Strimzi's
    tests/monitoring/run.py -k DiskFull            only the tests with that in their name

The rules are the chart's with seconds for their minutes. The chart's PodMonitors choose among the pods of penstock-local and label them.
"""
import argparse
import json
import os
import pathlib
import sys
import tempfile
import unittest

import dashboards
from causes import CAUSES, LABELS, World, disk
from prometheus import CHART, Prometheus, discovered, program, rendered, scrape_configs

from connect import lines_manifests, resource
from local_cluster import LocalClusterTest
from penstock import BIN, free_port, kcat, run, wait_until

OTHER_DASHBOARDS = []
# Beside the quickstart's plain cluster, one whose metrics are at the port `monitor`.
WITH_KEYS = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata: {name: vault}
spec: {replicas: 1, storage: {size: 1Gi}, certificates: {}}
"""
STRIMZI_VALUES = {"namespace": "default", "strimzi_io_cluster": "demo", "strimzi_io_name": "demo-kafka", "container": "kafka",
                  "kubernetes_pod_name": "demo-.+"}


class WithOperator(LocalClusterTest):
    def start_operator(self):
        self.start("penstock-operator", "--kubeconfig", self.home / "kubeconfig", "--health", f"127.0.0.1:{self.health}",
                   *self.operator_options)

    def operator_as_pod(self):
        """It is none here. This is the chart's, at the address of the process."""
        pod = rendered("deployment")[0]["spec"]["template"]
        pod["metadata"].update(namespace="penstock-system", name="operator")
        pod["spec"]["containers"][0]["ports"][0]["containerPort"] = self.health
        return {**pod, "status": {"podIP": "127.0.0.1"}}

    def setUp(self):
        self.health = free_port()
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-monitoring-")))
        tempfile.tempdir = str(self.enterContext(disk(scratch, 1024)))
        try:
            super().setUp()
        finally:
            tempfile.tempdir = None
        self.write(self.manifests / "vault.yaml", WITH_KEYS)
        wait_until(lambda: len(self.status()["clusters"]) == 2 and self.is_ready(), 120, "both clusters are ready")
        targets = discovered([*self.api("/api/v1/pods")["items"], self.operator_as_pod()])
        self.prometheus = Prometheus(scratch, [one for monitor in rendered("pod_monitors") for one in scrape_configs(monitor, targets)])
        self.addCleanup(self.prometheus.stop)
        self.prometheus.wait(lambda: len(self.prometheus.query("up == 1")) == 5, lambda: f"five answer: {self.prometheus.query('up')}")
        self.prometheus.wait_quiet()

    def work(self):
        kcat(self, "-P", "-t", "test", "-K:", input_text="".join(f"{number}:{'x' * 200}\n" for number in range(300)))
        run([BIN / "kafka-console-consumer", "--topic", "test", "--group", "readers", "--from-beginning", "--max-messages", "280"])

    def strimzi_lacks(self):
        lines = [line.split() for line in pathlib.Path(__file__).with_name("strimzi_series.txt").read_text().splitlines() if line[0] != "#"]
        selectors = [name + "{" + ",".join(f'{label}=~"{STRIMZI_VALUES.get(label, ".+")}"' for label in labels) + "}" for name, *labels in lines]
        return [selector for selector in selectors if not self.prometheus.query(selector)]

    def test_dashboards_have_data_and_a_healthy_cluster_no_alert(self):
        ports = {one["labels"]["pod"]: one["scrapeUrl"].split(":")[2] for one in self.prometheus.ask("targets")["activeTargets"]
                 if "penstock_cluster" in one["labels"]}
        self.assertEqual(ports, {**{f"demo-{number}": "9644/metrics" for number in range(3)}, "vault-0": "9404/metrics"})
        self.assertEqual(len(self.prometheus.query("up")), 5, "each is scraped once")
        for path in [*sorted((CHART / "monitoring/dashboards").glob("*.json")), *OTHER_DASHBOARDS]:
            with self.subTest(path.name):
                self.prometheus.wait(lambda: not dashboards.check(self.prometheus, path)[0],
                                     lambda: f"data for {dashboards.check(self.prometheus, path)[0]}", self.work)
                print("  {}: {} queries have data; not asked: {} of a JVM, {} of the kubelet".format(
                    path.name, *dashboards.check(self.prometheus, path)[1]), flush=True)
        self.prometheus.wait(lambda: not self.strimzi_lacks(), lambda: f"data for {self.strimzi_lacks()}", self.work)
        self.assertEqual(self.prometheus.query('{__name__=~"container_.+"}'), [], "without a kubelet no rule makes up its figures")
        run([BIN / "kafka-console-consumer", "--topic", "test", "--group", "readers", "--timeout-ms", "2000"], check=False)
        self.prometheus.wait_quiet()
        self.assertEqual([rule["name"] for group in self.prometheus.ask("rules")["groups"] for rule in group["rules"] if rule["health"] != "ok"], [])

    def test_PenstockOperatorDown_and_PenstockOperatorFails(self):
        self.kill("penstock-operator")
        try:
            self.prometheus.wait_firing("PenstockOperatorDown", {})
        finally:
            self.start_operator()
        self.prometheus.wait_quiet()
        self.kill("penstock-local")  # The API server is away; the brokers run on.
        try:
            self.prometheus.wait_firing("PenstockOperatorFails", {"namespace": "penstock-system"})
        finally:
            self.start_local()
        self.prometheus.wait_quiet()

    def test_PenstockResourceStalled(self):
        def apply(retention):
            topic = resource("KafkaTopic", "invalid", clusterRef={"name": "demo"}, partitions=1, config={"retention.ms": retention})
            self.write(self.manifests / "invalid.yaml", json.dumps(topic))
        apply("soon")
        self.prometheus.wait_firing("PenstockResourceStalled", {"kind": "KafkaTopic", "namespace": "default", "name": "invalid"})
        apply("3600000")
        self.prometheus.wait_quiet()

    def test_PenstockConnectWorkersDown(self):
        workers = resource("KafkaConnect", "broken", clusterRef={"name": "demo"}, image="unused", command=["/bin/false"])
        self.write(self.manifests / "connect.yaml", json.dumps(workers))
        self.prometheus.wait_firing("PenstockConnectWorkersDown", {"namespace": "default", "connect": "broken"})
        workers["spec"]["replicas"] = 0
        self.write(self.manifests / "connect.yaml", json.dumps(workers))
        self.prometheus.wait_quiet()

    def test_PenstockConnectorFails(self):
        source = self.home / "missing.txt"
        self.write(self.manifests / "connect.yaml", lines_manifests(self.home, {"lines": source}))
        wait_until(lambda: self.prometheus.query("penstock_connector_failed_tasks > 0"), 180, "the task has failed")
        self.prometheus.wait_firing("PenstockConnectorFails", {"namespace": "default", "connector": "lines"})
        source.touch()
        wait_until(lambda: self.prometheus.query("penstock_connector_ready == 1"), 180, "the operator has restarted the task")
        self.prometheus.wait_quiet()

    def test_PenstockNotFaultTolerant(self):
        for pod in self.api("/api/v1/pods")["items"]:
            if pod["metadata"]["name"].startswith("demo-"):
                pod["metadata"]["labels"]["topology.kubernetes.io/zone"] = pod["metadata"]["name"]
                del pod["metadata"]["resourceVersion"]
                self.api(f"/api/v1/namespaces/default/pods/{pod['metadata']['name']}", "PUT", pod)

        def apply(replicas):
            topic = resource("KafkaTopic", "fragile", clusterRef={"name": "demo"}, partitions=1, replicationFactor=replicas)
            self.write(self.manifests / "fragile.yaml", json.dumps(topic))
        apply(1)
        self.prometheus.wait_firing("PenstockNotFaultTolerant", {"cluster": "demo", "domain": "zone"})
        apply(3)
        self.prometheus.wait_quiet()

    def test_PenstockBalancingStalled(self):
        def scale_up(rate):
            self.write(self.cluster_file, self.cluster_text.replace("replicas: 3", f"replicas: 4\n  balancing: {{bytesPerSecond: {rate}}}"))
        for partition in range(3):
            kcat(self, "-P", "-t", "test", "-p", str(partition), input_text=("x" * 16383 + "\n") * 512)
        scale_up("1Ki")

        def write_and_check():
            """Any throttle admits a batch every 10 seconds, so only further writes keep the lag from falling."""
            for partition in range(3):
                kcat(self, "-P", "-t", "test", "-p", str(partition), input_text=("x" * 16383 + "\n") * 64)
            return self.prometheus.query('penstock_balancing_state{state="Stalled"} == 1')
        wait_until(write_and_check, 450, "balancing stalls", interval=8)
        self.prometheus.wait_firing("PenstockBalancingStalled", {"cluster": "demo"})
        scale_up("50Mi")
        # The writes above would fill the test's small disk within an hour, and the forecast remembers their rate.
        self.prometheus.wait(lambda: {alert["labels"]["alertname"] for alert in self.prometheus.alerts()} <= {"PenstockDiskFilling"},
                             lambda: f"the other alerts end: {self.prometheus.alerts()}")


class Causes(unittest.TestCase):
    """One cluster meets them all, one after another."""

    @classmethod
    def setUpClass(cls):
        keeper = unittest.TestCase()
        cls.addClassCleanup(keeper.doCleanups)
        directory = pathlib.Path(keeper.enterContext(tempfile.TemporaryDirectory(prefix="penstock-monitoring-")))
        cls.world = World(keeper, directory)
        cls.prometheus = Prometheus(directory, [{"job_name": "nodes", "static_configs": cls.world.targets()}])
        keeper.addCleanup(cls.prometheus.stop)
        cls.prometheus.wait(lambda: len(cls.prometheus.query("up == 1")) == 4, "four answer")

    def meet(self, name):
        self.prometheus.wait_quiet(name)
        fired = []

        def fires(labels=None, **options):
            self.prometheus.wait_firing(name, {**LABELS, **(labels or {})}, **options)
            fired.append(name)
        self.world.fires = fires
        CAUSES[name](self.world)
        self.assertEqual(fired, [name])

    def test_then_all_of_them_end(self):
        def others():  # This cluster has no operator.
            return [one for one in self.prometheus.alerts() if one["labels"]["alertname"] != "PenstockOperatorDown"]
        self.prometheus.wait(lambda: len(self.prometheus.query("up == 1")) == 4 and not others(), lambda: f"these end: {others()}")


for number, alert in enumerate(CAUSES):
    setattr(Causes, f"test_{number:02}_{alert}", lambda self, name=alert: self.meet(name))

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--dashboards", type=pathlib.Path, metavar="FOLDER")
    args, rest = parser.parse_known_args()
    if args.dashboards:
        OTHER_DASHBOARDS += sorted(args.dashboards.glob("*.json")) or sys.exit(f"{args.dashboards} has no dashboard")
    if os.geteuid() != 0:
        sys.exit("only root can mount the small disks that this needs")
    program("prometheus")  # It cannot be downloaded in the network namespace of WithOperator.
    unittest.main(argv=[sys.argv[0], *rest])
