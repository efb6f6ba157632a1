#!/usr/bin/env python3
"""Lag in seconds as `penstock groups` shows it, of records whose age is known."""
import json
import shutil
import sys
import tempfile
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_schema  # noqa: E402
import kafka_wire  # noqa: E402
from console import PASSWORDS, commit, create_topics, guarded_broker, tell  # noqa: E402
from isolation import isolate  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402
from secure import jaas  # noqa: E402

HOUR = 3600


class LagTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        isolate()  # The doctor also tries the default admin ports.
        cls.directory = tempfile.mkdtemp(prefix="penstock-lag-")
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.broker = guarded_broker(cls.directory)
        cls.addClassCleanup(cls.broker.stop)

    def fill(self, topic, *hours, partitions=1):
        """In each partition a record of each age, and half a minute."""
        create_topics(self.broker, [topic], partitions)
        ends = [{"Name": topic, "Partitions": [{"PartitionIndex": index, "Timestamp": -1} for index in range(partitions)]}]
        wait_until(lambda: not any(one["ErrorCode"] for one in tell(self.broker, "ListOffsets", 5, Topics=ends)["Topics"][0]["Partitions"]),
                   60, "all are led")
        for age in hours:
            batch = kafka_wire.batch(timestamp=-1 if age is None else int((time.time() - age * HOUR - 30) * 1000))
            data = [{"Index": index, "Records": batch} for index in range(partitions)]
            told = tell(self.broker, "Produce", 7, Acks=-1, TimeoutMs=30000, TopicData=[{"Name": topic, "PartitionData": data}])
            self.assertEqual({one["ErrorCode"] for one in told["Responses"][0]["PartitionResponses"]}, {0})

    def groups(self, *words):
        return run([BIN / "penstock", "groups", *words, *(() if "--bootstrap-server" in words else ("--bootstrap-server", self.broker.bootstrap))])

    def hours(self, *words):
        """By group: whole hours, and whether it may be more; then the gaps."""
        told = json.loads(self.groups(*words, "-o", "json").stdout)
        return ({one["id"]: (one["lagSeconds"] and one["lagSeconds"] // HOUR, one["lagSecondsAtLeast"]) for one in told["groups"]},
                [gap["why"] for gap in told["gaps"]])

    def test_it_is_the_age_of_the_first_record_that_is_not_committed(self):
        self.fill("aged", 9, 5, 2, partitions=2)
        for group, offsets in {"all": {0: 0, 1: 2}, "some": {0: 3, 1: 1}, "none": {0: 3, 1: 3}, "beyond": {0: 7}}.items():
            commit(self.broker, group, "aged", offsets)
        self.assertEqual(self.hours("describe", "all", "some", "none", "beyond"),
                         ({"all": (9, False), "some": (5, False), "none": (0, False), "beyond": (0, False)}, []))
        self.assertRegex(self.groups("describe", "all").stdout, r"(?s)lag 4, 9h\d+m behind.*aged +0 +0 +3 +3 +9h.*aged +1 +2 +3 +1 +2h")

    def test_what_is_deleted_or_has_no_time_is_not_guessed(self):
        self.fill("short", 9, 5, 2, partitions=2)
        self.fill("timeless", None)
        for group, topic, partition in (("late", "short", 0), ("too-late", "short", 1), ("blind", "timeless", 0)):
            commit(self.broker, group, topic, {partition: 0})
        cuts = [{"PartitionIndex": 0, "Offset": 2}, {"PartitionIndex": 1, "Offset": 3}]
        tell(self.broker, "DeleteRecords", 1, Topics=[{"Name": "short", "Partitions": cuts}], TimeoutMs=30000)
        self.assertEqual(self.hours("describe", "late", "too-late", "blind"),
                         ({"late": (2, True), "too-late": (None, False), "blind": (None, False)}, ["records have no timestamp"]))
        self.assertRegex(self.groups("describe", "late", "too-late").stdout, r"(?s)short +0 +0 +3 +3 +>2h.*short +1 +0 +3 +3 +deleted")

    def test_of_thousands_each_group_has_its_largest_asked(self):
        self.fill("wide", 9, 5, partitions=20)
        names = [f"many-{number}" for number in range(60)]
        for name in names:
            commit(self.broker, name, "wide", {**dict.fromkeys(range(19), 1), 19: 0})
        self.addCleanup(self.groups, "delete", *names)
        self.assertEqual(self.hours("describe", *names),
                         (dict.fromkeys(names, (9, True)), ["only the 1000 committed offsets with the largest lag were queried"]))

    def test_of_more_than_a_thousand_groups_those_that_lag_most_are_asked(self):
        self.fill("crowded", 9, 5)
        commit(self.broker, "crowd-worst", "crowded", {0: 0})
        names = [f"crowd-{number}" for number in range(1000)]
        topics = [{"Name": "crowded", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]
        with kafka_wire.Connection(self.broker.port) as connection:
            for name in names:
                connection.ask(kafka_schema.encode_request("OffsetCommit", 5, {"GroupId": name, "Topics": topics}))
        hours, gaps = self.hours("describe", "crowd-worst", *names, "--timeout", "120")
        self.assertEqual((hours["crowd-worst"], gaps), ((9, False), ["only the 1000 committed offsets with the largest lag were queried"]))

    def test_the_right_to_describe_is_needed_and_enough(self):
        for topic, age in (("listed", 3), ("secret", 8)):
            self.fill(topic, age)
            commit(self.broker, "watched", topic, {0: 0})
        run([BIN / "kafka-acls.sh", "--bootstrap-server", self.broker.bootstrap, "--add", "--allow-principal", "User:reader",
             "--operation", "Describe", "--topic", "listed", "--group", "watched"])
        with open(f"{self.directory}/reader.properties", "w") as file:
            print("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config="
                  + jaas("SCRAM", username="reader", password=PASSWORDS["reader"]), file=file)
        as_reader = ("--bootstrap-server", self.broker.logins, "--command-config", file.name)
        self.assertEqual(self.hours("list", *as_reader), ({"watched": (3, True)}, []))
        self.assertEqual(self.hours("describe", "watched"), ({"watched": (8, False)}, []))

        topics = run([BIN / "penstock", "topics", "list", *as_reader])
        self.assertIn("The state of the metadata quorum is unknown: this user is not authorized", topics.stderr)

        def lag(*login):
            group, = json.loads(self.groups("describe", "watched", *login, "-o", "json").stdout)["groups"]
            return group["lag"], group["lagAtLeast"]
        self.assertEqual((lag(), lag(*as_reader)), ((2, False), (1, True)))
        member = self.assign("watched", "", "listed")
        self.assertEqual(lag(*as_reader), (1, False))
        self.assign("watched", member, "listed", "secret")
        self.assertEqual((lag(), lag(*as_reader)), ((2, False), (1, True)))
        self.assertRegex(self.groups("list", *as_reader).stdout, r"watched +Stable +1 +>=1 +>3h")
        described = self.groups("describe", "watched", *as_reader)
        self.assertIn("lag >=1,", described.stdout)
        self.assertIn("not authorized to describe", described.stderr)
        doctor = run(["env", "-u", "KUBECONFIG", f"HOME={self.directory}", f"PENSTOCK_HOME={self.directory}",
                      BIN / "penstock", "doctor", "-o", "json", *as_reader], check=False)
        self.assertIn("group watched consumes topic secret", str(json.loads(doctor.stdout)["unseen"]))

    def assign(self, group, member, *topics):
        """Gives partition 0 of the topics to the only member of a classic group, and returns the member's ID."""
        if member:
            tell(self.broker, "LeaveGroup", 1, GroupId=group, MemberId=member)
        joined = tell(self.broker, "JoinGroup", 3, GroupId=group, SessionTimeoutMs=300_000, RebalanceTimeoutMs=300_000,
                      ProtocolType="consumer", Protocols=[{"Name": "range", "Metadata": bytes(10)}])
        held = kafka_wire.array([kafka_wire.string(topic) + kafka_wire.array([kafka_wire.int32(0)]) for topic in topics])
        tell(self.broker, "SyncGroup", 1, GroupId=group, GenerationId=joined["GenerationId"], MemberId=joined["MemberId"],
             Assignments=[{"MemberId": joined["MemberId"], "Assignment": kafka_wire.int16(0) + held + kafka_wire.data(None)}])
        return joined["MemberId"]

    def test_a_consumer_is_refused_as_in_kafka(self):
        self.fill("asked", 1)
        told = tell(self.broker, "ListOffsets", 5, ReplicaId=-1, Topics=[{"Name": "asked", "Partitions": [{"Timestamp": -2 ** 63}]}])
        self.assertEqual(told["Topics"][0]["Partitions"][0]["ErrorCode"], 35)


if __name__ == "__main__":
    unittest.main(verbosity=2)
