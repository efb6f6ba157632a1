#!/usr/bin/env python3
"""Static quorums of Apache Kafka and Penstock nodes: replacing nodes in both directions, and the upgrade to level 1."""
import json
import re
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import verifiable
from cluster import Cluster, KafkaNode, quorum, status
from penstock import BIN, CLUSTER_ID, java, kcat, run, wait_until
from safety import check_acked, wait_isr, wait_replicas_equal

BOTH = "broker,controller"
TOPIC = "kept"
PARTITIONS = 2


def tool(name, node, *arguments):
    return run([BIN / "penstock", name, "--bootstrap-server", node.bootstrap, *arguments], check=False).stdout


def kafka_features(node, *arguments):
    return java("org.apache.kafka.tools.FeatureCommand", "--bootstrap-server", node.bootstrap, *arguments, check=False).stdout


def kraft_feature(node):
    """The supported range and the finalized level of kraft.version."""
    return re.search(r"kraft.version\D+(\d)\D+(\d)\D+(\d)", tool("kafka-features", node, "describe")).groups()


def quorum_state(node):
    return json.loads((node.data / "__cluster_metadata-0" / "quorum-state").read_text())


class StaticQuorumTest(unittest.TestCase):
    maxDiff = None

    def start(self, roles, of_kafka):
        """Each node is formatted by the program that runs it."""
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-"))
        self.cluster = Cluster(self.directory, roles, {"metadata.log.max.record.bytes.between.snapshots": "2000"},
                               of_kafka=of_kafka, is_static=True)
        self.addCleanup(self.cluster.kill)
        for node in (self.cluster.nodes[number] for number in of_kafka):
            shutil.rmtree(node.data)
            java("kafka.tools.StorageTool", "format", "--config", node.config, "--cluster-id", CLUSTER_ID)
        self.cluster.start()
        tool("kafka-topics", self.cluster.nodes[1], "--create", "--topic", TOPIC,
             "--replica-assignment", "1:2:3,2:3:1", "--config", "min.insync.replicas=2")
        wait_isr(self.cluster.nodes[1], TOPIC, {1, 2, 3})

    def describe(self):
        def attempt():
            return status(tool("kafka-metadata-quorum", self.cluster.running()[0], "describe", "--status"))
        return wait_until(attempt, 60, "the quorum has a leader")

    def replace(self, number):
        """Stops a node and starts the other program on its directory."""
        self.cluster.nodes[number].stop()
        node = self.cluster.hand_over(number).start()
        wait_isr(node, TOPIC, {1, 2, 3})
        return node

    def test_kafka_and_penstock_exchange_directories(self):
        self.start(dict.fromkeys((1, 2, 3), BOTH), of_kafka=(1,))
        kafka, ours = self.cluster.nodes[1], self.cluster.nodes[2]
        self.assertEqual((kraft_feature(kafka), kraft_feature(ours)), (("0", "1", "0"),) * 2)
        theirs, written = ({**quorum_state(node), "votedId": -1} for node in (kafka, ours))
        del written["crc32c"]  # Kafka ignores this field, as the exchange below shows.
        self.assertEqual(list(written.items()), list(theirs.items()))
        kcat(kafka, "-P", "-t", TOPIC, "-p", "1", input_text="a\n")
        for number in (1, 2):
            node = self.replace(number)
            self.assertEqual(kcat(node, "-C", "-t", TOPIC, "-p", "1", "-e", "-q").stdout, "a\n")

    def test_every_node_is_replaced_and_back_again_under_load(self):
        self.start(dict.fromkeys((1, 2, 3), BOTH), of_kafka=(1, 2, 3))
        voters = self.describe()["CurrentVoters"]
        writer = verifiable.Writer(self.cluster.nodes[1], TOPIC, self.directory, 200, *verifiable.Writer.to_all)
        topics = {TOPIC}
        try:
            writer.wait_in_all(PARTITIONS)
            for step, number in enumerate((1, 2, 3, 1, 2, 3)):
                node = self.replace(number)
                topics.add(f"step{step}")
                self.assertIn("Created", tool("kafka-topics", node, "--create", "--topic", f"step{step}"))
                self.assertEqual(self.describe()["CurrentVoters"], voters)
                goal = len(writer.acked) + 200
                wait_until(lambda goal=goal: len(writer.acked) >= goal, 60, f"{goal} records are acknowledged")
        finally:
            writer.stop()
        for node in self.cluster.nodes.values():
            check_acked(self, node, TOPIC, writer)
            self.assertEqual(set(tool("kafka-topics", node, "--list").split()), topics)
            self.assertEqual(kraft_feature(node), ("0", "1", "0"))
        wait_replicas_equal(self.cluster.nodes.values(), TOPIC, PARTITIONS)
        metadata = self.cluster.nodes[1].data / "__cluster_metadata-0"
        files = ",".join(map(str, [*metadata.glob("*.log"), *metadata.glob("*.checkpoint")]))
        dump = java("org.apache.kafka.tools.DumpLogSegments", "--cluster-metadata-decoder", "--files", files).stdout
        self.assertIn("SnapshotHeader", dump)
        self.assertNotRegex(dump, "KRaftVersion|KRaftVoters")

    def upgrade(self, of_kafka, is_led_by_kafka):
        """Nodes 1 and 2 run the program that leads. Voter 3 and broker 4 run the other one."""
        self.start({1: BOTH, 2: BOTH, 3: BOTH, 4: "broker"}, of_kafka)
        other, broker = self.cluster.nodes[3], self.cluster.nodes[4]
        if self.describe()["LeaderId"] == "3":
            other.stop()
            wait_until(lambda: self.describe()["LeaderId"] != "3", 60, "another voter leads")
            other.start()
        before = self.describe()
        self.assertEqual(isinstance(self.cluster.nodes[int(before["LeaderId"])], KafkaNode), is_led_by_kafka)
        self.assertEqual(status(quorum("--bootstrap-server", broker.bootstrap, "describe", "--status"))["CurrentVoters"],
                         before["CurrentVoters"])
        self.assertEqual([set(voter) for voter in json.loads(before["CurrentVoters"])], [{"id", "endpoints"}] * 3)
        refused = java("org.apache.kafka.tools.MetadataQuorumCommand", "--bootstrap-server", broker.bootstrap,
                       "--command-config", other.config, "add-controller", check=False)
        self.assertIn("UnsupportedVersionException", refused.stdout + refused.stderr)

        wait_until(lambda: "was upgraded" in kafka_features(broker, "upgrade", "--feature", "kraft.version=1"), 120,
                   "kraft.version is upgraded")
        self.assertEqual(self.describe()["LeaderId"], before["LeaderId"])
        for node in self.cluster.nodes.values():
            wait_until(lambda node=node: kraft_feature(node) == ("0", "1", "1"), 30, f"node {node.node_id} reports level 1")

        for node in self.cluster.nodes.values():
            node.stop()
            del node.properties["controller.quorum.voters"]
            node.properties["controller.quorum.bootstrap.servers"] = ",".join(one.controller for one in self.cluster.controllers())
            node.write_config()
            node.start()
        self.assertEqual({voter["id"]: voter["directoryId"] for voter in json.loads(self.describe()["CurrentVoters"])},
                         {node.node_id: re.search("directory.id=(.*)", (node.data / "meta.properties").read_text())[1]
                          for node in self.cluster.controllers()})
        self.assertIn("Created", tool("kafka-topics", broker, "--create", "--topic", "after"))

    def test_kafka_leads_the_upgrade(self):
        self.upgrade(of_kafka=(1, 2), is_led_by_kafka=True)

    def test_penstock_leads_the_upgrade(self):
        self.upgrade(of_kafka=(3, 4), is_led_by_kafka=False)


if __name__ == "__main__":
    unittest.main(verbosity=2)
