#!/usr/bin/env python3
"""Measures how long producers wait when a broker fails without crashing.

    tests/faults/gray_failover.py [--kafka] [--faults disk,partitions,slow,silent] [--victims other,controller] [--seconds 45]

Each episode starts three combined nodes with default timeouts. Java, librdkafka and franz-go each write 100 records per second
to a topic with six partitions, three replicas and min.insync.replicas=2. They are idempotent, and have their default timeouts.
One node is then faulty for --seconds. A wait is the time between two acknowledgements in one partition. Latency is normal when
no wait is longer than 500 ms. At the end, every acknowledged record must be at its offset, and the replicas must be identical.
"""
import argparse
import itertools
import pathlib
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import safety  # noqa: E402
from catalogue.gray_failures import stopped  # noqa: E402
from cluster import Cluster, quorum, status  # noqa: E402
from failover import Writer as JavaWriter  # noqa: E402
from librdkafka_writer import LibrdkafkaWriter  # noqa: E402
from penstock import topics, wait_until  # noqa: E402
from slow_disk import SlowDisk  # noqa: E402
from world import GoWriter  # noqa: E402

PARTITIONS = 6
RECORDS_PER_SECOND = 100
WARM_UP_RECORDS = 800
NORMAL_WAIT_SECONDS = 0.5
WRITERS = {"java": JavaWriter, "librdkafka": LibrdkafkaWriter, "franz-go": GoWriter}
FAULTS = {"disk": lambda node, disk: disk.hung(),
          "partitions": lambda node, disk: disk.hung(only_partitions=True),
          "slow": lambda node, disk: disk.delayed(300),
          "silent": lambda node, disk: stopped(node)}


def start_load(cluster, directory):
    """Returns the writers by topic, when all of them are warm."""
    for topic in WRITERS:
        topics(cluster, "--create", "--topic", topic, "--partitions", str(PARTITIONS), "--replication-factor", "3", "--config",
               "min.insync.replicas=2")
    return {topic: kind(cluster, topic, directory, RECORDS_PER_SECOND, "--repeating-keys", "100") for topic, kind in WRITERS.items()}


def wait_for_records(writers, count):
    goals = {topic: len(writer.acked) + count for topic, writer in writers.items()}
    wait_until(lambda: all(len(writers[topic].acked) >= goal for topic, goal in goals.items()), 180, f"{count} more records each")


def verify(cluster, writers):
    for topic, writer in writers.items():
        writer.stop()
        lost, duplicated = safety.lost_and_doubled(cluster, topic, writer.acked)
        if lost or duplicated or writer.failed:
            raise AssertionError(f"{topic}: lost {lost[:3]}, duplicated {duplicated[:3]}, failed {writer.failed[:3]}")
        safety.wait_replicas_equal(cluster.nodes.values(), topic, PARTITIONS, 120)


def stop_everything(cluster, writers):
    for writer in writers.values():
        if writer.process.poll() is None:
            writer.kill()
    cluster.kill()


def waits(writer, begin, end):
    """Returns the longest wait between the two times, and how long after `begin` the last abnormal wait ended."""
    by_partition = {partition: [begin] for partition in range(PARTITIONS)}
    for (_, partition, _), at in zip(list(writer.acked), list(writer.acked_at), strict=False):
        if begin < at < end:
            by_partition[partition].append(at)
    gaps = [(after - before, after) for times in by_partition.values() for before, after in itertools.pairwise([*times, end])]
    return max(gaps)[0], max((after - begin for gap, after in gaps if gap > NORMAL_WAIT_SECONDS), default=0)


def episode(fault, victim_role, arguments):
    with tempfile.TemporaryDirectory(prefix="penstock-gray-") as directory:
        roles = dict.fromkeys((1, 2, 3), "broker,controller")
        cluster = Cluster(directory, roles, of_kafka=set(roles) if arguments.kafka else ())
        disks = {node_id: SlowDisk(node) for node_id, node in cluster.nodes.items()}
        writers = {}
        try:
            cluster.start()
            writers = start_load(cluster, directory)
            controller = int(status(quorum("--bootstrap-server", cluster.bootstrap, "describe", "--status"))["LeaderId"])
            victim = cluster.nodes[controller if victim_role == "controller" else controller % 3 + 1]
            wait_for_records(writers, WARM_UP_RECORDS)
            with FAULTS[fault](victim, disks[victim.node_id]):
                begin = time.monotonic()
                time.sleep(arguments.seconds)
                end = time.monotonic()
            wait_for_records(writers, RECORDS_PER_SECOND)
            results = [waits(writer, begin, end) for writer in writers.values()]
            verify(cluster, writers)
            return results
        finally:
            stop_everything(cluster, writers)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kafka", action="store_true", help="measure Apache Kafka instead")
    parser.add_argument("--faults", default=",".join(FAULTS))
    parser.add_argument("--victims", default="other,controller", help="whether the faulty node is the active controller")
    parser.add_argument("--seconds", type=float, default=45)
    arguments = parser.parse_args()
    print("Each cell has the longest wait, and the time until latency was normal, in seconds.\n")
    print(f"| Fault | Node | {' | '.join(WRITERS)} |\n|---|---|---|---|---|", flush=True)
    for fault, victim in itertools.product(arguments.faults.split(","), arguments.victims.split(",")):
        cells = (f"{longest:.1f}, {settled:.1f}" for longest, settled in episode(fault, victim, arguments))
        print(f"| {fault} | {victim} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
