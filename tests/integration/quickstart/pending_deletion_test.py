#!/usr/bin/env python3
"""A pending deletion spares topics that the CLI has restored or promoted, also while the operator was down."""
import base64
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_test import CLUSTER, RECORDS, RESOURCES, STORAGE, BackupResources
from local_cluster import READY_SECONDS
from penstock import BIN, Broker, kcat, run, wait_until

MARKS = "/api/v1/namespaces/default/configmaps"


class PendingDeletionTest(BackupResources):
    changes = (("  replicas: 3\n", "  replicas: 1\n" + STORAGE), ("replicationFactor: 3", "replicationFactor: 1"),
               ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def cli(self, *arguments):
        return run([BIN / "penstock", *arguments, "--kubeconfig", self.home / "kubeconfig"]).stdout

    def apply_topics(self, names, policy, reason):
        for name in names:
            self.write(self.manifests / f"{name}.yaml", json.dumps({
                "apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": name},
                "spec": {"clusterRef": {"name": "demo"}, "partitions": 1, "deletionPolicy": policy}}))
        for name in names:
            self.wait_for(f"{RESOURCES}/kafkatopics/{name}", "Ready", reason)

    def resources(self):
        return {one["metadata"]["name"]: one["metadata"] for one in self.api(RESOURCES + "/kafkatopics")["items"]}

    def prune(self, *names):
        for name in names:
            (self.manifests / f"{name}.yaml").unlink()
        wait_until(lambda: all("deletionTimestamp" in one for name, one in self.resources().items() if name in names),
                   READY_SECONDS, "the KafkaTopics are deleted")

    def wait_for_finalizers(self):
        wait_until(lambda: not any("deletionTimestamp" in one for one in self.resources().values()), READY_SECONDS,
                   "the deleted KafkaTopics are gone")

    def marks(self):
        return [one["data"] for one in self.api(MARKS)["items"] if one["metadata"]["name"].startswith("demo-deleted-")]

    def end_window(self):
        self.write(self.cluster_file, self.cluster_file.read_text().replace(STORAGE, STORAGE + "  undeleteWindow: 0s\n"))
        wait_until(lambda: self.api(CLUSTER)["spec"]["undeleteWindow"] == "0s", READY_SECONDS, "the window has ended")

    def expect_topics(self, *names):
        self.wait_for_finalizers()
        wait_until(lambda: not self.marks(), READY_SECONDS, "no deletion is pending")

        def listed():
            topics = json.loads(kcat(self, "-L", "-J").stdout)["topics"]
            return {one["topic"] for one in topics if not one["topic"].startswith("__")} - {"test"}
        wait_until(lambda: listed() <= set(names), READY_SECONDS, "the other topics are deleted")
        self.assertCountEqual(listed(), names)
        for name in names:
            self.assertEqual(kcat(self, "-C", "-t", name, "-e", "-q").stdout.split(), RECORDS, name)

    def wait_for_copies(self, *names):
        wait_until(lambda: all(kcat(self, "-C", "-t", name, "-e", "-q", check=False).stdout.split() == RECORDS for name in names),
                   READY_SECONDS, "the records are copied")

    def test_a_pruned_standby_survives_its_promotion(self):
        names = ("reapplied", "pruned")
        (self.home / "source").mkdir()
        source = Broker(self.home / "source").start()
        self.addCleanup(lambda: source.process and source.kill())
        for name in (*names, "claimed"):
            kcat(source, "-P", "-t", name, input_text="\n".join(RECORDS))
        self.cli("mirror", "create", "old", "--source", source.bootstrap, "--exclude-topics", "claimed")
        self.wait_for_copies(*names)
        self.end_window()
        self.apply_topics(names, "Delete", "Mirrored")
        self.prune(*names)
        self.wait_for_finalizers()
        wait_until(lambda: [mark["state"] for mark in self.marks()] != ["Marked"] * 2, READY_SECONDS, "the operator has acted")
        self.apply_topics(["reapplied"], "Retain", "Mirrored")

        # The operator never sees this topic while it is mirrored.
        self.apply_topics(["claimed"], "Delete", "Synced")
        self.kill("penstock-operator")
        self.prune("claimed")
        self.cli("mirror", "update", "old", "--exclude-topics", "none")
        self.wait_for_copies("claimed")

        source.kill()
        self.cli("mirror", "promote", "old", "--all", "--failover", "--yes")
        self.start_operator()
        self.expect_topics(*names, "claimed")
        self.wait_for(RESOURCES + "/kafkatopics/reapplied", "Ready", "Synced")

    def test_a_restore_into_the_empty_topic_survives_the_window(self):
        self.apply_topics(["orders", "marked", "unmarked"], "Delete", "Synced")
        kcat(self, "-P", "-t", "orders", input_text="\n".join(RECORDS))
        self.cli("backup", "create", "first")
        self.prune("orders", "marked")
        self.wait_for_finalizers()

        self.kill("penstock-operator")
        self.prune("unmarked")
        address = self.api("/api/v1/namespaces/default/pods/demo-0")["status"]["podIP"]
        token = self.home / "token"
        token.write_bytes(base64.b64decode(self.api("/api/v1/namespaces/default/secrets/demo-admin")["data"]["token"]))
        run([BIN / "penstock", "backup", "restore", "first", "--topic", "orders:marked", "--topic", "orders:unmarked",
             "--admin-url", f"http://{address}:9644", "--token-file", token])
        self.end_window()
        self.start_operator()
        self.expect_topics("marked", "unmarked")
        self.assertEqual(len(self.events("TopicDeletionCancelled")), 2)

        # A deletion that is requested after the restore applies to the restored records.
        self.apply_topics(["marked"], "Delete", "Synced")
        self.prune("marked")
        self.expect_topics("unmarked")


if __name__ == "__main__":
    unittest.main(verbosity=2)
