#!/usr/bin/env python3
"""`penstock import` reads each kind of file input, and `penstock up` runs its result."""
import base64
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from isolation import use_default_ports  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402

PASSWORD_SOURCE = {"penstock.dev/password-source": "true"}
INPUTS = pathlib.Path(__file__).resolve().parents[2] / "e2e/strimzi"
SINGLE_NODE = (INPUTS / "single-node.yaml").read_text()


def setUpModule():
    use_default_ports()


class ImportTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-import-")))

    def penstock(self, *arguments, status=0, stdin=""):
        environment = {**os.environ, "PENSTOCK_HOME": str(self.directory / "home"), "KUBECONFIG": str(self.directory / "absent")}
        done = subprocess.run([BIN / "penstock", *arguments], env=environment, input=stdin, capture_output=True, text=True, timeout=180)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def run_import(self, *arguments, **options):
        return self.penstock("import", "strimzi", "--name", "main", *arguments, **options)

    def test_files_directories_and_lists_give_the_same_result(self):
        expected = self.run_import("-f", INPUTS / "single-node.yaml").stdout
        documents = list(yaml.safe_load_all(SINGLE_NODE))
        for number, document in enumerate(reversed(documents)):
            (self.directory / f"{number}.json").write_text(json.dumps(document))
        self.assertEqual(self.run_import("-f", self.directory).stdout, expected)
        listed = yaml.safe_dump({"apiVersion": "v1", "kind": "List", "items": documents})
        self.assertEqual(self.run_import("-f", "-", stdin=listed).stdout, expected)
        as_json = self.run_import("-f", "-", "-o", "json", stdin=listed)
        self.assertEqual(json.loads(as_json.stdout)["resources"], list(yaml.safe_load_all(expected)))
        self.assertEqual(as_json.stderr, "")

    def test_the_exit_status_is_that_of_the_worst_finding(self):
        for status, old, new, heading in (
                (2, "version: 4.3.1", "novelty: 1", "warning: Kafka sandbox, spec.kafka.novelty (standard input, line 8)"),
                (3, "type: internal, tls: true", "type: nodeport, tls: true", "security: Kafka sandbox, spec.kafka.listeners[1]"),
                (1, "partitions: 2", "partitions: two", "error: KafkaTopic orders, spec.partitions"),
                (1, "tls: true}", "tls: true, tls: false}", "error: standard input: line 11: ")):
            with self.subTest(new):
                done = self.run_import("-f", "-", status=status, stdin=SINGLE_NODE.replace(old, new))
                self.assertIn(heading, done.stderr)
                self.assertEqual(done.stdout == "", status == 1)
        self.assertIn("absent.yaml", self.run_import("-f", self.directory / "absent.yaml", status=1).stderr)

    def test_penstock_up_runs_the_result(self):
        manifests = self.directory / "penstock.yaml"
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "passwords", "labels": PASSWORD_SOURCE},
                  "data": {"shop": base64.b64encode(b"the-old-password").decode()}}
        imported = self.run_import("-f", INPUTS / "scram.yaml", "-n", "kafka", "--to-namespace", "default", status=2)
        manifests.write_text(f"{imported.stdout}---\n{yaml.safe_dump(secret)}")
        self.addCleanup(self.penstock, "down")
        self.penstock("up", "--detach", "--manifests", manifests)
        kcat = ("kcat", "-b", "localhost:9092", "-t", "orders", "-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.mechanism=SCRAM-SHA-512",
                "-Xsasl.username=shop", "-Xsasl.password=the-old-password")
        # `penstock up` waits for clusters and topics, but not for users.
        wait_until(lambda: "partition 0" in run([*kcat, "-L"], check=False).stdout, 60, "the user has its password and ACLs")
        run([*kcat, "-P"], "imported\n")
        self.assertEqual(run([*kcat, "-C", "-e", "-q"]).stdout, "imported\n")

    def test_external_listeners_and_the_user_become_ready_and_serve(self):
        manifests = self.directory / "penstock.yaml"
        imported = self.run_import("-f", INPUTS / "external.yaml", status=2)
        self.assertIn("No request needs IdempotentWrite", imported.stderr)
        manifests.write_text(imported.stdout)
        self.penstock("apply", "--dry-run", "-f", manifests)
        self.addCleanup(self.penstock, "down")
        self.penstock("up", "--detach", "--manifests", manifests)
        server = yaml.safe_load((self.directory / "home/kubeconfig").read_text())["clusters"][0]["cluster"]["server"]

        def get(group, path):
            with urllib.request.urlopen(f"{server}/{group}/namespaces/default/{path}") as response:
                return json.load(response)

        def status(path):
            return get("apis/penstock.dev/v1alpha1", path).get("status", {})
        for path in ("kafkatopics/sales", "kafkausers/till"):
            wait_until(lambda: any((one["type"], one["status"]) == ("Ready", "True") for one in status(path).get("conditions", [])),
                       60, f"{path} is Ready")
        properties = self.directory / "client.properties"
        properties.write_bytes(base64.b64decode(get("api/v1", "secrets/till-penstock")["data"]["client.properties"]))
        listeners = status("kafkaclusters/main")["listeners"]
        self.assertEqual(len(listeners), 2)
        for number, listener in enumerate(listeners, 1):
            client = ("--bootstrap-server", listener["bootstrapServers"], "--command-config", properties, "--topic", "sales")
            round_robin = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner"
            self.penstock("produce", *client, "--command-property", round_robin, stdin="a\nb\n")
            consumed = self.penstock("consume", *client, "--from-beginning", "--max-messages", str(2 * number))
            self.assertCountEqual(consumed.stdout.split(), ["a", "b"] * number)

    def test_bitnamis_clients_keep_their_passwords_and_mechanisms(self) -> None:
        values = {"kafka": {"controller": {"replicaCount": 1},
                            "sasl": {"client": {"users": ["a", "Web_Shop"], "passwords": "first,s3cret"}},
                            "provisioning": {"enabled": True, "topics": [{"name": "New_Orders", "partitions": 2}]}}}
        imported = self.penstock("import", "bitnami", "-f", "-", "--release", "shop", "--chart-version", "29.3.14", "--name", "main",
                                 status=2, stdin=yaml.safe_dump(values))
        self.assertNotIn("s3cret", imported.stdout + imported.stderr)
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop-kafka-user-passwords", "labels": PASSWORD_SOURCE},
                  "data": {"client-passwords": base64.b64encode(b"first,s3cret").decode()}}
        manifests = self.directory / "penstock.yaml"
        manifests.write_text(f"{imported.stdout}---\n{yaml.safe_dump(secret)}")
        self.addCleanup(self.penstock, "down")
        self.penstock("up", "--detach", "--manifests", manifests)
        mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]
        for mechanism in mechanisms:
            kcat = ("kcat", "-b", "localhost:9092", "-t", "New_Orders", "-Xsecurity.protocol=SASL_PLAINTEXT",
                    f"-Xsasl.mechanism={mechanism}", "-Xsasl.username=Web_Shop", "-Xsasl.password=s3cret")
            wait_until(lambda: "partition 1" in run([*kcat, "-L"], check=False).stdout, 60, f"the user authenticates with {mechanism}")
            run([*kcat, "-P"], f"{mechanism}\n")
        self.assertCountEqual(run([*kcat, "-C", "-e", "-q"]).stdout.split(), mechanisms)

    def test_a_mirrored_cluster_does_not_lose_its_addresses_to_the_new_one(self) -> None:
        values = "externalAccess: {enabled: true, service: {loadBalancerIPs: [192.0.2.1]}}"
        for options, is_kept in (([], True), (["--mirror"], False), (["--addresses", "new"], False),
                                 (["--mirror", "--addresses", "keep"], True)):
            done = self.penstock("import", "bitnami", "-f", "-", *options, status=3, stdin=values)
            self.assertEqual("192.0.2.1" in done.stdout, is_kept, options)

    def test_the_dry_run_refuses_what_the_import_refuses(self):
        cause = "Invalid value 7d for configuration retention.ms"
        topic = "kind: KafkaTopic\nmetadata: {name: a, labels: {strimzi.io/cluster: b}}\nspec:\n  config: {retention.ms: 7d}\n"
        self.assertIn(cause, self.run_import("-f", "-", status=1, stdin=f"apiVersion: kafka.strimzi.io/v1\n{topic}").stderr)
        ours = f"apiVersion: penstock.dev/v1alpha1\n{topic}  clusterRef: {{name: b}}\n"
        dry_run = self.penstock("apply", "--dry-run", "-f", "-", status=1, stdin=ours)
        self.assertIn(f"line 5, spec.config.retention.ms: {cause}", dry_run.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
