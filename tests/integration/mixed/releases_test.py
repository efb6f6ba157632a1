#!/usr/bin/env python3
"""Clusters of Kafka 3.7 to 4.2, formatted by their own release with its default features, are replaced by Penstock node by node
and back again. Groups and transactions stay in use, no client restarts, and nothing is lost."""
import re
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from all_groups import TOPICS, AllGroups
from cluster import Cluster, KafkaNode, kafka_release
from penstock import BIN, kcat, run, wait_until
from safety import wait_isr, wait_replicas_equal
from secure import Client

NODES = (1, 2, 3)
UNCOMPACTED = 0x7fff_ffff_7065_6e73  # This is kUncompactedTimestamp.
INTERNAL = {"offsets.topic": "__consumer_offsets", "transaction.state.log": "__transaction_state"}
OVERRIDES = {"default.replication.factor": "3", "min.insync.replicas": "2", "num.partitions": "3",
             "metadata.log.max.record.bytes.between.snapshots": "4000",
             **{f"{prefix}.num.partitions": "3" for prefix in (*INTERNAL, "share.coordinator.state.topic")}}
# Kafka survives some records that it cannot apply, and only logs them.
FAULTS = re.compile(r".*(?:Encountered \w+(?: \w+)* fault|MetadataParseException|Error loading (?:offsets|transactions)).*")


def tool(name, node, *arguments, check=True):
    return run([BIN / "penstock", name, "--bootstrap-server", node.bootstrap, *arguments], check=check)


def levels(node):
    """Returns the finalized levels that are not 0."""
    found = re.findall(r"Feature: (\S+)\s.*FinalizedVersionLevel: (\S+)", tool("kafka-features", node, "describe").stdout)
    return {name: level for name, level in found if level != "0"}


