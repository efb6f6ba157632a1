#!/usr/bin/env python3
"""Our kafka-topics, console producer and console consumer beside Apache Kafka's, against our broker."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock  # noqa: E402
from liar import Liar  # noqa: E402

PRODUCER = "org.apache.kafka.tools.ConsoleProducer"
CONSUMER = "org.apache.kafka.tools.consumer.ConsoleConsumer"


class Tools(penstock.BrokerTest):
    def ours(self, name, *arguments, **options):
        return penstock.run([penstock.BIN / name, "--bootstrap-server", self.broker.bootstrap, *arguments], **options)

    def javas(self, main_class, *arguments, **options):
        return penstock.java(main_class, "--bootstrap-server", self.broker.bootstrap, *arguments, **options)

    def test_topics_prints_what_kafkas_tool_prints(self):
        self.assertEqual(self.ours("kafka-topics.sh", "--create", "--topic", "t2", "--partitions", "3",
                                   "--replication-factor", "1").stdout, "Created topic t2.\n")
        self.ours("kafka-topics", "--create", "--topic=c", "--config", "cleanup.policy=compact",
                  "--config=retention.ms=3600000")
        for arguments in [
            ["--list"],
            ["--list", "--topic", "t.*"],
            ["--describe", "--topic", "t2"],
            ["--describe", "--topic", "c"],
            ["--describe", "--topic", "nope"],
            ["--describe", "--topic", "nope", "--if-exists"],
            ["--describe", "--under-replicated-partitions"],
            ["--describe", "--topic", "t2", "--at-min-isr-partitions"],
            ["--create", "--topic", "t2"],
            ["--create", "--topic", "t2", "--if-not-exists"],
            ["--create", "--topic", "bad/name"],
            ["--create", "--topic", "bad", "--partitions", "0"],
            ["--create", "--topic", "bad", "--replication-factor", "3"],
            ["--alter", "--topic", "t2", "--partitions", "2"],
            ["--alter", "--topic", "nope", "--partitions", "2"],
            ["--delete", "--topic", "nope"],
        ]:
            with self.subTest(arguments):
                ours = self.ours("kafka-topics.sh", *arguments, check=False)
                javas = penstock.topics(self.broker, *arguments, check=False)
                self.assertEqual((ours.stdout, ours.returncode), (javas.stdout, javas.returncode))
        self.ours("kafka-topics.sh", "--alter", "--topic", "t2", "--partitions", "5")
        self.assertIn("PartitionCount: 5", penstock.topics(self.broker, "--describe", "--topic", "t2").stdout)
        self.ours("kafka-topics.sh", "--delete", "--topic", "t2")
        self.assertEqual(self.ours("kafka-topics.sh", "--list").stdout, "c\n")

    def test_records_cross_between_the_consoles(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "cross", "--partitions", "1")
        lines = "h1:v1,h2:v2\tk1\tone\nh1:x\tNUL\ttwo\nNUL\tk3\tNUL\n"
        reader = ["--reader-property", "parse.key=true", "--reader-property", "parse.headers=true",
                  "--reader-property", "null.marker=NUL"]
        self.ours("kafka-console-producer.sh", "--topic", "cross", *reader, input_text=lines)
        self.javas(PRODUCER, "--topic", "cross", *reader, input_text=lines)
        printing = [part for name in ("key", "headers", "partition", "offset", "timestamp")
                    for part in ("--formatter-property", f"print.{name}=true")]
        asked = ["--topic", "cross", "--from-beginning", "--max-messages", "6", *printing]
        ours = self.ours("kafka-console-consumer.sh", *asked)
        javas = self.javas(CONSUMER, *asked)
        self.assertEqual(ours.stdout, javas.stdout)
        self.assertIn("Processed a total of 6 messages", ours.stderr)
        fields = [line.split("\t")[3:] for line in ours.stdout.splitlines()]
        self.assertEqual(fields, 2 * [["h1:v1,h2:v2", "k1", "one"], ["h1:x", "null", "two"], ["NO_HEADERS", "k3", "null"]])

    def test_equal_keys_go_where_java_puts_them(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "keyed", "--partitions", "7")
        lines = "".join(f"key-{i}\tx\n" for i in range(50))
        self.ours("kafka-console-producer", "--topic", "keyed", "--property", "parse.key=true", input_text=lines)
        self.javas(PRODUCER, "--topic", "keyed", "--reader-property", "parse.key=true", input_text=lines)
        seen = self.ours("kafka-console-consumer", "--topic", "keyed", "--from-beginning", "--max-messages", "100",
                         "--property", "print.key=true", "--property", "print.partition=true",
                         "--property", "print.value=false").stdout.splitlines()
        self.assertEqual(len(set(seen)), 50)

    def test_every_codec_and_a_group_that_goes_on(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "codecs", "--partitions", "1")
        codecs = ["none", "gzip", "snappy", "lz4", "zstd"]
        for codec in codecs:
            self.ours("kafka-console-producer.sh", "--topic", "codecs", "--compression-codec", codec, "--sync",
                      input_text=codec + "\n")
        group = ["--topic", "codecs", "--group", "g", "--from-beginning"]
        first = self.ours("kafka-console-consumer.sh", *group, "--max-messages", "2").stdout.split()
        rest = self.ours("kafka-console-consumer.sh", *group, "--max-messages", "3").stdout.split()
        self.assertEqual(first + rest, codecs)
        self.assertEqual(self.javas(CONSUMER, "--topic", "codecs", "--from-beginning", "--max-messages", "5").stdout.split(),
                         codecs)

    def test_one_partition_from_an_offset_and_silence(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "one", "--partitions", "2")
        self.ours("kafka-console-producer.sh", "--topic", "one", "--property", "parse.key=true",
                  input_text="".join(f"k\t{i}\n" for i in range(10)))
        everything = self.ours("kafka-console-consumer.sh", "--topic", "one", "--from-beginning", "--max-messages", "10")
        silence = self.ours("kafka-console-consumer.sh", "--topic", "one", "--timeout-ms", "1500")
        self.assertIn("Processed a total of 0 messages", silence.stderr)
        self.assertEqual(everything.stdout.split(), [str(i) for i in range(10)])
        self.assertIn("Processed a total of 10 messages", everything.stderr)
        partition = penstock.kcat(self.broker, "-C", "-t", "one", "-e", "-c", "1", "-f", "%p").stdout
        some = self.ours("kafka-console-consumer.sh", "--topic", "one", "--partition", partition, "--offset", "7",
                         "--max-messages", "3")
        self.assertEqual(some.stdout.split(), ["7", "8", "9"])

    def test_a_line_that_is_refused_costs_the_others_nothing(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "lines", "--partitions", "1", "--config",
                  "max.message.bytes=1000")
        lines = ["first", "x" * 2_000_000, "second", "y" * 2_000, "third"]
        sent = self.ours("kafka-console-producer.sh", "--topic", "lines", "--sync", input_text="\n".join(lines), check=False)
        self.assertEqual(sent.returncode, 1)
        self.assertRegex(sent.stderr, "line 2: .* value: 2000000 bytes .* longer than 1048576 bytes")
        self.assertRegex(sent.stderr, "line 4: .* value: 2000 bytes .*too large")
        shown = self.ours("kafka-console-consumer.sh", "--topic", "lines", "--from-beginning", "--max-messages", "3")
        self.assertEqual(shown.stdout.split(), ["first", "second", "third"])

    def test_a_record_that_was_not_sent_is_an_error(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "small", "--config", "max.message.bytes=1000")
        where = ["--bootstrap-server", self.broker.bootstrap, "--topic", "small"]
        tool = penstock.BIN / "kafka-console-producer.sh"
        for command in ([tool], [tool, "--sync"], [penstock.BIN / "penstock", "produce"]):
            with self.subTest(command):
                sent = penstock.run([*command, *where], input_text="x" * 2000, check=False)
                self.assertEqual(sent.returncode, 1)
                self.assertIn("Lines that were not sent: 1", sent.stderr)

    def test_a_closed_pipe_is_no_failure(self):
        """As with `kafka-topics.sh --list | grep -q name` under `set -o pipefail`."""
        self.ours("kafka-topics.sh", "--create", "--topic", "piped")
        self.ours("kafka-console-producer.sh", "--topic", "piped", input_text="x\n")
        for name, *arguments in (["kafka-topics.sh", "--list"],
                                 ["kafka-console-consumer.sh", "--topic", "piped", "--from-beginning"]):
            read_end, write_end = os.pipe()
            os.close(read_end)
            with self.subTest(name), open(write_end, "wb") as pipe:
                done = subprocess.run([penstock.BIN / name, "--bootstrap-server", self.broker.bootstrap, *arguments],
                                      stdout=pipe, stderr=subprocess.PIPE, text=True, timeout=60)
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_what_scripts_for_kafka_topics_rely_on(self):
        self.assertEqual(self.ours("kafka-topics.sh", "--version").stdout, penstock.topics(self.broker, "--version").stdout)
        self.ours("kafka-topics.sh", "-create", "-topic", "once", "--if-not-exists", "true")
        again = self.ours("kafka-topics.sh", "--create", "--topic", "once", check=False)
        self.assertIn("org.apache.kafka.common.errors.TopicExistsException: Topic 'once' already exists.", again.stderr)

    def test_a_long_line_when_it_is_allowed(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "long", "--partitions", "1", "--config",
                  "max.message.bytes=30000000")
        line = "x" * 25_000_000 + "\n"
        self.ours("kafka-console-producer.sh", "--topic", "long", "--producer-property", "max.request.size=30000000",
                  input_text=line)
        shown = self.ours("kafka-console-consumer.sh", "--topic", "long", "--from-beginning", "--max-messages", "1")
        self.assertEqual(len(shown.stdout), len(line))

    def test_the_first_signal_ends_a_producer_without_a_broker(self):
        command = [penstock.BIN / "kafka-console-producer.sh", "--bootstrap-server", "127.0.0.1:1", "--topic", "t"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as producer:
            producer.stdin.write("x\n")
            producer.stdin.close()
            self.assertIn("Connection refused", producer.stderr.readline())
            producer.terminate()
            try:
                self.assertEqual(producer.wait(timeout=60), 1)  # By itself it gives the record up after 120 s.
            finally:
                producer.kill()
            said = producer.stderr.read()
            self.assertIn("line 1: ", said)
            self.assertIn("interrupted before a broker acknowledged the record", said)

    def test_output_that_cannot_be_written_is_an_error(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "full", "--partitions", "1")
        self.ours("kafka-console-producer.sh", "--topic", "full", input_text="x\n")
        group = ["kafka-console-consumer.sh", "--topic", "full", "--group", "g", "--from-beginning", "--max-messages", "1"]
        for name, *arguments in [["kafka-topics.sh", "--list"], ["kafka-topics.sh", "--help"], group]:
            with self.subTest(name), open("/dev/full", "wb") as full:
                done = subprocess.run([penstock.BIN / name, "--bootstrap-server", self.broker.bootstrap, *arguments],
                                      stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
                self.assertIn("No space left on device", done.stderr)
                self.assertEqual(done.returncode, 1)
        # The group has not read what was not written.
        self.assertEqual(self.ours(*group).stdout, "x\n")

    def test_errors_that_cannot_be_written_are_no_crash(self):
        at = ["--bootstrap-server", self.broker.bootstrap]
        for status, name, *arguments in [[1, "kafka-topics.sh", "--nonsense"], [0, "penstock", "users", "list", *at],
                                         [1, "kafka-storage.sh", "format", "-c", "missing", "-t", "x"]]:
            with self.subTest(name), open("/dev/full", "wb") as full:
                done = subprocess.run([penstock.BIN / name, *arguments], stdout=subprocess.DEVNULL, stderr=full, timeout=60)
                self.assertEqual(done.returncode, status)

    def test_an_answer_that_leaves_a_topic_out_is_no_crash(self):
        self.ours("kafka-topics.sh", "--create", "--topic", "t", "--partitions", "1")
        with Liar(self.broker, {"DescribeConfigs": lambda answer: answer["Results"].clear()}) as liar:
            done = penstock.run([penstock.BIN / "kafka-topics.sh", "--bootstrap-server", liar.bootstrap, "--describe"], check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("DescribeConfigs response has no result for topic t", done.stdout + done.stderr)

    def test_every_topic_that_matches(self):
        for topic in ("match-1", "match-2", "other"):
            self.ours("kafka-topics.sh", "--create", "--topic", topic, "--partitions", "1")
            self.ours("kafka-console-producer.sh", "--topic", topic, input_text=topic + "\n")
        for option, pattern, expected in [("--include", "match.*", ["match-1", "match-2"]),
                                          ("--whitelist", ".*", ["match-1", "match-2", "other"]),
                                          ("--include", "other|match-1", ["match-1", "other"])]:
            with self.subTest(option, pattern=pattern):
                shown = self.ours("kafka-console-consumer.sh", option, pattern, "--from-beginning", "--max-messages",
                                  str(len(expected)))
                self.assertEqual(sorted(shown.stdout.split()), expected)

    def test_the_port_of_another_program_is_named(self):
        http = ["--bootstrap-server", f"127.0.0.1:{self.broker.admin_port}"]
        listed = penstock.run([penstock.BIN / "kafka-topics.sh", *http, "--list"], check=False)
        sent = penstock.run([penstock.BIN / "kafka-console-producer.sh", *http, "--topic", "t", "--producer-property",
                             "message.timeout.ms=1000"], input_text="x\n", check=False)
        for said in (listed.stdout, sent.stderr):
            self.assertIn(f"127.0.0.1:{self.broker.admin_port} did not send a Kafka response", said)

    def test_help_and_mistakes(self):
        for name in ("kafka-topics", "kafka-topics.sh", "kafka-console-producer.sh", "kafka-console-consumer.sh",
                     "kafka-consumer-groups.sh", "kafka-transactions.sh"):
            self.assertIn("usage: " + name, penstock.run([penstock.BIN / name, "--help"]).stdout)
            wrong = penstock.run([penstock.BIN / name, "--no-such-option"], check=False)
            self.assertEqual(wrong.returncode, 1)
            self.assertIn("unknown option --no-such-option", wrong.stderr)
        gone = penstock.run([penstock.BIN / "kafka-console-producer.sh", "--bootstrap-server", "127.0.0.1:1", "--topic", "t",
                             "--producer-property", "message.timeout.ms=500"], input_text="x\n", check=False)
        self.assertEqual(gone.returncode, 1)
        self.assertIn("Connection refused", gone.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
