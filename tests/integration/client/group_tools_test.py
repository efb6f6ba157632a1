#!/usr/bin/env python3
"""Compares the group tools with Kafka's for consumer, share and streams groups, and checks `penstock groups` on them."""
import json
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import group_members
import kafka_wire
import penstock
import tool_comparison
from console import commit, create_topics, tell
from group_members import ConsumerMember, ShareMember, StreamsMember

ALL, CONSUMER, SHARE, STREAMS = "kafka-groups", "kafka-consumer-groups", "kafka-share-groups", "kafka-streams-groups"
HOUR = 3600


class GroupTools(tool_comparison.ToolComparison):
    roles = {1: "broker,controller"}
    overrides = {**group_members.OVERRIDES, "offsets.topic.replication.factor": "1"}

    @property
    def broker(self):
        return self.cluster.nodes[1]

    def fill(self, topic):
        """Creates two partitions. The first has three batches of ten records, which are 3, 2 and 1 hours old."""
        create_topics(self.broker, [topic], 2)
        for hours in (3, 2, 1):
            batch = kafka_wire.batch(b"".join(map(kafka_wire.record, range(10))), 10, timestamp=int(time.time() - hours * HOUR) * 1000)
            data = [{"Name": topic, "PartitionData": [{"Index": 0, "Records": batch}]}]
            penstock.wait_until(lambda data=data: not tell(self.broker, "Produce", 7, Acks=-1, TimeoutMs=30000, TopicData=data)[
                "Responses"][0]["PartitionResponses"][0]["ErrorCode"], 60, "the records are written")

    def tool(self, name, *arguments, **options):
        return self.ours(name, "--bootstrap-server", self.broker.bootstrap, *arguments, **options)

    def verb(self, *words, **options):
        return penstock.run([penstock.BIN / "penstock", "groups", *words, "--bootstrap-server", self.broker.bootstrap], **options)

    def described(self, group):
        return json.loads(self.verb("describe", group, "-o", "json").stdout)["groups"][0]

    def offsets(self, group):
        return {(one["topic"], one["partition"]): one["committed"] for one in self.described(group)["partitions"]}

    def topics(self, prefix):
        return [name for name in self.tool("kafka-topics", "--list").stdout.split() if name.startswith(prefix)]

    def compare_descriptions(self, tool, group):
        for view in ("--offsets", "--members", "--state"):
            self.same(tool, "--describe", "--group", group, view)
            self.same(tool, "--describe", "--group", group, view, "--verbose")

    def compare_dumps(self, topic, decoder):
        files = ",".join(str(path) for path in self.broker.data.glob(f"{topic}-*/*.log"))
        output = self.alike("kafka-dump-log", "--files", files, decoder)
        self.assertNotIn("skipping", output)
        return output

    def check_lag(self, group, records, hours):
        """Checks `penstock groups` and the metrics. Kafka's brokers report no lag in time."""
        self.assertEqual(self.described(group)["lag"], records)
        if self.of_kafka:
            return
        self.assertEqual(self.described(group)["lagSeconds"] // HOUR, hours)

        def values(name):
            samples = penstock.metrics(self.broker, "groups")
            return [value for key, value in samples.items() if key.startswith(f'{name}{{consumergroup="{group}"')]
        penstock.wait_until(lambda: sum(values("kafka_consumergroup_lag_sum")) == records, 60, f"the lag of {group} is exported")
        self.assertEqual(max(values("penstock_consumergroup_lag_max_seconds")) // HOUR, hours)
        self.assertEqual(values("kafka_consumergroup_members"), [1])

    def test_listing(self):
        self.fill("listed")
        commit(self.broker, "list-classic", "listed", {0: 1})
        self.enterContext(ConsumerMember(self.broker, "list-consumer", ["listed"])).join().wait_for_assignment()
        self.enterContext(ShareMember(self.broker, "list-share-with-a-rather-long-name", ["listed"])).join().wait_for_assignment()
        self.enterContext(StreamsMember(self.broker, "list-streams", "absent")).join()
        for words in ("", "--consumer", "--share", "--streams", "--group-type Classic", "--protocol share",
                      "--group-type share --protocol x"):
            self.same(ALL, "--list", *words.split())
        self.same(ALL, "--list", "--group-type", "other")
        self.same(ALL, "--list", "--share", "--streams", said="cannot be specified together")
        self.same(ALL)
        for tool in (CONSUMER, SHARE, STREAMS):
            for words in ("", "--state", "--state stable,empty"):
                self.same(tool, "--list", *words.split())
        self.same(CONSUMER, "--list", "--type", "consumer")
        self.same(STREAMS, "--list", "--state", "NotReady")
        self.same(SHARE, "--list", "--state", "Assigning", said="Invalid state list")
        for tool, group in ((CONSUMER, "list-streams"), (SHARE, "list-consumer"), (STREAMS, "list-classic"),
                            (SHARE, "none"), (STREAMS, "none")):
            self.same(tool, "--describe", "--group", group)
        for tool in (SHARE, STREAMS):
            self.assertIn("could not be deleted", self.same(tool, "--delete", "--group", "list-classic"))
        listed = json.loads(self.verb("list", "list-*", "-o", "json").stdout)["groups"]
        self.assertEqual([(one["type"], one["memberCount"]) for one in listed],
                         [("Classic", 0), ("Consumer", 1), ("Share", 1), ("Streams", 1)])
        self.assertRegex(self.verb("list", "list-*", "--type", "streams").stdout, r"TYPE\nlist-streams +NotReady +1 .* Streams\n$")
        self.assertIn("Missing source topics: absent\n", self.verb("describe", "list-streams").stdout)
        dump = self.compare_dumps("__consumer_offsets", "--offsets-decoder")
        for field in ("subscribedTopicNames", "initializedTopics", "subtopologies"):
            self.assertIn(f'"{field}"', dump)

    def test_consumer_group(self):
        self.fill("orders")
        first = self.enterContext(ConsumerMember(self.broker, "billing", ["orders"])).join().wait_for_assignment()
        first.commit("orders", {0: 10, 1: 0})
        self.check_lag("billing", 20, 2)
        # The first member does not revoke anything, so the current and target assignments differ.
        second = self.enterContext(ConsumerMember(self.broker, "billing", ["orders"], client="late")).join()
        penstock.wait_until(lambda: second.heartbeat() and self.described("billing")["state"] == "Reconciling", 60,
                            "the target is computed")
        self.compare_descriptions(CONSUMER, "billing")
        members = {one["clientId"]: (len(one["partitions"]), len(one["targetPartitions"])) for one in self.described("billing")["members"]}
        self.assertEqual(members, {"worker": (2, 1), "late": (0, 1)})
        self.assertRegex(self.verb("describe", "billing").stdout, r"(?s)type Consumer\nGroup epoch \d+, .* orders:0,1 +orders:\d\n")
        self.same(CONSUMER, "--reset-offsets", "--group", "billing", "--all-topics", "--to-earliest", "--execute")
        self.same(CONSUMER, "--delete", "--group", "billing")
        first.leave()
        second.leave()
        self.compare_descriptions(CONSUMER, "billing")
        self.verb("reset", "billing", "--to", "+5", "--execute")
        self.assertEqual(self.offsets("billing"), {("orders", 0): 15, ("orders", 1): 0})
        self.verb("delete", "billing")

    def test_a_reset_from_a_file_applies_every_row_or_names_the_bad_one(self):
        self.fill("bills")
        reset = ("kafka-consumer-groups", "--reset-offsets", "--group", "invoicing", "--execute", "--from-file")
        self.tool(*reset, self.file("blank.csv", "invoicing ,bills,0,10\ninvoicing,bills,1,0\n"))
        self.assertEqual(self.offsets("invoicing"), {("bills", 0): 10, ("bills", 1): 0})
        refused = self.tool(*reset, self.file("total.csv", "bills,0,20\nbills,1,0\nTotal,2,20\n"), check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("Total", refused.stdout + refused.stderr)
        self.assertEqual(self.offsets("invoicing"), {("bills", 0): 10, ("bills", 1): 0})

    def test_an_empty_name_changes_no_default_config(self):
        refused = self.tool("kafka-configs", "--alter", "--broker", "", "--add-config", "log.retention.ms=1", check=False)
        self.assertIn("--broker cannot be empty", refused.stderr)
        self.assertEqual(refused.returncode, 1)

    def test_share_group(self):
        self.fill("jobs")
        reset = [SHARE, "--reset-offsets", "--group", "workers"]
        self.same(*reset, "--topic", "jobs", "--to-earliest", "--execute")
        member = self.enterContext(ShareMember(self.broker, "workers", ["jobs"])).join().wait_for_assignment().consume(10)
        self.check_lag("workers", 20, 2)
        self.compare_descriptions(SHARE, "workers")
        self.assertRegex(self.verb("describe", "workers").stdout, r"(?s)lag 20, .*type Share\n.* START .* jobs:0,1\n")
        self.same(*reset, "--topic", "jobs", "--to-latest", "--execute")
        self.same(SHARE, "--delete", "--group", "workers")
        self.same(SHARE, "--delete-offsets", "--group", "workers", "--topic", "jobs")
        self.assertIn("is not empty", self.verb("reset", "workers", "--to", "latest", check=False).stderr)
        self.assertIn('"startOffset"', self.compare_dumps("__share_group_state", "--share-group-state-decoder"))
        member.leave()
        self.compare_descriptions(SHARE, "workers")
        plan = self.file("share.csv", "jobs,0,7\n")
        for words in ("--all-topics --to-latest", "--topic jobs:0 --to-offset 99", "--all-topics --to-current --export",
                      f"--from-file {plan}", "--topic jobs --to-datetime 2100-01-01T00:00:00.000",
                      "--topic jobs:9 --to-latest", "--topic absent --to-latest"):
            self.same(*reset, *words.split(), "--dry-run")
        self.same(*reset, "--all-topics", "--to-latest")
        self.same(*reset, "--from-file", plan, "--execute")
        self.assertEqual(self.offsets("workers")["jobs", 0], 7)
        self.verb("reset", "workers", "--to", "+5", "--execute")
        self.same(SHARE, "--delete-offsets", "--group", "workers", "--topic", "jobs:1", "--topic", "absent")
        self.fill("unshared")
        self.assertIn("unshared-0 is unknown", self.tool(*reset, "--topic", "unshared", "--to-current", "--execute").stderr)
        self.assertEqual(self.offsets("workers"), {("jobs", 0): 12, ("jobs", 1): 0})

        def restore():
            self.tool(*reset, "--from-file", plan, "--execute")
        self.same(SHARE, "--delete-offsets", "--group", "workers", "--topic", "jobs", between=restore)
        self.assertIn("has no offset information", self.same(SHARE, "--describe", "--group", "workers"))
        self.same(SHARE, "--delete", "--group", "workers", "--group", "absent", between=restore)
        self.assertNotIn("workers", self.tool(SHARE, "--list").stdout)

    def run_streams(self, group, topic):
        # Kafka pauses before it creates the same internal topics again.
        create_topics(self.broker, [f"{group}-keys-repartition", f"{group}-sums-changelog"], 2)
        member = self.enterContext(StreamsMember(self.broker, group, topic)).join().wait_for_assignment()
        return member.commit(topic, {0: 20, 1: 0}).commit(f"{group}-keys-repartition", {0: 0})

    def test_streams_group(self):
        self.fill("sales")
        member = self.run_streams("totals", "sales")
        self.check_lag("totals", 10, 1)
        self.compare_descriptions(STREAMS, "totals")
        self.same(STREAMS, "--describe", "--group", "totals", "--topology")
        group = self.described("totals")
        self.assertEqual(group["topology"]["internalTopics"], ["totals-keys-repartition", "totals-sums-changelog"])
        self.assertEqual((len(group["members"][0]["tasks"]["active"]), len(group["partitions"])), (4, 4))
        self.assertIn("active:0_0,0_1,1_0,1_1", self.verb("describe", "totals").stdout)
        reset = [STREAMS, "--reset-offsets", "--group", "totals"]
        self.same(*reset, "--all-input-topics", "--to-earliest", "--execute", "--delete-all-internal-topics")
        self.same(STREAMS, "--delete", "--group", "totals", "--delete-all-internal-topics")
        member.leave()
        self.compare_descriptions(STREAMS, "totals")
        self.fill("unread")
        for words in ("--all-input-topics --to-earliest", "--input-topic sales:0 --shift-by -3", "--input-topic sales --by-duration PT150M",
                      "--all-input-topics --to-current --export", "--input-topic unread --to-latest",
                      "--input-topic sales:9 --to-latest", "--to-latest"):
            self.same(*reset, *words.split(), "--dry-run")
        self.same(*reset, "--all-input-topics", "--to-latest", "--dry-run", "--delete-all-internal-topics")
        refused = self.tool(*reset, "--all-input-topics", "--to-latest", "--execute", "--delete-internal-topic", "sales", check=False)
        self.assertIn("is not an internal topic", refused.stderr)
        skipped = self.tool(*reset, "--input-topic", "unread", "--to-latest", "--execute", "--delete-all-internal-topics", check=False)
        self.assertEqual(skipped.returncode, 1)
        self.assertEqual((self.offsets("totals")["sales", 0], len(self.topics("totals-"))), (20, 2))
        moved = json.loads(self.verb("reset", "totals", "--to", "earliest", "-o", "json").stdout)["partitions"]
        self.assertEqual({one["topic"] for one in moved}, {"sales"})
        self.tool(*reset, "--all-input-topics", "--to-earliest", "--execute", "--delete-internal-topic", "totals-sums-changelog")
        penstock.wait_until(lambda: self.topics("totals-") == ["totals-keys-repartition"], 60, "the changelog is deleted")
        self.assertEqual(self.offsets("totals")["sales", 0], 0)
        self.same(STREAMS, "--delete-offsets", "--group", "totals", "--all-input-topics",
                  between=lambda: commit(self.broker, "totals", "sales", {0: 1, 1: 0}))
        self.assertEqual(list(self.offsets("totals")), [("totals-keys-repartition", 0)])

    def test_deleting_a_streams_group_with_its_internal_topics(self):
        self.fill("visits")

        def run_again():
            penstock.wait_until(lambda: not self.topics("counts-"), 60, "the internal topics are deleted")
            self.run_streams("counts", "visits").leave()
        run_again()
        output = self.same(STREAMS, "--delete", "--group", "counts", "--delete-all-internal-topics", between=run_again)
        self.assertIn("internal topics of the streams groups ('counts') was successful", output)
        self.assertEqual(self.topics("visits"), ["visits"])


class GroupToolsAgainstKafka(GroupTools):
    of_kafka = (1,)


if __name__ == "__main__":
    unittest.main(verbosity=2)
