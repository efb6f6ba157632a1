#!/usr/bin/env python3
"""A disk that takes seconds for each read holds up those alone who want what lies on it."""
import os
import pathlib
import select
import shutil
import struct
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "tests" / "faults")]
import penstock  # noqa: E402
from kafka_wire import *  # noqa: E402,F403
from world import shim  # noqa: E402

LIST_OFFSETS = 2
SLOW_MS = 3_600_000  # The reads wait until the test releases them.
READERS = 60  # Far more than threads that may wait for the disk.


def ask_offset(topic, timestamp):
    partitions = array([int32(0) + int64(timestamp)])
    return request(LIST_OFFSETS, 1, int32(-1) + array([string(topic) + partitions]))


def fetch_from(topic, offset):
    partitions = array([int32(0) + int64(offset) + int32(MB)])
    return request(FETCH, 4, int32(-1) + int32(0) + int32(1) + int32(MB) + b"\0" + array([string(topic) + partitions]))


@unittest.skipIf(os.environ.get("PENSTOCK_SANITIZE"), "a sanitizer's runtime wants to be loaded before everything else")
class SlowDisk(penstock.BrokerTest):
    overrides = {"log.segment.bytes": str(MB)}

    def setUp(self):
        names = tempfile.mkdtemp(prefix="penstock-shim-")
        self.addCleanup(shutil.rmtree, names, ignore_errors=True)
        self.slow, self.readers = pathlib.Path(names) / "slow", pathlib.Path(names) / "readers"
        self.addCleanup(setattr, penstock.Broker, "environment", penstock.Broker.environment)
        penstock.Broker.environment = {"LD_PRELOAD": str(shim()), "FAULT_SHIM_SLOW": str(self.slow),
                                       "FAULT_SHIM_READERS": str(self.readers)}
        super().setUp()
        self.addCleanup(self.slow.unlink, missing_ok=True)  # The broker stops on a quick disk.

    def ask(self, content):
        with Connection(self.broker.port) as client:
            client.socket.settimeout(60)
            return client.ask(content)

    def produced(self, topic, records):
        answer = self.ask(produce(records, topic))
        error = struct.unpack(">h", answer[4 + 4 + 2 + len(topic) + 4 + 4:][:2])[0]
        self.assertEqual(error, NONE, topic)

    def test_readers_of_old_records_hold_up_nobody_else(self):
        for topic, *config in (["old"], ["new"], ["flushed", "--config", "flush.messages=1"]):
            penstock.topics(self.broker, "--create", "--topic", topic, "--partitions", "1", *config)
        large = batch(record(value=bytes(600_000)))
        for _ in range(6):
            self.produced("old", large)
        self.slow.write_text(f"{SLOW_MS} /old-")
        slow = {Connection(self.broker.port) for _ in range(READERS)}
        for i, client in enumerate(slow):
            self.addCleanup(client.socket.close)
            client.send(fetch_from("old", 0) if i % 2 == 0 else ask_offset("old", 1))
        penstock.wait_until(self.readers.exists, 60, "a read waits for the disk")
        small = batch()
        for _ in range(5):
            for topic in ("flushed", "new", "old"):
                self.produced(topic, small)
            self.assertGreater(len(self.ask(fetch_from("new", 0))), len(small))
        answered, _, _ = select.select([client.socket for client in slow], [], [], 0)
        self.assertEqual(answered, [], "these must still be waiting for the disk")
        self.slow.unlink()
        for client in slow:
            client.socket.settimeout(60)
            self.assertGreater(len(client.answer()), 20)
            client.socket.close()
        threads = {line.split()[0] for line in self.readers.read_text().splitlines()}
        self.assertEqual(threads, {"blocking"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
