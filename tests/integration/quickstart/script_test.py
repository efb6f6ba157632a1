#!/usr/bin/env python3
"""scripts/quickstart itself: from a checkout that is reached through a symbolic link."""
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from console import ask  # noqa: E402
from isolation import use_default_ports  # noqa: E402
from local_cluster import ROOT  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402

TOPICS = """
apiVersion: penstock.dev/v1alpha1
kind: KafkaTopic
metadata: {name: later}
spec: {clusterRef: {name: demo}, suspend: true}
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaTopic
metadata: {name: mistaken}
spec: {clusterRef: {name: dmeo}}
"""


def setUpModule():
    use_default_ports()


def processes_of(home):
    """Ids of the processes that were started for this home."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            words = (path / "cmdline").read_bytes() + (path / "environ").read_bytes()
        except OSError:
            continue  # It has ended.
        if str(home).encode() in words and int(path.name) != os.getpid():
            found.append(int(path.name))
    return found


def console_in(told):
    return re.search(r"The console is at http://(\S+)", told)[1]


class ScriptTest(unittest.TestCase):
    def test_a_linked_checkout_starts_and_stops(self):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-script-"))
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        (directory / "checkout").symlink_to(ROOT)
        (directory / "bin").symlink_to(BIN)
        home = directory / "home"
        script = directory / "checkout" / "scripts" / "quickstart"
        command = ["env", f"PENSTOCK_HOME={home}", f"PENSTOCK_BIN={directory / 'bin'}"]
        self.addCleanup(run, [*command, ROOT / "scripts" / "quickstart", "--clean"], timeout=120)
        told = run([*command, script, "--detach"], timeout=180).stdout
        self.assertIn("Kafka is at localhost:9092", told)
        self.assertEqual(console_in(told), "localhost:9640")
        os.kill(int((home / "run/penstock.pid").read_text()), 9)

        def shows_the_topic():
            with contextlib.suppress(OSError):
                return ask("localhost:9640", "topic", {"name": "test"})[0] == 200
        wait_until(shows_the_topic, 60, "the console is started again")
        self.assertNotEqual(processes_of(home), [])
        run([BIN / "kafka-console-producer.sh", "--topic", "test"], input_text="hello\n")
        shown = run([BIN / "kafka-console-consumer.sh", "--topic", "test", "--from-beginning", "--max-messages", "1"])
        self.assertEqual(shown.stdout, "hello\n")
        backup = [BIN / "penstock", "backup", "create", "--kubeconfig", home / "kubeconfig"]
        self.assertIn("Created backup first: 1 topic", run([*backup, "first"], timeout=120).stdout)
        # Topics that wait for their author do not keep the cluster from starting.
        (directory / "topics.yaml").write_text(TOPICS)
        run([BIN / "penstock", "apply", "-f", directory / "topics.yaml", "--kubeconfig", home / "kubeconfig"])
        run([*command, script, "--stop"], timeout=120)
        # What is known from before the stop does not count.
        with socket.create_server(("127.0.0.1", 9640)):
            told = run([*command, script, "--detach"], timeout=180).stdout
        self.assertIn("later Suspended", told)
        self.assertEqual(ask(console_in(told), "session")[0], 200, "on another port")
        self.assertRegex(run([BIN / "penstock", "status", "--kubeconfig", home / "kubeconfig"]).stdout,
                         "KafkaCluster default/demo: Ready(, but degraded: .*)?\n")
        run([*command, script, "--stop"], timeout=120)
        wait_until(lambda: not processes_of(home), 30, "all have ended")

    def test_the_lines_that_the_secure_one_prints_work(self):
        home = pathlib.Path(tempfile.mkdtemp(prefix="penstock-script-"))
        self.addCleanup(shutil.rmtree, home, ignore_errors=True)
        command = ["env", f"PENSTOCK_HOME={home}", f"PENSTOCK_BIN={BIN}", ROOT / "scripts" / "quickstart"]
        self.addCleanup(run, [*command, "--clean"], timeout=120)
        home.chmod(0o755)  # As a start without --secure leaves it.
        told = run([*command, "--secure", "--detach"], timeout=180).stdout
        self.assertEqual(home.stat().st_mode & 0o777, 0o700, "the pods' keys lie in it")
        self.assertIn("\nrequest.timeout.ms=10000\n", (home / "client/client.properties").read_text())
        self.assertIn("\nsocket.timeout.ms=10000\n", (home / "client/kcat.conf").read_text())
        # Faster than any person: a broker may be a moment behind with its certificate or the password.
        status = json.loads(run([BIN / "penstock", "status", "--kubeconfig", home / "kubeconfig", "-o", "json"]).stdout)
        for broker in status["clusters"][0]["brokers"]:
            listing = ["kcat", "-F", home / "client/kcat.conf", "-b", broker["address"], "-L"]
            wait_until(lambda: run(listing, check=False).returncode == 0, 60, f"{broker['address']} lets admin in")
        lines = [line for line in told.splitlines() if line.startswith("  ") and "/client/" in line]
        printed = [run(["bash", "-c", f"cd {shlex.quote(str(ROOT))} && {line}"]).stdout for line in lines]
        self.assertEqual([text.removeprefix("__remote_log_metadata\n") for text in printed], ["", "hello\n", "test\n"])
        created = run([BIN / "penstock", "backup", "create", "first", "--kubeconfig", home / "kubeconfig"], timeout=120)
        self.assertIn("Created backup", created.stdout)
        self.assertEqual(ask(console_in(told), "topics")[0], 401)
        password = (home / "client/password").read_text().strip()
        self.assertEqual(ask(console_in(told), "login", {"user": "admin", "password": password})[0], 200)
        self.assertIn("Pass --secure again", run([*command, "--detach"], check=False).stderr)

        # A second cluster on the same port gets another bootstrap address, which its certificate must cover.
        kubeconfig = ("--kubeconfig", home / "kubeconfig")
        run([BIN / "penstock", "backup", "restore", "first", "--like", "demo", "--to", "copy", *kubeconfig], timeout=180)
        clusters = json.loads(run([BIN / "penstock", "status", *kubeconfig, "-o", "json"]).stdout)["clusters"]
        host, port = next(cluster["bootstrapServers"] for cluster in clusters if cluster["name"] == "copy").split(":")

        def certificate():
            return run(["openssl", "x509", "-noout", "-ext", "subjectAltName"], input_text=ssl.get_server_certificate((host, int(port)))).stdout

        wait_until(lambda: f"IP Address:{host}" in certificate(), 60, f"the certificate covers {host}")

    def test_a_mistake_in_the_manifest_is_told_where_one_looks(self):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-script-"))
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        manifest = directory / "cluster.yaml"
        text = (ROOT / "manifests/quickstart.yaml").read_text()
        manifest.write_text(text)
        home = directory / "home"
        command = ["env", f"PENSTOCK_HOME={home}", f"PENSTOCK_BIN={BIN}", f"PENSTOCK_MANIFESTS={manifest}",
                   ROOT / "scripts" / "quickstart"]
        self.addCleanup(run, [*command, "--clean"], timeout=120)
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as running:
            try:
                self.assertTrue(any("Press Ctrl-C to stop the cluster" in line for line in running.stdout), "it has started")
                manifest.write_text(text.replace("  partitions:", "  partitons:"))
                told = next(line for line in running.stdout if "partitons" in line)
                status = run([BIN / "penstock", "status", "--kubeconfig", home / "kubeconfig"]).stdout
            finally:
                running.terminate()
        self.assertRegex(told, r"^cluster\.yaml: document 2, line \d+, spec\.partitons: unknown field in kind KafkaTopic")
        self.assertEqual(status.partition("\n")[0] + "\n", "Not applied: " + told)


if __name__ == "__main__":
    unittest.main()
