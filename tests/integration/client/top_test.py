#!/usr/bin/env python3
"""`penstock top`, the console's traffic, and the last use of topics, against real brokers."""
import json
import os
import pathlib
import pty
import select
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_schema
import kafka_wire
from cluster import Cluster
from console import PASSWORDS, Console, create_topics, guarded_broker, produce
from penstock import BIN, run, wait_until

QUICK = {"penstock.traffic.interval.ms": 12_000}
HOSTILE = "a\x1b]0;title\x07\nb"


def write(broker, topic, client):
    data = [{"Name": topic, "PartitionData": [{"Index": 0, "Records": kafka_wire.batch(kafka_wire.record(value=bytes(50_000)))}]}]
    with kafka_wire.Connection(broker.port) as connection:
        connection.ask(kafka_schema.encode_request("Produce", 7, {"Acks": -1, "TimeoutMs": 5000, "TopicData": data}, client=client))


class TopTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-top-")))

    def do(self, *words, **options):
        return run([BIN / "penstock", *words, *self.connection], **options)

    def json(self, *words):
        return json.loads(self.do(*words, "-o", "json").stdout)

    def watch_on_terminal(self, is_enough):
        terminal, device = pty.openpty()
        self.addCleanup(os.close, terminal)
        with subprocess.Popen([BIN / "penstock", "top", "--interval", "1", *self.connection], stdout=device, stderr=device) as top:
            os.close(device)
            shown = bytearray()

            def has_shown_enough():
                while select.select([terminal], [], [], 0)[0]:
                    shown.extend(os.read(terminal, 1 << 16))
                return is_enough(shown)
            try:
                wait_until(has_shown_enough, 60, lambda: f"more than {shown}")
            finally:
                top.kill()
        return shown

    def test_replication_zones_and_a_broker_that_is_down(self):
        cluster = Cluster(self.directory, {1: "broker,controller"}, {**QUICK, "broker.rack": "a"})
        self.addCleanup(cluster.kill)
        first = cluster.start().nodes[1]
        second = cluster.add(2, "broker", {**QUICK, "broker.rack": "b"}).start()
        self.connection = ["--bootstrap-server", first.bootstrap]
        for topic, replicas in (("busy", "1:2"), ("__remote_log_metadata", "1"), ("idle", "1"), ("shared", "1:2")):
            create = ["kafka-topics", "--create", "--if-not-exists", "--topic", topic, "--replica-assignment", replicas]
            wait_until(lambda create=create: self.do(*create, check=False).returncode == 0, 60, "the topic is created")

        def busy_top():
            write(first, "busy", HOSTILE)
            top = self.json("top", "--sort", "in")
            follower = next(row for row in top["brokers"] if row["id"] == 2)
            return (follower["replicationBytesIn"] or 0) > 5000 and top["topics"] and top["clients"][0]["clientId"] == HOSTILE and top
        top = wait_until(busy_top, 60, "the write and its replication are counted")
        self.assertEqual((top["partitions"][0]["topic"], top["users"][0]["principal"], top["complete"]), ("busy", "User:ANONYMOUS", True))
        self.assertGreater(top["crossZoneBytes"], 5000)
        self.assertEqual(set(top["hidden"].values()), {False}, "nothing is hidden, although no consumer group has run yet")
        self.assertIsNone(top["clients"][0]["crossZoneBytes"], "the producer's zone is unknown")

        def unused():
            return self.json("topics", "list", "idle", "shared", "--unused", "1s")
        wait_until(lambda: len(unused()["topics"]) == 2, 60, "both topics have been observed")
        young = self.json("topics", "list", "--unused", "30d")
        self.assertEqual((young["topics"], young["unknownUse"]), ([], ["idle", "shared"]))
        # The write may have come before the brokers began to observe the topic.
        self.assertRegex(self.do("topics", "describe", "busy").stdout, r"Last write: 2\S+( or later)?\nLast read: none since 2")

        second.kill()
        top = self.json("top", "brokers")
        last = top["brokers"][1]
        self.assertEqual((last["id"], last["bytesIn"], top["complete"], "clients" in top), (2, None, False, False))
        self.assertEqual(([row["name"] for row in unused()["topics"]], unused()["unknownUse"]), (["idle"], ["shared"]))
        self.assertNotIn("shared", self.do("topics", "list", "--unused", "1s").stdout)
        self.assertIn("Last write: unknown", self.do("topics", "describe", "shared").stdout)

    def test_acls_and_hostile_client_ids(self):
        broker = guarded_broker(self.directory, QUICK)
        self.addCleanup(broker.stop)
        create_topics(broker, ["secret"])
        produce(broker, "secret", "a\n")
        self.connection = ["--bootstrap-server", broker.bootstrap]
        shown = self.watch_on_terminal(
            lambda text: write(broker, "secret", HOSTILE) or (rb"title\x07\x0ab" in text and text.count(b"BROKER") > 1))
        self.assertNotIn(b"\x1b]", shown)
        for words in (["top", "groups"], ["top", "--sort", "size"], ["top", "--broker", "7"], ["topics", "list", "--unused", "0s"]):
            self.assertEqual(self.do(*words, check=False).returncode, 1, words)

        console = Console(broker.logins, {}, *broker.console_options)
        self.addCleanup(console.stop)
        admin, reader = console.log_in("admin"), console.log_in("reader")
        wait_until(lambda: write(broker, "secret", "spy") or console.call("traffic", admin)[1]["topics"], 60, "the console shows the topic")
        status, hidden = console.call("traffic", reader)
        self.assertEqual((status, hidden["brokers"][0]["bytesIn"], set(hidden["hidden"].values())), (200, None, {True}))
        self.assertNotRegex(json.dumps([hidden, console.call("sizes", reader, withTopics=True)]), "secret|spy|ANONYMOUS")
        self.assertGreater(dict(console.call("sizes", admin, withTopics=True)[1]["topics"])["secret"], 50_000)

        config = self.directory / "reader.properties"
        config.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=org.apache.kafka.common.security."
                          f'scram.ScramLoginModule required username="reader" password="{PASSWORDS["reader"]}";\n')
        self.connection = ["--bootstrap-server", broker.logins, "--command-config", config]
        self.assertRegex(self.do("top").stderr, "(?s)totals are hidden.*DescribeConfigs")


if __name__ == "__main__":
    unittest.main(verbosity=2)
