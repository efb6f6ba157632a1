"""Brokers with the variables of ZooKeeper mode, and the tests that run with both a fake and a real ZooKeeper."""
import os
import pathlib
import re
import subprocess
import tempfile

from penstock import BIN, wait_until
from ports import free_port

# The settings of sanitizers must reach the broker, and the developer's own Kafka variables must not.
INHERITED = {name: value for name, value in os.environ.items()
             if not re.match("KAFKA_|CLUSTER_ID|.*JAVA|NODE_|BROKER_ID|ZOOKEEPER_|ADVERTISED_|HOST_NAME|PORT$", name)}


class ZooKeeperModeBroker:
    def __init__(self, directory, connect, **variables):
        self.bootstrap = f"127.0.0.1:{free_port()}"
        self.data, self.log_path = directory / "data", directory / "broker.log"
        # The controller's default port, 9093, is not free on every host.
        self.environment = {**INHERITED, "KAFKA_ZOOKEEPER_CONNECT": connect, "KAFKA_LOG_DIRS": str(self.data),
                            "KAFKA_LISTENERS": f"PLAINTEXT://{self.bootstrap},CONTROLLER://127.0.0.1:{free_port()}",
                            "KAFKA_PENSTOCK_ADMIN_LISTENER": "", **variables}
        self.process = None

    def start(self):
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen([BIN / "penstock-broker", "--from-environment"], env=self.environment, stderr=log)
        return self

    def log(self):
        return self.log_path.read_text()

    def wait_ready(self):
        wait_until(lambda: self.process.poll() is not None or "] started" in self.log(), 120, "the broker is ready")
        assert self.process.poll() is None, self.log()
        return self

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()


class SoleBrokerTests:
    """A mixin for a TestCase. Its start_zookeeper() serves `self.port`, and returns an object with create(path)."""

    def setUp(self):
        self.port = free_port()

    def broker(self, chroot="", **variables):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-zookeeper-mode-")))
        broker = ZooKeeperModeBroker(directory, f"127.0.0.1:{self.port}{chroot}", **variables)
        self.addCleanup(broker.kill)
        return broker

    def check_refused(self, broker, cause):
        self.assertEqual(broker.process.wait(120), 1)
        self.assertIn(cause, broker.log())
        self.assertNotIn("Kafka Server started", broker.log())

    def test_only_the_first_broker_of_a_chroot_starts_and_it_survives_a_crash(self):
        self.start_zookeeper()
        first = self.broker(KAFKA_BROKER_ID="0").start().wait_ready()
        self.assertNotIn("Cannot verify", first.log())
        self.broker("/another/cluster").start().wait_ready()
        second = self.broker(KAFKA_BROKER_ID="1").start()
        self.check_refused(second, "one of several, because a Penstock broker with another broker.id (the znode /penstock-broker=0)")
        self.assertFalse(second.data.exists())
        self.assertIsNone(first.process.poll())

        first.kill()
        first.start().wait_ready()
        first.process.terminate()
        self.assertEqual(first.process.wait(60), 0)
        self.check_refused(second.start(), "another broker.id")
        self.assertNotIn("Waiting up to", first.start().wait_ready().log())

    def test_a_broker_does_not_start_beside_kafka(self):
        self.start_zookeeper().create("/kafka/brokers/ids/7")
        self.check_refused(self.broker("/kafka/").start(), "because Kafka broker 7 is registered in ZooKeeper")

    def test_one_of_two_brokers_stops_when_zookeeper_starts_after_them(self):
        brokers = [self.broker().start() for _ in range(2)]
        for broker in brokers:
            self.assertIn("Cannot verify that this is the only broker", broker.wait_ready().log())
        self.start_zookeeper()
        (stopped,) = wait_until(lambda: [broker for broker in brokers if broker.process.poll() is not None], 120, "a broker stops")
        self.assertEqual(stopped.process.returncode, 1)
        self.assertIn("appears to be one of several", stopped.log())
