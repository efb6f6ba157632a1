#!/usr/bin/env python3
"""On manifests/examples/production, a revoked user's running consumer stops, and another user's consumer notices nothing."""
import base64
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from client_pod import start_client
from kubernetes import READY_SECONDS, kubectl, wait_until
from production import ProductionTest, diagnostics, wait_for

PARTITIONS = 6
CONSUME = "exec kafka-console-consumer.sh --command-config /dev/stdin --topic shop.orders --from-beginning --group"


class Consumer:
    """Runs in a pod, with the credentials that the user's Secret has now."""

    def __init__(self, test, pod, namespace, user):
        directory = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.output, self.errors = directory / "output", directory / "errors"
        secret = json.loads(kubectl("-n", namespace, "get", "secret", user, "-o", "json").stdout)
        self.properties = base64.b64decode(secret["data"]["client.properties"]).decode()
        command = ["kubectl", "-n", "kafka", "exec", "-i", pod.name, "--", "bash", "-c", f"{CONSUME} shop.{directory.name}"]
        with self.output.open("w") as output, self.errors.open("w") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=errors)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        self.process.stdin.write(self.properties.encode())
        self.process.stdin.close()

    def records(self):
        return self.output.read_text().split()


class RevocationTest(ProductionTest):
    def send(self, word, *consumers):
        """Produces a record to each partition, and waits until these consumers have all of them."""
        for partition in range(PARTITIONS):
            self.plugin("produce", "shop.orders", "--partition", partition, stdin=word + "\n")
        for one in consumers:
            wait_until(lambda one=one: one.records().count(word) >= PARTITIONS, READY_SECONDS,
                       lambda one=one: f"{word}: {one.errors.read_text()}{diagnostics()}")

    def test_a_revoked_consumer_stops_and_stays_out(self):
        pod = start_client(self, "kafka", "consumers", {"team": "platform"})
        leaked, other = Consumer(self, pod, "shop", "shop.api"), Consumer(self, pod, "kafka", "admin")
        self.send("before", leaked, other)

        kubectl("-n", "shop", "annotate", "kafkauser/shop.api", "penstock.dev/revoke=leak")
        kubectl("-n", "shop", "wait", "kafkauser/shop.api", "--for=jsonpath={.status.lastHandledRevocation}=leak")
        wait_until(lambda: leaked.process.poll() is not None, READY_SECONDS, lambda: f"the consumer exits: {leaked.errors.read_text()}")
        self.assertIn("Authentication failed", leaked.errors.read_text())
        renewed = Consumer(self, pod, "shop", "shop.api")
        self.send("after", other, renewed)
        self.assertEqual(other.errors.read_text(), "")

        self.kubectl("delete", "pod", "demo-0")
        wait_for("kafka", "pod/demo-0", "kafkacluster/demo")
        self.send("restarted", other, renewed)
        retry = kubectl("-n", "kafka", "exec", "-i", "demo-0", "--", "kafka-topics.sh", "--command-config", "/dev/stdin", "--list",
                        "--bootstrap-server", "demo-0.demo-brokers.kafka.svc:9094", stdin=leaked.properties, check=False)
        self.assertIn("Authentication failed", retry.stdout + retry.stderr)

        kubectl("-n", "shop", "delete", "kafkauser/shop.api")
        wait_until(lambda: renewed.process.poll() is not None, READY_SECONDS, lambda: f"the consumer exits: {renewed.errors.read_text()}")
        self.send("deleted", other)
        self.assertEqual(set(leaked.records()), {"before"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
