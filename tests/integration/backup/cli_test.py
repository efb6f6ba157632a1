#!/usr/bin/env python3
"""`penstock backup` without an operator: against a broker's admin port, through kubectl, and against the object store itself."""
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import minio  # noqa: E402
import secure  # noqa: E402
from console import Console  # noqa: E402
from penstock import BIN, Broker, free_port, kcat, wait_until  # noqa: E402

RECORDS = "".join(f"record {number}\n" for number in range(100))
CLUSTERS = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters"
OBJECTS = {
    CLUSTERS: {"items": [{"metadata": {"name": "main", "namespace": "default"}, "spec": {"objectStorage": {"bucket": "b"}},
                          "status": {"brokers": [{"pod": "main-0"}]}}]},
    "/api/v1/namespaces/default/pods": {"items": [{
        "metadata": {"name": "main-0", "namespace": "default"}, "spec": {"containers": [{"name": "broker"}]},
        "status": {"podIP": "192.0.2.1", "conditions": [{"type": "Ready", "status": "True"}]}}]}}
# It stands for `kubectl exec`, and runs the command with the address and the files of the test's broker.
KUBECTL = """#!/bin/bash
while [ "$1" != -- ]; do shift; done
shift 2
words=("${{@/--admin-url=*/--admin-url={url}}}")
exec {program} "${{words[@]/--token-file=*/--token-file={token}}}"
"""


class ApiServer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        found = OBJECTS.get(self.path.partition("?")[0])
        body = json.dumps({"metadata": {"resourceVersion": "1"}, **(found or {})}).encode()
        # This user has permissions in one namespace only.
        self.send_response(200 if found else 404 if "/namespaces/" in self.path else 403)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        """The requests are not logged."""


class CommandTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.bucket, self.token = self.directory / "bucket", self.directory / "token"
        self.bucket.mkdir()
        self.token.write_text("a-token-of-this-test\n")
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        self.environment["HOME"] = str(self.directory)

    def start(self, prefix, store=None):
        """Returns the broker, and the options that select it."""
        (self.directory / prefix).mkdir()
        broker = Broker(self.directory / prefix, {"penstock.object.store.prefix": prefix, "penstock.admin.token.file": self.token,
                                                  **(store or {"penstock.object.store.directory": self.bucket})})
        self.addCleanup(broker.stop)
        return broker.start(), ("--admin-url", f"http://127.0.0.1:{broker.admin_port}", "--token-file", self.token)

    def backup(self, *arguments, status=0, answer=""):
        done = subprocess.run([BIN / "penstock", "backup", *arguments], input=answer, capture_output=True, text=True, timeout=120,
                              env=self.environment)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def json(self, *arguments, status=0):
        return json.loads(self.backup(*arguments, "-o", "json", status=status).stdout)

    def names(self, *target):
        return [backup["name"] for backup in self.json("list", *target)["backups"]]

    def test_backups_without_a_name_get_different_names_within_one_second(self):
        source, at_source = self.start("source")
        kcat(source, "-P", "-t", "orders", input_text=RECORDS)
        names = [self.json("create", *at_source)["name"] for _ in range(4)]
        self.assertEqual(len(set(names)), 4)
        self.assertCountEqual(self.names(*at_source), names)

    def test_all_verbs_on_a_broker(self):
        source, at_source = self.start("source")
        kcat(source, "-P", "-t", "orders", input_text=RECORDS)
        self.assertIn("Created backup first: 1 topic", self.backup("create", "first", *at_source).stdout)
        self.assertEqual(self.json("create", "first", *at_source, status=1)["reason"], "NameInUse")
        second = self.json("create", *at_source)
        self.assertEqual((second["result"], second["backup"]["offsets"]), ("Completed", 100))
        self.assertRegex(self.backup("list", *at_source).stdout, r"^NAME .*\nfirst .*\nmanual-\d{8}-\d{6}-[0-9a-f]{6} ")
        self.assertIn("is intact", self.backup("verify", "first", *at_source).stdout)
        self.assertEqual(self.json("verify", "other", *at_source, status=2)["reason"], "BackupNotFound")
        self.assertIn("--token-file", self.backup("list", *at_source[:2], status=1).stderr)

        copy, at_copy = self.start("copy")
        self.assertEqual(self.names("--prefix", "source", *at_copy), ["first", second["name"]])
        self.assertIn("state.dir", self.backup("restore", "first", "--prefix", "source", *at_copy).stdout)
        self.assertEqual(kcat(copy, "-C", "-t", "orders", "-e", "-q").stdout, RECORDS)

        for answer in ("", "n\n"):
            self.backup("delete", "first", *at_source, answer=answer, status=1)
        self.backup("delete", "first", *at_source, answer="y\n")
        self.backup("delete", "first", "--yes", *at_source, status=2)
        self.backup("delete", "first", "--yes", "--ignore-not-found", *at_source)
        self.assertEqual(self.names(*at_source), [second["name"]])

    def test_a_directory_without_a_cluster(self):
        source, at_source = self.start("source")
        kcat(source, "-P", "-t", "orders", input_text=RECORDS)
        self.backup("create", "first", *at_source)
        source.stop()
        store = ("--store", self.bucket / "source")
        self.backup("verify", "first", *store)
        chunk = max((path for path in self.bucket.glob("source/backups/data/**/*") if path.is_file()), key=lambda path: path.stat().st_size)
        chunk.unlink()
        self.assertIn(chunk.name, self.backup("verify", "first", *store, status=2).stderr)
        self.backup("delete", "first", "--yes", *store)
        self.assertEqual([path for path in self.bucket.rglob("*") if path.is_file()], [])

    def test_a_bucket_without_a_cluster(self):
        server = minio.Minio()
        self.addCleanup(server.close)
        source, at_source = self.start("source", server.start().properties())
        kcat(source, "-P", "-t", "orders", input_text=RECORDS)
        self.backup("create", "first", *at_source)
        source.stop()
        store = ("--store", f"s3://{minio.BUCKET}/source", "--endpoint", server.endpoint, "--region", minio.REGION)
        self.assertIn("AWS_ACCESS_KEY_ID", self.backup("list", *store, status=1).stderr)
        self.environment |= {"AWS_ACCESS_KEY_ID": minio.ACCESS_KEY_ID, "AWS_SECRET_ACCESS_KEY": "canary-wrong"}
        self.assertNotIn("canary", self.backup("list", *store, status=1).stderr)
        self.environment["AWS_SECRET_ACCESS_KEY"] = minio.SECRET_ACCESS_KEY
        self.assertEqual(self.json("verify", "first", *store, "--addressing", "path")["backup"]["offsets"], 100)
        self.assertIn("not an IP address", self.backup("list", *store, "--addressing", "virtual-host", status=1).stderr)
        self.backup("delete", "first", "--yes", *store)
        self.assertEqual(self.names(*store), [])

    def test_kubectl_runs_the_command_in_a_pod_that_is_not_reachable(self):
        _, at_source = self.start("source")
        self.backup("create", "first", *at_source)
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), ApiServer))
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.shutdown)
        kubeconfig, kubectl = self.directory / "kubeconfig", self.directory / "kubectl"
        kubeconfig.write_text(json.dumps({
            "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}]}))
        kubectl.write_text(KUBECTL.format(program=BIN / "penstock", url=at_source[1], token=self.token))
        kubectl.chmod(0o755)
        self.environment |= {"PATH": f"{self.directory}:{os.environ['PATH']}", "KUBECONFIG": str(kubeconfig)}
        self.assertEqual(self.names(), ["first"])
        self.assertIn("is intact", self.backup("verify", "first", "--timeout", "60").stdout)
        self.assertIn("Backup:    first", self.backup("describe", "first").stdout)
        for verb in ("verify", "describe"):
            self.assertEqual(self.backup(verb, "other", status=2).stderr.count("error:"), 1)
        self.backup("delete", "first", answer="y\n")
        self.assertEqual(self.names(*at_source), [])

    def test_an_admin_port_with_tls(self):
        keys = self.directory / "keys"
        keys.mkdir()
        ca = secure.Identity(self.directory, "ca")
        node = secure.Identity(self.directory, "node", ca)
        for name, path in (("ca.crt", ca.certificate), ("tls.crt", node.certificate), ("tls.key", node.key)):
            (keys / name).symlink_to(path)
        (keys / "phase").write_text("require")
        monitor_port = free_port()
        broker = Broker(self.directory, {
            "penstock.object.store.directory": self.bucket, "penstock.nodes.tls.dir": keys, "inter.broker.listener.name": "NODES",
            "listeners": ",".join(f"{name}://127.0.0.1:{free_port()}" for name in ("PLAINTEXT", "NODES", "CONTROLLER")),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "penstock.monitor.listener": f"127.0.0.1:{monitor_port}"})
        url, broker.admin_port = f"127.0.0.1:{broker.admin_port}", monitor_port
        self.addCleanup(broker.stop)
        broker.start()
        self.assertIn("--tls-dir", self.backup("list", "--admin-url", f"http://{url}", status=1).stderr)
        self.assertEqual(self.names("--admin-url", f"https://{url}", "--tls-dir", keys), [])

    def test_the_console_shows_the_age_of_the_last_backup(self):
        source, at_source = self.start("source")
        console = Console(source.bootstrap, {1: source})
        self.addCleanup(console.stop)
        self.backup("create", *at_source)

        def storage_with_backup():
            storage = console.call("pulse")[1].get("objectStorage")
            return storage and storage["backupAgeMs"] is not None and storage
        storage = wait_until(storage_with_backup, 60, "the console shows the backup")
        self.assertGreaterEqual(storage.pop("backupAgeMs"), 0)
        self.assertGreaterEqual(storage.pop("checkAgeMs"), 0)
        self.assertEqual(storage, {"errors": {}, "failing": False, "uploadLagBytes": 0})

    def test_ambiguous_options_are_rejected(self):
        self.environment["KUBECONFIG"] = str(self.directory / "none")
        for arguments, message in ((("delete", "a", "--store", self.bucket, "-n", "kafka"), "cannot be combined with --namespace"),
                                   (("delete", "a", "--store", ""), "--store must not be empty"),
                                   (("delete", "a", "--store", self.bucket, "-o", "json"), "--output requires --yes"),
                                   (("delete", "../a", "--store", self.bucket), "name"),
                                   (("list", "--store", self.bucket / "mistyped"), "No such file"),
                                   (("restore", "a", "--topic", "b", "--like", "main"), "cannot be combined with --like"),
                                   (("restore", "a", "--topic", "b,c"), "is invalid"),
                                   (("restore", "a", "--topic", "b", "--until", "noon"), "--until must be"),
                                   (("restore", "a", "--admin-url", "x", "--prefix", "p", "--until", "2027-01-02T09:41:00Z"), "--topic"),
                                   (("release-retention", "orders"), "orders"),
                                   (("release-retention", "--topic", ""), "--topic"),
                                   (("restore", "a", "--like", "main"), "--like requires --to")):
            with self.subTest(arguments):
                self.assertIn(message, self.backup(*arguments, status=1).stderr)


if __name__ == "__main__":
    unittest.main()
