#!/usr/bin/env python3
"""What applications find after a restore, and what its account says about the rest."""
import json
import re
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_cluster import RESTORE_CLIENT, TIERING, WAIT_SECONDS, BackupTest, ck, gaps, moment, numbered
from penstock import BIN, metrics, run, wait_until

COMPACTED = {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"}


class OutcomesTest(BackupTest):
    def setUp(self):
        super().setUp()
        self.source = self.site("source", overrides=TIERING)
        self.admin_url = f"http://127.0.0.1:{self.source.broker.admin_port}"

    def backup(self, *arguments, status=0):
        done = run([BIN / "penstock", "backup", *arguments, "--admin-url", self.admin_url], check=False, timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def transactional_producer(self):
        producer = ck.Producer({**self.source.settings, "transactional.id": "job"})
        producer.init_transactions(WAIT_SECONDS)
        return producer

    def bill(self, producer, first, end):
        consumer = ck.Consumer({**self.source.settings, "group.id": "billing"})
        producer.begin_transaction()
        for order in range(first, end):
            producer.produce("invoices", str(order), partition=0)
        producer.send_offsets_to_transaction([ck.TopicPartition("orders", 0, end)], consumer.consumer_group_metadata(), WAIT_SECONDS)
        producer.commit_transaction(WAIT_SECONDS)
        consumer.close()

    def test_a_job_continues_where_it_was_at_the_time(self):
        site = self.source
        site.create("orders")
        site.create("invoices")
        site.write("orders", numbered(100))
        producer = self.transactional_producer()
        self.bill(producer, 0, 40)
        until = moment()
        self.bill(producer, 40, 100)
        site.job("Create", "nightly")
        job = site.job("RestoreTopics", "nightly", topics="orders:o,invoices:i", groups="billing", untilMs=until)
        self.assertEqual((len(site.read("o")), len(site.read("i")), site.committed("billing")["o", 0], gaps(job)), (100, 40, 40, set()))

    def test_a_fast_clock_splits_no_transaction(self):
        site = self.source
        site.create("transfers", 2)
        producer = self.transactional_producer()
        for transfer in range(6):
            if transfer == 4:
                until = moment()
            producer.begin_transaction()
            producer.produce("transfers", "debit", partition=0, timestamp=moment() + (1_800_000 if transfer == 0 else 0))
            producer.produce("transfers", "credit", partition=1)
            producer.commit_transaction(WAIT_SECONDS)
        site.job("Create", "nightly")
        job = site.job("RestoreTopics", "nightly", topics="transfers:copy", untilMs=until)
        self.assertEqual((site.read("copy", text="%s"), gaps(job)), (["credit"] * 4 + ["debit"] * 4, set()))

    def test_a_compacted_table_comes_from_the_backups_before_and_after_the_time(self):
        site = self.source
        site.create("table", configs=COMPACTED)
        site.write("table", numbered(100))
        expected = site.read("table", text="%k %s")
        site.job("Create", "before")
        until = moment()
        site.write("table", numbered(80, 20))

        def is_compacted():
            site.write("table", [("filler", "value")])
            return sum(line.startswith("k") for line in site.read("table", text="%k")) == 100
        wait_until(is_compacted, WAIT_SECONDS, "the old values are gone")
        site.job("Create", "after")
        job = site.job("RestoreTopics", "after", topics="table:whole", untilMs=until)
        self.assertEqual((site.read("whole", text="%k %s"), gaps(job)), (expected, set()))
        site.job("Delete", "before")
        job = site.job("RestoreTopics", "after", topics="table:partial", untilMs=until)
        self.assertEqual((len(site.read("partial")), gaps(job)), (20, {"Records/partial"}))

    def test_a_dry_run_changes_nothing_and_groups_can_be_added_later(self):
        site = self.source
        site.create("orders")
        site.create("frozen", configs={"remote.storage.enable": "true", "remote.log.copy.disable": "true"})
        site.write("orders", numbered(10))
        site.commit("billing", "orders", 4)
        site.commit("audit", "orders", 2)
        site.job("Create", "nightly")
        objects = self.objects()
        self.assertRegex(self.backup("restore", "nightly", "--topic", "orders:copy", "--dry-run"), "Omitted +Group/billing")
        self.assertRegex(self.backup("restore", "nightly", "--topic", "frozen:thawed", "--dry-run", status=4),
                         "Missing +TieredStorage/thawed")
        self.assertEqual(self.objects(), objects)
        self.assertFalse({"copy", "thawed"} & set(site.admin.list_topics(timeout=WAIT_SECONDS).topics))

        self.assertIn("groups are not restored", self.backup("restore", "nightly", "--topic", "orders:copy"))
        self.backup("restore", "nightly", "--topic", "orders:copy", "--group", "billing")
        self.assertEqual(site.committed("billing")["copy", 0], 4)
        site.commit("billing", "copy", 7)
        for options in (["--dry-run"], []):
            shown = self.backup("restore", "nightly", "--topic", "orders:copy", "--group", "billing", "--group", "audit", *options)
            self.assertEqual(re.findall(r"(\w+) +Group/(\w+)", shown), [("Omitted", "billing"), ("Included", "audit")])
        self.assertEqual([site.committed(group)["copy", 0] for group in ("billing", "audit")], [7, 2])
        early = ("--topic", "orders:early", "--until", "2020-01-01T00:00Z", "--suspend-retention", "--dry-run")
        self.assertIn("before the first record", self.backup("restore", "nightly", *early, status=4))

    def test_a_cancelled_restore_is_reported_until_it_is_repeated(self):
        site = self.source
        site.create("orders")
        site.write("orders", numbered(500, 10_000))
        site.job("Create", "nightly")
        self.assertIn("NoJob", self.backup("cancel", "nightly", "-o", "json", status=1))
        site.throttle(RESTORE_CLIENT, "producer_byte_rate", 10_000)
        site.create("copy")
        site.start_job("RestoreTopics", "nightly", topics="orders:copy")
        wait_until(lambda: site.bounds("copy")[1] > 0, WAIT_SECONDS, "the restore has appended records")
        self.backup("cancel", "nightly")
        self.assertIn("Cancelled", [job.get("reason") for job in site.http("backup-jobs")[1]["jobs"]])
        self.assertLess(site.bounds("copy")[1], 500)
        series = 'penstock_restore_unfinished{topic="copy",backup="nightly"}'
        self.assertEqual(metrics(site.broker)[series], 1)
        doctor = run([BIN / "penstock", "doctor", "--bootstrap-server", site.broker.bootstrap, "-o", "json"], check=False)
        self.assertIn("TopicRestoreUnfinished", [finding["reason"] for finding in json.loads(doctor.stdout)["findings"]])
        site.job("Create", "next")
        self.assertIn("incomplete", self.backup("verify", "next"))
        site.throttle(RESTORE_CLIENT, "producer_byte_rate", None)
        self.assertEqual(gaps(site.job("RestoreTopics", "next", topics="copy:again")), {"Records/again"})

        site.job("RestoreTopics", "nightly", topics="orders:copy")
        self.assertEqual(site.bounds("copy"), (0, 500))
        self.assertNotIn(series, metrics(site.broker))


if __name__ == "__main__":
    unittest.main()
