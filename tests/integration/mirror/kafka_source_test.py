#!/usr/bin/env python3
"""Mirrors from Apache Kafka while brokers are killed on both sides. After a planned cutover, every committed record is at its own
offset, and a consumer group and an exactly-once Streams application resume where they stopped."""
import collections
import contextlib
import pathlib
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "apps"))
from cluster import Cluster, kafka_release
from mirror_sites import SMALL, WAIT_SECONDS, MirrorTest, Side, ck, replicated, results
from penstock import wait_until
from streams_test import App
from zookeeper_kafka import ZooKeeperCluster

COMPACTING = {"log.cleaner.backoff.ms": "100", "log.cleaner.dedupe.buffer.size": "2097152", "broker.session.timeout.ms": "4000",
              "broker.heartbeat.interval.ms": "500"}
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.01"}


def source_properties(brokers):
    return {**SMALL, **COMPACTING, **replicated(brokers), "min.insync.replicas": "1", "transaction.state.log.min.isr": "1"}


def latest_values(records):
    return {line.split()[3]: line for line in sorted(records, key=lambda line: int(line.split()[1]))}


class ReleaseCluster(Cluster):
    """An earlier release of Kafka formats and runs all of its nodes."""

    def __init__(self, directory, roles, properties, version):
        self.kind = kafka_release(version)
        super().__init__(directory, roles, properties, of_kafka=roles, is_static=True)

    def format(self, node):
        node.__class__ = self.kind
        node.format()


class KafkaSourceTest(MirrorTest):
    def kraft_cluster(self, brokers, version=None):
        roles = {node: "broker,controller" if node == 1 else "broker" for node in range(1, brokers + 1)}
        properties = source_properties(brokers)
        if version:
            return ReleaseCluster(self.directory / "source", roles, properties, version)
        return Cluster(self.directory / "source", roles, properties, of_kafka=roles)

    def write_round(self, source, name):
        for partition in (0, 1):
            source.write("orders", 200, partition, name)
        source.transaction("orders", name, "commit")
        source.transaction("orders", name, "abort")
        source.write("profiles", 50, text=name)

    def create_and_fill(self, source):
        source.create("orders", 2)
        source.create("profiles", 1, COMPACTED)
        self.write_round(source, "before")
        results(source.admin.delete_records([ck.TopicPartition("orders", 0, 17)]))

        def is_compacted():
            source.write("profiles", 7)
            return not source.read("profiles")[0].startswith("0 0 ")
        wait_until(is_compacted, WAIT_SECONDS, "the source has compacted a topic")
        self.mirror("create", "old", "--source", source.bootstrap)

    def cut_over_and_compare(self, source):
        # The admin client does not retry after a leader has changed.
        source, self.standby = Side(source.bootstrap), Side(self.standby.bootstrap)
        source.commit("billing", "orders", 123)
        self.mirror("promote", "old", "--all")
        self.assertEqual(self.standby.read("orders"), source.read("orders"))
        self.assertEqual(latest_values(self.standby.read("profiles")), latest_values(source.read("profiles")))
        self.assertEqual(self.standby.bounds("orders"), source.bounds("orders"))
        self.assertEqual(self.standby.committed("billing", "orders"), 123)
        self.assertNotIn("Different", self.mirror("verify", "old"))

    def count_words(self, side, state, written):
        """Writes more words, and waits until the application has counted each one exactly once."""
        app = App(side.bootstrap, self.directory / state, "exactly_once_v2")
        self.addCleanup(app.stop)
        words = [f"word-{number % 20}" for number in range(500)]
        self.assertEqual(side.try_write("text", words), [])
        written.update(words)
        wait_until(lambda: (app.counts() or (0, {}))[1] == written, WAIT_SECONDS, "every word is counted once")
        app.stop()

    def write_during_kills(self, source, cluster):
        for number, node in enumerate(self.standby_cluster.nodes.values()):
            victims = [node, cluster.nodes[2]] if number == 0 else [node]
            self.write_round(source, f"first-{number}")
            for victim in victims:
                victim.kill()
            self.write_round(source, f"second-{number}")
            for victim in victims:
                victim.start()

    def check_with_kills(self, cluster):
        source = self.start(cluster)
        self.start_standby(3)
        self.create_and_fill(source)
        source.create("text")
        written = collections.Counter()
        self.count_words(source, "before", written)
        self.write_during_kills(source, cluster)
        self.cut_over_and_compare(source)
        self.count_words(self.standby, "after", written)

    def test_one_broker(self):
        source = self.start(self.kraft_cluster(1))
        self.start_standby()
        self.create_and_fill(source)
        self.write_round(source, "after")
        self.cut_over_and_compare(source)

    def test_kafka_4_4(self):
        self.check_with_kills(self.kraft_cluster(2))

    def test_kafka_3_9(self):
        self.check_with_kills(self.kraft_cluster(2, "3.9.1"))

    def test_kafka_2_8_with_zookeeper(self):
        self.check_with_kills(ZooKeeperCluster(self.directory / "source", "2.8.2", 2, source_properties(2)))

    def test_kafka_2_4_without_topic_ids(self):
        """This release is too old for Streams' exactly_once_v2."""
        cluster = ZooKeeperCluster(self.directory / "source", "2.4.1", 2, source_properties(2))
        source = self.start(cluster)
        self.start_standby(3)
        source.create("recreated")
        source.write("recreated", 10)
        self.create_and_fill(source)
        self.wait_copied(source, "recreated")
        self.mirror("pause", "old")
        results(source.admin.delete_topics(["recreated"]))

        def is_recreated():
            with contextlib.suppress(ck.KafkaException):
                source.create("recreated")
                return True
        wait_until(is_recreated, WAIT_SECONDS, "the topic is recreated")
        source.write("recreated", 20, text="other")
        self.mirror("resume", "old", status=None)
        self.wait_reason("recreated", "Diverged")
        self.assertEqual(self.standby.bounds("recreated"), (0, 10))
        self.mirror("update", "old", "--exclude-topics", "recreated", status=None)
        results(self.standby.admin.delete_topics(["recreated"]))
        self.write_during_kills(source, cluster)
        self.cut_over_and_compare(source)


if __name__ == "__main__":
    unittest.main(verbosity=2)
