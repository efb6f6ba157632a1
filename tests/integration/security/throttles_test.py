#!/usr/bin/env python3
"""Quotas of bytes, time and connections on a running broker."""
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire  # noqa: E402
import penstock  # noqa: E402
from penstock import wait_until  # noqa: E402
from secure import Client  # noqa: E402

BATCH = kafka_wire.batch(kafka_wire.record(value=b"x" * 2000))


class Throttles(penstock.BrokerTest):
    overrides = {"quota.window.num": 2}

    def setUp(self):
        super().setUp()
        penstock.kcat(self.broker, "-P", "-t", "test", input_text="x" * 2000)
        self.admin = self.connect()

    def connect(self):
        return self.enterContext(Client(self.broker.port))

    def limit(self, key, value, kind="client-id", name="slow"):
        answer = self.admin.call("AlterClientQuotas", 1, Entries=[{"Entity": [{"EntityType": kind, "EntityName": name}],
                                                                   "Ops": [{"Key": key, "Value": value, "Remove": not value}]}])
        self.assertEqual(answer["Entries"][0]["ErrorCode"], 0)

    def produce(self, client, name):
        answer = client.call("Produce", 9, name, Acks=-1, TimeoutMs=9000,
                             TopicData=[{"Name": "test", "PartitionData": [{"Records": BATCH}]}])
        self.assertEqual(answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"], 0)
        return answer["ThrottleTimeMs"]

    def test_a_producer_that_does_not_wait_by_itself_is_made_to(self):
        self.limit("producer_byte_rate", 1500)
        client = self.connect()
        wait_until(lambda: self.produce(client, "slow"), 30, "the quota applies")
        start = time.monotonic()
        wait_ms = self.produce(client, "slow")
        self.assertEqual(self.produce(self.connect(), "other"), 0)
        self.assertTrue(client.is_served())
        self.assertGreaterEqual(time.monotonic() - start, wait_ms / 1000)
        self.assertIn('penstock_throttled_seconds{quota="producer_byte_rate",user="",client="slow"}', penstock.metrics(self.broker))
        self.limit("producer_byte_rate", 0)
        wait_until(lambda: not self.produce(client, "slow"), 30, "the quota has gone")

    def test_a_consumer_gains_nothing_by_a_new_connection(self):
        def fetch():
            return self.connect().call("Fetch", 12, "slow", Topics=[{"Topic": "test", "Partitions": [{"PartitionMaxBytes": 1 << 20}]}])
        self.limit("consumer_byte_rate", 10)
        wait_until(lambda: fetch()["ThrottleTimeMs"], 30, "the quota applies")
        again = fetch()
        self.assertEqual((again["ErrorCode"], again["Responses"]), (0, []))
        self.assertGreater(again["ThrottleTimeMs"], 0)

    def test_a_throttled_consumer_gets_every_record(self):
        self.limit("consumer_byte_rate", 20_000, "user", None)
        for _ in range(25):
            self.produce(self.admin, "other")
        read = penstock.kcat(self.broker, "-C", "-t", "test", "-e", "-q", "-f", "%o ").stdout
        self.assertEqual(read.split(), [str(offset) for offset in range(26)])
        self.assertGreater(penstock.metrics(self.broker)["penstock_throttle_seconds_count"], 0)

    def test_time_counts_too(self):
        self.limit("request_percentage", 0.001)
        client = self.connect()
        self.assertLessEqual(wait_until(lambda: client.call("Metadata", 4, "slow", Topics=None)["ThrottleTimeMs"], 30, "it waits"), 1000)

    def test_an_address_that_connects_too_often_is_refused_for_a_while(self):
        self.limit("connection_creation_rate", 1, "ip", "127.0.0.1")
        wait_until(lambda: not self.connect().is_served(), 30, "it is refused")
        wait_until(lambda: self.connect().is_served(), 30, "it is let in again")


if __name__ == "__main__":
    unittest.main(verbosity=2)
