#!/usr/bin/env python3
"""The data directories that earlier releases wrote open with all of their content. tests/fixtures/write.py wrote them."""
import json
import pathlib
import sys
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "fixtures")]
from content import records
from penstock import kcat
from programs import FIXTURES, PASSWORDS, FixtureBroker, releases
from secure import Client

TOPIC_AUTHORIZATION_FAILED = 29


class BrokerDataTest(unittest.TestCase):
    maxDiff = None

    def check_users(self, broker):
        for user, mechanism, error in (("alice", "SCRAM-SHA-512", 0), ("bob", "SCRAM-SHA-256", TOPIC_AUTHORIZATION_FAILED)):
            with Client(broker.scram_port) as client:
                self.assertEqual(client.log_in(mechanism, user, PASSWORDS[user])["ErrorCode"], 0)
                self.assertEqual(client.call("Metadata", 4, Topics=[{"Name": "codecs"}])["Topics"][0]["ErrorCode"], error)

    def check(self, release, archive):
        expected = json.loads((FIXTURES / release / "broker.json").read_text())
        broker = FixtureBroker(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")), release)
        broker.extract(FIXTURES / release / archive)
        self.addCleanup(broker.stop)
        self.assertEqual(broker.start().content(), expected)
        if not broker.basic:
            self.check_users(broker)

        # The old log takes new records, and keeps all of them through another start.
        kcat(broker, "-P", "-t", "segments", "-X", "enable.idempotence=true", input_text="appended\n")
        broker.stop()
        *old, new = records(broker.start().bootstrap, "segments")
        self.assertEqual(old, expected["topics"]["segments"]["records"])
        self.assertRegex(new, r"^0@8 .*'appended'")
        broker.stop()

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
