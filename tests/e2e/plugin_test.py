#!/usr/bin/env python3
"""`kubectl penstock` as a person outside of Kubernetes types it: a kubeconfig, and no address of a broker."""
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import BIN, CLUSTER, TOPIC, NamespaceTest, default_ports, free_port, kubectl, wait_until  # noqa: E402

ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PENSTOCK_BOOTSTRAP_SERVERS"}
ENVIRONMENT["PATH"] = f"{BIN}:{os.environ['PATH']}"


class PluginTest(NamespaceTest):
    def setUp(self):
        super().setUp()
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def line(self, words):
        return ["kubectl", "penstock", *map(str, words), "-n", self.namespace]

    def do(self, *words, status=0, stdin="", **variables):
        done = subprocess.run(self.line(words), input=stdin, capture_output=True, text=True, timeout=300,
                              env=ENVIRONMENT | variables, cwd=self.directory)
        self.assertEqual(done.returncode, status, f"{words}\n{done.stdout}{done.stderr}")
        return done

    def start(self, *words, **variables):
        process = subprocess.Popen(self.line(words), stdout=subprocess.PIPE, text=True, env=ENVIRONMENT | variables,
                                   cwd=self.directory, start_new_session=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def stranger(self):
        """Somebody else at the address that broker 0 tells, as the quickstart would be."""
        self.enterContext(default_ports())
        server = socket.create_server(("127.0.0.1", 9092))
        self.addCleanup(server.close)
        server.setblocking(False)
        return server

    def test_verbs_plan_and_bundle_find_their_own_way(self):
        self.start_cluster(manifest=CLUSTER)
        stranger = self.stranger()
        self.assertIn("local port 9092 is in use", self.do("port-forward", status=1).stderr)
        self.assertIn(f"namespace {self.namespace}: demo", self.do("topics", "--kafka", "dem", status=1).stderr)
        self.assertIn("cannot be combined with a bootstrap address",
                      self.do("topics", "--bootstrap-server", "localhost:9092", status=1).stderr)
        self.do("topics", "create", "made", "--partitions", 3)
        self.assertIn("made", self.topics_tool("--list"))
        self.do("produce", "made", "-K", ":", stdin="".join(f"{i}:{i}\n" for i in range(30)))
        # Ctrl-C goes to all that the terminal has started, and the offsets are committed all the same.
        reader = self.start("consume", "made", "--group", "readers", "--from-beginning")
        self.assertEqual(sorted(int(reader.stdout.readline()) for _ in range(30)), list(range(30)))
        os.killpg(reader.pid, signal.SIGINT)
        reader.wait(60)
        self.assertRegex(self.do("groups").stdout, r"readers +Empty +0 +0 ")
        self.assertEqual(self.do("kafka-get-offsets.sh", "--topic", "made").stdout.count("made:"), 3)
        completed = subprocess.run(["kubectl", "__complete", "penstock", "topics", "describe", "-n", self.namespace, "ma"],
                                   capture_output=True, text=True, env=ENVIRONMENT).stdout
        self.assertEqual(completed.split()[0], "made")
        self.assertRaises(BlockingIOError, stranger.accept)
        stranger.close()

        # Only Kafka knows of a topic that has no resource.
        adopting = TOPIC.replace("name: test", "name: made").replace("partitions: 3", "partitions: 5")
        done = self.do("plan", "-f", "-", stdin=adopting, status=2)
        self.assertIn("3 -> 5 partitions", done.stdout)
        self.assertEqual(done.stderr, "")
        self.do("bundle", "-f", "b.tar.gz")
        with tarfile.open(self.directory / "b.tar.gz") as archive:
            files = {one.name.split("/", 1)[1]: archive.extractfile(one).read() for one in archive}
        self.assertEqual(json.loads(files["about.json"])["missing"], [])
        self.assertIn(b"readers", files["kafka/groups.json"])
        self.assertTrue(files["logs/demo-2.log"])

    def test_doctor_and_restart(self):
        self.start_cluster(manifest=CLUSTER)
        report = json.loads(self.do("doctor", "-o", "json").stdout)
        self.assertEqual((report["verdict"], report["topics"]), ("healthy", 1))
        self.do("topics", "create", "odd", "--replication-factor", 2, "--config", "min.insync.replicas=3")
        self.assertIn(f"kubectl -n {self.namespace} exec", self.do("doctor", status=3).stdout)
        finding = json.loads(self.do("doctor", "-o", "json", status=3).stdout)["findings"][0]
        self.assertEqual(finding["reason"], "MinISRAboveReplicas")
        self.assertNotIn("localhost", finding["remedies"][0]["command"])
        self.in_pod(finding["remedies"][0]["command"])
        self.do("doctor")

        port = free_port()
        self.start("console", "--listen", f"127.0.0.1:{port}")
        with self.port_forward(3):
            before = self.uids()
            self.assertIn("2 of 3 pods restarted", self.do("restart", "demo").stderr)
            self.assertEqual([name for name, uid in self.uids().items() if uid == before[name]], [])
            # The port is closed until its forward is started again. Then the first connection is as good as any.
            def connected():
                done = subprocess.run([BIN / "penstock", "topics"], capture_output=True, text=True, env=ENVIRONMENT)
                return "Connection refused" not in done.stderr and done
            done = wait_until(connected, 30, "the ports are forwarded again")
            self.assertIn("test", done.stdout, done.stderr)
        request = urllib.request.Request(f"http://127.0.0.1:{port}/api/topics", b"{}", {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as reply:
            self.assertIn(b'"odd"', reply.read())

    def test_a_login_by_a_program_and_a_kubeconfig_of_two_files(self):
        self.start_cluster()
        self.kubectl("create", "serviceaccount", "person")
        self.kubectl("create", "rolebinding", "person", "--clusterrole=view", f"--serviceaccount={self.namespace}:person")
        self.kubectl("create", "role", "see", "--verb=get,list", "--resource=kafkaclusters.penstock.dev")
        self.kubectl("create", "rolebinding", "see", "--role=see", f"--serviceaccount={self.namespace}:person")
        version = "client.authentication.k8s.io/v1"
        answer = {"apiVersion": version, "kind": "ExecCredential",
                  "status": {"token": self.kubectl("create", "token", "person").stdout.strip(),
                             "expirationTimestamp": "2001-01-01T00:00:00Z"}}
        script = 'echo "$ANSWER"; cat /proc/$PPID/comm >>callers'
        login = {"apiVersion": version, "interactiveMode": "Never", "command": "sh", "args": ["-c", script],
                 "env": [{"name": "ANSWER", "value": json.dumps(answer)}]}
        config = json.loads(kubectl("config", "view", "--minify", "--flatten", "-o", "json").stdout)
        users = [{"name": config.pop("users")[0]["name"], "user": {"exec": login}}]
        (self.directory / "a").write_text(json.dumps(config))
        (self.directory / "b").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", "users": users}))
        files = f"{self.directory}/a:{self.directory}/b"
        self.assertIn("pods/portforward", self.do("topics", status=1, KUBECONFIG=files).stderr)
        self.kubectl("create", "role", "forward", "--verb=get,create", "--resource=pods/portforward")
        self.kubectl("create", "rolebinding", "forward", "--role=forward", f"--serviceaccount={self.namespace}:person")
        self.assertIn("test", self.do("topics", KUBECONFIG=files).stdout)
        (self.directory / "c").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "gone"}))
        self.assertIn("test", self.do("topics", "--context", config["current-context"], KUBECONFIG=f"{self.directory}/c:{files}").stdout)
        callers = self.directory / "callers"
        callers.write_text("")
        self.start("topics", "--watch", KUBECONFIG=files)
        wait_until(lambda: callers.read_text().count("kubectl-pen") > 1, 60, "a token that has ended is asked for again")


if __name__ == "__main__":
    unittest.main(verbosity=2)
