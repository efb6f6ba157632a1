#!/usr/bin/env python3
"""A tiered partition moves to a broker of Apache Kafka and back. Each implementation reads what the other has tiered."""
import pathlib
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kafka_wire import record
from odd_client import OddClient, numbered, transactional
from penstock import KAFKA_LIBS, run
from safety import wait_isr
from tiered_cluster import EARLIEST, EARLIEST_LOCAL, LATEST, NAME, TieredTest

PLUGIN = pathlib.Path(__file__).parent / "DirectoryStorageManager.java"


class KafkaTest(TieredTest):
    def start_kafka(self):
        classes = self.directory / "plugin"
        run(["javac", "-cp", f"{KAFKA_LIBS}/*", "-d", classes, PLUGIN])
        return self.cluster.add(2, "broker", of_kafka=True, overrides={
            "remote.log.storage.system.enable": "true", "remote.log.storage.manager.class.name": PLUGIN.stem,
            "remote.log.storage.manager.class.path": f"{classes}/", "rsm.config.directory": str(self.bucket),
            "remote.log.metadata.manager.listener.name": "PLAINTEXT", "remote.log.manager.task.interval.ms": "100",
            "rlmm.config.remote.log.metadata.topic.num.partitions": "1", "log.initial.task.delay.ms": "0",
            "rlmm.config.remote.log.metadata.topic.replication.factor": "1", "log.retention.check.interval.ms": "100"}).start()

    def move_to(self, node):
        partition = {"PartitionIndex": 0, "Replicas": [node.node_id]}
        request = {"TimeoutMs": 30000, "Topics": [{"Name": NAME, "Partitions": [partition]}]}
        self.assertEqual(self.client.hear("AlterPartitionReassignments", 0, request, "Responses", 0, "Partitions", 0)[0], "NONE")
        wait_isr(self.broker, NAME, {node.node_id})
        self.wait(lambda: self.leader() is node and self.list_offset(LATEST), f"node {node.node_id} leads")

    def leader_client(self):
        client = OddClient(self.leader())
        client.topic = NAME
        return client

    def tier_records(self):
        """Has the leader tier all kinds of records. Returns checks of the records and of the producer state on a later leader."""
        leader = self.leader_client()
        self.write(300, size=100)
        for value, commit in ((b"aborted", False), (b"committed", True)):
            producer = self.client.begin("writer")
            batch = transactional(producer, records=record(value=value))
            self.assertEqual(leader.takes(batch, transactional_id="writer"), "taken")
            self.client.end("writer", producer, commit=commit)
        self.written.append("committed")
        self.wait_offset(EARLIEST_LOCAL, self.list_offset(LATEST))
        # No earlier record has this timestamp or a later one.
        timestamp = time.time_ns() // 1_000_000 + 1
        idempotent = numbered(self.client.init()[1], 0, records=record(value=b"once"), timestamp=timestamp)
        offset = self.list_offset(LATEST)
        self.assertEqual(leader.produce(idempotent), f"at {offset}")
        self.written.append("once")
        self.wait_offset(EARLIEST_LOCAL, offset + 1)

        def check():
            self.assertGreater(self.list_offset(EARLIEST_LOCAL), offset)
            self.assertEqual(self.list_offset(EARLIEST), 0)
            self.check_read()
            self.assertIn("aborted", self.read("-X", "isolation.level=read_uncommitted"))
            self.wait_offset(timestamp, offset)

        return check, lambda: self.assertEqual(self.leader_client().produce(idempotent), f"at {offset}")

    def test_each_reads_what_the_other_tiered_also_after_the_metadata_is_trimmed(self):
        self.start(overrides={"rlmm.config.remote.log.metadata.topic.num.partitions": "1"})
        self.create()
        self.client.hear("FindCoordinator", 3, {"Key": "writer", "KeyType": 1})
        # A new replica of Kafka 4.4 deletes the producer snapshot that it has downloaded, so Kafka forgets our producer.
        check_ours, _ = self.tier_records()
        self.age_metadata()
        kafka = self.start_kafka()
        self.move_to(kafka)
        check_ours()
        check_kafkas, check_kafkas_producer = self.tier_records()
        # Kafka now replays restatements of segments that it already knows.
        self.age_metadata()
        check_ours()
        self.write(1)
        self.wait_offset(EARLIEST_LOCAL, self.list_offset(LATEST))
        self.move_to(self.broker)
        check_kafkas()
        check_kafkas_producer()
        check_ours()
        self.assertEqual(self.metric("penstock_remote_read_failures_total"), 0)


if __name__ == "__main__":
    unittest.main()
