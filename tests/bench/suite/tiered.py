"""Runs brokers with an object store in MinIO, and measures one run of each row of tests/bench/object_storage.py."""
import contextlib
import hashlib
import hmac
import http.client
import json
import os
import pathlib
import re
import shutil
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any, Protocol

import minio
import penstock
from cluster import Cluster

from . import BenchError, Sample, machine
from .rows import LARGE
from .systems import BENCH_PROGRAMS, WAIT_SECONDS

TOPIC = "load"
# With a deletion delay of 0, Kafka's scheduler polls without a pause.
SETTINGS = {"penstock.log.level": "warn", "log.segment.delete.delay.ms": "500", "log.retention.check.interval.ms": "200",
            "offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1"}
TIERING = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "200",
           "rlmm.config.remote.log.metadata.topic.min.isr": "1", "rlmm.config.remote.log.metadata.topic.num.partitions": "3"}
DOWNLOADED = "penstock_remote_downloaded_bytes_total"
DOWNLOAD_BUFFER_BYTES = 1 << 20
MEMORY_INTERVAL_SECONDS = 0.05


def wait(condition: Any, what: str) -> None:
    try:
        penstock.wait_until(condition, WAIT_SECONDS, what)
    except AssertionError as error:
        raise BenchError(str(error)) from None


def signed_headers(server: minio.Minio, path: str) -> dict[str, str]:
    """Signs a GET request with AWS Signature Version 4."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = {"host": f"127.0.0.1:{server.port}", "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now}
    names, scope = ";".join(headers), f"{now[:8]}/{minio.REGION}/s3/aws4_request"
    request = "\n".join(["GET", path, "", *(f"{name}:{value}" for name, value in headers.items()), "", names, "UNSIGNED-PAYLOAD"])
    key = f"AWS4{minio.SECRET_ACCESS_KEY}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"):
        key = hmac.digest(key, part.encode(), "sha256")
    credential = f"Credential={minio.ACCESS_KEY_ID}/{scope}"
    return headers | {"authorization": f"AWS4-HMAC-SHA256 {credential}, SignedHeaders={names}, Signature={key.hex()}"}


class Store(Protocol):
    """A bucket in which each cluster has its own prefix."""

    def properties(self) -> dict[str, str]: ...

    def new_prefix(self) -> str: ...

    def remove(self, prefix: str) -> None: ...


class Bucket:
    """Runs MinIO with its data in `directory`."""

    def __init__(self, directory: pathlib.Path) -> None:
        if not shutil.which("minio"):
            raise BenchError("minio is not in PATH. Run scripts/install-tools, and add build/tools/bin to PATH.")
        self.server = minio.Minio(parent=directory)
        self.root = self.server.directory / "data" / minio.BUCKET
        self.prefixes = 0

    def new_prefix(self) -> str:
        self.prefixes += 1
        return f"cluster-{self.prefixes}"

    def properties(self) -> dict[str, str]:
        return dict(self.server.properties())

    def remove(self, prefix: str) -> None:
        shutil.rmtree(self.root / prefix, ignore_errors=True)

    def keys(self, prefix: str) -> list[str]:
        """MinIO keeps each object in a folder of its name."""
        return sorted(str(path.parent.relative_to(self.root)) for path in (self.root / prefix).rglob("xl.meta"))

    def download(self, keys: list[str]) -> Sample:
        """Downloads the objects one after another on one connection, and discards their bytes."""
        buffer, size = bytearray(DOWNLOAD_BUFFER_BYTES), 0
        requests = [(path, signed_headers(self.server, path)) for path in (urllib.parse.quote(f"/{minio.BUCKET}/{key}") for key in keys)]
        began = time.monotonic()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=WAIT_SECONDS)) as connection:
            for path, headers in requests:
                connection.request("GET", path, headers=headers)
                response = connection.getresponse()
                if response.status != 200:
                    raise BenchError(f"MinIO returned {response.status} for {path}: {response.read()[:300]!r}")
                while count := response.readinto(buffer):
                    size += count
        return {"megabytes_per_second": size / (time.monotonic() - began) / 1e6}


class Brokers:
    """Node 1 is the controller and a broker. `prefix` is empty for a cluster without an object store."""

    def __init__(self, cluster: Cluster, prefix: str) -> None:
        self.cluster, self.prefix, self.first = cluster, prefix, cluster.nodes[1]

    @property
    def advertised_address(self) -> str:
        return str(self.first.bootstrap)

    def tool(self, name: str, *arguments: object) -> str:
        return str(penstock.run([penstock.BIN / name, "--bootstrap-server", self.first.bootstrap, *arguments]).stdout)

    def metric(self, name: str) -> float:
        return float(penstock.metrics(self.first, "node")[name])

    def create_topic(self, assignment: str, segment_bytes: int, is_tiered: bool) -> None:
        configs = [f"segment.bytes={segment_bytes}", *(["remote.storage.enable=true", "local.retention.bytes=1"] if is_tiered else [])]
        self.tool("kafka-topics.sh", "--create", "--topic", TOPIC, "--replica-assignment", assignment,
                  *(word for config in configs for word in ("--config", config)))
        if is_tiered:
            wait(lambda: self.metric("penstock_remote_metadata_partitions_loading") == 0, "the remote log metadata is loaded")

    def load(self, arguments: str, topic: str = TOPIC) -> Sample:
        done = penstock.run([BENCH_PROGRAMS / "bench-load", "--host", self.first.host, "--port", self.first.port, "--topic", topic,
                             *arguments.split()], timeout=WAIT_SECONDS, check=False)
        if done.returncode != 0:
            raise BenchError(f"bench-load failed: {done.stderr}\nThe broker's log:\n{self.first.log_tail()}")
        return dict(json.loads(done.stdout))

    def produce(self, megabytes: int, batch_records: int = 968) -> None:
        self.load(f"{LARGE} --batch-records {batch_records} --in-flight 1 --ramp-seconds 0 --seconds 600 --megabytes {megabytes}")

    def consume(self) -> Sample:
        sample = self.load("--producers 0 --consumers 1 --record-bytes 1024")
        return sample | {"megabytes_per_second": sample["consumed_bytes"] / sample["seconds"] / 1e6}

    def segments(self, node: int = 1) -> list[pathlib.Path]:
        return list(self.cluster.nodes[node].data.glob(f"{TOPIC}-*/*.log"))

    def local_bytes(self, node: int = 1) -> int:
        return sum(path.stat().st_size for path in self.segments(node))

    def wait_for_one_segment(self) -> None:
        """The topic must have one partition."""
        wait(lambda: len(self.segments()) == 1, "only the active segment is on the disk")

    def offsets(self, which: str = "latest") -> str:
        return self.tool("kafka-get-offsets.sh", "--topic", TOPIC, "--time", which)

    def job(self, action: str, backup: str, **fields: str) -> tuple[dict[str, Any], float]:
        """Returns the backup and the job's duration in seconds."""
        def call(body: bytes | None = None) -> dict[str, Any]:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.first.admin_port}/v1/backup-jobs", body, WAIT_SECONDS) as response:
                return dict(json.load(response))

        call(json.dumps({"action": action, "backup": backup, **fields}).encode())
        wait(lambda: call()["jobs"][-1]["state"] != "Running", f"the job {action} ends")
        job = call()["jobs"][-1]
        if job["state"] != "Completed":
            raise BenchError(f"The job {action} failed: {job}")
        return job["result"], (job["endTimeMs"] - job["startTimeMs"]) / 1000


