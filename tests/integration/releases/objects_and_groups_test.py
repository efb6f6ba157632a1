#!/usr/bin/env python3
"""The tiered segments, the backup and the groups that earlier releases wrote are still usable. tests/fixtures/write.py wrote them."""
import json
import pathlib
import sys
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "fixtures")]
from content import call, cluster_content, committed_offsets, groups, local_start_offset, records, share_start_offsets
from group_members import ConsumerMember, ShareMember, StreamsMember
from penstock import BIN, run, wait_until
from programs import BACKUP, FIXTURES, PREFIX, FixtureBroker, format_version, releases
from workload import Producer


class ObjectsAndGroupsTest(unittest.TestCase):
    maxDiff = None

    def for_each_release(self, check, *folders, prefix=PREFIX):
        """Calls `check` with a broker on the files of each release that has these features, and with what that release served."""
        found = [release for release in releases() if format_version(release) >= 3]
        self.assertTrue(found)
        for release in found:
            with self.subTest(release), tempfile.TemporaryDirectory(prefix="penstock-test-") as directory:
                broker = FixtureBroker(directory, release, prefix)
                broker.extract(FIXTURES / release / "broker-killed.tar.gz", *folders)
                try:
                    check(broker.start(), json.loads((FIXTURES / release / "broker.json").read_text()))
                finally:
                    broker.stop()

    def check_tiered_topic(self, broker, expected):
        address, old = broker.bootstrap, expected["topics"]["tiered"]["records"]
        self.assertEqual(local_start_offset(address, "tiered"), 7)
        self.assertEqual(records(address, "tiered", "read_committed"), old)
        self.assertEqual([line.split("'")[3] for line in old], ["remote 1", "remote 2", "remote committed", "remote 3", "local"])
        self.assertIn("'remote aborted'", "".join(records(address, "tiered")))

        # The segment that the release left on the disk is uploaded after the ones that it uploaded.
        Producer.timestamp = int(old[-1].split()[1].partition("=")[2])
        Producer(address, "tiered").send(a="appended")
        wait_until(lambda: local_start_offset(address, "tiered") == 8, 60, "the release's last segment is only remote")
        *kept, new = records(address, "tiered", "read_committed")
        self.assertEqual(kept, old)
        self.assertRegex(new, r"^0@8 .*'appended'")

        # The heartbeat of the release's broker does not make this one a clone, which would delete no remote segments.
        if broker.version >= 8:
            first = f"tiered-*/0/{0:020}-*.log"
            self.assertTrue(any(broker.store.glob(first)))
            call(address, "DeleteRecords", 1, TimeoutMs=30_000,
                 Topics=[{"Name": "tiered", "Partitions": [{"PartitionIndex": 0, "Offset": 2}]}])
            wait_until(lambda: not any(broker.store.glob(first)), 60, "the first remote segment is deleted")

    def test_tiered_records_are_read_and_tiering_continues(self):
        self.for_each_release(self.check_tiered_topic)

    def check_restore(self, broker, expected):
        def without_ids(topics):
            return {name: {**topic, "id": None} for name, topic in topics.items()}

        broker.backup("verify", BACKUP, "--prefix", PREFIX)
        broker.backup("restore", BACKUP, "--prefix", PREFIX)
        restored = cluster_content(broker.bootstrap, basic=False)
        self.assertEqual(without_ids(restored["topics"]), without_ids(expected["topics"]))
        # From format version 8, the backup also has a user and an ACL that the source deleted later. They must not return.
        for part in ("committed offsets", "acls", "scram users", "quotas"):
            self.assertEqual(restored[part], expected[part], part)
        self.assertLessEqual(expected["broker configs"].items(), restored["broker configs"].items())
        share = groups(broker.bootstrap)["share"]
        self.assertEqual((share["start offsets"], share["configs"]), (["jobs-0@4"], {"share.auto.offset.reset": "earliest"}))

    def test_the_backup_is_restored_into_a_new_cluster(self):
        self.for_each_release(self.check_restore, "objects", prefix="restored")

    def check_topic_restore(self, broker, expected):
        for name in ("compacted", "tiered"):
            broker.backup("restore", BACKUP, "--prefix", PREFIX, "--topic", name)
        restored = cluster_content(broker.bootstrap, basic=False)["topics"]
        # From format version 4, a backup has every config that a topic inherited. The new cluster lacks the source's message.max.bytes.
        inherited = {"max.message.bytes": "3000000"} if broker.version >= 4 else {}
        wanted = {name: expected["topics"][name] for name in ("compacted", "tiered")}
        self.assertEqual({name: {**topic, "id": None} for name, topic in restored.items()},
                         {name: {**topic, "id": None, "configs": topic["configs"] | inherited} for name, topic in wanted.items()})

    def test_topics_of_the_backup_are_restored(self):
        self.for_each_release(self.check_topic_restore, "objects", prefix="restored")

    def check_description(self, broker, expected):
        store = pathlib.Path(broker.directory) / "objects" / PREFIX
        described = json.loads(run([BIN / "penstock", "backup", "describe", BACKUP, "--store", store, "-o", "json"]).stdout)
        topics = {topic["name"]: topic for topic in described["topics"]}
        self.assertEqual((topics.keys(), described["warnings"]), (expected["topics"].keys(), []))
        for name in ("compacted", "jobs", "segments", "tiered"):
            times = [int(line.split()[1].partition("=")[2]) for line in expected["topics"][name]["records"]]
            self.assertEqual((topics[name]["firstTimestampMs"], topics[name]["lastTimestampMs"]), (min(times), max(times)), name)
        offsets = {group["name"]: (group["shareGroup"], group["offsets"][0]["offset"]) for group in described["groups"]}
        self.assertEqual([offsets[name] for name in ("classic", "consumer", "streams", "share")],
                         [(False, 1), (False, 2), (False, 3), (True, 4)])
        if broker.version >= 8:
            self.check_pin(store)

    def check_pin(self, store):
        refused = run([BIN / "penstock", "backup", "delete", BACKUP, "--store", store, "--yes"], check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("is pinned", refused.stderr)
        run([BIN / "penstock", "backup", "describe", BACKUP, "--store", store])

    def test_the_backup_is_described_and_stays_pinned(self):
        self.for_each_release(self.check_description, "objects", prefix="other")

    def check_groups(self, broker, expected):
        address, saved = broker.bootstrap, expected["groups"]

        def offsets():
            committed = committed_offsets({1: address})
            return [committed[group][0].split()[0] for group in ("classic", "consumer", "streams")] + share_start_offsets(address, "share")

        def resume(member):
            (old,) = saved[member.group]["description"]["Members"]
            member.id, member.epoch = old["MemberId"], old["MemberEpoch"]
            self.assertTrue(member.heartbeat())
            return member

        self.assertEqual(offsets(), [f"jobs-0@{offset}" for offset in (1, 2, 3, 4)])
        self.assertEqual(groups(address), saved)
        for kind in ("classic", "consumer", "streams", "share"):
            self.assertEqual(saved[kind]["type"], kind)

        # Each member carries on with the ID and the epoch that the release gave it.
        call(address, "OffsetCommit", 5, GroupId="classic", GenerationIdOrMemberEpoch=1,
             MemberId=saved["classic"]["description"]["Members"][0]["MemberId"],
             Topics=[{"Name": "jobs", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 6}]}])
        with ConsumerMember(broker, "consumer", ["jobs"]) as member:
            resume(member).commit("jobs", {0: 6})
        with StreamsMember(broker, "streams", "jobs") as member:
            resume(member).commit("jobs", {0: 6})
        with ShareMember(broker, "share", ["jobs"]) as member:
            member.assignment = [{"TopicId": bytes.fromhex(expected["topics"]["jobs"]["id"])}]
            resume(member).consume(2)
        self.assertEqual(offsets(), ["jobs-0@6"] * 4)

    def test_the_member_of_each_group_type_resumes(self):
        self.for_each_release(self.check_groups)


if __name__ == "__main__":
    unittest.main(verbosity=2)
