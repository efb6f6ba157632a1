#!/usr/bin/env python3
"""The operator's image is the image of new clusters, and a cluster that never started follows a correction."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import ONE_BROKER, OPERATOR_NAMESPACE, ROOT, NamespaceTest, kubectl, records, wait_until  # noqa: E402

INSTALL = ROOT / "manifests/install.yaml"
OPERATOR = "deployment/penstock-operator"
NODE_HOME = pathlib.Path(os.environ.get("PENSTOCK_NODE_HOME", "/var/lib/penstock-node"))
# The kubelet rejects the capital letter without contacting a registry.
MISSING = "localhost/Penstock:dev"
INSTALLED = "localhost/penstock:dev"


def operator(*arguments):
    """Changes the operator's Deployment and waits until only the new pod is left."""
    kubectl("-n", OPERATOR_NAMESPACE, *arguments)
    kubectl("-n", OPERATOR_NAMESPACE, "rollout", "status", OPERATOR, "--timeout=110s")
    wait_until(lambda: len(operator_pods()) == 1, 60, "the previous operator has exited")


def operator_pods():
    listed = kubectl("-n", OPERATOR_NAMESPACE, "get", "pods", "-l", "app.kubernetes.io/name=penstock-operator", "-o", "json")
    return json.loads(listed.stdout)["items"]


class RegistryTest(NamespaceTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(operator, "apply", "-f", INSTALL)
        self.addCleanup(kubectl, "-n", OPERATOR_NAMESPACE, "set", "env", OPERATOR, "PENSTOCK_IMAGE-")

    def images(self):
        return {pod["metadata"]["name"]: pod["spec"]["containers"][0]["image"] for pod in self.items("pod")}

    @unittest.skipUnless((NODE_HOME / "run/admin.conf").exists(), "not a cluster of tests/e2e/cluster")
    def test_kustomize_sets_the_image_of_new_clusters_and_running_brokers_keep_theirs(self):
        image = "localhost/mirror/penstock:dev"
        subprocess.run([ROOT / "tests/e2e/cluster", "tag", INSTALLED, image], check=True, timeout=60)
        with tempfile.TemporaryDirectory() as directory:
            (pathlib.Path(directory) / "install.yaml").write_text(INSTALL.read_text())
            (pathlib.Path(directory) / "kustomization.yaml").write_text(
                json.dumps({"resources": ["install.yaml"],
                            "images": [{"name": "localhost/penstock", "newName": "localhost/mirror/penstock"}]}))
            operator("apply", "-k", directory)
        self.start_cluster()
        self.assertEqual(self.images(), {"demo-0": image})
        pods = self.uids()
        operator("set", "image", OPERATOR, f"operator={INSTALLED}")
        self.apply(ONE_BROKER.replace("name: demo", "name: second"))
        self.wait_ready("kafkacluster", "second", 120)
        self.assertEqual(self.images(), {"demo-0": image, "second-0": INSTALLED})
        self.assertEqual(self.uids(), pods)

    def test_a_cluster_that_never_started_follows_the_corrected_image(self):
        def stuck_pods():
            states = [status["state"] for pod in self.items("pod") for status in pod["status"].get("containerStatuses", [])]
            return sum(state.get("waiting", {}).get("reason") == "InvalidImageName" for state in states)

        operator("set", "env", OPERATOR, f"PENSTOCK_IMAGE={MISSING}")
        manifest = ONE_BROKER.replace("replicas: 1", "replicas: 3\n  console: {}")
        self.apply(manifest)
        wait_until(lambda: stuck_pods() == 4, 120, "three brokers and the console cannot pull their image")
        self.assertEqual(set(self.images().values()), {MISSING})
        operator("set", "env", OPERATOR, "PENSTOCK_IMAGE-")
        self.wait_ready("kafkacluster", "demo", 180)
        self.kubectl("wait", "--for=condition=ConsoleReady", "kafkacluster/demo", "--timeout=100s")
        self.assertEqual(set(self.images().values()), {INSTALLED})
        self.start_cluster(manifest=manifest)
        self.produce(10)
        self.assertEqual(self.consume(10), records(10))


if __name__ == "__main__":
    unittest.main(verbosity=2)
