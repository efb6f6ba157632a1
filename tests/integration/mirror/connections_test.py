#!/usr/bin/env python3
"""The connections and the fetch sessions that a mirror has to its source."""
import socket
import sys
import threading
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster
from liar import Liar
from mirror_sites import SMALL, WAIT_SECONDS, MirrorTest, ck, replicated, results
from penstock import metrics, wait_until

PARTITIONS = 8
# The coordinator and the fetcher each have one for metadata, and two fetch.
IDLE_CONNECTIONS = 4
FETCH_SESSION_ID_NOT_FOUND = 70
FETCH_API_KEY = 1
# This is longer than the pause after which a mirror compares a topic that it fetches by name.
MUTE_SECONDS = 11


class CountingProxy(Liar):
    """It closes new connections beyond `connections_max`, as Kafka does with max.connections.per.ip."""
    connections_max = 1000
    refused = 0

    def __init__(self, broker, lies):
        self.connections = set()
        super().__init__(broker, lies)

    def verify_request(self, request, client_address):
        if len(self.connections) >= self.connections_max:
            self.refused += 1
            return False
        self.connections.add(request)
        return True

    def disconnect_all(self):
        for connection in list(self.connections):
            # Its thread notices only when the source has answered the current fetch.
            self.connections.discard(connection)
            connection.shutdown(socket.SHUT_RDWR)

    def handle_error(self, request, client_address):
        """The brokers are killed at the end, so the default would print each broken connection."""

    def shutdown_request(self, request):
        self.connections.discard(request)
        super().shutdown_request(request)


class ConnectionsTest(MirrorTest):
    def setUp(self):
        super().setUp()
        cluster = Cluster(self.directory / "source", {1: "broker,controller"}, {**SMALL, **replicated(1)})
        self.source = self.start(cluster)
        self.is_slow, self.empty_responses, self.loses_session = False, 0, threading.Event()
        self.has_topic_ids, self.is_throttled, self.responses_with_records = True, False, 0
        self.proxy = self.enterContext(CountingProxy(cluster.nodes[1], {"Fetch": self.on_fetch, "Metadata": self.on_metadata}))
        self.start_standby()
        self.source.create("orders", PARTITIONS)

    def on_metadata(self, response):
        for topic in [] if self.has_topic_ids else response["Topics"]:
            topic["TopicId"] = bytes(16)

    def on_fetch(self, response):
        self.responses_with_records += any(partition["Records"] for topic in response["Responses"] for partition in topic["Partitions"])
        if self.is_throttled:
            response.update(ThrottleTimeMs=1, Responses=[])
        if not response["Responses"]:
            self.empty_responses += 1
        for partition in (partition for topic in response["Responses"] for partition in topic["Partitions"] if self.is_slow):
            partition["Records"] = b""
        if self.loses_session.is_set() and response["SessionId"] and response["Responses"]:
            self.loses_session.clear()
            response.update(ErrorCode=FETCH_SESSION_ID_NOT_FOUND, SessionId=0, Responses=[])

    def create_with_backlog(self):
        self.is_slow = True
        for partition in range(PARTITIONS):
            self.source.write("orders", 20, partition)
        self.mirror("create", "old", "--source", self.proxy.bootstrap, status=None)

    def assert_copied(self):
        self.is_slow = False
        for partition in range(PARTITIONS):
            self.wait_copied(self.source, "orders", partition)
        self.assertEqual(self.standby.read("orders"), self.source.read("orders"))
        self.assertEqual(metrics(self.standby_cluster.nodes[1])["penstock_mirror_fetch_failures_total"], 0)

    def test_a_backlog_opens_connections_that_close_afterwards(self):
        self.create_with_backlog()
        wait_until(lambda: len(self.proxy.connections) == 2 + PARTITIONS, WAIT_SECONDS, "each partition has a connection")
        self.assert_copied()
        wait_until(lambda: len(self.proxy.connections) == IDLE_CONNECTIONS, WAIT_SECONDS, "the connections are closed")

        # On new connections, each partition fetches its last records again. That is not a backlog.
        self.is_slow, self.responses_with_records = True, 0
        self.proxy.disconnect_all()
        wait_until(lambda: self.responses_with_records >= 2 * PARTITIONS, WAIT_SECONDS, "the mirror compares its copies")
        self.assertLessEqual(len(self.proxy.connections), IDLE_CONNECTIONS)

    def test_a_topic_without_an_id_is_compared_again_after_long_throttling(self):
        self.has_topic_ids = False
        self.source.write("orders", 20)
        self.mirror("create", "old", "--source", self.proxy.bootstrap)
        self.assert_copied()
        wait_until(lambda: len(self.proxy.connections) == IDLE_CONNECTIONS and self.empty_responses >= 4, WAIT_SECONDS, "it is idle")
        self.is_throttled, self.responses_with_records = True, 0
        wait_until(lambda: self.responses_with_records, WAIT_SECONDS, "the mirror fetches the last copied records")
        self.is_throttled = False
        self.source.write("orders", 5)
        self.assert_copied()

    def test_a_late_response_of_a_source_that_fetches_by_name_is_not_appended(self):
        def limit_fetch_as_kafka_2_8(response):
            next(api for api in response["ApiKeys"] if api["ApiKey"] == FETCH_API_KEY)["MaxVersion"] = 12

        def mute_once(response):
            self.on_fetch(response)
            if self.responses_with_records == 1 and any(row["Records"] for topic in response["Responses"] for row in topic["Partitions"]):
                time.sleep(MUTE_SECONDS)

        self.proxy.lies["ApiVersions"] = limit_fetch_as_kafka_2_8
        self.source.write("orders", 20)
        self.mirror("create", "old", "--source", self.proxy.bootstrap)
        self.assert_copied()
        wait_until(lambda: len(self.proxy.connections) == IDLE_CONNECTIONS and self.empty_responses >= 4, WAIT_SECONDS, "it is idle")
        self.responses_with_records, self.proxy.lies["Fetch"] = 0, mute_once
        self.source.write("orders", 1)
        self.assert_copied()
        self.assertGreater(self.responses_with_records, 1)

    def test_a_source_that_limits_connections_causes_no_failure(self):
        self.proxy.connections_max = IDLE_CONNECTIONS + 1
        self.create_with_backlog()
        wait_until(lambda: self.proxy.refused, WAIT_SECONDS, "a connection is refused")
        self.assert_copied()

    def test_idle_partitions_are_left_out_and_still_follow_the_source(self):
        self.mirror("create", "old", "--source", self.proxy.bootstrap)
        wait_until(lambda: self.empty_responses >= 4, WAIT_SECONDS, "responses leave out the partitions")
        self.loses_session.set()
        self.source.write("orders", 5, 3)
        self.assert_copied()
        self.assertFalse(self.loses_session.is_set())
        results(self.source.admin.delete_records([ck.TopicPartition("orders", 3, 2)]))
        self.assert_copied()


if __name__ == "__main__":
    unittest.main()
