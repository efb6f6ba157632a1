#!/usr/bin/env python3
"""Runs the steps of docs/migrating/strimzi.md that move records and group offsets from Apache Kafka to Penstock with MirrorMaker 2."""
import json
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import pages  # noqa: E402
from cluster import Cluster  # noqa: E402
from penstock import BIN, KAFKA_LIBS_PREVIOUS, kcat, quick_jvm, run, wait_until  # noqa: E402

PARTITIONS = {"orders": 3, "payments": 1}
DELETED = 40  # Retention has deleted this many records of orders-0, so its offsets differ between the clusters.
LARGE_BYTES = 2 << 20  # This exceeds what a producer sends by default.
WAIT_SECONDS = 240


def documented_steps():
    """Returns the page's command blocks that name this test."""
    blocks, _ = pages.blocks.of_page(pages.ROOT, pages.ROOT / "docs/migrating/strimzi.md")
    return [block.text for block in blocks if block.note.endswith(pathlib.Path(__file__).name)]


def tool(name, cluster, *arguments):
    return run([BIN / name, "--bootstrap-server", cluster.bootstrap, *arguments]).stdout


def read(cluster, topic, isolation="read_committed"):
    """Returns (offset, record) pairs by partition. A record is its key, value, headers and timestamp."""
    found = {partition: [] for partition in range(PARTITIONS[topic])}
    for line in kcat(cluster, "-C", "-t", topic, "-e", "-q", "-J", f"-Xisolation.level={isolation}").stdout.splitlines():
        one = json.loads(line)
        found[one["partition"]].append((one["offset"], (one["key"], one["payload"], one.get("headers"), one["ts"])))
    return found


def without_offsets(partitions):
    return {partition: [record for _, record in records] for partition, records in partitions.items()}


