#!/usr/bin/env python3
"""Identity and quorum bootstrap against Apache Kafka's own node: directories go both ways (docs/adr/0001)."""
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from penstock import BIN, CLUSTER_ID, KAFKA_LIBS, Broker, java, kcat, quick_jvm, run, topics, wait_until  # noqa: E402


def dump(path):
    """Records of a metadata file as Kafka's DumpLogSegments reads them."""
    out = java("org.apache.kafka.tools.DumpLogSegments", "--cluster-metadata-decoder", "--files", path).stdout
    if "isvalid: false" in out:
        raise AssertionError(out)
    return out


def shape(text):
    """A dump without what differs from run to run: times, checksums, ids and ports."""
    lines = [line for line in text.splitlines() if not line.startswith("Dumping")]
    text = "\n".join(lines)
    text = re.sub(r"CreateTime: \d+|crc: \d+|Timestamp\":\d+|\"port\":\d+", "", text)
    return re.sub(r"\"voterDirectoryId\":\"[^\"]+\"", "", text)


def records(text):
    """What a dump has between a snapshot's header and its footer."""
    return re.findall(r"KRaftVersion .*|KRaftVoters .*|payload: .*", shape(text))


class KafkaNode:
    """Apache Kafka's own broker and controller on a directory."""

    def __init__(self, config, log_path):
        self.config, self.log_path, self.process = config, log_path, None

    def __enter__(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                ["java", "-Xmx512m", *quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=info", "-cp",
                 f"{KAFKA_LIBS}/*", "kafka.Kafka", self.config], stdout=log, stderr=log)
        wait_until(self.is_started, 180, f"Kafka started, see {self.log_path}")
        return self

    def is_started(self):
        text = pathlib.Path(self.log_path).read_text(errors="replace")
        if self.process.poll() is not None:
            raise AssertionError(f"Kafka ended with {self.process.returncode}:\n{text[-3000:]}")
        return "Kafka Server started" in text

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(timeout=60)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class FormatTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-test-"))
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.broker = Broker(self.directory)  # Formats its directory.

    def format_by_kafka(self, *arguments):
        shutil.rmtree(self.broker.data)
        return java("kafka.tools.StorageTool", "format", "--config", self.broker.config, "--cluster-id", CLUSTER_ID,
                    "--standalone", *arguments)

    def start_and_list(self):
        self.broker.start()
        try:
            return set(topics(self.broker, "--list").stdout.split())
        finally:
            self.broker.stop()

    def test_writes_what_kafka_writes(self):
        """In two files, as releases before 4.4 do, which these can open too; 4.4 writes all of it into the first."""
        first = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"
        ours = records(dump(self.broker.data / first)) + records(dump(self.broker.data / "bootstrap.checkpoint"))
        properties = (self.broker.data / "meta.properties").read_text()
        self.format_by_kafka()
        self.assertEqual(ours, records(dump(self.broker.data / first)))
        keys = {line.split("=")[0] for line in properties.splitlines() if not line.startswith("#")}
        theirs = (self.broker.data / "meta.properties").read_text()
        self.assertEqual(keys, {line.split("=")[0] for line in theirs.splitlines() if not line.startswith("#")})

    def test_kafka_starts_on_a_directory_formatted_by_us_and_we_take_it_back(self):
        with KafkaNode(self.broker.config, self.directory / "kafka.log"):
            topics(self.broker, "--create", "--topic", "theirs", "--partitions", "2")
        self.assertEqual(self.start_and_list(), {"theirs"})

    def test_we_start_on_a_directory_formatted_by_kafka(self):
        self.format_by_kafka()
        self.broker.start()
        try:
            topics(self.broker, "--create", "--topic", "ours", "--partitions", "1")
            self.assertIn("ours", topics(self.broker, "--list").stdout.split())
        finally:
            self.broker.stop()

    def test_a_cluster_begins_with_the_features_that_kafka_formatted_it_with(self):
        self.format_by_kafka("--release-version", "4.3")
        self.broker.start()
        try:
            features = java("org.apache.kafka.tools.FeatureCommand", "--bootstrap-server", self.broker.bootstrap,
                            "describe").stdout
            self.assertRegex(features, r"metadata.version.*FinalizedVersionLevel: 4.3-IV0")
            self.assertRegex(features, r"share.version.*FinalizedVersionLevel: 1\s")
        finally:
            self.broker.stop()

    def test_kafka_opens_a_log_written_by_us_and_serves_its_topics(self):
        self.broker.start()
        try:
            topics(self.broker, "--create", "--topic", "ours", "--partitions", "3", "--config", "retention.ms=123456")
            topics(self.broker, "--create", "--topic", "gone", "--partitions", "1")
            topics(self.broker, "--delete", "--topic", "gone")
            topics(self.broker, "--alter", "--topic", "ours", "--partitions", "4")
        finally:
            self.broker.stop()
        log = self.broker.data / "__cluster_metadata-0" / "00000000000000000000.log"
        self.assertIn("PARTITION_RECORD", dump(log))
        with KafkaNode(self.broker.config, self.directory / "kafka.log"):
            text = topics(self.broker, "--describe").stdout
            self.assertIn("PartitionCount: 4", text)
            self.assertIn("retention.ms=123456", text)
            self.assertNotIn("gone", text)
            self.assertEqual(text.count("Leader: 1"), 4, text)

    def set_config(self, key, value):
        with open(self.broker.config, "a") as config:
            config.write(f"{key}={value}\n")

    def newest_snapshot(self):
        directory = self.broker.data / "__cluster_metadata-0"
        return max(path for path in directory.glob("*.checkpoint") if not path.name.startswith("0" * 20))

    def test_kafka_reads_a_snapshot_written_by_us_and_starts_from_it(self):
        self.set_config("metadata.log.max.record.bytes.between.snapshots", 1000)
        self.broker.start()
        try:
            for name in ("a", "b", "c"):
                topics(self.broker, "--create", "--topic", name, "--partitions", "5", "--config", "retention.ms=123456")
            topics(self.broker, "--delete", "--topic", "b")
            topics(self.broker, "--create", "--topic", "d", "--partitions", "5")
        finally:
            self.broker.stop()
        lines = dump(self.newest_snapshot()).splitlines()
        kinds = []
        for line in lines:
            if match := re.search(r"(SnapshotHeader|KRaftVersion|KRaftVoters|SnapshotFooter|\"type\":\"\w+\")", line):
                if not kinds or kinds[-1] != match[1]:
                    kinds.append(match[1])
        text = "\n".join(lines)
        self.assertEqual(kinds[:3], ["SnapshotHeader", "KRaftVersion", "KRaftVoters"], text)
        self.assertEqual(kinds[3:6], ['"type":"FEATURE_LEVEL_RECORD"', '"type":"REGISTER_BROKER_RECORD"',
                                      '"type":"REGISTER_CONTROLLER_RECORD"'], text)
        self.assertEqual(kinds[-1], "SnapshotFooter", text)
        self.assertRegex(text, r'"name":"metadata.version","featureLevel":\d+')
        # Kafka loads the newest snapshot and what is behind it.
        with KafkaNode(self.broker.config, self.directory / "kafka.log"):
            text = topics(self.broker, "--describe").stdout
            self.assertEqual(text.count("PartitionCount: 5"), 3, text)
            self.assertEqual(text.count("retention.ms=123456"), 2, text)
            self.assertEqual(text.count("Leader: 1"), 15, text)

    def test_we_start_from_a_snapshot_written_by_kafka(self):
        self.set_config("metadata.log.max.record.bytes.between.snapshots", 1000)
        self.format_by_kafka()
        with KafkaNode(self.broker.config, self.directory / "kafka.log"):
            for name in ("a", "b", "c"):
                topics(self.broker, "--create", "--topic", name, "--partitions", "5")
            topics(self.broker, "--delete", "--topic", "b")
        self.newest_snapshot()
        self.assertEqual(self.start_and_list(), {"a", "c"})

    def test_a_level_that_we_lack_is_refused_by_name(self):
        self.format_by_kafka("--release-version", "3.6")
        done = run([BIN / "penstock-broker", "--config", self.broker.config], check=False, timeout=30)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout + done.stderr, r"unsupported feature level metadata\.version=\d")

    def initial_levels(self, *arguments):
        shutil.rmtree(self.broker.data)
        run([BIN / "penstock-broker", "format", "--config", self.broker.config, "--cluster-id", CLUSTER_ID, *arguments])
        text = run([BIN / "penstock", "kafka-dump-log", "--cluster-metadata-decoder", "--files",
                    self.broker.data / "bootstrap.checkpoint"]).stdout
        return {name: int(level) for name, level in re.findall(r'"name":"(\S+?)\.version","featureLevel":(\d+)', text)}

    def test_initial_levels_follow_the_release_and_the_arguments(self):
        self.assertEqual(self.initial_levels("--standalone", "--release-version", "4.3", "--feature", "streams.version=0"),
                         {"metadata": 30, "eligible.leader.replicas": 1, "group": 1, "share": 1, "transaction": 2})

    def test_a_joining_node_gets_no_level_that_would_prevent_a_rollback(self):
        self.assertEqual(self.initial_levels("--no-initial-controllers"), {"metadata": 33})

    def test_a_directory_that_kafka_used_with_its_default_features_is_taken_over(self):
        self.format_by_kafka()
        new_group = ("--group", "new", "--command-property", "group.protocol=consumer")
        with KafkaNode(self.broker.config, self.directory / "kafka.log"):
            topics(self.broker, "--create", "--topic", "theirs", "--partitions", "1")
            kcat(self.broker, "-P", "-t", "theirs", input_text="".join(f"{i}\n" for i in range(10)))
            kcat(self.broker, "-G", "old", "-X", "auto.offset.reset=earliest", "-c", "4", "theirs")
            java("org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", self.broker.bootstrap, "--topic",
                 "theirs", "--from-beginning", "--max-messages", "6", *new_group)
        self.broker.start()
        try:
            read = {group: kcat(self.broker, "-G", group, "-e", "theirs").stdout.split() for group in ("old", "new")}
            self.assertEqual(read, {"old": list("456789"), "new": list("6789")})
        finally:
            self.broker.stop()

    def test_the_metadata_log_may_have_a_directory_of_its_own(self):
        """Kafka's tool and ours give it an id of its own, which names the voter."""
        metadata = self.directory / "metadata"
        self.set_config("metadata.log.dir", metadata)
        for is_ours in (False, True):
            shutil.rmtree(metadata, ignore_errors=True)
            if is_ours:
                shutil.rmtree(self.broker.data)
                run([BIN / "penstock-broker", "format", "--config", self.broker.config, "--cluster-id", CLUSTER_ID,
                     "--standalone"])
            else:
                self.format_by_kafka()
            self.start_and_list()
        metadata.rename(self.directory / "unmounted")
        done = run([BIN / "penstock-broker", "--config", self.broker.config], check=False, timeout=30)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"{metadata} is not formatted", done.stdout + done.stderr)
        self.assertFalse(metadata.exists())

    def test_a_second_format_is_refused_and_can_be_ignored(self):
        command = [BIN / "penstock-broker", "format", "--config", self.broker.config, "--cluster-id", CLUSTER_ID,
                   "--standalone"]
        before = (self.broker.data / "meta.properties").read_text()
        done = run(command, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("already formatted", done.stderr)
        run([*command, "--ignore-formatted"])
        self.assertEqual((self.broker.data / "meta.properties").read_text(), before)


if __name__ == "__main__":
    unittest.main()
