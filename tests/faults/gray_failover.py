#!/usr/bin/env python3
"""Measures how long producers wait when a broker fails without crashing.

    tests/faults/gray_failover.py [--kafka] [--tuned] [--faults disk,partitions,slow,silent] [--victims other,controller] [--seconds 45]

Each episode starts three combined nodes with default timeouts. Java, librdkafka and franz-go each write 100 records per second
to a topic with six partitions, three replicas and min.insync.replicas=2. They are idempotent, and have their default timeouts.
One node is then faulty for --seconds. A wait is the time between two acknowledgements in one partition. Latency is normal when
no wait is longer than 500 ms. At the end, every acknowledged record must be at its offset, and the replicas must be identical.
The fault `cut`, which separates the node from the others but not from its clients, needs root and runs only if it is named.
"""
import argparse
import contextlib
import itertools
import pathlib
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import kafka_schema  # noqa: E402
import safety  # noqa: E402
from catalogue.gray_failures import stopped  # noqa: E402
from cluster import Cluster, quorum, status  # noqa: E402
from failover import Writer as JavaWriter  # noqa: E402
from kafka_wire import Connection  # noqa: E402
from librdkafka_writer import LibrdkafkaWriter  # noqa: E402
from network import Network  # noqa: E402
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


def tuned(kind, *extra_arguments):
    """Returns that kind of writer with the timeouts that docs/concepts/failover.md recommends."""
    class Tuned(kind):
        settings = kind.settings + "request.timeout.ms=10000\n"

        def command(self, *arguments):
            return [*super().command(*arguments), *extra_arguments]
    return Tuned


TUNED_WRITERS = {"java": tuned(JavaWriter), "librdkafka": tuned(LibrdkafkaWriter, "socket.timeout.ms=10000"),
                 "franz-go": tuned(GoWriter, "-tuned")}


def start_load(cluster, directory, is_tuned=False):
    """Returns the writers by topic."""
    for topic in WRITERS:
        topics(cluster, "--create", "--topic", topic, "--partitions", str(PARTITIONS), "--replication-factor", "3", "--config",
               "min.insync.replicas=2")
    # Each writer stores its config in its directory.
    return {topic: kind(cluster, topic, tempfile.mkdtemp(dir=directory), RECORDS_PER_SECOND, "--repeating-keys", "100")
            for topic, kind in (TUNED_WRITERS if is_tuned else WRITERS).items()}


def wait_for_records(writers, count):
    goals = {topic: len(writer.acked) + count for topic, writer in writers.items()}
    wait_until(lambda: all(len(writers[topic].acked) >= goal for topic, goal in goals.items()), 180, f"{count} more records each")


def verify(cluster, writers):
    for topic, writer in writers.items():
        writer.stop()
        lost, duplicated = safety.lost_and_doubled(cluster, topic, writer.acked)
        # librdkafka reports no offset for a record whose retry the broker recognized as a duplicate.
        stored = safety.stored_records(cluster, topic)
        lost = [(value, partition, offset) for value, partition, offset in lost if offset is not None or not stored[value]]
        if lost or duplicated or writer.failed:
            raise AssertionError(f"{topic}: lost {lost[:3]}, duplicated {duplicated[:3]}, failed {writer.failed[:3]}")
        safety.wait_replicas_equal(cluster.nodes.values(), topic, PARTITIONS, 120)


def stop_everything(cluster, writers):
    for writer in writers.values():
        if writer.process.poll() is None:
            writer.kill()
    cluster.kill()


def waits(writer, partitions, begin, end):
    """Returns the longest wait of the partitions, and how long after `begin` their last abnormal wait ended."""
    by_partition = {partition: [begin] for partition in partitions}
    for (_, partition, _), at in zip(list(writer.acked), list(writer.acked_at), strict=False):
        if partition in partitions and begin < at < end:
            by_partition[partition].append(at)
    gaps = [(after - before, after) for times in by_partition.values() for before, after in itertools.pairwise([*times, end])]
    return max(gaps)[0], max((after - begin for gap, after in gaps if gap > NORMAL_WAIT_SECONDS), default=0)


