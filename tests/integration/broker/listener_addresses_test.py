#!/usr/bin/env python3
"""A listener serves every address of its host name. Each test has a private network and a private /etc/hosts."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from penstock import BIN, KAFKA_LIBS, READY_SECONDS, Broker, quick_jvm, run, wait_until

# These are Debian's entries, a duplicate, and an address that the machine does not have.
HOSTS = "127.0.0.1 localhost\n::1 localhost ip6-localhost\n127.0.0.1 localhost\n192.0.2.1 localhost elsewhere\n"
SETUP = "ip link set lo up; mount --bind hosts /etc/hosts; echo ready; exec cat"


class ListenerAddressesTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        (self.directory / "hosts").write_text(HOSTS)
        holder = self.enterContext(subprocess.Popen(["unshare", "--map-root-user", "--mount", "--net", "sh", "-ec", SETUP],
                                                    cwd=self.directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        if holder.stdout.readline() != "ready\n":
            self.skipTest("this user cannot create namespaces")
        self.inside = ("nsenter", f"--target={holder.pid}", "--user", "--preserve-credentials", "--mount", "--net",
                       "env", "RESOLV_MULTI=on")

    def broker(self, host, controller_port=9093):
        broker = Broker(tempfile.mkdtemp(dir=self.directory),
                        {"listeners": f"PLAINTEXT://{host}:9092,CONTROLLER://localhost:{controller_port}"})
        broker.launcher = self.inside
        return broker

    def list_topics(self, host, check=True):
        return run([*self.inside, BIN / "penstock", "topics", "list", "--bootstrap-server", f"{host}:9092"], check=check)

    def start(self, host):
        broker = self.broker(host).start(wait=False)
        self.addCleanup(broker.stop)
        wait_until(lambda: broker.check_running() or self.list_topics(host, check=False).returncode == 0, READY_SECONDS,
                   "the broker serves")

    def failure_of(self, broker):
        done = run([*self.inside, BIN / "penstock-broker", "--config", broker.config], check=False)
        self.assertNotEqual(done.returncode, 0)
        return done.stdout + done.stderr

    def test_both_families_are_served(self):
        self.start("localhost")
        for host in ("127.0.0.1", "[::1]"):
            self.list_topics(host)
        run([*self.inside, "java", *quick_jvm(), "-cp", f"{KAFKA_LIBS}/*", "org.apache.kafka.tools.TopicCommand",
             "--bootstrap-server", "localhost:9092", "--create", "--topic", "from-java"], timeout=120)
        self.assertIn("from-java", run([*self.inside, "kcat", "-b", "[::1]:9092", "-L"]).stdout)

    def test_a_machine_without_ipv6_is_served_on_ipv4(self):
        run([*self.inside, "ip", "-6", "address", "flush", "dev", "lo"])
        self.start("localhost")
        self.list_topics("127.0.0.1")

    def test_a_port_that_is_taken_on_one_address_stops_the_start(self):
        self.start("[::1]")
        self.assertIn("localhost:9092: Address already in use", self.failure_of(self.broker("localhost", 9094)))

    def test_a_name_without_a_local_address_stops_the_start(self):
        self.assertIn("listen on elsewhere:9092", self.failure_of(self.broker("elsewhere")))


if __name__ == "__main__":
    unittest.main()
