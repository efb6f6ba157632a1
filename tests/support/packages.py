"""Helpers for the tests of the installation, the packages and the image."""
import atexit
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
from unittest import mock

from penstock import BIN, CLUSTER_ID, run, wait_until
from ports import free_port

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSION = re.search(r"^project\(penstock VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(), re.M)[1]
PROGRAMS = ("penstock", "penstock-broker", "penstock-local", "penstock-operator")
# The image has the libraries of the system that built it. Those of Debian 12 are smaller.
DEBIAN_13_IMAGE_BYTES_MAX = 95_000_000
IMAGE_BYTES_MAX = 80_000_000 if "VERSION_CODENAME=bookworm" in pathlib.Path("/etc/os-release").read_text() else DEBIAN_13_IMAGE_BYTES_MAX
RECORDS = "".join(f"record {number}\n" for number in range(100))
# crun rejects hybrid cgroups, and Podman's default ulimits can be above those of a sandbox.
CONTAINERS_CONF = """\
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
"""


@contextlib.contextmanager
def private_image_store(driver):
    """Yields a temporary directory. Meanwhile, buildah and podman keep their images in it and leave the user's alone."""
    with tempfile.TemporaryDirectory(prefix="penstock-packages-") as name:
        config = pathlib.Path(name) / "storage.conf"
        config.write_text(f'[storage]\ndriver = "{driver}"\ngraphroot = "{name}/storage"\nrunroot = "{name}/run"\n'
                          '[storage.options.overlay]\nskip_mount_home = "true"\n')
        with mock.patch.dict(os.environ, CONTAINERS_STORAGE_CONF=str(config)):
            yield pathlib.Path(name)


@contextlib.contextmanager
def private_podman():
    """Yields a temporary directory. Meanwhile, podman can run containers from its own store, and scripts/image builds nothing."""
    with private_image_store("overlay") as work:
        (work / "containers.conf").write_text(CONTAINERS_CONF)
        with mock.patch.dict(os.environ, CONTAINERS_CONF=str(work / "containers.conf"), PENSTOCK_BIN=str(BIN)):
            # After Ctrl-C, unittest runs no cleanup, and the containers would keep their published ports.
            atexit.register(unittest.case.doModuleCleanups)
            try:
                yield work
            finally:
                run(["podman", "rm", "--all", "--force", "--time=0"], check=False)


def produce_and_consume(command, directory, codecs=("none",)):
    """Runs a broker with the packaged server.properties, and returns what a consumer reads after RECORDS were produced per codec.

    `command` maps the name of a program to the words that start it.
    """
    port, controller_port = free_port(), free_port()
    config, log = directory / "server.properties", directory / "broker.log"
    text = (ROOT / "packaging/systemd/server.properties").read_text()
    text = re.sub(r":909([23])\b", lambda match: f":{port if match[1] == '2' else controller_port}", text)
    config.write_text(text.replace("/var/lib/penstock", str(directory)) + f"penstock.admin.listener=127.0.0.1:{free_port()}\n")
    run([*command("penstock-broker"), "format", "--standalone", "--config", config, "--cluster-id", CLUSTER_ID])
    topic = ["--bootstrap-server", f"localhost:{port}", "--topic", "packaged"]
    with open(log, "wb") as output, subprocess.Popen([*command("penstock-broker"), "--config", config], stderr=output) as broker:
        try:
            create = [*command("kafka-topics.sh"), *topic, "--create", "--if-not-exists"]
            wait_until(lambda: broker.poll() is not None or run(create, timeout=120, check=False).returncode == 0, 120, "a topic")
            assert broker.poll() is None, log.read_text()
            for codec in codecs:
                run([*command("kafka-console-producer.sh"), *topic, "--compression-codec", codec], RECORDS)
            consumed = run([*command("kafka-console-consumer.sh"), *topic, "--from-beginning", "--max-messages", 100 * len(codecs)])
        finally:
            broker.terminate()
    assert broker.returncode == 0, log.read_text()
    return consumed.stdout
