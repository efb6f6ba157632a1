"""Sets up sources and buckets at a distance, and measures one run of each row of tests/bench/distance.py."""
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import time
from collections.abc import Iterator

import penstock
from cluster import Cluster
from distant_s3 import DistantS3
from other_cluster import OtherCluster
from ports import free_port

from . import BenchError, Sample, copiers, machine, tiered
from .link import FAR, NEAR, Link
from .rows import BATCHES
from .systems import JVM
from .tiered import TOPIC, Brokers, wait

REGION_MS, ZONE_MS = 70, 2
FIRST_BYTE_SECONDS, REQUEST_BYTES_PER_SECOND = 0.05, 85e6
# This covers one check of the source's configs, and six of its offsets.
IDLE_SECONDS, RAMP_SECONDS = 30, 5
IDLE_MEMORY_BYTES = 3 << 20
PROBE = "--producers 12 --record-bytes 1024 --rate 500 --ramp-seconds 0.3 --seconds 2"


class OtherSource(OtherCluster):
    """It has another cluster ID than any target."""
    cluster_id = "q1Sh-9_ISia_zwGINzRvyQ"


class DistantSource(Brokers):
    """Copiers reach it through the link. The benchmark fills it through another listener."""

    @property
    def advertised_address(self) -> str:
        return str(self.first.properties["advertised.listeners"].rpartition("//")[2])


def start_source(stack: contextlib.ExitStack, directory: pathlib.Path, partitions: int, is_kafka: bool = False,
                 topic: str = TOPIC) -> DistantSource:
    protocols = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DISTANT:PLAINTEXT"}
    cluster = OtherSource(directory, {1: "broker,controller"}, copiers.SINGLE | protocols, of_kafka=[1] if is_kafka else [])
    stack.callback(cluster.kill)
    node, port = cluster.nodes[1], free_port()
    node.properties["listeners"] += f",DISTANT://{NEAR}:{port}"
    node.properties["advertised.listeners"] = f"PLAINTEXT://{node.bootstrap},DISTANT://{FAR}:{port}"
    node.write_config()
    node.jvm = (*JVM, "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info")
    source = DistantSource(cluster.start(), "")
    source.tool("kafka-topics.sh", "--create", "--topic", topic, "--partitions", partitions)
    return source


def start_zones(stack: contextlib.ExitStack, directory: pathlib.Path) -> Brokers:
    """Starts three brokers that their clients and their followers reach through the link."""
    cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), tiered.SETTINGS, hosts=dict.fromkeys((1, 2, 3), NEAR))
    stack.callback(cluster.kill)
    for node in cluster.nodes.values():
        node.properties["advertised.listeners"] = f"PLAINTEXT://{FAR}:{node.port}"
        node.write_config()
    brokers = Brokers(cluster.start(), "")
    brokers.tool("kafka-topics.sh", "--create", "--topic", TOPIC, "--partitions", 6, "--replication-factor", 3)
    return brokers


class MemoryBucket:
    """It responds at once, except inside delayed()."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.server, self.numbers = DistantS3(stack.callback), itertools.count()

    def properties(self) -> dict[str, str]:
        return self.server.properties()

    def new_prefix(self) -> str:
        return f"cluster-{next(self.numbers)}"

    def remove(self, prefix: str) -> None:
        with self.server.lock:
            self.server.objects = {key: value for key, value in self.server.objects.items() if not key.startswith(f"{prefix}/")}

    @contextlib.contextmanager
    def delayed(self, is_delayed: bool = True) -> Iterator[None]:
        before = self.server.delay
        self.server.delay = lambda size: is_delayed * (FIRST_BYTE_SECONDS + size / REQUEST_BYTES_PER_SECOND)
        try:
            yield
        finally:
            self.server.delay = before


def idle_kilobytes_per_second(stack: contextlib.ExitStack, directory: pathlib.Path, partitions: int) -> float:
    link = Link(stack, REGION_MS)
    mirror = copiers.Mirror(stack, directory, start_source(stack, directory / "source", partitions))
    wait(lambda: mirror.target.metric("penstock_transfer_memory_bytes") <= IDLE_MEMORY_BYTES, "the mirror has only two connections")
    time.sleep(RAMP_SECONDS)  # The fetch sessions take over the partitions of the closed connections.
    before = link.carried_bytes()
    time.sleep(IDLE_SECONDS)
    return (link.carried_bytes() - before) / IDLE_SECONDS / 1e3


def measure_backup(directory: pathlib.Path, bucket: MemoryBucket, source: Brokers, is_delayed: bool) -> Sample:
    free_memory = machine.backed_free_memory(3 * source.local_bytes())
    with tiered.brokers(directory, bucket, has_tiering=False) as target, bucket.delayed(is_delayed), free_memory:
        backup, backup_seconds = source.job("Create", "whole")
        _, restore_seconds = target.job("Restore", "whole", prefix=f"{source.prefix}/")
        if target.offsets() != source.offsets():
            raise BenchError(f"The restored end offsets are {target.offsets()}, but those of the source are {source.offsets()}")
    bucket.remove(f"{source.prefix}/backups")
    return {"backup_seconds": backup_seconds, "backup_megabytes_per_second": backup["sizeBytes"] / backup_seconds / 1e6,
            "restore_seconds": restore_seconds, "restore_megabytes_per_second": backup["sizeBytes"] / restore_seconds / 1e6}


@contextlib.contextmanager
def memory_limit(size_bytes: int) -> Iterator[tuple[str, ...]]:
    """Returns the start of a command that runs a program in a new cgroup."""
    root = pathlib.Path("/sys/fs/cgroup")
    parent, limit = (root, "memory.max") if (root / "cgroup.controllers").exists() else (root / "memory", "memory.limit_in_bytes")
    group = parent / f"penstock-bench-{os.getpid()}"
    group.mkdir()
    try:
        (group / limit).write_text(str(size_bytes))
        yield "sh", "-c", f'echo $$ > {group}/cgroup.procs && exec "$@"', "sh"
    finally:
        group.rmdir()


def measure_all_at_once(bucket: MemoryBucket, source: Brokers, target: Brokers, megabytes: int) -> Sample:
    """The target has the tiered TOPIC and the topic `probe`, and mirrors the source's topic `mirrored`."""
    def mirror(verb: str) -> None:
        penstock.run([penstock.BIN / "penstock", "mirror", verb, "old", "--bootstrap-server", target.first.bootstrap])

    def copy() -> None:
        mirror("resume")
        wait(lambda: target.tool("kafka-get-offsets.sh", "--topic", "mirrored") == ends, "the mirror has caught up")

    mirror("pause")
    source.load(f"{BATCHES} --ramp-seconds 0 --seconds 600 --megabytes {megabytes}", "mirrored")
    ends = source.tool("kafka-get-offsets.sh", "--topic", "mirrored")
    alone = target.load(PROBE, "probe")
    with bucket.delayed(), tiered.peak_memory(target.first.process.pid) as memory, concurrent.futures.ThreadPoolExecutor() as pool:
        running = [pool.submit(copy), pool.submit(target.consume), pool.submit(target.job, "Create", "whole")]
        beside = target.load(PROBE, "probe")
        for work in running:
            work.result()
    bucket.remove(f"{target.prefix}/backups")
    return {"p99_ms": beside["ack_p99_ms"], "p99_alone_ms": alone["ack_p99_ms"], "memory_mb": max(memory)}
