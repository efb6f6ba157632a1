#!/usr/bin/env python3
"""The examples of docs/concepts/guarantees.md do what the page says."""
import os
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import libraries  # noqa: E402
import penstock  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[3]


class Guarantees(penstock.BrokerTest):
    def setUp(self):
        super().setUp()
        penstock.run([penstock.BIN / "kafka-topics", "--bootstrap-server", self.broker.bootstrap, "--create", "--topic", "test",
                      "--partitions", "1"])

    def example(self, language):
        blocks = re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs/concepts/guarantees.md").read_text(), re.S)
        self.assertEqual(len(blocks), 1)
        self.assertIn("localhost:9092", blocks[0])
        return blocks[0].replace("localhost:9092", self.broker.bootstrap)

    def test_a_line_for_each_guarantee(self):
        read = penstock.run(["bash", "-euo", "pipefail", "-c", self.example("sh")]).stdout
        self.assertEqual(read, "at most once\nat least once\nexactly once\n")

    def test_a_promise_tells_in_node(self):
        folder = libraries.kafkajs()
        program = folder / "example.js"
        program.write_text(self.example("js"))
        self.assertEqual(penstock.run(["node", program]).stdout, "written: partition 0, offset 0\n")

    def test_a_copy_counts_each_record_once_in_python(self):
        environment = {**os.environ, "PYTHONPATH": str(libraries.of_python("confluent-kafka"))}
        broker = ["--bootstrap-server", self.broker.bootstrap]
        program = "import os\ndef work(value):\n    return os._exit(1) if value == b'3' and FAILS else value\n" + self.example("python")
        penstock.run([penstock.BIN / "kafka-console-producer", *broker, "--topic", "test"], "".join(f"{i}\n" for i in range(5)))
        # It dies in the middle of its first transaction, and is started again.
        first = subprocess.run([sys.executable, "-c", f"FAILS = True\n{program}", "one"], env=environment, timeout=60)
        self.assertEqual(first.returncode, 1)
        second = subprocess.Popen([sys.executable, "-c", f"FAILS = False\n{program}", "one"], env=environment)
        try:
            read = penstock.run([penstock.BIN / "kafka-console-consumer", *broker, "--topic", "copies", "--from-beginning",
                                 "--isolation-level", "read_committed", "--max-messages", "5"]).stdout
        finally:
            second.kill()
            second.wait()
        self.assertEqual(read, "".join(f"{i}\n" for i in range(5)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
