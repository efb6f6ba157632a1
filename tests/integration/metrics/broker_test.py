#!/usr/bin/env python3
"""One broker's metrics: what they count, their bounds, and docs/reference/metrics.md, whose list the broker writes itself."""
import contextlib
import itertools
import os
import pathlib
import time
import unittest
import urllib.error

from watched import PATIENCE, Scrape, batch, call, commit, coordinator, create, produce, wait_for
import kafka_schema
import kafka_wire
from penstock import BIN, BrokerTest, run, wait_until
from secure import Client

DOCS = pathlib.Path(__file__).parents[3] / "docs/reference/metrics.md"
OTHERS = "(others)"


def fetch_request(topic, offset, wait_ms):
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}]
    return kafka_schema.encode_request("Fetch", 12, {"ReplicaId": -1, "MaxWaitMs": wait_ms, "MinBytes": 1, "Topics": topics})


def java_hash(text, value=0):
    for char in text:
        value = (31 * value + ord(char) + 2**31) % 2**32 - 2**31
    return value


class MetricsTest(BrokerTest):
    def test_the_list_is_current_and_has_all_that_is_served(self):
        table = run([BIN / "penstock-broker", "metrics"]).stdout
        self.assertEqual(DOCS.read_text().partition("## Every metric\n\n")[2], table,
                         "put what `penstock-broker metrics` writes at the end of docs/reference/metrics.md")
        create(self.broker, "t", [1])
        for family, kind in Scrape(self.broker).families.items():
            self.assertIn(f"| `{family}` | {kind} |", table)

    def test_traffic_and_where_a_request_has_spent_its_time(self):
        create(self.broker, "t", [1])
        produce(self.broker, "t", 0, batch(7))
        with Client(self.broker.port) as client:
            # The second is done at once and may not overtake the first; the third may not begin beside them.
            client.send(fetch_request("t", 7, 3000) + fetch_request("t", 0, 0) + kafka_schema.encode_request("ListGroups", 0, {}))
            for _ in range(3):
                client.answer()
            scrape = Scrape(self.broker)
            self.assertGreaterEqual(scrape.sum("kafka_server_socket_server_metrics_connection_count", listener="PLAINTEXT"), 1)
        for api, phase in (("Fetch", "handle"), ("Fetch", "send"), ("ListGroups", "queue")):
            self.assertGreater(scrape.sum("penstock_request_phase_seconds_sum", api=api, phase=phase), 0.1, (api, phase))
        self.assertEqual(scrape.values("penstock_request_seconds_count", api="Fetch"), [2])
        self.assertIn(scrape.values("penstock_request_seconds_bucket", api="Fetch", le="0.256"), ([0], [1]))
        self.assertAlmostEqual(scrape.sum("penstock_request_seconds_sum"), scrape.sum("penstock_request_phase_seconds_sum"))
        for name, value in (("bytesin", len(batch(7))), ("bytesout", len(batch(7))), ("messagesin", 7), ("totalfetchrequests", 2)):
            self.assertEqual(scrape.values(f"kafka_server_brokertopicmetrics_{name}_total", topic="t"), [value], name)

    def test_the_process_and_its_disk(self):
        before = time.time()
        scrape = Scrape(self.broker, parts="node")
        self.assertTrue(before - 0.01 <= scrape.sum("penstock_clock_seconds") <= time.time())
        self.assertAlmostEqual(scrape.sum("process_open_fds"), len(os.listdir(f"/proc/{self.broker.process.pid}/fd")), delta=4)
        space = os.statvfs(self.broker.data)
        self.assertEqual(scrape.values("penstock_disk_size_bytes"), [space.f_blocks * space.f_frsize])
        self.assertGreater(scrape.sum("penstock_disk_seconds_sum", op="flush"), 0)
        self.assertEqual(scrape.values("penstock_requests_total"), [])
        self.assertEqual(len(Scrape(self.broker, parts="topics%2Cgroups&parts=requests").values("penstock_metrics_age_seconds")), 3)
        with self.assertRaisesRegex(urllib.error.HTTPError, "400"):
            Scrape(self.broker, parts="nodes")

    def test_a_flood_of_scrapes_keeps_no_probe_out(self):
        with contextlib.ExitStack() as stack:
            # More come before each probe, since one that gets in takes the place of another for good.
            for count in (64, *[4] * 10):
                for _ in range(count):
                    flooder = stack.enter_context(kafka_wire.Connection(self.broker.admin_port))
                    flooder.send(b"GET /metrics?parts=groups,topics HTTP/1.1\r\n\r\n" * 1000)
                with contextlib.suppress(EOFError, ConnectionError):
                    flooder.take(1000)  # It is being served, or was refused.
                self.assertTrue(self.broker.is_ready())

    def test_only_a_broker_asks_for_times_and_not_for_too_many(self):
        create(self.broker, "t", [1])
        produce(self.broker, "t", 0, batch(1, 1234))

        def ask(replica, count):
            topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Timestamp": -2**63}] * count}]
            rows = call(self.broker, "ListOffsets", 10, ReplicaId=replica, TimeoutMs=60000, Topics=topics)["Topics"][0]["Partitions"]
            return [(row["ErrorCode"], row["Timestamp"]) for row in rows]
        self.assertEqual(ask(2, 1), [(0, 1234)])
        self.assertEqual(ask(-1, 1), [(35, -1)])
        self.assertEqual([code == 42 for code, _ in ask(2, 1001)], [False] * 1000 + [True])

    def test_a_coordinator_with_too_much_hides_no_other(self):
        create(self.broker, "t", [1])
        coordinator(self.broker, "a")
        long = "_" * 32_000
        begun = java_hash(long)
        names = (f"{long}{i}" for i in itertools.count() if abs(java_hash(str(i), begun)) % 5 == 0)  # Of the first partition.
        for name in itertools.islice(names, 420):
            commit(self.broker, name, "t", {0: 0})
        commit(self.broker, "c", "t", {0: 0})
        scrape = wait_for([self.broker], "groups", lambda got: got.values("kafka_consumergroup_lag", consumergroup="c"), "it is seen")
        self.assertGreater(scrape.sum("penstock_metrics_left_out_offsets"), 0)


