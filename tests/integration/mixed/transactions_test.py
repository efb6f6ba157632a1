#!/usr/bin/env python3
"""In a live cluster nodes change hands between Apache Kafka and us while records are copied in transactions: coordinators,
leaders and readers of both kinds take over what the other kind has left open. Each record is copied once."""
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster  # noqa: E402
from copier import Copier, committed  # noqa: E402
from penstock import kcat, topics, wait_until  # noqa: E402
from safety import wait_isr  # noqa: E402

SOURCE, TARGET = "numbers", "copies"
PARTITIONS = 2
RECORDS = 2_000  # Of each partition, for each node that changes hands.
# A controller of Kafka fences a killed broker only after its session of 9 s. A copier exits if its transaction times out meanwhile.
TRANSACTION_TIMEOUT_MS = 60_000
OVERRIDES = {"offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "3",
             "transaction.state.log.min.isr": "2", "transaction.state.log.num.partitions": "3"}


class TransactionsTest(unittest.TestCase):
    maxDiff = 2_000

    def setUp(self):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        self.cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), OVERRIDES, of_kafka=(2, 3))
        self.addCleanup(self.cluster.kill)
        self.cluster.start()
        for topic in (SOURCE, TARGET):
            topics(self.cluster.nodes[1], "--create", "--topic", topic, "--partitions", str(PARTITIONS),
                   "--replication-factor", "3", "--config", "min.insync.replicas=2")
        self.written = []

    def copy_more(self):
        """One copier for each partition, which have begun."""
        copiers = []
        for partition in range(PARTITIONS):
            begin = len(self.written)
            self.written += [f"{partition}-{i}" for i in range(begin, begin + RECORDS)]
            kcat(self.cluster.running()[0], "-P", "-t", SOURCE, "-p", str(partition), "-X", "acks=all",
                 input_text="\n".join(self.written[begin:]) + "\n")
            copiers.append(Copier(self.cluster, SOURCE, partition, TARGET, f"copier-{partition}", timeout_ms=TRANSACTION_TIMEOUT_MS))
            self.addCleanup(copiers[-1].kill)
        for copier in copiers:
            wait_until(lambda one=copier: one.remaining is not None, 60, "records are copied")
        return copiers

    def test_every_node_changes_hands(self):
        for number in (1, 2, 3):
            copiers = self.copy_more()
            self.cluster.nodes[number].kill()
            node = self.cluster.hand_over(number).start()
            wait_isr(node, TARGET, {1, 2, 3})
            for copier in copiers:
                wait_until(copier.is_done, 120, lambda one=copier, number=number:
                           f"everything is copied after node {number} has changed hands ({one.remaining} records remain)")
        for node in self.cluster.nodes.values():
            copied = [value for partition in range(PARTITIONS) for value in committed(node, TARGET, partition)]
            self.assertEqual(len(copied), len(self.written))
            self.assertEqual(sorted(copied), sorted(self.written))


if __name__ == "__main__":
    unittest.main(verbosity=2)
