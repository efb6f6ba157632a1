#!/usr/bin/env python3
"""A consumer gets the same records from a follower as from the leader, on transactional, compacted and tiered topics.

Broker N is in the zone zN, and broker 1 leads. All clients connect from an address in z2."""
import contextlib
import itertools
import pathlib
import sys
import tempfile
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/faults")
from cluster import Cluster
from compaction import AT_ONCE
from console import tell
from librdkafka_clients import QUIET, confluent_kafka
from penstock import metrics, wait_until
from safety import wait_isr

WAIT_SECONDS = 60
VALUE_BYTES = 2000
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1", "retention.ms": "-1", "file.delete.delay.ms": "0"}
OVERRIDES = {
    **AT_ONCE, "penstock.traffic.interval.ms": 1200, "penstock.client.zones": "127.0.0.0/8=z2",
    "remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": 50, "log.retention.check.interval.ms": 100,
    "rlmm.config.remote.log.metadata.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
    **dict.fromkeys(("rlmm.config.remote.log.metadata.topic.replication.factor", "offsets.topic.replication.factor",
                     "transaction.state.log.replication.factor"), 2)}


class ZoneRecordsTest(unittest.TestCase):
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-zones-")))
        (directory / "bucket").mkdir()
        cls.cluster = Cluster(directory, {1: "broker,controller", 2: "broker"},
                              {**OVERRIDES, "penstock.object.store.directory": directory / "bucket"})
        cls.addClassCleanup(cls.cluster.kill)
        for node in cls.cluster.nodes.values():
            node.properties["broker.rack"] = f"z{node.node_id}"
            node.write_config()
        cls.leader, cls.follower = cls.cluster.start().nodes.values()

    def create(self, topic, configs, replicas=(1, 2)):
        self.topic = topic
        wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1,
                  "Assignments": [{"PartitionIndex": 0, "BrokerIds": list(replicas)}],
                  "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]}
        self.assertEqual(tell(self.leader, "CreateTopics", 5, TimeoutMs=60000, Topics=[wanted])["Topics"][0]["ErrorCode"], 0)
        wait_isr(self.leader, topic, set(replicas))

    def producer(self, is_transactional=False):
        settings = {"transactional.id": f"writer-{next(self.numbers)}"} if is_transactional else {"enable.idempotence": True}
        producer = confluent_kafka.Producer({"bootstrap.servers": self.leader.bootstrap, **settings}, logger=QUIET)
        self.addCleanup(producer.close)
        if is_transactional:
            producer.init_transactions(WAIT_SECONDS)
        return producer

    def write(self, producer, label, keys=range(10)):
        """Returns the keys and values. The label None writes tombstones."""
        records = [(str(key).encode(), label and label.ljust(VALUE_BYTES).encode()) for key in keys]
        for key, value in records:
            producer.produce(self.topic, value, key, headers={"key": key})
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)
        return records

    def read(self, name, rack, isolation, offset):
        """Returns all that an application sees of each record, from the offset to the end."""
        settings = {"bootstrap.servers": self.leader.bootstrap, "group.id": "unused", "enable.auto.commit": False, "client.id": name,
                    "client.rack": rack, "isolation.level": isolation, "enable.partition.eof": True, "fetch.wait.max.ms": 10,
                    "auto.offset.reset": "error"}
        records, deadline = [], time.monotonic() + WAIT_SECONDS
        with contextlib.closing(confluent_kafka.Consumer(settings, logger=QUIET)) as consumer:
            consumer.assign([confluent_kafka.TopicPartition(self.topic, 0, offset)])
            while time.monotonic() < deadline:
                if (record := consumer.poll(0.1)) is None:
                    continue
                if record.error():
                    self.assertEqual(record.error().code(), confluent_kafka.KafkaError._PARTITION_EOF, record.error())
                    return records
                records.append((record.key(), record.value(), record.offset(), record.timestamp(), record.headers()))
        self.fail(f"Consumer {name} did not reach the end of {self.topic}.")

    def wait_for_records(self, expected, rack, isolation, offset):
        """Returns the consumer's client ID and its records. A replica may still have to learn of a commit, or to compact."""
        found = []

        def attempt():
            name = f"reader-{next(self.numbers)}"
            found[:] = self.read(name, rack, isolation, offset)
            return [record[:2] for record in found] == expected and name
        name = wait_until(attempt, WAIT_SECONDS, lambda: f"{len(expected)} records in rack {rack!r}, but {[one[2] for one in found]}")
        return name, found

    def check_same(self, expected, isolation="read_committed", offset=0):
        """Checks the keys and values on the leader, and that the follower itself serves the same records."""
        _, from_leader = self.wait_for_records(expected, "z1", isolation, offset)
        name, from_follower = self.wait_for_records(expected, "", isolation, offset)
        self.assertTrue(from_follower == from_leader, "The offsets, timestamps or headers differ.")
        series = f'penstock_client_bytes_out_total{{user="User:ANONYMOUS",client_id="{name}"}}'
        size = sum(len(value or b"") for _, value in expected)
        wait_until(lambda: metrics(self.follower, "node").get(series, 0) > size, WAIT_SECONDS, "the follower has served the records")

    def write_transactions(self):
        """Interleaves a transaction that aborts with two that commit. Returns the committed records, and all records."""
        aborting, committing = self.producer(True), self.producer(True)
        aborting.begin_transaction()
        committed, written = [], []
        for label in ("first", "second"):
            written += self.write(aborting, "aborted")
            committing.begin_transaction()
            records = self.write(committing, label)
            committing.commit_transaction(WAIT_SECONDS)
            committed += records
            written += records
        aborting.abort_transaction(WAIT_SECONDS)
        return committed, written

    def test_transactions(self):
        self.create("transactional", {})
        committed, written = self.write_transactions()
        unfinished = self.producer(True)
        unfinished.begin_transaction()
        withheld = self.write(unfinished, "open") + self.write(self.producer(), "after the open transaction")
        self.check_same(committed)
        self.check_same(written + withheld, "read_uncommitted")
        unfinished.commit_transaction(WAIT_SECONDS)
        self.check_same(committed + withheld)

    def test_compaction(self):
        self.create("compacted", {"cleanup.policy": "compact", "max.compaction.lag.ms": "100"})
        producer = self.producer()
        old = self.write(producer, "old", range(30))
        newest = old[20:] + self.write(producer, "new", range(10)) + self.write(producer, None, range(10, 20))
        self.check_same(newest, "read_uncommitted")
        # Compaction has removed the record at this offset.
        self.check_same(newest, offset=5)

    def test_tiered_storage_on_a_follower_that_never_had_the_segments(self):
        self.create("tiered", {**TIERED, "segment.ms": "1"}, replicas=[1])
        committed, written = self.write_transactions()
        self.wait_until_only_remote(self.leader, len(written))
        tell(self.leader, "AlterPartitionReassignments", 0, TimeoutMs=60000,
             Topics=[{"Name": self.topic, "Partitions": [{"PartitionIndex": 0, "Replicas": [1, 2]}]}])
        wait_isr(self.leader, self.topic, {1, 2})
        self.wait_until_only_remote(self.follower, len(written))
        self.check_same(committed)
        self.check_same(written[5:], "read_uncommitted", offset=5)
        # The follower copies these records from the leader, and then deletes them locally.
        later, _ = self.write_transactions()
        self.wait_until_only_remote(self.follower, 2 * len(written))
        self.check_same(committed + later)

    def wait_until_only_remote(self, node, offset):
        def local_start():
            return min((int(path.stem) for path in (node.data / f"{self.topic}-0").glob("*.log")), default=0)
        wait_until(lambda: local_start() >= offset, WAIT_SECONDS, f"broker {node.node_id} has no local record before offset {offset}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
