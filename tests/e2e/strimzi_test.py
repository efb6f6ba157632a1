#!/usr/bin/env python3
"""Resources in the shape of Strimzi's examples import, apply and become Ready, and their clients connect. Strimzi itself does not run."""
import base64
import json
import os
import shlex
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import pages  # noqa: E402
from kubernetes import BIN, CALL_SECONDS, ROOT, NamespaceTest, kubectl, records  # noqa: E402

INPUTS = ROOT / "tests/e2e/strimzi"
READY_SECONDS = 150


def strimzi_crds(version):
    """Returns CRDs that store Strimzi's resources without checking them."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
         "metadata": {"name": f"{kind.lower()}s.kafka.strimzi.io"},
         "spec": {"group": "kafka.strimzi.io", "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                  "versions": [{"name": version, "served": True, "storage": True, "schema": schema}]}}
        for kind in ("Kafka", "KafkaNodePool", "KafkaTopic", "KafkaUser", "KafkaConnect")]})


class StrimziTest(NamespaceTest):
    def setUp(self):
        # In kubectl's usual cache, Strimzi's kinds would hide ours from later tests.
        self.enterContext(mock.patch.dict(os.environ, KUBECACHEDIR=self.enterContext(tempfile.TemporaryDirectory())))
        super().setUp()

    def install_strimzi(self, version, file):
        crds = strimzi_crds(version)
        kubectl("create", "-f", "-", stdin=crds)
        self.addCleanup(kubectl, "delete", "-f", "-", stdin=crds)
        kubectl("wait", "--for=condition=Established", "-f", "-", stdin=crds)
        self.kubectl("apply", "-f", INPUTS / file)

    def run_import(self, *arguments, status=0, stdin=None):
        done = subprocess.run([BIN / "penstock", "import", "strimzi", *arguments], input=stdin, capture_output=True, text=True,
                              timeout=CALL_SECONDS)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def wait_all_ready(self):
        for kind in ("kafkacluster", "ktp", "kus"):
            for item in self.items(kind):
                try:
                    self.wait_ready(kind, item["metadata"]["name"], READY_SECONDS)
                except AssertionError:
                    self.fail(f"{kind}: {self.get(kind, item['metadata']['name']).get('status')}\n{self.kubectl('get', 'pods').stdout}")

    def secret(self, name):
        return {key: base64.b64decode(value).decode(errors="replace") for key, value in self.get("secret", name)["data"].items()}

    def tool(self, name, port, properties, arguments, **options):
        command = (f"/opt/kafka/bin/kafka-{name}.sh --bootstrap-server main-bootstrap.{self.namespace}.svc:{port} "
                   f"--command-config <(printf %s {shlex.quote(properties)}) {arguments}")
        return self.in_pod(command, pod="main-0", **options)

    def check_round_trip(self, write_port, write_properties, read_port, read_properties):
        self.tool("console-producer", write_port, write_properties, "--topic orders", stdin="\n".join(records(5)) + "\n")
        read = self.tool("console-consumer", read_port, read_properties,
                         "--topic orders --group shop --from-beginning --max-messages 5 --timeout-ms 30000")
        self.assertEqual(sorted(read.stdout.split()), records(5))

    def trust(self):
        listeners = self.get("kafkacluster", "main")["status"]["listeners"]
        certificate = next(one["caCertificate"] for one in listeners if one["name"] == "tls").replace("\n", "\\n")
        return f"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates={certificate}\n"

    def test_a_single_node_from_a_file(self):
        self.apply(self.run_import("-f", INPUTS / "single-node.yaml", "--name", "main").stdout)
        self.wait_all_ready()
        self.check_round_trip(9092, "", 9093, self.trust())
        self.assertRegex(self.tool("topics", 9092, "", "--describe --topic orders").stdout, r"PartitionCount: 2.*retention.ms=3600000")

    def test_pools_and_mutual_tls_next_to_a_live_cluster(self):
        self.install_strimzi("v1", "mutual-tls.yaml")
        for name in ("events-clients-ca", "shop"):
            self.kubectl("create", "secret", "generic", name, "--from-literal=owner=strimzi")
        blocks, _ = pages.blocks.of_page(ROOT, ROOT / "docs/migrating/strimzi.md")
        [steps] = [block.text for block in blocks if block.note == "tests/e2e/strimzi_test.py"]
        reader = pages.Reader()
        self.addCleanup(reader.close)
        reader.environment["KUBECONFIG"] = os.environ["KUBECONFIG"]
        status, output = reader.type(steps.replace("-n kafka", f"-n {self.namespace}"))
        self.assertEqual(status, 0, output)
        self.wait_all_ready()
        self.assertEqual(len(self.items("pod", "-l", "penstock.dev/cluster=main")), 6)
        properties = self.secret("shop-penstock")["client.properties"]
        self.check_round_trip(9093, properties, 9093, properties)
        self.assertEqual(self.tool("topics", 9093, properties, "--list").stdout.split(), ["orders"])
        for name in ("events-clients-ca", "shop"):
            self.assertEqual(self.secret(name), {"owner": "strimzi"})

        listed = self.kubectl("get", "kafkas,kafkanodepools,kafkatopics.kafka.strimzi.io,kafkausers.kafka.strimzi.io", "-o", "yaml")
        self.assertEqual(self.run_import("-f", "-", "--name", "main", stdin=listed.stdout).stdout,
                         (reader.folder / "penstock.yaml").read_text())

    def test_scram_from_a_live_cluster_into_another_namespace(self):
        self.install_strimzi("v1beta2", "scram.yaml")
        self.apply("apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaConnect\nmetadata: {name: sinks}\n")
        old, self.namespace = self.namespace, f"{self.namespace}-new"
        self.create_namespace(self.namespace)
        done = self.run_import("-n", old, "--name", "main", "--to-namespace", self.namespace, status=2)
        self.assertIn(f"warning: KafkaConnect {old}/sinks", done.stderr)
        self.assertIn(f"warning: KafkaUser {old}/shop, spec.authentication.password.valueFrom.secretKeyRef.name", done.stderr)
        self.kubectl("create", "secret", "generic", "passwords", "--from-literal=shop=the-old-password")
        self.assertIn("the label penstock.dev/password-source=true", done.stderr)
        self.kubectl("label", "secret", "passwords", "penstock.dev/password-source=true")
        kubectl("apply", "-f", "-", stdin=done.stdout)
        self.wait_all_ready()
        unchanged = ("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config="
                     'org.apache.kafka.common.security.scram.ScramLoginModule required username="shop" password="the-old-password";\n')
        self.check_round_trip(9092, unchanged, 9093, self.secret("shop")["client.properties"])
        refused = self.tool("topics", 9092, unchanged.replace("the-old", "another"), "--list", check=False)
        self.assertRegex(refused.stdout + refused.stderr, "(?i)authentication")
        self.assertNotEqual(refused.returncode, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
