#!/usr/bin/env python3
"""A refused start changes no file, and `penstock-broker check` lists every blocker without writing."""
import os
import pathlib
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import unittest
import zlib

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from file_tree import fingerprint
from penstock import BIN, CLUSTER_ID, Broker, kcat, run

BROKER = BIN / "penstock-broker"


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def append_metadata_record(log, value):
    """Appends a batch with one short record to a metadata log, in the epoch of its last batch."""
    content, position, offset, epoch = log.read_bytes(), 0, 0, 0
    while position < len(content):
        base, length, epoch, last_delta = struct.unpack_from(">qii7xi", content, position)
        position, offset = position + 12 + length, base + last_delta + 1
    record = bytes([0, 0, 0, 1, 2 * len(value)]) + value + b"\0"
    body = struct.pack(">hiqqqhii", 0, 0, 0, 0, -1, -1, -1, 1) + bytes([2 * len(record)]) + record
    log.write_bytes(content + struct.pack(">qiibI", offset, len(body) + 9, epoch, 2, crc32c(body)) + body)


def feature_level_record(name, level):
    return bytes([1, 12, 0, len(name) + 1]) + name.encode() + struct.pack(">hb", level, 0)


def format_1_entry():
    message = struct.pack(">bbqii", 1, 0, 0, -1, 3) + b"old"
    return struct.pack(">qiI", 0, len(message) + 4, zlib.crc32(message)) + message


class CheckTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.broker = Broker(self.directory, quorum=("--standalone", "--release-version", "3.9"))
        self.addCleanup(self.broker.stop)
        self.data = self.broker.data
        self.log = self.data / "__cluster_metadata-0" / f"{0:020}.log"

    def use_and_stop(self):
        """Leaves the directory as Kafka does after a clean shutdown, which is without a lock file."""
        kcat(self.broker.start(), "-P", "-t", "kept", input_text="a")
        self.broker.stop()
        (self.data / ".lock").unlink()

    def run_unchanged(self, *arguments):
        before = fingerprint(self.data)
        done = run([BROKER, *arguments], check=False)
        self.assertEqual(fingerprint(self.data), before)
        return done

    def blockers(self, *arguments):
        done = self.run_unchanged("check", "--config", self.broker.config, *arguments)
        found = re.findall(r"^blocker: (.*)", done.stdout, re.M)
        self.assertEqual(done.returncode, 1 if found else 0, done.stdout + done.stderr)
        return found

    def expect_refusal(self, message, *arguments):
        started = self.run_unchanged("--config", self.broker.config, *arguments)
        self.assertEqual(started.returncode, 1)
        self.assertIn(message, started.stderr)
        self.assertIn(message, self.blockers(*arguments)[0])

    def test_a_refused_start_changes_no_file(self):
        self.use_and_stop()
        self.expect_refusal("does not match the stored node ID", "--override", "node.id=2")
        self.expect_refusal("penstock.object.store.endpoint", "--override", "penstock.object.store.bucket=bucket",
                            "--override", "penstock.object.store.endpoint=ftp://127.0.0.1")
        log, meta = self.log.read_bytes(), self.data / "meta.properties"
        records = {"upgrade --feature metadata.version=19": feature_level_record("metadata.version", 14),
                   "future.version=1": feature_level_record("future.version", 1),
                   "migration from ZooKeeper": bytes([1, 21, 0, 1, 0]),
                   "unknown metadata record type 99": bytes([1, 99, 0, 0])}
        for message, record in records.items():
            with self.subTest(message):
                append_metadata_record(self.log, record)
                self.expect_refusal(message)
            self.log.write_bytes(log)
        files = {"unsupported data_version": (self.log.with_name("quorum-state"), b'{"data_version":9}'),
                 "Start the broker release that wrote it": (self.data / "replication-offset-checkpoint", b"9\n0\n"),
                 "ZooKeeper mode": (meta, f"version=0\nbroker.id=1\ncluster.id={CLUSTER_ID}\n".encode()),
                 "Kafka 3.7 or later, which adds it": (meta, f"version=1\nnode.id=1\ncluster.id={CLUSTER_ID}\n".encode()),
                 str(self.log): (self.log, log[:300] + bytes([log[300] ^ 0xFF]) + log[301:])}
        for message, (path, content) in files.items():
            original = path.read_bytes()
            with self.subTest(message):
                path.write_bytes(content)
                self.expect_refusal(message)
            path.write_bytes(original)
        (self.data / "backup").mkdir()
        self.expect_refusal("'backup' is not in the form of topic-partition")

    def test_a_busy_port_changes_no_file(self):
        self.use_and_stop()
        with socket.create_server(("127.0.0.1", self.broker.port)):
            self.assertIn("Address already in use", self.run_unchanged("--config", self.broker.config).stderr)

    def test_two_listeners_on_one_port_change_no_file(self):
        self.use_and_stop()
        address = f"127.0.0.1:{self.broker.port}"
        done = self.run_unchanged("--config", self.broker.config, "--override", f"listeners=PLAINTEXT://{address},CONTROLLER://{address}")
        self.assertIn("Address already in use", done.stderr)

    def test_check_warns_about_partitions_without_metadata(self):
        self.use_and_stop()
        shutil.rmtree(self.log.parent)
        self.assertIn("has no cluster metadata", self.run_unchanged("check", self.broker.config).stdout)

    def test_check_lists_every_blocker(self):
        self.use_and_stop()
        append_metadata_record(self.log, feature_level_record("metadata.version", 14))
        (self.data / "kept-0" / f"{0:020}.log").write_bytes(format_1_entry())
        with self.broker.config.open("a") as config:
            config.write(f"log.dirs={self.data},{self.data}2\ncreate.topic.policy.class.name=a.Policy\nlog.retention.hours=long\n"
                         "ssl.provider=BC\nprincipal.builder.class=a.Builder\n")
        found = self.blockers()
        expected = ("log.dirs", "create.topic.policy.class.name", "log.retention.hours", "principal.builder.class",
                    "metadata.version=14", "message format 1")
        self.assertEqual([sum(text in line for line in found) for text in expected], [1] * len(expected), found)
        self.assertEqual(len(found), len(expected), found)

    def test_check_passes_beside_a_running_broker_and_warns_about_changed_behavior(self):
        kcat(self.broker.start(), "-P", "-t", "kept", input_text="a")
        running = run([BROKER, "check", "--config", self.broker.config]).stdout
        for text in ("A running broker uses", "metadata.version 3.9-IV0", "warning: config log.message.timestamp.after.max.ms"):
            self.assertIn(text, running)
        self.broker.stop()
        name = b"message.format.version"
        append_metadata_record(self.log, bytes([1, 4, 0, 2, 5]) + b"kept" + bytes([len(name) + 1]) + name + b"\x042.8\0")
        self.assertIn("warning: topic kept: config message.format.version has no effect",
                      self.run_unchanged("check", self.broker.config).stdout)

    def test_what_kafka_leaves_behind_does_not_block(self):
        self.use_and_stop()
        meta = self.data / "meta.properties"
        meta.write_text(meta.read_text().replace("version=1", "version=0").replace("node.id", "broker.id"))
        (self.data / "remote-log-index-cache").mkdir()
        (self.data / "cleaner-offset-checkpoint").write_text("")
        # The level was too old once, and a crash tore the last write.
        for level in (14, 21, 14):
            append_metadata_record(self.log, feature_level_record("metadata.version", level))
        os.truncate(self.log, self.log.stat().st_size - 5)
        with self.broker.config.open("a") as config:
            config.write("log.segment.bytes=10000\ninter.broker.protocol.version=3.9\n")
        self.assertEqual(self.blockers(), [])
        self.assertEqual(kcat(self.broker.start(), "-C", "-t", "kept", "-e", "-q").stdout, "a\n")
        self.assertNotIn("unreadable", self.broker.log_path.read_text())

    def test_a_broker_that_only_prepared_its_migration_is_refused(self):
        meta = self.data / "meta.properties"
        meta.write_text(meta.read_text().replace("version=1", "version=0").replace("node.id", "broker.id"))
        self.expect_refusal("was created in ZooKeeper mode")

    def test_missing_controller_listener_names_are_named_and_nothing_is_formatted(self):
        shutil.rmtree(self.data)
        self.data.mkdir()
        self.broker.config.write_text(f"process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093\n"
                                      f"listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\nlog.dirs={self.data}\n")
        self.expect_refusal("config controller.listener.names: must contain")
        self.expect_refusal("config controller.listener.names: must contain", "--format-if-empty", "--cluster-id", CLUSTER_ID)

    def test_check_reads_the_environment_and_rejects_invalid_arguments(self):
        self.use_and_stop()
        append_metadata_record(self.log, feature_level_record("metadata.version", 14))
        lines = (line.split("=", 1) for line in self.broker.config.read_text().splitlines())
        variables = {"KAFKA_" + key.upper().replace(".", "_"): value for key, value in lines}
        done = subprocess.run([BROKER, "check", "--from-environment"], env=variables, capture_output=True, text=True, check=False)
        self.assertRegex(done.stdout, r"blocker: unsupported feature level metadata.version=14.*\n(.*\n)*Found 1 blocker")
        self.assertEqual(self.run_unchanged("check").returncode, 2)
        self.assertEqual(self.run_unchanged("check", "--config", self.directory / "missing").returncode, 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