class MirrorMakerTest(unittest.TestCase):
    maxDiff = None

    def start_clusters(self, of_kafka):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        single = {"offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1",
                  "transaction.state.log.min.isr": "1", "transaction.state.log.num.partitions": "1"}
        self.old = Cluster(directory / "old", {1: "broker,controller"}, single, of_kafka=of_kafka)
        self.new = Cluster(directory / "new", dict.fromkeys((1, 2, 3), "broker,controller"), {"min.insync.replicas": "2"})
        for cluster in (self.old, self.new):
            self.addCleanup(cluster.kill)
            cluster.start()
            for topic, partitions in PARTITIONS.items():
                tool("kafka-topics.sh", cluster, "--create", "--topic", topic, "--partitions", partitions,
                     "--replication-factor", len(cluster.nodes), "--config", f"max.message.bytes={2 * LARGE_BYTES}")
        self.reader = pages.Reader()
        self.addCleanup(self.reader.close)
        launcher = self.reader.folder / "connect-mirror-maker.sh"
        java = ["java", "-Xmx320m", *quick_jvm(KAFKA_LIBS_PREVIOUS), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp", f"{KAFKA_LIBS_PREVIOUS}/*", "org.apache.kafka.connect.mirror.MirrorMaker"]
        launcher.write_text(f'#!/bin/sh\nexec {shlex.join(java)} "$@"\n')
        launcher.chmod(0o755)
        self.reader.environment.update(OLD=self.old.bootstrap, NEW=self.new.bootstrap,
                                       PATH=f"{self.reader.folder}:{self.reader.environment['PATH']}")
        self.written = 0

    def type(self, step):
        status, output = self.reader.type(step)
        self.assertEqual(status, 0, output)
        return output

    def wait(self, condition, what):
        log = self.reader.folder / "mm2.log"
        try:
            wait_until(lambda: condition() or self.assertNotIn("Uncaught exception", log.read_text()), WAIT_SECONDS, what)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{log.read_text()[-6000:]}") from None

    def lines(self, count):
        """Every tenth record is a tombstone."""
        self.written += count
        return "".join(f"key-{i}:{'' if i % 10 == 0 else f'value-{i}'}\n" for i in range(self.written - count, self.written))

    def produce_orders(self, count):
        for partition, codec in enumerate(("none", "lz4", "zstd")):
            kcat(self.old, "-P", "-t", "orders", "-p", partition, "-K:", "-Z", "-z", codec, "-H", f"codec={codec}",
                 input_text=self.lines(count))

    def produce_payments(self):
        """Writes a committed, an aborted and another committed transaction."""
        arguments = ("-P", "-t", "payments", "-K:", "-Xtransactional.id=payer")
        kcat(self.old, *arguments, input_text=self.lines(20))
        with subprocess.Popen(["kcat", "-b", self.old.bootstrap, *arguments], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              text=True) as producer:
            producer.stdin.write("aborted:aborted\n" * 1000)
            producer.stdin.flush()
            wait_until(lambda: len(read(self.old, "payments", "read_uncommitted")[0]) > 20, 60, "the transaction has records")
            producer.send_signal(signal.SIGKILL)
        # The next producer with this transactional ID aborts the open transaction.
        kcat(self.old, *arguments, input_text=self.lines(20))

    def commit(self, group, offsets):
        plan = self.reader.folder / "offsets.csv"
        plan.write_text("".join(f"{topic},{partition},{offset}\n" for (topic, partition), offset in offsets.items()))
        tool("kafka-consumer-groups.sh", self.old, "--group", group, "--reset-offsets", "--from-file", plan, "--execute")

    def is_copied(self, step):
        output = self.type(step)
        ends = {(topic, int(partition)): int(end) for topic, partition, end in re.findall(r"^(\w+):(\d+):(\d+)$", output, re.M)}
        copied = {}
        for key, value in re.findall(r'^(\["MirrorSourceConnector".*)\t(.*)$', output, re.M):
            source = json.loads(key)[1]
            copied[source["topic"], source["partition"]] = json.loads(value)["offset"]
        self.assertEqual(len(ends), sum(PARTITIONS.values()), output)
        # The last offset of payments is a transaction marker.
        return all(copied.get(key) == end - (2 if key[0] == "payments" else 1) for key, end in ends.items())

    def lags(self, step, group):
        rows = re.findall(rf"^{group} +(\w+) +(\d+) +\d+ +\d+ +(\d+)", self.type(step), re.M)
        return {(topic, int(partition)): int(lag) for topic, partition, lag in rows}

    def resume(self, group, reset):
        """Returns the keys that the group receives from the new cluster."""
        return set(kcat(self.new, "-G", group, "-e", "-q", f"-Xauto.offset.reset={reset}", "-f", "%k\n", *PARTITIONS).stdout.split())

    def test_records_are_copied_between_two_penstock_clusters(self):
        self.start_clusters(of_kafka=())
        self.produce_orders(20)
        self.type(documented_steps()[0])
        self.wait(lambda: sum(map(len, read(self.new, "orders").values())) >= self.written, "the records are copied")
        self.assertEqual(read(self.new, "orders"), read(self.old, "orders"))

    def test_records_arrive_and_groups_resume_without_skipping(self):
        self.start_clusters(of_kafka=(1,))
        start, show_progress, show_groups = documented_steps()
        self.produce_orders(500)
        self.produce_payments()
        deletion = self.reader.folder / "delete.json"
        deletion.write_text(json.dumps({"version": 1, "partitions": [{"topic": "orders", "partition": 0, "offset": DELETED}]}))
        tool("kafka-delete-records.sh", self.old, "--offset-json-file", deletion)
        behind = {("orders", 0): 300, ("orders", 1): 450, ("orders", 2): 7, ("payments", 0): read(self.old, "payments")[0][25][0]}
        self.commit("behind", behind)
        self.commit("current", behind)

        self.type(start)
        self.wait(lambda: self.is_copied(show_progress), "the existing records are copied")
        kcat(self.old, "-P", "-t", "orders", "-p", 1, "-K:", f"-Xmessage.max.bytes={2 * LARGE_BYTES}",
             input_text=f"large:{'x' * LARGE_BYTES}\n")
        self.produce_orders(100)
        source = {topic: read(self.old, topic) for topic in PARTITIONS}
        self.commit("current", {(topic, partition): source[topic][partition][-1][0] + 1 for topic, partition in behind})
        # MirrorMaker drops offset syncs while ten are in flight, so it may never translate an offset among the existing records.
        later = {("orders", 0): 530, ("orders", 1): 550}
        self.commit("behind", later)
        behind |= later
        self.wait(lambda: self.is_copied(show_progress), "the later records are copied")
        self.wait(lambda: self.lags(show_groups, "behind").keys() >= later.keys(), "the lagging group has its later offsets")
        self.wait(lambda: self.lags(show_groups, "current") == dict.fromkeys(behind, 0), "the other group has no lag")
        self.reader.end_page()

        self.assertEqual([len(records) for topic in PARTITIONS for records in source[topic].values()], [600 - DELETED, 601, 600, 40])
        for topic in PARTITIONS:
            self.assertEqual(without_offsets(read(self.new, topic, "read_uncommitted")), without_offsets(source[topic]))
        unread = {record[0] for (topic, partition), first in behind.items() for offset, record in source[topic][partition]
                  if offset >= first}
        received = self.resume("behind", "earliest")
        print(f"The lagging group had {len(unread)} unread records, and received {len(received)}.", file=sys.stderr)
        self.assertEqual(unread - received, set())
        self.assertEqual({source[topic][partition][0][1][0] for topic, partition in later} & received, set())
        kcat(self.new, "-P", "-t", "orders", "-K:", input_text="first-after-the-move:value\n")
        self.assertEqual(self.resume("current", "latest"), {"first-after-the-move"})
        self.assertEqual(sorted(tool("kafka-topics.sh", self.old, "--list", "--exclude-internal").split()), sorted(PARTITIONS))
        self.new.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
