#!/usr/bin/env python3
"""Listeners with TLS, from inside and by node ports, for a KafkaUser of another namespace; what answers a stranger; a running
cluster gets TLS."""
import base64
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_schema  # noqa: E402
import libraries  # noqa: E402
from kubernetes import CLUSTER, ONE_BROKER, ROOT, NamespaceTest, kcat, kubectl, records, wait_until  # noqa: E402
from kubernetes_load import HAS_JAVA, IS_OUR_NODE, client_pod, penstock  # noqa: E402
from outbox import HAS_GO, TOOLS  # noqa: E402

# A kubelet brings a changed Secret within a minute and a half.
FILE_SECONDS = 150
SECURE = """\
  listeners:
  - {name: tls, port: 9094, tls: {}, authentication: [{type: ScramSha512}, {type: MutualTLS}]}
  - {name: nodes, port: 9095, type: NodePort, tls: {}, authentication: [{type: ScramSha512}]}
  authorization: {type: Simple}
  allowedNamespaces: [{name: %s, prefixes: [shop.]}]
"""
APPLICATION = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {clusterRef: {name: demo, namespace: %(cluster)s}, topicName: shop.orders, partitions: 3}
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaUser
metadata: {name: api}
spec:
  clusterRef: {name: demo, namespace: %(cluster)s}
  userName: shop.api
  authentication: {type: ScramSha512}
  authorization:
    acls:
    - {resource: {type: Topic, name: shop., patternType: Prefixed}, operations: [Read, Write]}
