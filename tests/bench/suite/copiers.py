"""Copies a topic between two brokers with a mirror or with MirrorMaker 2, for tests/bench/mirroring.py and distance.py."""
import abc
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import time

import penstock
from cluster import Cluster
from other_cluster import OtherCluster

from . import BenchError, Sample, machine
from .rows import BATCHES
from .systems import JVM, WAIT_SECONDS
from .tiered import SETTINGS, TOPIC, Brokers, peak_memory, wait

PARTITIONS = 6
POLL_SECONDS = 0.02
SINGLE = SETTINGS | {"transaction.state.log.min.isr": "1", "auto.create.topics.enable": "false"}
MIRROR_MAKER = """clusters=old,new
old.bootstrap.servers={source}
new.bootstrap.servers={target}
old->new.enabled=true
old->new.topics={topic}
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
tasks.max={tasks}
new.producer.batch.size=262144
new.producer.linger.ms=5
sync.topic.acls.enabled=false
emit.heartbeats.enabled=false
offset-syncs.topic.location=target
""" + "".join(f"{name}replication.factor=1\n" for name in (
    "", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "config.storage.", "offset.storage.", "status.storage."))


def start_broker(stack: contextlib.ExitStack, directory: pathlib.Path, kind: type[Cluster], partitions: int = 0) -> Brokers:
    cluster = kind(directory, {1: "broker,controller"}, SINGLE)
    stack.callback(cluster.kill)
    broker = Brokers(cluster.start(), "")
    if partitions:
        broker.tool("kafka-topics.sh", "--create", "--topic", TOPIC, "--partitions", partitions)
    return broker


def produce(broker: Brokers, megabytes: int) -> None:
    broker.load(f"{BATCHES} --ramp-seconds 0 --seconds 600 --megabytes {megabytes}")


def create_mirror(source: Brokers, target: Brokers) -> None:
    penstock.run([penstock.BIN / "penstock", "mirror", "create", "old", "--source", source.advertised_address,
                  "--bootstrap-server", target.first.bootstrap])


class Copier(abc.ABC):
    """Has a target of its own, and a source unless it gets one. `stack` stops its processes."""

    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, source: Brokers | None = None, tasks: int = 2) -> None:
        self.source, self.tasks = source or start_broker(stack, directory / "source", Cluster, PARTITIONS), tasks
        self.target = start_broker(stack, directory / "target", OtherCluster, len(self.source.offsets().split()))
        self.pids = [self.target.first.process.pid]
        self.start(stack, directory)
        produce(self.source, 1)
        wait(lambda: self.target.offsets() == self.source.offsets(), "the first records are copied")

    @abc.abstractmethod
    def start(self, stack: contextlib.ExitStack, directory: pathlib.Path) -> None:
        """Starts copying. The process that copies must be the last one in `pids`."""

    def measure(self, megabytes: int) -> Sample:
        """Freezes the process that copies while the source gets a backlog."""
        os.kill(self.pids[-1], signal.SIGSTOP)
        size = self.source.local_bytes()
        produce(self.source, megabytes)
        size, ends = self.source.local_bytes() - size, self.source.offsets()
        with machine.backed_free_memory(2 * size):
            began, cpu = time.monotonic(), sum(map(machine.cpu_seconds, self.pids))
            os.kill(self.pids[-1], signal.SIGCONT)
            while self.target.offsets() != ends:
                if time.monotonic() - began > WAIT_SECONDS:
                    raise BenchError(f"The copy ends at {self.target.offsets()} instead of {ends}")
                time.sleep(POLL_SECONDS)
            seconds, cpu = time.monotonic() - began, sum(map(machine.cpu_seconds, self.pids)) - cpu
        return {"megabytes_per_second": size / seconds / 1e6, "cpu_seconds_per_gb": cpu / size * 1e9}


class Mirror(Copier):
    def start(self, stack: contextlib.ExitStack, directory: pathlib.Path) -> None:
        create_mirror(self.source, self.target)


class MirrorMaker(Copier):
    def start(self, stack: contextlib.ExitStack, directory: pathlib.Path) -> None:
        config = directory / "mm2.properties"
        config.write_text(MIRROR_MAKER.format(source=self.source.advertised_address, target=self.target.first.bootstrap, topic=TOPIC,
                                              tasks=self.tasks))
        with open(directory / "mm2.log", "wb") as log:
            worker = subprocess.Popen(["java", *JVM, "-cp", f"{penstock.KAFKA_LIBS_PREVIOUS}/*",
                                       "org.apache.kafka.connect.mirror.MirrorMaker", str(config)], stdout=log, stderr=log)
        stack.callback(worker.wait)
        stack.callback(worker.kill)
        self.pids.append(worker.pid)


def added_memory_mb(parent: pathlib.Path, partitions: int, megabytes: int) -> float:
    """Returns the peak of a broker that mirrors the partitions, minus its memory while they were empty."""
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        source = start_broker(stack, directory / "source", Cluster, partitions)
        produce(source, megabytes)
        target, ends = start_broker(stack, directory / "target", OtherCluster, partitions), source.offsets()
        with peak_memory(target.first.process.pid) as mirroring:
            create_mirror(source, target)
            wait(lambda: target.offsets() == ends, "the partitions are copied")
        return max(mirroring) - mirroring[0]
