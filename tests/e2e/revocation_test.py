#!/usr/bin/env python3
"""On manifests/examples/production, a revoked user's running consumer stops, and another user's consumer notices nothing."""
import base64
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from client_pod import start_client
from kubernetes import READY_SECONDS, kubectl, wait_until
from production import ProductionTest, diagnostics, wait_for

RECORDS = 30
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

    def wait_until_stopped(self):
        """librdkafka retries a failed authentication, so the consumer only exits if it loses its ACLs first."""
        def has_stopped():
            rejected_by = set(re.findall(r"9094/(\d): SASL authentication error", self.errors.read_text()))
            return rejected_by == {"0", "1", "2"} or self.process.poll() is not None
        wait_until(has_stopped, READY_SECONDS, self.errors.read_text)


class RevocationTest(ProductionTest):
    def send(self, word, *consumers):
        """Produces records with many keys, and waits until these consumers have all of them."""
        self.plugin("produce", "shop.orders", "-K", ":", stdin="".join(f"{key}:{word}\n" for key in range(RECORDS)))
        for one in consumers:
            wait_until(lambda one=one: one.records().count(word) >= RECORDS, READY_SECONDS,
                       lambda one=one: f"{word}: {one.errors.read_text()}{diagnostics()}")

    def test_a_revoked_consumer_stops_and_stays_out(self):
        pod = start_client(self, "kafka", "consumers", {"team": "platform"})
        leaked, other = Consumer(self, pod, "shop", "shop.api"), Consumer(self, pod, "kafka", "admin")
        self.send("before", leaked, other)

        kubectl("-n", "shop", "annotate", "kafkauser/shop.api", "penstock.dev/revoke=leak")
        kubectl("-n", "shop", "wait", "kafkauser/shop.api", "--for=jsonpath={.status.lastHandledRevocation}=leak")
        leaked.wait_until_stopped()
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
        renewed.wait_until_stopped()
        self.send("deleted", other)
        self.assertEqual(set(leaked.records()), {"before"})
        self.assertNotIn("deleted", renewed.records())
        self.assertNotIn("uthenticat", other.errors.read_text())


if __name__ == "__main__":
    unittest.main(verbosity=2)