class ReleasesTest(unittest.TestCase):
    maxDiff = None

    def start(self, version, of_kafka=NODES, group_types=(), is_static=True):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-"))
        self.kafka = kafka_release(version)
        self.cluster = Cluster(directory, dict.fromkeys(NODES, "broker,controller"), OVERRIDES, is_static=is_static)
        self.addCleanup(self.cluster.kill)
        for number in NODES:
            shutil.rmtree(self.cluster.nodes[number].data)
            node = self.cluster.hand_over(number, self.kafka) if number in of_kafka else self.cluster.nodes[number]
            release = () if number in of_kafka else ("--release-version", version)
            node.format(*release, *(() if is_static else ("--initial-controllers", self.cluster.voters)))
        node = self.cluster.start().nodes[1]
        # Kafka 4.1 raised the minimum to 1 MiB.
        self.segments = ("--config", f"segment.bytes={10_000 if version < '4.1' else 1 << 20}")
        self.topics = set(TOPICS)
        for topic in TOPICS:
            self.create_topic(node, topic)
        if "share" in group_types:
            tool("kafka-configs", node, "--alter", "--group", "share", "--add-config",
                 "share.auto.offset.reset=earliest,share.record.lock.duration.ms=15000")
        self.clients = AllGroups(self.cluster.bootstrap, directory, group_types)
        self.addCleanup(self.clients.kill)
        self.clients.wait_delivered(10)

    def create_topic(self, node, name):
        wait_until(lambda: " 3 brokers:" in kcat(node, "-L", check=False).stdout, 60, "all brokers are unfenced")
        tool("kafka-topics", node, "--create", "--topic", name, *self.segments)
        self.topics.add(name)

    def replace(self, number, is_killed=False):
        old = self.cluster.nodes[number]
        if isinstance(old, KafkaNode):
            checked = run([BIN / "penstock-broker", "check", "--config", old.config])
            self.assertNotIn("suspended", checked.stdout)
        old.kill() if is_killed else old.stop()
        node = self.cluster.hand_over(number, None if isinstance(old, KafkaNode) else self.kafka).start()
        self.create_topic(node, f"step-{len(self.topics)}")
        try:
            for topic in (*TOPICS, *INTERNAL.values()):
                wait_isr(node, topic, set(NODES))
            self.clients.wait_delivered(self.clients.progress()["acknowledged"] + 10)
        except (AssertionError, BrokenPipeError) as error:
            error.add_note(self.describe_stall(node))
            raise

    def describe_stall(self, node):
        """Shows whose coordinator holds the transaction. That of Kafka 3.7 can stall by itself: see docs/migrating/kafka.md."""
        listed = tool("kafka-transactions", node, "list", check=False)
        logs = [f"Node {number} ({type(each).__name__}):\n{each.log_tail()}" for number, each in self.cluster.nodes.items()]
        return "\n".join([listed.stdout, listed.stderr, *logs])

    def check_nothing_is_lost(self):
        acknowledged = self.clients.progress("stop")["acknowledged"]
        self.clients.wait_delivered(acknowledged)
        self.assertEqual(set(self.clients.progress().values()), {acknowledged})
        for node in self.cluster.nodes.values():
            for topic in ("numbers", "copies"):
                keys = kcat(node, "-C", "-t", topic, "-e", "-q", "-f", "%k\n", "-X", "isolation.level=read_committed").stdout
                self.assertEqual(sorted(map(int, keys.split())), list(range(acknowledged)), topic)
            self.assertLessEqual(self.topics, set(tool("kafka-topics", node, "--list").stdout.split()))
            self.assertEqual(FAULTS.findall(node.log_path.read_text(errors="replace")), [])
        wait_replicas_equal(self.cluster.nodes.values(), "numbers", 3)
        print(f"{acknowledged} records were acknowledged and delivered", flush=True)

    def check_only_penstock_proves_that_nothing_was_compacted(self):
        partitions = [{"PartitionIndex": index, "Timestamp": UNCOMPACTED} for index in range(3)]
        for node in self.cluster.nodes.values():
            with Client(node.port) as client:
                topic, = client.call("ListOffsets", 2, ReplicaId=-1, Topics=[{"Name": "numbers", "Partitions": partitions}])["Topics"]
            offsets = {row["Offset"] for row in topic["Partitions"] if not row["ErrorCode"]}
            self.assertEqual(offsets, {-1 if isinstance(node, KafkaNode) else 0})

    def replace_and_revert(self, version, level, of_kafka=NODES, is_killed=False, **options):
        self.start(version, of_kafka, **options)
        before = levels(self.cluster.nodes[1])
        self.assertEqual(before["metadata.version"], level)
        self.check_only_penstock_proves_that_nothing_was_compacted()
        for number in of_kafka * 2:
            self.replace(number, is_killed)
        self.check_nothing_is_lost()
        self.assertEqual(levels(self.cluster.nodes[1]), before)

    def test_a_node_of_kafka_3_7(self):
        self.replace_and_revert("3.7.2", "3.7-IV4", of_kafka=(1,))

    def test_kafka_3_7(self):
        self.replace_and_revert("3.7.2", "3.7-IV4")

    def test_kafka_3_7_after_kills(self):
        self.replace_and_revert("3.7.2", "3.7-IV4", is_killed=True)

    def test_kafka_3_8(self):
        self.replace_and_revert("3.8.1", "3.8-IV0")

    def test_kafka_3_9(self):
        self.replace_and_revert("3.9.1", "3.9-IV0")

    def test_kafka_3_9_with_a_dynamic_quorum(self):
        self.replace_and_revert("3.9.1", "3.9-IV0", is_static=False)

    def test_kafka_4_0(self):
        self.replace_and_revert("4.0.2", "4.0-IV3", group_types=("consumer",))

    def test_kafka_4_1(self):
        self.replace_and_revert("4.1.2", "4.1-IV1", group_types=("consumer",), is_static=False)

    def test_kafka_4_2(self):
        self.replace_and_revert("4.2.1", "4.2-IV1", group_types=("consumer", "share", "streams"), is_static=False)

    def test_levels_are_raised_on_request(self):
        self.start("3.7.2")
        upgrade = ("upgrade", "--release-version", "4.4")
        for number in NODES:
            self.replace(number)
            if number != NODES[-1]:
                refused = tool("kafka-features", self.cluster.nodes[1], *upgrade, check=False)
                self.assertNotEqual(refused.returncode, 0, refused.stdout)
        node = self.cluster.nodes[1]
        self.assertEqual(levels(node), {"metadata.version": "3.7-IV4"})
        wait_until(lambda: tool("kafka-features", node, *upgrade, check=False).returncode == 0, 30, "the upgrade succeeds")
        wait_until(lambda: levels(node)["metadata.version"] == "4.4-IV2", 30, "the node has the new level")
        for each in self.cluster.nodes.values():
            each.stop()
            wait_isr(each.start(), "numbers", set(NODES))
        self.clients.wait_delivered(self.clients.progress()["acknowledged"] + 10)
        self.check_nothing_is_lost()


if __name__ == "__main__":
    unittest.main(verbosity=2)
