#!/usr/bin/env python3
"""`penstock consume -o json | penstock produce --input json`, the options that set a record's parts, and the filters."""
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import libraries
from console import create_topics
from penstock import BIN, Broker, wait_until

sys.path.insert(0, str(libraries.of_python("confluent-kafka")))
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

PARTITIONS = 3
PIECES = (b"\n", b"\r\n", b"\0", b'"', b"\\", b"\\u0041", b"\t", b"null", b"\x7f", b"\xff", b"\xed\xa0\x80", b"\xc3", b"\xc0\x80", b" ",
          b"\xef\xbb\xbf", "ü\u2028😀".encode(), b'{"value": 1}', b"a" * 17)


def random_bytes(rng):
    kind = rng.randrange(8)
    if kind == 0:
        return None
    if kind == 1:
        return rng.randbytes(rng.choice((1, 2, 3, 100, 70_000)))
    return b"".join(rng.choices(PIECES, k=rng.randrange(5)))


def random_record(rng):
    headers = [(rng.choice(("trace", "trace", "", " ü\n")), random_bytes(rng)) for _ in range(rng.randrange(4))]
    return {"key": random_bytes(rng), "value": random_bytes(rng), "headers": headers, "partition": rng.randrange(PARTITIONS),
            "timestamp": rng.choice((1, 1_709_208_000_000, rng.randrange(1, 1_700_000_000_000)))}


class CopyRecordsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-copy-"))
        cls.broker = Broker(cls.directory, {"log.retention.ms": -1}).start()
        cls.addClassCleanup(cls.broker.stop)

    def shell(self, script, text="", status=0):
        environment = {**os.environ, "PENSTOCK_BOOTSTRAP_SERVERS": self.broker.bootstrap, "PATH": f"{BIN}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-o", "pipefail", "-c", script], input=text, capture_output=True, text=True, env=environment,
                              cwd=self.directory, timeout=120, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def write(self, topic, records):
        create_topics(self.broker, [topic], PARTITIONS)
        producer = Producer({"bootstrap.servers": self.broker.bootstrap, "enable.idempotence": True})
        for record in records:
            producer.produce(topic, **record)
        self.assertEqual(producer.flush(60), 0)

    def read(self, topic):
        """Returns the records as an application sees them, by partition and offset."""
        consumer = Consumer({"bootstrap.servers": self.broker.bootstrap, "group.id": "unused", "enable.auto.commit": False,
                             "enable.partition.eof": True, "fetch.wait.max.ms": 10})
        consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for index in range(PARTITIONS)])
        records, ended = [], set()
        while len(ended) < PARTITIONS:
            message = consumer.poll(60)
            if message.error():
                self.assertEqual(message.error().code(), KafkaError._PARTITION_EOF)
                ended.add(message.partition())
            else:
                records.append({"key": message.key(), "value": message.value(), "headers": message.headers() or [],
                                "partition": message.partition(), "timestamp": message.timestamp()[1]})
        consumer.close()
        return sorted(records, key=lambda record: record["partition"])

    def test_any_records_survive_a_pipe_and_a_file(self):
        for seed, link in enumerate(("|", "> records.jsonl && < records.jsonl"), int(os.environ.get("PENSTOCK_SEED", "1"))):
            with self.subTest(seed=seed):
                rng = random.Random(seed)
                records = [random_record(rng) for _ in range(1000)]
                self.write(f"from{seed}", records)
                create_topics(self.broker, [f"to{seed}"], PARTITIONS)
                self.shell(f"penstock consume from{seed} --exit-at-end -o json {link} penstock produce to{seed} -i json --keep-partitions")
                copied = self.read(f"to{seed}")
                self.assertEqual(len(copied), len(records))
                for copy, record in zip(copied, sorted(records, key=lambda record: record["partition"])):
                    self.assertEqual(copy, record)

    def test_records_survive_split_batches_and_librdkafka(self):
        rng = random.Random(1)
        records = [record for record in (random_record(rng) for _ in range(600)) if len(repr(record)) < 1500]
        self.write("whole", records)
        for topic, config, options in (("split", "max.message.bytes=2000", ""),
                                       ("rdkafka", "retention.ms=-1", "--request-required-acks 0")):
            with self.subTest(topic):
                self.shell(f"penstock topics create {topic} --partitions {PARTITIONS} --config {config} && "
                           f"penstock consume whole --exit-at-end -o json | penstock produce {topic} -i json --keep-partitions {options}")
                wait_until(lambda topic=topic: len(self.read(topic)) >= len(records), 60, "the records are stored")
                self.assertEqual(self.read(topic), self.read("whole"))

    def test_the_timestamp_0_is_written_or_refused(self):
        create_topics(self.broker, ["epoch"], PARTITIONS)
        line = '{"value": "v", "timestamp": 0}\n'
        self.assertRegex(self.shell("penstock produce epoch -i json --request-required-acks 0", line, 1).stderr, "line 1: .*timestamp 0")
        self.shell("penstock produce epoch -i json", line)
        self.assertEqual(self.shell("penstock consume epoch --exit-at-end -o json | jq .timestamp").stdout, "0\n")

    def test_dead_letters_are_sent_back_with_new_timestamps(self):
        letter = {"key": b"k", "value": b"\0\0\0\0\x07\n\xff", "headers": [("error", b"timeout")]}
        self.write("orders-dlq", [{**letter, "timestamp": 5}])
        create_topics(self.broker, ["orders"], PARTITIONS)
        self.shell("penstock consume orders-dlq --exit-at-end -o json | jq -c 'del(.timestamp)' | penstock produce orders --input json")
        record, = self.read("orders")
        self.assertEqual({name: record[name] for name in letter}, letter)
        self.assertGreater(record["timestamp"], 5)

    def test_a_file_with_a_bad_line_writes_nothing(self):
        create_topics(self.broker, ["checked"], PARTITIONS)
        for line, why in (('{"key": "k"}', "value is missing"), ('{"vaule": "v"}', "vaule"), ('{"value": {"id": 7}}', "--raw"),
                          ('{"valueBase64": "a*b="}', "base64"), ('{"value": "v", "timestamp": 1.5}', "timestamp"),
                          ('{"value": "\\ud800"}', ""), ('{"value": "v"', "")):
            with self.subTest(line):
                done = self.shell("cat > bad.jsonl; penstock produce checked -i json < bad.jsonl",
                                  f'{{"value": "good"}}\n{line}\n', status=1)
                self.assertRegex(done.stderr, f"line 2: .*{why}")
        self.assertEqual(self.read("checked"), [])

    def test_an_interrupted_copy_fails(self):
        create_topics(self.broker, ["cut"], PARTITIONS)
        command = [BIN / "penstock", "produce", "cut", "-i", "json", "--bootstrap-server", self.broker.bootstrap]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as producer:
            print('{"value": "v", "timestamp": 5.0}', file=producer.stdin, flush=True)
            wait_until(lambda: self.read("cut"), 60, "the first record is written")
            producer.terminate()
            self.assertEqual(producer.wait(60), 1)
            self.assertIn("Records written before the command stopped: 1", producer.stderr.read())

    def test_a_running_copy_finds_new_partitions(self):
        create_topics(self.broker, ["grown"], 1)
        command = [BIN / "penstock", "produce", "grown", "-i", "json", "--keep-partitions", "--bootstrap-server", self.broker.bootstrap]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as producer:
            print('{"value": "old", "partition": 0}', file=producer.stdin, flush=True)
            self.shell("penstock consume grown --from-beginning --max-messages 1")
            self.shell(f"kafka-topics --alter --topic grown --partitions {PARTITIONS}")
            wait_until(lambda: self.read("grown"), 60, "all partitions are readable")
            _, errors = producer.communicate('{"value": "new", "partition": 2}\n', timeout=60)
        self.assertEqual((producer.returncode, [record["partition"] for record in self.read("grown")]), (0, [0, 2]), errors)

    def test_options_set_the_key_the_headers_and_the_partition(self):
        create_topics(self.broker, ["set"], PARTITIONS)
        self.shell("penstock produce set --key k -H 'a= 1=2' -H a= --partition 2", "v\n")
        self.assertIn("Lines that were not sent: 1", self.shell("penstock produce set --partition 3", "v\n", status=1).stderr)
        record, = self.read("set")
        self.assertEqual((record["key"], record["headers"], record["partition"]), (b"k", [("a", b" 1=2"), ("a", b"")], 2))

    def test_a_byte_order_mark_is_no_part_of_the_first_key(self):
        create_topics(self.broker, ["marked"], PARTITIONS)
        self.shell("penstock produce marked -K :", "\ufeffa:1\r\n")
        self.assertEqual([(record["key"], record["value"]) for record in self.read("marked")], [(b"a", b"1")])

    def test_the_first_line_that_failed_is_named(self):
        self.shell("penstock topics create keyed --partitions 3 --config max.message.bytes=200")
        lines = "".join(f"{number}:{'x' * (500 if number >= 5 else 1)}\n" for number in range(1, 100))
        self.assertIn("Line 5 is the first", self.shell("penstock produce keyed -K :", lines, status=1).stderr)

    def test_a_consumer_leaves_its_group_when_its_pipe_closes(self):
        self.write("piped", [{"value": 1000 * "v"}] * 1000)
        self.shell("penstock consume piped --group piped --from-beginning | head -1", status=141)
        self.assertIn("Empty", self.shell("kafka-consumer-groups --describe --group piped --state").stdout)

    def test_text_output_says_what_it_cannot_hold(self):
        for topic, value, why in (("lines", "a\nb", "line separator"), ("tombstone", None, "tombstone")):
            self.write(topic, [{"key": "k", "value": value}] * 2)
            self.assertEqual(self.shell(f"penstock consume {topic} --exit-at-end").stderr.count(f"{why}, which"), 1)
            self.assertNotIn("WARN", self.shell(f"penstock consume {topic} --exit-at-end -o json").stderr)

    def test_filters(self):
        values = [json.dumps(value) for value in ({"name": "Müller", "n": 7}, {"name": "Meier", "n": 70}, {"items": [{"sku": "S7"}]})]
        self.write("people", [{"key": key, "value": value, "partition": 0} for key, value in zip(("p1", "p10", "p2"), values)])
        for options, found in (("--key p1", [0]), ("--search müller", [0]), ("--search P1", [0, 1]), ("--where n=7", [0]),
                               ("--where items.sku=S7", [2]), ("--key p1 --where n=70", []), ("--search p --max-messages 1", [0])):
            with self.subTest(options):
                printed = self.shell(f"penstock consume people --exit-at-end {options}").stdout
                self.assertEqual(printed.splitlines(), [values[index] for index in found])
        self.assertIn("group", self.shell("penstock consume people --group g --key p1", status=1).stderr)


if __name__ == "__main__":
    unittest.main()
