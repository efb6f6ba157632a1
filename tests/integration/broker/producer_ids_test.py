#!/usr/bin/env python3
"""Short-lived idempotent producers exhaust the memory of neither a running broker nor one that recovers from a crash."""
import os
import pathlib
import re
import struct
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock
from kafka_wire import MB, PRODUCE, Connection, array, batch, data, int16, int32, request, string
from odd_client import OddClient

PARTITIONS = 12
PRODUCERS = int(os.environ.get("PENSTOCK_PRODUCERS", "20000"))
COUNT = "kafka_server_replicamanager_produceridcount"
DELAY = 'penstock_limit_delay_seconds_total{limit="producer_ids"}'


def first_request(producer_id):
    records = data(batch(producer=(producer_id, 0, 0)))
    topic = string("orders") + array([int32(partition) + records for partition in range(PARTITIONS)])
    return request(PRODUCE, 7, string(None) + int16(-1) + int32(30000) + array([topic]))


class ProducerTest(penstock.BrokerTest):
    def setUp(self):
        super().setUp()
        self.client = OddClient(self.broker)
        self.client.topic = "orders"
        self.client.prepare(["orders"], PARTITIONS)
        self.wait_for_leaders()

    def wait_for_leaders(self):
        for partition in range(PARTITIONS):
            self.assertEqual(self.client.takes(batch(), partition=partition), "taken")

    def write_once_each(self, producer_ids):
        with Connection(self.broker.port) as connection:
            connection.socket.settimeout(60)
            for start in range(0, len(producer_ids), 50):
                requests = [first_request(producer_id) for producer_id in producer_ids[start:start + 50]]
                connection.send(b"".join(requests))
                for _ in requests:
                    self.assertEqual(struct.unpack_from(">h", connection.answer(), 24), (0,), "the first partition's error code")

    def crash(self):
        self.broker.kill()
        self.broker.start()
        self.wait_for_leaders()


class Expired(ProducerTest):
    overrides = {"producer.id.expiration.ms": 100, "producer.id.expiration.check.interval.ms": 100}

    def peak_bytes(self):
        status = pathlib.Path(f"/proc/{self.broker.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024

    def test_recovery_needs_no_more_memory_than_running(self):
        self.write_once_each(range(PRODUCERS))
        penstock.wait_until(lambda: not penstock.metrics(self.broker).get(COUNT), 30, "the producers have expired")
        running = self.peak_bytes()
        self.crash()
        print(f"Peak memory: {running // MB} MiB while running, and {self.peak_bytes() // MB} MiB during recovery")
        self.assertLess(self.peak_bytes(), running + 10 * MB * penstock.MEMORY_SCALE)


class Live(ProducerTest):
    overrides = {"penstock.producer.ids.max": 1000 * PARTITIONS}

    def test_producers_above_the_limit_are_delayed_and_stay_idempotent(self):
        self.write_once_each(range(1000))
        self.assertEqual(penstock.metrics(self.broker)[DELAY], 0)
        count = 1000
        while penstock.metrics(self.broker)[DELAY] == 0:
            self.assertLess(count, 2000)
            self.write_once_each(range(count, count + 3))
            count += 3
        self.crash()
        self.assertEqual(penstock.metrics(self.broker)[COUNT], count * PARTITIONS)
        self.assertEqual(self.client.produce(batch(producer=(0, 0, 0))), "at 1", "the retry is recognized")


if __name__ == "__main__":
    unittest.main()
