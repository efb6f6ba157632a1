#!/usr/bin/env python3
"""The operator brings a running cluster from plain to TLS and renews the nodes' CA, while Java's producer writes with acks=all.

With PENSTOCK_LONG=1 a broker is killed in each phase, and the cluster goes back to plain too.
"""
import base64
import os
import sys
import unittest
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import verifiable  # noqa: E402
from local_cluster import LocalClusterTest  # noqa: E402
from penstock import run  # noqa: E402
from safety import check_acked, wait_and_tell  # noqa: E402

SECONDS = 240
IS_LONG = bool(os.environ.get("PENSTOCK_LONG"))
SECRETS = "/api/v1/namespaces/default/secrets"
SECURE = """\
  listeners:
  - {name: plain, port: 9092}
  - {name: tls, port: 9094, tls: {}, authentication: [{type: MutualTLS}]}
"""


class OperatorTest(LocalClusterTest):
    def cluster(self):
        return self.api("/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo")["status"]

    def secret(self, name):
        """Empty where there is none."""
        found = [one["data"] for one in self.api(SECRETS)["items"] if one["metadata"]["name"] == name]
        return {key: base64.b64decode(value).decode() for data in found for key, value in data.items()}

    def wait(self, condition, what):
        wait_and_tell(condition, SECONDS, lambda: f"{what}: {self.cluster()}\n{self.logs()}")

    def go_to(self, text, goal):
        seen = {self.cluster().get("nodeTLS"), goal}
        self.write(self.cluster_file, text)

        def is_there():
            phase = self.cluster().get("nodeTLS")
            if IS_LONG and phase not in seen and (broker := self.brokers().get(1)) and broker["ready"]:
                seen.add(phase)
                self.kill_broker(1)
            return phase == goal and self.is_ready() and self.cluster()["readyReplicas"] == 3
        self.wait(is_there, f"phase {goal}")

    def files(self, name):
        folder = self.home / name
        folder.mkdir(exist_ok=True)
        for key, text in self.secret(name).items():
            (folder / key).write_text(text)
        return folder

    def lists(self, address, trusted=None, shown=None, seconds=30):
        """Whether kcat gets the metadata. `trusted`, `shown`: folders as Secrets have them."""
        options = trusted and ["security.protocol=ssl", f"ssl.ca.location={trusted}/ca.crt",
                               f"ssl.certificate.location={shown}/tls.crt", f"ssl.key.location={shown}/tls.key"]
        command = ["kcat", "-b", address, "-L", "-m", str(seconds), *(f"-X{one}" for one in options or [])]
        return run(command, check=False).returncode == 0

    def check_who_gets_in(self):
        nodes, clients = self.files("demo-nodes-tls"), self.files("demo-clients-ca")
        run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", "/CN=app",
             "-CA", clients / "tls.crt", "-CAkey", clients / "tls.key", "-out", self.home / "tls.crt", "-keyout", self.home / "tls.key"])
        host = self.brokers()[0]["address"].partition(":")[0]
        self.assertTrue(self.lists("localhost:9094", clients, self.home))
        self.assertTrue(self.lists(f"{host}:9091", nodes, nodes))
        self.assertFalse(self.lists(f"{host}:9091", nodes, self.home, seconds=1))
        self.assertFalse(self.lists(f"{host}:9091", seconds=1))
        with urllib.request.urlopen(f"http://{host}:9404/metrics", timeout=30) as reply:
            self.assertEqual(reply.status, 200)
        # By this the chart's PodMonitor knows.
        self.assertEqual(self.api("/api/v1/namespaces/default/pods/demo-0")["metadata"]["annotations"]["penstock.dev/metrics-port"], "monitor")

    def test_from_plain_to_tls_and_to_another_authority(self):
        writer = verifiable.Writer(self, "test", self.home, 100, *verifiable.Writer.to_all)
        self.addCleanup(writer.kill)
        writer.wait_in_all(3)
        self.go_to(self.cluster_text + SECURE, "require")

        pids = [broker["pid"] for broker in self.brokers().values()]
        former = self.secret("demo-nodes-tls")["ca.crt"]
        self.api(f"{SECRETS}/demo-nodes-ca", "DELETE")
        # Another operator looks at once, and has no connection from before.
        self.kill("penstock-operator")
        self.start_operator()
        self.wait(lambda: former not in self.secret("demo-nodes-tls")["ca.crt"], "the former CA is trusted no more")
        self.write(self.topic_file, self.topic_text.replace("partitions: 3", "partitions: 4"))
        self.wait(lambda: self.status()["topics"][0]["partitions"] == 4, "the operator reaches the brokers")
        self.check_who_gets_in()
        self.assertEqual([broker["pid"] for broker in self.brokers().values()], pids)

        if IS_LONG:
            self.go_to(self.cluster_text, None)
        goal = len(writer.acked) + 20
        self.wait(lambda: len(writer.acked) >= goal, "more records are acknowledged")
        writer.stop()
        check_acked(self, self, "test", writer)


if __name__ == "__main__":
    unittest.main()
