#!/usr/bin/env python3
"""Runs the Kafka modules of Testcontainers with Penstock's image, against a Podman service in a network namespace of its own.

    scripts/test --all packages
    tests/packages/testcontainers_test.py [TestcontainersTest.TEST...]

It needs root, Go, Node.js 26 and `scripts/install-deps --package-tests`, and installs the libraries into build/testcontainers. It needs
no container registry, so Ryuk and the startup checks are disabled. Each program in clients/ prints one line for each round trip.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from packages import ROOT, VERSION, private_podman
from penstock import run, wait_until

IMAGE = f"localhost/penstock:{VERSION}"
# Some modules take the tag for a version of Confluent Platform, and need a recent one for KRaft mode.
CONFLUENT_TAG = "localhost/penstock:8.0.0"


class TestcontainersTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0:
            raise unittest.SkipTest("the Podman service and its network namespace need root")
        cls.work = cls.enterClassContext(private_podman())
        run([ROOT / "scripts/image", cls.work / "image.tar", IMAGE], timeout=600)
        run(["podman", "load", "-i", cls.work / "image.tar"], timeout=300)
        run(["podman", "tag", IMAGE, CONFLUENT_TAG])
        cls.url = f"unix://{cls.work}/podman.sock"
        serve = ["unshare", "--net", "sh", "-ec", f"ip link set lo up; exec podman system service --time=0 {cls.url}"]
        service = cls.enterClassContext(subprocess.Popen(serve))
        cls.addClassCleanup(service.terminate)
        cls.in_namespace = ["nsenter", f"--target={service.pid}", "--net"]
        remote = ["podman", "--url", cls.url]
        wait_until(lambda: run([*remote, "version"], check=False).returncode == 0, 60, "the Podman service responds")
        cls.addClassCleanup(run, [*remote, "rm", "--all", "--force", "--volumes", "--time=0"])

    def prepare(self, language, *command):
        self.folder = ROOT / "build/testcontainers" / language
        shutil.copytree(ROOT / "tests/packages/clients" / language, self.folder, dirs_exist_ok=True)
        run(["env", "-C", self.folder, *command], timeout=1200)

    def check(self, command, *names):
        # HOME hides the user's ~/.testcontainers.properties, which could select another container engine.
        settings = [f"HOME={self.work}", f"DOCKER_HOST={self.url}", "TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1",
                    "TESTCONTAINERS_CONNECTION_MODE=docker_host", "TESTCONTAINERS_RYUK_DISABLED=true", "TESTCONTAINERS_CHECKS_DISABLE=true"]
        done = run([*self.in_namespace, "env", "-C", self.folder, *settings, *command], timeout=600)
        consumed = [line for line in done.stdout.splitlines() if line.startswith("consumed ")]
        self.assertEqual(consumed, [f"consumed {name}" for name in names])

    def test_java(self):
        self.prepare("java", "mvn", "-B", "-q", "dependency:copy-dependencies", "-DoutputDirectory=libs")
        self.check(["java", f"-Duser.home={self.work}", "-XX:TieredStopAtLevel=1", "-cp", "libs/*", "RoundTrip.java", IMAGE, CONFLUENT_TAG],
                   "apache", "quarkus-settings", "confluent", "deprecated-zookeeper", "deprecated-kraft")

    def test_go(self):
        self.prepare("go", "go", "build", "-buildvcs=false", "-o", "round-trip", ".")
        self.check(["./round-trip", IMAGE], "kraft")

    def test_python(self):
        self.prepare("python", sys.executable, "-m", "pip", "install", "-q", "--upgrade", "--target", "libs", "-r", "requirements.txt")
        self.check(["PYTHONPATH=libs", sys.executable, "round_trip.py", IMAGE, CONFLUENT_TAG], "zookeeper", "kraft")

    def test_node(self):
        self.prepare("node", "npm", "install", "--ignore-scripts", "--no-audit", "--no-fund")
        key, certificate = self.folder / "server.key", self.folder / "server.crt"
        run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-keyout", key, "-out", certificate,
             "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"])
        run(["openssl", "pkcs12", "-export", "-in", certificate, "-inkey", key, "-passout", "pass:secret",
             "-out", self.folder / "server.pfx"])
        # Podman 4.3 reports an image's EXPOSE ports as port bindings, and this library would wait for them indefinitely.
        images = [name.replace("penstock", "unexposed") for name in (IMAGE, CONFLUENT_TAG)]
        copy = run(["buildah", "from", "--pull-never", IMAGE]).stdout.strip()
        run(["buildah", "config", "--port=9092/tcp-", "--port=9094/tcp-", copy])
        run(["buildah", "commit", "--rm", "--format=docker", copy, images[0]], timeout=300)
        run(["podman", "tag", *images])
        self.check(["node", "round_trip.mjs", *images], "zookeeper", "kraft", "scram")


if __name__ == "__main__":
    unittest.main(verbosity=2)
