#!/usr/bin/env python3
"""Compares the tools with Kafka's on a cluster that has lost a broker.

Topic `stuck` is below min.insync.replicas: its log ends at 35 and its high watermark stays at 30. Topic `split` has ten records in
each of two partitions, and partition 1 has no leader.
"""
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import group_members
import kafka_wire
import penstock
import tool_comparison
from console import commit, tell

CONSUMER, SHARE, STREAMS, OFFSETS = "kafka-consumer-groups", "kafka-share-groups", "kafka-streams-groups", "kafka-get-offsets"
READABLE_MS, UNREADABLE_MS = 4_000_000_000_000, 4_100_000_000_000  # In the years 2096 and 2099, so that retention keeps the records.


class DegradedTools(tool_comparison.ToolComparison):
    roles = {1: "broker,controller", 2: "broker"}
    overrides = {**group_members.OVERRIDES, "offsets.topic.replication.factor": "1", "log.message.timestamp.after.max.ms": str(2 ** 62)}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.broker, lost = cls.cluster.nodes[1], cls.cluster.nodes[2]
        cls.tool("kafka-topics", "--create", "--topic", "stuck", "--replica-assignment", "1:2", "--config", "min.insync.replicas=2")
        cls.tool("kafka-topics", "--create", "--topic", "split", "--replica-assignment", "1,2")
        cls.append(cls.broker, "stuck", 0, 30)
        cls.append(cls.broker, "split", 0, 10)
        cls.append(lost, "split", 1, 10)
        lost.stop()
        penstock.wait_until(lambda: len(tell(cls.broker, "Metadata", 4, Topics=[])["Brokers"]) == 1, 60, "broker 2 is fenced")
        cls.append(cls.broker, "stuck", 0, 5, acks=1, timestamp=UNREADABLE_MS)

    @classmethod
    def tool(cls, name, *arguments, **options):
        return penstock.run([penstock.BIN / name, "--bootstrap-server", cls.broker.bootstrap, *arguments], **options)

    @staticmethod
    def append(leader, topic, partition, count, acks=-1, timestamp=READABLE_MS):
        batch = kafka_wire.batch(b"".join(map(kafka_wire.record, range(count))), count, timestamp=timestamp)
        data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
        penstock.wait_until(lambda: not tell(leader, "Produce", 7, Acks=acks, TimeoutMs=30000, TopicData=data)[
            "Responses"][0]["PartitionResponses"][0]["ErrorCode"], 60, f"the records of {topic}-{partition} are written")

    def compare(self, tool, *arguments, **options):
        return self.same(tool, *arguments, server=self.broker.bootstrap, **options)

    def committed(self, group):
        described = penstock.run([penstock.BIN / "penstock", "groups", "describe", group, "-o", "json",
                                  "--bootstrap-server", self.broker.bootstrap], check=False)
        return {one["partition"]: one["committed"] for one in json.loads(described.stdout)["groups"][0]["partitions"]}

    def test_the_latest_offset_is_the_high_watermark(self):
        self.assertEqual(self.compare(OFFSETS, "--topic", "stuck"), "stuck:0:30\n")
        for time in ("earliest", "max-timestamp", READABLE_MS, UNREADABLE_MS):
            self.compare(OFFSETS, "--topic", "stuck", "--time", time)

    def test_lag_counts_only_readable_records(self):
        commit(self.broker, "lagging", "stuck", {0: 20})
        self.assertRegex(self.compare(CONSUMER, "--describe", "--group", "lagging"), r"stuck +0 +20 +30 +10 ")
        member = self.enterContext(group_members.StreamsMember(self.broker, "streaming", "stuck")).join().wait_for_assignment()
        member.commit("stuck", {0: 20})
        self.assertRegex(self.compare(STREAMS, "--describe", "--group", "streaming"), r"stuck +0 +10\s")

    def test_no_reset_passes_the_high_watermark(self):
        plan = self.file("beyond.csv", "stuck,0,33\n")
        for words in ("--topic stuck --to-latest", "--topic stuck --to-offset 33", "--topic stuck --shift-by 13", f"--from-file {plan}",
                      "--topic stuck --to-datetime 2098-01-01T00:00:00.000"):
            with self.subTest(words):
                commit(self.broker, "moved", "stuck", {0: 20})
                reset = [CONSUMER, "--reset-offsets", "--group", "moved", *words.split()]
                self.compare(*reset, "--dry-run")
                self.tool(*reset, "--execute")
                self.assertEqual(self.committed("moved"), {0: 30})
        self.assertRegex(self.compare(CONSUMER, "--reset-offsets", "--group", "new", "--topic", "stuck", "--to-current", "--dry-run"),
                         r"stuck +0 +30\s")
        self.assertRegex(self.compare(SHARE, "--reset-offsets", "--group", "shared", "--topic", "stuck", "--to-latest", "--execute"),
                         r"stuck +0 +30\s")
        penstock.run([penstock.BIN / "penstock", "groups", "reset", "moved", "--to", "latest", "--execute",
                      "--bootstrap-server", self.broker.bootstrap])
        self.assertEqual(self.committed("moved"), {0: 30})

    def test_a_group_with_an_offline_partition(self):
        commit(self.broker, "partly", "split", {0: 4, 1: 4})
        self.compare(CONSUMER, "--describe", "--group", "partly")
        reset = [CONSUMER, "--reset-offsets", "--group", "partly", "--execute"]
        for words in ("--all-topics --to-latest", "--topic split --to-offset 2", "--topic split --to-current"):
            self.compare(*reset, *words.split())
        self.assertEqual(self.committed("partly"), {0: 4, 1: 4})
        self.compare(*reset, "--topic", "split:0", "--to-latest")
        self.assertEqual(self.committed("partly"), {0: 10, 1: 4})
        self.compare(CONSUMER, "--delete-offsets", "--group", "partly", "--topic", "split:1")
        self.assertEqual(self.committed("partly"), {0: 10})

    def test_an_offline_partition_hides_no_other_offsets(self):
        config = self.file("short.properties", "default.api.timeout.ms=5000\nrequest.timeout.ms=4000\n")
        self.assertEqual(self.compare(OFFSETS, "--topic", "split", "--command-config", config), "split:0:10\n")

    def test_the_consumer_reads_and_commits_the_partitions_that_have_a_leader(self):
        self.tool("kafka-console-consumer", "--topic", "split", "--group", "reader", "--from-beginning", "--max-messages", "3")
        self.assertEqual(self.committed("reader"), {0: 3})

    def test_descriptions(self):
        for report in ("", "--under-replicated-partitions", "--under-min-isr-partitions", "--at-min-isr-partitions",
                       "--unavailable-partitions"):
            self.compare("kafka-topics", "--describe", "--topic", "stuck|split", *report.split())
        self.alike("kafka-cluster", "list-endpoints", "--include-fenced-brokers", "--bootstrap-server", self.broker.bootstrap)
        self.compare("kafka-broker-api-versions")
        self.compare("kafka-log-dirs", "--describe", "--topic-list", "stuck,split")
        self.compare("kafka-log-dirs", "--describe", "--broker-list", "2")
        self.compare("kafka-configs", "--describe", "--entity-type", "brokers")
        self.compare("kafka-configs", "--describe", "--broker", "2")
        self.compare("kafka-groups", "--list")
        self.compare("kafka-transactions", "list")
        self.compare("kafka-transactions", "describe-producers", "--topic", "stuck", "--partition", "0")
        self.compare("kafka-reassign-partitions", "--list")

    def test_changes_that_need_the_lost_broker(self):
        for kind in ("preferred", "unclean"):
            self.compare("kafka-leader-election", "--election-type", kind, "--topic", "split", "--partition", "1")
            self.compare("kafka-leader-election", "--election-type", kind, "--all-topic-partitions")
        beyond = self.file("beyond.json", json.dumps({"partitions": [{"topic": "stuck", "partition": 0, "offset": 33}]}))
        self.compare("kafka-delete-records", "--offset-json-file", beyond)
        self.assertEqual(self.tool(OFFSETS, "--topic", "stuck", "--time", "earliest").stdout, "stuck:0:0\n")
        self.compare("kafka-topics", "--create", "--topic", "wide", "--replication-factor", "3")


if __name__ == "__main__":
    unittest.main(verbosity=2)
