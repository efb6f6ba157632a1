#!/usr/bin/env python3
"""Tests that a bad change, or the deletion of an object that the operator owns, leaves no dead end."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import LocalClusterTest  # noqa: E402
from penstock import BIN, kcat, run, wait_until  # noqa: E402

CLUSTER = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo"
CORE = "/api/v1/namespaces/default"
OWNED = (f"{CORE}/secrets", f"{CORE}/configmaps", f"{CORE}/services", f"{CORE}/serviceaccounts", f"{CORE}/pods",
         "/apis/policy/v1/namespaces/default/poddisruptionbudgets", "/apis/apps/v1/namespaces/default/statefulsets")
BAD_CONFIG = "  config:\n    socket.request.max.bytes: 100\n"


class RollbackTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.records = 0
        self.produce()

    def produce(self):
        for partition in range(3):
            kcat(self, "-P", "-t", "test", "-p", str(partition), input_text=f"{'x' * 1000}\n")
            self.records += 1

    def apply(self, config="  config:\n"):
        """Replaces the line that begins the manifest's spec.config."""
        generation = self.api(CLUSTER)["metadata"]["generation"]
        self.write(self.cluster_file, self.cluster_text.replace("  config:\n", config))
        wait_until(lambda: self.api(CLUSTER)["status"]["observedGeneration"] > generation, 60, "the operator has seen the change")

    def condition(self, kind):
        return next(one for one in self.api(CLUSTER)["status"]["conditions"] if one["type"] == kind)

    def wait_condition(self, kind, reason, seconds=300):
        try:
            wait_until(lambda: self.condition(kind)["reason"] == reason, seconds, f"{kind} has the reason {reason}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.api(CLUSTER)['status']}\n{self.logs()}") from None

    def uids(self, collection=f"{CORE}/pods"):
        return {item["metadata"]["name"]: item["metadata"]["uid"] for item in self.api(collection)["items"]}

    def check_converges(self):
        self.wait_condition("Ready", "AllBrokersReady", 400)
        self.wait_condition("Degraded", "AllInSync")
        self.produce()
        self.assertEqual(len(kcat(self, "-C", "-t", "test", "-e", "-q").stdout.split()), self.records)

    def test_a_canary_that_cannot_serve_is_reverted(self):
        before = self.uids()
        self.apply(BAD_CONFIG)
        self.wait_condition("Stalled", "RolloutReverted")
        self.apply()
        self.check_converges()
        self.assertEqual(len(before.items() - self.uids().items()), 1)

    def test_a_bad_config_can_be_reverted_from_any_number_of_brokers(self):
        for count in (1, 2, 3):
            with self.subTest(brokers=count):
                before = self.uids()
                self.apply("  rollout: {onFailure: Halt}\n" + BAD_CONFIG)
                self.wait_condition("Stalled", "CanaryFailed")
                for pod, _ in sorted(before.items() & self.uids().items())[:count - 1]:
                    self.api(f"{CORE}/pods/{pod}", "DELETE")
                    wait_until(lambda pod=pod, old=before[pod]: self.uids().get(pod, old) != old, 120, f"{pod} is recreated")
                self.apply()
                self.check_converges()

    def test_a_connection_limit_that_locks_the_operator_out_can_be_reverted(self):
        self.apply("  config:\n    max.connections.per.ip: 1\n")
        wait_until(lambda: any("max.connections.per.ip" in text for text in self.events("ConfigChanged")), 120, "the limit is set")
        old = self.uids()["demo-1"]
        self.api(f"{CORE}/pods/demo-1", "DELETE")
        wait_until(lambda: self.uids().get("demo-1", old) != old, 120, "demo-1 starts with the limit")
        self.apply()
        pod = self.api(f"{CORE}/pods/demo-0")
        [port] = [one["containerPort"] for one in pod["spec"]["containers"][0]["ports"] if one["name"] == "controller"]
        run([BIN / "kafka-configs.sh", "--bootstrap-controller", f"{pod['status']['podIP']}:{port}", "--alter", "--broker-defaults",
             "--delete-config", "max.connections.per.ip"])
        self.check_converges()

    def test_each_owned_object_can_be_deleted(self):
        for collection in OWNED:
            for name, uid in self.uids(collection).items():
                with self.subTest(name=name):
                    self.api(f"{collection}/{name}", "DELETE")
                    wait_until(lambda where=collection, name=name, old=uid: self.uids(where).get(name, old) != old, 150,
                               f"{name} is recreated")
                    self.check_converges()


if __name__ == "__main__":
    unittest.main(verbosity=2)