def led_by(victim, observer, topic):
    return {partition for partition, (leader, _) in safety.describe(observer, topic).items() if leader == victim.node_id}


def time_to_new_leader(victim, observer, begin, seconds):
    """Asks only `observer`, because a client could send its request to the faulty node."""
    request = kafka_schema.encode_request("Metadata", 12, {"Topics": None})
    with Connection(observer.port, host=observer.host) as connection:
        while time.monotonic() < begin + seconds:
            response = kafka_schema.decode_response("Metadata", 12, connection.ask(request))[1]
            if all(one["LeaderId"] not in (victim.node_id, -1) for topic in response["Topics"] for one in topic["Partitions"]):
                return f"{time.monotonic() - begin:.1f}"
            time.sleep(0.1)
    return "None"


def episode(fault, victim_role, arguments):
    with tempfile.TemporaryDirectory(prefix="penstock-gray-") as directory, contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(Network(3))) if fault == "cut" else None
        roles = dict.fromkeys((1, 2, 3), "broker,controller")
        overrides = {"penstock.failover.client.refresh.enable": "false"} if arguments.tuned else {}
        cluster = Cluster(directory, roles, overrides, of_kafka=set(roles) if arguments.kafka else (), hosts=network and network.hosts)
        disks = {node_id: SlowDisk(node) for node_id, node in cluster.nodes.items()}
        for node_id in roles if network else ():
            cluster.nodes[node_id].launcher = network.launcher(node_id)
        writers = {}
        try:
            cluster.start()
            writers = start_load(cluster, directory, arguments.tuned)
            controller = int(status(quorum("--bootstrap-server", cluster.bootstrap, "describe", "--status"))["LeaderId"])
            victim = cluster.nodes[controller if victim_role == "controller" else controller % 3 + 1]
            wait_for_records(writers, WARM_UP_RECORDS)
            observer = cluster.nodes[victim.node_id % 3 + 1]
            led = {topic: led_by(victim, observer, topic) for topic in writers}
            links = [(victim.node_id, other) for other in roles if other != victim.node_id]
            with network.cut(links) if network else FAULTS[fault](victim, disks[victim.node_id]):
                begin = time.monotonic()
                cells = [time_to_new_leader(victim, observer, begin, arguments.seconds)]
                time.sleep(max(begin + arguments.seconds - time.monotonic(), 0))
                end = time.monotonic()
            wait_for_records(writers, RECORDS_PER_SECOND)
            for topic, writer in writers.items():
                leading, following = (waits(writer, part, begin, end) for part in (led[topic], set(range(PARTITIONS)) - led[topic]))
                cells.append(f"{leading[0]:.1f}, {following[0]:.1f}, {max(leading[1], following[1]):.1f}")
            verify(cluster, writers)
            return cells
        finally:
            stop_everything(cluster, writers)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kafka", action="store_true", help="measure Apache Kafka instead")
    parser.add_argument("--tuned", action="store_true", help="rely only on the client timeouts that the manual recommends")
    parser.add_argument("--faults", default=",".join(FAULTS))
    parser.add_argument("--victims", default="other,controller", help="whether the faulty node is the active controller")
    parser.add_argument("--seconds", type=float, default=45)
    arguments = parser.parse_args()
    print("Each client has its longest wait where the node led, the same where it followed, and the time until normal latency.\n")
    print(f"| Fault | Node | New leader | {' | '.join(WRITERS)} |\n|---|---|---|---|---|---|", flush=True)
    for fault, victim in itertools.product(arguments.faults.split(","), arguments.victims.split(",")):
        cells = episode(fault, victim, arguments)
        print(f"| {fault} | {victim} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
