#!/usr/bin/env python3
"""ShareFetch and ShareAcknowledge on the wire: sessions, acquisition, errors, dead letters, quotas and restarts."""
import sys
import unittest
from typing import Any

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock  # noqa: E402
from config_client import GROUP, SET, ConfigClient  # noqa: E402
from kafka_wire import batch, record  # noqa: E402
from odd_client import ERRORS  # noqa: E402
from penstock import wait_until  # noqa: E402

ACCEPT, RELEASE, REJECT, RENEW = 1, 2, 3, 4
Acknowledgement = tuple[int, int, list[int]]  # First offset, last offset, types.


def error(response: Any, field: str = "ErrorCode") -> str:
    return str(ERRORS[response[field]])


def only_partition(response: Any) -> Any:
    (topic,) = response["Responses"]
    (partition,) = topic["Partitions"]
    return partition


def acquired(response: Any) -> list[tuple[int, int, int]]:
    assert error(response) == "NONE", response
    return [(row["FirstOffset"], row["LastOffset"], row["DeliveryCount"])
            for topic in response["Responses"] for partition in topic["Partitions"] for row in partition["AcquiredRecords"]]


class Member(ConfigClient):
    """A member of group g that fetches partition 0 of one topic."""

    def __init__(self, port: int, name: str, topic_id: bytes) -> None:
        super().__init__(port)
        self.name, self.topic_id, self.epoch = name, topic_id, 0

    def request(self, api: str, acks: list[Acknowledgement], fields: dict[str, Any], version: int = 2) -> Any:
        batches = [{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types} for first, last, types in acks]
        topics = [{"TopicId": self.topic_id, "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": batches}]}]
        response = self.call(api, version, {"GroupId": "g", "MemberId": self.name, "ShareSessionEpoch": self.epoch,
                                            "Topics": topics, **fields})
        if error(response) == "NONE":
            self.epoch += 1
        return response

    def fetch(self, *acks: Acknowledgement, version: int = 2, **fields: Any) -> Any:
        defaults = {"MaxWaitMs": 8000, "MinBytes": 1, "MaxBytes": 1 << 20, "MaxRecords": 500, "BatchSize": 500}
        return self.request("ShareFetch", list(acks), {**defaults, **fields}, version)

    def acknowledge(self, *acks: Acknowledgement, **fields: Any) -> str:
        response = self.request("ShareAcknowledge", list(acks), fields)
        return error(response if response["ErrorCode"] else only_partition(response))


