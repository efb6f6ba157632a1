#!/usr/bin/env python3
"""Consumers read from the replica in their zone, and return to the leader when that replica fails them.

Broker N is in the zone zN. All clients connect from 127.0.0.1, which is in z3."""
import collections
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/faults")
import libraries
from built import GO, ROOT, built
from cluster import Cluster
from console import tell
from penstock import BIN, KAFKA_LIBS, metrics, quick_jvm, run, wait_until
from safety import wait_isr
from secure import Client

ZONES = "127.0.0.0/8=z1,127.0.0.1/32=z3"
NOT_LEADER = 6
PYTHON_READER = """
import sys
from confluent_kafka import Consumer, TopicPartition
consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "unused", "enable.auto.commit": False, "client.id": "librdkafka"})
consumer.assign([TopicPartition(sys.argv[2], index, 0) for index in range(2)])
while True:
    if (record := consumer.poll(1)) and not record.error():
        print(record.partition(), record.offset(), flush=True)
"""


def command_of(client, bootstrap, topic):
    if client == "java":
        return ["java", *quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", f"{KAFKA_LIBS}/*",
                "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", bootstrap, "--topic", topic, "--from-beginning",
                "--command-property", "client.id=java",
                *(f"--formatter-property=print.{part}" for part in ("partition=true", "offset=true", "value=false"))]
    if client == "librdkafka":
        return [sys.executable, "-c", PYTHON_READER, bootstrap, topic]
    if client == "franz-go":
        return [built("reader", [ROOT / "tests/faults/clients/reader/main.go"], [GO, "build"]), bootstrap, topic]
    return ["kcat", "-b", bootstrap, "-C", "-t", topic, "-q", "-u", "-f", "%p %o\\n", "-X", "client.rack=z3"]


class Reader:
    def __init__(self, test, client, topic):
        self.client, self.offsets = client, collections.defaultdict(list)
        self.process = subprocess.Popen(command_of(client, test.cluster.bootstrap, topic), stdout=subprocess.PIPE, text=True,
                                        stderr=subprocess.DEVNULL,
                                        env={**os.environ, "PYTHONPATH": str(libraries.of_python("confluent-kafka"))})
        self.thread = threading.Thread(target=self.read)
        self.thread.start()
        test.addCleanup(self.stop)

    def read(self):
        for line in self.process.stdout:
            partition, offset = map(int, re.findall(r"\d+", line))
            self.offsets[partition].append(offset)

    def wait_for(self, count):
        wait_until(lambda: all(len(self.offsets[partition]) >= count for partition in (0, 1)), 120,
                   f"{self.client} has read {count} records of each partition")

    def received_bytes(self):
        """Returns the kernel's counts for the open connections, by the port of the broker."""
        counts = collections.Counter()
        for line in run(["ss", "-tinpHO"]).stdout.splitlines():
            if f"pid={self.process.pid}," in line and (received := re.search(r"bytes_received:(\d+)", line)):
                counts[int(line.split()[4].rpartition(":")[2])] += int(received[1])
        return counts

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.thread.join()
        self.process.stdout.close()


class ZoneReadsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-zones-"))
        cls.cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"),
                              {"penstock.traffic.interval.ms": 1200, "penstock.client.zones": ZONES})
        cls.addClassCleanup(cls.cluster.kill)
        cls.nodes = cls.cluster.nodes
        for node in cls.nodes.values():
            node.properties["broker.rack"] = f"z{node.node_id}"
            node.write_config()
        cls.cluster.start()

    def tool(self, name, *arguments, **options):
        return run([BIN / name, "--bootstrap-server", self.nodes[1].bootstrap, *arguments], **options)

    def create(self, topic):
        self.tool("kafka-topics", "--create", "--topic", topic, "--replica-assignment", "1:2:3,2:1:3")
        wait_isr(self.nodes[1], topic, {1, 2, 3})

    def write(self, topic, count, size=10):
        for partition in ("0", "1"):
            self.tool("kafka-console-producer", "--topic", topic, "--partition", partition, input_text=count * ("x" * size + "\n"))

    def reassign(self, topic, *replicas):
        partitions = [{"PartitionIndex": index, "Replicas": ids} for index, ids in enumerate(replicas)]
        tell(self.nodes[1], "AlterPartitionReassignments", 0, TimeoutMs=60000, Topics=[{"Name": topic, "Partitions": partitions}])
        wait_isr(self.nodes[1], topic, set(replicas[0]))

    def fetch(self, client, topic, rack):
        """Returns the error, the preferred replica, and whether there are records."""
        wanted = [{"Topic": topic, "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]}]
        row = client.call("Fetch", 11, Topics=wanted, RackId=rack)["Responses"][0]["Partitions"][0]
        return row["ErrorCode"], row["PreferredReadReplica"], bool(row["Records"])

    def connect(self, node, software=("apache-kafka-java", "4.4.0")):
        client = Client(self.nodes[node].port)
        client.call("ApiVersions", 3, ClientSoftwareName=software[0], ClientSoftwareVersion=software[1])
        return client

    def redirects(self, topic, rack="", **options):
        with self.connect(1, **options) as client:
            return self.fetch(client, topic, rack)[1]

    @staticmethod
    def has_old_kcat():
        return tuple(map(int, re.search(r"librdkafka (\d+)\.(\d+)\.(\d+)", run(["kcat", "-V"]).stdout).groups())) < (2, 1, 1)

    def sent_bytes(self, zone):
        name = f'penstock_traffic_bytes_total{{peer="client",direction="out",zone="{zone}"}}'
        return sum(metrics(node, "node")[name] for node in self.nodes.values())

    def wait_for_metric(self, expected, margin):
        wait_until(lambda: all(abs(self.sent_bytes(zone) - count) < margin for zone, count in expected.items()), 60,
                   lambda: f"the metric has the kernel's counts {expected}, but {[self.sent_bytes(zone) for zone in expected]}")

    def test_few_bytes_cross_a_zone_and_the_metric_agrees(self):
        self.create("counted")
        self.write("counted", 4000, 1000)
        wait_until(lambda: self.redirects("counted") == 3, 60, "the follower has caught up")
        expected = {zone: self.sent_bytes(zone) for zone in ("same", "other")}
        for client, stays in (("java", False), ("librdkafka", False), ("franz-go", False), ("kcat", self.has_old_kcat())):
            with self.subTest(client):
                reader = Reader(self, client, "counted")
                reader.wait_for(4000)
                received = reader.received_bytes()
                reader.stop()
                counted = {"same": received[self.nodes[3].port], "other": received.total() - received[self.nodes[3].port]}
                print(f"{client}: {counted['other'] / received.total():.2%} of {received.total()} bytes crossed a zone", flush=True)
                self.assertLess(counted["same" if stays else "other"], 0.02 * received.total())
                expected = {zone: expected[zone] + counted[zone] for zone in expected}
                self.wait_for_metric(expected, 0.05 * received.total())

    def test_which_consumers_are_redirected(self):
        self.create("selected")
        self.write("selected", 1)
        wait_until(lambda: (self.redirects("selected"), self.redirects("selected", "z2")) == (3, 2), 60, "client.rack wins")
        self.assertEqual([self.redirects("selected", rack) for rack in ("z1", "elsewhere")], [-1, -1])
        for software, replicas in ((("unheard-of", "1"), [-1, 2]), (("librdkafka", "2.0.2"), [-1, -1])):
            self.assertEqual([self.redirects("selected", rack, software=software) for rack in ("", "z2")], replicas)
        with self.connect(1) as client:
            self.assertEqual([self.fetch(client, "selected", "z3") for _ in range(2)], [(0, 3, False), (0, -1, True)])
        change = ("kafka-configs", "--alter", "--broker-defaults")
        refused = self.tool(*change, "--add-config", "penstock.client.zones=[10.0.0.0/33=a]", check=False)
        self.assertIn("expected CIDR=ZONE", refused.stdout + refused.stderr)
        self.tool(*change, "--add-config", "penstock.client.zones=[10.0.0.0/8=z3]")
        wait_until(lambda: self.redirects("selected") == -1, 60, "an unknown address stays on the leader")
        self.tool(*change, "--delete-config", "penstock.client.zones")
        wait_until(lambda: self.redirects("selected") == 3, 60, "the ranges of server.properties apply again")

    def test_a_broker_that_has_lost_its_replica_names_the_leader(self):
        self.create("moved")
        self.reassign("moved", [1, 2], [2, 1])

        def responses():
            with self.connect(3, ("unheard-of", "1")) as client:
                return [self.fetch(client, "moved", rack)[:2] for rack in ("", "z3", "z3")]
        wait_until(lambda: responses() == [(NOT_LEADER, -1), (0, 1), (NOT_LEADER, -1)], 60, "the leader is named once")

    def test_no_record_is_skipped_or_repeated_when_the_follower_fails(self):
        self.create("faults")
        readers = [Reader(self, client, "faults") for client in ("java", "librdkafka", "franz-go")]
        follower, count = self.nodes[3], 0
        for name, fault in (("healthy", lambda: None), ("moved", lambda: self.reassign("faults", [1, 2], [2, 1])),
                            ("moved back", lambda: self.reassign("faults", [1, 2, 3], [2, 1, 3]))):
            count = self.read_after(name, fault, readers, count)
        # These begin on the follower again.
        readers += [Reader(self, client, "faults") for client in ("java", "librdkafka", "franz-go")]
        for name, fault in (("healthy", lambda: None), ("killed", follower.kill), ("restarted", follower.start)):
            count = self.read_after(name, fault, readers, count)
        for reader in readers:
            self.assertEqual(reader.offsets, dict.fromkeys((0, 1), list(range(count))), reader.client)

    def read_after(self, name, fault, readers, count):
        fault()
        self.write("faults", 100)
        began = time.monotonic()
        for reader in readers:
            reader.wait_for(count + 100)
            print(f"{name}: {reader.client} had the records within {time.monotonic() - began:.1f} s", flush=True)
        return count + 100


if __name__ == "__main__":
    unittest.main(verbosity=2)
