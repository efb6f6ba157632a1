#!/usr/bin/env python3
"""Tests spec.defaultQuotas and spec.clientZones against a real broker, on the local runtime."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import READY_SECONDS, LocalClusterTest
from penstock import BIN, run, wait_until

CLUSTER = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo"
FIELDS = """spec:
  defaultQuotas: {producerByteRate: 1Mi, requestPercentage: 75}
  clientZones:
    ranges:
    - {cidr: 10.0.0.0/24, zone: a}
    - {cidr: 10.0.1.0/24, zone: a}
    - {cidr: "fd00::/64", zone: ""}
"""
DEFAULT_USER = ("--entity-type", "users", "--entity-default")
ANONYMOUS_CLIENTS = ("--entity-type", "users", "--entity-name", "ANONYMOUS", "--entity-type", "clients")
DEFAULT_BROKER = ("--entity-type", "brokers", "--entity-default")


class ClientSettings(LocalClusterTest):
    changes = (("replicas: 3", "replicas: 1"), ("replicationFactor: 3", "replicationFactor: 1"),
               ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def configs(self, *arguments):
        return run([BIN / "penstock", "kafka-configs.sh", "--bootstrap-server", self.bootstrap, *arguments]).stdout

    def wait_for(self, entity, text, is_present=True):
        wait_until(lambda: (text in self.configs("--describe", *entity)) == is_present, READY_SECONDS,
                   lambda: f"{text} is {'set' if is_present else 'removed'}: {self.configs('--describe', *entity)}\n{self.logs()}")

    def test_both_fields_are_applied_and_removed_without_a_restart(self):
        pid = self.brokers()[0]["pid"]
        original = self.cluster_file.read_text()
        self.configs("--alter", *DEFAULT_USER, "--add-config", "consumer_byte_rate=5000000")

        self.write(self.cluster_file, original.replace("spec:\n", FIELDS))
        self.wait_for(DEFAULT_USER, "producer_byte_rate=1048576")
        self.wait_for((*ANONYMOUS_CLIENTS, "--entity-default"), "request_percentage=75")
        self.wait_for((*ANONYMOUS_CLIENTS, "--entity-name", "penstock-operator"), "request_percentage")
        self.wait_for(DEFAULT_BROKER, "penstock.client.zones=10.0.0.0/23=a,fd00::/64=")
        wait_until(lambda: self.api(CLUSTER)["status"].get("clientZones") == {"state": "Applied", "ranges": 2}, READY_SECONDS, self.logs)

        self.write(self.cluster_file, original)
        self.wait_for(DEFAULT_BROKER, "penstock.client.zones", is_present=False)
        self.wait_for(DEFAULT_USER, "producer_byte_rate", is_present=False)
        self.wait_for(ANONYMOUS_CLIENTS, "request_percentage", is_present=False)
        self.wait_for(DEFAULT_USER, "consumer_byte_rate=5000000")
        self.assertEqual(self.brokers()[0]["pid"], pid)


if __name__ == "__main__":
    unittest.main(verbosity=2)
