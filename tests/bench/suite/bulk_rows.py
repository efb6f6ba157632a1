"""The kinds of bulk work. Each function prepares its work, yields it to be measured, and cleans up."""
import contextlib
import dataclasses
import functools
import os
import pathlib
import tempfile
import time
import zlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import penstock
from other_cluster import OtherCluster

from . import copiers
from .bulk_cluster import NODES, BulkCluster, Setup, configure, spread
from .machine import CORES
from .tiered import TOPIC, wait

Work = Iterator[Callable[[], object]]
OPERATOR_THROTTLE = 50 << 20  # This is the default of a KafkaCluster.
# The control writes as much, and as fast, as the followers of a throttled change from one replica to three.
CONTROL_BYTES_PER_SECOND = len(NODES) * OPERATOR_THROTTLE
LINK_MBIT_PER_SECOND = 200
SEGMENTS_PER_PARTITION = 4


def idle(_: BulkCluster, megabytes: int) -> Work:
    yield lambda: time.sleep(1e6 * megabytes / CONTROL_BYTES_PER_SECOND)


def control(system: BulkCluster, megabytes: int) -> Work:
    def write() -> None:
        began, block = time.monotonic(), os.urandom(1_000_000)
        for count in range(1, 2 * megabytes + 1):
            file.write(block)
            if count % 100 == 0:
                os.fdatasync(file)
            time.sleep(max(began + count * len(block) / CONTROL_BYTES_PER_SECOND - time.monotonic(), 0))

    with tempfile.TemporaryFile(dir=system.directory) as file:
        yield write


def unthrottled_control(system: BulkCluster, megabytes: int) -> Work:
    """Writes the same bytes as fast as it can, with one thread for each core."""
    def write(_: int) -> None:
        with tempfile.NamedTemporaryFile(dir=directory, delete=False) as file:
            for _ in range(2 * megabytes // CORES):
                zlib.crc32(block)
                file.write(block)
                # This starts the writeback without waiting for it, as a broker does.
                os.posix_fadvise(file.fileno(), file.tell() - len(block), len(block), os.POSIX_FADV_DONTNEED)

    block = os.urandom(1 << 20)
    with tempfile.TemporaryDirectory(dir=system.directory) as directory, ThreadPoolExecutor(CORES) as pool:
        yield lambda: list(pool.map(write, range(CORES)))


def add_replicas(system: BulkCluster, megabytes: int, throttle: int | None = OPERATOR_THROTTLE) -> Work:
    with system.topic(spread(1), megabytes):
        yield lambda: system.reassign(spread(3), throttle)


def add_replicas_on_full_links(system: BulkCluster, megabytes: int) -> Work:
    assert system.links
    with system.topic(spread(1), megabytes // 3), contextlib.ExitStack() as stack:
        for node in NODES:
            stack.enter_context(system.links.limited(node, LINK_MBIT_PER_SECOND))
        yield lambda: system.reassign(spread(3), OPERATOR_THROTTLE)


def scale_up(system: BulkCluster, megabytes: int) -> Work:
    node = system.cluster.nodes.get(4) or system.cluster.add(4, "broker", system.settings, of_kafka=not system.programs)
    configure(node, system.programs)
    node.start()
    with system.topic(spread(3), megabytes // 2):
        yield lambda: system.reassign([[*replicas[:2], 4] for replicas in spread(3)], OPERATOR_THROTTLE)
    node.stop()
    # A fenced broker would delay every later controlled shutdown.
    system.tool("kafka-cluster.sh", "unregister", "--id", node.node_id)


def catch_up(system: BulkCluster, megabytes: int) -> Work:
    def start() -> None:
        node.start()
        system.wait_for_copies(spread(3))

    node = system.cluster.nodes[3]
    with system.topic(spread(3), 0):
        node.stop()
        # bench-load rejects a partition that is under-replicated.
        system.tool("kafka-producer-perf-test.sh", "--topic", TOPIC, "--num-records", 1000 * megabytes, "--record-size", 1000,
                    "--throughput", -1)
        yield start
    system.restore_leaders()


def rolling_restart(system: BulkCluster, _: int) -> Work:
    def roll() -> None:
        for node in system.cluster.running():
            node.stop()
            node.start()
            system.restore_leaders()

    yield roll


def create_partitions(system: BulkCluster, _: int) -> Work:
    def create() -> None:
        system.create(TOPIC, spread(3, partitions=1000))
        wait(lambda: all(sum(name.startswith(TOPIC) for name in os.listdir(node.data)) == 1000 for node in system.cluster.running()),
             "the logs are created")

    yield create
    system.delete(TOPIC)


def segment_config(megabytes: int) -> str:
    return f"segment.bytes={max(megabytes * 1_000_000 // len(spread(1)) // SEGMENTS_PER_PARTITION, 1 << 20)}"


def compact(system: BulkCluster, megabytes: int) -> Work:
    def run() -> None:
        system.alter("cleanup.policy=compact,min.cleanable.dirty.ratio=0")
        wait(lambda: all(system.replica_bytes(*replica) < size * 0.75 for replica, size in sizes.items()), "the logs are compacted")

    with system.topic(spread(3), 0, segment_config(megabytes)), tempfile.NamedTemporaryFile("w", dir=system.directory) as records:
        records.writelines(f"{index % (100 * megabytes)}:{'x' * 1000}\n" for index in range(1000 * megabytes))
        records.flush()
        penstock.run(["kcat", "-b", system.cluster.bootstrap, "-P", "-t", TOPIC, "-K:", "-X", "batch.size=65536", "-l", records.name])
        sizes = {(node, partition): system.replica_bytes(node, partition) for partition, nodes in enumerate(spread(3)) for node in nodes}
        yield run
        # A Kafka broker that starts later would apply these configs to the next topic of the same name.
        system.tool("kafka-configs.sh", "--alter", "--topic", TOPIC, "--delete-config",
                    "cleanup.policy,min.cleanable.dirty.ratio,segment.bytes")


def back_up(system: BulkCluster, megabytes: int) -> Work:
    with system.topic(spread(1), 2 * megabytes):
        yield lambda: system.job("Create", f"backup-{time.time_ns()}")


def restore(system: BulkCluster, megabytes: int) -> Work:
    name = f"backup-{time.time_ns()}"
    with system.topic(spread(3), megabytes):
        system.job("Create", name)
        yield lambda: system.job("RestoreTopics", name, topics=f"{TOPIC}:restored")
        system.delete("restored")


def tier(system: BulkCluster, megabytes: int) -> Work:
    def upload() -> None:
        system.alter("remote.storage.enable=true,local.retention.bytes=1")
        wait(lambda: sum(len(system.segments(node)) for node in NODES) == len(spread(1)), "the sealed segments are only in the store")

    with system.topic(spread(1), 2 * megabytes, segment_config(2 * megabytes)):
        yield upload


def mirror(system: BulkCluster, megabytes: int) -> Work:
    def copy() -> None:
        copiers.create_mirror(source, system)
        wait(lambda: all(system.local_bytes(node) >= size for node in NODES), "the mirror has copied the topic")

    with contextlib.ExitStack() as stack, system.topic(spread(3), 0):
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=system.directory)))
        source = copiers.start_broker(stack, directory, OtherCluster, len(spread(3)))
        copiers.produce(source, megabytes)
        size = source.local_bytes()
        yield copy
        penstock.run([penstock.BIN / "penstock", "mirror", "delete", "old", "--force", "--bootstrap-server", system.first.bootstrap])


