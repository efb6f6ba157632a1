#!/usr/bin/env python3
"""spec.console in a namespace that enforces `restricted`: it comes and goes, and no broker restarts for it."""
import json
import sys
import unittest
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import READY_SECONDS, NamespaceTest, wait_until  # noqa: E402


class ConsoleTest(NamespaceTest):
    def test_it_shows_the_topics(self):
        self.start_cluster()
        broker = self.uids()["demo-0"]
        self.patch("kafkacluster", "demo", {"console": {}})
        wait_until(lambda: self.get("pod", "demo-console-0"), READY_SECONDS, "its pod")
        self.wait_ready("pod", "demo-console-0")
        address = self.get("pod", "demo-console-0")["status"]["podIP"]
        request = urllib.request.Request(f"http://{address}:9640/api/topics", b"{}",
                                         {"Host": "localhost:9640", "Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as reply:
            self.assertIn('"test"', json.dumps(json.load(reply)))
        self.patch("kafkacluster", "demo", {"console": None})
        self.wait_gone("pod", "demo-console-0")
        self.assertEqual(self.uids()["demo-0"], broker)


if __name__ == "__main__":
    unittest.main(verbosity=2)
