#!/usr/bin/env python3
"""Static quorums (controller.quorum.voters, kraft.version 0) of Penstock nodes, and their upgrade to level 1."""
import json
import re
import shutil
import sys
import tempfile
import unittest
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster, status
from penstock import BIN, CLUSTER_ID, kcat, run, wait_until

BOTH = "broker,controller"
UPGRADE = ("upgrade", "--feature", "kraft.version=1")


def tool(name, node, *arguments, check=True):
    done = run([BIN / "penstock", name, "--bootstrap-server", node.bootstrap, *arguments], check=check)
    return done.stdout + done.stderr


def kraft_version(node):
    text = tool("kafka-features", node, "describe")
    return int(re.search(r"kraft.version +SupportedMinVersion: 0 +SupportedMaxVersion: 1 +FinalizedVersionLevel: (\d)", text)[1])


def describe(node):
    return status(tool("kafka-metadata-quorum", node, "describe", "--status"))


def metadata_file(node, name):
    return node.data / "__cluster_metadata-0" / name


def wait_for_log(node, text):
    wait_until(lambda: text in node.log_path.read_text(), 60, f"node {node.node_id} logs '{text}'")


def set_properties(node, changes):
    """A value of None removes the key."""
    node.properties = {key: value for key, value in {**node.properties, **changes}.items() if value is not None}
    node.write_config()


class StaticTest(unittest.TestCase):
    def create(self, roles, overrides=None):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-"))
        cluster = Cluster(directory, roles, overrides, is_static=True)
        self.addCleanup(cluster.kill)
        return cluster


class OneVoterTest(StaticTest):
    def setUp(self):
        self.cluster = self.create({1: BOTH})
        self.node = self.cluster.nodes[1]

    def format(self, *arguments):
        shutil.rmtree(self.node.data, ignore_errors=True)
        return run([BIN / "penstock", "kafka-storage", "format", "--config", self.node.config, "--cluster-id", CLUSTER_ID,
                    *arguments], check=False)

    def test_format_rejects_options_that_contradict_the_voters(self):
        for arguments in (["--standalone"], ["--initial-controllers", self.node.voter], ["--feature", "kraft.version=1"]):
            with self.subTest(arguments):
                self.assertRegex(self.format(*arguments).stderr, "[cC]annot .*controller.quorum.voters")
                self.assertFalse(self.node.data.exists())
        for arguments in ([], ["--no-initial-controllers"], ["--feature", "kraft.version=0"]):
            self.assertEqual(self.format(*arguments).returncode, 0, arguments)
        set_properties(self.node, {"controller.quorum.voters": None})
        self.assertIn("Cannot set kraft.version to 0", self.format("--standalone", "--feature", "kraft.version=0").stderr)

    def test_voters_are_parsed_as_kafka_parses_them(self):
        for voters in ("1@[::1]:9093", "1@CONTROLLER://a:9093", "1@:9093", " 2@b_c:1 , 1@a:9093"):
            set_properties(self.node, {"controller.quorum.voters": voters})
            self.assertEqual(self.format().returncode, 0, voters)
        rejected = {"a:9093": "expected id@host:port", "1@a": "expected id@host:port", "x@a:9093": "invalid node ID",
                    "1@a:70000": "port", "1@a b:9093": "invalid host", "1@0.0.0.0:9093": "not routable",
                    "2@a:9093": "must be listed"}
        for voters, reason in rejected.items():
            set_properties(self.node, {"controller.quorum.voters": voters})
            self.assertRegex(self.format().stderr, f"controller.quorum.voters: .*{reason}")
        set_properties(self.node, {"controller.quorum.voters": "1@a:9093", "process.roles": "broker"})
        self.assertIn("must not be listed", self.format().stderr)

    def test_format_if_empty_starts_a_node_that_keeps_its_records(self):
        shutil.rmtree(self.node.data)
        self.node.launcher = ("sh", "-c", f'exec "$@" --format-if-empty --cluster-id {CLUSTER_ID}', "sh")
        self.node.start()
        kcat(self.node, "-P", "-t", "kept", input_text="a\n")
        self.node.stop()
        self.node.start()
        self.assertEqual(kcat(self.node, "-C", "-t", "kept", "-e", "-q").stdout, "a\n")
        self.assertEqual(kraft_version(self.node), 0)
        with urllib.request.urlopen(f"http://{self.node.host}:{self.node.admin_port}/v1/cluster", timeout=10) as reply:
            self.assertFalse(json.load(reply)["hasLostVote"])

        self.node.stop()
        set_properties(self.node, {"controller.quorum.voters": None, "controller.quorum.bootstrap.servers": self.node.controller})
        self.node.start(wait=False)
        wait_for_log(self.node, "belongs to a static quorum")


