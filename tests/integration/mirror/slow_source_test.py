#!/usr/bin/env python3
"""A source that responds without its records, as a broker with a stalled disk does, and copies that lack records."""
import struct
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire
from cluster import Cluster
from liar import Liar
from mirror_sites import SMALL, WAIT_SECONDS, MirrorTest, admin, replicated, results
from penstock import metrics, wait_until

OFFSET_NOT_AVAILABLE = 78


def batches_from(records, offset):
    while records and struct.unpack_from(">q", records)[0] < offset:
        records = records[12 + struct.unpack_from(">i", records, 8)[0]:]
    return records


class SlowSourceTest(MirrorTest):
    def setUp(self):
        super().setUp()
        cluster = Cluster(self.directory / "source", {1: "broker,controller"}, {**SMALL, **replicated(1)})
        self.source = self.start(cluster)
        self.change_records = lambda records: records
        self.fetches, self.offsets_error = 0, 0
        self.proxy = self.enterContext(Liar(cluster.nodes[1], {"Fetch": self.on_fetch, "ListOffsets": self.on_list_offsets}))
        self.start_standby(overrides={"penstock.mirror.stall.timeout.ms": "500"})
        self.source.create("profiles", 1, {"cleanup.policy": "compact"})
        self.assertEqual(self.source.try_write("profiles", ["first"] * 50, keys=50), [])

    def on_fetch(self, response):
        for topic in response["Responses"]:
            for partition in topic["Partitions"]:
                partition["Records"] = self.change_records(partition["Records"])
        self.fetches += 1

    def on_list_offsets(self, response):
        for topic in response["Topics"]:
            for partition in topic["Partitions"]:
                partition["ErrorCode"] = partition["ErrorCode"] or self.offsets_error

    def create(self):
        self.mirror("create", "old", "--source", self.proxy.bootstrap, status=None)

    def verify(self, result, status=0):
        """Compares the copy with what the source really has."""
        self.assertRegex(self.mirror("verify", "old", "--source", self.source.bootstrap, status=status), f"profiles +{result} ")

    def test_a_mirror_and_its_cutover_wait_for_a_slow_source(self):
        self.change_records = lambda _: b""
        self.create()
        wait_until(lambda: self.fetches >= 10, WAIT_SECONDS, "the mirror has had ten empty responses")
        self.assertEqual(self.standby.bounds("profiles"), (0, 0))
        self.wait_reason("profiles", "CopyStalled")
        self.assertRegex(self.mirror("status", "old"), "profiles +Copying +0% +50 ")
        wait_until(lambda: metrics(self.standby_cluster.nodes[1])['penstock_mirror_problems{mirror="old"}'] == 1, WAIT_SECONDS,
                   "the metric counts the stall")
        self.verify("Behind", status=1)
        self.mirror("promote", "old", "--all", "--wait", "0")
        self.wait_status(lambda status: "stalled topic" in status["topics"]["profiles"].get("waitingFor", ""), "the cutover waits")

        self.change_records = lambda records: records
        self.mirror("promote", "old", "--all")
        self.assertEqual(self.standby.read("profiles"), self.source.read("profiles"))
        self.verify("Equal +50")
        self.change_records = lambda _: b""
        self.assertIn("Unreadable", self.mirror("verify", "old", status=1))

    def test_one_more_record_ends_the_wait_at_a_compacted_tail(self):
        self.change_records = lambda records: batches_from(records, 50)
        self.create()
        self.wait_reason("profiles", "CopyStalled")
        self.source.write("profiles", 1)
        self.mirror("promote", "old", "--all")
        self.assertEqual(self.standby.bounds("profiles"), (0, 51))

    def test_an_unknown_lag_is_not_shown_as_zero(self):
        self.create()
        self.wait_copied(self.source, "profiles")
        self.offsets_error = OFFSET_NOT_AVAILABLE
        self.wait_status(lambda status: status["lagUnknown"], "the lag is unknown")
        self.wait_reason("profiles", "CopyStalled")
        self.assertNotIn("100%", self.mirror("status", "old"))
        self.offsets_error = 0
        self.wait_status(lambda status: not status["lagUnknown"] and status["phase"] == "Mirroring", "the lag is known")

    def test_verify_finds_skipped_keys_and_a_new_copy_repairs_them(self):
        """The copy gets an empty batch instead of the first records, like one that release 0.3.0 has padded."""
        padding = kafka_wire.batch(b"", count=0, last_delta=49)
        self.change_records = lambda records: records and padding + batches_from(records, 50)
        self.create()
        producer = self.source.producer(**{"transactional.id": "writer"})
        producer.init_transactions(WAIT_SECONDS)
        producer.begin_transaction()
        for key in range(50):
            producer.produce("profiles", "aborted", str(key))
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)
        self.wait_copied(self.source, "profiles")
        self.verify("Different +50 +50", status=1)
        producer.abort_transaction(WAIT_SECONDS)
        wait_until(lambda: self.standby.bounds("profiles") == (0, 101), WAIT_SECONDS, "the marker is copied")
        self.verify("Different +51 +50", status=1)

        self.change_records = lambda records: records
        self.mirror("update", "old", "--exclude-topics", "profiles", status=None)
        self.wait_reason("profiles", "Excluded")
        results(self.standby.admin.delete_topics(["profiles"]))
        self.wait_status(lambda status: not status["topics"], "the copy is deleted")
        self.mirror("update", "old", "--exclude-topics", "", status=None)
        self.wait_copied(self.source, "profiles")
        self.verify("Equal +101")

        self.mirror("pause", "old")
        results(self.source.admin.create_partitions([admin.NewPartitions("profiles", 2)]))
        self.source.write("profiles", 1, partition=1)
        self.verify("Behind")
        self.mirror("update", "old", "--exclude-topics", "profiles", status=None)
        self.wait_reason("profiles", "Excluded")
        self.verify("Behind", status=1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
