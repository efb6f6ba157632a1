#!/usr/bin/env python3
"""Kafka's tools for administrators: ours beside Apache Kafka's, each invocation against the same cluster of ours."""
import json
import re
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock  # noqa: E402
from tool_comparison import ToolComparison  # noqa: E402


class AdminTools(ToolComparison):
    def test_configs(self):
        self.topic("c")
        configs = "kafka-configs"
        self.same(configs, "--alter", "--topic", "c", "--add-config", "retention.ms=3600000,cleanup.policy=[compact,delete]")
        self.assertIn("cleanup.policy=compact,delete", self.same(configs, "--describe", "--topic", "c"))
        self.assertIn("DEFAULT_CONFIG", self.same(configs, "--describe", "--topic", "c", "--all"))
        self.same(configs, "--describe", "--entity-type", "topics")
        self.same(configs, "--alter", "--entity-type", "topics", "--entity-name", "c", "--delete-config", "retention.ms")
        self.assertNotIn("retention.ms", self.same(configs, "--describe", "--entity-type", "topics", "--entity-name", "c"))
        self.same(configs, "--alter", "--broker-defaults", "--add-config", "log.retention.ms=7200000")
        self.same(configs, "--alter", "--broker", "2", "--add-config", "log.retention.ms=7100000")
        self.assertIn("7100000", self.same(configs, "--describe", "--entity-type", "brokers"))
        self.same(configs, "--describe", "--broker", "2", "--all")
        self.same(configs, "--describe", "--broker-defaults")
        self.same(configs, "--describe", "--topic", "nope")
        self.same(configs, "--describe", "--broker", "9")
        self.same(configs, "--describe", "--group", "nobody")
        self.same(configs, "--alter", "--group", "tuned", "--add-config", "share.delivery.count.limit=3")
        self.assertIn("share.delivery.count.limit=3", self.same(configs, "--describe", "--entity-type", "groups"))
        self.same(configs, "--alter", "--group", "tuned", "--add-config", "share.delivery.count.limit=11", said="range 2 to 10")
        self.same(configs, "--describe", "--topic", "nope", "--all", said="This server does not host this topic-partition.")
        self.same(configs, "--alter", "--topic", "c", "--add-config", "nope=1", said="nope")
        self.same(configs, "--alter", "--topic", "c", "--add-config", "retention.ms=soon", said="retention.ms")
        for wrong in [["--describe"], ["--topic", "c"], ["--alter", "--topic", "c"], ["--describe", "--entity-type", "topic"],
                      ["--alter", "--entity-type", "topics", "--add-config", "a=b"],
                      ["--alter", "--topic", "c", "--add-config", "a"], ["--describe", "--broker", "one"],
                      ["--describe", "--topic", "c", "--add-config", "a=b"],
                      ["--describe", "--entity-type", "topics", "--topic", "c"]]:
            self.same(configs, *wrong)
        self.same(configs, "--no-such-option", said="unknown option --no-such-option")

    def test_get_offsets(self):
        self.topic("o", 30, ",".join(11 * ["1:2"]))
        self.topic("o2", 5)
        offsets = "kafka-get-offsets"
        self.assertEqual(len(self.same(offsets, "--topic", "o").splitlines()), 11)
        for arguments in [["--topic", "o.*", "--time", "earliest"], ["--topic", "o", "--partitions", "3,10"], ["--time", "-1"],
                          ["--topic-partitions", "o:1-3,o2:1,o:9-"], ["--topic-partitions", ":-1", "--exclude-internal-topics"],
                          ["--topic", "o", "--time", "max-timestamp"], ["--topic", "o", "--time", "1000"],
                          ["--topic", "o", "--time", "99999999999999"], ["--topic", "nope"], ["--time", "soon"],
                          ["--topic-partitions", "o", "--topic", "o"]]:
            self.same(offsets, *arguments)
        self.same(offsets, "--topic", "o", "--partitions", "one", said="--partitions expects a comma separated list of num")

    def test_log_dirs_and_versions(self):
        self.same("kafka-broker-api-versions")
        self.topic("d", 7)
        dirs = "kafka-log-dirs"
        self.assertIn('"partition":"d-0"', self.same(dirs, "--describe", "--topic-list", "d"))
        self.same(dirs, "--describe", "--broker-list", "1,2", "--topic-list", "d,nope")
        self.same(dirs, "--describe", "--broker-list", "1,9")
        address = self.file("address.properties", f"bootstrap.servers={self.cluster.bootstrap}\n")
        self.assertIn("from brokers 2\n", self.ours(dirs, "--describe", "--broker-list", "2", "--command-config", address).stdout)
        self.same(dirs, said='Missing required argument "[describe]"')

    def test_deleting_records(self):
        self.topic("r", 20, "1:2")
        self.topic("r2", 20, "2:1")
        for name, offset in (("some", 5), ("none", 3), ("all", -1), ("more", 99)):
            entries = [{"topic": topic, "partition": 0, "offset": offset} for topic in ("r", "r2")]
            self.same("kafka-delete-records", "--offset-json-file",
                      self.file(name, json.dumps({"partitions": entries, "version": 1})))
        self.assertEqual(self.compared[-4:], [0, 0, 0, 1])
        self.assertEqual(self.same("kafka-get-offsets", "--topic", "r", "--time", "earliest"), "r:0:20\n")
        self.same("kafka-delete-records", "--offset-json-file", self.file("broken", "{"))
        self.same("kafka-delete-records", "--offset-json-file", self.file("empty", "{}"))
        self.same("kafka-delete-records", "--offset-json-file", self.file("v2", '{"version":2,"partitions":[]}'))
        twice = self.file("twice", json.dumps({"partitions": 2 * [{"topic": "r", "partition": 0, "offset": 1}]}))
        self.same("kafka-delete-records", "--offset-json-file", twice, said="contains duplicate topic partitions: r-0")
        self.same("kafka-delete-records", said='Missing required argument "[offset-json-file]"')

    def test_deleting_records_of_many_partitions(self):
        self.topic("many", 200, ",".join(10 * ["1:2", "2:3", "3:1"]))
        server = ["--bootstrap-server", self.cluster.bootstrap]

        def delete(offset, *more, **options):
            entries = [{"topic": topic, "partition": i, "offset": offset} for topic, i in [*(("many", i) for i in range(30)), *more]]
            return self.ours("kafka-delete-records", *server, "--offset-json-file",
                             self.file("many", json.dumps({"partitions": entries})), **options)

        def requests():
            texts = (penstock.metrics_text(node, "requests") for node in self.cluster.nodes.values())
            return sum(map(int, re.findall(r'penstock_requests_total{api="DeleteRecords"} (\d+)', "".join(texts))))

        def offsets(time):
            return self.ours("kafka-get-offsets", *server, "--topic", "many", "--time", time).stdout
        before = requests()
        self.assertIn("is too large", delete(2**64 - 1, check=False).stderr)
        self.assertEqual(offsets("earliest").count(":0\n"), 30)
        partly = delete(-1, ("many", 30), ("nope", 0), check=False)
        self.assertEqual(partly.returncode, 1)
        told = partly.stdout
        self.assertEqual((told.count("\tlow_watermark: "), re.findall(r"(\S+)\terror: ", told)), (30, ["many-30", "nope-0"]))
        self.assertEqual(offsets("earliest"), offsets("latest"))
        penstock.wait_until(lambda: requests() >= before + 3, 60, "the requests are counted")
        self.assertLess(requests(), before + 10, "one for each leader, not for each partition")

    def test_configs_at_the_controllers(self):
        configs = ("kafka-configs", "--bootstrap-controller", self.cluster.nodes[1].controller)
        self.alike(*configs, "--alter", "--broker-logger", 1, "--add-config", "raft=WARN")
        self.assertIn("raft=WARN", self.alike(*configs, "--describe", "--broker-logger", 1))
        self.alike(*configs, "--alter", "--broker-logger", 1, "--delete-config", "raft")
        self.alike(*configs, "--alter", "--broker", 3, "--add-config", "log.retention.ms=7300000")
        penstock.wait_until(lambda: "=7300000" in self.ours(configs[0], "--bootstrap-server", self.cluster.bootstrap, "--describe",
                                                            "--broker", "3").stdout, 60, "broker 3 has it")
        self.assertIn("node.id=1", self.alike(*configs, "--describe", "--broker", 1, "--all"))
        self.assertIn("Default configs", self.alike(*configs, "--describe", "--entity-type", "brokers"))
        self.assertIn("Node 2 does not exist", self.ours(*configs, "--describe", "--broker-logger", "2", check=False).stderr)
        self.alike(*configs, "--describe", "--entity-type", "topics", said="Use --bootstrap-server")

    def test_leader_election(self):
        self.topic("e", 0, "1:2,2:1")
        elect = "kafka-leader-election"
        preferred = ["--election-type", "preferred"]
        self.same(elect, *preferred, "--topic", "e", "--partition", "0")
        self.same(elect, *preferred, "--all-topic-partitions")
        self.same(elect, *preferred, "--all-topic-partitions", "--admin.config", self.file("admin", "client.id=elector"))
        self.same(elect, *preferred, "--all-topic-partitions", "--admin.config", "/none", said="/none")
        partitions = [{"topic": "e", "partition": 0}, {"topic": "e", "partition": 1}]
        self.same(elect, *preferred, "--path-to-json-file", self.file("elect", json.dumps({"partitions": partitions})))
        self.same(elect, "--election-type", "unclean", "--topic", "e", "--partition", "1")
        self.same(elect, *preferred, "--topic", "nope", "--partition", "0")
        self.same(elect, *preferred, "--topic", "e", "--partition", "9")
        for wrong in [["--all-topic-partitions"], preferred, [*preferred, "--topic", "e"],
                      [*preferred, "--all-topic-partitions", "--partition", "1"]]:
            self.same(elect, *wrong)
        self.same(elect, "--election-type", "any", "--all-topic-partitions", said="expected preferred or unclean")

    def test_no_broker_there(self):
        nobody = f"127.0.0.1:{penstock.free_port()}"
        impatient = ["--command-config", self.impatient]
        for tool, *arguments in [["kafka-configs", "--describe", "--topic", "t"], ["kafka-get-offsets"],
                                 ["kafka-log-dirs", "--describe"]]:
            self.same(tool, *arguments, *impatient, server=nobody, said="Connection refused")


if __name__ == "__main__":
    unittest.main(verbosity=2)
