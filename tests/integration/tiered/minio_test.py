#!/usr/bin/env python3
"""Tiered storage with MinIO: new replicas, leader changes, and a bucket that is down or denies access."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from copier import Copier, committed
from kafka_wire import record  # noqa: E402
from minio import Minio  # noqa: E402
from odd_client import OddClient, numbered  # noqa: E402
from penstock import kcat
from safety import check_acked, wait_isr  # noqa: E402
from tiered_cluster import EARLIEST, EARLIEST_LOCAL, LATEST, METADATA_TOPIC, NAME, PENDING_UPLOAD, TieredTest  # noqa: E402
from verifiable import Writer  # noqa: E402

# Failed uploads are deleted after twice the timeout.
QUICK_FAILURES = {"penstock.object.store.timeout.ms": "1500", "penstock.object.store.attempts": "1"}
UNCOMPACTED = 0x7fff_ffff_7065_6e73


class MinioTest(TieredTest):
    def setUp(self):
        self.minio = Minio()
        self.addCleanup(self.minio.close)
        self.minio.start()

    def test_a_replaced_broker_copies_only_the_tail_and_serves_everything(self):
        self.start(brokers=3, minio=self.minio)
        self.create(replicas=(2, 3))
        first, second = self.cluster.nodes[2], self.cluster.nodes[3]
        self.write_remote(1)
        _, producer = self.client.init()
        idempotent = numbered(producer, 0, records=record(value=b"once"))
        clients = [OddClient(first), OddClient(second)]
        clients[0].topic = clients[1].topic = NAME
        self.assertEqual(clients[0].produce(idempotent), "at 10")
        self.written.append("once")
        self.write_remote(2)
        self.alter({"local.retention.ms": "-2"})
        second.stop()
        self.write(5)
        self.cluster.wipe(second)
        second.start()
        wait_isr(self.broker, NAME, {2, 3})
        self.assertEqual([path.name for path in (second.data / f"{NAME}-0").glob("*.log")], [f"{31:020}.log"])
        second.kill()
        second.start()
        wait_isr(self.broker, NAME, {2, 3})
        first.stop()
        self.wait(lambda: self.leader() is second, "the new replica leads")
        self.wait_offset(EARLIEST, 0)
        self.check_read()
        # Only the remote producer snapshot knows this producer.
        self.assertEqual(clients[1].produce(idempotent), "at 10")
        self.assertEqual(clients[1].produce(numbered(producer, 5)), "OUT_OF_ORDER_SEQUENCE_NUMBER")
        self.stop()

    def test_a_replaced_broker_can_skip_the_uploaded_part_of_the_local_log(self):
        self.start(brokers=3, minio=self.minio, overrides={"follower.fetch.last.tiered.offset.enable": "true"})
        self.create({"local.retention.ms": "-2", "segment.bytes": "1048576"}, replicas=(2, 3))
        first, second = self.cluster.nodes[2], self.cluster.nodes[3]
        self.write(40, size=100_000)
        active = max(int(path.stem) for path in (first.data / f"{NAME}-0").glob("*.log"))
        self.wait_offset(PENDING_UPLOAD, active)
        self.assertEqual(self.list_offset(EARLIEST_LOCAL), 0)
        second.stop()
        self.cluster.wipe(second)
        second.start()
        wait_isr(self.broker, NAME, {2, 3})
        self.assertEqual([int(path.stem) for path in (second.data / f"{NAME}-0").glob("*.log")], [active])
        first.stop()
        self.wait(lambda: self.leader() is second, "the new replica leads")
        self.wait_offset(EARLIEST, 0)
        self.wait_offset(UNCOMPACTED, 0)
        self.check_read()
        self.stop()

    def test_the_records_of_a_deposed_leader_are_not_served_after_an_unclean_election(self):
        self.start(brokers=3, minio=self.minio, overrides={"rlmm.config.remote.log.metadata.topic.min.isr": "1"})
        self.create({"unclean.leader.election.enable": "true"}, replicas=(2, 3))
        first, second = self.cluster.nodes[2], self.cluster.nodes[3]
        self.write_remote(1)
        second.stop()
        self.write_remote(2, size=30)
        first.stop()
        second.start()
        self.wait(lambda: self.leader() is second, "the stale replica leads")
        del self.written[10:]
        self.write_remote(1, count=25)
        self.check_read()
        first.start()
        wait_isr(self.broker, NAME, {2, 3})
        second.stop()
        self.wait(lambda: self.leader() is first, "the first replica leads again")
        self.check_read()

    def test_nothing_is_deleted_while_the_bucket_is_down_and_no_object_leaks(self):
        self.start(minio=self.minio, overrides=QUICK_FAILURES)
        self.create()
        self.write_remote(1)
        self.minio.kill()
        self.write(10)
        self.wait_log("Failed to upload a segment")
        self.assertEqual(self.list_offset(EARLIEST_LOCAL), 10)
        self.assertEqual(self.read(start="10"), self.written[10:])
        self.assertEqual(self.fetch(0)[0], "REPLICA_NOT_AVAILABLE")
        self.assertGreater(self.metric('penstock_remote_store_errors_total{fault="unavailable"}'), 0)
        self.minio.start()
        self.wait_offset(EARLIEST_LOCAL, 20)
        self.check_read()
        self.delete_topic(NAME)
        self.wait(lambda: not self.objects(), "all objects are deleted")
        self.stop()

    def test_a_wrong_key_is_reported_at_startup(self):
        self.start(minio=self.minio, overrides={"penstock.object.store.secret.access.key": "canary-wrong"})
        self.wait_log("Tiered storage cannot use s3://kafka/ (wrong_credentials)")
        self.assertNotIn("canary", self.broker.log_path.read_text())
        self.stop()

    def start_for_kills(self):
        self.start(brokers=3, minio=self.minio, overrides=QUICK_FAILURES)
        self.create({"local.retention.ms": "200", "segment.ms": "200"}, replicas=(2, 3))
        wait_isr(self.broker, METADATA_TOPIC, {1, 2, 3})

    def wait_for_tiering(self):
        end = self.wait(lambda: self.list_offset(LATEST), "the partition has a leader and records")
        self.wait(lambda: (self.list_offset(EARLIEST_LOCAL) or 0) > end, "new records are only in remote storage")

    def kill_leaders_and_minio(self):
        for kills_minio in (False, True, False):
            self.wait_for_tiering()
            leader = self.leader()
            leader.kill()
            if kills_minio:
                self.minio.kill()
                self.minio.start()
            self.wait_for_tiering()
            leader.start()
            wait_isr(self.broker, NAME, {2, 3})

    def test_every_acknowledged_record_survives_kills_of_brokers_and_minio(self):
        self.start_for_kills()
        writer = Writer(self.broker, NAME, self.directory, 500)
        self.addCleanup(writer.kill)
        self.kill_leaders_and_minio()
        writer.stop()
        self.assertEqual(self.list_offset(EARLIEST), 0)
        check_acked(self, self.broker, NAME, writer)
        self.stop()

    def test_every_committed_transaction_survives_kills_of_brokers_and_minio(self):
        self.start_for_kills()
        self.create({"remote.storage.enable": "false"}, name="numbers")
        numbers = [str(number) for number in range(1_000_000)]
        kcat(self.broker, "-P", "-t", "numbers", input_text="\n".join(numbers) + "\n")
        # The copier aborts some of its transactions, and reports what remains after each commit.
        copier = Copier(self.cluster, "numbers", 0, NAME, "copier", size=10)
        self.addCleanup(copier.kill)
        self.kill_leaders_and_minio()
        copier.stop()
        acknowledged = len(numbers) - copier.remaining
        self.wait(lambda: len(committed(self.broker, NAME, 0)) >= acknowledged, "the last commit is visible")
        self.assertEqual(self.list_offset(EARLIEST), 0)
        self.assertGreater(self.list_offset(EARLIEST_LOCAL), 0)
        copied = committed(self.broker, NAME, 0)
        self.assertTrue(copied == numbers[:len(copied)], "a committed record is missing or repeated")
        self.assertGreater(len(self.read("-X", "isolation.level=read_uncommitted")), len(copied))
        self.stop()


if __name__ == "__main__":
    unittest.main()
