#!/usr/bin/env python3
"""Which cluster a command goes to, of two Kubernetes that write down what they are asked."""
import http.server
import json
import os
import pathlib
import select
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from isolation import use_default_ports  # noqa: E402
from penstock import BIN, CLUSTER_ID, Broker  # noqa: E402

TOPIC = "apiVersion: penstock.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: %s}\nspec: {clusterRef: {name: demo}, partitions: 1}\n"


def setUpModule():
    use_default_ports()


class Kubernetes(http.server.BaseHTTPRequestHandler):
    """`server.objects` are by (plural, namespace, name)."""

    def answer(self):
        if self.path.startswith("/api"):  # Some kubectls ask for /version by themselves.
            self.server.asked.append(self.headers["Authorization"])
        parts, objects = self.path.split("?")[0].split("/"), self.server.objects
        ns, plural, *name = parts[parts.index("namespaces") + 1:] if "namespaces" in parts else (None, parts[-1])
        key = (plural, ns, *name)
        if plural in self.server.failures:
            self.send_error(self.server.failures[plural])
            return
        if self.command == "PATCH":
            objects[key] = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            objects[key]["metadata"]["uid"] = "/".join(key)
        if name:
            found = objects.pop(key) if self.command == "DELETE" else objects.get(key)
        else:
            found = {"metadata": {}, "items": [one for key, one in objects.items() if key[0] == plural and ns in (None, key[1])]}
        body = json.dumps(found or {"kind": "Status", "code": 404, "reason": "NotFound"}).encode()
        self.send_response(200 if found else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PATCH = do_DELETE = answer

    def log_message(self, *_):
        pass


class Where(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="penstock-where-"))
        self.addCleanup(shutil.rmtree, self.home, ignore_errors=True)
        self.current, self.other = self.kubernetes(), self.kubernetes()
        servers = {"current": self.current, "other": self.other}
        self.config = {
            "apiVersion": "v1", "kind": "Config", "current-context": "current",
            "clusters": [{"name": name, "cluster": {"server": f"http://127.0.0.1:{one.server_port}"}} for name, one in servers.items()],
            "contexts": [{"name": name, "context": {"cluster": name, "user": "me"}} for name in servers],
            "users": [{"name": "me", "user": {"token": "plain"}}]}
        self.file(".kube/config", json.dumps(self.config))

    def kubernetes(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Kubernetes)
        server.objects, server.asked, server.failures = {}, [], {}
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def file(self, name, text):
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o700)
        return path

    def add(self, server, plural, name, **fields):
        server.objects[plural, "default", name] = {"metadata": {"name": name, "namespace": "default", "uid": name}, **fields}

    def add_cluster(self, server, port=9092):
        self.add(server, "kafkaclusters", "demo", spec={"replicas": 1}, status={"bootstrapServers": f"demo.default.svc:{port}"})

    def kafka(self, server):
        """A broker that is its KafkaCluster, as the local runtime tells of one."""
        broker = Broker(tempfile.mkdtemp(dir=self.home))
        broker.start()
        self.addCleanup(broker.stop)
        self.add_cluster(server, broker.bootstrap.split(":")[1])
        self.add(server, "services", "demo", status={"loadBalancer": {"ingress": [{"ip": "127.0.0.1"}]}})
        return broker

    def do(self, *words, status=0, program="kubectl-penstock", stdin="", **variables):
        environment = {"HOME": str(self.home), "PATH": f"{self.home}/bin:{os.environ['PATH']}", **variables}
        done = subprocess.run([BIN / program, *map(str, words)], input=stdin, capture_output=True, text=True, timeout=120,
                              env=environment, cwd=self.home)
        if status is not None:
            self.assertEqual(done.returncode, status, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def test_a_topic_is_unmanaged_only_if_all_kafkatopics_were_listed(self):
        self.kafka(self.current)
        self.current.objects["kafkaclusters", "default", "demo"]["status"]["clusterId"] = CLUSTER_ID
        self.do("topics", "create", "declared", "foreign", "loose")
        self.add(self.current, "kafkatopics", "renamed", spec={"clusterRef": {"name": "demo"}, "topicName": "declared"})
        self.add(self.current, "kafkatopics", "foreign", spec={"clusterRef": {"name": "other"}})
        listed = json.loads(self.do("topics", "list", "--unmanaged", "-o", "json"))
        self.assertEqual([topic["name"] for topic in listed["topics"]], ["foreign", "loose"])
        self.assertIn("BROKER", self.do("top"))
        for status in (403, 404):
            self.current.failures["kafkatopics"] = status
            self.assertRegex(self.do("topics", "list", "--unmanaged", status=1), r"\Aerror: cannot tell which topics have KafkaTopics")

    def test_prune_leaves_what_the_directory_has_made_in_another_namespace(self):
        for name in ("kept", "dropped"):
            self.file(f"all/{name}.yaml", TOPIC % name)
        for ns in ("prod", "staging"):
            self.do("apply", "-f", "all", "-n", ns)
        (self.home / "all/dropped.yaml").unlink()
        planned = self.do("plan", "-f", "all", "-n", "staging", "--prune", status=None)
        self.assertEqual(("dropped" in planned, "prod" in planned), (True, False), planned)
        self.do("apply", "-f", "all", "-n", "staging", "--prune")
        self.assertEqual(sorted(key[1:] for key in self.current.objects), [("prod", "dropped"), ("prod", "kept"), ("staging", "kept")])

    def test_prune_in_a_namespace_that_a_manifest_names_takes_only_what_named_it(self):
        for name in ("kept", "dropped", "own, namespace: prod", "own-dropped, namespace: prod"):
            self.file(f"all/{name.partition(',')[0]}.yaml", TOPIC % name)
        for ns in ("prod", "staging"):
            self.do("apply", "-f", "all", "-n", ns)
        self.assertNotIn("delete", self.do("plan", "-f", "all", "-n", "staging", "--prune", status=None))
        for name in ("dropped", "own-dropped"):
            (self.home / f"all/{name}.yaml").unlink()
        self.do("apply", "-f", "all", "-n", "staging", "--prune")
        self.assertEqual(sorted(key[1:] for key in self.current.objects),
                         [("prod", "dropped"), ("prod", "kept"), ("prod", "own"), ("staging", "kept")])

    def test_prune_takes_nothing_for_an_empty_file_or_a_namespace_that_is_no_longer_named(self):
        for name in ("one", "two"):
            self.file(f"all/{name}.yaml", TOPIC % f"{name}, namespace: prod")
        self.do("apply", "-f", "all")
        self.file("all/two.yaml", "")
        for command in ("apply", "plan"):
            self.assertIn("two.yaml: the file has no documents", self.do(command, "-f", "all", "--prune", status=1))
        self.file("all/two.yaml", TOPIC % "two")
        self.do("apply", "-f", "all", "-n", "staging", "--prune")
        self.assertEqual(sorted(key[1:] for key in self.current.objects), [("prod", "one"), ("prod", "two"), ("staging", "two")])

    def test_a_login_for_a_kafkacluster_goes_to_no_default_address(self):
        self.kafka(self.current)
        self.file("topic.yaml", TOPIC % "one")
        login = self.file("login", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                          'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";\n')
        with socket.create_server(("127.0.0.1", 0)) as stranger:
            for line in ("bundle -f b.tar.gz", "plan -f topic.yaml", "doctor --patience 1 --timeout 2"):
                self.do(*line.split(), "--command-config", login, "-n", "default", status=None,
                        PENSTOCK_BOOTSTRAP_SERVERS=f"127.0.0.1:{stranger.getsockname()[1]}")
                self.assertEqual(select.select([stranger], [], [], 0)[0], [], line)

    def test_every_command_goes_by_the_context(self):
        self.file("topic.yaml", TOPIC % "one")
        self.file(".penstock/kubeconfig", json.dumps(self.config | {"contexts": self.config["contexts"][:1]}))
        for line in ("status", "apply -f topic.yaml", "plan -f topic.yaml", "restart demo", "bundle", "doctor", "port-forward", "console",
                     "topics delete a", "produce a", "kafka-features describe", "__complete penstock restart"):
            for program in ("penstock", "kubectl-penstock"):
                self.other.asked.clear()
                self.do(*line.split(), "--context", "other", *[""] * line.startswith("__"), status=None, program=program)
                self.assertTrue(self.other.asked, line)
        self.assertIn('no entry named "othr"', self.do("doctor", "--context", "othr", status=1))
        self.assertIn("one", self.do("--context=other", "-n", "default", "status"))
        for name in ("--context", "--namespace", "--kafka", "--kubeconfig"):
            self.assertIn(f"{name} must not be empty", self.do("topics", "delete", "a", name, "", status=1))
        self.assertEqual(self.current.asked, [])

    def test_kubectl_is_told_the_context(self):
        self.add_cluster(self.other)
        self.add(self.other, "pods", "demo-0", spec={"containers": [{"name": "b", "env": [{"name": "PENSTOCK_LOOPBACK_LISTENER"}]}]},
                 status={"containerStatuses": [{"name": "b", "state": {"running": {"startedAt": "t"}}}]})
        self.file("bin/kubectl", '#!/bin/sh\necho "$@" >&2\n')
        self.assertIn("--context=other --namespace=default port-forward", self.do("topics", "--context", "other", status=1))

    def test_in_a_pod_a_kubeconfig_counts_first(self):
        self.do("status", KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT="1")
        self.assertTrue(self.current.asked)

    def test_an_address_and_a_kafkacluster_are_not_mixed_up(self):
        self.kafka(self.current)
        stranger = self.kafka(self.other).bootstrap
        self.assertIn("list --context other'", self.do("topics", "create", "theirs", "--context", "other")
                      + self.do("topics", "describe", "none", "--context", "other", status=1))
        self.assertIn("target cluster is ambiguous", self.do("topics", "delete", "theirs", status=1, PENSTOCK_BOOTSTRAP_SERVERS=stranger))
        self.assertIn("theirs", self.do("topics", "--command-config", "/dev/stdin", stdin=f"bootstrap.servers={stranger}\n"))
        self.assertIn("is also selected", self.do("kafka-producer-perf-test", "--topic", "theirs", "--num-records", 1, "--throughput", 1,
                                              "--record-size", 1, "--producer-props", "acks=1", f"bootstrap.servers={stranger}", status=1))
        self.assertIn("is also selected", self.do("kafka-cluster", "unregister", "--id", 7, "--config",
                                              self.file("theirs", f"bootstrap.servers={stranger}\n"), status=1))
        self.assertIn("cannot be combined with a bootstrap address",
                      self.do("produce", "theirs", "--broker-list", "elsewhere", "-n", "default", status=1))
        self.assertIn("metadata.version", self.do("kafka-features", "describe", "-n", "default"))
        self.assertIn("no KafkaCluster found in namespace typo",
                      self.do("doctor", "-n", "typo", status=1, PENSTOCK_BOOTSTRAP_SERVERS=stranger))

    def test_the_doctor_that_gets_to_no_broker_says_so(self):
        self.add_cluster(self.current)
        self.current.objects["kafkaclusters", "default", "demo"]["status"]["clusterId"] = "not-that-of-localhost"
        self.add(self.current, "pods", "demo-0")
        report = json.loads(self.do("doctor", "-o", "json", "--patience", 1, "--timeout", 2, status=1))
        self.assertEqual(report["verdict"], "unknown")
        self.assertIn("without authentication. Add a listener with authentication", json.dumps(report["unseen"]))

    def test_the_doctor_reports_the_lists_that_it_cannot_read(self):
        self.kafka(self.current)
        self.current.failures = {"pods": 403, "kafkatopics": 403, "kafkausers": 500, "kafkamirrors": 404}
        report = json.loads(self.do("doctor", "-o", "json", "--patience", 1, status=None))
        self.assertEqual([one["what"] for one in report["unseen"] if one["what"].endswith(("pods", "resources"))],
                         ["pods", "KafkaTopic resources", "KafkaUser resources"])

    def test_a_bundle_has_no_log_of_the_quickstart_beside_it(self):
        self.add_cluster(self.current)
        self.file(".penstock/logs/penstock-operator.log", "of another cluster\n")
        self.do("bundle", "-f", "b.tar.gz", "--bootstrap-server", "127.0.0.1:1")
        with tarfile.open(self.home / "b.tar.gz") as archive:
            self.assertEqual([name for name in archive.getnames() if "/logs/" in name], [])

    def test_a_login_program_is_that_beside_its_kubeconfig(self):
        version = "client.authentication.k8s.io/v1"
        for folder in (".", "second"):
            self.file(f"{folder}/login", f"#!/bin/sh\necho {folder} >>{self.home}/ran\nexit 1\n")
        users = [{"name": "me", "user": {"exec": {"apiVersion": version, "interactiveMode": "Never", "command": "./login"}}}]
        files = [self.file("first/config", json.dumps(self.config | {"users": []})),
                 self.file("second/config", json.dumps({"apiVersion": "v1", "kind": "Config", "users": users}))]
        self.do("status", "--context", "other", KUBECONFIG=":".join(map(str, files)))
        self.assertEqual((set(self.other.asked), self.current.asked), ({None}, []), "an http:// server gets no credentials")
        files[0].write_text(files[0].read_text().replace("http://", "https://"))
        self.do("status", "--context", "other", status=None, KUBECONFIG=":".join(map(str, files)))
        self.assertEqual(set((self.home / "ran").read_text().split()), {"second"})


if __name__ == "__main__":
    unittest.main()
