#!/usr/bin/env python3
"""Chosen topics are restored into a running cluster, which never changes a topic that has held a record."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_cluster import RESTORE_CLIENT, WAIT_SECONDS, BackupTest, admin, ck, gaps, numbered, results  # noqa: E402
from kafka_wire import batch  # noqa: E402
from odd_client import ERRORS  # noqa: E402
from penstock import BIN, kcat, metrics, run, wait_until  # noqa: E402


def produce_error(site, topic, client="producer"):
    request = {"Acks": -1, "TimeoutMs": 60_000, "TopicData": [{"Name": topic, "PartitionData": [{"Index": 0, "Records": batch()}]}]}
    return ERRORS[site.wire.ask("Produce", 9, request, client=client)["Responses"][0]["PartitionResponses"][0]["ErrorCode"]]


class TopicRestoreTest(BackupTest):
    def write_at(self, site, topic, timestamps):
        """Writes one batch."""
        producer = ck.Producer({**site.settings, "linger.ms": 60_000, "compression.type": "zstd"})
        producer.list_topics(topic, WAIT_SECONDS)
        for timestamp in timestamps:
            producer.produce(topic, f"at {timestamp}" * 20, "key", 0, timestamp=timestamp)
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)

    def test_a_topic_comes_back_under_another_name_as_of_a_time(self):
        site = self.site("source")
        site.create("orders", 2, {"retention.ms": "-1"})
        self.write_at(site, "orders", [1000, 2000, 3000, 4000, 5000])
        site.delete_records("orders", 1)
        site.commit("billing", "orders", 5)
        site.job("Create", "nightly")
        request = {"topics": "orders:before", "untilMs": 3500, "groups": "billing"}
        job = site.job("RestoreTopics", "nightly", **request)
        self.assertEqual((job["partitionsDone"], job["topics"]), (2, "orders:before"))
        self.assertEqual(gaps(job), {"Group/billing"})  # It had yet to consume the deleted record.
        self.assertEqual(site.read("before"), site.read("orders")[:2])
        self.assertEqual(site.bounds("before"), (1, 3))
        self.assertEqual(site.configs("before"), {"retention.ms": "-1"})
        self.assertEqual(site.committed("billing"), {("orders", 0): 5, ("before", 0): 1})

        site.write("before", numbered(1))
        site.commit("billing", "before", 4)
        self.assertIn("already restored", site.job("RestoreTopics", "nightly", **request)["warnings"][0])
        self.assertEqual((site.bounds("before"), site.committed("billing")["before", 0]), ((1, 4), 4))
        self.assertEqual(site.try_job("RestoreTopics", "nightly", **request, suspendRetention=True).get("reason"), "TopicExists")
        self.assertIn("are empty", site.job("RestoreTopics", "nightly", topics="orders:early", untilMs=1500)["warnings"][0])

    def test_only_an_empty_topic_gets_the_partition_count_of_the_backup(self):
        site = self.site("source")
        site.create("orders", 2)
        site.write("orders", numbered(3))
        site.job("Create", "nightly")
        for name, partitions in (("narrow", 1), ("wide", 5), ("used", 5)):
            site.create(name, partitions, {"max.message.bytes": "2000000"})
        kcat(site.broker, "-P", "-t", "used", "-p", "4", input_text="kept")
        self.assertEqual(site.try_job("RestoreTopics", "nightly", topics="orders:used").get("reason"), "TopicExists")
        site.job("RestoreTopics", "nightly", topics="orders:narrow,orders:wide")
        topics = site.admin.list_topics(timeout=WAIT_SECONDS).topics
        self.assertEqual([len(topics[name].partitions) for name in ("narrow", "wide", "used")], [2, 2, 5])
        for name in ("narrow", "wide"):
            self.assertEqual((site.read(name), site.configs(name)), (site.read("orders"), {"max.message.bytes": "2000000"}))

    def test_a_mistake_changes_nothing(self):
        site = self.site("source")
        site.create("orders")
        site.create("old", configs={"retention.ms": "3600000"})
        site.create("wide", 3, {"penstock.deletion.protection": "true"})
        site.write("orders", numbered(3))
        self.write_at(site, "old", [1000])
        site.commit("billing", "orders", 1)
        site.job("Create", "nightly")
        site.delete_records("orders", 3)
        consumer = ck.Consumer({**site.settings, "group.id": "billing", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.subscribe(["wide"])
        wait_until(lambda: consumer.poll(0.1) or consumer.assignment(), WAIT_SECONDS, "the consumer has joined")
        for request, reason in (({"topics": "orders:copy,orders"}, "TopicExists"), ({"topics": "orders:wide"}, "TopicExists"),
                                ({"topics": "orders:copy,ordres"}, "TopicNotInBackup"), ({"topics": "orders:a b"}, "Rejected"),
                                ({"topics": "orders:copy", "groups": "biling"}, "TopicNotInBackup"),
                                ({"topics": "orders:copy", "groups": "billing"}, "GroupNotEmpty"),
                                ({"topics": "old:copy", "untilMs": 2000}, "Rejected")):
            self.assertEqual(site.try_job("RestoreTopics", "nightly", **request).get("reason"), reason, request)
        self.assertEqual(set(site.admin.list_topics(timeout=WAIT_SECONDS).topics) - {"__consumer_offsets"}, {"orders", "old", "wide"})
        self.assertEqual((site.configs("orders"), site.configs("wide")), ({}, {"penstock.deletion.protection": "true"}))

    def test_a_topic_is_read_only_until_its_interrupted_restore_has_completed(self):
        site = self.site("source")
        site.create("orders")
        site.write("orders", numbered(500, 10_000))
        expected = site.read("orders")
        site.job("Create", "nightly")
        results(site.admin.delete_topics(["orders"]))
        site.create("orders", configs={"max.message.bytes": "2000000"})
        site.create("other")
        site.throttle(RESTORE_CLIENT, "producer_byte_rate", 10_000)
        site.start_job("RestoreTopics", "nightly", topics="orders")
        wait_until(lambda: site.bounds("orders")[1] > 0, WAIT_SECONDS, "the restore has appended records")
        site.broker.kill()
        site.start()
        self.assertEqual([produce_error(site, "orders"), produce_error(site, "orders", RESTORE_CLIENT)], ["POLICY_VIOLATION"] * 2)
        self.assertEqual(produce_error(site, "other"), "NONE")
        unhealthy = [BIN / "penstock", "topics", "list", "--unhealthy", "--bootstrap-server", site.cluster.bootstrap]
        self.assertRegex(run(unhealthy).stdout, r"HEALTH\norders .*, restore incomplete\n$")
        with self.assertRaisesRegex(ck.KafkaException, "POLICY_VIOLATION"):
            results(site.admin.create_partitions([admin.NewPartitions("orders", 2)]))
        site.throttle(RESTORE_CLIENT, "producer_byte_rate", None)
        site.job("RestoreTopics", "nightly", topics="orders")
        self.check_same(site.read("orders"), expected)
        self.assertEqual(site.configs("orders"), {"max.message.bytes": "2000000"})
        self.assertEqual(produce_error(site, "orders"), "NONE")
        self.assertNotIn("orders", run(unhealthy).stdout)

    def test_records_that_the_configs_of_an_existing_topic_would_delete_are_held(self):
        site = self.site("source", overrides={"log.retention.check.interval.ms": "20"})
        for topic in ("old", "mixed"):
            site.create(topic, configs={"retention.ms": "-1"})
            site.create(f"{topic}-copy", configs={"retention.ms": "3600000"})
            self.write_at(site, topic, [1000, 2000])
        site.write("mixed", numbered(1))
        site.job("Create", "nightly")
        warnings = "\n".join(site.job("RestoreTopics", "nightly", topics="old:old-copy,mixed:mixed-copy")["warnings"])
        self.assertIn("old-copy existed, so it keeps configs that differ from the backup's: retention.ms=3600000 instead of -1", warnings)
        self.assertIn("Of the 3 offsets of mixed-copy, 2 are older", warnings)
        self.assertIn("Of the 2 offsets of old-copy, 2 are older", warnings)
        for topic in ("old", "mixed"):
            self.assertEqual(site.configs(f"{topic}-copy"), {"retention.ms": "3600000", "penstock.retention.hold": "true"})
            self.assertEqual(site.read(f"{topic}-copy"), site.read(topic))

    def test_only_a_broker_may_make_a_topic_read_only(self):
        site = self.site("source", overrides={"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                              "allow.everyone.if.no.acl.found": "true"})
        site.create("orders")
        results(site.admin.create_acls([admin.AclBinding("broker", "kafka-cluster", "literal", "User:*", "*", "describe", "allow")]))
        wait_until(lambda: site.set_config("orders", "penstock.restore.source", "") == "CLUSTER_AUTHORIZATION_FAILED",
                   WAIT_SECONDS, "the ACL applies")
        self.assertEqual(site.set_config("orders", "penstock.read.only", "restore/mine"), "CLUSTER_AUTHORIZATION_FAILED")
        self.assertEqual(site.set_config("orders", "penstock.retention.hold", "perhaps"), "INVALID_CONFIG")
        self.assertEqual(site.set_config("orders", "penstock.retention.hold", "true"), "NONE")

    def test_expired_records_are_held_until_one_step_releases_them(self):
        source = self.site("source", overrides={"log.retention.check.interval.ms": "3600000"})
        source.create("short", configs={"retention.ms": "1"})
        source.write("short", numbered(3))
        source.create("recent")
        source.write("recent", numbered(3))
        source.job("Create", "nightly")
        requested = self.site("requested")
        requested.job("Restore", "nightly", prefix="source", suspendRetention=True)
        self.assertEqual(requested.configs("recent"), {"penstock.retention.hold": "true"})

        held = self.site("held", overrides={"log.retention.check.interval.ms": "20"})
        self.assertIn("Of the 3 offsets of short, 3 are older", held.job("Restore", "nightly", prefix="source")["warnings"][0])
        self.assertEqual([name for name in metrics(held.broker) if name.startswith("penstock_retention_held")],
                         ['penstock_retention_held{topic="short"}'])
        held.create("witness", configs={"retention.ms": "1"})
        held.write("witness", numbered(1))
        wait_until(lambda: held.bounds("witness") == (1, 1), WAIT_SECONDS, "retention has run")
        self.assertEqual(held.bounds("short"), (0, 3))
        self.assertEqual(held.configs("short"), {"retention.ms": "1", "penstock.retention.hold": "true"})
        self.assertEqual(held.http("backup-jobs", {"action": "ReleaseRetention"})[0], 202)
        self.assertEqual(held.wait_job()["state"], "Completed")
        wait_until(lambda: held.bounds("short") == (3, 3), WAIT_SECONDS, "the records have expired")


if __name__ == "__main__":
    unittest.main()
