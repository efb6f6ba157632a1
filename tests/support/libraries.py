"""Client libraries for Python and Node. Each comes from its registry once, as Kafka's jars do from Maven; a test that cannot
have its library is skipped."""
import fcntl
import pathlib
import subprocess
import sys
import unittest

VERSIONS = {"confluent-kafka": "2.16.2", "kafka-python": "2.3.3", "kafkajs": "2.2.4"}
BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"


def installed(name, *command):
    """Its folder, which `command` takes last."""
    folder = BUILD / f"{name}-{VERSIONS[name]}"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "installed", "a") as mark:
        fcntl.flock(mark, fcntl.LOCK_EX)  # Tests run side by side.
        if mark.seek(0, 2) == 0:
            try:
                subprocess.run([*command, folder], check=True, capture_output=True, timeout=120)
            except (OSError, subprocess.SubprocessError) as error:
                raise unittest.SkipTest(f"{name} cannot be installed: {error}")
            mark.write("yes\n")
    return folder


def of_python(name):
    """What PYTHONPATH is to name."""
    return installed(name, sys.executable, "-m", "pip", "install", f"{name}=={VERSIONS[name]}", "--target")


def kafkajs():
    """The folder with its node_modules."""
    return installed("kafkajs", "npm", "install", "--no-audit", "--no-fund", f"kafkajs@{VERSIONS['kafkajs']}", "--prefix")
