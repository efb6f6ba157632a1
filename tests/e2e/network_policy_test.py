#!/usr/bin/env python3
"""Runs clusters while kube-router enforces their NetworkPolicies, and checks the table in docs/operations/configure.md.

All connections come from pods, because no policy applies to the node itself.
"""
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from client_pod import Client, start_client
from kubernetes import CLUSTER, ONE_BROKER, OPERATOR_NAMESPACE, NamespaceTest, condition, records, wait_until
from kubernetes_load import IS_OUR_NODE, start_optional_part

REPLICATION, PLAIN, CONTROLLER, SECURE, METRICS, CONSOLE, ADMIN = 9091, 9092, 9093, 9094, 9404, 9640, 9644
BROKER_PORTS = {REPLICATION, PLAIN, CONTROLLER, SECURE, METRICS, ADMIN}
SECURE_LISTENER = {"name": "tls", "port": SECURE, "tls": {}, "authentication": [{"type": "ScramSha512"}]}
SECONDS = 240


@unittest.skipUnless(IS_OUR_NODE, "not a cluster of tests/e2e/cluster")
class NetworkPolicyTest(NamespaceTest):
    @classmethod
    def setUpClass(cls):
        start_optional_part(cls, "kube-router")

    def setUp(self):
        super().setUp()
        self.other = f"{self.namespace}-other"
        self.create_namespace(self.other)
        self.bootstrap = f"demo-bootstrap.{self.namespace}.svc"

    def expect_open(self, client, expected, pod="demo-0", ports=BROKER_PORTS):
        """This waits, because kube-router applies the rules for a new pod or policy asynchronously."""
        host = self.get("pod", pod)["status"]["podIP"]
        wait_until(lambda: client.reachable(host, ports) == expected, 60,
                   lambda: f"{client.name} reaches {expected} of {pod}, but it reaches {client.reachable(host, ports)}")

    def produce_from(self, client, first, count=10):
        client.run(f"kafka-console-producer.sh --bootstrap-server {self.bootstrap}:{PLAIN} --topic test",
                   stdin="\n".join(records(first + count)[first:]) + "\n")

    def wait_in_sync(self):
        def degraded():
            return condition(self.get("kafkacluster", "demo"), "Degraded")
        self.wait_ready("kafkacluster", "demo", SECONDS)
        wait_until(lambda: degraded().get("reason") == "AllInSync", SECONDS, degraded)

    def test_a_cluster_works_and_rolls_with_only_the_documented_ports_open(self):
        listeners = [{"name": "plain", "port": PLAIN}, SECURE_LISTENER]
        self.start_cluster(manifest=CLUSTER + f"  listeners: {json.dumps(listeners)}\n")
        neighbor, outsider = start_client(self, self.namespace, "neighbor"), start_client(self, self.other, "outsider")
        prometheus = start_client(self, self.other, "prometheus", {"app.kubernetes.io/name": "prometheus"})
        # Another broker reaches every port, which shows that they all listen.
        self.expect_open(Client(self.namespace, "demo-1"), BROKER_PORTS)
        self.expect_open(neighbor, {PLAIN, SECURE})
        self.expect_open(outsider, {SECURE})
        self.kubectl("wait", "--for=condition=NetworkPolicyEnforced", "kafkacluster/demo", "--timeout=90s")
        self.expect_open(prometheus, {SECURE})
        self.expect_open(start_client(self, self.other, "collector", {"penstock.dev/collects-metrics": "true"}), {SECURE})
        self.expect_open(start_client(self, self.namespace, "collector", {"penstock.dev/collects-metrics": "true"}),
                         {PLAIN, SECURE, METRICS})
        self.expect_open(start_client(self, self.other, "namesake", {"penstock.dev/cluster": "demo"}), {SECURE})
        self.expect_open(start_client(self, OPERATOR_NAMESPACE, self.namespace), {SECURE, REPLICATION, METRICS, ADMIN})
        self.assertEqual(outsider.reachable(self.bootstrap, {PLAIN, SECURE}), {SECURE})
        host = self.get("pod", "demo-0")["status"]["podIP"]
        self.kubectl("label", "namespace", self.other, "penstock.dev/collects-metrics=true")
        self.expect_open(prometheus, {SECURE, METRICS})
        scrape = prometheus.run(f"nc -w 30 {host} {METRICS}", stdin="GET /metrics HTTP/1.1\r\nHost: broker\r\nConnection: close\r\n\r\n")
        self.assertIn("\npenstock_", scrape)
        self.kubectl("label", "namespace", self.other, "penstock.dev/collects-metrics-")

        self.produce_from(neighbor, 0)
        before = self.uids()
        self.patch("kafkacluster", "demo", {"config": {"log.retention.hours": 48}})
        self.wait_in_sync()
        for pod in ("demo-0", "demo-1", "demo-2"):
            self.assertNotEqual(self.uids()[pod], before[pod])
            self.expect_open(outsider, {SECURE}, pod)
        self.produce_from(neighbor, 10)
        consumed = neighbor.run(f"kafka-console-consumer.sh --bootstrap-server {self.bootstrap}:{PLAIN} --topic test --from-beginning "
                                "--max-messages 20 --timeout-ms 30000")
        self.assertCountEqual(consumed.split(), records(20))

    def check_console(self, allowed, denied):
        self.wait_ready("pod", "demo-console-0")
        self.expect_open(allowed, {CONSOLE}, "demo-console-0", {CONSOLE})
        self.expect_open(denied, set(), "demo-console-0", {CONSOLE})
        request = ("POST /api/topics HTTP/1.1\r\nHost: localhost:9640\r\nConnection: close\r\n"
                   "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}")
        def topics():
            return allowed.run(f"nc -w 30 demo-console.{self.namespace}.svc {CONSOLE}", stdin=request)
        wait_until(lambda: '"test"' in topics(), 60, topics)

    def test_peers_replace_the_default_and_none_opens_every_port(self):
        self.start_cluster(manifest=ONE_BROKER + "  console: {}\n")
        ports = BROKER_PORTS - {SECURE}
        neighbor, outsider = start_client(self, self.namespace, "neighbor"), start_client(self, self.other, "outsider")
        self.expect_open(neighbor, {PLAIN})
        self.expect_open(outsider, set())
        self.check_console(neighbor, outsider)

        peers = [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.other}}}]
        self.patch("kafkacluster", "demo", {"listeners": [{"name": "plain", "port": PLAIN, "networkPolicyPeers": peers}]})
        self.wait_in_sync()
        self.expect_open(neighbor, set())
        self.expect_open(outsider, {PLAIN})
        self.check_console(outsider, neighbor)
        self.produce_from(outsider, 0)
        # The operator is not among the peers, and must still manage topics.
        self.patch("kafkatopic", "test", {"partitions": 4})
        self.wait_ready("kafkatopic", "test")
        self.assertEqual(self.consume(10), records(10))

        self.patch("kafkacluster", "demo", {"listeners": [{"name": "plain", "port": PLAIN}], "networkPolicy": "None"})
        self.wait_in_sync()
        self.expect_open(outsider, ports)


if __name__ == "__main__":
    unittest.main(verbosity=2)
