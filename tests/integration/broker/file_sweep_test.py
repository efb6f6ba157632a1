#!/usr/bin/env python3
"""Removes, empties and truncates the files of a stopped broker, and checks what clients see afterwards."""

import os
import re
import shutil
import struct
import sys
import tempfile
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import cluster  # noqa: E402
import penstock  # noqa: E402
from kafka_wire import record  # noqa: E402
from odd_client import OddClient, numbered, transactional  # noqa: E402

IS_FULL_RUN = os.environ.get("PENSTOCK_TEST_ALL") == "1"
NOT_LEADER = 6
STORAGE_ERROR = 56
ROLL_MS = 60_000
ROUNDS = 4
NODE_FILES = ("meta.properties", "bootstrap.checkpoint")
ENTRY_BYTES = {".index": 8, ".timeindex": 12, ".txnindex": 34}


def create_topic(node, replicas):
    topic = {
        "Name": "orders",
        "NumPartitions": -1,
        "ReplicationFactor": -1,
        "Assignments": [{"PartitionIndex": 0, "BrokerIds": replicas}],
        "Configs": [{"Name": "segment.ms", "Value": str(ROLL_MS)}, {"Name": "retention.ms", "Value": "-1"}],
    }
    client = OddClient(node)
    assert client.hear("CreateTopics", 5, {"TimeoutMs": 30000, "Topics": [topic]}, "Topics", 0)[0] == "NONE"
    client.topic = "orders"
    penstock.wait_until(lambda: fetch_all(node)[2] == 0, 30, "the partition has a leader")
    return client


def timestamp_of(number):
    """Each round lies more than segment.ms behind the one before, so it starts a new segment."""
    return int(time.time() * 1000) - 2 * ROLL_MS * (ROUNDS - number)


def write_transactions(client):
    """Writes two aborted transactions and a committed one to each segment."""
    producer = client.begin("writer")
    for number in range(ROUNDS):
        for value in ("aborted", "committed", "aborted"):
            batch = transactional(producer, records=record(value=f"{value}-{number}".encode()))
            assert client.produce(batch, transactional_id="writer").startswith("at ")
            producer = client.end("writer", producer, commit=value == "committed")[1]
        later = int(time.time() * 1000) + 2 * ROLL_MS * (number + 1)
        assert client.produce(numbered((-1, -1), -1, timestamp=later)).startswith("at ")


def batch_positions(content):
    positions, at = [], 0
    while at < len(content):
        positions.append(at)
        at += 12 + struct.unpack_from(">i", content, at + 8)[0]
    return positions


