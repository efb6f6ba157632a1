#!/usr/bin/env python3
"""spec.console in a namespace that enforces `restricted`: it comes and goes, and no broker restarts for it."""
import base64
import http.client
import json
import socket
import ssl
import sys
import unittest
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import ONE_BROKER, READY_SECONDS, NamespaceTest, condition, wait_until  # noqa: E402


class ConsoleTest(NamespaceTest):
    def test_it_shows_the_topics(self):
        self.start_cluster()
        broker = self.uids()["demo-0"]
        self.patch("kafkacluster", "demo", {"console": {}})
        wait_until(lambda: self.get("pod", "demo-console-0"), READY_SECONDS, "its pod")
        self.wait_ready("pod", "demo-console-0")
        address = self.get("pod", "demo-console-0")["status"]["podIP"]
        request = urllib.request.Request(f"http://{address}:9640/api/topics", b"{}",
                                         {"Host": "localhost:9640", "Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as reply:
            self.assertIn('"test"', json.dumps(json.load(reply)))
        self.patch("kafkacluster", "demo", {"console": None})
        self.wait_gone("pod", "demo-console-0")
        self.assertEqual(self.uids()["demo-0"], broker)

    def test_with_tls_it_shows_a_certificate_of_the_clients_ca(self):
        self.start_cluster(manifest=ONE_BROKER.replace("spec:", "spec:\n  console: {tls: {certificateRef: {name: missing}}}", 1))
        def console():
            return condition(self.get("kafkacluster", "demo"), "ConsoleReady")
        wait_until(lambda: console().get("status") == "False" and "missing" in console()["message"], READY_SECONDS, console)
        self.patch("kafkacluster", "demo", {"console": {"tls": {"certificateRef": None}}})
        wait_until(lambda: console().get("status") == "True", READY_SECONDS, console)
        trust = ssl.create_default_context(cadata=base64.b64decode(self.get("secret", "demo-console-tls")["data"]["ca.crt"]).decode())
        address = self.get("pod", "demo-console-0")["status"]["podIP"]
        connection = http.client.HTTPConnection("localhost", 9640)
        connection.sock = trust.wrap_socket(socket.create_connection((address, 9640), 30), server_hostname=f"demo-console.{self.namespace}.svc")
        self.addCleanup(connection.close)
        connection.request("POST", "/api/topics", b"{}", {"Content-Type": "application/json"})
        self.assertIn(b'"test"', connection.getresponse().read())


if __name__ == "__main__":
    unittest.main(verbosity=2)
