#!/usr/bin/env python3
"""Karapace works with the settings of each example in docs/operations/schema-registry.md.

Karapace is in no package registry. Install it from its source, and set $PENSTOCK_KARAPACE to the Python that can import it.
"""
import base64
import json
import os
import re
import subprocess
import sys
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from isolation import use_default_ports
from pages import ROOT, Reader, blocks

PAGE = ROOT / "docs/operations/schema-registry.md"
EXAMPLES = ROOT / "manifests/examples/schema-registry"
KARAPACE = os.environ.get("PENSTOCK_KARAPACE")


def setUpModule():
    use_default_ports()


def code_in(language):
    return [text for _, found, text in blocks.code_of(PAGE.read_text().split("\n")) if found == language]


@unittest.skipUnless(KARAPACE, "PENSTOCK_KARAPACE is not set")
class KarapaceTest(unittest.TestCase):
    def setUp(self):
        self.reader = Reader()
        self.addCleanup(self.reader.close)
        self.addCleanup(self.reader.type, "scripts/quickstart --clean")

    def shell(self, command):
        status, output = self.reader.type(command)
        self.assertEqual(status, 0, output)
        return output

    def check_session(self, variables, options=""):
        """`options` are added to each call of penstock."""
        log = self.reader.folder / "karapace.log"
        with open(log, "w") as output:
            karapace = subprocess.Popen([KARAPACE, "-m", "karapace"], env={**os.environ, **variables}, cwd=self.reader.folder,
                                        stdout=output, stderr=output)
        self.addCleanup(self.enterContext(karapace).kill)
        [session] = [text for text in code_in("sh") if "penstock consume" in text]
        status, printed = self.reader.type(f'penstock() {{ command penstock "$@" {options}; }}\n{session}')
        self.assertEqual((status, printed.strip()), (0, code_in("text")[-1].strip()), log.read_text()[-5000:])
        self.assertNotIn("AUTHORIZATION_FAILED", log.read_text())
        described = self.shell(f"kafka-topics.sh --describe --topic _schemas {options}")
        self.assertRegex(described, r"ReplicationFactor: 3\b.*cleanup.policy=compact")

    def test_beside_the_local_cluster(self):
        self.shell("scripts/quickstart --detach")
        self.check_session(dict(re.findall(r"-e (\w+)=(\S+)", code_in("sh")[0])))

    def test_with_the_variables_of_compose(self):
        self.shell("scripts/quickstart --detach")
        variables = yaml.safe_load((EXAMPLES / "compose.yaml").read_text())["services"]["schema-registry"]["environment"]
        self.check_session({**variables, "KARAPACE_BOOTSTRAP_URI": "localhost:9092", "KARAPACE_ADVERTISED_HOSTNAME": "localhost"})

    def test_as_the_kafka_user_of_the_manifest(self):
        self.shell("scripts/quickstart --secure --detach")
        topic, user, deployment, *_ = yaml.safe_load_all((EXAMPLES / "kubernetes.yaml").read_text())
        (self.reader.folder / "registry.yaml").write_text(yaml.safe_dump_all([topic, user]))
        self.shell("penstock apply -f registry.yaml --wait")
        secret = json.loads(self.shell("kubectl get secret schema-registry -o json"))["data"]
        variables = {}
        for variable in deployment["spec"]["template"]["spec"]["containers"][0]["env"]:
            key = variable.get("valueFrom", {}).get("secretKeyRef", {}).get("key")
            variables[variable["name"]] = base64.b64decode(secret[key]).decode() if key else variable.get("value", "127.0.0.1")
        (self.reader.folder / "ca.crt").write_bytes(base64.b64decode(secret["ca.crt"]))
        self.check_session({**variables, "KARAPACE_BOOTSTRAP_URI": "localhost:9094", "KARAPACE_SSL_CAFILE": "ca.crt"},
                           "--bootstrap-server localhost:9094 --command-config .penstock/client/client.properties")


if __name__ == "__main__":
    unittest.main(verbosity=2)
