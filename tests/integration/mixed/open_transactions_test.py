#!/usr/bin/env python3
"""A broker's directory changes hands between us and Apache Kafka while transactions are open: who takes it over ends them,
by their clients' word or by their time-outs. Kafka's DumpLogSegments reads what we leave."""
import json
import re
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster  # noqa: E402
from copier import committed  # noqa: E402
from kafka_wire import record  # noqa: E402
from odd_client import GROUP, OddClient, transactional  # noqa: E402
from penstock import dump_log, wait_until  # noqa: E402

TOPIC = "orders"
KEPT, LEFT = "kept", "left"  # Transactional ids: of a client that comes back, and of one that does not.
TIMEOUT_MS = 5_000


class OpenTransactionsTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        self.cluster = Cluster(directory, {1: "broker,controller"}, {
            "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1",
            "transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "1",
            "transaction.state.log.min.isr": "1",
            "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000"})
        self.addCleanup(self.cluster.kill)
        self.client = OddClient(self.cluster.start().nodes[1])
        self.client.topic = TOPIC
        self.client.prepare([TOPIC])
        self.values = []

    def write(self, transactional_id, value, timeout=600_000):
        """A record in a transaction that its client leaves open."""
        name, producer = self.client.init(transactional_id, timeout=timeout)
        self.assertEqual(name, "NONE")
        records = transactional(producer, records=record(value=value.encode()))
        self.assertRegex(self.client.produce(records, 12, transactional_id), r"at \d+")
        return producer

    def leave_open(self, turn):
        kept = self.write(KEPT, f"kept-{turn}")
        self.assertEqual(self.client.commit_offset(KEPT, kept, version=5, offset=turn), "NONE")
        left = self.write(LEFT, f"left-{turn}", TIMEOUT_MS)
        self.assertEqual(self.client.commit_offset(LEFT, left, version=5, offset=1000), "NONE")
        return kept, left

    def committed_offset(self):
        topics = [{"Name": TOPIC, "PartitionIndexes": [0]}]
        answer = self.client.ask("OffsetFetch", 8, {"RequireStable": True, "Groups": [{"GroupId": GROUP, "Topics": topics}]})
        return answer["Groups"][0]["Topics"][0]["Partitions"][0]["CommittedOffset"]

    def end_them(self, turn, kept):
        """What the successor of the broker that they were begun at has to do."""
        self.assertEqual(self.client.end(KEPT, kept)[0], "NONE")
        self.values.append(f"kept-{turn}")
        wait_until(lambda: len(set(self.client.ends())) == 1, 60, "the transaction that was left is ended")
        # The coordinator completes the transaction only after all its markers are written.
        wait_until(lambda: self.client.state(LEFT) != "PrepareAbort", 30, "the abort is complete")
        self.assertEqual(self.client.state(LEFT), "CompleteAbort")
        self.assertEqual(committed(self.client.node, TOPIC, 0), self.values)
        self.assertEqual(wait_until(self.committed_offset, 30, "the group's offset is stable"), turn)

    def hand_over(self):
        self.client.node.stop()
        self.client.node = self.cluster.hand_over(1)
        return self.client.node

    def dump(self, partition, suffix, *how):
        files = sorted((self.client.node.data / partition).glob("*" + suffix))
        text = dump_log(*how, "--files", ",".join(map(str, files)))
        self.assertNotRegex(text, r"(?i)exception|isvalid: false|corrupt|mismatch|could not")
        return text

    def records(self, partition, decoder):
        """What a coordinator's partition holds, as (key, value)."""
        text = self.dump(partition, ".log", decoder)
        return [(json.loads(key)["data"], json.loads(value)["data"])
                for key, value in re.findall(r" key: (\{.*\}) payload: (\{.*\})$", text, re.M)]

    def check_files(self, aborted, kept, left):
        snapshot = self.dump(f"{TOPIC}-0", ".snapshot")
        producers = dict(re.findall(r"^producerId: (\d+) (.* currentTxnFirstOffset: \S+)", snapshot, re.M))
        state = "producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: OptionalLong{}"
        self.assertEqual(producers, {str(aborted[0]): state.format(1, 0, ".empty"), str(kept[0]): state.format(0, -1, "[2]"),
                                     str(left[0]): state.format(0, -1, "[3]")})
        self.assertIn(f"producerId: {aborted[0]} firstOffset: 0 lastOffset: 1 lastStableOffset: 2\n",
                      self.dump(f"{TOPIC}-0", ".txnindex"))
        states = {key["transactionalId"]: value for key, value
                  in self.records("__transaction_state-0", "--transaction-log-decoder")}
        names = ("producerId", "producerEpoch", "transactionTimeoutMs", "transactionStatus", "transactionPartitions")
        open_in = [{"topic": "__consumer_offsets", "partitionIds": [0]}, {"topic": TOPIC, "partitionIds": [0]}]
        self.assertEqual({key: tuple(value[name] for name in names) for key, value in states.items()}, {
            "aborted": (aborted[0], 1, 60_000, "CompleteAbort", []),
            KEPT: (*kept, 600_000, "Ongoing", open_in), LEFT: (*left, TIMEOUT_MS, "Ongoing", open_in)})
        offsets = self.records("__consumer_offsets-0", "--offsets-decoder")
        self.assertEqual([(key, value["offset"]) for key, value in offsets],
                         [({"group": GROUP, "topic": TOPIC, "partition": 0}, offset) for offset in (1, 1000)])

    def test_who_takes_a_directory_over_ends_its_transactions(self):
        aborted = self.client.begin("aborted")
        self.client.produce(transactional(aborted), 12, "aborted")
        self.assertEqual(self.client.end("aborted", aborted, commit=False)[0], "NONE")
        kept, left = self.leave_open(1)
        successor = self.hand_over()
        self.check_files(aborted, kept, left)
        successor.start()
        self.end_them(1, kept)
        kept, _ = self.leave_open(2)
        self.hand_over().start()
        self.end_them(2, kept)


if __name__ == "__main__":
    unittest.main(verbosity=2)
