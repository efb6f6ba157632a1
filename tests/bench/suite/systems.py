"""Starts the systems under test on 127.0.0.1, and creates and deletes their topics."""
import abc
import pathlib
import shutil
import subprocess
from collections.abc import Sequence

import penstock
import secure
from cluster import directory_id
from ports import free_port

from . import ROOT, BenchError
from .rows import Row

# KAFKA is tuned for two cores, and KAFKA_DEFAULTS is not.
PENSTOCK, KAFKA, KAFKA_DEFAULTS, FLOOR, PREVIOUS = SYSTEMS = ("penstock", "kafka", "kafka-defaults", "floor", "previous")
PAGE_SYSTEMS = (PENSTOCK, KAFKA, KAFKA_DEFAULTS, FLOOR)
KAFKA_LABELS = {KAFKA: "Tuned", KAFKA_DEFAULTS: "Defaults"}
BENCH_PROGRAMS = penstock.BIN.parent / "tests"
JVM = ("-Xms1g", "-Xmx1g", "-XX:+UseParallelGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
# These are the heap and performance options of kafka-server-start.sh and kafka-run-class.sh.
DEFAULT_JVM = ("-Xms1g", "-Xmx1g", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
               "-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15")
KAFKA_JVMS = {KAFKA: JVM, KAFKA_DEFAULTS: (*DEFAULT_JVM, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")}
# The tuned Kafka gets one network thread for each of two cores. The delay lets Kafka remove a deleted topic's files from the start.
KAFKA_SETTINGS = {KAFKA: {"num.network.threads": 2, "log.initial.task.delay.ms": 500}, KAFKA_DEFAULTS: {"log.initial.task.delay.ms": 500}}
WAIT_SECONDS = 120


def java_command(main_class: str, jvm: Sequence[str] = JVM) -> list[str]:
    return ["java", *jvm, "-cp", f"{penstock.KAFKA_LIBS}/*", main_class]


def release_programs(path_or_revision: str) -> pathlib.Path:
    """Returns the directory that has penstock-broker. It builds a git revision in build/previous, where scripts/test also does."""
    source = ROOT / "build" / "previous" / path_or_revision
    given = pathlib.Path(path_or_revision).resolve()
    builds = (given, given / "build", source / "build")
    for directory in (given, *(build / preset / "bin" for build in builds for preset in ("package", "release"))):
        if (directory / "penstock-broker").is_file():
            return directory
    archive = subprocess.run(["git", "-C", ROOT, "archive", "--end-of-options", path_or_revision], capture_output=True)
    if archive.returncode != 0:
        raise BenchError(f"{path_or_revision} is neither a directory with penstock-broker nor a git revision.")
    source.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)
    subprocess.run(["cmake", "--preset", "release", "-DPENSTOCK_OPTIMIZE_ALL=ON"], cwd=source, check=True)
    subprocess.run(["ninja", "-C", "build/release", "penstock-broker"], cwd=source, check=True)
    return source / "build/release/bin"


class System(abc.ABC):
    """Keeps its files in a directory that it creates. The caller must call stop(), even if start() fails."""

    def __init__(self, name: str, directory: pathlib.Path, nodes: int, has_tls: bool) -> None:
        directory.mkdir()
        self.name, self.directory = name, directory
        self.ports = [free_port() for _ in range(nodes)]
        self.tls_port = free_port()
        self.ca = secure.Identity(directory, "ca") if has_tls else None
        self.identity = secure.Identity(directory, "broker", self.ca) if has_tls else None
        self.processes: list[subprocess.Popen[bytes]] = []
        self.topics: set[str] = set()

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]

    @property
    def bootstrap(self) -> str:
        return f"127.0.0.1:{self.ports[0]}"

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def create_topic(self, topic: str, row: Row) -> None: ...

    @abc.abstractmethod
    def delete_topic(self, topic: str) -> None:
        """Returns when its files are gone, so that their removal disturbs no other run."""

    def client_arguments(self, row: Row) -> list[object]:
        """Returns the arguments with which bench-load connects."""
        return ["--port", self.tls_port, "--tls-ca", self.ca.certificate] if row.tls and self.ca else ["--port", self.ports[0]]

    def log_files(self, topic: str) -> list[pathlib.Path]:
        return list(self.directory.glob(f"data-*/{topic}-*/*.log"))

    def spawn(self, command: Sequence[object]) -> None:
        with open(self.directory / "output.log", "ab") as log:
            self.processes.append(subprocess.Popen([str(part) for part in command], stdout=log, stderr=log))

    def output(self) -> str:
        return (self.directory / "output.log").read_text(errors="replace")[-3000:]

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        self.processes.clear()


class Brokers(System):
    """Runs combined broker and controller nodes of Penstock from `programs`, or the Kafka that `name` selects if that is None."""

    def __init__(self, name: str, directory: pathlib.Path, nodes: int, has_tls: bool, programs: pathlib.Path | None) -> None:
        super().__init__(name, directory, nodes, has_tls)
        self.programs = programs
        self.controller_ports = [free_port() for _ in range(nodes)]

    def settings(self, node: int) -> dict[str, object]:
        tls_listener = f",SSL://127.0.0.1:{self.tls_port}" if self.ca and node == 0 else ""
        return {
            "process.roles": "broker,controller",
            "node.id": node,
            "controller.quorum.bootstrap.servers": ",".join(f"127.0.0.1:{port}" for port in self.controller_ports),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.ports[node]},CONTROLLER://127.0.0.1:{self.controller_ports[node]}{tls_listener}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL",
            "log.dirs": self.directory / f"data-{node}",
            "log.segment.delete.delay.ms": 500,
            "min.insync.replicas": min(len(self.ports), 2),
            **(secure.stores(self.ca, self.identity) if tls_listener else {}),
            **({"penstock.admin.listener": f"127.0.0.1:{free_port()}", "penstock.log.level": "warn"} if self.programs
               else KAFKA_SETTINGS[self.name]),
        }

    def start(self) -> None:
        voters = ",".join(f"{node}@127.0.0.1:{port}:{directory_id()}" for node, port in enumerate(self.controller_ports))
        for node in range(len(self.ports)):
            config = self.directory / f"{node}.properties"
            config.write_text("".join(f"{key}={value}\n" for key, value in self.settings(node).items()))
            format_arguments = ("format", "--config", config, "--cluster-id", penstock.CLUSTER_ID, "--initial-controllers", voters)
            if self.programs:
                penstock.run([self.programs / "penstock-broker", *format_arguments])
                self.spawn([self.programs / "penstock-broker", "--config", config])
            else:
                penstock.java("kafka.tools.StorageTool", *format_arguments)
                self.spawn([*java_command("kafka.Kafka", KAFKA_JVMS[self.name]), config])
        penstock.wait_until(self.is_ready, WAIT_SECONDS, f"{self.name} is ready")

    def is_ready(self) -> bool:
        if any(process.poll() is not None for process in self.processes):
            raise BenchError(f"A broker of {self.name} exited:\n{self.output()}")
        metadata = penstock.run(["kcat", "-b", self.bootstrap, "-L", "-m", "1", "-X", "reconnect.backoff.ms=20"], check=False)
        return f" {len(self.ports)} brokers:" in metadata.stdout

    def topic_tool(self, topic: str, *arguments: object) -> None:
        penstock.run([penstock.BIN / "kafka-topics.sh", "--bootstrap-server", self.bootstrap, "--topic", topic, *arguments])

    def create_topic(self, topic: str, row: Row) -> None:
        self.topic_tool(topic, "--create", "--partitions", row.partitions, "--replication-factor", row.replicas,
                        *(("--config", "flush.messages=1") if row.fsync else ()))
        self.topics.add(topic)

    def delete_topic(self, topic: str) -> None:
        self.topic_tool(topic, "--delete")
        self.topics.remove(topic)
        penstock.wait_until(lambda: not any(self.directory.glob(f"data-*/{topic}-*")), WAIT_SECONDS, f"{self.name} removes {topic}")


class Floor(System):
    """Runs bench-floor, whose processes serve one topic and live as long as it does."""

    def start(self) -> None:
        """The processes start with the topic."""

    def create_topic(self, topic: str, row: Row, *options: object) -> None:
        tls = ("--tls-pem", self.identity.both, "--tls-ca", self.ca.certificate) if row.tls and self.identity and self.ca else ()
        ports = ",".join(map(str, [self.tls_port, *self.ports[1:]] if tls else self.ports))
        for node in range(len(self.ports)):
            logs = self.directory / f"data-{node}" / f"{topic}-all"
            logs.mkdir(parents=True)
            self.spawn([BENCH_PROGRAMS / "bench-floor", "--ports", ports, "--node", node, "--partitions", row.partitions,
                        "--directory", logs, "--fsync", int(row.fsync), *tls, *options])
        self.topics.add(topic)

    def delete_topic(self, topic: str) -> None:
        self.stop()
        self.topics.remove(topic)
        for data in self.directory.glob("data-*"):
            shutil.rmtree(data)