@contextlib.contextmanager
def brokers(directory: pathlib.Path, bucket: Store | None, nodes: int = 1, has_tiering: bool = True,
            launcher: tuple[str, ...] = ()) -> Iterator[Brokers]:
    """Removes the cluster's data and objects at the end, which bounds the disk space."""
    prefix = bucket.new_prefix() if bucket else ""
    tiering = {**TIERING, "rlmm.config.remote.log.metadata.topic.replication.factor": str(nodes)} if has_tiering else {}
    store = {**bucket.properties(), "penstock.object.store.prefix": prefix, **tiering} if bucket else {}
    with tempfile.TemporaryDirectory(prefix="data-", dir=directory) as data:
        cluster = Cluster(data, {node: "broker" if node > 1 else "broker,controller" for node in range(1, nodes + 1)}, SETTINGS | store)
        cluster.nodes[1].launcher = launcher
        try:
            yield Brokers(cluster.start(), prefix)
        finally:
            cluster.kill()
            if bucket:
                bucket.remove(prefix)


@contextlib.contextmanager
def peak_memory(pid: int) -> Iterator[list[float]]:
    readings, is_over = [machine.memory_mb(pid)], threading.Event()

    def read() -> None:
        while not is_over.wait(MEMORY_INTERVAL_SECONDS):
            readings.append(machine.memory_mb(pid))

    thread = threading.Thread(target=read)
    thread.start()
    try:
        yield readings
    finally:
        is_over.set()
        thread.join()


