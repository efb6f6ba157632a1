#!/usr/bin/env python3
"""A KafkaCluster on the local runtime whose object storage is Azurite."""
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_test import CLUSTER, RESOURCES, BackupResources, condition

import libraries
from azurite import KEY, Azurite
from fake_identity import leave_the_network


def setUpModule() -> None:
    libraries.azurite()
    leave_the_network()


class AzureTest(BackupResources):
    changes = (("  replicas: 3\n", "  replicas: 1\n"), ("replicationFactor: 3", "replicationFactor: 1"),
               ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def test_a_wrong_container_is_reported_and_can_be_corrected(self) -> None:
        server = Azurite(self.addCleanup, has_tls=False)
        manifest = next(path for path in self.manifests.glob("*.yaml") if "  replicas: 1\n" in path.read_text())
        original = manifest.read_text()
        self.write(self.manifests / "secret.yaml", json.dumps({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "azure"}, "stringData": {"AZURE_STORAGE_KEY": KEY}}))
        for container, reason, text in (("mistyped", "WrongBucket", "ContainerNotFound"),
                                        ("kafka", "Accessible", "azure://shop/kafka/default/demo/")):
            storage = {"provider": "Azure", "storageAccount": "shop", "bucket": container, "endpoint": server.endpoint,
                       "credentialsSecretRef": {"name": "azure"}}
            self.write(manifest, original.replace("  replicas: 1\n", f"  replicas: 1\n  objectStorage: {json.dumps(storage)}\n"))
            self.assertIn(text, condition(self.wait_for(CLUSTER, "ObjectStorageReady", reason), "ObjectStorageReady")["message"])
        self.apply_backup("manual", "Delete")
        self.wait_for(RESOURCES + "/kafkabackups/manual", "Ready", "Completed")
        self.remove_backup()


if __name__ == "__main__":
    unittest.main()
