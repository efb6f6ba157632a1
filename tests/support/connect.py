"""Runs Kafka Connect workers, and builds what they need on the local runtime, which runs a command instead of an image."""
import json
import pathlib
import shutil
import subprocess
import urllib.error
import urllib.request

from penstock import KAFKA_LIBS, quick_jvm, run
from ports import free_port

ROOT = pathlib.Path(__file__).resolve().parents[2]
RESOURCES = "/apis/penstock.dev/v1alpha1/namespaces/default"
WORKER_CLASS = "org.apache.kafka.connect.cli.ConnectDistributed"
# These start a worker with less work.
QUICK_WORKER = {"plugin.discovery": "service_load", "offset.flush.interval.ms": 500, "offset.storage.partitions": 1,
                "status.storage.partitions": 1}


def worker_command(heap="256m"):
    return [shutil.which("java"), f"-Xmx{heap}", *quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{KAFKA_LIBS}/*",
            WORKER_CLASS]


def compile_lines(classes):
    """Compiles the connectors of Lines.java into a folder that a worker can load."""
    run(["javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-cp", f"{KAFKA_LIBS}/*", "-d", classes,
         ROOT / "tests/integration/apps/Lines.java"], timeout=300)
    services = classes / "META-INF/services"
    services.mkdir(parents=True)
    for kind in ("Source", "Sink"):
        (services / f"org.apache.kafka.connect.{kind.lower()}.{kind}Connector").write_text(f"Lines${kind}\n")


class Worker:
    """A distributed worker that runs as a process, with the connectors of Lines.java."""

    def __init__(self, directory, bootstrap, overrides=None):
        self.process, self.log_path = None, directory / "worker.log"
        self.url = f"http://127.0.0.1:{free_port()}"
        self.classes = directory / "classes"
        compile_lines(self.classes)
        converter = "org.apache.kafka.connect.storage.StringConverter"
        properties = {"bootstrap.servers": bootstrap, "group.id": "workers", "listeners": self.url,
                      "key.converter": converter, "value.converter": converter, "plugin.discovery": "service_load",
                      "offset.flush.interval.ms": "100", "scheduled.rebalance.max.delay.ms": "0",
                      "config.storage.topic": "configs", "offset.storage.topic": "offsets",
                      "status.storage.topic": "status", "offset.storage.partitions": "1",
                      "status.storage.partitions": "1", **(overrides or {})}
        self.config = directory / "worker.properties"
        self.config.write_text("".join(f"{k}={v}\n" for k, v in properties.items()))

    def start(self):
        with self.log_path.open("ab") as log:
            self.process = subprocess.Popen(["java", "-Xmx192m", *quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                                             "-cp", f"{KAFKA_LIBS}/*:{self.classes}", WORKER_CLASS, self.config], stdout=log, stderr=log)

    def stop(self):
        if self.process is not None:
            self.process.terminate()
            self.process.wait(timeout=60)
            self.process = None

    def ask(self, path, config=None):
        """Returns None while the worker or its group is starting."""
        if self.process.poll() is not None:
            raise AssertionError(f"the worker exited:\n{self.log_path.read_text()[-4000:]}")
        request = urllib.request.Request(f"{self.url}/connectors/{path}", headers={"Content-Type": "application/json"},
                                         data=config and json.dumps(config).encode(), method="PUT" if config else "GET")
        try:
            with urllib.request.urlopen(request, timeout=30) as reply:
                return json.load(reply)
        except (urllib.error.URLError, OSError):
            return None


def resource(kind, name, **spec):
    return {"apiVersion": "penstock.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def lines_workers(folder, heap="256m", **spec):
    """Returns the KafkaConnect `files`, whose workers have the connectors of Lines.java."""
    compile_lines(folder / "plugins/lines")
    return resource("KafkaConnect", "files", clusterRef={"name": "demo"}, image="unused", command=worker_command(heap),
                    config={**QUICK_WORKER, "plugin.path": str(folder / "plugins")}, **spec)


def lines_connector(name, path):
    """Returns a KafkaConnector that copies the lines of a file to the topic `test`."""
    config = {"file": str(path), "topic": "test", "value.converter": "org.apache.kafka.connect.storage.StringConverter"}
    return resource("KafkaConnector", name, connectRef={"name": "files"}, config=config, **{"class": "Lines$Source"})


def lines_manifests(folder, files):
    return "\n---\n".join(map(json.dumps, [lines_workers(folder), *(lines_connector(name, path) for name, path in files.items())]))


def ready_condition(one):
    """Returns the Ready condition if it is about the current spec, or else an empty one."""
    return next((row for row in one["status"]["conditions"]
                 if row["type"] == "Ready" and row.get("observedGeneration") == one["metadata"]["generation"]), {})
