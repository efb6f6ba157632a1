#!/usr/bin/env python3
"""The tools for moves and for the quorum when a broker is dead, or the controller that they ask goes."""
import json
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import cluster  # noqa: E402
import penstock  # noqa: E402

REASSIGN = "kafka-reassign-partitions"


class ToolsInTrouble(unittest.TestCase):
    def start(self, roles):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.cluster = cluster.Cluster(self.directory, roles)
        self.addCleanup(self.cluster.kill)
        self.cluster.start()
        self.controllers = ["--bootstrap-controller", ",".join(node.controller for node in self.cluster.controllers())]

    def tool(self, name, *arguments):
        where = [] if "--bootstrap-controller" in arguments else ["--bootstrap-server", self.cluster.nodes[2].bootstrap]
        return penstock.run([penstock.BIN / name, *where, *arguments])

    def file(self, name, content):
        (self.directory / name).write_text(json.dumps(content))
        return self.directory / name

    def until_throttled(self, wanted):
        def are_as_wanted():
            return all(("throttled" in self.tool("kafka-configs", "--describe", *what).stdout) == wanted
                       for what in (["--topic", "slow"], ["--broker", 2]))
        penstock.wait_until(are_as_wanted, 30, f"throttled: {wanted}")

    def test_a_move_that_is_cancelled_leaves_no_throttle(self):
        self.start({1: "controller", 2: "broker", 3: "broker"})
        self.tool("kafka-topics", "--create", "--topic", "slow", "--replica-assignment", 2)
        self.tool("kafka-producer-perf-test", "--topic", "slow", "--num-records", 300, "--record-size", 50000, "--throughput", -1)
        move = {"topic": "slow", "partition": 0, "replicas": [3]}
        plan = ["--reassignment-json-file", self.file("plan.json", {"partitions": [move]})]

        def begin():
            self.tool(REASSIGN, "--execute", *plan, "--throttle", 1024)
            self.until_throttled(True)
        begin()
        with self.subTest("a proposal meanwhile has as many replicas as before"):
            told = self.tool(REASSIGN, "--generate", "--broker-list", "2,3", "--topics-to-move-json-file",
                             self.file("topics.json", {"topics": [{"topic": "slow"}]})).stdout
            self.assertEqual(len(json.loads(told.splitlines()[-1])["partitions"][0]["replicas"]), 1)
        with self.subTest("and so say the metrics"):
            def leader_says():
                return penstock.metrics_text(self.cluster.nodes[2], "partitions")
            penstock.wait_until(lambda: 'partition_replicas{topic="slow",partition="0"} 2' in leader_says(), 30, "the move is seen")
            self.assertIn('partition_replicascount{topic="slow",partition="0"} 1', leader_says())
        with self.subTest("at the controllers"):
            self.tool(REASSIGN, *self.controllers, "--cancel", *plan)
            self.until_throttled(False)
        begin()
        target = self.cluster.nodes[3]
        target.stop()
        penstock.wait_until(lambda: str(target.port) not in self.tool("kafka-cluster", "list-endpoints").stdout, 60, "3 is gone")
        self.file("plan.json", {"partitions": [{**move, "log_dirs": [str(target.data)]}]})
        self.assertIn("broker 3, which is not a live broker", self.tool(REASSIGN, "--cancel", *plan).stderr)
        self.until_throttled(False)

    def test_the_active_controller_is_removed_and_unregistered(self):
        self.start({1: "controller", 2: "controller"})
        active = self.cluster.leader()
        told = self.tool("kafka-metadata-quorum", *self.controllers, "remove-controller", "-i", active.node_id,
                         "-d", active.directory_id, "--unregister").stdout
        self.assertIn(f"Unregistered KRaft controller {active.node_id}\n", told)


if __name__ == "__main__":
    unittest.main(verbosity=2)
