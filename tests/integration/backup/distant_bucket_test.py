#!/usr/bin/env python3
"""Backups, restores and tiered reads with a bucket that responds late and out of order, or that throttles."""
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from distant_s3 import DistantS3
from penstock import BIN, Broker, kcat, metrics, run, wait_until

WAIT_SECONDS = 120
TIERING = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "100",
           "log.retention.check.interval.ms": "100", "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
           "rlmm.config.remote.log.metadata.topic.num.partitions": "1"}


class DistantBucketTest(unittest.TestCase):
    def setUp(self):
        self.bucket = DistantS3(self.addCleanup)
        self.broker = Broker(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-"))),
                             self.bucket.properties() | TIERING)
        self.addCleanup(self.broker.stop)
        self.broker.start()

    def create(self, topic, partitions, *configs):
        run([BIN / "kafka-topics.sh", "--bootstrap-server", self.broker.bootstrap, "--create", "--topic", topic, "--partitions", partitions,
             *(word for config in configs for word in ("--config", config))])

    def read(self, topic):
        return sorted(kcat(self.broker, "-C", "-t", topic, "-e", "-q", "-o", "beginning", "-f", "%p %o %s\n").stdout.splitlines())

    def backup(self, *arguments):
        """Returns the most requests that were in flight."""
        self.bucket.most_running = 0
        run([BIN / "penstock", "backup", *arguments, "--admin-url", f"http://127.0.0.1:{self.broker.admin_port}"], timeout=WAIT_SECONDS)
        return self.bucket.most_running

    def slow_down(self):
        chance = random.Random(1)
        self.bucket.delay = lambda _: chance.uniform(0.05, 0.4)

    def assert_memory_is_released(self):
        wait_until(lambda: metrics(self.broker, "node")["penstock_transfer_memory_bytes"] == 0, WAIT_SECONDS, "no memory is claimed")

    def test_the_chunks_of_one_tiered_partition_travel_at_once_and_keep_their_order(self):
        self.create("orders", 1, "remote.storage.enable=true", "segment.bytes=4000000", "local.retention.bytes=1")
        kcat(self.broker, "-P", "-t", "orders", "-X", "batch.size=200000", input_text="".join(f"{i:010000}\n" for i in range(3000)))
        wait_until(lambda: len(list(self.broker.data.glob("orders-0/*.log"))) == 1, WAIT_SECONDS, "only the active segment is local")
        self.slow_down()
        records = self.read("orders")
        self.assertEqual(records, sorted(f"0 {i} {i:010000}" for i in range(3000)))
        self.assertGreater(self.bucket.most_running, 2)
        self.backup("create", "first")
        self.assertGreater(self.backup("verify", "first"), 2)
        self.backup("restore", "first", "--topic", "orders:copy")
        self.assertEqual(self.read("copy"), records)
        self.assert_memory_is_released()

    def test_small_partitions_travel_at_once_unless_the_bucket_throttles(self):
        self.create("orders", 40)
        kcat(self.broker, "-P", "-t", "orders", "-K:", input_text="".join(f"{i}:value-{i}\n" for i in range(1000)))
        self.slow_down()
        self.assertGreater(self.backup("create", "first"), 8)
        self.bucket.delay, self.bucket.requests_max = lambda _: 0.05, 3
        self.backup("restore", "first", "--topic", "orders:copy")
        self.assertEqual(self.read("copy"), self.read("orders"))
        self.assertGreater(self.bucket.throttled, 0)
        self.assert_memory_is_released()


if __name__ == "__main__":
    unittest.main()
