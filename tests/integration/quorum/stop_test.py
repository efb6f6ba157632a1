#!/usr/bin/env python3
"""Clusters of three that stop as a whole, together or one after another: the last has no majority to ask any more, and
waits for none. What was acknowledged is there when they are started again."""
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import verifiable  # noqa: E402
from cluster import Cluster  # noqa: E402
from penstock import topics, wait_until  # noqa: E402
from safety import check_acked, wait_isr, wait_replicas_equal  # noqa: E402

TOPIC = "safe"
# A node that waits for one of these timeouts does not stop within the test.
LONG_TIMEOUTS = dict.fromkeys(("controller.quorum.fetch.timeout.ms", "penstock.stop.wait.max.ms"), "3600000")
NOT_GRANTED = "Controlled shutdown did not complete"
NO_MAJORITY = "too many controllers are down"


class StopTest(unittest.TestCase):
    maxDiff = None

    def start_cluster(self, roles=None, overrides=None):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        self.cluster = Cluster(directory, roles or dict.fromkeys((1, 2, 3), "broker,controller"),
                               {**LONG_TIMEOUTS, **(overrides or {})})
        self.addCleanup(self.cluster.kill)
        self.cluster.start()

    def stop(self, nodes):
        """Stops the nodes together, and returns what each logged meanwhile."""
        sizes = [node.log_path.stat().st_size for node in nodes]
        for node in nodes:
            node.process.terminate()
        for node in nodes:
            node.stop()
        return [node.log_path.read_bytes()[size:].decode() for node, size in zip(nodes, sizes)]

    def check_stop_without_timeout(self, nodes):
        """Each broker is released by the controller, or sees that no majority is left. Any other way to give up is a timeout."""
        for log in self.stop(nodes):
            self.assertTrue(NOT_GRANTED not in log or NO_MAJORITY in log, log)

    def test_together_under_load(self):
        self.start_cluster()
        topics(self.cluster.nodes[1], "--create", "--topic", TOPIC, "--partitions", "3", "--replication-factor", "3",
               "--config", "min.insync.replicas=2")
        writer = verifiable.Writer(self.cluster.nodes[1], TOPIC, self.cluster.directory, 500)
        try:
            for _ in range(3):
                wait_until(lambda goal=len(writer.acked) + 300: len(writer.acked) >= goal, 60,
                           "records are acknowledged")
                self.check_stop_without_timeout(self.cluster.running())
                self.cluster.start()
        finally:
            writer.stop()
        check_acked(self, self.cluster.nodes[1], TOPIC, writer)
        wait_isr(self.cluster.nodes[1], TOPIC, {1, 2, 3})
        wait_replicas_equal(self.cluster.nodes.values(), TOPIC, 3)

    def test_one_after_another_where_nobody_leads_at_the_end(self):
        self.start_cluster(overrides={"penstock.stop.wait.max.ms": "0"})
        self.stop([self.cluster.leader()])
        self.stop([self.cluster.leader()])
        log, = self.stop(self.cluster.running())
        self.assertIn(NO_MAJORITY, log)

    def test_a_leader_whose_others_were_killed(self):
        self.start_cluster()
        leader = self.cluster.leader()
        for node in self.cluster.running():
            if node is not leader:
                node.kill()
        self.check_stop_without_timeout([leader])

    def test_brokers_whose_controllers_stop_with_them(self):
        self.start_cluster({**dict.fromkeys((1, 2, 3), "controller"), **dict.fromkeys((11, 12, 13), "broker")})
        self.check_stop_without_timeout(self.cluster.running())


if __name__ == "__main__":
    unittest.main(verbosity=2)
