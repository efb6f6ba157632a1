#!/usr/bin/env python3
"""Flips one bit in a file of a stopped broker, and checks what clients see afterwards."""

import shutil
import struct
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import cluster  # noqa: E402
import file_sweep_test as sweep  # noqa: E402
import penstock  # noqa: E402
from odd_client import OddClient, numbered  # noqa: E402

BASE_OFFSET_BYTE = 7
LEADER_EPOCH_BYTE = 15
RECORD_BYTE = 66


def produce(node, batches):
    client = OddClient(node)
    client.topic = "orders"
    for _ in range(batches):
        assert client.produce(numbered((-1, -1), -1)).startswith("at ")


def fetch(node, offset):
    """Returns the error code and the base offsets of the batches of one fetch."""
    partition = {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
    request = {"MaxBytes": 1 << 20, "Topics": [{"Topic": "orders", "Partitions": [partition]}]}
    response = OddClient(node).ask("Fetch", 11, request)["Responses"][0]["Partitions"][0]
    content = response["Records"] or b""
    return response["ErrorCode"], [struct.unpack_from(">q", content, at)[0] for at in sweep.batch_positions(content)]


def flip(path, position, mask):
    content = bytearray(path.read_bytes())
    content[position] ^= mask
    path.write_bytes(content)


def flip_in_batch(node, batch, byte, mask):
    path = node.data / "orders-0" / f"{0:020}.log"
    flip(path, sweep.batch_positions(path.read_bytes())[batch] + byte, mask)


class OneBroker(penstock.BrokerTest):
    def start(self):
        self.broker.start()
        penstock.wait_until(lambda: fetch(self.broker, 0)[1], 30, "the partition has a leader")

    def flip_write_and_kill(self, batch, byte, mask):
        sweep.create_topic(self.broker, [1])
        produce(self.broker, 3)
        self.broker.stop()
        flip_in_batch(self.broker, batch, byte, mask)
        self.start()
        produce(self.broker, 100)
        self.broker.kill()
        self.start()

    def test_a_raised_leader_epoch_costs_no_record(self):
        self.flip_write_and_kill(2, LEADER_EPOCH_BYTE, 0x40)
        self.assertEqual(fetch(self.broker, 0), (0, list(range(103))))

    def test_a_flipped_value_costs_only_its_batch(self):
        self.flip_write_and_kill(1, RECORD_BYTE, 0x01)
        self.assertEqual(fetch(self.broker, 0), (0, [0]))
        self.assertEqual(fetch(self.broker, 1), (sweep.STORAGE_ERROR, []))
        self.assertEqual(fetch(self.broker, 2)[1] + fetch(self.broker, 3)[1][-1:], [2, 102])
        self.assertNotIn("delete-records", self.broker.log_path.read_text())

    def test_the_leader_epoch_checkpoint_is_restored(self):
        sweep.create_topic(self.broker, [1])
        produce(self.broker, 3)
        self.broker.stop()
        self.start()
        produce(self.broker, 100)
        self.broker.stop()
        path = self.broker.data / "orders-0" / "leader-epoch-checkpoint"
        written = path.read_text().splitlines()[2:]
        self.assertRegex(written[-1], " 3$")
        flip(path, -2, 0x01)
        self.start()
        self.broker.stop()
        self.assertEqual(path.read_text().splitlines()[2:4], written)

    def test_the_only_voter_corrects_its_metadata_log(self):
        sweep.create_topic(self.broker, [1])
        produce(self.broker, 3)
        self.broker.stop()
        path = self.broker.data / "__cluster_metadata-0" / f"{0:020}.log"
        flip(path, path.read_bytes().index(b"orders"), 0x01)
        self.start()
        self.assertEqual(fetch(self.broker, 0), (0, [0, 1, 2]))


class ThreeBrokers(unittest.TestCase):
    BATCHES = 280

    def setUp(self):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        overrides = {"min.insync.replicas": "2", "penstock.stop.wait.max.ms": "0"}
        self.cluster = cluster.Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), overrides)
        self.addCleanup(self.cluster.kill)
        self.cluster.start()
        self.first = self.cluster.nodes[1]
        sweep.create_topic(self.first, [1, 2, 3])
        produce(self.first, self.BATCHES)

    def lead_again(self):
        def leads():
            election = {"TimeoutMs": 5000, "TopicPartitions": [{"Topic": "orders", "Partitions": [0]}]}
            OddClient(self.first).ask("ElectLeaders", 1, election)
            client = OddClient(self.first)
            client.topic = "orders"
            return client.produce(numbered((-1, -1), -1)).startswith("at ")

        self.first.start()
        penstock.wait_until(leads, 60, "broker 1 leads again")

    def consume(self, start):
        """Reads as a consumer does: it continues behind the last batch, and retries after an error."""
        offsets = []

        def reaches_the_end():
            offsets.extend(fetch(self.first, offsets[-1] + 1 if offsets else start)[1])
            return offsets and offsets[-1] >= self.BATCHES

        penstock.wait_until(reaches_the_end, 60, "the consumer reaches the end")
        self.assertEqual(offsets, list(range(start, offsets[-1] + 1)))

    def test_a_base_offset_in_the_middle_of_the_active_segment_is_repaired(self):
        self.first.stop()
        flip_in_batch(self.first, 100, BASE_OFFSET_BYTE, 0x80)
        self.lead_again()
        self.consume(0)

    def test_a_base_offset_in_the_last_batch_leaves_no_hole(self):
        self.first.stop()
        flip_in_batch(self.first, self.BATCHES - 1, BASE_OFFSET_BYTE, 0x08)
        self.lead_again()
        self.consume(0)

    def test_a_raised_log_start_offset_deletes_nothing(self):
        deletion = {"TimeoutMs": 30000, "Topics": [{"Name": "orders", "Partitions": [{"PartitionIndex": 0, "Offset": 100}]}]}
        OddClient(self.first).ask("DeleteRecords", 1, deletion)
        self.first.stop()
        path = self.first.data / "log-start-offset-checkpoint"
        flip(path, path.read_text().index("orders 0 100") + len("orders 0 1"), 0x08)
        self.assertIn("orders 0 180", path.read_text())
        self.lead_again()
        self.consume(100)


if __name__ == "__main__":
    unittest.main(verbosity=2)
