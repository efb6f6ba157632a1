#!/usr/bin/env python3
"""The console consumer with group.protocol=consumer, and the console share consumer, behave as Kafka's tools do."""
import pathlib
import re
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock
import tool_comparison
from console import create_topics, produce, tell

CONSUMER, SHARE = "kafka-console-consumer", "kafka-console-share-consumer"
PROTOCOL = ("--command-property", "group.protocol=consumer")
EVERY_FIELD = [f"--formatter-property=print.{field}=true"
               for field in ("timestamp", "partition", "offset", "delivery", "epoch", "headers", "key")]
FAST_GROUPS = {f"group.{kind}.{name}": value for kind in ("consumer", "share") for name, value in (
    ("min.heartbeat.interval.ms", "100"), ("heartbeat.interval.ms", "100"), ("assignment.interval.ms", "0"))}


class GroupTools(tool_comparison.ToolComparison):
    @property
    def broker(self):
        return self.cluster.nodes[1]

    def tool(self, tool, *arguments, **options):
        return self.ours(tool, "--bootstrap-server", self.broker.bootstrap, *arguments, **options)

    def start(self, name, tool, *arguments):
        """Returns the process, and a function that returns the lines that it has printed."""
        output = pathlib.Path(self.directory) / name
        with output.open("w") as file:
            process = self.enterContext(subprocess.Popen(
                [penstock.BIN / f"{tool}.sh", "--bootstrap-server", self.broker.bootstrap, *arguments], stdout=file))
        self.addCleanup(process.kill)
        return process, lambda: output.read_text().split()

    def stop(self, process):
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(60), 0)

    def start_at_the_beginning(self, group):
        self.tool("kafka-configs", "--alter", "--group", group, "--add-config", "share.auto.offset.reset=earliest")
        penstock.wait_until(lambda: "earliest" in self.tool("kafka-configs", "--describe", "--group", group).stdout, 30, "it is set")

    def members(self, group):
        """Returns the number of partitions of each member of a consumer group."""
        described = tell(self.broker, "ConsumerGroupDescribe", 0, GroupIds=[group])["Groups"][0]
        return sorted(sum(len(topic["Partitions"]) for topic in member["Assignment"]["TopicPartitions"])
                      for member in described["Members"])


