#!/usr/bin/env python3
"""Replicas that catch up have their own connections, and get their share of a fully loaded broker. No timing is asserted."""
import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster
from penstock import BIN, kcat, metrics, run, topics, wait_until
from safety import describe, replica_bytes

CONNECTIONS = 'kafka_server_socket_server_metrics_connection_count{listener="PLAINTEXT"}'


class BulkWorkTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.cluster = Cluster(self.directory, {1: "broker,controller", 2: "broker"}, {"penstock.reactors": "1"})
        self.addCleanup(self.cluster.kill)
        self.leader, self.follower = self.cluster.start().nodes.values()
        topics(self.leader, "--create", "--topic", "live", "--replica-assignment", "1:2", "--config", "min.insync.replicas=2")
        topics(self.leader, "--create", "--topic", "copied", "--replica-assignment", "1")
        kcat(self.leader, "-P", "-t", "copied", "-X", "batch.size=50000", input_text="".join(f"{n:1000}\n" for n in range(20_000)))

    def add_replica(self, *options):
        plan = self.directory / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "copied", "partition": 0, "replicas": [1, 2]}]}))
        run([BIN / "kafka-reassign-partitions.sh", "--bootstrap-server", self.leader.bootstrap, "--execute",
             "--reassignment-json-file", plan, *options])

    def wait_for_connections(self, count):
        wait_until(lambda: metrics(self.leader)[CONNECTIONS] == count, 60, f"the leader has {count} connections")

    def wait_in_sync(self):
        wait_until(lambda: len(describe(self.leader, "copied")[0][1]) == 2, 180, "the new replica is in sync")

    def assert_replicas_equal(self):
        kcat(self.leader, "-P", "-t", "copied", "-X", "acks=all", input_text="last\n")
        self.assertTrue(replica_bytes(self.leader, "copied", 0) == replica_bytes(self.follower, "copied", 0))

    def test_a_copy_has_its_own_connection_until_it_is_in_sync(self):
        self.add_replica("--throttle", 1024)
        wait_until(lambda: any(path.stat().st_size for path in self.follower.data.glob("copied-0/*.log")), 60, "the copy starts")
        self.wait_for_connections(2)
        kcat(self.leader, "-P", "-t", "live", "-X", "acks=all", input_text="meanwhile\n")
        self.add_replica("--additional", "--throttle", 50 << 20)
        self.wait_in_sync()
        self.wait_for_connections(1)
        self.assert_replicas_equal()

    def test_a_replica_is_built_while_producers_send_as_fast_as_they_can(self):
        with contextlib.ExitStack() as stack:
            loads = []
            for topic in "live", "copied":
                size = len(replica_bytes(self.leader, topic, 0))
                loads.append(stack.enter_context(subprocess.Popen([BIN.parent / "tests/bench-load", "--port", str(self.leader.port),
                                                                   "--topic", topic, "--producers", "32", "--seconds", "240"])))
                stack.callback(loads[-1].kill)
                wait_until(lambda topic=topic, size=size: len(replica_bytes(self.leader, topic, 0)) > size, 60, "the load starts")
            self.add_replica()
            self.wait_in_sync()
            self.assertIsNone(loads[0].poll())
        self.assert_replicas_equal()


if __name__ == "__main__":
    unittest.main()
