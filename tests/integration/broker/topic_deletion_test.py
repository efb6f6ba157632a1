#!/usr/bin/env python3
"""What stands between a mistyped command and a topic's records: deletion protection, a confirmation and file.delete.delay.ms."""
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from penstock import BIN, BrokerTest, run, wait_until  # noqa: E402


class TopicDeletionTest(BrokerTest):
    def command(self, *words):
        return [BIN / words[0], *words[1:], "--bootstrap-server", self.broker.bootstrap]

    def create(self, topic, config):
        run(self.command("penstock", "topics", "create", topic, "-c", config))
        run(self.command("penstock", "produce", topic), "the only record\n")

    def topics(self):
        return run(self.command("kafka-topics.sh", "--list")).stdout.split()

    def test_a_protected_topic_stays_until_its_protection_ends(self):
        self.create("orders", "penstock.deletion.protection=true")
        self.broker.kill()
        self.broker.start()
        delete = self.command("kafka-topics.sh", "--delete", "--topic", "orders")
        refused = run(delete, check=False)
        self.assertIn("protected from deletion", refused.stdout + refused.stderr)
        self.assertIn("orders", self.topics())
        alter = self.command("kafka-configs.sh", "--alter", "--topic", "orders")
        self.assertNotEqual(run([*alter, "--add-config", "penstock.deletion.protection=flase"], check=False).returncode, 0)
        run([*alter, "--add-config", "penstock.deletion.protection=false"])
        run(delete)
        self.assertNotIn("orders", self.topics())

    def test_the_cli_asks_on_a_terminal(self):
        self.create("asked", "retention.ms=-1")
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, stays in ((b"\n", True), (b"y\n", False)):
            os.write(keyboard, answer)
            done = subprocess.run(self.command("penstock", "topics", "delete", "asked"), stdin=terminal, stderr=terminal, timeout=120)
            self.assertEqual((done.returncode != 0, "asked" in self.topics()), (stays, stays))

    def test_the_files_stay_for_their_delay(self):
        for topic, delay_ms in (("kept", 3_600_000), ("gone", 100)):
            self.create(topic, f"file.delete.delay.ms={delay_ms}")
        run(self.command("penstock", "topics", "delete", "kept", "gone"))
        wait_until(lambda: not any(self.broker.data.glob("gone-*")), 120, "the files with a short delay are removed")
        [segment] = self.broker.data.glob("kept-0.*-delete/*.log")
        self.assertIn(b"the only record", segment.read_bytes())
        self.broker.stop()
        self.broker.start()
        self.assertIn(b"the only record", segment.read_bytes())


if __name__ == "__main__":
    unittest.main()