class OneBroker(GroupTools):
    roles = {1: "broker,controller"}
    overrides = {**FAST_GROUPS, "offsets.topic.replication.factor": "1", "share.coordinator.state.topic.replication.factor": "1",
                 "share.coordinator.state.topic.min.isr": "1", "share.coordinator.state.topic.num.partitions": "1",
                 "offsets.topic.num.partitions": "1", "transaction.state.log.replication.factor": "1",
                 "transaction.state.log.min.isr": "1", "transaction.state.log.num.partitions": "1"}

    def fill_with_every_kind(self, topic):
        """Produces six records, and a transaction marker among them."""
        create_topics(self.broker, [topic])
        produce(self.broker, topic, "k:plain\nnull:\n", "-K:", "-Z", "-H", "a=1", "-H", "b")
        produce(self.broker, topic, "committed\n", "-X", f"transactional.id={topic}")
        for codec in ("gzip", "lz4", "zstd"):
            produce(self.broker, topic, codec * 100 + "\n", "-z", codec)

    def test_the_consumer_prints_what_kafkas_prints(self):
        self.fill_with_every_kind("printed")
        for selection in (("--topic", "printed"), ("--include", "print.d|inted", "--isolation-level", "read_committed")):
            output = self.same(CONSUMER, *selection, *PROTOCOL, "--from-beginning", "--max-messages", 6, *EVERY_FIELD)
            self.assertEqual(output.count("\n"), 6)

    def test_the_share_consumer_prints_and_acknowledges_as_kafkas_does(self):
        self.fill_with_every_kind("jobs")
        for number, (how, count, rest) in enumerate((((), 3, 3), (("--reject",), 3, 3), (("--release",), 6, 6))):
            results = []
            for group in (f"ours-{number}", f"java-{number}"):
                self.start_at_the_beginning(group)
                common = ["--bootstrap-server", self.broker.bootstrap, "--topic", "jobs", "--group", group, *EVERY_FIELD]
                words = [*common, *how, "--max-messages", str(count)]
                done = self.ours(SHARE, *words) if group.startswith("ours") else self.javas.run(tool_comparison.JAVAS[SHARE], *words)
                self.assertIn(f"Processed a total of {count} messages", done.stderr)
                results.append((done.stdout, self.ours(SHARE, *common, "--max-messages", str(rest)).stdout))
            with self.subTest(how):
                self.assertEqual(results[0], results[1])
                first, second = (set(re.findall(r"Offset:\d+", output)) for output in results[0])
                self.assertEqual((len(first | second), len(first & second)), (6, count + rest - 6))

    def test_the_share_consumer_rejects_or_releases_a_record_that_it_cannot_decode(self):
        create_topics(self.broker, ["integers"])
        produce(self.broker, "integers", "abcd\nbad\nabce\nlast\n")
        for group, options, expected in (("stops", (), (1, "1633837924\n", "bad\n")),
                                         ("rejects", ("--reject-message-on-error",), (0, "1633837924\n1633837925\n", "last\n"))):
            self.start_at_the_beginning(group)
            common = ("--topic", "integers", "--group", group)
            done = self.tool(SHARE, *common, *options, "--max-messages", "3", "--value-deserializer",
                             "org.apache.kafka.common.serialization.IntegerDeserializer", check=False)
            self.assertIn("Failed to decode the value at offset 1 of integers-0", done.stderr)
            self.assertEqual((done.returncode, done.stdout, self.tool(SHARE, *common, "--max-messages", "1").stdout), expected)

    def test_members_share_the_partitions_and_print_each_record_once(self):
        create_topics(self.broker, ["split"], 4)
        words = ("--topic", "split", "--group", "split", "--from-beginning", *PROTOCOL, "--command-property=auto.commit.interval.ms=600000")
        produced = []

        def exchange(*outputs):
            for partition in range(4):
                produced.append(f"record-{len(produced)}")
                produce(self.broker, "split", produced[-1] + "\n", "-p", str(partition))
            penstock.wait_until(lambda: sum(len(lines()) for lines in outputs) >= len(produced), 30, "the records are printed")
            self.assertCountEqual([line for lines in outputs for line in lines()], produced)
        first, first_lines = self.start("first", CONSUMER, *words)
        exchange(first_lines)
        second, second_lines = self.start("second", CONSUMER, *words)
        penstock.wait_until(lambda: self.members("split") == [2, 2], 30, "each member has two partitions")
        exchange(first_lines, second_lines)
        self.stop(first)
        exchange(first_lines, second_lines)
        self.stop(second)
        self.assertEqual((len(second_lines()), self.members("split")), (6, []))

    def test_a_refusal_names_its_cause(self):
        create_topics(self.broker, ["refused"])
        produce(self.broker, "refused", "a\n")
        self.tool(CONSUMER, "--topic", "refused", "--group", "taken", *PROTOCOL, "--from-beginning", "--max-messages", "1")
        for tool, arguments, cause in (
                (SHARE, ("--topic", "refused", "--group", "taken"), "not a share group"),
                (SHARE, ("--topic", "refused", "--release", "--reject"), "At most one of --reject and --release"),
                (SHARE, ("--topic", "refused", "--command-property", "auto.offset.reset=earliest"), "share.auto.offset.reset"),
                (SHARE, ("--topic", "no spaces"), "Failed to describe topic no spaces"),
                (SHARE, (), "--topic is a required argument"),
                (CONSUMER, ("--topic", "refused", *PROTOCOL, "--command-property", "group.remote.assignor=mine"), "mine"),
                (CONSUMER, ("--topic", "refused", *PROTOCOL, "--command-property", "auto.offset.reset=none"), "no valid offset"),
                (CONSUMER, ("--include", "(", *PROTOCOL), "Invalid regular expression")):
            with self.subTest(arguments):
                done = self.tool(tool, *arguments, check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn(cause, done.stderr)

    def test_the_share_consumer_accepts_nothing_that_it_could_not_write(self):
        create_topics(self.broker, ["unwritten"])
        produce(self.broker, "unwritten", "kept\n")
        self.start_at_the_beginning("unwritten")
        words = ["--bootstrap-server", self.broker.bootstrap, "--topic", "unwritten", "--group", "unwritten", "--max-messages", "1"]
        with open("/dev/full", "w") as full:
            done = subprocess.run([penstock.BIN / SHARE, *words], stdout=full, stderr=subprocess.DEVNULL, timeout=60)
        self.assertEqual(done.returncode, 1)
        self.assertEqual(self.ours(SHARE, *words).stdout, "kept\n")


class ThreeBrokers(GroupTools):
    overrides = {**FAST_GROUPS, "offsets.topic.num.partitions": "3", "share.coordinator.state.topic.num.partitions": "3"}

    def test_both_consumers_continue_when_leaders_and_coordinators_move(self):
        self.topic("moving", assignment="1:2:3,2:3:1,3:1:2")
        consumers = []
        # Several groups of each type spread the coordinators over the brokers.
        for name in "abc":
            self.start_at_the_beginning(f"share-{name}")
            consumers.append(self.start(f"share-{name}", SHARE, "--topic", "moving", "--group", f"share-{name}"))
            consumers.append(self.start(f"group-{name}", CONSUMER, "--topic", "moving", "--group", name, "--from-beginning",
                                        *PROTOCOL))
        produced = set()
        for change in (lambda: None, self.cluster.nodes[2].stop, self.cluster.nodes[2].start, self.cluster.nodes[3].kill):
            change()
            for partition in range(3):
                record = f"record-{len(produced)}"
                produced.add(record)
                produce(self.broker, "moving", record + "\n", "-p", str(partition))
            penstock.wait_until(lambda: all(set(lines()) == produced for _, lines in consumers), 90, "all records are printed")
        for process, _ in consumers:
            self.stop(process)


if __name__ == "__main__":
    unittest.main(verbosity=2)
