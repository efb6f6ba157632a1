#!/usr/bin/env python3
"""Three brokers under load: one that is killed is replaced at once, not when its session ends, and is back at once when it
is started again."""
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import verifiable  # noqa: E402
from cluster import Cluster  # noqa: E402
from leader_mover import LeaderMover  # noqa: E402
from penstock import topics, wait_until  # noqa: E402
from safety import check_acked, wait_isr, wait_replicas_equal  # noqa: E402

TOPIC = "safe"
# These timeouts outlast the test, so a step that waits for one of them fails.
LONG_TIMEOUTS = dict.fromkeys(("broker.session.timeout.ms", "controller.quorum.fetch.timeout.ms", "replica.lag.time.max.ms"), "3600000")


class FailoverTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.cluster = Cluster(self.directory, dict.fromkeys((1, 2, 3), "broker,controller"), LONG_TIMEOUTS)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        topics(self.cluster.nodes[1], "--create", "--topic", TOPIC, "--partitions", "1", "--replication-factor", "3",
               "--config", "min.insync.replicas=2")
        self.mover = LeaderMover(self.cluster.nodes[1].bootstrap)
        self.addCleanup(self.mover.stop)

    def lead(self, node):
        others = [id for id in self.cluster.nodes if id != node.node_id]
        self.mover.move(self.cluster.nodes[1], TOPIC, 0, [node.node_id, *others])

    def early_fencings(self, node):
        line = f"Fencing broker {node.node_id} without waiting for its session to time out"
        return sum(other.log_path.read_text().count(line) for other in self.cluster.nodes.values())

    def kill_and_restart(self, node, writer):
        wait_until(lambda goal=len(writer.acked) + 100: len(writer.acked) >= goal, 60, "records are acknowledged")
        before = self.early_fencings(node)
        node.kill()
        wait_until(lambda: self.early_fencings(node) > before, 60, "the controller fences the broker early")
        wait_until(lambda goal=len(writer.acked) + 200: len(writer.acked) >= goal, 60, "records are acknowledged again")
        node.start()
        wait_isr(self.cluster.nodes[1], TOPIC, {1, 2, 3})

    def test_killed_brokers_are_replaced_and_come_back_at_once(self):
        writer = verifiable.Writer(self.cluster.nodes[1], TOPIC, self.directory, 500)
        try:
            controller = self.cluster.leader()
            others = [node for node in self.cluster.nodes.values() if node is not controller]
            self.lead(others[0])
            self.kill_and_restart(others[0], writer)
            self.lead(others[0])
            self.kill_and_restart(others[1], writer)
            controller = self.cluster.leader()
            self.lead(controller)
            self.kill_and_restart(controller, writer)
        finally:
            writer.stop()
        check_acked(self, self.cluster.nodes[1], TOPIC, writer)
        wait_replicas_equal(self.cluster.nodes.values(), TOPIC, 1)

    def test_all_of_them_killed_and_started_serve_without_waiting_for_sessions(self):
        self.cluster.kill()
        self.cluster.start()
        wait_isr(self.cluster.nodes[1], TOPIC, {1, 2, 3})


if __name__ == "__main__":
    unittest.main(verbosity=2)
