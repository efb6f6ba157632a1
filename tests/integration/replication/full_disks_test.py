#!/usr/bin/env python3
"""Tests that a lower retention frees the disks of a cluster whose brokers have all run full."""
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster  # noqa: E402
from penstock import BIN, CLUSTER_ID, kcat, metrics, run, wait_until  # noqa: E402
from safety import wait_isr  # noqa: E402

MEGABYTE = "".join(f"{'x' * 10000}{i}\n" for i in range(100))


@unittest.skipUnless(os.geteuid() == 0, "only root can mount a small disk")
class FullDisksTest(unittest.TestCase):
    def setUp(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        for node in "123":
            data = directory / node / "data"
            data.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "none", data], check=True)
            self.addCleanup(subprocess.run, ["umount", data], check=True)
        # With fast failover, a leader that has lost its followers accepts acks=1 records for only 1.5 s.
        self.cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"),
                               {"replica.high.watermark.checkpoint.interval.ms": "3600000", "penstock.fast.failover.enable": "false"})
        self.addCleanup(self.cluster.kill)
        self.cluster.start()

    def tool(self, name, *arguments):
        run([BIN / name, "--bootstrap-server", self.cluster.bootstrap, "--topic", "events", *arguments])

    def produce(self, megabytes, acks="all"):
        kcat(self.cluster, "-P", "-t", "events", "-X", f"acks={acks}", input_text=MEGABYTE * megabytes)

    def full_brokers(self):
        return sum(metrics(node)["penstock_disk_full"] for node in self.cluster.running())

    def test_lowering_retention_frees_active_segments_above_the_high_watermark(self):
        self.tool("kafka-topics.sh", "--create", "--replication-factor", "3", "--config", "min.insync.replicas=2")
        self.produce(30)
        self.cluster.stop()
        self.cluster.start()
        wait_isr(self.cluster, "events", {1, 2, 3})
        # No checkpoint has the high watermark of these records. The leader then gets more than its followers.
        self.produce(1)
        leader = int(kcat(self.cluster, "-L", "-t", "events").stdout.split("leader ")[-1].split(",")[0])
        followers = [node for node in self.cluster.running() if node.node_id != leader]
        for node in followers:
            node.kill()
        kcat(self.cluster.nodes[leader], "-P", "-t", "events", "-X", "acks=1", input_text=MEGABYTE)
        self.cluster.nodes[leader].kill()
        for node in self.cluster.nodes.values():
            with contextlib.suppress(OSError), open(node.data / "filler", "wb", buffering=0) as filler:
                while filler.write(bytes(1 << 16)):
                    pass
        # A follower that cannot catch up does not become ready.
        for node in self.cluster.nodes.values():
            node.start(wait=False)
        wait_until(lambda: all(node.log_path.read_text().count(f"{CLUSTER_ID} is ready") == 3 for node in self.cluster.running()),
                   60, "all brokers have started a third time")
        self.assertEqual(self.full_brokers(), 3)

        self.tool("kafka-configs.sh", "--alter", "--add-config", "retention.ms=1")
        wait_until(lambda: self.full_brokers() == 0, 60, "all brokers have disk space again")
        self.tool("kafka-configs.sh", "--alter", "--delete-config", "retention.ms")
        self.produce(1)
        wait_isr(self.cluster, "events", {1, 2, 3})
        self.assertEqual(kcat(self.cluster, "-C", "-t", "events", "-e", "-q").stdout[-len(MEGABYTE):], MEGABYTE)


if __name__ == "__main__":
    unittest.main(verbosity=2)
