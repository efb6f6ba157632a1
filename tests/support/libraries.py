"""Client libraries for Python and Node. Each comes from its registry once, as Kafka's jars do from Maven; a test that cannot
install its library fails."""
import fcntl
import json
import pathlib
import subprocess
import sys

# kafka-python stays at release 2, because the fault tests need a client that writes with acks=1 and without idempotence by default.
VERSIONS = {"botocore": "1.45.15", "confluent-kafka": "2.16.2", "kafka-python": "2.3.3", "kafkajs": "2.2.4",
            "aws-msk-iam-sasl-signer-python": "1.0.2", "azurite": "3.38.0", "confluent-serializers": "2.16.2"}
BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"


def installed(name, *command, version=None):
    """Its folder, which `command` takes last."""
    folder = BUILD / f"{name}-{version or VERSIONS[name]}"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "installed", "a") as mark:
        fcntl.flock(mark, fcntl.LOCK_EX)  # Tests run side by side.
        if mark.seek(0, 2) == 0:
            done = subprocess.run([*command, folder], capture_output=True, text=True, timeout=240)
            if done.returncode != 0:
                raise AssertionError(f"Failed to install {name}:\n{done.stdout}{done.stderr}")
            mark.write("yes\n")
    return folder


def of_python(name, *options, version=None):
    """Returns the folder for PYTHONPATH. The default version is that of VERSIONS."""
    version = version or VERSIONS[name]
    return installed(name, sys.executable, "-m", "pip", "install", *options, f"{name}=={version}", "--target", version=version)


def confluent_serializers():
    """Returns the folder of confluent-kafka with its Avro, Protobuf and JSON Schema serializers."""
    packages = (f"confluent-kafka[avro,json,protobuf]=={VERSIONS['confluent-serializers']}", "fastavro==1.16.0", "protobuf==7.37.1")
    return installed("confluent-serializers", sys.executable, "-m", "pip", "install", "--no-compile", *packages, "--target")


def kafkajs():
    """The folder with its node_modules."""
    return installed("kafkajs", "npm", "install", "--no-audit", "--no-fund", f"kafkajs@{VERSIONS['kafkajs']}", "--prefix")


def azurite():
    """Returns the script of Azurite's blob service."""
    # Its clients for telemetry and SQL Server are never called, and are most of its size. A small package takes their place.
    package = {"dependencies": {"azurite": VERSIONS["azurite"]},
               "overrides": dict.fromkeys(("applicationinsights", "tedious"), "npm:tslib@2.8.1")}
    script = 'cd "$2" && echo "$1" > package.json && npm install --ignore-scripts --no-audit --no-fund'
    command = ("sh", "-c", script, "sh", json.dumps(package))
    return installed("azurite", *command) / "node_modules/azurite/dist/src/blob/main.js"
