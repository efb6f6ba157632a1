#!/usr/bin/env python3
"""The tools read properties, CSV and JSON files as Kafka's tools do, and keep names from controlling a terminal."""
import os
import pathlib
import pty
import subprocess
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire  # noqa: E402
import penstock  # noqa: E402

CLIENTS = "org.apache.kafka.clients"
HOUR_MS = 3_600_000


class InputFiles(penstock.BrokerTest):
    overrides = {"auto.create.topics.enable": "false"}

    def setUp(self):
        super().setUp()
        self.tool("topics", "--create", "--topic", "t", "--partitions", "3")

    def command(self, name, *arguments):
        return [penstock.BIN / f"kafka-{name}.sh", "--bootstrap-server", self.broker.bootstrap, *arguments]

    def tool(self, name, *arguments, **options):
        return penstock.run(self.command(name, *arguments), **options)

    def file(self, content, encoding="utf-8"):
        path = pathlib.Path(self.directory) / "input"
        path.write_bytes(content.encode(encoding))
        return path

    def produce(self, lines, properties="", *arguments, **options):
        return self.tool("console-producer", "--topic", "t", "--command-config", self.file(properties), *arguments,
                         input_text=lines, **options)

    def consume(self, count, properties, *arguments, **options):
        return self.tool("console-consumer", "--topic", "t", "--command-config", self.file(properties), "--max-messages", count,
                         "--timeout-ms", 30000, *arguments, **options)

    def ends(self):
        return [int(line.split(":")[2]) for line in self.tool("get-offsets", "--topic", "t").stdout.split()]

    def assert_rejected(self, done, cause):
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(cause, done.stderr)

    def test_producer_properties(self):
        round_robin = f"partitioner.class={CLIENTS}.producer.RoundRobinPartitioner\n"
        for count, properties in enumerate(["acks=all \n", "retries=0\n", "batch.size=0\n", "max.block.ms=30000\n"], 1):
            self.assertEqual(self.produce(6 * "k\tv\n", round_robin + properties, "--property", "parse.key=true ").stderr, "")
            self.assertEqual(self.ends(), 3 * [2 * count], properties)

        # A flag replaces --command-property, which replaces the file.
        idempotent = "enable.idempotence=true\nacks=1\n"
        self.assert_rejected(self.produce("", idempotent, check=False), "Must set acks to all")
        self.produce("", idempotent, "--command-property", "acks=all")
        self.produce("", idempotent, "--command-property", "acks=0", "--request-required-acks", "-1")

        self.assertIn("'interceptor.classes'", self.produce("", "interceptor.classes=com.example.Audit\n").stderr)
        self.assert_rejected(self.produce("", "# Tuning\n\nlinger.ms=5s\n", check=False), "input: line 3: Invalid value '5s'")
        late = self.tool("console-producer", "--topic", "missing", "--max-block-ms", 1, input_text="x\n", check=False)
        self.assertEqual(late.returncode, 1)
        self.assertIn("max.block.ms", late.stderr)
        late = self.tool("console-producer", "--topic", "missing", "--command-property", "delivery.timeout.ms=200",
                         input_text="x\n", check=False)
        self.assertRegex(late.stderr, "line 1: .*no metadata after 200 ms")

    def test_consumer_properties(self):
        self.produce("a\n")
        self.assertEqual(self.consume(1, "auto.offset.reset=earliest \n").stdout, "a\n")
        cooperative = f"partition.assignment.strategy={CLIENTS}.consumer.CooperativeStickyAssignor\n"
        done = self.consume(1, cooperative + "group.id=billing \nfetch.max.bytes=4096\n", "--group", "billing", "--from-beginning")
        self.assertEqual((done.stdout, done.stderr), ("a\n", "Processed a total of 1 messages\n"))
        self.assertEqual(self.tool("consumer-groups", "--list").stdout, "billing\n")
        self.assertIn("no active members", self.tool("consumer-groups", "--describe", "--group", "billing").stderr)

        for properties, arguments, cause in [
            ("group.id=a\n", ["--group", "b"], "Detected group ids: 'a', 'b'"),
            ("group.id=a\n", ["--command-property", "group.id=b"], "Detected group ids: 'a', 'b'"),
            ("group.id=a\n", ["--partition", 0], "group and partition cannot"),
            ("auto.offset.reset=latest\n", ["--from-beginning"], "--from-beginning and 'auto.offset.reset=latest'"),
            ("", ["--consumer.config", os.devnull], "cannot be specified together"),
            ("auto.offset.reset=none\n", [], "has no valid offset"),
            ("auto.offset.reset=none\ngroup.id=new\n", [], "has no valid offset"),
        ]:
            with self.subTest(properties=properties, arguments=arguments):
                self.assert_rejected(self.consume(1, properties, *arguments, check=False), cause)

    def test_penstock_consume_resets_a_named_partition_to_the_earliest_offset(self):
        with kafka_wire.Connection(self.broker.port) as connection:
            connection.ask(kafka_wire.produce(kafka_wire.batch(kafka_wire.record(value=b"first")), "t"))
        done = penstock.run([penstock.BIN / "penstock", "consume", "--bootstrap-server", self.broker.bootstrap, "--topic", "t",
                             "--partition", 0, "--command-property", "auto.offset.reset=earliest", "--max-messages", 1,
                             "--timeout-ms", 10000])
        self.assertEqual(done.stdout, "first\n")

    def test_offsets_are_reset_by_duration(self):
        now_ms = int(time.time() * 1000)
        with kafka_wire.Connection(self.broker.port) as connection:
            for value, age_ms in [(b"old", 2 * HOUR_MS), (b"recent", HOUR_MS // 2), (b"newest", 0)]:
                connection.ask(kafka_wire.produce(kafka_wire.batch(kafka_wire.record(value=value), timestamp=now_ms - age_ms), "t"))
        last_hour = "auto.offset.reset=by_duration:PT1H\n"
        self.assertEqual(self.consume(1, last_hour).stdout, "recent\n")
        self.assertEqual(self.consume(1, last_hour, "--partition", 0, "--offset", 99).stdout, "recent\n")
        # The second run continues at the committed offset.
        self.assertEqual([self.consume(1, last_hour, "--group", "g").stdout for _ in range(2)], ["recent\n", "newest\n"])

    def test_admin_properties(self):
        def topics(path):
            return penstock.run([penstock.BIN / "kafka-topics.sh", "--list", "--command-config", path], check=False)
        properties = f"bootstrap.servers=PLAINTEXT://{self.broker.bootstrap} \rrequest.timeout.ms = +20000 \rretry.backoff.ms=50\r"
        for encoding in ("latin-1", "utf-8-sig", "utf-16"):
            done = topics(self.file(properties, encoding))
            self.assertEqual((done.stdout, done.stderr), ("t\n", ""), encoding)
        warnings = topics(self.file(properties + "client.id=café\nmetadata.max.age.ms=1\n")).stderr
        self.assertIn("line 4: 'client.id' is read as UTF-8", warnings)
        self.assertIn("'metadata.max.age.ms'", warnings)
        self.assert_rejected(topics("/dev/zero"), "/dev/zero is larger than the limit of 4194304 bytes")

    def test_partition_files(self):
        self.produce(6 * "v\n", f"partitioner.class={CLIENTS}.producer.RoundRobinPartitioner\n")
        reset = ["consumer-groups", "--reset-offsets", "--export"]
        self.tool(*reset, "--execute", "--group", "=1+1", "--from-file", self.file("t,0,1 \nt,1, 2\n"))
        exported = self.tool(*reset, "--dry-run", "--all-groups", "--all-topics", "--to-current").stdout
        self.assertEqual(exported, "\"'=1+1\",t,0,1\n\"'=1+1\",t,1,2\n\n")
        self.assertEqual(self.tool(*reset, "--execute", "--all-groups", "--from-file", self.file(exported)).stdout, exported)

        def delete(text, encoding="utf-8"):
            return self.tool("delete-records", "--offset-json-file", self.file(text, encoding), check=False)
        document = '{"partitions": [\n{"topic": "t", "partition": 0, "offset": 1}]}\n'
        self.assertIn("low_watermark: 1", delete(document, "utf-16").stdout)
        done = delete(document + document.replace("1}", "2}"))
        self.assertIn("low_watermark: 1", done.stdout)
        self.assertIn("line 2: Ignoring the text after", done.stderr)
        self.assert_rejected(delete(document.replace("1}", '"1"}')), "input: line 2: 'offset' must be an integer")
        self.assert_rejected(self.tool("delete-records", "--offset-json-file", "/dev/zero", check=False), "limit of 33554432 bytes")

    def on_terminal(self, name, *arguments):
        """Returns what the tool writes to a terminal, through stdout and stderr."""
        controller, terminal = pty.openpty()
        self.addCleanup(os.close, controller)
        subprocess.run(self.command(name, *arguments), stdout=terminal, stderr=terminal, timeout=60, check=True)
        os.write(terminal, b"END")
        os.close(terminal)
        shown = b""
        while not shown.endswith(b"END"):
            shown += os.read(controller, 4096)
        return shown.decode().removesuffix("END").replace("\r\n", "\n")

    def test_control_characters_are_escaped_only_on_a_terminal(self):
        group = "a\x1b[2J\u009b\nb"
        self.produce("\x1b[1mrecord\n")
        self.tool("consumer-groups", "--reset-offsets", "--execute", "--group", group, "--topic", "t", "--to-earliest")
        self.assertEqual(self.tool("consumer-groups", "--list").stdout, group + "\n")
        self.assertEqual(self.on_terminal("consumer-groups", "--list"), "a\\x1b[2J\\xc2\\x9b\\x0ab\n")
        described = self.on_terminal("consumer-groups", "--describe", "--group", group)
        self.assertIn("Consumer group 'a\\x1b[2J", described)
        self.assertNotIn("\x1b", described)
        self.assertIn("\x1b[1mrecord\n", self.on_terminal("console-consumer", "--topic", "t", "--from-beginning", "--max-messages", "1"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
