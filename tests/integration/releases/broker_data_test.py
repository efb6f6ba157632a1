#!/usr/bin/env python3
"""The data directories that earlier releases wrote open with all of their content. tests/fixtures/write.py wrote them."""
import json
import pathlib
import struct
import sys
import tempfile
import time
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "fixtures")]
from content import producers_in_memory, records
from kafka_wire import crc32c
from penstock import kcat
from programs import FIXTURES, PASSWORDS, FixtureBroker, releases
from secure import Client
from workload import EVICTED_PRODUCER_ID, send_to_evicted_topic

TOPIC_AUTHORIZATION_FAILED = 29


def renew_evicted_producers(path):
    """Moves the times of the last writes in a `.producers` file to the present, as if the release had just written it.

    Producers expire after producer.id.expiration.ms, which cannot exceed 25 days, so no config keeps those of a fixture.
    The layout is version 0 of docs/internals/formats/producer-snapshot.md.
    """
    page_bytes, footer_bytes, batch_bytes = 4096, 46, 24
    content = bytearray(path.read_bytes())
    footer = len(content) - footer_bytes
    age_ms = time.time_ns() // 1_000_000 - struct.unpack_from(">q", content, len(content) - 8)[0]

    def renew(position):
        struct.pack_into(">q", content, position, struct.unpack_from(">q", content, position)[0] + age_ms)

    def seal(start, size):
        struct.pack_into(">I", content, start, crc32c(content[start + 4:start + size]))

    for page in range(0, footer, page_bytes):
        position = page + 6
        for _ in range(struct.unpack_from(">h", content, page + 4)[0]):
            position += struct.calcsize(">qhiiqq")
            renew(position)
            position += 8
            for _ in range(2):  # An entry ends with two lists of batches.
                position += 1 + content[position] * batch_bytes
        seal(page, page_bytes)
    renew(len(content) - 8)
    seal(footer, footer_bytes)
    path.write_bytes(content)


class BrokerDataTest(unittest.TestCase):
    maxDiff = None

    def check_users(self, broker):
        for user, mechanism, error in (("alice", "SCRAM-SHA-512", 0), ("bob", "SCRAM-SHA-256", TOPIC_AUTHORIZATION_FAILED)):
            with Client(broker.scram_port) as client:
                self.assertEqual(client.log_in(mechanism, user, PASSWORDS[user])["ErrorCode"], 0)
                self.assertEqual(client.call("Metadata", 4, Topics=[{"Name": "codecs"}])["Topics"][0]["ErrorCode"], error)

    def check_evicted_producer(self, broker):
        """A retry gets the offset of the original batch, and the producer then continues with its next sequence."""
        address, before = broker.bootstrap, records(broker.bootstrap, "evicted")
        self.assertNotIn(EVICTED_PRODUCER_ID, producers_in_memory(address, "evicted"))
        self.assertEqual([send_to_evicted_topic(address, EVICTED_PRODUCER_ID, sequence) for sequence in (0, 2)], [0, 2])
        self.assertEqual(records(address, "evicted"), before)
        send_to_evicted_topic(address, EVICTED_PRODUCER_ID, 4)
        self.assertEqual(len(records(address, "evicted")), len(before) + 2)

    def check_checksum(self, broker, archive, expected):
        """One flipped bit raises a log start offset from 3 to 7. Only the release's checksum shows that no records were deleted."""
        broker.extract(archive)
        checkpoint = broker.data / "log-start-offset-checkpoint"
        self.assertIn("\nsegments 0 3\n", checkpoint.read_text())
        checkpoint.write_text(checkpoint.read_text().replace("\nsegments 0 3\n", "\nsegments 0 7\n"))
        self.assertEqual(records(broker.start().bootstrap, "segments"), expected["topics"]["segments"]["records"])
        broker.stop()

    def check(self, release, archive):
        expected = json.loads((FIXTURES / release / "broker.json").read_text())
        broker = FixtureBroker(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")), release)
        broker.extract(FIXTURES / release / archive)
        for path in broker.data.glob("*/*.producers"):
            renew_evicted_producers(path)
        self.addCleanup(broker.stop)
        self.assertEqual(broker.start().content(), expected)
        if not broker.basic:
            self.check_users(broker)
        if broker.version >= 8:
            self.assertNotIn(None, expected["last use"].values())
            self.check_evicted_producer(broker)

        # The old log takes new records, and keeps all of them through another start.
        kcat(broker, "-P", "-t", "segments", "-X", "enable.idempotence=true", input_text="appended\n")
        broker.stop()
        *old, new = records(broker.start().bootstrap, "segments")
        self.assertEqual(old, expected["topics"]["segments"]["records"])
        self.assertRegex(new, r"^0@8 .*'appended'")
        broker.stop()
        if broker.version >= 8:
            self.check_checksum(broker, FIXTURES / release / archive, expected)

    def test_after_a_clean_stop(self):
        for release in releases():
            with self.subTest(release):
                self.check(release, "broker-stopped.tar.gz")

    def test_after_a_kill(self):
        for release in releases():
            with self.subTest(release):
                self.check(release, "broker-killed.tar.gz")


if __name__ == "__main__":
    unittest.main(verbosity=2)