@dataclasses.dataclass(frozen=True)
class BulkRow:
    title: str
    work: Callable[[BulkCluster, int], Work]
    setup: Setup = Setup.PLAIN


# The rows of one setup share a cluster. Those that restart a node come last, because they discard Kafka's compiled code.
BULK_ROWS = {
    "idle": BulkRow("Nothing", idle),
    "control": BulkRow("Control: another process writes and syncs", control),
    "control-unthrottled": BulkRow("Control: it writes without a throttle", unthrottled_control),
    "replicas": BulkRow("One replica becomes three", add_replicas),
    "unthrottled": BulkRow("One replica becomes three, without a throttle", functools.partial(add_replicas, throttle=None)),
    "partitions": BulkRow("1,000 partitions are created", create_partitions),
    "compaction": BulkRow("Compaction", compact),
    "scale-up": BulkRow("A fourth broker receives replicas", scale_up),
    "catch-up": BulkRow("A broker starts and catches up", catch_up),
    "restarts": BulkRow("A rolling restart", rolling_restart),
    "tls": BulkRow("One replica becomes three, with TLS between nodes", add_replicas, Setup.TLS),
    "full-link": BulkRow(f"One replica becomes three, on links of {LINK_MBIT_PER_SECOND} Mbit/s", add_replicas_on_full_links, Setup.LINKS),
    "backup": BulkRow("A backup", back_up, Setup.STORE),
    "restore": BulkRow("A restore", restore, Setup.STORE),
    "tiering": BulkRow("Uploads to tiered storage", tier, Setup.STORE),
    "mirror": BulkRow("A mirror's first copy", mirror, Setup.STORE),
}