class ThreeVotersTest(StaticTest):
    def test_the_upgrade_makes_the_quorum_dynamic(self):
        cluster = self.create({1: BOTH, 2: BOTH, 3: "controller", 4: "broker"},
                              {"metadata.log.max.record.bytes.between.snapshots": "1000"})
        absent, broker = cluster.nodes[3], cluster.nodes[4]
        for node in (cluster.nodes[1], cluster.nodes[2]):
            node.start(wait=False)
        broker.start()
        self.assertEqual(kraft_version(broker), 0)
        cluster.add(5, "broker").start().stop()  # It has only bootstrap servers.
        del cluster.nodes[5]
        self.assertEqual(json.loads(describe(broker)["CurrentVoters"]),
                         [{"id": node.node_id, "endpoints": [f"CONTROLLER://{node.controller}"]} for node in cluster.controllers()])
        self.assertIn("kraft.version feature is 0",
                      tool("kafka-metadata-quorum", broker, "remove-controller", "--controller-id", "3",
                           "--controller-directory-id", absent.directory_id, check=False))
        wait_until(lambda: "Voter 3 has not reported" in tool("kafka-features", broker, *UPGRADE, check=False), 30,
                   "the upgrade is refused while a voter is down")

        absent.start()
        wait_until(lambda: "can be upgraded" in tool("kafka-features", broker, *UPGRADE, "--dry-run", check=False), 30,
                   "every voter has reported")
        self.assertIn("failed", tool("kafka-features", broker, *UPGRADE, "--feature", "transaction.version=9", check=False))
        self.assertNotIn("directoryId", describe(broker)["CurrentVoters"])
        tool("kafka-features", broker, *UPGRADE)
        wait_until(lambda: kraft_version(broker) == 1, 30, "the broker reports level 1")
        self.assertIn("Can't downgrade", tool("kafka-features", broker, "disable", "--feature", "kraft.version", check=False))

        cluster.stop()
        for node in cluster.nodes.values():
            set_properties(node, {"controller.quorum.voters": None, "controller.quorum.bootstrap.servers":
                                  ",".join(voter.controller for voter in cluster.controllers())})
        cluster.start()
        self.assertEqual({voter["id"]: voter["directoryId"] for voter in json.loads(describe(broker)["CurrentVoters"])},
                         {node.node_id: re.search("directory.id=(.*)", (node.data / "meta.properties").read_text())[1]
                          for node in cluster.controllers()})
        self.assertEqual(json.loads(metadata_file(absent, "quorum-state").read_text())["data_version"], 1)

    def lose_metadata(self, remove):
        """Commits a topic on two voters, stops both, and starts the third with one of them after `remove`."""
        cluster = self.create(dict.fromkeys((1, 2, 3), BOTH), {"controller.quorum.election.timeout.ms": "300"}).start()
        keeper = cluster.leader()
        loser, behind = (node for node in cluster.running() if node is not keeper)
        wait_until(lambda: not any(metadata_file(node, "catching-up").exists() for node in cluster.running()), 30,
                   "every voter has caught up")
        behind.kill()
        tool("kafka-topics", keeper, "--create", "--topic", "kept", "--replica-assignment", f"{keeper.node_id}:{loser.node_id}")
        wait_until((loser.data / "kept-0" / "partition.metadata").exists, 30, "the replica exists")
        cluster.kill()
        remove(cluster, loser)
        loser.start(wait=False)
        behind.start(wait=False)
        return keeper, loser, behind

    def test_a_voter_that_lost_its_disk_waits_for_the_one_with_the_committed_topic(self):
        def replace_disk(cluster, node):
            shutil.rmtree(node.data)
            cluster.format(node)
        keeper, loser, behind = self.lose_metadata(replace_disk)
        wait_for_log(loser, "Withholding votes for up to 30000 ms")
        keeper.start()
        behind.wait_ready()
        self.assertIn("kept", tool("kafka-topics", behind, "--list"))
        wait_until(lambda: not metadata_file(loser, "catching-up").exists(), 30, "the voter has caught up")

    def test_a_voter_that_lost_only_its_metadata_log_waits_until_its_marker_is_deleted(self):
        _, loser, behind = self.lose_metadata(lambda _, node: shutil.rmtree(metadata_file(node, "")))
        marker = metadata_file(loser, "catching-up")
        wait_for_log(loser, f"delete {marker}")
        loser.kill()
        marker.unlink()
        loser.start(wait=False)
        wait_until(behind.is_active_controller, 30, "the remaining voters elect a leader")


if __name__ == "__main__":
    unittest.main()
