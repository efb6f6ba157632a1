"""The listeners of the operator, the console and the broker in IPv6-only, dual-stack and IPv4-only pods.

Each test enters a new network namespace, which stands for the pod.
"""
import http.client
import pathlib
import socket
import subprocess
import tempfile
import unittest

from harness import PATIENCE, kubeconfig
from isolation import enter_network_namespace
from penstock import BIN, wait_until

POD_IP = "fd00:10:244::5"


def status_of(host, port, path):
    connection = http.client.HTTPConnection(host, port, timeout=5)
    try:
        connection.request("GET", path, headers={"Host": "localhost"})
        return connection.getresponse().status
    except OSError:
        return 0
    finally:
        connection.close()


class AddressFamilyTest(unittest.TestCase):
    def setUp(self):
        try:
            enter_network_namespace(as_root=True)
        except OSError as error:
            self.skipTest(f"cannot create a network namespace: {error}")
        directory = tempfile.TemporaryDirectory(prefix="penstock-ipv6-")
        self.addCleanup(directory.cleanup)
        self.home = pathlib.Path(directory.name)

    def add_ipv6(self):
        subprocess.run(["ip", "address", "add", f"{POD_IP}/64", "dev", "lo", "nodad"], check=True)
        # With this setting, a socket on :: accepts IPv4 only if the program asks for it.
        pathlib.Path("/proc/sys/net/ipv6/bindv6only").write_text("1")

    def start(self, program, *arguments):
        with open(self.home / "log", "ab") as log:
            process = subprocess.Popen([BIN / program, *map(str, arguments)], stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def wait_serving(self, process, host, port, path):
        wait_until(lambda: process.poll() is not None or status_of(host, port, path) == 200, PATIENCE, f"{host} serves {path}")
        self.assertIsNone(process.poll(), (self.home / "log").read_text())

    def check_operator_and_console(self, *hosts):
        (self.home / "config").write_text(kubeconfig("http://127.0.0.1:6443"))
        operator = self.start("penstock-operator", "--kubeconfig", self.home / "config", "--health=:8081")
        console = self.start("penstock", "console", "--listen", ":9640", "--bootstrap-server", "127.0.0.1:9092")
        self.wait_serving(operator, "127.0.0.1", 8081, "/healthz")
        self.wait_serving(console, "127.0.0.1", 9640, "/")
        for host in hosts:
            self.assertEqual([status_of(host, 8081, "/healthz"), status_of(host, 8081, "/metrics"), status_of(host, 9640, "/")],
                             [200] * 3, host)

    def start_broker(self, host, admin_host):
        """The operator puts the pod's address into the arguments without brackets."""
        settings = {
            "process.roles": "broker,controller", "node.id": 0, "log.dirs": self.home / "data",
            "controller.listener.names": "CONTROLLER", "controller.quorum.voters": f"0@[{POD_IP}]:9093",
            "listeners": f"PLAINTEXT://{host}:9092,CONTROLLER://{host}:9093",
            "advertised.listeners": f"PLAINTEXT://{POD_IP}:9092,CONTROLLER://{POD_IP}:9093",
            "penstock.admin.listener": f"{admin_host}:9644", "penstock.monitor.listener": f"{admin_host}:9404"}
        config = self.home / "server.properties"
        config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        broker = self.start("penstock-broker", "--config", config, "--format-if-empty", "--cluster-id", "cGVuc3RvY2staXB2Ni10ZQ")
        self.wait_serving(broker, POD_IP, 9404, "/readyz")
        self.assertEqual(status_of(POD_IP, 9644, "/readyz"), 200)

    def test_an_empty_host_serves_both_families(self):
        self.add_ipv6()
        self.check_operator_and_console(POD_IP, "::1", "127.0.0.2")

    def test_an_empty_host_works_where_ipv6_is_disabled(self):
        pathlib.Path("/proc/sys/net/ipv6/conf/all/disable_ipv6").write_text("1")
        self.check_operator_and_console("127.0.0.2")

    def test_a_broker_and_the_console_serve_at_an_ipv6_pod_address(self):
        self.add_ipv6()
        self.start_broker(POD_IP, POD_IP)
        subprocess.run([BIN / "penstock", "topics", "create", "t", "--bootstrap-server", f"[{POD_IP}]:9092"], check=True, timeout=PATIENCE)
        console = self.start("penstock", "console", "--listen", f"[{POD_IP}],127.0.0.1", "--bootstrap-server", f"[{POD_IP}]:9092")
        self.wait_serving(console, POD_IP, 9640, "/")

    def test_the_wildcards_of_a_broker_serve_both_families(self):
        self.add_ipv6()
        self.start_broker("0.0.0.0", "")
        for host in (POD_IP, "127.0.0.2"):
            for port in (9092, 9093, 9404, 9644):
                socket.create_connection((host, port), 5).close()


if __name__ == "__main__":
    unittest.main()
