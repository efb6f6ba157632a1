#!/usr/bin/env python3
"""A sole controller that is contacted by another quorum with the same cluster ID."""
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster, Node, directory_id  # noqa: E402
from penstock import kcat, wait_until  # noqa: E402


class DuplicateQuorumTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        cluster = Cluster(self.directory, {1: "broker,controller"})
        self.addCleanup(cluster.kill)
        self.node = cluster.start().nodes[1]
        self.marker = self.node.data / "__cluster_metadata-0/duplicate-quorum"

    def start_neighbor(self):
        neighbor = Node(self.directory / "neighbor", 2, "controller", [self.node.controller])
        neighbor.format("--initial-controllers", f"1@{self.node.controller}:{directory_id()},{neighbor.voter}")
        neighbor.start(wait=False)
        self.addCleanup(neighbor.kill)

    def test_a_controller_with_topics_keeps_serving_and_removes_a_marker(self):
        kcat(self.node, "-P", "-t", "orders", input_text="kept\n")
        self.start_neighbor()
        wait_until(lambda: "Rejected a request from node 2" in self.node.log_path.read_text(), 60, "the rejection is logged")
        self.node.stop()
        self.marker.write_text("2\n")
        self.node.start()
        self.assertFalse(self.marker.exists())
        self.assertEqual(kcat(self.node, "-C", "-t", "orders", "-e").stdout, "kept\n")

    def test_a_new_controller_without_topics_stops_and_stays_stopped(self):
        self.start_neighbor()
        self.assertNotEqual(self.node.process.wait(timeout=60), 0)
        self.node.start(wait=False)
        self.assertNotEqual(self.node.process.wait(timeout=60), 0)
        self.assertIn("Duplicate metadata quorum", self.node.log_tail())
        self.assertEqual(self.marker.read_text(), "2\n")


if __name__ == "__main__":
    unittest.main()