def fetch_all(node):
    """Returns the batches and aborted transactions that read_committed gets, and the error that ends them."""
    batches, aborted, offset = [], set(), 0
    while True:
        partition = {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
        request = {"IsolationLevel": 1, "MaxBytes": 1 << 20, "Topics": [{"Topic": "orders", "Partitions": [partition]}]}
        response = OddClient(node).ask("Fetch", 11, request)["Responses"][0]["Partitions"][0]
        if response["ErrorCode"] or not response["Records"]:
            return batches, aborted, response["ErrorCode"]
        aborted |= {(each["ProducerId"], each["FirstOffset"]) for each in response["AbortedTransactions"] or []}
        content = response["Records"]
        positions = batch_positions(content)
        batches += [content[start:end] for start, end in zip(positions, [*positions[1:], len(content)], strict=True)]
        offset = struct.unpack_from(">q", batches[-1])[0] + struct.unpack_from(">i", batches[-1], 23)[0] + 1


def truncate_at_record(path):
    content = path.read_bytes()
    if path.suffix in (".log", ".checkpoint"):
        positions = batch_positions(content)
        size = positions[len(positions) // 2] if positions else 0
    elif path.suffix in ENTRY_BYTES:
        size = max(len(content) - ENTRY_BYTES[path.suffix], 0)
    else:
        size = content.rstrip(b"\n").rfind(b"\n") + 1
    os.truncate(path, size)


FAULTS = {"removed": os.unlink, "emptied": lambda path: os.truncate(path, 0), "truncated": truncate_at_record}


def segments_of(directory):
    return {path: path.read_bytes() for path in directory.rglob("*.log")}


class OneBroker(penstock.BrokerTest):
    overrides = {  # noqa: RUF012
        "transaction.state.log.num.partitions": "1",
        "transaction.state.log.min.isr": "1",
        "transaction.state.log.replication.factor": "1",
    }

    maxDiff = 1000

    def setUp(self):
        super().setUp()
        client = create_topic(self.broker, [1])
        client.hear("FindCoordinator", 3, {"Key": "writer", "KeyType": 1})
        write_transactions(client)
        self.expected = fetch_all(self.broker)
        self.assertEqual(len(self.expected[1]), 2 * ROUNDS)
        self.broker.stop()
        self.log = self.broker.data / "orders-0"
        self.assertGreater(len(segments_of(self.log)), 3)

    def test_all_indexes_are_rebuilt(self):
        for path in self.log.glob("*index"):
            path.unlink()
        self.broker.start()
        self.assertEqual(fetch_all(self.broker), self.expected)

    def one_file_of_each_kind(self):
        kinds = {}
        for path in sorted(self.broker.data.rglob("*")):
            if path.is_file() and path.parent.name != "__transaction_state-0":
                kinds.setdefault((path.parent, re.sub(r"\d+", "N", path.name)), []).append(path)
        chosen = {paths[min(1, len(paths) - 1)] for paths in kinds.values()}
        return sorted({*chosen, max(segments_of(self.log))})

    def starts(self):
        self.broker.start(wait=False)
        try:
            self.broker.wait_ready()
        except AssertionError:
            if self.broker.process.poll() != 1:
                raise
            self.broker.process = None
        return self.broker.process is not None

    def is_opened(self):
        return fetch_all(self.broker)[2] != NOT_LEADER or "orders-0 is offline" in self.broker.log_path.read_text()

    def check(self, path):
        before = segments_of(self.broker.data)
        if not self.starts():
            # Only the files that the whole node depends on may keep it from starting.
            self.assertTrue(path.parent.name == "__cluster_metadata-0" or path.name in NODE_FILES)
            self.assertIn(path.name, self.broker.log_tail())
            self.assertEqual(segments_of(self.broker.data), before)
            return
        penstock.wait_until(self.is_opened, 30, "the partition is served or reported as offline")
        batches, aborted, error = fetch_all(self.broker)
        self.broker.stop()
        for segment, content in before.items():
            self.assertTrue(segment.read_bytes().startswith(content), f"{segment} lost records")
        if path.parent != self.log or (path.suffix != ".log" and path.name != "partition.metadata"):
            self.assertEqual((batches, aborted, error), self.expected)
            return
        self.assertEqual(batches, self.expected[0][: len(batches)], "consumers skip the lost records")
        self.assertRegex(self.broker.log_path.read_text(), r"(?i)error.*orders-0")
        if path.name == "partition.metadata" or path != max({*before, path}):
            self.assertNotEqual(error, 0)

    def test_every_kind_of_file(self):
        saved = self.broker.directory / "saved"
        shutil.copytree(self.broker.data, saved, ignore=shutil.ignore_patterns(".reserve*"))
        paths = [path for path in self.one_file_of_each_kind() if not path.name.startswith(".reserve")]
        self.assertGreater(len(paths), 20)
        for number, path in enumerate(paths):
            names = list(FAULTS) if IS_FULL_RUN else [list(FAULTS)[number % len(FAULTS)]]
            for name in names:
                with self.subTest(file=str(path.relative_to(self.broker.data)), fault=name):
                    shutil.rmtree(self.broker.data)
                    shutil.copytree(saved, self.broker.data)
                    self.broker.log_path.unlink()
                    FAULTS[name](path)
                    self.addCleanup(self.broker.stop)
                    self.check(path)
                self.broker.stop()


class ThreeBrokers(unittest.TestCase):
    def setUp(self):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        overrides = {"min.insync.replicas": "2", "penstock.stop.wait.max.ms": "0", "penstock.tail.cache.bytes.max": "0"}
        self.cluster = cluster.Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), overrides)
        self.addCleanup(self.cluster.kill)
        self.cluster.start()
        self.first = self.cluster.nodes[1]
        client = create_topic(self.first, [1, 2, 3])
        for number in range(ROUNDS):
            for _ in range(4):
                self.assertRegex(client.produce(numbered((-1, -1), -1, timestamp=timestamp_of(number))), "^at ")
        self.expected = self.records_of(self.first)
        self.assertEqual(len(batch_positions(self.expected)), 4 * ROUNDS)

    def records_of(self, node):
        try:
            return b"".join(content for _, content in sorted(segments_of(node.data / "orders-0").items()))
        except FileNotFoundError:  # A repair is replacing the segment.
            return None

    def expect_repair(self):
        nodes = self.cluster.nodes.values()
        penstock.wait_until(lambda: all(self.records_of(node) == self.expected for node in nodes), 90, "equal replicas")

    def test_a_sealed_segment_that_lost_batches_is_repaired(self):
        self.first.stop()
        segments = sorted(segments_of(self.first.data / "orders-0"))
        segments[0].unlink()
        truncate_at_record(segments[2])
        self.first.start()
        self.expect_repair()

    def test_segments_that_a_running_leader_loses_are_repaired_when_a_consumer_reads_them(self):
        segments = sorted(segments_of(self.first.data / "orders-0"))
        truncate_at_record(segments[1])
        segments[2].unlink()
        self.assertEqual(fetch_all(self.first)[2], STORAGE_ERROR)
        self.expect_repair()

    def test_a_replica_that_lost_its_end_does_not_make_the_others_drop_theirs(self):
        self.cluster.stop()
        max(segments_of(self.first.data / "orders-0")).unlink()
        self.first.start(wait=False)
        self.cluster.nodes[2].start()
        self.first.wait_ready()
        self.cluster.nodes[3].start()
        self.expect_repair()

    def restart_after_the_last_in_sync_replica_lost_its_end(self, overrides):
        first, second, third = self.cluster.nodes.values()
        config = {"Name": "min.insync.replicas", "ConfigOperation": 0, "Value": "1"}
        change = {"Resources": [{"ResourceType": 2, "ResourceName": "orders", "Configs": [config]}]}
        self.assertEqual(OddClient(first).hear("IncrementalAlterConfigs", 1, change, "Responses", 0)[0], "NONE")
        for node in (third, second, first):
            node.stop()
        max(segments_of(first.data / "orders-0")).unlink()
        for node in (first, second, third):
            node.properties.update(overrides)
            node.write_config()
            node.start(wait=False)

    def test_a_complete_replica_is_elected_after_the_last_in_sync_replica_lost_its_end(self):
        self.restart_after_the_last_in_sync_replica_lost_its_end({})
        self.expect_repair()

    def test_the_last_in_sync_replica_does_not_lead_after_it_lost_its_end(self):
        first, second, third = self.cluster.nodes.values()
        self.restart_after_the_last_in_sync_replica_lost_its_end({"penstock.unclean.recovery.timeout.ms": "0"})
        penstock.wait_until(lambda: "orders-0 is offline" in first.log_path.read_text(), 60, "the leader declines")
        self.assertEqual([self.records_of(second), self.records_of(third)], [self.expected] * 2)
        # The steps of docs/troubleshooting/missing-files.md.
        first.stop()
        election = [penstock.BIN / "kafka-leader-election.sh", "--bootstrap-server", second.bootstrap]
        election += ["--election-type", "unclean", "--topic", "orders", "--partition", "0"]

        def is_elected():
            penstock.run(election, check=False)
            return b"".join(fetch_all(second)[0]) == self.expected

        penstock.wait_until(is_elected, 60, "another replica leads with all records")
        first.start()
        self.expect_repair()

    def test_a_voter_fetches_the_metadata_that_it_lost(self):
        self.first.stop()
        segment = max(segments_of(self.first.data / "__cluster_metadata-0"))
        before = segment.read_bytes()
        truncate_at_record(segment)
        self.first.start()
        self.assertIn("record batches are missing from this position on", self.first.log_path.read_text())
        penstock.wait_until(lambda: segment.read_bytes().startswith(before), 30, "the metadata log is whole")
        self.expect_repair()


if __name__ == "__main__":
    unittest.main(verbosity=2)