class MarkersTest(BrokerTest):
    overrides = {"transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
                 "transaction.state.log.num.partitions": "1"}

    def test_a_marker_is_no_record_to_wait_for(self):
        create(self.broker, "t", [1])
        coordinator(self.broker, "tx", 1)
        producer = wait_until(lambda: (answer := call(self.broker, "InitProducerId", 5, TransactionalId="tx", TransactionTimeoutMs=60000),
                                       answer["ErrorCode"] == 0 and answer)[1], PATIENCE, "a producer id")
        producer = {key: producer[key] for key in ("ProducerId", "ProducerEpoch")}
        produce(self.broker, "t", 0, kafka_wire.batch(attributes=16, producer=(*producer.values(), 0)), transactional_id="tx")
        self.assertEqual(call(self.broker, "EndTxn", 5, TransactionalId="tx", Committed=True, **producer)["ErrorCode"], 0)
        coordinator(self.broker, "g")
        commit(self.broker, "g", "t", {0: 1})
        scrape = wait_for([self.broker], "groups", lambda got: got.sum("kafka_consumergroup_lag") == 1, "the marker is there")
        self.assertEqual(scrape.values("penstock_consumergroup_lag_seconds"), [0])
        produce(self.broker, "t", 0, batch(1, int(time.time() * 1000) - 50_000))
        scrape = wait_for([self.broker], "groups", lambda got: got.sum("kafka_consumergroup_lag") == 2, "a record follows")
        self.assertGreaterEqual(scrape.sum("penstock_consumergroup_lag_seconds"), 50)


class BoundsTest(BrokerTest):
    overrides = {"penstock.metrics.topics.max": "2", "penstock.metrics.partitions.max": "3"}

    def test_what_has_no_name_is_summed(self):
        for topic in "abcd":
            create(self.broker, topic, [1], [1], [1])
            for partition in range(3):
                produce(self.broker, topic, partition, batch(50 if (topic, partition) == ("c", 1) else 5))
        group = 'a "group"\n' + "é" * 500
        coordinator(self.broker, group)
        for topic in "abcd":
            commit(self.broker, group, topic, {0: 0, 1: 0, 2: 0})
        scrape = wait_for([self.broker], None, lambda got: got.sum("kafka_consumergroup_lag") == 105, "all lag is counted")
        self.assertEqual(scrape.values("kafka_consumergroup_lag", topic="c", partition="1"), [50])
        self.assertEqual(len(scrape.values("kafka_consumergroup_current_offset")), 3)
        self.assertEqual(sorted(scrape.values("kafka_consumergroup_lag_sum")), [15, 30, 60])
        self.assertEqual(len(scrape.values("kafka_log_log_size")), 4)
        self.assertEqual(scrape.values("kafka_log_log_size", topic="c", partition="1"), [len(batch(50))])
        self.assertEqual(scrape.values("kafka_topic_partition_replicas", topic=OTHERS), [12 + 5 - 3])
        self.assertEqual(scrape.sum("kafka_topic_partitions"), 12 + 5)
        self.assertEqual(sorted(scrape.values("kafka_server_brokertopicmetrics_messagesin_total")), [15, 30, 60])


if __name__ == "__main__":
    unittest.main()
