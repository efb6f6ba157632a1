"""Defines the load of each row, and the figures that are reported for it."""
import dataclasses
import enum


@dataclasses.dataclass(frozen=True)
class Figure:
    key: str
    label: str
    is_rate: bool = False  # More is better for a rate, and less for every other figure.


CPU_PER_REQUEST = Figure("cpu_us_per_request", "CPU µs/request")
CPU_PER_GB = Figure("cpu_seconds_per_gb", "CPU s/GB")
REQUEST_RATE = Figure("requests_per_second", "Requests/s", is_rate=True)
BYTE_RATE = Figure("megabytes_per_second", "MB/s", is_rate=True)
ACK = (Figure("ack_p50_ms", "p50 ms"), Figure("ack_p99_ms", "p99 ms"))
END_TO_END = (Figure("end_to_end_p50_ms", "End-to-end p50 ms"), Figure("end_to_end_p99_ms", "End-to-end p99 ms"))
COMMIT = (Figure("commit_p50_ms", "Commit p50 ms"), Figure("commit_p99_ms", "Commit p99 ms"))
PER_REQUEST = (CPU_PER_REQUEST, REQUEST_RATE)
PER_BYTE = (CPU_PER_GB, BYTE_RATE)


class Kind(enum.Enum):
    LOAD = enum.auto()
    BACKLOG = enum.auto()  # The load reads a topic that was filled before.
    COLD = enum.auto()  # A second process reads another topic from the disk during the load.
    PERF_TOOL = enum.auto()
    JAVA_TOOL = enum.auto()


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    title: str
    arguments: str  # They are passed to bench-load.
    figures: tuple[Figure, ...]  # The first one is the CPU cost.
    replicas: int = 1
    partitions: int = 6
    fsync: bool = False
    tls: bool = False
    is_secured: bool = False  # Nodes and clients use mutual TLS, and ACLs are on. It needs `tls`.
    kind: Kind = Kind.LOAD
    why_no_floor: str = ""


SMALL = "--producers 64 --record-bytes 100"
BATCHES = "--producers 6 --record-bytes 1024 --batch-records 15 --in-flight 5"
LARGE = "--producers 3 --record-bytes 1024 --batch-records 968 --in-flight 5"
TAIL = "--producers 6 --record-bytes 1024 --in-flight 5 --rate 1000 --consumers 1"
ONLY_BENCH_LOAD = "The floor serves only `bench-load`. The row with 16 KiB batches has similar traffic, and a floor."

# Consecutive rows share a cluster if they can. In each cluster, rows at full speed come first, because they warm a JVM sooner.
# Transactions come last, because their internal topic adds 50 partitions to the fetch sessions of later rows.
ROWS = (
    Row("small", "One broker, 64 producers, one 100 B record per request", SMALL, PER_REQUEST),
    Row("large", "One broker, 1 MB batches", LARGE, PER_BYTE),
    Row("lz4", "One broker, 16 KiB batches with lz4", f"{BATCHES} --lz4 1", PER_BYTE,
        why_no_floor="Most of the work is decompression for validation, which the floor does not do."),
    Row("fsync", "One broker, 64 producers, fsync before each ack", SMALL, PER_REQUEST, fsync=True),
    Row("fsync-16", "One broker, 16 producers, fsync before each ack", f"{SMALL} --producers 16", PER_REQUEST, fsync=True),
    Row("tls", "One broker, TLS, 16 KiB batches and one consumer", f"{BATCHES} --consumers 1", PER_BYTE, tls=True),
    Row("backlog", "One broker, four consumers of a backlog in the page cache", "--producers 0 --consumers 4 --record-bytes 1024",
        PER_BYTE, kind=Kind.BACKLOG),
    Row("fanout", "One broker, ten consumers of one tail, 1,000 requests/s", f"{TAIL} --consumers 10", (CPU_PER_REQUEST, *END_TO_END)),
    Row("cold", "One broker, a tail at 1,000 requests/s beside a cold reader", TAIL, (CPU_PER_REQUEST, *END_TO_END), kind=Kind.COLD,
        why_no_floor="The floor's only thread would wait for the disk, so its latency would be no lower bound."),
    Row("partitions", "One broker, 1,000 active partitions", f"{SMALL} --sticky-bytes 0 --partitions-per-producer 16", PER_REQUEST,
        partitions=1000),
    Row("small-3", "Three replicas, 64 producers, one 100 B record per request", SMALL, PER_REQUEST, replicas=3),
    Row("batches-3", "Three replicas, 16 KiB batches", BATCHES, PER_BYTE, replicas=3),
    Row("large-3", "Three replicas, 1 MB batches", LARGE, PER_BYTE, replicas=3),
    Row("perf-tool-3", "Three replicas, Penstock's perf tool with its defaults, 1 KiB records", "", PER_BYTE, replicas=3,
        kind=Kind.PERF_TOOL, why_no_floor=ONLY_BENCH_LOAD),
    Row("java-tool-3", "Three replicas, Java's perf tool with its defaults, 1 KiB records", "", PER_BYTE, replicas=3,
        kind=Kind.JAVA_TOOL, why_no_floor=ONLY_BENCH_LOAD),
    Row("latency-3", "Three replicas, 2,000 requests/s", f"{SMALL} --rate 2000", (CPU_PER_REQUEST, *ACK), replicas=3),
    Row("end-to-end-3", "Three replicas, one consumer, 1,000 requests/s", TAIL, (CPU_PER_REQUEST, *END_TO_END), replicas=3),
    Row("transactions-3", "Three replicas, transactions of ten requests", "--producers 12 --record-bytes 1024 --transaction-requests 10",
        (*PER_REQUEST, *COMMIT), replicas=3, why_no_floor="The floor has no transaction coordinator."),
    Row("small-tls-3", "Three replicas with TLS and ACLs, 64 producers, one 100 B record per request", SMALL, PER_REQUEST, replicas=3,
        tls=True, is_secured=True),
    Row("large-tls-3", "Three replicas with TLS and ACLs, 1 MB batches", LARGE, PER_BYTE, replicas=3, tls=True, is_secured=True),
)
ROW_BY_NAME = {row.name: row for row in ROWS}
MEMORY = "memory"  # This row has its own procedure and table.
