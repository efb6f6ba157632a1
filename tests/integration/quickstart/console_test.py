#!/usr/bin/env python3
"""spec.console: the operator runs, changes and removes the console, and no broker restarts for it."""
import base64
import contextlib
import ssl
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from console import ask  # noqa: E402
from local_cluster import LocalClusterTest  # noqa: E402
from penstock import wait_until  # noqa: E402

LISTENERS = """
  listeners:
  - {name: plain, port: 9092}
  - {name: tls, port: 9094, tls: {}, authentication: [{type: ScramSha512}]}
"""


def answer(call, values=None, headers=None, tls=None):
    with contextlib.suppress(OSError):
        return ask("localhost:9640", call, values, headers, tls)
    return None, {}


class PlainTest(LocalClusterTest):
    changes = (("replicas: 3", "replicas: 1"), ("replicationFactor: 3", "replicationFactor: 1"), ("Replicas: 2", "Replicas: 1"))

    def ask_for(self, console):
        self.write(self.cluster_file, self.cluster_text.replace(*self.changes[0]) + console)

    def condition(self):
        conditions = self.api("/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo")["status"]["conditions"]
        return next((f"{one['status']} {one['message']}" for one in conditions if one["type"] == "ConsoleReady"), "")

    def test_it_comes_changes_and_goes(self):
        pid = self.brokers()[0]["pid"]
        record, host = {"topic": "test", "value": "hello"}, {"Host": "kafka.example.com"}
        self.ask_for("  console: {access: ReadOnly}\n")
        wait_until(lambda: answer("topic", {"name": "test"})[0] == 200, 60, "the console shows the topic")
        self.assertEqual((answer("produce", record)[0], answer("session", {}, host)[0]), (403, 403))
        self.ask_for("  console: {access: ReadWrite, hosts: [kafka.example.com]}\n")
        wait_until(lambda: answer("produce", record, host)[0] == 200, 60, "it produces")
        wait_until(lambda: self.condition() == "True The console is available at http://demo-console.default.svc:9640", 60,
                   "the status says so")
        self.ask_for("  console: {tls: {certificateRef: {name: missing}}}\n")
        wait_until(lambda: self.condition().startswith("False spec.console: failed to load the certificate from Secret missing"), 60,
                   "the status says what is missing")
        self.ask_for("  console: {tls: {}}\n")
        wait_until(lambda: self.condition().startswith("True The console is available at https://"), 60, "it has a certificate")
        authority = base64.b64decode(self.api("/api/v1/namespaces/default/secrets/demo-console-tls")["data"]["ca.crt"]).decode()
        wait_until(lambda: answer("topics", tls=ssl.create_default_context(cadata=authority))[0] == 200, 60, "it is trusted")
        self.ask_for("")
        wait_until(lambda: not self.condition(), 60, "the condition has gone")
        wait_until(lambda: len(self.api("/api/v1/namespaces/default/pods")["items"]) == 1, 60, "its pod has gone")
        self.assertEqual(self.brokers()[0]["pid"], pid)


class LoginTest(LocalClusterTest):
    changes = (*PlainTest.changes, ("  storage:", f"  console: {{}}{LISTENERS}  storage:"))

    def test_it_takes_the_listener_with_logins_and_trusts_its_certificate(self):
        wait_until(lambda: answer("session")[1].get("needsLogin"), 60, "the console asks for a login")
        # A broker may be a moment behind with the certificate that names this machine.
        wait_until(lambda: "SCRAM" in answer("login", {"user": "nobody", "password": "none"})[1].get("error", ""), 60,
                   "the broker refuses, not the handshake")


if __name__ == "__main__":
    unittest.main(verbosity=2)
