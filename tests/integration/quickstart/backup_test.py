#!/usr/bin/env python3
"""Backups, their schedule and a restore on the local runtime, with the directory that it provides as object storage."""
import json
import sys
import unittest
from typing import Any

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import READY_SECONDS, LocalClusterTest
from penstock import BIN, kcat, run, wait_until

RESOURCES = "/apis/penstock.dev/v1alpha1/namespaces/default"
CLUSTER = RESOURCES + "/kafkaclusters/demo"
STORAGE = "  objectStorage: {directory: {}}\n"
SCHEDULE = "  backups: {schedule: '@yearly', timeZone: Europe/Berlin, keep: 1}\n"
VERIFIED = "  backups: {verifySchedule: '@yearly', objectStorage: {directory: {claimName: vault}}}\n"
CLAIM = """apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: vault}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
"""
RECORDS = [f"record-{i}" for i in range(100)]


def condition(resource: dict[str, Any], kind: str) -> dict[str, Any]:
    return next((one for one in resource["status"]["conditions"] if one["type"] == kind), {})


class BackupResources(LocalClusterTest):
    def wait_for(self, path: str, kind: str, reason: str) -> dict[str, Any]:
        def find() -> dict[str, Any] | None:
            collection, _, name = path.rpartition("/")
            return next((one for one in self.api(collection)["items"]
                         if one["metadata"]["name"] == name and condition(one, kind).get("reason") == reason), None)
        try:
            return dict(wait_until(find, READY_SECONDS, f"{kind} of {path} is {reason}"))
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.api(path.rpartition('/')[0])}\n{self.logs()}") from None

    def apply_backup(self, name: str, policy: str) -> None:
        self.write(self.manifests / "backup.yaml", json.dumps({
            "apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaBackup", "metadata": {"name": name},
            "spec": {"clusterRef": {"name": "demo"}, "deletionPolicy": policy}}))

    def remove_backup(self) -> None:
        (self.manifests / "backup.yaml").unlink()
        wait_until(lambda: not self.api(RESOURCES + "/kafkabackups")["items"], READY_SECONDS, "the KafkaBackup is gone")


class BackupTest(BackupResources):
    changes = (("  replicas: 3\n", "  replicas: 1\n" + STORAGE + SCHEDULE), ("size: 10Gi", "size: 10Gi\n    reclaimPolicy: Delete"),
               ("replicationFactor: 3", "replicationFactor: 1"), ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def test_a_deleted_cluster_is_restored_from_its_scheduled_backup(self) -> None:
        self.wait_for(CLUSTER, "ObjectStorageReady", "Accessible")
        # The name can be used again only if the policy Delete has removed the first backup.
        for policy, reason in (("Delete", "Completed"), ("Retain", "Completed"), ("Retain", "Adopted")):
            self.apply_backup("manual", policy)
            self.wait_for(RESOURCES + "/kafkabackups/manual", "Ready", reason)
            self.remove_backup()

        kcat(self, "-P", "-t", "test", input_text="\n".join(RECORDS))
        # This is what the status says after the operator has missed a run.
        self.api(CLUSTER + "/status", "PATCH", {"status": {"backups": {"nextScheduleTime": "2020-01-01T00:00:00Z"}}})
        # The status may still name the manual backup.
        wait_until(lambda: self.api(CLUSTER)["status"]["backups"].get("lastSuccessfulBackup", "manual") != "manual", READY_SECONDS,
                   "the scheduled backup has completed")
        status = self.wait_for(CLUSTER, "BackupsHealthy", "LastBackupCompleted")["status"]
        name, prefix = status["backups"]["lastSuccessfulBackup"], status["objectStorage"]["prefix"]
        self.assertRegex(name, r"^demo-\d{4}1231-2300$")
        self.assertEqual(self.api(f"{RESOURCES}/kafkabackups/{name}")["status"]["offsets"], len(RECORDS))

        manifest = self.cluster_file.read_text().replace(SCHEDULE, f"  restoreFrom: {{backup: {name}, prefix: {prefix}}}\n")
        self.cluster_file.unlink()
        wait_until(lambda: not self.api("/api/v1/namespaces/default/persistentvolumeclaims")["items"], READY_SECONDS, "the PVC is gone")
        self.write(self.cluster_file, manifest)
        refusal = condition(self.wait_for(CLUSTER, "Ready", "InvalidSpec"), "Ready")["message"]
        self.write(self.cluster_file, manifest.replace("{directory: {}}", f"{{directory: {{}}, prefix: {refusal.split()[-1]}}}"))
        restored = self.wait_for(CLUSTER, "Ready", "AllBrokersReady")["status"]
        self.wait_ready()
        self.assertEqual(restored["restore"]["state"], "Completed")
        self.assertNotEqual(restored["clusterId"], status["clusterId"])
        self.assertCountEqual(kcat(self, "-C", "-t", "test", "-e", "-q").stdout.split(), RECORDS)


class SeparateDirectoryTest(BackupResources):
    changes = (("  replicas: 3\n", "  replicas: 1\n" + STORAGE), *BackupTest.changes[1:])

    def test_a_corrupt_backup_is_found_and_replaced(self) -> None:
        kcat(self, "-P", "-t", "test", input_text="\n".join(RECORDS))
        self.write(self.manifests / "claim.yaml", CLAIM)
        self.write(self.cluster_file, self.cluster_file.read_text().replace(STORAGE, STORAGE + VERIFIED))
        wait_until(lambda: "verifySchedule" in self.api(CLUSTER)["spec"].get("backups", {}), READY_SECONDS, "the change is applied")
        self.apply_backup("first", "Retain")
        self.wait_for(RESOURCES + "/kafkabackups/first", "Ready", "Completed")
        self.assertEqual(list((self.home / "objects").rglob("backups")), [])
        chunk = next((self.home / "volumes/default/vault/default/demo/backups").rglob("*.log"))
        chunk.write_bytes(chunk.read_bytes()[::-1])

        self.api(CLUSTER + "/status", "PATCH", {"status": {"backups": {"verification": {"nextScheduleTime": "2020-01-01T00:00:00Z"}}}})
        self.assertIn(chunk.name, condition(self.wait_for(CLUSTER, "BackupsHealthy", "VerificationFailed"), "BackupsHealthy")["message"])
        kubeconfig = ("--kubeconfig", self.home / "kubeconfig")
        run([BIN / "penstock", "backup", "create", "second", "--full", *kubeconfig], timeout=120)
        last = self.wait_for(CLUSTER, "BackupsHealthy", "LastBackupCompleted")["status"]["backups"]["verification"]["last"]
        self.assertEqual((last["backup"], last["state"]), ("second", "Passed"))
        run([BIN / "penstock", "backup", "restore", "second", "--like", "demo", "--to", "copy", *kubeconfig], timeout=120)


if __name__ == "__main__":
    unittest.main()
