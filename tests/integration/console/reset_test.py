#!/usr/bin/env python3
"""The console resets a group's offsets exactly as previewed, with the user's permissions, or refuses."""
import sys
import unittest
from typing import Any

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster  # noqa: E402
from console import commit, create_topics, produce, tell  # noqa: E402
from console_admin import DESCRIBE, GROUP, GuardedConsoleTest, acl, create_acls  # noqa: E402
from group_members import ConsumerMember, StreamsMember  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402


class ResetTest(GuardedConsoleTest):
    def setUp(self) -> None:
        """Creates a group and a topic of one name. Both partitions have 10 records, and the group is at offset 4 of the first."""
        self.name = self.id().rsplit(".", 1)[1]
        create_topics(self.broker, [self.name], partitions=2)
        for partition in ("0", "1"):
            produce(self.broker, self.name, "record\n" * 10, "-p", partition)
        commit(self.broker, self.name, self.name, {0: 4})

    def preview(self, to: str, value: Any = None, **values: Any) -> dict[str, Any]:
        return self.ok("reset-preview", self.admin, **{"id": self.name, "to": to, to: value, **values})

    def apply(self, preview: dict[str, Any], token: str = "", group: str = "") -> tuple[int, dict[str, Any]]:
        return self.console.call("reset", token or self.admin, id=group or self.name, plan=preview["plan"], previous=preview["previous"])

    def committed(self, group: str = "") -> list[int]:
        return [row["committed"] for row in self.ok("group", self.admin, id=group or self.name)["partitions"]]

    def assert_refused(self, preview: dict[str, Any], why: str) -> None:
        status, response = self.apply(preview)
        self.assertEqual(status, 409, response)
        self.assertIn(why, response["error"])

    def test_it_applies_the_preview_and_can_be_undone(self) -> None:
        preview = self.preview("latest")
        self.assertEqual([(row["from"], row["to"], row["start"]) for row in preview["partitions"]], [(4, 10, 0), (None, 10, 0)])
        self.assertEqual(self.committed(), [4])
        produce(self.broker, self.name, "after the preview\n", "-p", "0")
        result = self.apply(preview)[1]
        self.assertEqual((result["error"], self.committed()), (None, [10, 10]))
        self.assertEqual([row["start"] for row in result["partitions"]], [0, 0])
        self.assert_refused(preview, "offset is now 10 instead of 4")
        self.assertEqual(self.apply(self.preview("csv", result["undo"]))[0], 200)
        self.assertEqual(self.committed(), [4, 10])

    def test_each_target(self) -> None:
        for to, value, offsets, note in (("earliest", None, [0, 0], "^$"), ("offset", 7, [7, 7], "^$"),
                                         ("offset", 99, [10, 10], "outside the log"),
                                         ("time", 0, [0, 0], "^$"), ("time", 2 ** 50, [10, 10], "No record is at or after"),
                                         ("shift", -1, [3, None], "no offset to shift"),
                                         ("csv", f"{self.name},0,2\n{self.name},7,2", [2, None], "does not exist")):
            rows = self.preview(to, value)["partitions"]
            self.assertEqual([row["to"] for row in rows], offsets, to)
            self.assertRegex(rows[1]["note"], note)
        self.assertEqual(self.preview("earliest", topic=f"{self.name}:1")["plan"], f"{self.name},1,0\n")
        for values, status in (({"to": "end"}, 400), ({"to": "offset", "offset": -1}, 400), ({"to": "csv", "csv": "other,public,0,0"}, 400),
                               ({"to": "csv", "csv": "".join(f"public,{number},0\n" for number in range(3001))}, 400),
                               ({"topic": "missing"}, 404), ({"id": "missing"}, 404)):
            self.assertEqual(self.console.call("reset-preview", self.admin, **{"id": self.name, "to": "latest", **values})[0], status)

    def test_it_refuses_a_stale_preview(self) -> None:
        preview = self.preview("earliest")
        commit(self.broker, self.name, self.name, {1: 2})
        self.assert_refused(preview, "offset is now 2 instead of none")
        preview = self.preview("earliest")
        tell(self.broker, "DeleteRecords", 1, Topics=[{"Name": self.name, "Partitions": [{"PartitionIndex": 1, "Offset": 3}]}],
             TimeoutMs=30000)
        self.assert_refused(preview, "outside the log")
        preview = self.preview("earliest")
        with ConsumerMember(self.broker, self.name, [self.name]) as member:
            member.join()
            self.assert_refused(preview, "1 active member")
            self.assertEqual(self.console.call("reset-preview", self.admin, id=self.name, to="latest")[0], 409)
            member.leave()
        self.assertEqual(self.committed(), [4, 2])

    def test_an_open_transaction_makes_the_offsets_unknown(self) -> None:
        preview = self.preview("latest")
        pending = tell(self.broker, "TxnOffsetCommit", 2, TransactionalId="open", GroupId=self.name, ProducerId=777, ProducerEpoch=0,
                       Topics=[{"Name": self.name, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 6}]}])
        self.assertEqual(pending["Topics"][0]["Partitions"][0]["ErrorCode"], 0)
        self.assertIn("Failed to read the group's offsets", self.apply(preview)[1]["error"])
        self.assertEqual(self.committed(), [4])

    def test_a_partition_without_a_leader_is_left_out(self) -> None:
        cluster = Cluster(self.directory / "pair", {1: "broker,controller"}, {"offsets.topic.replication.factor": 1})
        self.addCleanup(cluster.kill)
        first = cluster.start().nodes[1]
        create_topics(first, ["orders"])
        commit(first, "billing", "orders", {0: 0})
        second = cluster.add(2, "broker").start()
        tell(first, "CreatePartitions", 1, Topics=[{"Name": "orders", "Count": 2, "Assignments": [{"BrokerIds": [2]}]}], TimeoutMs=30000)
        commit(first, "billing", "orders", {1: 5})
        second.stop()
        wait_until(lambda: any(partition["LeaderId"] < 0 for partition in
                               tell(first, "Metadata", 7, Topics=[{"Name": "orders"}])["Topics"][0]["Partitions"]), 60, "it has no leader")
        console = self.plain_console(first, "--access", "read-write")
        preview = console.call("reset-preview", id="billing", to="latest")[1]
        self.assertEqual(preview["plan"], "orders,0,0\n")
        self.assertIn("has no leader", preview["partitions"][1]["note"])
        self.assertEqual(console.call("reset", id="billing", plan="orders,1,0", previous="orders,1,5")[0], 409)

    def test_share_and_streams_groups(self) -> None:
        run([BIN / "kafka-share-groups.sh", "--bootstrap-server", self.broker.bootstrap, "--reset-offsets", "--group", "workers",
             "--topic", self.name, "--to-earliest", "--execute"])
        self.assertIsNone(self.apply(self.preview("offset", 6, id="workers"), group="workers")[1]["error"])
        self.assertEqual(self.committed("workers"), [6, 6])
        with StreamsMember(self.broker, "totals", self.name) as member:
            member.join().wait_for_assignment().commit(self.name, {0: 5}).leave()
        commit(self.broker, "totals", "public", {0: 1})
        preview = self.preview("earliest", id="totals")
        self.assertEqual({row["topic"] for row in preview["partitions"]}, {self.name}, "only source topics are reset")
        self.assertIsNone(self.apply(preview, group="totals")[1]["error"])

    def test_permissions_and_partial_failures(self) -> None:
        for topic in ("listed", "secret"):
            commit(self.broker, "readers", topic, {0: 1})
        result = self.apply(self.ok("reset-preview", self.reader, id="readers", to="earliest"), self.reader, "readers")[1]
        self.assertEqual([(row["topic"], row["outcome"]) for row in result["partitions"]], [("listed", "Failed"), ("public", "Reset")])
        self.assertIn("Topic authorization failed", result["error"])
        self.assertEqual((result["undo"], self.committed("readers")), ("public,0,1\n", [1, 0, 1]))

        preview = self.preview("earliest", id="others")
        self.assertIn("authorization failed", self.console.call("reset-preview", self.reader, id="others", to="earliest")[1]["error"])
        self.assertIn("authorization failed", self.apply(preview, self.reader, "others")[1]["error"])
        create_acls(self.broker, acl(GROUP, "others", DESCRIBE))
        self.assertEqual([row["outcome"] for row in self.apply(preview, self.reader, "others")[1]["partitions"]], ["Failed"])
        read_only = self.plain_console(self.broker)
        for call in ("reset-preview", "reset"):
            self.assertEqual(read_only.call(call, id="others", to="earliest", plan=preview["plan"], previous=preview["previous"])[0], 403)
        self.assertEqual(self.committed("others"), [1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
