#!/usr/bin/env python3
"""What is wrong with records, transactions, groups and topics is answered as Apache Kafka answers it: both are told the same
stories. Where ours differs on purpose (docs/reference/compatibility.md), DIFFERS says how."""
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import frame_stories as of_frames  # noqa: E402
import group_stories as of_groups  # noqa: E402
import record_stories as of_records  # noqa: E402
import topic_stories as of_topics  # noqa: E402
import transaction_stories as of_transactions  # noqa: E402
from cluster import Cluster  # noqa: E402
from odd_client import ERRORS, OddClient  # noqa: E402

# What ours says where Kafka says something else.
DIFFERS = {
    "a byte behind the batch": "INVALID_RECORD",
    "without a producer": "INVALID_PRODUCER_ID_MAPPING",
}
UNFORESEEN = "UNKNOWN_SERVER_ERROR"  # From Kafka: any other error will do.
STORIES = (of_records.batches, of_records.records, of_records.sequences, of_records.the_end_of_sequences, of_records.configs,
           of_records.unknown_producers, of_frames.frames,
           of_transactions.records_of_transactions, of_transactions.transactional_ids, of_transactions.ends_of_version_1,
           of_transactions.ends_of_version_2, of_transactions.partitions_and_offsets, of_transactions.markers,
           of_transactions.looks, of_transactions.reads, of_groups.joins, of_groups.lives, of_groups.statics,
           of_groups.offsets, of_topics.names, of_topics.partitions, of_topics.questions)


def agree(what, ours, kafkas):
    if kafkas == UNFORESEEN:
        return ours in ERRORS.values() and ours not in ("NONE", UNFORESEEN)
    return ours == DIFFERS.get(what, kafkas)


class SameAnswers(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.clients = []
        for of_kafka in ((), (1,)):
            directory = tempfile.mkdtemp(prefix="penstock-test-")
            cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
            cluster = Cluster(directory, {1: "broker,controller"}, {
                "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1",
                "transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "1",
                "transaction.state.log.min.isr": "1",
                "log.retention.ms": "-1"}, of_kafka=of_kafka)
            cls.addClassCleanup(cluster.kill)
            cluster.nodes[1].start(wait=False)
            cls.clients.append(OddClient(cluster.nodes[1]))
        for client in cls.clients:
            client.node.wait_ready()
            client.prepare([story.__name__ for story in STORIES], partitions=2)

    def test_stories(self):
        ours, kafkas = self.clients
        for story in STORIES:
            ours.topic = kafkas.topic = story.__name__
            with self.subTest(story.__name__):
                answers = zip(story(ours), story(kafkas), strict=True)
                self.assertEqual([(what, heard, f"Kafka says {told}") for (what, heard), (_, told) in answers
                                  if not agree(what, heard, told)], [])
        ours.node.check_running()


if __name__ == "__main__":
    unittest.main(verbosity=2)
