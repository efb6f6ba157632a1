#!/usr/bin/env python3
"""A restore onto disks that are smaller than the backup either tiers its topics or does not start."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_cluster import TIERING, BackupTest, numbered  # noqa: E402


@unittest.skipUnless(os.geteuid() == 0, "only root can mount a small disk")
class SmallDisksTest(BackupTest):
    def test_only_a_tiered_topic_may_be_larger_than_the_disks(self):
        source = self.site("source", 2, TIERING)
        source.create("tiered", configs={"remote.storage.enable": "true", "local.retention.bytes": "1", "segment.bytes": "2000000"})
        source.create("local")
        for topic in ("tiered", "local"):
            source.write(topic, numbered(900, 100_000))
        source.delete_records("tiered", 150)
        source.job("Create", "nightly")
        for node in "12":
            data = self.directory / "target" / node / "data"
            data.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "none", data], check=True)
            self.addCleanup(subprocess.run, ["umount", data], check=True)
        target = self.site("target", 2, TIERING)

        job = target.try_job("RestoreTopics", "nightly", prefix="source", topics="local", untilMs=2**62)
        self.assertEqual((job.get("reason"), target.bounds("local")), ("InsufficientDiskSpace", (0, 0)), job)
        target.job("RestoreTopics", "nightly", prefix="source", topics="tiered")
        self.assertEqual(target.read("tiered", text="%o %k %S"), source.read("tiered", text="%o %k %S"))


if __name__ == "__main__":
    unittest.main()