class ShareFetchTest(penstock.BrokerTest):
    overrides = {"share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.min.isr": "1",
                 "share.coordinator.state.topic.replication.factor": "1", "group.share.max.share.sessions": "2",
                 "group.share.max.size": "2",
                 "errors.deadletterqueue.auto.create.topics.enable": "true"}

    def setUp(self) -> None:
        super().setUp()
        self.admin = self.enterContext(ConfigClient(self.broker.port))
        self.topic_id = self.admin.create_topics({"jobs": {}})["jobs"]["TopicId"]
        self.configure({"share.auto.offset.reset": "earliest"})
        state = {"GroupId": "g", "Topics": [{"TopicId": self.topic_id, "Partitions": [{"Partition": 0, "StartOffset": -1}]}]}
        self.admin.call("Metadata", 9, {"Topics": [{"Name": "__share_group_state"}], "AllowAutoTopicCreation": True})
        wait_until(lambda: self.admin.call("InitializeShareGroupState", 0, state)["Results"][0]["Partitions"][0]["ErrorCode"] == 0,
                   20, "the share partition is initialized")

    def configure(self, configs: dict[str, str]) -> None:
        self.assertEqual(self.admin.alter(GROUP, {"g": [(key, SET, value) for key, value in configs.items()]})["g"], (0, None))
        wait_until(lambda: all(self.admin.describe(GROUP, "g")[key]["Value"] == value for key, value in configs.items()),
                   10, "the broker has the group configs")

    def member(self, name: str) -> Member:
        member = Member(self.broker.port, name, self.topic_id)
        self.addCleanup(member.socket.close)
        return member

    def produce(self, batches: int, value: bytes = b"job") -> None:
        """Appends batches of five records."""
        records = batch(b"".join(record(delta, value=value) for delta in range(5)), count=5)
        request = {"Acks": -1, "TimeoutMs": 8000, "TopicData": [{"Name": "jobs", "PartitionData": [{"Records": records}]}]}
        for _ in range(batches):
            self.assertEqual(error(self.admin.call("Produce", 9, request)["Responses"][0]["PartitionResponses"][0]), "NONE")

    def test_members_share_records_and_the_state_survives_a_kill(self) -> None:
        self.produce(4)
        one, two = self.member("one"), self.member("two")
        first = one.fetch(MaxRecords=7, BatchSize=5, version=1)
        self.assertEqual((acquired(first), first["AcquisitionLockTimeoutMs"]), ([(0, 4, 1), (5, 9, 1)], 30000))
        self.assertEqual(acquired(two.fetch(MaxRecords=3, ShareAcquireMode=1)), [(10, 12, 1)])
        self.assertEqual(two.acknowledge((0, 4, [ACCEPT])), "INVALID_RECORD_STATE")
        self.assertEqual(two.acknowledge((10, 12, [RENEW])), "INVALID_REQUEST")
        self.assertEqual(two.acknowledge((10, 12, [RENEW]), IsRenewAck=True), "NONE")
        second = one.fetch((0, 2, [ACCEPT, RELEASE, REJECT]), (3, 9, [ACCEPT]), MaxRecords=1, ShareAcquireMode=1)
        self.assertEqual((error(only_partition(second), "AcknowledgeErrorCode"), acquired(second)), ("NONE", [(1, 1, 2)]))
        self.assertEqual(acquired(one.fetch()), [(13, 19, 1)])
        two.socket.close()
        self.assertEqual(acquired(one.fetch()), [(10, 12, 2)])
        self.assertEqual(one.acknowledge((10, 15, [ACCEPT])), "NONE")
        counters = penstock.metrics(self.broker)
        self.assertEqual((counters["penstock_share_acquired_records_total"], counters["penstock_share_sessions"],
                          counters['penstock_share_acknowledged_records_total{type="accept"}']), (24, 1, 14))

        self.broker.kill()
        self.broker.start()
        self.assertEqual(acquired(self.member("three").fetch()), [(1, 1, 2), (16, 19, 1)])

    def test_sessions_and_invalid_requests(self) -> None:
        self.produce(1)
        one, two, three = self.member("one"), self.member("two"), self.member("three")
        self.assertEqual(one.acknowledge(), "INVALID_SHARE_SESSION_EPOCH")
        self.assertEqual(error(one.fetch(ShareSessionEpoch=1)), "SHARE_SESSION_NOT_FOUND")
        for invalid in (one.fetch((0, 0, [ACCEPT])), one.fetch(GroupId=None), one.fetch(MemberId="m" * 37),
                        one.fetch(IsRenewAck=True), one.fetch(ShareAcquireMode=2)):
            self.assertEqual(error(invalid), "INVALID_REQUEST")
        self.assertEqual(acquired(one.fetch()), [(0, 4, 1)])
        self.assertEqual(error(one.fetch(ShareSessionEpoch=7)), "INVALID_SHARE_SESSION_EPOCH")
        unknown = two.fetch(Topics=[{"TopicId": b"?" * 16, "Partitions": [{"PartitionIndex": 0}]}])
        self.assertEqual(error(only_partition(unknown)), "UNKNOWN_TOPIC_ID")
        self.assertEqual(error(three.fetch(MaxWaitMs=0)), "SHARE_SESSION_LIMIT_REACHED")
        self.assertEqual(one.acknowledge((0, 1, [ACCEPT]), ShareSessionEpoch=-1), "NONE")
        self.assertEqual(error(one.fetch()), "SHARE_SESSION_NOT_FOUND")
        self.assertEqual(acquired(three.fetch()), [(2, 4, 2)])

        downgrade = {"FeatureUpdates": [{"Feature": "share.version", "MaxVersionLevel": 0, "UpgradeType": 2}], "timeoutMs": 8000}
        self.assertEqual(error(self.admin.call("UpdateFeatures", 2, downgrade)), "NONE")
        wait_until(lambda: error(three.fetch(MaxWaitMs=0)) == "UNSUPPORTED_VERSION", 10, "share groups are disabled")
        self.assertEqual(penstock.metrics(self.broker)["penstock_share_sessions"], 0)

    def test_dead_letters_and_the_fetch_quota(self) -> None:
        self.configure({"errors.deadletterqueue.topic.name": "jobs", "share.delivery.count.limit": "2"})
        self.produce(1, b"poison")
        one = self.member("one")
        self.assertEqual(acquired(one.fetch()), [(0, 4, 1)])
        self.assertEqual(one.acknowledge((0, 0, [REJECT])), "NONE")
        wait_until(lambda: penstock.metrics(self.broker)["penstock_share_dlq_failed_records_total"] == 1, 10,
                   "a topic without the prefix is refused")

        self.configure({"errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"})
        self.assertEqual(acquired(one.fetch((1, 3, [ACCEPT]), (4, 4, [RELEASE]))), [(4, 4, 2)])
        self.assertEqual(one.acknowledge((4, 4, [RELEASE])), "NONE")
        wait_until(lambda: penstock.metrics(self.broker)["penstock_share_dlq_records_total"] == 2, 20, "both dead letters are written")
        read = {"ReplicaId": -1, "Topics": [{"Topic": "dlq.jobs", "Partitions": [{"PartitionMaxBytes": 10000}]}]}
        letter = only_partition(self.admin.call("Fetch", 12, read))["Records"]
        for text in (b"poison", b"__dlq.errors.offset\x020", b"__dlq.errors.offset\x024", b"Offset delivery count exceeded the threshold."):
            self.assertIn(text, letter)

        quota = {"Entity": [{"EntityType": "client-id", "EntityName": None}], "Ops": [{"Key": "consumer_byte_rate", "Value": 500.0}]}
        self.assertEqual(error(self.admin.call("AlterClientQuotas", 1, {"Entries": [quota]})["Entries"][0]), "NONE")

        def is_throttled() -> bool:
            self.produce(1, b"x" * 2000)
            return bool(one.fetch()["ThrottleTimeMs"] > 0)
        wait_until(is_throttled, 10, "the fetch quota applies")


if __name__ == "__main__":
    unittest.main(verbosity=2)
