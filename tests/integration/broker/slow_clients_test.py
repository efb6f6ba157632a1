#!/usr/bin/env python3
"""Slow clients on real sockets, with the request memory of a broker whose limit is 1 GiB."""
import pathlib
import select
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock
from kafka_wire import MB, Connection, batch, fetch, produce, record

BATCH = produce(batch(record(value=bytes(950_000))))


def error_of(produce_response):
    return int.from_bytes(produce_response[21:23], "big")


class SlowClients(penstock.BrokerTest):
    overrides = {"queued.max.request.bytes": str(256 * MB), "num.partitions": "1"}

    def setUp(self):
        super().setUp()
        penstock.kcat(self.broker, "-P", "-t", "bad", input_text="first")

    def connect(self):
        client = self.enterContext(Connection(self.broker.port))
        client.socket.settimeout(60)
        return client

    def waiting(self):
        return penstock.metrics(self.broker)["penstock_request_memory_waiting"]

    def test_large_requests_that_fit_together_are_all_received_at_once(self):
        request = produce(bytes(20_000_000))
        clients = [self.connect() for _ in range(12)]
        for client in clients:
            client.send(request[:-1])
        self.assertEqual(error_of(self.connect().ask(BATCH)), 0)
        self.assertEqual(penstock.metrics(self.broker)["penstock_request_memory_wait_seconds_count"], 0)

    def test_a_healthy_producer_passes_requests_that_wait_for_memory(self):
        healthy = self.connect()
        request = produce(bytes(20_000_000))
        clients = [self.connect() for _ in range(120)]
        for client in clients:
            client.send(request[:20_000])
        penstock.wait_until(lambda: self.waiting() > 0, 60, "requests wait for memory")
        for _ in range(5):
            self.assertEqual(error_of(healthy.ask(BATCH)), 0)
        self.assertGreater(self.waiting(), 0)
        for client in clients:
            client.socket.close()
        penstock.wait_until(lambda: self.waiting() == 0, 60, "no request waits")

    def test_a_consumer_that_does_not_read_holds_little_in_the_kernel(self):
        producer, consumer = self.connect(), self.connect()
        for _ in range(10):
            self.assertEqual(error_of(producer.ask(BATCH)), 0)
        consumer.send(fetch(0, bytes_max=10 * MB, partition_bytes=10 * MB))
        self.assertTrue(select.select([consumer.socket], [], [], 60)[0])
        self.assertEqual(error_of(producer.ask(BATCH)), 0)
        peer = f":{consumer.socket.getsockname()[1]:04X}"
        rows = [line.split() for table in pathlib.Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()]
        queued = max(int(row[4].split(":")[0], 16) for row in rows if row[1].endswith(f":{self.broker.port:04X}") and row[2].endswith(peer))
        self.assertLess(queued, 1.5 * MB)
        self.assertGreater(len(consumer.answer()), 9_500_000)


if __name__ == "__main__":
    unittest.main(verbosity=2)
