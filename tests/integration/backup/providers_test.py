#!/usr/bin/env python3
"""Tiered reads, backups and restores with Azurite and with a mock of Google Cloud Storage, and Azure's cost beside that of S3."""
import os
import pathlib
import statistics
import sys
import unittest
from unittest import mock

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_cluster import TIERING, WAIT_SECONDS, BackupTest, Site, numbered

import libraries
from azurite import KEY, Azurite, sas
from distant_s3 import DistantS3
from fake_gcs import FakeGcs
from fake_identity import GOOGLE_ACCOUNT, GOOGLE_TOKEN, FakeIdentity, leave_the_network
from penstock import BIN, run, wait_until

BROKER = TIERING | {"log.retention.check.interval.ms": "100"}
TOPIC = {"remote.storage.enable": "true", "segment.bytes": str(1 << 20), "local.retention.bytes": "1", "file.delete.delay.ms": "0"}


def setUpModule() -> None:
    libraries.azurite()
    leave_the_network()


def configs_of(settings: dict[str, str]) -> dict[str, str]:
    return {f"penstock.object.store.{name}": value for name, value in settings.items()}


def peak_memory_kib(site: Site) -> int:
    return int(pathlib.Path(f"/proc/{site.broker.process.pid}/status").read_text().split("VmHWM:")[1].split()[0])


def wait_until_tiered(site: Site) -> None:
    def is_tiered() -> bool:
        starts = [int(path.stem) for path in (site.broker.data / "events-0").glob("*.log")]
        return len(starts) == 1 and starts[0] > 0

    wait_until(is_tiered, WAIT_SECONDS, lambda: f"only the active segment is local:\n{site.broker.log_tail()}")


class ProvidersTest(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, FakeIdentity(self.addCleanup, self.directory).variables))

    def tier_and_restore(self, prefix: str, megabytes: int) -> tuple[Site, Site]:
        """Returns the source, which has the backup "first", and the restored cluster."""
        source, records = self.site(prefix, overrides=BROKER), numbered(100 * megabytes, 10_000)
        source.create("events", configs=TOPIC)
        source.write("events", records)
        source.commit("billing", "events", 7)
        wait_until_tiered(source)
        source.job("Create", "first")
        target = self.site(f"restored-{prefix}", overrides=BROKER)
        target.job("Restore", "first", prefix=prefix)
        wait_until_tiered(target)
        expected = sorted(f"{offset} {key} {value}" for offset, (key, value) in enumerate(records))
        for site in (source, target):
            self.check_same(site.read("events", text="%o %k %s"), expected)
            self.assertEqual(site.committed("billing"), {("events", 0): 7})
            self.assertNotIn("canary", site.broker.log_path.read_text())
        return source, target

    def check_commands(self, source: Site, location: str, *options: str) -> None:
        described = source.http("object-storage")[1]
        self.assertEqual((described["state"], described["location"]), ("Ready", location))
        self.assertIn(self.store["penstock.object.store.provider"], described["providers"])
        for verb in (("verify", "first"), ("delete", "first", "--yes")):
            run([BIN / "penstock", "backup", *verb, "--store", location, *options])
        self.assertEqual(source.http("backups")[1]["backups"], [])

    def test_azure(self) -> None:
        server = Azurite(self.addCleanup)
        self.store = configs_of(server.settings("workload-identity"))
        source, _ = self.tier_and_restore("source", 3)
        os.environ.update(AZURE_STORAGE_SAS_TOKEN=sas(), AZURE_CLIENT_ID="mistyped")
        self.check_commands(source, "azure://shop/kafka/source/", "--endpoint", server.endpoint, "--ca-file", server.ca_file)
        wrong = self.site("wrong", overrides=BROKER)
        wait_until(lambda: wrong.http("object-storage")[1]["state"] == "Failing", WAIT_SECONDS, "the client ID is reported")
        self.assertIn("for client mistyped: HTTP 401 invalid_client: AADSTS700213", wrong.http("object-storage")[1]["message"])

    def test_google_cloud(self) -> None:
        server = FakeGcs(self.addCleanup)
        self.store = configs_of(server.settings("workload-identity"))
        source, _ = self.tier_and_restore("source", 3)
        self.assertIn(f"Using the Google Cloud identity {GOOGLE_ACCOUNT}", source.broker.log_path.read_text())
        os.environ["CLOUDSDK_AUTH_ACCESS_TOKEN"] = GOOGLE_TOKEN
        self.check_commands(source, "gs://kafka/source/", "--endpoint", server.endpoint)
        self.assertEqual([key for key in server.objects if key.startswith("source/backups/data/")], [])

    def test_azure_costs_at_most_a_fifth_more_than_s3(self) -> None:
        azure, s3 = Azurite(self.addCleanup, has_tls=False), DistantS3(self.addCleanup)
        os.environ["AZURE_STORAGE_KEY"] = KEY
        samples: dict[str, list[tuple[int, ...]]] = {"azure": [], "s3": []}
        for number, name in enumerate([*samples] * 3):
            self.store = s3.properties() if name == "s3" else configs_of(azure.settings("environment"))
            before = len(azure.requests()) + s3.request_count
            sites = self.tier_and_restore(f"run{number}", 40)
            sites[0].job("Delete", "first")
            samples[name].append((len(azure.requests()) + s3.request_count - before, *map(peak_memory_kib, sites)))
            for site in sites:
                site.cluster.kill()
        for index, figure in enumerate(("Requests", "Peak KiB of the source", "Peak KiB of the restored broker")):
            values = {name: [sample[index] for sample in runs] for name, runs in samples.items()}
            print(figure, values)
            with self.subTest(figure):
                self.assertLessEqual(statistics.median(values["azure"]), 1.2 * statistics.median(values["s3"]))


if __name__ == "__main__":
    unittest.main()
