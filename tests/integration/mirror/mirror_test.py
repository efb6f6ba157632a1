#!/usr/bin/env python3
"""`penstock mirror` between two Penstock clusters: what follows the source, what stops a topic, and both promotions."""
import struct
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster
from mirror_sites import QUICK_MIRROR, SMALL, WAIT_SECONDS, MirrorTest, admin, ck, replicated, results
from other_cluster import OtherCluster
from penstock import free_port, metrics, wait_until


class ThirdCluster(OtherCluster):
    cluster_id = "q1Sh-9_ISia_zwGINzRvyQ"


def producer_ids(segment):
    found, position = set(), 0
    while position < len(segment):
        found.add(struct.unpack_from(">q", segment, position + 43)[0])
        position += 12 + struct.unpack_from(">i", segment, position + 8)[0]
    return found


class PenstockSourceTest(MirrorTest):
    def setUp(self):
        super().setUp()
        self.source_cluster = Cluster(self.directory / "source", {1: "broker,controller"}, {**SMALL, **replicated(1)})
        self.source = self.start(self.source_cluster)
        self.start_standby(overrides={"log.retention.ms": "1", "log.retention.check.interval.ms": "100"})
        self.source.create("orders", 2, {"retention.ms": "-1"})
        self.source.write("orders", 100)

    def create(self, *options, status=0):
        return self.mirror("create", "old", "--source", self.source.bootstrap, *options, status=status)

    def wait_waiting(self, text):
        self.wait_status(lambda status: text in status["topics"]["orders"].get("waitingFor", ""), f"the cutover waits for {text}")

    def test_a_cutover_waits_for_the_groups_of_the_source_but_not_for_an_excluded_topic(self):
        self.source.create("scratch")
        self.source.commit("billing", "orders", 40)
        consumer = ck.Consumer({**self.source.settings, "group.id": "billing", "enable.auto.commit": False})
        consumer.subscribe(["orders"])
        self.assertEqual(consumer.poll(WAIT_SECONDS).offset(), 40)
        self.assertIn("no group biling", self.create("--groups", "biling", status=1))
        self.mirror("update", "old", "--exclude-topics", "scratch", status=1)
        self.assertIn("is excluded", self.mirror("promote", "old", "--topic", "scratch", status=1))
        self.mirror("promote", "old", "--all", "--wait", "0")
        self.wait_waiting("no group biling")
        self.mirror("update", "old", "--groups", "billing")
        self.wait_waiting("members of the source's group billing")
        consumer.close()
        self.assertIn("not mirrored: scratch", self.mirror("promote", "old", "--all"))

    def test_a_planned_cutover_leaves_nothing_behind(self):
        results(self.source.admin.delete_records([ck.TopicPartition("orders", 0, 33)]))
        self.source.transaction("orders", "kept", "commit")
        self.source.transaction("orders", "dropped", "abort")
        self.source.commit("billing", "orders", 90)
        self.create()
        self.wait_copied(self.source, "orders")
        self.assertIn("POLICY_VIOLATION", str(self.standby.try_write("orders", ["intruder"])[0]))
        with self.assertRaisesRegex(ck.KafkaException, "POLICY_VIOLATION"):
            results(self.standby.admin.delete_topics(["orders"]))
        with self.assertRaisesRegex(ck.KafkaException, "POLICY_VIOLATION"):
            results(self.standby.admin.delete_records([ck.TopicPartition("orders", 0, 80)]))
        with self.assertRaisesRegex(ck.KafkaException, "mirror promote old"):
            self.standby.set_config("orders", "penstock.read.only", "")
        with self.assertRaisesRegex(ck.KafkaException, "copies retention.ms"):
            self.standby.set_config("orders", "retention.ms", "1")

        self.source.create("later")
        results(self.source.admin.create_partitions([admin.NewPartitions("orders", 3)]))
        self.source.write("orders", 5, partition=2)
        self.source.set_config("orders", "max.message.bytes", "2000000")
        self.source.set_config("orders", "delete.retention.ms", "999999999")
        self.source.commit("billing", "orders", 50)
        open_transaction = self.source.transaction("orders", "late", None)
        self.assertIn("stays in effect", self.mirror("promote", "old", "--all", "--wait", "0"))
        self.wait_waiting("open transaction")
        open_transaction.commit_transaction(WAIT_SECONDS)
        self.assertIn("accept records", self.mirror("promote", "old", "--all"))

        for isolation in ("read_committed", "read_uncommitted"):
            self.assertEqual(self.standby.read("orders", isolation), self.source.read("orders", isolation))
        self.assertEqual(self.standby.committed("billing", "orders"), 50)
        self.assertEqual(self.standby.config("orders", "max.message.bytes"), "2000000")
        self.assertEqual(self.standby.config("orders", "delete.retention.ms"), "999999999")
        # These producers have the IDs that the source's had.
        self.standby.write("orders", 100, text="new")
        self.standby.transaction("orders", "kept", "commit")
        self.standby.write("later", 1)
        self.assertEqual(len(self.standby.read("orders")), len(self.source.read("orders")) + 103)
        self.assertRegex(self.mirror("verify", "old"), r"orders +Equal +84 ")
        self.source.write("orders", 2)
        self.wait_reason("orders", "SourceWritten")
        self.mirror("delete", "old")
        self.assertIn("no mirrors", self.mirror("list"))

    def test_the_first_copy_of_an_idle_compacted_topic_may_outlast_its_delete_retention(self):
        self.source.create("profiles", 1, {"cleanup.policy": "compact", "delete.retention.ms": "1", "segment.bytes": "1048576",
                                           "min.cleanable.dirty.ratio": "0"})
        producer = self.source.producer(**{"batch.size": 50_000})
        for index in range(8000):
            producer.produce("profiles", "x" * 1000, str(index // 2 if index < 6000 else index))
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)
        wait_until(lambda: len(self.source.read("profiles")) == 5000, WAIT_SECONDS, "the source is compacted")
        self.create("--bytes-per-second", "10000")
        self.wait_status(lambda status: 0 < status["topics"].get("profiles", {}).get("lagRecords", 0) < 8000, "the copy has started")
        # Each of these changes replaces the mirror's fetcher.
        self.mirror("pause", "old")
        self.mirror("update", "old", "--bytes-per-second", "1Gi")
        self.mirror("resume", "old")
        self.assertIn("accept records", self.mirror("promote", "old", "--all", "--wait", WAIT_SECONDS))
        self.assertEqual(self.standby.read("profiles"), self.source.read("profiles"))

    def test_a_raised_delete_retention_does_not_hide_expired_tombstones(self):
        self.source.create("profiles", 1, {"cleanup.policy": "compact", "delete.retention.ms": "1", "segment.ms": "1",
                                           "min.cleanable.dirty.ratio": "0"})
        producer = self.source.producer()

        def write(key, value):
            producer.produce("profiles", value, key)
            self.assertEqual(producer.flush(WAIT_SECONDS), 0)

        def has_expired():
            write("other", "value")
            return not any("deleted" in record for record in self.source.read("profiles"))

        # The first record uses up the throttle for the rest of the test.
        write("deleted", "x" * 900_000)
        self.create("--topics", "profiles", "--bytes-per-second", "1024")
        self.wait_copied(self.source, "profiles")
        write("deleted", None)
        wait_until(has_expired, WAIT_SECONDS, "the tombstone has expired")
        for name in ("delete.retention.ms", "retention.ms"):
            self.source.set_config("profiles", name, "999999999")
        wait_until(lambda: self.standby.config("profiles", "retention.ms") == "999999999", WAIT_SECONDS, "the configs are synchronized")
        # The command fails if the topic has already stopped when it reads the status.
        self.mirror("update", "old", "--bytes-per-second", "100000000", status=None)
        self.wait_reason("profiles", "SourceDataLost")

    def test_a_deleted_mirror_does_not_recreate_a_topic(self):
        def is_coordinated():
            return 'penstock_mirror_lag_records{mirror="old"}' in metrics(self.standby_cluster.nodes[1])

        # Only some rounds delete the topic before the coordinator's last pass.
        for _ in range(6):
            self.create()
            self.wait_copied(self.source, "orders")
            wait_until(is_coordinated, WAIT_SECONDS, "the mirror has metrics")
            self.mirror("delete", "old", "--force")
            results(self.standby.admin.delete_topics(["orders"]))
            wait_until(lambda: not is_coordinated(), WAIT_SECONDS, "the coordinator has stopped")
            self.assertNotIn("orders", self.standby.admin.list_topics(timeout=WAIT_SECONDS).topics)

    def test_a_failover_needs_no_source_and_reports_what_is_missing(self):
        self.source.transaction("orders", "unfinished", None)
        self.create()
        self.wait_copied(self.source, "orders")
        self.assertIn("use M or Mi", self.mirror("update", "old", "--bytes-per-second", "50m", status=1))
        self.assertRegex(self.mirror("update", "old", "--bytes-per-second", "1"), r"Rate limit: +1 B")
        for _ in range(3):
            self.source.write("orders", 10)
        self.source.commit("billing", "orders", 133)
        self.wait_status(lambda status: status["lagRecords"] >= 20 and status["syncedGroups"] == 1, "the mirror is behind")
        wait_until(lambda: metrics(self.standby_cluster.nodes[1]).get('penstock_mirror_lag_records{mirror="old"}', 0) >= 10,
                   WAIT_SECONDS, "the metric has the lag")
        self.source_cluster.kill()
        self.standby_cluster.kill()
        self.standby_cluster.start()
        self.wait_status(lambda status: [problem["reason"] for problem in status["problems"]] == ["SourceUnreachable"],
                         "the source is missed")
        self.assertIn("still read-only", self.mirror("delete", "old", "--force") + self.mirror("status", "old"))
        self.assertIn("--yes", self.mirror("promote", "old", "--all", "--failover", status=1))
        self.mirror("promote", "old", "--all", "--failover", "--yes")
        status = self.status()
        report = status["topics"]["orders"]["promotion"]
        fork = report["forkOffsets"][0]
        self.assertEqual((status["phase"], report["missingRecords"]), ("Promoted", 133 - fork))
        self.assertLessEqual(self.standby.committed("billing", "orders"), fork)
        self.standby.write("orders", 1, text="new")
        self.assertEqual(len(self.standby.read("orders")), fork - 3 + 1)

    def test_a_selected_topic_without_a_copy_holds_back_the_offsets(self):
        self.source.create("invoices")
        self.standby.create("invoices")
        self.standby.write("invoices", 1)
        self.source.commit("job", "orders", 100)
        self.mirror("create", "old", "--source", self.source.bootstrap, "--topics", "orders,invoices", status=None)
        self.wait_copied(self.source, "orders")
        self.source.commit("late", "orders", 50)
        wait_until(lambda: self.standby.committed("late", "orders") >= 0, WAIT_SECONDS, "a later pass has run")
        self.assertEqual(self.standby.committed("job", "orders"), 0)

    def test_a_job_resumes_no_later_than_its_copied_output_after_a_failover(self):
        self.source.create("invoices")
        self.source.commit("job", "orders", 2)
        self.create()
        wait_until(lambda: self.standby.committed("job", "orders") == 2, WAIT_SECONDS, "the offset is copied")
        self.wait_copied(self.source, "orders")
        # The failover aborts this output, so the input must be read again.
        self.source.transaction("invoices", "job", None)
        self.source.commit("job", "orders", 100)
        self.source.commit("late", "orders", 50)
        wait_until(lambda: self.standby.committed("late", "orders") >= 0, WAIT_SECONDS, "a later pass has run")
        self.mirror("promote", "old", "--all", "--failover", "--yes")
        self.assertEqual([self.standby.committed(group, "orders") for group in ("job", "late")], [2, 0])

    def test_a_topic_stops_with_its_reason_and_the_others_continue(self):
        for topic in ("recreated", "deleted", "expired", "taken", "empty"):
            self.source.create(topic)
            self.source.write(topic, 10)
        self.standby.create("taken", configs={"retention.ms": "-1"})
        self.standby.write("taken", 1)
        self.standby.create("empty")
        self.assertIn("TopicExists", self.create(status=1))
        for topic in ("recreated", "deleted", "expired", "empty"):
            self.wait_copied(self.source, topic)
        self.mirror("pause", "old")
        results(self.source.admin.delete_topics(["recreated", "deleted"]))
        self.source.create("recreated")
        self.source.write("recreated", 20, text="other")
        self.source.write("expired", 10)
        results(self.source.admin.delete_records([ck.TopicPartition("expired", 0, 15)]))
        self.source.write("orders", 1)
        self.mirror("resume", "old")
        for topic, reason in (("recreated", "SourceTopicRecreated"), ("deleted", "SourceTopicDeleted"), ("expired", "SourceDataLost")):
            self.wait_reason(topic, reason)
            self.assertEqual(self.standby.bounds(topic), (0, 10))
        self.wait_copied(self.source, "orders")
        self.assertIn("offset 0 differ", self.mirror("verify", "old", "--topic", "recreated", status=1))

        results(self.standby.admin.delete_topics(["recreated"]))
        self.mirror("update", "old", "--accept-data-loss", "expired", "--exclude-topics", "taken,deleted", status=1)
        self.mirror("resume", "old")
        self.wait_status(lambda status: status["phase"] == "Mirroring" and "recreated" in status["topics"], "all problems are gone")
        for topic in ("recreated", "expired"):
            self.wait_copied(self.source, topic)
            self.assertEqual(self.standby.read(topic), self.source.read(topic))
        self.assertEqual(self.standby.bounds("taken"), (0, 1))

    def test_a_withdrawn_promotion_has_a_lag_until_the_topic_is_promoted_again(self):
        self.create()
        self.mirror("promote", "old", "--all")
        self.source.write("orders", 400)
        self.mirror("promote", "old", "--cancel")
        status = self.status()
        self.assertEqual((status["lagRecords"], status["topics"]["orders"]["problem"]["reason"]), (400, "PromotionWithdrawn"))
        self.standby.write("orders", 1)
        self.mirror("promote", "old", "--all")
        self.wait_reason("orders", "SourceWritten")

    def test_a_group_with_members_here_is_left_alone(self):
        self.source.commit("billing", "orders", 40)
        self.create()
        wait_until(lambda: self.standby.committed("billing", "orders") == 40, WAIT_SECONDS, "the offset is copied")
        self.mirror("delete", "old", "--force")  # The member comes and goes between two passes.
        consumer = ck.Consumer({**self.standby.settings, "group.id": "billing"})
        consumer.subscribe(["orders"])
        self.assertEqual(consumer.poll(WAIT_SECONDS).offset(), 40)
        consumer.close()
        self.create()
        self.wait_status(lambda status: status["releasedGroups"] == ["billing"], "the group is released")
        self.source.commit("billing", "orders", 60)
        self.mirror("promote", "old", "--all", "--wait", "0")
        self.wait_waiting("would repeat records")
        self.source.commit("billing", "orders", 7)
        self.wait_waiting("would skip records")
        self.mirror("promote", "old", "--all", "--accept-missing", "Group/billing")
        self.assertEqual(self.standby.committed("billing", "orders"), 41)

    def test_verify_reports_a_topic_that_a_paused_mirror_has_not_seen(self):
        self.create()
        self.mirror("pause", "old")
        self.source.create("late")
        self.source.write("late", 1)
        self.assertRegex(self.mirror("verify", "old", status=1), "late +NotMirrored")

    def test_a_topic_without_a_copy_is_reported_by_verify_and_after_a_failover(self):
        self.source.create("taken")
        self.standby.create("taken", 2)
        self.create(status=1)
        self.assertRegex(self.mirror("verify", "old", "--source-config", "/dev/null", status=1), "taken +NotMirrored")
        self.assertIn("not mirrored: taken", self.mirror("promote", "old", "--all", "--failover", "--yes"))
        contact = self.status()["lastContactMs"]
        status = self.wait_status(lambda status: status["lastContactMs"] > contact + 300, "later passes have run")
        self.assertEqual(status["topics"]["taken"]["problem"]["reason"], "TopicExists")

    def block_copy(self, topic):
        """Creates the topic in the source, and an empty one here that has no leader. Returns the broker that it waits for."""
        broker = self.standby_cluster.add(2, "broker", SMALL).start()
        results(self.standby.admin.create_topics([admin.NewTopic(topic, 1, replica_assignment=[[2]])]))
        broker.stop()
        self.source.create(topic)
        self.source.write(topic, 1)
        return broker

    def test_a_copy_that_keeps_failing_to_be_created_is_reported(self):
        self.create()
        broker = self.block_copy("late")
        self.wait_reason("late", "TopicSyncFailed")
        broker.start()
        self.wait_copied(self.source, "late")
        self.wait_status(lambda status: "problem" not in status["topics"]["late"], "the problem is gone")

    def test_a_withdrawn_failover_is_not_the_reason_for_a_missing_copy(self):
        self.create()
        self.mirror("promote", "old", "--all", "--failover", "--yes")
        self.block_copy("late")
        self.wait_reason("late", "FailoverWithoutCopy")
        self.mirror("promote", "old", "--cancel")
        self.assertEqual(self.status()["topics"]["late"]["problem"]["reason"], "TopicSyncFailed")

    def test_producer_ids_stay_apart_along_a_chain_of_mirrors(self):
        """Each cluster gives its first producers the same IDs. A collision would acknowledge records without storing them."""
        self.source.transaction("orders", "first", "abort")
        self.create()
        self.mirror("promote", "old", "--all")
        self.standby.write("orders", 100, text="second")
        self.standby.transaction("orders", "second", "commit")
        self.source = self.standby
        self.standby_cluster = ThirdCluster(self.directory / "third", {1: "broker,controller"}, {**SMALL, **QUICK_MIRROR, **replicated(1)})
        self.standby = self.start(self.standby_cluster)
        self.create()
        self.mirror("promote", "old", "--all")
        self.assertEqual(self.standby.read("orders"), self.source.read("orders"))
        self.standby.write("orders", 100, text="third")
        self.standby.transaction("orders", "third", "commit")
        self.assertEqual(len(self.standby.read("orders")), 306)
        segment = self.standby_cluster.nodes[1].data / "orders-0" / f"{0:020}.log"
        self.assertEqual(len(producer_ids(segment.read_bytes())), 6)

    def test_one_request_promotes_many_topics(self):
        names = [f"topic-{number}" for number in range(300)]
        results(self.source.admin.create_topics([admin.NewTopic(name, 1, 1) for name in names]))
        self.create()
        self.mirror("promote", "old", "--all")
        phases = {name: topic["phase"] for name, topic in self.status()["topics"].items()}
        self.assertEqual(phases, dict.fromkeys([*names, "orders"], "Promoted"))
        self.standby.write(names[-1], 1)

    def test_a_failing_task_is_a_problem_although_records_are_copied(self):
        self.assertIn("AclSyncFailed", self.create("--acls", status=1))  # Neither cluster has an authorizer.
        self.wait_copied(self.source, "orders")
        self.assertEqual([problem["reason"] for problem in self.status()["problems"]], ["AclSyncFailed"])
        self.assertEqual(metrics(self.standby_cluster.nodes[1])['penstock_mirror_problems{mirror="old"}'], 1)

    def test_no_topic_is_created_beside_a_broker_that_would_accept_records_for_it(self):
        self.create()
        self.wait_copied(self.source, "orders")
        kafka = self.standby_cluster.add(2, "broker", SMALL, of_kafka=True).start()
        self.source.create("later")
        self.wait_status(lambda status: "BrokerTooOld" in [problem["reason"] for problem in status["problems"]], "the broker is noticed")
        self.assertNotIn("later", self.standby.admin.list_topics(timeout=WAIT_SECONDS).topics)
        kafka.stop()
        self.wait_copied(self.source, "later")

    def test_a_mistake_is_reported_when_it_is_applied(self):
        refusal = self.mirror("create", "old", "--source", f"127.0.0.1:{free_port()}", status=1)
        self.assertRegex(refusal, "SourceUnreachable.*--source-config")
        self.assertIn("SameCluster", self.mirror("create", "old", "--source", self.standby.bootstrap, status=1))
        self.assertIn("NoTopics", self.create("--topics", "ordres*", status=1))
        self.assertIn("Regular expressions", self.create("--topics", "orders|audit", status=1))
        self.assertIn("TopicNotFound", self.create("--topics", "orders,audit", status=1))


if __name__ == "__main__":
    unittest.main(verbosity=2)
