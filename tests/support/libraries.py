"""Client libraries for Python and Node. Each comes from its registry once, as Kafka's jars do from Maven; a test that cannot
install its library fails."""
import fcntl
import pathlib
import subprocess
import sys

VERSIONS = {"botocore": "1.43.11", "confluent-kafka": "2.16.2", "kafka-python": "2.3.3", "kafkajs": "2.2.4",
            "aws-msk-iam-sasl-signer-python": "1.0.2"}
BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"


def installed(name, *command):
    """Its folder, which `command` takes last."""
    folder = BUILD / f"{name}-{VERSIONS[name]}"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "installed", "a") as mark:
        fcntl.flock(mark, fcntl.LOCK_EX)  # Tests run side by side.
        if mark.seek(0, 2) == 0:
            done = subprocess.run([*command, folder], capture_output=True, text=True, timeout=120)
            if done.returncode != 0:
                raise AssertionError(f"Failed to install {name}:\n{done.stdout}{done.stderr}")
            mark.write("yes\n")
    return folder


def of_python(name, *options):
    """What PYTHONPATH is to name."""
    return installed(name, sys.executable, "-m", "pip", "install", *options, f"{name}=={VERSIONS[name]}", "--target")


def kafkajs():
    """The folder with its node_modules."""
    return installed("kafkajs", "npm", "install", "--no-audit", "--no-fund", f"kafkajs@{VERSIONS['kafkajs']}", "--prefix")
