#!/usr/bin/env python3
"""A KafkaCluster says how its brokers log."""
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import LocalClusterTest  # noqa: E402
from penstock import BIN, run  # noqa: E402


class LogsTest(LocalClusterTest):
    changes = (("replicas: 3", "replicas: 1"), ("replicationFactor: 3", "replicationFactor: 1"), ("Replicas: 2", "Replicas: 1"),
               ("    group.initial", "    penstock.log.format: json\n    penstock.log.level: debug\n    group.initial"))

    def test_every_line_is_json_at_the_level_that_is_asked(self):
        lines = [line for path in self.home.glob("logs/*.log") for line in path.read_text().split("\n")[:-1]]
        self.assertEqual([line for line in lines if not line.startswith("{")], [])
        self.assertRegex([json.loads(line)["message"] for line in lines][0], "^Formatting ")
        self.assertIn("root=DEBUG", run([BIN / "kafka-configs", "--bootstrap-server", self.bootstrap, "--entity-type", "broker-loggers",
                                         "--entity-name", "0", "--describe"]).stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
