#!/usr/bin/env python3
"""Tiered storage on one broker with a directory as its object store: reads, retention, deletion and configs."""
import shutil
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from config_client import BROKER, ConfigClient  # noqa: E402
from kafka_wire import batch, record  # noqa: E402
from odd_client import transactional  # noqa: E402
from penstock import BIN, CLUSTER_ID, java, kcat, run  # noqa: E402
from tiered_cluster import (  # noqa: E402
    EARLIEST,
    EARLIEST_LOCAL,
    LATEST_TIERED,
    MAX_TIMESTAMP,
    METADATA_TOPIC,
    NAME,
    PENDING_UPLOAD,
    TIERED,
    TieredTest,
)

INVALID_CONFIG = 40
COPY_ID = "Y29weS1vZi1hLWNsdXN0ZQ"
KEEP_LOCAL = {"local.retention.ms": "-2"}


class ReadTest(TieredTest):
    def test_consumers_see_one_log_also_after_a_kill(self):
        # The cache is smaller than the data, and the broker's next start sees the config from before tiering.
        self.start(overrides={"penstock.remote.cache.bytes": "0"})
        self.create({"remote.storage.enable": "false"})
        self.write(10)
        self.assertEqual([self.list_offset(LATEST_TIERED), self.list_offset(PENDING_UPLOAD)], [-1, -1])
        self.assertEqual(self.alter({"remote.storage.enable": "true"}), (0, None))
        self.write_remote(2, count=600, size=9000)
        tiered_end = len(self.written)
        self.assertEqual(self.alter(KEEP_LOCAL), (0, None))
        self.broker.kill()
        self.broker.start()
        self.write(10)
        self.check_read()
        self.assertEqual(self.read("-c", "1", start="777"), [self.written[777]])
        self.assertEqual([self.list_offset(time) for time in (EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, PENDING_UPLOAD)],
                         [0, tiered_end, tiered_end - 1, tiered_end])
        self.assertEqual(len(self.objects()), 3 * len(self.remote_starts()))
        self.assertEqual(self.metric("penstock_remote_read_failures_total"), 0)
        self.stop()

    def test_a_topic_with_the_longest_name_is_tiered_and_deleted(self):
        self.start()
        name = "t" * 249
        self.create(name=name)
        kcat(self.broker, "-P", "-t", name, input_text="first\n")
        self.wait(lambda: not (self.broker.data / f"{name}-0" / f"{0:020}.log").exists(), "the segment is only in remote storage")
        self.assertEqual(kcat(self.broker, "-C", "-t", name, "-e", "-q").stdout, "first\n")
        self.delete_topic(name)
        self.wait(lambda: self.metric("penstock_remote_deleted_segments_total") > 0, "the remote segment is deleted")

    def test_the_whole_log_is_pending_before_the_first_upload(self):
        self.start()
        self.create(KEEP_LOCAL)
        self.write(10)
        self.wait_offset(PENDING_UPLOAD, 0)
        self.assertEqual(self.list_offset(LATEST_TIERED), -1)

    def test_a_look_up_by_time_searches_both_tiers(self):
        self.start()
        self.create()
        now = int(time.time() * 1000)
        for offset, age in enumerate((9000, 7000, 1000, 8000)):
            self.assertEqual(self.client.produce(batch(timestamp=now - age)), f"at {offset}")
            self.wait_offset(EARLIEST_LOCAL, offset + 1)
        self.alter(KEEP_LOCAL)
        self.client.produce(batch(timestamp=now - 2000))
        self.assertEqual(self.list_offset(MAX_TIMESTAMP), 2)
        self.client.produce(batch(timestamp=now))
        self.assertEqual([self.list_offset(now - age) for age in (9500, 8500, 2000, 500, -1)], [0, 1, 2, 5, -1])
        self.assertEqual(self.list_offset(MAX_TIMESTAMP), 5)

    def test_read_committed_skips_transactions_that_abort_in_a_later_segment(self):
        self.start()
        self.create({"segment.ms": "1"})
        self.client.hear("FindCoordinator", 3, {"Key": "writer", "KeyType": 1})
        for value, commit in ((b"aborted", False), (b"committed", True), (b"aborted", False)):
            producer = self.client.begin("writer")
            for sequence in range(3):
                self.client.produce(transactional(producer, sequence, records=record(value=value)), transactional_id="writer")
            self.client.end("writer", producer, commit=commit)
        self.wait_offset(EARLIEST_LOCAL, 12)
        self.assertGreater(len(self.remote_starts()), 3)
        self.assertEqual(self.read("-X", "isolation.level=read_committed"), ["committed"] * 3)
        self.assertEqual(len(self.read("-X", "isolation.level=read_uncommitted")), 9)

    def test_a_share_group_reads_remote_records(self):
        self.start()
        self.create()
        self.write_remote(2)
        with ConfigClient(self.broker.port) as client:
            self.assertEqual(client.set(32, "workers", "share.auto.offset.reset", "earliest"), (0, None))
        read = java("org.apache.kafka.tools.consumer.ConsoleShareConsumer", "--bootstrap-server", self.broker.bootstrap,
                    "--topic", NAME, "--group", "workers", "--max-messages", "20").stdout
        self.assertEqual(read.splitlines(), self.written)

    def test_a_missing_or_corrupt_object_fails_the_fetch_and_skips_nothing(self):
        self.start()
        self.create()
        self.write_remote(2)
        first = self.objects(".log")[0]
        content = first.read_bytes()
        for at in (70, 5, 7):  # The last two are in the base offset, which the CRC does not cover.
            first.write_bytes(content[:at] + bytes([content[at] ^ 1]) + content[at + 1:])
            self.assertEqual(self.fetch(0)[0], "KAFKA_STORAGE_ERROR")
        first.unlink()
        self.assertEqual(self.fetch(0)[0], "KAFKA_STORAGE_ERROR")
        self.wait_log(first.name)
        self.assertEqual(self.list_offset(EARLIEST), 0)
        first.write_bytes(content)
        self.check_read()

    def test_a_broker_with_another_store_uploads_nothing(self):
        self.start()
        self.create()
        self.write_remote(1)
        self.broker.stop()
        self.broker.properties["penstock.object.store.prefix"] = "mistyped"
        self.broker.write_config()
        self.broker.start()
        self.write(10)
        self.wait_log("mistyped/ lacks this cluster's remote segments")
        self.assertEqual((list(self.bucket.glob("mistyped/[!.]*/*")), self.list_offset(EARLIEST_LOCAL)), ([], 10))

    def abort_across_segments(self):
        """Stops the broker after it has aborted a transaction three segments after its record."""
        self.start()
        self.create({"remote.storage.enable": "false", "local.retention.ms": "-2", "segment.ms": "1"})
        self.client.prepare([NAME])
        producer = self.client.begin("writer")
        start_ms = int(time.time() * 1000) - 10_000
        self.assertEqual(self.client.produce(transactional(producer, timestamp=start_ms), transactional_id="writer"), "at 0")
        for i in (1, 2):
            self.client.produce(batch(record(value=b"kept"), timestamp=start_ms + 1000 * i))
        self.client.end("writer", producer, commit=False)
        self.broker.stop()
        return self.broker.data / f"{NAME}-0"

    def check_abort_is_tiered(self):
        self.alter(TIERED)
        self.wait_offset(EARLIEST_LOCAL, 4)
        self.assertEqual(self.read("-X", "isolation.level=read_committed"), ["kept", "kept"])

    def test_lost_producer_snapshots_expose_no_aborted_record(self):
        folder = self.abort_across_segments()
        for offset in (1, 2):
            (folder / f"{offset:020}.snapshot").unlink()
        # The quota lets local retention run between the uploads.
        self.broker.properties["remote.log.manager.copy.max.bytes.per.second"] = "60"
        self.broker.write_config()
        self.broker.start()
        self.check_abort_is_tiered()

    def test_a_corrupt_transaction_index_is_repaired_before_its_upload(self):
        (index,) = (path for path in self.abort_across_segments().glob("*.txnindex") if path.stat().st_size)
        content = index.read_bytes()
        index.write_bytes(content[:8] + bytes([content[8] ^ 64]) + content[9:])
        self.broker.start()
        self.check_abort_is_tiered()

    def test_parked_fetches_are_all_served_beyond_the_read_slots_and_the_quota(self):
        self.start(overrides={"remote.log.manager.fetch.max.bytes.per.second": "3000000"})
        self.create()
        self.write_remote(1, count=320)
        for consumers in (64, 320):
            with ThreadPoolExecutor(consumers) as threads:
                served = threads.map(lambda offset: bool(self.fetch(offset, wait_ms=600_000)[1]["Records"]), range(consumers))
                self.assertEqual(sum(served), consumers)

    def test_the_fetch_quota_can_change_at_run_time(self):
        self.start()
        self.create()
        self.write_remote(1, size=1000)
        with ConfigClient(self.broker.port) as client:
            self.assertEqual(client.set(BROKER, "", "remote.log.manager.fetch.max.bytes.per.second", "1"), (0, None))
            self.wait(lambda: not self.fetch(0, wait_ms=300)[1]["Records"], "the quota holds a fetch back")
            self.assertEqual(client.set(BROKER, "", "remote.log.manager.fetch.max.bytes.per.second", "9999999"), (0, None))
        self.check_read()


