#!/usr/bin/env python3
"""Our kafka-consumer-groups beside Apache Kafka's, against our broker."""
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock  # noqa: E402
from tool_comparison import hides_failure  # noqa: E402

JAVAS = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
LONG = "a-topic-whose-name-is-rather-long"


def told(output, is_ordered):
    """What a run said, without the names of Java's classes. Kafka's tool has some rows in the order of a hash table."""
    text = re.sub(r"\b(?:java|org\.apache)\.[\w.]+: ", "", output)
    return text if is_ordered else sorted(text.splitlines())


class Groups(penstock.BrokerTest):
    @classmethod
    def setUpClass(cls):
        cls.javas = penstock.JavaTool(JAVAS)
        cls.addClassCleanup(cls.javas.stop)

    def setUp(self):
        super().setUp()
        for topic, partitions in (("t", 3), (LONG, 1)):
            self.tool("kafka-topics.sh", "--create", "--topic", topic, "--partitions", str(partitions))
            self.tool("kafka-console-producer.sh", "--topic", topic, "--property", "parse.key=true",
                      input_text="".join(f"k{i}\t{i}\n" for i in range(30)))
        self.read("left", "t", 20)
        self.read("left", LONG, 30)

    def tool(self, name, *arguments, **options):
        return penstock.run([penstock.BIN / name, "--bootstrap-server", self.broker.bootstrap, *arguments], **options)

    def read(self, group, topic, count):
        self.tool("kafka-console-consumer.sh", "--topic", topic, "--group", group, "--from-beginning",
                  "--max-messages", str(count))

    def groups(self, *arguments):
        return self.tool("kafka-consumer-groups.sh", *arguments, check=False)

    def same_as_javas(self, *arguments, is_ordered=True):
        with self.subTest(arguments):
            ours = self.groups(*arguments)
            output, status = self.javas.run("--bootstrap-server", self.broker.bootstrap, *arguments)
            status = status or int(hides_failure("kafka-consumer-groups", arguments, output))
            self.assertEqual((told(ours.stdout, is_ordered), ours.returncode), (told(output, is_ordered), status))
            return ours.stdout

    def start_member(self, group, *arguments):
        member = subprocess.Popen([penstock.BIN / "kafka-console-consumer.sh", "--bootstrap-server",
                                   self.broker.bootstrap, "--topic", "t", "--group", group, *arguments],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(member.wait)
        self.addCleanup(member.terminate)
        penstock.wait_until(lambda: "Stable" in self.groups("--list", "--state").stdout, 30, "a member has joined")

    def test_a_group_that_is_read_and_one_that_was_left(self):
        self.start_member("live", "--consumer-property", "auto.commit.interval.ms=100")
        # A commit between the runs of the two tools would make their outputs differ.
        penstock.wait_until(lambda: sum(map(str.isdigit, self.committed("live").values())) == 3, 60, "the member has committed")
        self.same_as_javas("--list", is_ordered=False)
        self.same_as_javas("--list", "--state", "--type", is_ordered=False)
        self.same_as_javas("--list", "--type", "classic", is_ordered=False)
        listed = self.same_as_javas("--list", "--state", "Empty")
        self.assertEqual([line.split() for line in listed.splitlines()], [["GROUP", "STATE"], ["left", "Empty"]])
        described = self.same_as_javas("--describe", "--all-groups")
        self.assertIn("127.0.0.1", described)
        self.same_as_javas("--describe", "--group", "left", "--verbose")
        self.same_as_javas("--describe", "--group", "live", "--members", "--verbose")
        self.same_as_javas("--describe", "--group", "left", "--members")
        self.same_as_javas("--describe", "--all-groups", "--state")
        self.same_as_javas("--describe", "--group", "live", "--state", "--verbose")
        self.assertIn("errors.GroupIdNotFoundException: ", self.same_as_javas("--describe", "--group", "nobody"))
        self.same_as_javas("-describe", "-group", "left", "--all-topics", "--execute", "stray")
        refused = self.same_as_javas("--reset-offsets", "--group", "live", "--topic", "t", "--to-latest", "--execute")
        self.assertIn("can only be reset if the group 'live' is inactive", refused)
        self.assertIn("errors.GroupNotEmptyException: ", self.same_as_javas("--delete", "--group", "live"))
        self.same_as_javas("--delete-offsets", "--group", "live", "--topic", "t:0", "--execute")
        self.same_as_javas("--describe")
        self.same_as_javas("--validate-regex", "orders(.*")

    def test_every_reset_shows_what_kafkas_tool_would_set(self):
        group = ["--reset-offsets", "--group", "left", "--dry-run"]
        for arguments in [
            ["--all-topics", "--to-earliest"],
            ["--topic", "t", "--to-latest"],
            ["--topic", "t:0,2", "--topic", LONG, "--to-offset", "1"],
            ["--topic", LONG, "--to-offset", "99"],
            ["--topic", "t", "--shift-by", "-2"],
            ["--topic", "t", "--to-current"],
            ["--topic", LONG, "--by-duration", "PT1H"],
            ["--topic", LONG, "--to-datetime", "2100-01-01T00:00:00.000"],
            ["--topic", "t:9", "--to-latest"],
            ["--topic", "nope", "--to-latest"],
            ["--all-topics", "--to-earliest", "--export"],
            ["--to-latest"],
        ]:
            self.same_as_javas(*group, *arguments, is_ordered=False)

    def committed(self, group):
        rows = [line.split() for line in self.groups("--describe", "--group", group).stdout.splitlines()]
        return {(row[1], int(row[2])): row[3] for row in rows if len(row) == 9 and row[0] == group}

    def test_offsets_are_set_only_when_told_to_and_come_back_from_a_file(self):
        before = self.committed("left")
        self.assertEqual(before[LONG, 0], "30")
        everything = ["--reset-offsets", "--group", "left", "--all-topics"]
        exported = self.groups(*everything, "--to-current", "--export").stdout
        self.groups(*everything, "--to-earliest")
        self.assertEqual(self.committed("left"), before)
        self.groups(*everything, "--to-earliest", "--execute")
        self.assertEqual(set(self.committed("left").values()), {"0"})
        with tempfile.NamedTemporaryFile("w", suffix=".csv") as plan:
            plan.write(exported)
            plan.flush()
            from_file = ["--reset-offsets", "--group", "left", "--from-file", plan.name]
            self.same_as_javas(*from_file, "--dry-run", is_ordered=False)
            self.groups(*from_file, "--execute")
        self.assertEqual(self.committed("left"), before)
        # A group that is not there yet starts where it is told.
        self.groups("--reset-offsets", "--group", "new", "--topic", "t:1", "--to-latest", "--execute")
        self.assertEqual(list(self.committed("new")), [("t", 1)])

    def test_deleting(self):
        self.read("other", "t", 1)
        self.assertIn("Successful", self.groups("--delete-offsets", "--group", "left", "--topic", "t").stdout)
        self.assertEqual(list(self.committed("left")), [(LONG, 0)])
        self.same_as_javas("--delete-offsets", "--group", "left", "--topic", "nope")
        self.same_as_javas("--delete-offsets", "--group", "absent", "--topic", "t:0")
        self.assertEqual(self.groups("--delete", "--group", "left", "--group", "other").stdout,
                         "Deletion of requested consumer groups ('left', 'other') was successful.\n")
        self.assertEqual(self.groups("--list").stdout, "")
        self.same_as_javas("--delete", "--group", "absent")
        self.assertEqual(self.groups("--delete", "--group", "left").returncode, 0)
        self.assertEqual(self.groups("--reset-offsets", "--group", "left", "--all-topics", "--to-earliest", "--execute").returncode, 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
