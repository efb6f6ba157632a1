#!/usr/bin/env python3
"""Runs the Dockerfile, compose.yaml and scripts/in-container with Docker itself, on a daemon that this test starts.

    scripts/test --all packages
    tests/packages/docker_test.py [CLASS[.TEST]...]

It needs root, a Debian mirror, and what `scripts/install-deps` and `scripts/install-tools` install with --package-tests.
Only FromSourceTest compiles Penstock. It saves its image as build/penstock-from-source.tar.
"""
import os
import pathlib
import pty
import signal
import subprocess
import sys
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import compose_files
from build_inputs import DEBIAN_12, DEBIAN_13, PREBUILT, base_archive, base_name, copy_checkout, git_url, prebuilt_checkout
from docker_daemon import private_docker
from packages import DEBIAN_13_IMAGE_BYTES_MAX, ROOT, VERSION
from penstock import run, wait_until

IMAGE = "localhost/penstock:dev"
USER = 54321
WORK = None


def setUpModule():
    global WORK
    if os.geteuid() != 0:
        raise unittest.SkipTest("the Docker daemon needs root")
    archives = {release: base_archive(release) for release in (DEBIAN_12, DEBIAN_13)}
    WORK = unittest.enterModuleContext(private_docker())
    for release, archive in archives.items():
        docker("import", archive, base_name(release))


def docker(*words, timeout=1200):
    return run(["docker", *words], timeout=timeout).stdout


def host_client(brokers):
    client = compose_files.Client("127.0.0.1:9092", {node: {"ports": [], "environment": {}} for node in range(brokers)})
    client.wait_for_brokers()
    return client


class ComposeTest(unittest.TestCase):
    def test_up_builds_the_image_and_three_brokers_keep_their_records(self):
        compose = ["compose", "--file", prebuilt_checkout(WORK / "compose") / "compose.yaml"]
        self.assertEqual(docker("images", "--quiet", IMAGE), "")
        self.addCleanup(docker, *compose, "down", "-v")
        docker(*compose, "up", "-d")
        self.assertEqual(len(host_client(3).produce()[0]["replicas"]), 3)
        self.assertIn("orders", docker(*compose, "exec", "-T", "kafka-0", "kafka-topics.sh", "--list"))
        docker(*compose, "down")
        docker(*compose, "up", "-d")
        self.assertEqual(host_client(3).consume(), compose_files.RECORDS)


class FromSourceTest(unittest.TestCase):
    def test_image_from_a_git_url_serves_the_host_and_fits_the_size_limit(self):
        with git_url(copy_checkout(WORK / "source")) as url:
            docker("build", "-t", IMAGE, url, timeout=7200)
        archive = ROOT / "build/penstock-from-source.tar"
        docker("save", "-o", archive, IMAGE)
        self.assertEqual(docker("run", "--rm", IMAGE, "penstock", "--version"), f"penstock {VERSION}\n")
        docker("run", "-d", "--name", "kafka", "-p", "127.0.0.1:9092:9092", "-v", "kafka-data:/var/lib/penstock", IMAGE)
        self.addCleanup(docker, "rm", "--force", "kafka")
        client = host_client(1)
        docker("exec", "kafka", "kafka-topics.sh", "--bootstrap-server", "localhost:9092", "--create", "--topic", "orders")
        client.produce()
        self.assertEqual(client.consume(), compose_files.RECORDS)
        self.assertLess(archive.stat().st_size, DEBIAN_13_IMAGE_BYTES_MAX)


