"""Defines our workloads for the OpenMessaging Benchmark, and checks what a run of one reports."""
import dataclasses
import pathlib
import re
import statistics
from typing import Any

from . import BenchError, Sample

REPLICAS = 3
CARRIED_SHARE_MIN = 0.98
RETENTION_BYTES, SEGMENT_BYTES = 8 << 20, 4 << 20
# A replica also holds the segment that is being written, and what arrives between two retention checks.
REPLICA_BYTES_MAX = RETENTION_BYTES + 3 * SEGMENT_BYTES
TOPIC_PREFIX = "test-topic"  # The tool's Kafka driver chooses it.
DRAINED = re.compile(r"Completed backlog draining in ([\d.E-]+) s")


@dataclasses.dataclass(frozen=True)
class OmbWorkload:
    title: str
    records_per_second: int = 250
    partitions: int = 12
    producers: int = 4
    record_bytes: int = 1024
    has_keys: bool = False
    has_retention: bool = False
    # The tool counts in whole GiB and whole minutes. With a backlog, the minutes start when it is drained.
    backlog_gib: int = 0
    warmup_minutes: int = 1
    minutes: int = 1

    def definition(self) -> dict[str, object]:
        return {"name": self.title, "topics": 1, "partitionsPerTopic": self.partitions, "producersPerTopic": self.producers,
                "subscriptionsPerTopic": 1, "consumerPerSubscription": 4, "producerRate": self.records_per_second,
                "keyDistributor": "KEY_ROUND_ROBIN" if self.has_keys else "NO_KEY", "messageSize": self.record_bytes,
                "useRandomizedPayloads": True, "randomBytesRatio": 1, "randomizedPayloadPoolSize": 100,
                "consumerBacklogSizeGB": self.backlog_gib, "warmupDurationMinutes": self.warmup_minutes,
                "testDurationMinutes": self.minutes}

    def driver(self, bootstrap: str) -> dict[str, object]:
        retention = f"\nretention.bytes={RETENTION_BYTES}\nsegment.bytes={SEGMENT_BYTES}" if self.has_retention else ""
        return {"name": "Kafka", "driverClass": "io.openmessaging.benchmark.driver.kafka.KafkaBenchmarkDriver",
                "replicationFactor": REPLICAS, "topicConfig": f"min.insync.replicas=2{retention}",
                "commonConfig": f"bootstrap.servers={bootstrap}", "producerConfig": "acks=all\nlinger.ms=1\nbatch.size=131072",
                "consumerConfig": "auto.offset.reset=earliest\nenable.auto.commit=false\nmax.partition.fetch.bytes=10485760"}


WORKLOADS = {
    "keyed": OmbWorkload("Keyed records on 100 partitions", partitions=100, producers=8, has_keys=True),
    "keyed-500": OmbWorkload("The same at twice the rate", records_per_second=500, partitions=100, producers=8, has_keys=True),
    "producers": OmbWorkload("50 producers", producers=50),
    "backlog": OmbWorkload("A backlog of 1 GiB drained under load", record_bytes=64 << 10, backlog_gib=1),
    # Keys fill the partitions evenly, so that all of them reach the limit during the warm-up.
    "retention": OmbWorkload("Ten minutes at the retention limit", record_bytes=16 << 10, has_keys=True, has_retention=True, minutes=10),
}


def parse_result(workload: OmbWorkload, result: dict[str, Any], log: str) -> Sample:
    """Returns the figures in the tool's result file and log, or fails if the system did not carry the load."""
    if any(result["publishErrorRate"]):
        raise BenchError("The producers reported errors.")
    # The first period also counts the records that were sent while the tool summarized its warm-up.
    if (rate := statistics.mean(result["publishRate"][1:])) < CARRIED_SHARE_MIN * workload.records_per_second:
        raise BenchError(f"The producers reached only {rate:.0f} of {workload.records_per_second} records per second.")
    if (lag := result["backlog"][-1]) > workload.records_per_second:
        raise BenchError(f"The consumers ended with a lag of {lag:,} records.")
    sample = {"records_per_second": rate, "publish_p99_ms": result["aggregatedPublishLatency99pct"]}
    if not workload.backlog_gib:
        return sample | {"end_to_end_p99_ms": result["aggregatedEndToEndLatency99pct"]}
    # The end-to-end latency would only show how long the tool paused its consumers.
    if not (drained := DRAINED.search(log)):
        raise BenchError("The tool did not report that the backlog was drained.")
    return sample | {"drain_seconds": float(drained[1])}


@dataclasses.dataclass(frozen=True)
class ReplicaFiles:
    first_offset: int
    size_bytes: int


def replica_files(directory: pathlib.Path) -> dict[pathlib.Path, ReplicaFiles]:
    """Counts the segments that are only renamed for deletion too, because they still take disk space."""
    found = {}
    for replica in directory.glob(f"data-*/{TOPIC_PREFIX}-*"):
        sizes = {}
        for segment in replica.glob("*.log*"):
            try:
                sizes[int(segment.name.partition(".")[0])] = segment.stat().st_size
            except FileNotFoundError:
                continue  # Retention has just deleted it.
        found[replica] = ReplicaFiles(min(sizes, default=0), sum(sizes.values()))
    return found


def check_retention(workload: OmbWorkload, before: dict[pathlib.Path, ReplicaFiles], after: dict[pathlib.Path, ReplicaFiles]) -> None:
    if len(before) != REPLICAS * workload.partitions or before.keys() != after.keys():
        raise BenchError(f"Expected the same {REPLICAS * workload.partitions} replicas on disk before and after the window, "
                         f"but found {len(before)} and {len(after)}.")
    for replica, files in after.items():
        if before[replica].first_offset == 0:
            raise BenchError(f"{replica} had not reached its retention limit when the window began.")
        if files.first_offset <= before[replica].first_offset or files.size_bytes > REPLICA_BYTES_MAX:
            raise BenchError(f"Retention did not keep up in {replica}: it has {files.size_bytes:,} bytes from offset {files.first_offset}.")
