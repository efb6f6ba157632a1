#!/usr/bin/env python3
"""`penstock up` and `penstock down`, as an installed package runs them: through a link on the PATH, without a checkout."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from isolation import use_default_ports  # noqa: E402
from penstock import BIN, free_port, wait_until  # noqa: E402

PROGRAMS = ("penstock", "penstock-local", "penstock-operator", "penstock-broker")
ONE_BROKER = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata: {name: mine}
spec:
  replicas: 1
  storage: {size: 1Gi}
"""


def setUpModule():
    use_default_ports()


class UpTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock up ")).resolve()
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.home = self.directory / ".local/state/penstock"
        self.link = self.directory / "bin/penstock"
        self.link.parent.mkdir()
        self.link.symlink_to(BIN.resolve() / "penstock")
        self.environment = {"HOME": str(self.directory), "PATH": f"{self.link.parent}:/usr/bin:/bin",
                            **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}
        self.addCleanup(self.penstock, "down")

    def penstock(self, *arguments, status=0, cwd=None, stdin=""):
        done = subprocess.run([self.link, *arguments], env=self.environment, cwd=cwd or self.directory, input=stdin, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=180)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def manifest(self, text):
        (self.directory / "mine.yaml").write_text(text)
        return "mine.yaml"

    def pid(self, program):
        return int((self.home / f"run/{program}.pid").read_text())

    def processes(self):
        """Returns the runtime, the operator, the console and the brokers of this home."""
        found = []
        for path in pathlib.Path("/proc").glob("[0-9]*/environ"):
            with contextlib.suppress(OSError):
                if f"={self.home}|".encode() in path.read_bytes():
                    found.append(int(path.parent.name))
        return sorted(found)

    def start_in_foreground(self, *arguments):
        process = subprocess.Popen([self.link, "up", *arguments], env=self.environment, cwd=self.directory, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        self.read_until(process, "Press Ctrl-C to stop the cluster")
        return process

    def read_until(self, process, text):
        self.assertTrue(any(text in line for line in process.stdout), text)

    def install_with(self, program, script):
        """Installs a copy of the programs in which `program` is a shell script."""
        self.link.unlink()
        shutil.copy(BIN / "penstock", self.link)
        for name in set(PROGRAMS) - {"penstock", program}:
            (self.link.parent / name).symlink_to(BIN.resolve() / name)
        (self.link.parent / program).write_text(f"#!/bin/sh\n{script}\n")
        (self.link.parent / program).chmod(0o755)

    def test_the_default_cluster_is_found_from_any_directory(self):
        started = self.penstock("up", "--detach")
        self.assertIn("Kafka is at localhost:9092", started)
        self.assertIn("The console is at http://localhost:9640", started)
        status = json.loads(self.penstock("status", "-o", "json", cwd="/"))
        self.assertEqual([broker["ready"] for broker in status["clusters"][0]["brokers"]], [True] * 3)
        produce = next(line for line in started.splitlines() if "echo hello" in line)
        subprocess.run(["bash", "-c", produce], env=self.environment, cwd=self.directory, check=True, timeout=60)
        consumed = self.penstock("kafka-console-consumer", "--topic", "test", "--from-beginning", "--max-messages", "1", cwd="/")
        self.assertIn("hello\n", consumed)

        running = self.processes()
        self.assertEqual(len(running), 6)
        self.assertIn("is already running", self.penstock("up", status=1))
        self.assertIn("is already running", self.penstock("up", "--detach"))
        self.assertIn("quickstart-secure.yaml", self.penstock("up", "--secure", "--detach", status=1))
        self.assertEqual(self.processes(), running)

        self.assertIn("deleted its data", self.penstock("down", "--clean", cwd="/"))
        self.assertEqual(self.processes(), [])
        self.assertEqual(list(self.home.iterdir()), [])

    def test_two_homes_run_side_by_side_on_their_own_ports(self):
        for name, port in (("first", 19092), ("second", 29092)):
            self.environment = {**self.environment, "PENSTOCK_HOME": str(self.directory / name)}
            self.addCleanup(subprocess.run, [self.link, "down"], env=self.environment, capture_output=True, check=True, timeout=180)
            self.assertIn(f"Kafka is at localhost:{port}", self.penstock("up", "--detach", "--port", str(port)))
            self.penstock("produce", "test", "--bootstrap-server", f"localhost:{port}", stdin=name + "\n")
        self.penstock("down")
        self.assertIn("Kafka is at localhost:29092", self.penstock("up", "--detach"))
        for name, port in (("first", 19092), ("second", 29092)):
            consumed = self.penstock("consume", "test", "--exit-at-end", "--bootstrap-server", f"localhost:{port}")
            self.assertEqual([word for word in consumed.split() if word in ("first", "second")], [name])
        self.assertIn("already running on port 29092", self.penstock("up", "--detach", "--port", "39092", status=1))

    def test_the_printed_commands_work_with_only_a_tls_listener_on_9093(self):
        manifest = self.manifest(ONE_BROKER + "  listeners: [{name: tls, port: 9093, tls: {}}]\n")
        output = self.penstock("up", "--detach", "--manifests", manifest)
        self.assertIn("Kafka is at localhost:9093, with TLS.", output)
        self.assertIn("\nrequest.timeout.ms=10000\n", (self.home / "client/client.properties").read_text())
        producer, consumer = (line for line in output.splitlines() if "kafka-console-" in line)
        done = subprocess.run(f"{producer} && {consumer} --max-messages 1", shell=True, env=self.environment, cwd=self.directory, text=True,
                              capture_output=True, timeout=60)
        self.assertEqual(done.stdout, "hello\n", done.stderr)

    def test_it_recovers_from_crashes_and_another_terminal_stops_it(self):
        first = self.start_in_foreground("--manifests", self.manifest(ONE_BROKER))
        log = self.home / "logs/mine-0.log"
        os.truncate(log, 17 << 20)
        os.kill(self.pid("penstock-operator"), signal.SIGKILL)
        self.read_until(first, "penstock-operator was terminated by signal 9")
        wait_until(lambda: len(self.processes()) == 4, 30, "the operator is restarted")
        wait_until(lambda: log.stat().st_size < 1 << 20, 30, "the broker's log is rotated")

        running = self.processes()
        first.kill()
        first.wait()
        second = self.start_in_foreground()
        self.assertEqual(self.processes(), running, "the next run adopts the processes and their manifests")

        self.assertIn("Stopped. The data is kept", self.penstock("down"))
        self.assertEqual(self.processes(), [])
        self.assertEqual(second.wait(30), 0)
        self.assertTrue((self.home / "volumes/default/data-mine-0").is_dir())

        # Commands stay with the local cluster, also once it is deleted.
        (self.directory / ".kube").mkdir()
        (self.directory / ".kube/config").write_text(json.dumps({
            "current-context": "production", "contexts": [{"name": "production", "context": {"cluster": "production"}}],
            "clusters": [{"name": "production", "cluster": {"server": f"http://127.0.0.1:{free_port()}"}}]}))
        apply = ("apply", "-f", self.manifest(ONE_BROKER))
        self.penstock("down")
        self.assertRegex(self.penstock(*apply, status=1), "^Using context penstock-local ")
        self.penstock("down", "--clean")
        self.assertRegex(self.penstock(*apply, status=1), "^penstock apply: the local cluster in .* is not running")
        self.assertIn("Using context production at http://127.0.0.1:", self.penstock(*apply, "--context", "production", status=1))
        self.home.rmdir()
        self.environment["PENSTOCK_HOME"] = str(self.directory / "other")
        self.assertIn("other is not running", self.penstock(*apply, status=1))

    def test_down_stops_orphaned_brokers_and_no_process_that_reuses_a_pid(self):
        self.penstock("up", "--detach", "--manifests", self.manifest(ONE_BROKER))
        for program in ("supervisor", "penstock-local"):
            os.kill(self.pid(program), signal.SIGKILL)
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE, env={"PENSTOCK_HOME": str(self.home)}, start_new_session=True) as other:
            for file in (self.home / "run").glob("*.pid"):
                file.write_text(f"{other.pid}\n")
            self.penstock("down")
        self.assertEqual(other.returncode, 0)
        self.assertEqual(self.processes(), [])

    def test_a_mistake_in_the_manifests_is_reported_and_nothing_stays_running(self):
        for text, cause in ((ONE_BROKER.replace("replicas", "replikas"), r"mine\.yaml: document 1, line 5, spec\.replikas"),
                            (ONE_BROKER + "  config: {no.such.property: 1}\n", r"InvalidConfig: .*no\.such\.property")):
            self.assertRegex(self.penstock("up", "--detach", "--manifests", self.manifest(text), status=1), cause)
            self.assertEqual(self.processes(), [])
        self.assertIn("'nowhere.yaml': No such file", self.penstock("up", "--manifests", "nowhere.yaml", status=1))

    def test_a_port_in_use_is_reported(self):
        with socket.create_server(("127.0.0.1", 9092)):
            self.assertIn("Port 9092 is in use", self.penstock("up", "--detach", status=1))
        self.assertEqual(self.processes(), [])

    def test_a_program_that_exits_or_is_missing_is_reported(self):
        self.install_with("penstock-operator", "echo out of luck; exit 3")
        self.assertRegex(self.penstock("up", "--detach", status=1), r"penstock-operator exited with status 3\..*\n +out of luck")
        self.assertEqual(self.processes(), [])
        (self.link.parent / "penstock-broker").unlink()
        self.assertIn("bin/penstock-broker is missing", self.penstock("up", status=1))

    def test_a_broker_that_crashes_is_reported_with_its_log(self):
        with socket.create_server(("127.0.0.2", 9093)):
            output = self.penstock("up", "--manifests", self.manifest(ONE_BROKER), status=1)
        self.assertRegex(output, r"(?s)Pod mine-0 crashes at startup.*9093.*1 of 1 nodes crash")
        self.assertEqual(self.processes(), [])

    def test_it_starts_once_a_config_that_crashed_the_broker_is_corrected(self):
        # The operator checks the values of only Kafka's configs before the first start.
        text = ONE_BROKER + "  config:\n    penstock.metrics.topics.max: 7d\n"
        self.assertIn("invalid value '7d'", self.penstock("up", "--detach", "--manifests", self.manifest(text), status=1))
        started = self.penstock("up", "--detach", "--manifests", self.manifest(text.replace("7d", "168")))
        self.assertNotIn("crashes at startup", started)

    def test_clean_deletes_only_what_is_proven_to_be_its_own(self):
        (self.home / "logs").mkdir(parents=True)
        (self.home / "logs/diary").write_text("mine")
        self.assertIn("already contains 'logs'", self.penstock("down", "--clean", status=1))
        self.assertIn("already contains 'logs'", self.penstock("up", status=1))
        (self.home / "logs").rename(self.home / "notes")
        self.penstock("up", "--manifests", self.manifest("kind: ["), status=1)
        self.assertTrue((self.home / "state").is_dir())
        (self.home / "client").symlink_to("notes")
        (self.home / ".penstock-deleting").touch()
        self.assertIn("is partly deleted", self.penstock("up", status=1))
        self.penstock("down", "--clean")
        self.assertEqual(sorted(os.listdir(self.home)), ["client", "notes"])
        self.assertEqual((self.home / "notes/diary").read_text(), "mine")

    def test_down_keeps_the_files_of_a_project_in_which_the_runtime_was_started_by_hand(self):
        mine = ["client/client.properties", "logs/app.log", "run/app.pid", "volumes/db/data"]
        for name in mine:
            (self.home / name).parent.mkdir(parents=True)
            (self.home / name).write_text("mine")
        with subprocess.Popen([BIN / "penstock-local", "--home", self.home], stderr=subprocess.DEVNULL) as runtime:
            try:
                wait_until((self.home / "kubeconfig").exists, 30, "the runtime serves")
            finally:
                runtime.terminate()
        self.penstock("down")
        self.assertTrue((self.home / "run/app.pid").exists())
        self.assertIn(f"Kept {self.home}/logs", self.penstock("down", "--clean"))
        self.assertEqual(sorted(str(path.relative_to(self.home)) for path in self.home.rglob("*") if path.is_file()), mine)

    def test_clean_refuses_while_a_runtime_that_was_started_by_hand_is_running(self):
        with subprocess.Popen([BIN / "penstock-local", "--home", self.home], stderr=subprocess.DEVNULL) as runtime:
            try:
                wait_until((self.home / "kubeconfig").exists, 30, "the runtime serves")
                self.assertIn("did not start is running", self.penstock("down", "--clean", status=1))
                self.assertIsNone(runtime.poll())
            finally:
                runtime.terminate()
        self.assertIn("deleted its data", self.penstock("down", "--clean"))
        self.assertEqual(list(self.home.iterdir()), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