class DeletionTest(TieredTest):
    def delete_records(self, offset):
        request = {"TimeoutMs": 30000, "Topics": [{"Name": NAME, "Partitions": [{"PartitionIndex": 0, "Offset": offset}]}]}
        self.assertEqual(self.client.hear("DeleteRecords", 2, request, "Topics", 0, "Partitions", 0)[0], "NONE")

    def test_delete_records_and_retention_delete_the_objects_below_the_log_start(self):
        self.start()
        self.create()
        self.write_remote(4, count=1, size=5000)
        self.delete_records(1)
        self.wait(lambda: self.remote_starts() == [1, 2, 3], "the first segment is deleted")
        self.check_read(start=1)
        self.alter({"retention.bytes": "9000"})
        self.wait(lambda: self.remote_starts() == [2, 3], "retention.bytes keeps two segments")
        self.check_read(start=2)
        self.assertEqual(self.fetch(1)[0], "OFFSET_OUT_OF_RANGE")
        self.alter({"retention.ms": "1"})
        self.wait(lambda: not self.objects(), "retention.ms deletes the rest")
        self.assertEqual(self.list_offset(EARLIEST), 4)

    def test_a_log_start_that_was_not_checkpointed_is_raised_over_deleted_segments(self):
        self.start()
        self.create()
        self.write_remote(3, count=1)
        self.delete_records(2)
        self.wait(lambda: self.remote_starts() == [2], "two segments are deleted")
        self.broker.stop()
        (self.broker.data / "log-start-offset-checkpoint").write_text("0\n0\n")
        self.broker.start()
        self.wait_offset(EARLIEST, 2)
        self.check_read(start=2)

    def test_losing_the_metadata_topic_deletes_no_object_and_keeps_the_log_start(self):
        self.start()
        self.create()
        self.write_remote(2)
        before = self.objects()
        self.delete_topic(METADATA_TOPIC)
        self.wait_log("does not describe the object")
        self.assertEqual(self.fetch(0)[0], "KAFKA_STORAGE_ERROR")
        self.write_remote(1)
        self.assertEqual(self.list_offset(EARLIEST), 0)
        self.assertEqual(self.objects()[:len(before)], before)

    def test_an_unreadable_metadata_record_stops_deletions_but_not_reads(self):
        self.start()
        self.create()
        self.write_remote(2, count=1)
        for partition in range(3):
            kcat(self.broker, "-P", "-t", METADATA_TOPIC, "-p", str(partition), input_text="garbage\n")
        self.wait_log("Failed to apply tiered retention")
        self.delete_records(1)
        failures = self.metric("penstock_remote_task_failures_total")
        self.wait(lambda: self.metric("penstock_remote_task_failures_total") > failures + 10, "more checks have run")
        self.assertEqual(self.remote_starts(), [0, 1])
        self.check_read(start=1)

    def test_deleting_the_topic_deletes_its_objects_but_not_those_of_its_successor(self):
        self.start()
        self.create()
        self.write_remote(2)
        old = set(self.objects())
        self.delete_topic(NAME)
        self.written = []
        self.create()
        self.write_remote(1)
        self.wait(lambda: not old & set(self.objects()), "the objects of the deleted topic are gone")
        self.check_read()

    def test_a_copy_of_the_cluster_changes_no_object_until_it_takes_over(self):
        self.start()
        self.create()
        self.write_remote(2)
        self.broker.stop()
        before = self.objects()
        original = shutil.copytree(self.broker.data, self.directory / "original")
        identity = self.broker.data / "meta.properties"
        identity.write_text(identity.read_text().replace(CLUSTER_ID, COPY_ID))
        self.broker.start()
        self.wait_log(f"Tiered storage cannot use {self.bucket}/: {self.bucket}/ belongs to cluster {CLUSTER_ID}")
        self.check_read()
        self.write(10)
        self.delete_records(10)
        self.wait_log(f"Failed to upload a segment of {NAME}-0: {self.bucket}/ belongs to")
        self.wait_log(f"Failed to delete remote segments of {NAME}-0: {self.bucket}/ belongs to")
        self.assertEqual(self.objects(), before)
        (self.bucket / "tiered-storage-owner" / CLUSTER_ID).unlink()
        self.wait(lambda: self.remote_starts() == [10, 20], "the copy uploads and deletes")
        self.check_read(start=10)
        # The former owner now deletes nothing, not even for a deleted topic.
        self.broker.stop()
        before = self.objects()
        shutil.rmtree(self.broker.data)
        original.rename(self.broker.data)
        self.broker.start()
        self.wait(lambda: self.metric("penstock_remote_metadata_partitions_loading") == 0, "the metadata is loaded")
        self.delete_topic(NAME)
        self.wait_log(f"of a deleted topic: {self.bucket}/ belongs to cluster {COPY_ID}")
        self.assertEqual(self.objects(), before)

    def test_a_clone_with_the_same_cluster_id_deletes_nothing_until_it_takes_over(self):
        self.start()
        self.create()
        self.write_remote(3)
        self.broker.stop()
        clone = DeletionTest()
        self.addCleanup(clone.doCleanups)
        clone.start(overrides={"penstock.object.store.directory": str(self.bucket)})
        clone.broker.stop()
        shutil.rmtree(clone.broker.data)
        shutil.copytree(self.broker.data, clone.broker.data)
        self.broker.start()
        self.delete_records(10)
        self.wait(lambda: self.remote_starts() == [10, 20], "the original deletes after its restart")
        self.wait(lambda: list(self.bucket.glob("tiered-storage-owner/*.broker-*.1")), "the original has a heartbeat")
        before = self.objects()
        clone.broker.start()
        clone.delete_records(30)
        refusal = f"Failed to delete remote segments of {NAME}-0: this cluster is a clone"
        clone.wait_log(refusal)
        self.assertEqual(self.objects(), before)
        self.check_read(start=10)
        self.delete_records(20)
        self.wait(lambda: self.remote_starts() == [20], "the original still deletes")
        self.broker.stop()
        clone.broker.stop()
        clone.broker.start()
        clone.wait(lambda: clone.metric("penstock_remote_task_failures_total") > 0, "the clone remembers what it is")
        self.assertEqual(self.remote_starts(), [20])
        run([BIN / "kafka-configs.sh", "--bootstrap-server", clone.broker.bootstrap, "--alter", "--entity-type", "brokers",
             "--entity-default", "--delete-config", "penstock.remote.clone.location"])
        clone.wait(lambda: self.remote_starts() == [], "the clone has taken over")

    def test_old_segments_stay_readable_after_the_metadata_topic_is_trimmed(self):
        self.start(overrides={"rlmm.config.remote.log.metadata.topic.num.partitions": "1"})
        self.create()
        self.write_remote(2)
        self.age_metadata()
        self.broker.stop()
        self.broker.start()
        self.check_read()
        self.assertNotIn("can no longer be read", self.broker.log_path.read_text())

    def test_disabling_needs_consent_and_keeps_the_local_log(self):
        self.start()
        self.create()
        self.write_remote(2)
        self.assertEqual(self.alter({"remote.log.copy.disable": "true", **KEEP_LOCAL}), (0, None))
        self.write(10)
        self.check_read()
        code, message = self.alter({"remote.storage.enable": "false"})
        self.assertEqual(code, INVALID_CONFIG)
        self.assertIn("remote.log.delete.on.disable=true", message)
        self.assertEqual(self.alter({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}), (0, None))
        self.wait(lambda: not self.objects(), "the objects are deleted")
        self.check_read(start=20)
        self.assertEqual(self.alter({**TIERED, "remote.log.copy.disable": "false"}), (0, None))
        self.write_remote(1)
        self.check_read(start=20)

    def test_a_broker_that_starts_without_tiered_storage_keeps_the_remote_offsets(self):
        self.start()
        self.create()
        self.write_remote(2)
        for is_enabled in ("false", "true"):
            self.broker.stop()
            self.broker.properties["remote.log.storage.system.enable"] = is_enabled
            self.broker.write_config()
            self.broker.start()
            self.wait_offset(EARLIEST, 0)
        self.wait_log("needs remote.log.storage.system.enable=true")
        self.check_read()

    def test_a_corrupt_segment_is_neither_uploaded_nor_deleted(self):
        self.start()
        self.create({"remote.log.copy.disable": "true", **KEEP_LOCAL})
        self.write(10)
        segment = self.broker.data / f"{NAME}-0" / f"{0:020}.log"
        with open(segment, "r+b") as file:
            file.seek(70)
            file.write(b"?")
        self.alter({**TIERED, "remote.log.copy.disable": "false"})
        self.wait_log("has a wrong CRC")
        self.assertEqual((self.objects(), self.list_offset(EARLIEST_LOCAL)), ([], 0))
        self.assertGreater(self.metric("penstock_remote_upload_lag_bytes"), 0)


