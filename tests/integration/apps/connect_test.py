#!/usr/bin/env python3
"""Kafka Connect's distributed worker keeps what it knows in three compacted topics: its connectors, how far they are,
and how they do. Brokers and the worker are restarted, and no line is lost or read again."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import compaction  # noqa: E402
from connect import Worker  # noqa: E402
from penstock import wait_until  # noqa: E402
from safety import wait_isr  # noqa: E402

STATE = ("configs", "offsets", "status")


class ConnectTest(compaction.CompactionTest):
    def setUp(self):
        super().setUp()
        self.source, self.sink = self.directory / "source", self.directory / "sink"
        self.sink.touch()
        self.written, self.turn = 0, 0
        self.worker = Worker(self.directory, self.cluster.bootstrap)
        self.addCleanup(self.worker.stop)

    def write(self, count=5):
        with open(self.source, "a", encoding="utf-8") as lines:
            lines.write("".join(f"{self.written + i}\n" for i in range(count)))
        self.written += count

    def read(self):
        return [int(line) for line in self.sink.read_text().split()]

    def wait_read(self):
        wait_until(lambda: set(self.read()) == set(range(self.written)), 90, f"{self.written} lines have come through")

    def configure(self):
        """Each time the connectors are started anew."""
        self.turn += 1
        for name, config in (("source", {"connector.class": "Lines$Source", "topic": "lines", "file": self.source}),
                             ("sink", {"connector.class": "Lines$Sink", "topics": "lines", "file": self.sink})):
            said = {key: str(value) for key, value in {**config, "turn": self.turn}.items()}
            wait_until(lambda: self.worker.ask(f"{name}/config", said), 180, f"connector {name} is configured")

    def is_compacted(self):
        self.configure()
        for _ in range(3):
            self.write()
            self.wait_read()
        return all(compaction.removed(self.node, topic) >= 5 for topic in STATE)

    def test_lines_pass_from_a_source_to_a_sink(self):
        self.write()
        self.worker.start()
        self.configure()
        self.wait_read()
        for topic in STATE:
            wait_until(lambda topic=topic: compaction.read(self.node, topic), 60, f"Connect has written to {topic}")

    def test_its_state_outlives_brokers_and_workers(self):
        self.write()
        self.worker.start()
        wait_until(self.is_compacted, 60, "all that Connect keeps is compacted")
        self.wait_read()
        # One broker after the other, some without a good-bye, under a worker that works.
        for node in self.cluster.nodes.values():
            (node.kill if node.node_id == 2 else node.stop)()
            self.write()
            self.wait_read()
            node.start()
            wait_isr(node, "offsets", {1, 2, 3})
        self.worker.stop()
        before = self.read()
        self.write()
        self.worker.start()
        self.wait_read()
        self.assertEqual(self.read()[len(before):], list(range(self.written - 5, self.written)))
        source = wait_until(lambda: self.worker.ask("source"), 30, "the worker tells of its connector")
        self.assertEqual(source["config"]["turn"], str(self.turn))


if __name__ == "__main__":
    unittest.main(verbosity=2)
