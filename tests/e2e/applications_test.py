#!/usr/bin/env python3
"""Runs the programs of "Connect an application" with its Deployment, in the team's namespace of the production example.

The node has no images with language runtimes, so the pods mount this machine's from read-only PersistentVolumes.
"""
import glob
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import yaml
from kubernetes import READY_SECONDS, wait_until
from kubernetes_load import JAVA_LINKS
from production import ProductionTest, diagnostics

# kubernetes_load must set the path of Kafka's jars first.
# isort: split
from applications import EXAMPLES, build, consumed_own_order

RUNTIME_PATHS = ("/usr", "/etc/alternatives", *glob.glob("/etc/java-*"), str(pathlib.Path(sys.base_prefix).resolve()))


class ApplicationsTest(ProductionTest):
    def setUp(self):
        self.namespace = "shop"
        self.seen_pods = set()

    def create_volume(self, name, path):
        common = {"storageClassName": "", "accessModes": ["ReadOnlyMany"]}
        size = {"storage": "1Gi"}
        specs = {"PersistentVolume": {"capacity": size, "hostPath": {"path": path}, "persistentVolumeReclaimPolicy": "Retain"},
                 "PersistentVolumeClaim": {"resources": {"requests": size}, "volumeName": name}}
        for kind, spec in specs.items():
            metadata = {"name": name, "labels": {"team": "shop"}}
            self.apply(yaml.safe_dump({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": common | spec}))
            self.addCleanup(self.kubectl, "delete", kind, name, "--wait=false")

    def deployment_with_runtimes(self, programs):
        deployment = yaml.safe_load((EXAMPLES / "deployment.yaml").read_text())
        # During a rolling update, the previous pod could consume the new pod's order.
        deployment["spec"]["strategy"] = {"type": "Recreate"}
        pod = deployment["spec"]["template"]["spec"]
        container = pod["containers"][0]
        container["image"] = "localhost/node-helper:1"
        container["env"].append({"name": "PATH", "value": "/usr/local/bin:/usr/bin"})
        paths = {path: path for path in (*RUNTIME_PATHS, str(programs))} | JAVA_LINKS
        for index, (target, source) in enumerate(paths.items()):
            name = f"application-runtime-{index}"
            self.create_volume(name, source)
            pod["volumes"].append({"name": name, "persistentVolumeClaim": {"claimName": name, "readOnly": True}})
            container["volumeMounts"].append({"name": name, "mountPath": target, "readOnly": True})
        return deployment

    def check_new_pod(self):
        [pod] = wait_until(lambda: {one["metadata"]["name"] for one in self.items("pods")} - self.seen_pods, READY_SECONDS, diagnostics)
        self.seen_pods.add(pod)

        def output():
            return self.kubectl("logs", pod, check=False).stdout
        wait_until(lambda: consumed_own_order(output()), 2 * READY_SECONDS, lambda: output()[-5000:] + diagnostics())

    def test_each_program_works_in_the_deployment(self):
        programs = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        commands = build(programs, str(pathlib.Path(sys.executable).resolve()))
        programs.chmod(0o755)
        deployment = self.deployment_with_runtimes(programs)
        self.addCleanup(self.kubectl, "delete", "deployment/orders", "--cascade=foreground", "--ignore-not-found")
        for name, command in commands.items():
            with self.subTest(name):
                deployment["spec"]["template"]["spec"]["containers"][0]["command"] = command
                self.apply(yaml.safe_dump(deployment))
                self.check_new_pod()

        # The integration test rotates the password of every program. This checks the page's commands with the last one.
        self.kubectl("annotate", "--overwrite", "kafkauser/shop.api", "penstock.dev/rotate=1")
        self.kubectl("wait", "kafkauser/shop.api", "--for=jsonpath={.status.formerPasswordUntil}")
        self.patch("kafkauser", "shop.api", {"authentication": {"rotationOverlap": "0s"}})
        wait_until(lambda: "formerPasswordUntil" not in self.get("kafkauser", "shop.api")["status"], READY_SECONDS, diagnostics)
        self.kubectl("rollout", "restart", "deployment/orders")
        self.check_new_pod()


if __name__ == "__main__":
    unittest.main(verbosity=2)