class ConfigTest(TieredTest):
    def test_conflicting_topic_configs_are_rejected(self):
        self.start()
        self.create()
        cases = [({"cleanup.policy": "compact,delete"}, "only supports topics with cleanup.policy=delete"),
                 ({"retention.ms": "10", "local.retention.ms": "11"}, "must not be more than retention.ms"),
                 ({"retention.bytes": "10", "local.retention.bytes": "-1"}, "must not be -1 as retention.bytes"),
                 ({"remote.copy.lag.ms": "2"}, "must not exceed local.retention.ms"),
                 ({"remote.log.copy.disable": "true"}, "must be set to the identical value")]
        for configs, expected in cases:
            code, message = self.alter(configs)
            self.assertEqual(code, INVALID_CONFIG, configs)
            self.assertIn(expected, message)
        request = {"TimeoutMs": 30000, "Topics": [{"Name": METADATA_TOPIC, "Count": 9, "Assignments": None}]}
        self.assertEqual(self.client.hear("CreatePartitions", 3, request, "Results", 0)[0], "INVALID_PARTITIONS")

    def test_the_commands_of_the_manual(self):
        self.start()

        def tool(name, *arguments):
            return run([BIN / f"{name}.sh", "--bootstrap-server", self.broker.bootstrap, "--topic", NAME, *arguments]).stdout

        tool("kafka-topics", "--create", "--config", "remote.storage.enable=true", "--config", "retention.ms=2592000000",
             "--config", "local.retention.ms=3600000")
        self.alter({"local.retention.ms": "1"})
        self.write_remote(1)
        self.assertEqual(tool("kafka-get-offsets", "--time", "latest-tiered"), f"{NAME}:0:9\n")
        self.assertEqual(tool("kafka-get-offsets", "--time", "earliest-local"), f"{NAME}:0:10\n")

    def test_a_broker_without_an_object_store_does_not_start(self):
        self.start()
        self.broker.stop()
        del self.broker.properties["penstock.object.store.directory"]
        self.broker.write_config()
        done = subprocess.run([BIN / "penstock-broker", "--config", self.broker.config], capture_output=True, text=True,
                              timeout=30)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("needs penstock.object.store.bucket", done.stderr)


if __name__ == "__main__":
    unittest.main()
