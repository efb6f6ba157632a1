#!/usr/bin/env python3
"""What only clusters of Kafka 3 have: levels that Penstock refuses, voters without pre-votes, and a past in ZooKeeper mode."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster, kafka_release
from file_tree import fingerprint
from penstock import BIN, free_port, java, kcat, quick_jvm, run, wait_until
from safety import replica_bytes, wait_and_tell


def wait_logged(node, text):
    def has_logged():
        node.check_running()
        return text in node.log_path.read_text(errors="replace")
    wait_and_tell(has_logged, 120, lambda: f"node {node.node_id} logs '{text}':\n{node.log_tail()}")


class Kafka3Test(unittest.TestCase):
    maxDiff = None

    def create(self, roles):
        """Creates a static cluster whose directories are not formatted."""
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.cluster = Cluster(self.directory, roles, {"offsets.topic.replication.factor": "1"}, is_static=True)
        self.addCleanup(self.cluster.kill)
        for node in self.cluster.nodes.values():
            shutil.rmtree(node.data)

    def refusal(self, node):
        """Returns the message of a refused start, which changes no file and agrees with the check command."""
        before = fingerprint(node.data)
        started = run([BIN / "penstock-broker", "--config", node.config], check=False)
        checked = run([BIN / "penstock-broker", "check", "--config", node.config], check=False)
        self.assertEqual((started.returncode, checked.returncode), (1, 1), started.stderr + checked.stdout)
        self.assertEqual(fingerprint(node.data), before)
        message = started.stderr.splitlines()[-1].removeprefix("penstock-broker: ")
        self.assertIn(message, checked.stdout)
        return message

    def exchange(self, number, kafka):
        """Replaces a broker that has the record "old" with Penstock and back."""
        for kind, value, expected in ((None, "new", ["old", "new"]), (kafka, "back", ["old", "new", "back"])):
            self.cluster.nodes[number].stop()
            node = self.cluster.hand_over(number, kind).start()
            kcat(node, "-P", "-t", "kept", input_text=value)
            self.assertEqual(kcat(node, "-C", "-t", "kept", "-e", "-q").stdout.split(), expected)

    def test_kafka_accepts_the_advice_for_an_old_level(self):
        for version in ("3.7.2", "3.9.1", "4.1.2"):
            with self.subTest(version):
                kafka = kafka_release(version)
                self.create({1: "broker,controller"})
                node = self.cluster.hand_over(1, kafka)
                node.format("--release-version", "3.5")
                kcat(node.start(), "-P", "-t", "kept", input_text="old")
                node.stop()
                advice = re.search(r"run kafka-features\.sh (.*)", self.refusal(node))[1]
                node.start()
                java("org.apache.kafka.tools.FeatureCommand", *advice.replace("HOST:PORT", node.bootstrap).split(), libs=kafka.libs)
                self.exchange(1, kafka)
                self.cluster.stop()

    def test_penstock_is_elected_by_a_voter_without_pre_votes(self):
        self.create({1: "controller", 2: "controller"})
        ours, theirs = self.cluster.nodes[1], self.cluster.hand_over(2, kafka_release("3.7.2"))
        ours.format("--release-version", "3.7")
        theirs.properties["metadata.max.idle.interval.ms"] = "0"
        theirs.write_config()
        theirs.format()
        self.cluster.start()
        wait_logged(theirs, "RegisterControllerRecord contaning ControllerRegistration(id=1")
        wait_logged(theirs, "RegisterControllerRecord contaning ControllerRegistration(id=2")
        # Kafka logs those records before it replicates them, and votes for no shorter log.
        wait_until(lambda: all(node.host.encode() + node.controller_port.to_bytes(2) in replica_bytes(ours, "__cluster_metadata", 0)
                               for node in (ours, theirs)), 60, "Penstock has both registrations")
        self.cluster.stop()
        # Kafka's voter no longer stands for election during the test.
        theirs.properties |= {"controller.quorum.election.timeout.ms": "600000", "controller.quorum.fetch.timeout.ms": "600000"}
        theirs.write_config()
        theirs.start(wait=False)
        ours.start(wait=False)
        wait_until(ours.is_active_controller, 60, "Penstock leads the quorum")

    def start_zookeeper(self, libs):
        port = free_port()
        config = self.directory / "zookeeper.properties"
        config.write_text(f"dataDir={self.directory}/zookeeper\nclientPortAddress=127.0.0.1\nclientPort={port}\nadmin.enableServer=false\n")
        command = ["java", *quick_jvm(libs), "-cp", f"{libs}/*", "org.apache.zookeeper.server.ZooKeeperServerMain", config]
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return {"zookeeper.connect": f"127.0.0.1:{port}"}

    def test_a_broker_from_zookeeper_is_replaced_only_after_its_migration(self):
        kafka = kafka_release("3.9.1")
        self.create({1: "broker", 2: "controller"})
        broker, controller = self.cluster.hand_over(1, kafka), self.cluster.hand_over(2, kafka)
        zookeeper = self.start_zookeeper(kafka.libs)
        migration = {**zookeeper, "zookeeper.metadata.migration.enable": "true", "inter.broker.listener.name": "PLAINTEXT"}
        kraft = {node: dict(node.properties) for node in (broker, controller)}

        def configure(node, changes, without=()):
            node.properties = {key: value for key, value in (kraft[node] | changes).items() if key not in without}
            node.write_config()
            return node

        def refusal_in_kraft_mode(node):
            node.stop()
            return self.refusal(configure(node, {}))

        configure(broker, zookeeper, ("process.roles", "controller.listener.names", "controller.quorum.voters")).start(wait=False)
        wait_logged(broker, "[KafkaServer id=1] started")
        kcat(broker, "-P", "-t", "kept", input_text="old")
        self.assertIn("belongs to a broker in ZooKeeper mode", refusal_in_kraft_mode(broker))

        cluster_id = re.search(r"cluster.id=(.*)", (broker.data / "meta.properties").read_text())[1]
        configure(controller, migration)
        java("kafka.tools.StorageTool", "format", "--config", controller.config, f"--cluster-id={cluster_id}", libs=kafka.libs)
        controller.start()
        configure(broker, migration, ("process.roles",)).start(wait=False)
        wait_logged(controller, "to DUAL_WRITE")
        broker.stop()
        configure(broker, {}).start()
        self.assertIn("has not finished its migration from ZooKeeper", refusal_in_kraft_mode(broker))
        self.assertIn("has not finished its migration from ZooKeeper", refusal_in_kraft_mode(controller))

        self.cluster.start()
        self.assertIn("version=0", (broker.data / "meta.properties").read_text())
        controller.stop()
        self.cluster.hand_over(2).start()
        self.exchange(1, kafka)


if __name__ == "__main__":
    unittest.main(verbosity=2)
