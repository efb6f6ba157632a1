#!/usr/bin/env python3
"""A backup holds the whole cluster, uploads only what is new, and restores completely or not at all."""
import shutil
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_cluster import WAIT_SECONDS, BackupTest, admin, numbered, results  # noqa: E402
from kafka_wire import batch  # noqa: E402
from minio import Minio  # noqa: E402
from odd_client import CLOSED, ERRORS  # noqa: E402
from penstock import free_port, kcat, metrics, wait_until  # noqa: E402

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "super.users": "User:ANONYMOUS"}
TIERING = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "50",
           "rlmm.config.remote.log.metadata.topic.num.partitions": "1", "log.retention.check.interval.ms": "100"}
ACL = admin.AclBinding("topic", "events", "literal", "User:alice", "*", "read", "allow")
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0.01"}


class RestoreTest(BackupTest):
    def fill(self, source):
        source.create("events", 3, {"max.message.bytes": "2000000"})
        source.write("events", numbered(3000, 1000))
        source.delete_records("events", 1234)
        source.create("expired")
        source.write("expired", numbered(7))
        source.delete_records("expired", 7)
        source.create("table", configs=COMPACTED)
        wait_until(lambda: source.write("table", [("a", "1"), ("b", None), ("c", "3")]) or
                   not source.read("table", text="%o")[0].startswith("0"), WAIT_SECONDS, "the table is compacted")
        source.commit("readers", "events", 2000)
        source.commit("readers", "events", 99, partition=1)
        share = {"GroupId": "workers", "Topics": [{"TopicName": "events", "Partitions": [{"PartitionIndex": 0, "StartOffset": 1500}]}]}
        self.assertEqual(source.wire.hear("AlterShareGroupOffsets", 0, share)[0], "NONE")
        credential = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_512, 4096)
        results(source.admin.alter_user_scram_credentials([admin.UserScramCredentialUpsertion("alice", credential, b"pw")]))
        results(source.admin.create_acls([ACL]))
        source.throttle("batch", "producer_byte_rate", 12345)

    def authenticate(self, site, password):
        """Restarts the cluster with a SCRAM listener, and returns what alice can read."""
        port = free_port()
        site.broker.stop()
        site.broker.properties["listeners"] += f",SASL_PLAINTEXT://127.0.0.1:{port}"
        site.broker.properties["listener.security.protocol.map"] += ",SASL_PLAINTEXT:SASL_PLAINTEXT"
        site.broker.properties["sasl.enabled.mechanisms"] = "SCRAM-SHA-512"
        site.broker.write_config()
        site.start()
        return kcat(site.broker, "-b", f"127.0.0.1:{port}", "-C", "-t", "events", "-p", "0", "-c", "1", "-f", "%o",
                    "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=SCRAM-SHA-512",
                    "-X", "sasl.username=alice", "-X", f"sasl.password={password}").stdout

    def test_a_restored_cluster_has_the_same_records_offsets_and_settings(self):
        source = self.site("source", overrides={**AUTHORIZER, "log.retention.ms": "-1"})
        self.fill(source)
        backup = source.job("Create", "first")["result"]
        self.assertEqual([backup[name] for name in ("topics", "partitions", "groups", "users", "acls")], [3, 5, 2, 1, 1])
        wait_until(lambda: metrics(source.broker, "node")["penstock_backup_last_success_timestamp_seconds"] > 0,
                   WAIT_SECONDS, "the metric shows the backup")

        target = self.site("target", overrides={**AUTHORIZER, "penstock.restore.required": "true"})
        self.assertEqual(target.http("backups?prefix=source%2F")[1]["backups"], [backup])
        self.assertEqual(target.wire.init()[0], CLOSED)
        wait_until(lambda: self.objects("access/*/[0-9]*"), WAIT_SECONDS, "the source has recorded its ACLs and users")
        before = {path: path.stat().st_mtime_ns for path in self.objects()}
        target.job("Restore", "first", prefix="source")
        self.assertEqual(before, {path: path.stat().st_mtime_ns for path in self.objects()})
        self.assertEqual(target.http("backup-jobs")[1]["restore"], {"state": "Completed", "backup": "first"})

        for topic in ("events", "expired"):
            self.check_same(target.read(topic), source.read(topic))
            self.assertEqual(target.bounds(topic), source.bounds(topic))
        self.assertEqual(target.bounds("table")[1], source.bounds("table")[1])
        self.assertLessEqual(set(source.read("table")[-3:]), set(target.read("table")))
        # The source's default retention must not give way to the target's seven days.
        self.assertEqual(target.configs("events"), {"max.message.bytes": "2000000", "retention.ms": "-1"})
        self.assertEqual(target.committed("readers"), {("events", 0): 2000, ("events", 1): 0})
        share = target.wire.hear("DescribeShareGroupOffsets", 0, {"Groups": [{"GroupId": "workers", "Topics": None}]},
                                 "Groups", 0)[1]
        self.assertEqual(share["Topics"][0]["Partitions"][0]["StartOffset"], 1500)
        quotas = target.wire.ask("DescribeClientQuotas", 1, {"Components": []})["Entries"]
        self.assertEqual(quotas[0]["Values"], [{"Key": "producer_byte_rate", "Value": 12345}])

        # The first producer of each cluster gets the same ID, and its records must not count as duplicates.
        target.write("events", numbered(100, 1000))
        self.assertEqual(target.bounds("events"), (1234, 3100))
        self.assertIn("already restored", target.job("Restore", "first", prefix="source")["warnings"][0])
        self.assertEqual(self.authenticate(target, "pw"), "1234")
        self.assertEqual(target.bounds("events"), (1234, 3100))

    def test_access_that_was_revoked_after_the_backup_stays_revoked(self):
        scram = admin.ScramMechanism.SCRAM_SHA_512
        everything = admin.AclBindingFilter("any", None, "any", None, None, "any", "any")

        def set_password(user, password):
            upsertion = admin.UserScramCredentialUpsertion(user, admin.ScramCredentialInfo(scram, 4096), password)
            results(source.admin.alter_user_scram_credentials([upsertion]))

        def binding(user, permission="allow"):
            return admin.AclBinding("topic", "events", "literal", f"User:{user}", "*", "read", permission)

        def restore(prefix, overrides, *placeholders):
            target = self.site(prefix, overrides={**AUTHORIZER, **overrides})
            account = target.job("Restore", "first", prefix="source")["account"]
            self.assertIn("deleted these users after the backup: bob", str(account))
            self.assertEqual(set(target.admin.describe_user_scram_credentials().result(WAIT_SECONDS)), {"alice"})
            self.assertEqual(set(target.admin.describe_acls(everything).result(WAIT_SECONDS)),
                             {ACL, binding("eve", "deny"), *placeholders})
            self.assertEqual(self.authenticate(target, "new"), "0")

        def is_recorded():
            try:
                return any(b"User:eve" in path.read_bytes() for path in self.objects("access/*/[0-9]*"))
            except FileNotFoundError:
                return False

        source = self.site("source", overrides=AUTHORIZER)
        source.create("events")
        source.write("events", numbered(1))
        for user in ("alice", "bob"):
            set_password(user, b"old")
            results(source.admin.create_acls([binding(user)]))
        source.job("Create", "first")
        set_password("alice", b"new")
        set_password("carol", b"new")
        results(source.admin.alter_user_scram_credentials([admin.UserScramCredentialDeletion("bob", scram)]))
        results(source.admin.delete_acls([admin.AclBindingFilter("any", None, "any", "User:bob", None, "any", "any")]))
        results(source.admin.create_acls([binding("carol"), binding("eve", "deny")]))
        wait_until(is_recorded, WAIT_SECONDS, "the bucket has learned of the changes")
        restore("recorded", {})

        # A release that records nothing leaves only its later backups.
        source.job("Create", "second")
        source.cluster.kill()
        for path in self.objects("access/*/*"):
            path.unlink()
        # A cluster that is formatted again with the same ID has revoked nothing.
        shutil.rmtree(self.directory / "source")
        self.site("source", overrides=AUTHORIZER).job("Create", "empty")
        restore("later", {"allow.everyone.if.no.acl.found": "true"},
                admin.AclBinding("topic", "events", "literal", "Deleted:User:bob", "*", "read", "deny"))

    def backup_with_a_user(self):
        source = self.site("source", overrides=AUTHORIZER)
        credential = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_512, 4096)
        results(source.admin.alter_user_scram_credentials([admin.UserScramCredentialUpsertion("alice", credential, b"pw")]))
        results(source.admin.create_acls([ACL]))
        source.job("Create", "first")
        return source

    def test_a_user_that_is_deleted_just_before_a_stop_stays_deleted(self):
        source = self.backup_with_a_user()
        results(source.admin.alter_user_scram_credentials([admin.UserScramCredentialDeletion("alice", admin.ScramMechanism.SCRAM_SHA_512)]))
        source.broker.stop()
        target = self.site("target", overrides=AUTHORIZER)
        target.job("Restore", "first", prefix="source")
        self.assertEqual(target.admin.describe_user_scram_credentials().result(WAIT_SECONDS), {})

    def test_a_cluster_without_an_authorizer_gets_no_user_that_acls_restricted(self):
        self.backup_with_a_user()
        target = self.site("target")
        account = target.job("Restore", "first", prefix="source")["account"]
        self.assertIn(("Acls", "Missing"), [(entry["item"], entry["state"]) for entry in account])
        self.assertEqual(target.admin.describe_user_scram_credentials().result(WAIT_SECONDS), {})

    def test_backups_share_their_objects_until_the_last_one_is_deleted(self):
        source = self.site("source")
        source.create("events")
        source.create("table", configs={"cleanup.policy": "compact"})
        for topic in ("events", "table"):
            source.write(topic, numbered(1000, 10_000))
        source.job("Create", "first")
        before = self.objects()
        source.job("Create", "idle")
        self.assertEqual(sorted(path.relative_to(self.bucket).parts[2] for path in self.objects() - before),
                         ["history", "manifests", "metadata"])
        source.write("events", numbered(10, first=1000))
        self.assertLess(source.job("Create", "third")["result"]["uploadedBytes"], 1_100_000)
        self.assertGreater(source.job("Create", "full", full=True)["result"]["uploadedBytes"], 20_000_000)

        for name in ("first", "idle", "full"):
            source.job("Delete", name)
        self.assertEqual(source.http("backups/first")[1]["reason"], "BackupNotFound")
        size = source.job("Verify", "third")["result"]["sizeBytes"]
        self.assertEqual(sum(path.stat().st_size for path in self.objects("**/*.log")), size)

        # A lost object must not spread to later backups.
        min(self.objects("**/*.log")).unlink()
        self.assertIn("damaged", source.job("Create", "healed")["warnings"][0])
        source.job("Verify", "healed")
        for name in ("third", "healed"):
            source.job("Delete", name)
        self.assertEqual(self.objects(), set())

    def test_a_backup_cannot_be_deleted_until_its_restore_has_completed(self):
        source = self.site("source")
        source.create("events")
        source.write("events", numbered(100))
        source.job("Create", "first")
        (chunk,) = self.objects("**/*.log")
        content = chunk.read_bytes()
        chunk.unlink()
        target = self.site("target")
        self.assertEqual(target.try_job("Restore", "first", prefix="source")["reason"], "BackupCorrupt")
        target.broker.kill()
        chunk.write_bytes(content)

        refused = source.try_job("Delete", "first")
        self.assertEqual(refused.get("reason"), "Conflict", refused)
        self.assertIn('with the prefix "target/"', refused["message"])
        source.job("Create", "second")
        source.job("Delete", "second")

        target.broker.start()
        target.job("Restore", "first", prefix="source")
        self.check_same(target.read("events"), source.read("events"))
        source.job("Delete", "first")
        self.assertEqual(self.objects(), set())

    def test_a_restore_that_cannot_protect_its_backup_warns_and_completes(self):
        source = self.site("source")
        source.create("events")
        source.write("events", numbered(100))
        source.job("Create", "first")
        # The directory store denies access through a symbolic link, also to root.
        (self.bucket / "source" / "backups" / "restores").symlink_to(self.directory)
        target = self.site("target")
        self.assertIn("could not be protected", target.job("Restore", "first", prefix="source")["warnings"][0])
        self.check_same(target.read("events"), source.read("events"))

    def test_a_deletion_keeps_the_objects_of_a_cluster_with_a_nested_prefix(self):
        outer = self.site("outer", overrides={"penstock.object.store.prefix": ""})
        inner = self.site("inner", overrides={**TIERING, "penstock.object.store.prefix": "backups/data"})
        outer.create("events")
        inner.create("events", configs={"remote.storage.enable": "true", "local.retention.ms": "1", "retention.ms": "-1"})
        for site in (outer, inner):
            site.write("events", numbered(100))
        wait_until(lambda: any(self.bucket.glob("backups/data/events-*/0/*.rsm-manifest")), WAIT_SECONDS, "a segment is tiered")
        inner.job("Create", "first")

        def files():
            return {path for path in self.bucket.glob("backups/**/*") if path.is_file() and not path.name.startswith(".")}
        before = files()
        outer.job("Create", "first")
        added = {path for path in files() - before if not path.match("data/events-*/0/*") and not path.match("tiered-storage-owner/*")}
        outer.job("Delete", "first")
        self.assertEqual(before - files(), set())
        self.assertEqual(added & files(), set())
        inner.job("Verify", "first")

    def test_redpanda_9959_a_damaged_backup_fails_by_name_and_exposes_nothing(self):
        source = self.site("source")
        source.create("events")
        source.write("events", numbered(1000, 10_000))
        source.job("Create", "first")
        self.assertEqual(source.http("backup-jobs", {"action": "Restore", "backup": "first", "prefix": "source"})[0], 400)
        target = self.site("target")
        target.wire.topic = "events"
        self.assertEqual(target.try_job("Restore", "other", prefix="source")["reason"], "BackupNotFound")
        for path in (max(self.objects("**/*.index")), max(self.objects("**/*.log"))):
            content = path.read_bytes()
            for damage, word in ((path.unlink, "missing"), (lambda p=path, c=content: p.write_bytes(c[:-1] + b"?"), "corrupt")):
                damage()
                for job in (source.try_job("Verify", "first"), target.try_job("Restore", "first", prefix="source")):
                    self.assertEqual(job["reason"], "BackupCorrupt")
                    self.assertIn(f"{path} is {word}", job["message"])
            path.write_bytes(content)
        target.broker.kill()
        target.broker.start()
        request = {"ReplicaId": -1, "Topics": [{"Name": "events", "Partitions": [{"PartitionIndex": 0, "Timestamp": -1}]}]}
        self.assertEqual(target.wire.ask("ListOffsets", 6, request), CLOSED)
        produce = {"Acks": -1, "TopicData": [{"Name": "events", "PartitionData": [{"Index": 0, "Records": batch()}]}]}
        self.assertEqual(target.wire.ask("Produce", 9, produce, client="broker-gateway"), CLOSED)
        response = target.wire.ask("Produce", 9, produce, client="broker-1-gateway")
        self.assertEqual(ERRORS[response["Responses"][0]["PartitionResponses"][0]["ErrorCode"]], "NOT_LEADER_OR_FOLLOWER")
        self.assertEqual(target.try_job("Create", "partial")["reason"], "Conflict")

        target.job("Restore", "first", prefix="source")
        self.check_same(target.read("events"), source.read("events"))
        source.job("Create", "second")
        self.assertEqual(target.try_job("Restore", "second", prefix="source")["reason"], "ClusterNotEmpty")
        self.assertEqual(target.bounds("events"), (0, 1000))

    def test_a_tiered_topic_is_restored_from_minio_after_its_deletion(self):
        minio = Minio()
        self.addCleanup(minio.close)
        self.store = minio.start().properties()
        source = self.site("source", overrides=TIERING)
        source.create("events", configs={"remote.storage.enable": "true", "local.retention.ms": "1", "retention.ms": "-1"})
        source.write("events", numbered(300, 10_000))
        source.delete_records("events", 5)

        def is_only_remote(site):
            request = {"ReplicaId": -1, "Topics": [{"Name": "events", "Partitions": [{"PartitionIndex": 0, "Timestamp": -4}]}]}
            return site.wire.hear("ListOffsets", 11, request, "Topics", 0, "Partitions", 0)[1]["Offset"] == 300
        wait_until(lambda: is_only_remote(source), WAIT_SECONDS, "the source has tiered its records")
        expected = source.read("events")
        source.job("Create", "first")
        results(source.admin.delete_topics(["events"]))

        target = self.site("target", overrides=TIERING)
        target.job("Restore", "first", prefix="source")
        wait_until(lambda: is_only_remote(target), WAIT_SECONDS, "the target has tiered its records")
        self.check_same(target.read("events"), expected)

        wrong = self.site("wrong", overrides={"penstock.object.store.secret.access.key": "mistyped-secret"})
        wait_until(lambda: wrong.http("object-storage")[1]["state"] == "Failing", WAIT_SECONDS, "the key is reported")
        self.assertEqual(wrong.http("object-storage")[1]["fault"], "wrong_credentials")
        self.assertEqual(wrong.try_job("Create", "first")["reason"], "StoreError")
        self.assertNotIn("mistyped-secret", wrong.broker.log_path.read_text())

        # A failed upload triggers the check, which is otherwise not due within WAIT_SECONDS.
        minio.kill()
        target.write("events", numbered(1))
        wait_until(lambda: target.http("object-storage")[1]["state"] == "Failing", WAIT_SECONDS, "the outage is reported")


if __name__ == "__main__":
    unittest.main()
