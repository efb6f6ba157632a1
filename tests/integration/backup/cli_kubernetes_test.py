#!/usr/bin/env python3
"""`penstock backup` with the operator, on the local runtime."""
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import READY_SECONDS, LocalClusterTest  # noqa: E402
from penstock import BIN, kcat, run, wait_until  # noqa: E402

RESOURCES = "/apis/penstock.dev/v1alpha1/namespaces/default"
WITH_TLS = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata: {name: vault}
spec: {replicas: 1, storage: {size: 1Gi}, certificates: {}, objectStorage: {directory: {}}}
"""
# The operator starts no broker for this cluster, so nothing writes a hold to the store.
SUSPENDED = """apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata: {name: waiting}
spec: {replicas: 1, storage: {size: 1Gi}, suspend: true, objectStorage: {directory: {}}}
"""


class CommandKubernetesTest(LocalClusterTest):
    changes = (("replicas: 3", "replicas: 1\n  objectStorage: {directory: {}}"), ("replicationFactor: 3", "replicationFactor: 1"),
               ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def backup(self, *arguments, status=0):
        done = run([BIN / "penstock", "backup", *arguments, "--kubeconfig", self.home / "kubeconfig", "-o", "json"],
                   check=False, timeout=120)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr + self.logs())
        return json.loads(done.stdout) if done.stdout else done.stderr

    def pin(self, name, pinned):
        self.api(f"{RESOURCES}/kafkabackups/{name}", "PATCH", {"spec": {"pinned": pinned}})
        wait_until(lambda: self.api(f"{RESOURCES}/kafkabackups/{name}")["status"].get("pinned") == pinned, READY_SECONDS,
                   "the bucket has the change")

    def test_all_verbs(self):
        kcat(self, "-P", "-t", "test", input_text="a\nb\nc\n")
        self.assertEqual(self.backup("create", "first")["backup"]["offsets"], 3)
        self.assertIn("already exists", self.backup("create", "first", status=1))
        self.assertEqual([backup["name"] for backup in self.backup("list")["backups"]], ["first"])
        self.assertEqual(self.backup("verify", "first")["result"], "Completed")
        self.assertEqual(self.backup("describe", "first", "--topic", "test")["topics"][0]["offsets"], 3)

        self.assertIn("--new-prefix", self.backup("restore", "first", "-f", self.cluster_file, "--prefix", "default/demo", status=1))
        self.assertIn("already exists", self.backup("restore", "first", "--like", "demo", "--to", "demo", "--new-prefix", "new", status=1))
        self.assertEqual(self.backup("restore", "first", "--like", "demo", "--to", "copy")["cluster"], "default/copy")
        self.assertEqual(self.backup("create", "of-copy", "--kafka", "copy")["backup"]["offsets"], 3)

        self.assertIn("--kafka NAME", self.backup("list", status=1))
        self.backup("delete", "of-copy", "--kafka", "demo", "--yes", status=2)
        self.write(self.home / "waiting.yaml", SUSPENDED)
        self.backup("restore", "first", "-f", self.home / "waiting.yaml", "--prefix", "default/demo", "--no-wait")
        refused = self.backup("delete", "first", "--kafka", "demo", "--yes", status=1)
        self.assertEqual(refused["reason"], "Conflict")
        self.assertIn("default/waiting", refused["message"])
        self.api(f"{RESOURCES}/kafkaclusters/waiting", "DELETE")
        self.pin("first", True)
        self.assertEqual(self.backup("delete", "first", "--kafka", "demo", "--yes", status=1)["reason"], "Pinned")
        location = self.api(f"{RESOURCES}/kafkabackups/first")["status"]["location"]
        refused = run([BIN / "penstock", "backup", "delete", "first", "--store", location, "--yes"], check=False)
        self.assertEqual((refused.returncode, "is pinned" in refused.stderr), (1, True), refused.stderr)
        self.pin("first", False)
        self.backup("delete", "first", "--kafka", "demo", "--yes")
        self.assertEqual(self.backup("list", "--kafka", "demo")["backups"], [])
        self.assertEqual([item["metadata"]["name"] for item in self.api(f"{RESOURCES}/kafkabackups")["items"]], ["of-copy"])

        self.write(self.manifests / "vault.yaml", WITH_TLS)
        wait_until(lambda: [one["ready"] for one in self.status()["clusters"]] == [True] * 3, READY_SECONDS, "vault is ready")
        self.assertEqual(self.backup("verify", "of-copy", "--kafka", "vault", "--prefix", "default/copy")["result"], "Completed")

        self.api(f"{RESOURCES}/kafkaclusters/copy", "DELETE")
        wait_until(lambda: len(self.api(f"{RESOURCES}/kafkaclusters")["items"]) == 2, READY_SECONDS, "the copy is gone")
        self.assertIn("the PVCs of an earlier KafkaCluster", self.backup("restore", "first", "--like", "demo", "--to", "copy", status=1))


if __name__ == "__main__":
    unittest.main()
