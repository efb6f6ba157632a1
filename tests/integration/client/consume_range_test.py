#!/usr/bin/env python3
"""`penstock consume` with --last, --since, --until and --exit-at-end, on a terminal, and with numeric deserializers."""
import json
import os
import pty
import struct
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import libraries
from console import create_topics
from penstock import BIN, Broker, run, wait_until

sys.path.insert(0, str(libraries.of_python("confluent-kafka")))
from confluent_kafka import Producer

NOON_MS = 1_709_208_000_000  # 2024-02-29T12:00:00Z


class ConsumeRangeTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-range-"))
        cls.broker = Broker(directory, {
            "log.retention.ms": -1, "log.cleaner.backoff.ms": 100, "transaction.state.log.num.partitions": 1,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1}).start()
        cls.addClassCleanup(cls.broker.stop)
        create_topics(cls.broker, ["timed", "followed"], 3)
        create_topics(cls.broker, ["empty", "ledger", "escapes", "numbers"])
        # Partition 1 has only old records, and partition 2 has none.
        cls.produce("timed", ({"value": str(second), "partition": int(second < 100 and second % 2), "timestamp": NOON_MS + second * 1000}
                              for second in range(200)))

    @classmethod
    def produce(cls, topic, records):
        producer = Producer({"bootstrap.servers": cls.broker.bootstrap})
        for record in records:
            producer.produce(topic, **record)
        assert producer.flush(60) == 0

    def command(self, topic, *options):
        return [BIN / "penstock", "consume", topic, "--bootstrap-server", self.broker.bootstrap, *map(str, options)]

    def numbers(self, topic, *options):
        return sorted(map(int, run(self.command(topic, "--exit-at-end", *options)).stdout.split()))

    def test_last_records_of_all_partitions(self):
        for count in (1, 110, 1000):
            self.assertEqual(self.numbers("timed", "--last", count), list(range(200))[-count:])
        self.assertEqual(self.numbers("timed", "--last", 2, "--partition", 1), [97, 99])
        self.assertEqual(self.numbers("empty", "--last", 5), [])

    def test_time_ranges(self):
        self.assertEqual(self.numbers("timed", "--since", "2024-02-29T13:01:38+01:00", "--until", "2024-02-29 12:01:41"), [98, 99, 100])
        self.assertEqual(self.numbers("timed", "--until", "2024-02-29T12:01", "--last", 3), [57, 58, 59])
        self.assertEqual(self.numbers("timed", "--since", "1h"), [])
        self.assertEqual(self.numbers("timed", "--until", "1h", "--partition", 1, "--offset", 48), [97, 99])

    def test_markers_aborted_and_open_transactions_are_not_counted(self):
        producer = Producer({"bootstrap.servers": self.broker.bootstrap, "transactional.id": "ledger"})
        producer.init_transactions(60)
        for values, end in (([1, 2], producer.commit_transaction), ([3], producer.commit_transaction),
                            (range(100, 200), producer.abort_transaction), ([900], producer.flush)):
            producer.begin_transaction()
            for value in values:
                producer.produce("ledger", str(value))
            producer.flush(60)
            end(60)
        committed = ("--isolation-level", "read_committed")
        self.assertEqual(self.numbers("ledger", "--last", 2, *committed), [2, 3])
        self.assertEqual(self.numbers("ledger", *committed), [1, 2, 3])
        self.assertEqual(self.numbers("ledger", "--last", 2), [199, 900])

    def test_compacted_offsets_are_not_counted(self):
        run([BIN / "kafka-topics.sh", "--bootstrap-server", self.broker.bootstrap, "--create", "--topic", "compacted", "--config",
             "cleanup.policy=compact", "--config", "segment.ms=1000", "--config", "min.cleanable.dirty.ratio=0"])
        self.produce("compacted", ({"key": str(min(value, 3)), "value": str(value), "timestamp": NOON_MS} for value in range(500)))
        self.produce("compacted", [{"key": "last", "value": "500"}])
        wait_until(lambda: len(self.numbers("compacted")) == 5, 60, "the topic is compacted")
        self.assertEqual(self.numbers("compacted", "--last", 3), [2, 499, 500])

    def test_without_an_end_it_follows_the_topic(self):
        self.produce("followed", ({"value": value, "partition": 0} for value in "12"))
        command = self.command("followed", "--last", 1, "--max-messages", 2, "--timeout-ms", 60000)
        with subprocess.Popen(command, stdout=subprocess.PIPE) as consumer:
            self.assertEqual(consumer.stdout.readline(), b"2\n")
            self.produce("followed", [{"value": "3", "partition": 2}])
            self.assertEqual(consumer.stdout.read(), b"3\n")

    def test_a_range_continues_at_the_log_start_when_its_next_records_are_deleted(self):
        count = 300_000  # This takes several fetches, so most records are unread while the output is blocked.
        create_topics(self.broker, ["overtaken"])
        subprocess.run([BIN / "penstock", "produce", "overtaken", "--bootstrap-server", self.broker.bootstrap],
                       input="".join(f"{number}\n" for number in range(count)).encode(), check=True, timeout=120)
        offsets = self.enterContext(tempfile.NamedTemporaryFile("w"))
        json.dump({"version": 1, "partitions": [{"topic": "overtaken", "partition": 0, "offset": count - 10}]}, offsets)
        offsets.flush()
        command = self.command("overtaken", "--exit-at-end", "--command-property", "auto.offset.reset=latest")
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as consumer:
            self.assertEqual(consumer.stdout.readline(), b"0\n")
            run([BIN / "kafka-delete-records.sh", "--bootstrap-server", self.broker.bootstrap, "--offset-json-file", offsets.name])
            numbers = list(map(int, consumer.stdout.read().split()))
            self.assertIn(f"to {count - 11} of overtaken-0 were deleted", consumer.stderr.read().decode())
        self.assertLess(len(numbers), count - 1, "the deletion overtook the consumer")
        self.assertEqual((consumer.returncode, numbers[-10:]), (1, list(range(count - 10, count))))

    def read_while(self, topic, change):
        """Calls `change` while the output is blocked in the first of two partitions, before the second is fetched."""
        create_topics(self.broker, [topic], 2)
        # The first record alone fills the pipe, however the producer has batched the records.
        self.produce(topic, ({"value": "old" * 150_000, "partition": number % 2} for number in range(6)))
        command = self.command(topic, "--exit-at-end", "--command-property", "fetch.max.bytes=1000")
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as consumer:
            consumer.stdout.read(1)
            change([BIN / "penstock", "topics"], [topic, "--bootstrap-server", self.broker.bootstrap])
            output, errors = consumer.stdout.read(), consumer.stderr.read()
        self.assertEqual(consumer.returncode, 1, errors)
        return output, errors

    def test_deleted_records_count_also_in_a_partition_that_was_not_fetched_yet(self):
        _, errors = self.read_while("emptied", lambda topics, names: run([*topics, "empty", *names]))
        self.assertIn("Offsets 0 to 2 of emptied-1 were deleted", errors)

    def test_a_topic_that_is_recreated_during_a_read_is_not_continued(self):
        def recreate(topics, names):
            run([*topics, "delete", *names])
            create_topics(self.broker, ["recreated"], 2)
            self.produce("recreated", ({"value": "new", "partition": number % 2} for number in range(200)))
        output, errors = self.read_while("recreated", recreate)
        self.assertNotIn("new", output)
        self.assertIn("was deleted while it was being read", errors)

    def test_the_timeout_starts_after_the_lookups(self):
        self.assertEqual(len(run(self.command("timed", "--last", 3, "--timeout-ms", 1000)).stdout.split()), 3)
        done = run([BIN / "penstock", "consume", "t", "--bootstrap-server", "127.0.0.1:1", "--timeout-ms", "1"], check=False)
        self.assertEqual(done.returncode, 1, done.stderr)

    def test_what_cannot_be_read_is_an_error(self):
        for topic, options, message in (("absent", ("--last", 1), "topic absent: unknown topic"),
                                        ("timed", ("--last", 1, "--partition", 3), "does not exist"),
                                        ("timed", ("--last", 1, "--group", "g"), "group"),
                                        ("timed", ("--since", "noon"), "expected a time"),
                                        ("timed", ("--since", "1h", "--until", "2h"), "earlier")):
            done = run(self.command(topic, *options), check=False)
            self.assertNotEqual(done.returncode, 0, options)
            self.assertIn(message, done.stderr)

    def test_control_characters_are_escaped_only_on_a_terminal(self):
        value = "é\t\x1b[2J\r\x9b".encode() + b"\xff"
        self.produce("escapes", [{"value": value}])
        command = self.command("escapes", "--exit-at-end")
        self.assertEqual(subprocess.run(command, capture_output=True, check=True, timeout=60).stdout, value + b"\n")
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        subprocess.run(command, stdout=terminal, check=True, timeout=60)
        with open(screen, "rb", closefd=False) as lines:
            self.assertEqual(lines.readline().decode(), "é\t\\x1b[2J\\x0d\\xc2\\x9b\\xff\r\n")

    def test_kafkas_console_consumer_has_numeric_deserializers(self):
        self.produce("numbers", [{"key": struct.pack(">q", -2**63), "value": struct.pack(">d", 1e10),
                                  "headers": {"n": struct.pack(">h", -2)}}])
        package = "org.apache.kafka.common.serialization"
        done = run([BIN / "kafka-console-consumer.sh", "--bootstrap-server", self.broker.bootstrap, "--topic", "numbers",
                    "--from-beginning", "--max-messages", 1,
                    "--key-deserializer", f"{package}.LongDeserializer", "--property", "print.key=true",
                    "--property", f"value.deserializer={package}.DoubleDeserializer", "--property", "print.headers=true",
                    "--property", f"headers.deserializer={package}.ShortDeserializer"])
        self.assertEqual((done.stdout, "WARN" in done.stderr), ("n:-2\t-9223372036854775808\t1.0E10\n", False))

    def test_a_deserializer_option_overrides_the_file_but_not_a_property(self):
        create_topics(self.broker, ["precedence"])
        self.produce("precedence", [{"key": b"abcd", "value": b"abcd"}])
        config = self.enterContext(tempfile.NamedTemporaryFile("w"))
        config.write("print.key=true\nkey.deserializer=Integer\nvalue.deserializer=Integer\n")
        config.flush()
        command = self.command("precedence", "--exit-at-end", "--formatter-config", config.name, "--value-deserializer", "String")
        self.assertEqual(run(command).stdout, "1633837924\tabcd\n")
        overridden = run([*command, "--key-deserializer", "String", "--formatter-property", "value.deserializer=Integer"])
        self.assertEqual(overridden.stdout, "abcd\t1633837924\n")


if __name__ == "__main__":
    unittest.main()