"""


def answer_at(host, port, question):
    with socket.create_connection((host, port), 10) as connection:
        connection.sendall(question)
        try:
            return connection.recv(4096)
        except ConnectionError:
            return b""


class SecurityTest(NamespaceTest):
    def status(self):
        return self.get("kafkacluster", "demo")["status"]

    def list_topics_from(self, namespace):
        """By a pod that has nothing but the user's Secret."""
        broker = self.get("pod", "demo-0")["spec"]
        command = ("/opt/kafka/bin/kafka-topics.sh --bootstrap-server $(</user/bootstrap.servers) "
                   "--command-config /user/client.properties --list")
        container = {"name": "client", "command": ["bash", "-c", command], "volumeMounts": [{"name": "user", "mountPath": "/user"}],
                     **{key: broker["containers"][0][key] for key in ("image", "securityContext")}}
        spec = {"restartPolicy": "OnFailure", "securityContext": broker["securityContext"], "containers": [container],
                "volumes": [{"name": "user", "secret": {"secretName": "api"}}]}
        kubectl("-n", namespace, "apply", "-f", "-",
                stdin=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "client"}, "spec": spec}))
        kubectl("-n", namespace, "wait", "pod/client", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=100s")
        return kubectl("-n", namespace, "logs", "client").stdout.split()

    def kcat_options(self, namespace):
        data = json.loads(kubectl("-n", namespace, "get", "secret", "api", "-o", "json").stdout)["data"]
        secret = {key: base64.b64decode(value).decode() for key, value in data.items()}
        trusted = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "ca.crt"
        trusted.write_text(secret["ca.crt"])
        return ["-Xsecurity.protocol=SASL_SSL", f"-Xssl.ca.location={trusted}", f"-Xsasl.mechanism={secret['sasl.mechanism']}",
                f"-Xsasl.username={secret['username']}", f"-Xsasl.password={secret['password']}"]

    def test_a_user_of_another_namespace_comes_in_from_inside_and_outside(self):
        shop = f"{self.namespace}-shop"
        self.create_namespace(shop)
        self.start_cluster(manifest=CLUSTER + SECURE % shop)
        self.assertEqual(self.status()["nodeTLS"], "require")
        pods = self.uids()
        kubectl("-n", shop, "apply", "-f", "-", stdin=APPLICATION % {"cluster": self.namespace})
        kubectl("-n", shop, "wait", "--for=condition=Ready", "kafkatopic/orders", "kafkauser/api", "--timeout=60s")
        self.assertEqual(self.list_topics_from(shop), ["shop.orders"])

        address, options = self.status()["listeners"][1]["bootstrapServers"], self.kcat_options(shop)
        for node in range(3):
            port = self.get("service", f"demo-nodes-{node}")["spec"]["ports"][0]["nodePort"]
            own = f"{self.get('pod', f'demo-{node}')['status']['hostIP']}:{port}"
            wait_until(lambda: f"broker {node} at {own}" in kcat(own, *options, "-L", check=False), FILE_SECONDS,
                       f"broker {node} has a certificate for {own}")
        for partition in range(3):
            kcat(address, *options, "-P", "-t", "shop.orders", "-p", str(partition), stdin=f"record-{partition}\n")
        self.assertEqual(sorted(kcat(address, *options, "-C", "-t", "shop.orders", "-e", "-q").split()), records(3))
        self.assertEqual(kcat(address, *options, "-Xsasl.password=wrong", "-L", check=False), "")
        self.assertEqual(self.uids(), pods)

        self.kubectl("patch", "kafkacluster", "demo", "--type=json", "-p", '[{"op":"remove","path":"/spec/listeners/1"}]')
        self.wait_gone("service", "demo-nodes-bootstrap", 2 * FILE_SECONDS)  # When the last broker has restarted without it.

    @unittest.skipUnless(IS_OUR_NODE and HAS_JAVA and HAS_GO, "the pod takes Java, Go and Python from this machine")
    def test_the_secret_is_all_that_java_go_and_python_need(self):
        shop = f"{self.namespace}-shop"
        kubectl("create", "namespace", shop)  # Not restricted, for the paths of this machine.
        self.addCleanup(kubectl, "delete", "namespace", shop, "--timeout=110s")
        inside = "".join(line for line in (SECURE % shop).splitlines(keepends=True) if "NodePort" not in line)
        self.start_cluster(topic=False, manifest=ONE_BROKER + inside)
        topic, user = (APPLICATION % {"cluster": self.namespace}).split("---\n")
        kubectl("-n", shop, "apply", "-f", "-", stdin=topic)
        kubectl("-n", shop, "apply", "-f", "-", stdin=user)
        applied = time.monotonic()
        kubectl("-n", shop, "wait", "--for=condition=Ready", "kafkauser/api", "--timeout=60s")
        print(f"the user was seen Ready {time.monotonic() - applied:.2f} s after it was applied", file=sys.stderr)

        programs, clients = self.enterContext(tempfile.TemporaryDirectory()), ROOT / "tests/e2e/clients"
        subprocess.run(["env", "-C", ROOT / "tests/integration/transactions/franz_go", f"PATH={TOOLS}", "CGO_ENABLED=0", "go", "build",
                        "-o", f"{programs}/write", clients / "write.go"], check=True)
        library = libraries.of_python("kafka-python")
        kubectl("-n", shop, "apply", "-f", "-", stdin=client_pod(programs, clients, library, secret="api"))
        kubectl("-n", shop, "wait", "--for=condition=Ready", "pod/client", "kafkatopic/orders", "--timeout=60s")
        java = (f"echo java | java -cp '{penstock.KAFKA_LIBS}/*' org.apache.kafka.tools.ConsoleProducer --topic shop.orders "
                "--bootstrap-server $(cat /user/bootstrap.servers) --command-config /user/client.properties")
        read = kubectl("-n", shop, "exec", "client", "--", "sh", "-ec",
                       f"{java}; {programs}/write shop.orders go; PYTHONPATH={library} python3 {clients}/read.py shop.orders 2")
        self.assertEqual(sorted(read.stdout.split()), ["go", "java"], read.stderr)

    def test_of_a_cluster_that_asks_for_nothing_only_clients_health_and_metrics_answer(self):
        """No NetworkPolicy counts on the node's own side of the pods' network, so the brokers themselves must refuse."""
        self.start_cluster(topic=False)
        host = self.get("pod", "demo-0")["status"]["podIP"]
        sockets = [line.split() for line in self.in_pod("echo \"$(</proc/net/tcp)\"").stdout.splitlines()[1:]]
        ports = {int(row[1][-4:], 16) for row in sockets if row[3] == "0A" and not row[1].startswith("0100007F")}
        self.assertEqual(ports, {9091, 9092, 9093, 9404, 9644})
        versions = kafka_schema.encode_request("ApiVersions", 0, {})
        self.assertEqual([port for port in sorted(ports) if answer_at(host, port, versions).startswith(b"\0")], [9092])
        for path, open_at in (("/metrics", [9404]), ("/readyz", [9404]), ("/v1/cluster", [])):
            question = f"GET {path} HTTP/1.1\r\nHost: broker\r\n\r\n".encode()
            self.assertEqual([port for port in sorted(ports) if b" 200 " in answer_at(host, port, question)], open_at)

    def test_a_running_cluster_gets_tls_between_its_nodes(self):
        self.start_cluster(manifest=CLUSTER + "  nodeTLS: Disabled\n")
        self.assertNotIn("nodeTLS", self.status())
        self.produce(10)
        self.patch("kafkacluster", "demo", {"nodeTLS": None})
        self.wait_ready("kafkacluster", "demo", 6 * FILE_SECONDS)
        self.assertEqual(self.status()["nodeTLS"], "require")
        self.produce(10, first=10)
        self.assertEqual(self.consume(20), records(20))


if __name__ == "__main__":
    unittest.main(verbosity=2)
