"""Our tools beside Apache Kafka's: each invocation goes to both, against the same cluster of ours.

With PENSTOCK_TIME_TOOLS=N in the environment every Nth of Java's runs in a JVM of its own, as people run it, and the times of
both are printed at the end.
"""
import json
import os
import re
import resource
import shutil
import statistics
import tempfile
import time
import unittest

import cluster
import penstock

JAVAS = {"kafka-storage": "kafka.tools.StorageTool", **{tool: "org.apache.kafka.tools." + name for tool, name in {
    "kafka-broker-api-versions": "BrokerApiVersionsCommand", "kafka-cluster": "ClusterTool", "kafka-configs": "ConfigCommand",
    "kafka-consumer-perf-test": "ConsumerPerformance", "kafka-delete-records": "DeleteRecordsCommand",
    "kafka-dump-log": "DumpLogSegments", "kafka-features": "FeatureCommand", "kafka-get-offsets": "GetOffsetShell",
    "kafka-leader-election": "LeaderElectionCommand", "kafka-log-dirs": "LogDirsCommand",
    "kafka-metadata-quorum": "MetadataQuorumCommand", "kafka-producer-perf-test": "ProducerPerformance",
    "kafka-groups": "GroupsCommand", "kafka-consumer-groups": "consumer.group.ConsumerGroupCommand",
    "kafka-share-groups": "consumer.group.ShareGroupCommand", "kafka-streams-groups": "streams.StreamsGroupCommand",
    "kafka-console-consumer": "consumer.ConsoleConsumer", "kafka-topics": "TopicCommand", "kafka-transactions": "TransactionsCommand",
    "kafka-console-share-consumer": "consumer.ConsoleShareConsumer",
    "kafka-reassign-partitions": "reassign.ReassignPartitionsCommand"}.items()}}
# Those of Kafka's kafka-run-class.sh that bear on how a JVM starts.
JVM = ["java", "-Xmx256M", "-server", "-XX:+UseG1GC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
TIMED_EVERY = int(os.environ.get("PENSTOCK_TIME_TOOLS", "0"))


def without_classes(text):
    """Kafka's tools name Java's classes before what went wrong."""
    return re.sub(r"\b(?:java|org\.apache)\.[\w.]+: ", "", text)


def lines_of(text):
    """In any order, as hash tables have one of their own; JSON too."""
    lines = []
    for line in without_classes(text).splitlines():
        if line.startswith("{"):
            line = json.dumps(ordered(json.loads(line)), sort_keys=True)
        elif " for partitions " in line:
            line = " ".join(sorted(re.split("[, ]+", line)))
        lines.append(line)
    return sorted(lines)


def ordered(value):
    if isinstance(value, dict):
        return {key: ordered(one) for key, one in value.items()}
    return sorted(map(ordered, value), key=json.dumps) if isinstance(value, list) else value


def timed(command):
    """What it did, and the milliseconds that it took by the clock and of processors."""
    def used():
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    start, used_before = time.monotonic(), used()
    done = penstock.run(command, check=False)
    return done, (1000 * (time.monotonic() - start), 1000 * (used() - used_before))


def hides_failure(tool, arguments, output):
    """Returns whether Kafka's tool, which has exited with 0, reports that it failed to change something. Ours then exits with 1."""
    if tool == "kafka-delete-records":
        return "\terror: " in output
    if not tool.endswith("-groups") or {"--delete", "--delete-offsets", "--reset-offsets"}.isdisjoint(arguments):
        return False
    # The tests call a group that does not exist `absent`. Deleting it again is no failure.
    if "--reset-offsets" not in arguments and "--group absent" in " ".join(arguments):
        return False
    return "Error: " in output


class ToolComparison(unittest.TestCase):
    maxDiff = None
    roles = {1: "broker,controller", 2: "broker", 3: "broker"}
    overrides = None
    of_kafka = ()

    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.mkdtemp(prefix="penstock-test-")
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.javas = penstock.JavaTools()
        cls.javas.start()
        cls.addClassCleanup(cls.javas.stop)
        cls.cluster = cluster.Cluster(cls.directory, cls.roles, cls.overrides, cls.of_kafka)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.impatient = cls.file("impatient.properties", "default.api.timeout.ms=1500\nrequest.timeout.ms=700\n")
        cls.compared, cls.times = [], []

    @classmethod
    def tearDownClass(cls):
        print(f"\ncompared {len(cls.compared)} invocations, {sum(map(bool, cls.compared))} of which end with an error")
        for tool, ours, javas in cls.times:
            print(f"{tool:26} ours {ours[0]:5.0f} ms ({ours[1]:3.0f} of processors), Java's {javas[0]:5.0f} ms ({javas[1]:4.0f})")
        for column, what in enumerate(("by the clock", "of processors") if cls.times else ()):
            ratios = [ours[column] / javas[column] for _, ours, javas in cls.times]
            print(f"ours to Java's, {what}: median {statistics.median(ratios):.4f} of {len(ratios)}, most {max(ratios):.4f}")

    @classmethod
    def file(cls, name, text):
        path = f"{cls.directory}/{name}"
        with open(path, "w") as file:
            file.write(text)
        return path

    def ours(self, tool, *arguments, check=True, **options):
        return penstock.run([penstock.BIN / f"{tool}.sh", *arguments], check=check, **options)

    def topic(self, name, records=0, assignment="1:2:3,2:3:1"):
        server = ["--bootstrap-server", self.cluster.bootstrap]
        self.ours("kafka-topics", *server, "--create", "--topic", name, "--replica-assignment", assignment)
        self.ours("kafka-console-producer", *server, "--topic", name, "--property", "parse.key=true",
                  input_text="".join(f"k{i}\t{i}\n" for i in range(records)))

    def same(self, tool, *arguments, server=None, **options):
        """As alike(), with --bootstrap-server before the arguments."""
        return self.alike(tool, "--bootstrap-server", server or self.cluster.bootstrap, *arguments, **options)

    def alike(self, tool, *arguments, said=None, varying=None, between=None):
        """Runs ours, then `between`, which undoes what it did, then Java's, and returns our output. What matches `varying` may
        differ. Where they end with an error, ours says what Java's does, or `said`."""
        with self.subTest([tool, *arguments]):
            arguments = list(map(str, arguments))
            ours, our_times = timed([penstock.BIN / f"{tool}.sh", *arguments])
            self.compared.append(ours.returncode)
            if between:
                between()
            if TIMED_EVERY and len(self.compared) % TIMED_EVERY == 0:
                javas, javas_times = timed([*JVM, "-cp", f"{penstock.KAFKA_LIBS}/*", JAVAS[tool], *arguments])
                self.times.append((tool, our_times, javas_times))
            else:
                javas = self.javas.run(JAVAS[tool], *arguments)
            our_lines, javas_lines = (lines_of(re.sub(varying, "", done.stdout) if varying else done.stdout)
                                      for done in (ours, javas))
            status = javas.returncode or int(hides_failure(tool, arguments, javas.stdout))
            self.assertEqual((our_lines, ours.returncode), (javas_lines, status), ours.stderr + javas.stderr[:2000])
            complaints = [line for line in without_classes(javas.stderr).splitlines() if not line.startswith("[")]  # Logs.
            if said or (ours.returncode != 0 and complaints):
                # The group tools report a failure on stdout, and Java's repeat it in a stack trace.
                reported = ours.stderr + (ours.stdout if tool.endswith("-groups") else "")
                self.assertIn(said or complaints[0].removeprefix("Error occurred: "), reported)
        return ours.stdout
