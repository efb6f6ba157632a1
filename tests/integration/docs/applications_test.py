#!/usr/bin/env python3
"""Runs the programs of "Connect an application" with the Secret of the production example's user, before and after a rotation."""
import base64
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import libraries
import yaml
from applications import EXAMPLES, GO, build, consumed_own_order
from local_cluster import READY_SECONDS, ROOT, LocalClusterTest
from penstock import BIN, run, wait_until

PRODUCTION = ROOT / "manifests/examples/production"
USER = "/apis/penstock.dev/v1alpha1/namespaces/shop/kafkausers/shop.api"
DEPLOYMENT = yaml.safe_load((EXAMPLES / "deployment.yaml").read_text())
POD = DEPLOYMENT["spec"]["template"]["spec"]
VARIABLE = POD["containers"][0]["env"][0]


def production_on_one_broker():
    """Returns the example's resources with its listeners, authorization and ACLs, but without replication or backups."""
    resources = [one for path in sorted(PRODUCTION.glob("*.yaml")) for one in yaml.safe_load_all(path.read_text())]
    cluster, topic = (next(one for one in resources if one["kind"] == kind) for kind in ("KafkaCluster", "KafkaTopic"))
    spec = {key: cluster["spec"][key] for key in ("storage", "config", "listeners", "authorization", "allowedNamespaces")}
    spec["config"]["group.initial.rebalance.delay.ms"] = 0
    spec["allowedNamespaces"][0]["limits"]["minReplicationFactor"] = 1
    cluster["spec"] = {**spec, "replicas": 1}
    topic["spec"].update(replicationFactor=1, minInSyncReplicas=1)
    return resources


class PageTest(unittest.TestCase):
    def test_the_page_shows_the_tested_files(self):
        page = (ROOT / "docs/start/applications.md").read_text()
        for name, language in (("deployment.yaml", "yaml"), ("spring/src/main/resources/application.properties", "properties"),
                               ("spring/src/main/java/shop/Orders.java", "java"), ("python/orders.py", "python"),
                               ("go/main.go", "go"), ("node/orders.mjs", "javascript")):
            self.assertTrue(f"```{language}\n{(EXAMPLES / name).read_text()}```\n" in page, f"The page differs from {name}")

    def test_the_examples_require_the_tested_libraries(self):
        self.assertEqual((EXAMPLES / "python/requirements.txt").read_text(), f"confluent-kafka=={libraries.VERSIONS['confluent-kafka']}\n")
        package = json.loads((EXAMPLES / "node/package.json").read_text())
        self.assertEqual(package["dependencies"], {"kafkajs": libraries.VERSIONS["kafkajs"]})


@unittest.skipUnless(GO, "needs Go (scripts/install-tools)")
class ProgramsTest(LocalClusterTest):
    starts_empty = True

    @classmethod
    def setUpClass(cls):
        # setUp() enters a network namespace, in which nothing can be downloaded.
        cls.commands = build(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())), sys.executable)

    def mount(self, name):
        """Writes the Secret that the Deployment mounts to a new directory. The local runtime has no DNS for Services."""
        mount = next(one for one in POD["containers"][0]["volumeMounts"] if one["mountPath"] == VARIABLE["value"])
        secret = next(one["secret"]["secretName"] for one in POD["volumes"] if one["name"] == mount["name"])
        directory = self.home / name
        directory.mkdir()
        for key, value in self.api(f"/api/v1/namespaces/{DEPLOYMENT['metadata']['namespace']}/secrets/{secret}")["data"].items():
            (directory / key).write_bytes(base64.b64decode(value).replace(b"demo-bootstrap.kafka.svc", b"localhost"))
        return directory

    def wait_for_topics(self, secret, expected):
        command = [BIN / "penstock", "topics", "--list", "--command-config", secret / "client.properties"]
        wait_until(lambda: expected in run(command, check=False).stdout, READY_SECONDS, expected)

    def check_programs(self, secret, **variables):
        self.wait_for_topics(secret, "shop.orders")
        started = {}
        for name, command in self.commands.items():
            log = self.home / f"{name}-{secret.name}.log"
            process = self.enterContext(subprocess.Popen(command, stdout=self.enterContext(log.open("w")), stderr=subprocess.STDOUT,
                                                         env={**os.environ, **variables, VARIABLE["name"]: str(secret)}))
            self.addCleanup(process.kill)
            started[log] = process
        for log, process in started.items():
            def output():
                return f"{log.name}:\n{log.read_text()[-5000:]}"
            wait_until(lambda: process.poll() is not None or consumed_own_order(log.read_text()), 2 * READY_SECONDS, output)
            self.assertIsNone(process.poll(), output())
            process.terminate()
        for log, process in started.items():
            # A JVM exits with 143 after it has handled SIGTERM.
            self.assertIn(process.wait(READY_SECONDS), (0, 143), log.read_text()[-5000:])

    def test_each_program_produces_and_consumes_before_and_after_a_rotation(self):
        self.write(self.cluster_file, yaml.safe_dump_all(production_on_one_broker()))
        wait_until(lambda: self.api("/api/v1/namespaces/shop/secrets")["items"], READY_SECONDS, self.logs)
        original = self.mount("original")
        self.check_programs(original)

        self.api(USER, "PATCH", {"metadata": {"annotations": {"penstock.dev/rotate": "1"}}})
        wait_until(lambda: "formerPasswordUntil" in self.api(USER)["status"], READY_SECONDS, "the rotation")
        rotated = self.mount("rotated")
        self.assertNotEqual((original / "sasl.mechanism").read_text(), (rotated / "sasl.mechanism").read_text())
        self.wait_for_topics(original, "shop.orders")
        self.api(USER, "PATCH", {"spec": {"authentication": {"rotationOverlap": "0s"}}})
        self.wait_for_topics(original, "Authentication failed")
        self.check_programs(rotated, KAFKA_CLIENT_RACK="zone-a")


if __name__ == "__main__":
    unittest.main(verbosity=2)
