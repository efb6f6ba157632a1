#!/usr/bin/env python3
"""Starts a broker with kafka-server-start.sh."""
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from cluster import directory_id
from penstock import BIN, CLUSTER_ID, Broker, free_port, kcat, run, wait_until

START = BIN / "kafka-server-start.sh"


def processes_in(directory):
    def works_there(entry):
        try:
            return (entry / "cwd").readlink() == directory
        except OSError:
            return False

    return [int(entry.name) for entry in pathlib.Path("/proc").glob("[0-9]*") if works_there(entry)]


class ServerStartTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-server-start-"))).resolve()
        self.broker = Broker(self.directory)

    def kill_daemon(self):
        for pid in processes_in(self.directory):
            os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not processes_in(self.directory), 60, "the daemon exits")

    def test_a_daemon_uses_relative_paths_and_overrides_and_logs_when_it_serves(self):
        self.addCleanup(self.kill_daemon)
        run(["env", "-C", self.directory, "LOG_DIR=out", START, "-daemon", "server.properties", "--override", "num.partitions=7"])
        log = self.directory / "out/kafkaServer.out"
        wait_until(lambda: "[KafkaRaftServer nodeId=1] Kafka Server started" in log.read_text(), 60, "the broker is ready")
        kcat(self.broker, "-P", "-t", "orders", input_text="one\n")
        self.assertIn("with 7 partitions", kcat(self.broker, "-L", "-t", "orders").stdout)

    def test_a_broker_that_cannot_serve_fails_without_the_ready_lines(self):
        self.enterContext(socket.create_server(("127.0.0.1", self.broker.port)))
        done = run([START, self.broker.config], check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(str(self.broker.port), done.stderr)
        self.assertNotRegex(done.stderr, "Kafka Server started|RECOVERY to RUNNING")

    def test_an_initial_voter_on_an_empty_volume_does_not_trust_its_empty_log(self):
        shutil.rmtree(self.broker.data)
        ports = (self.broker.controller_port, free_port(), free_port())
        voters = ",".join(f"{node}@127.0.0.1:{port}:{directory_id()}" for node, port in enumerate(ports, start=1))
        with subprocess.Popen([BIN / "penstock-broker", "--config", self.broker.config, "--format-if-empty", "--cluster-id", CLUSTER_ID,
                               "--initial-controllers", voters], stderr=subprocess.DEVNULL) as broker:
            try:
                wait_until((self.broker.data / "__cluster_metadata-0/catching-up").exists, 60, "the voter's guard is on")
            finally:
                broker.kill()

    def test_the_config_file_is_required(self):
        done = run([START], check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("server.properties", done.stderr)


if __name__ == "__main__":
    unittest.main()