class InContainerTest(unittest.TestCase):
    """A user without root, who may use Docker, runs scripts/in-container."""

    @classmethod
    def setUpClass(cls):
        cls.checkout = prebuilt_checkout(WORK / "my checkout")
        run(["chown", "-R", f"{USER}:{USER}", cls.checkout, WORK / "docker.sock"])
        WORK.chmod(0o711)
        run(cls.command("true"), "", timeout=1800)

    @classmethod
    def command(cls, *words, variables=()):
        return ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "env", "-i", "--default-signal", "-C", cls.checkout,
                "PATH=/usr/bin", f"HOME={cls.checkout}", f"DOCKER_HOST={os.environ['DOCKER_HOST']}", "PENSTOCK_CONTAINER_ENGINE=docker",
                f"PENSTOCK_BIN={PREBUILT}", *variables, "scripts/in-container", *words]

    def inside(self, *words, variables=(), text="", check=True):
        return run(self.command(*words, variables=variables), text, timeout=300, check=check)

    def tearDown(self):
        self.inside("scripts/quickstart", "--clean")
        self.assertFalse((self.checkout / ".penstock/volumes").exists())
        self.assert_no_container()
        self.assertEqual(run(["find", self.checkout, "!", "-uid", USER]).stdout, "")

    def assert_no_container(self):
        self.assertEqual(docker("ps", "--quiet"), "")

    def test_usable_is_silent(self):
        for variables, status in (([], 0), ([f"DOCKER_HOST=unix://{WORK}/missing.sock"], 1)):
            done = self.inside("--usable", variables=variables, check=False)
            self.assertEqual((done.returncode, done.stdout + done.stderr), (status, ""))

    def test_a_command_keeps_its_arguments_input_and_exit_status(self):
        done = self.inside("sh", "-c", 'cat; echo "$0" $PENSTOCK_IN_CONTAINER; exit 7', "a  b", text="input\n", check=False)
        self.assertEqual((done.returncode, done.stdout), (7, "input\na  b 1\n"))

    def test_a_home_that_would_be_lost_with_the_container_is_refused(self):
        done = self.inside("scripts/quickstart", "--detach", variables=[f"PENSTOCK_HOME={WORK}/home"], check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("the container cannot see", done.stderr)

    def test_the_image_has_the_dependencies_and_its_own_build_directory(self):
        self.assertEqual(self.inside("scripts/install-deps").stdout, "")
        self.inside("sudo", "-n", "true")
        self.inside("cmake", "--preset", "release")
        self.assertTrue((self.checkout / "build/container/release/build.ninja").exists())

    def test_a_detached_cluster_serves_the_host_on_either_network_and_keeps_its_records(self):
        for network in ("host", "bridge"):
            self.inside("scripts/quickstart", "--detach", variables=[f"PENSTOCK_CONTAINER_NETWORK={network}"])
            self.inside(f"{PREBUILT}/kafka-topics.sh", "--create", "--if-not-exists", "--topic", "orders", "--partitions", "3")
            self.assertIn("default/demo", self.inside(f"{PREBUILT}/penstock", "status").stdout)
            if network == "host":
                host_client(3).produce()
            self.assertEqual(host_client(3).consume(), compose_files.RECORDS)
            with urllib.request.urlopen("http://127.0.0.1:9640", timeout=60) as console:
                self.assertIn(b"<html", console.read())
            self.assertIn("Stopped.", self.inside("scripts/quickstart", "--stop").stdout)
            self.assert_no_container()

    def test_tests_have_their_own_port_9092_next_to_the_cluster(self):
        # The real script would compile Penstock.
        (self.checkout / "scripts/test").write_text("#!/bin/sh\nPENSTOCK_HOME=/tmp/second scripts/quickstart --detach\n")
        self.inside("scripts/quickstart", "--detach")
        self.assertIn("Kafka is at localhost:9092", self.inside("scripts/test").stdout)
        self.assertEqual(len(docker("ps", "--quiet").split()), 1)
        host_client(3)

    def test_a_signal_stops_the_cluster_without_a_terminal(self):
        log = WORK / "foreground.log"
        for number in (signal.SIGINT, signal.SIGTERM):
            with open(log, "w") as output:
                process = subprocess.Popen(self.command("scripts/quickstart"), stdin=subprocess.DEVNULL, stdout=output)
            wait_until(lambda: "Press Ctrl-C" in log.read_text(), 300, log.read_text)
            process.send_signal(number)
            self.assertEqual(process.wait(300), 128 + number)
            self.assertIn("Stopping ...", log.read_text())
            self.assert_no_container()

    def test_ctrl_c_stops_the_cluster_in_a_terminal(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, theirs)
        os.set_blocking(ours, False)
        terminal, shown = self.enterContext(open(ours, "r+b", buffering=0)), bytearray()
        process = subprocess.Popen(["setsid", "--ctty", *self.command("scripts/quickstart")], stdin=theirs, stdout=theirs, stderr=theirs)
        wait_until(lambda: shown.extend(terminal.read() or b"") or b"Press Ctrl-C" in shown, 300, shown.decode)
        terminal.write(b"\x03")
        self.assertEqual(process.wait(300), 0)
        self.assert_no_container()


if __name__ == "__main__":
    unittest.main(verbosity=2)