def measure_produce(system: Brokers, megabytes: int, segment_bytes: int) -> Sample:
    """Counts the CPU time until the last upload has finished, and the memory until everything has been read back."""
    is_tiered, pid = bool(system.prefix), system.first.process.pid
    system.create_topic("1", segment_bytes, is_tiered)
    with peak_memory(pid) as memory:
        with machine.backed_free_memory(2e6 * megabytes):
            before = machine.cpu_seconds(pid)
            system.produce(megabytes)
            if is_tiered:
                system.wait_for_one_segment()
            else:
                # The tiered broker deletes its sealed segments, so this one must too. It reads them first.
                cpu_of_reading = machine.cpu_seconds(pid)
                consumed = system.consume()
                before += machine.cpu_seconds(pid) - cpu_of_reading
                system.tool("kafka-configs.sh", "--alter", "--topic", TOPIC, "--add-config", "retention.bytes=1")
                system.wait_for_one_segment()
            wait(lambda: not any(system.first.data.glob(f"{TOPIC}-*/*.log.deleted")), "the deleted segments are removed")
            cpu = machine.cpu_seconds(pid) - before
        if is_tiered:
            consumed = system.consume()
    return {"cpu_seconds_per_gb": cpu / consumed["consumed_bytes"] * 1e9, "memory_mb": max(memory)}


def measure_remote_read(system: Brokers) -> Sample:
    before = system.metric(DOWNLOADED)
    sample = system.consume()
    if (share := (system.metric(DOWNLOADED) - before) / sample["consumed_bytes"]) < 0.9:
        raise BenchError(f"The broker downloaded only {share:.0%} of what the consumer read. Raise --megabytes.")
    return sample


def seal(system: Brokers) -> None:
    """Moves all records to the bucket. Later records stay local."""
    def alter(*arguments: str) -> None:
        system.tool("kafka-configs.sh", "--alter", "--topic", TOPIC, *arguments)

    alter("--add-config", "local.retention.ms=1")
    wait(lambda: system.offsets("earliest-local") == system.offsets(), "all records are only in the bucket")
    alter("--delete-config", "local.retention.ms,local.retention.bytes")


def measure_replacement(system: Brokers) -> Sample:
    """Starts broker 2 with an empty disk, and counts until it is ready and in sync."""
    def is_in_sync() -> bool:
        return "2" in re.findall(r"Isr: (\S*)", system.tool("kafka-topics.sh", "--describe", "--topic", TOPIC))[0].split(",")

    node = system.cluster.nodes[2]
    node.stop()
    wait(lambda: not is_in_sync(), "broker 2 leaves the ISR")
    system.cluster.wipe(node)
    began = time.monotonic()
    node.start()
    wait(is_in_sync, "broker 2 is in sync")
    return {"seconds": time.monotonic() - began, "copied_mb": system.local_bytes(2) / 1e6}


def measure_backups(directory: pathlib.Path, bucket: Bucket, megabytes: int, segment_bytes: int) -> Sample:
    with brokers(directory, bucket, has_tiering=False) as source, brokers(directory, bucket, has_tiering=False) as target:
        source.create_topic("1,1,1", segment_bytes, is_tiered=False)
        source.produce(megabytes)
        os.sync()
        first, backup_seconds = source.job("Create", "first")
        before = set(bucket.keys(f"{source.prefix}/backups"))
        second, _ = source.job("Create", "second")
        added = set(bucket.keys(f"{source.prefix}/backups")) - before
        _, restore_seconds = target.job("Restore", "second", prefix=f"{source.prefix}/")
        if target.offsets() != source.offsets():
            raise BenchError(f"The restored end offsets are {target.offsets()}, but those of the source are {source.offsets()}")
        return {"backup_megabytes_per_second": first["sizeBytes"] / backup_seconds / 1e6,
                "restore_megabytes_per_second": second["sizeBytes"] / restore_seconds / 1e6,
                "second_objects": len(added), "second_data_objects": sum("/backups/data/" in key for key in added),
                "second_bytes": second["uploadedBytes"]}


def take_small_and_large_backup(source: Brokers, megabytes: int, segment_bytes: int) -> None:
    """The backup "small" has only TOPIC, which is a tenth of the backup "large"."""
    source.create_topic("1,1,1", segment_bytes, is_tiered=False)
    source.produce(megabytes // 10)
    source.job("Create", "small")
    for copy in range(9):
        source.job("RestoreTopics", "small", topics=f"{TOPIC}:other-{copy}")
    source.job("Create", "large")


def measure_restore(directory: pathlib.Path, bucket: Bucket, source: Brokers, action: str, backup: str, **fields: str) -> Sample:
    with brokers(directory, bucket, has_tiering=False) as target, peak_memory(target.first.process.pid) as memory:
        _, seconds = target.job(action, backup, prefix=f"{source.prefix}/", **fields)
        if target.offsets() != source.offsets():
            raise BenchError(f"The restored end offsets are {target.offsets()}, but those of the source are {source.offsets()}")
        return {"seconds": seconds, "added_memory_mb": max(memory) - memory[0]}
