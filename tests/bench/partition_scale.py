#!/usr/bin/env python3
"""Measures how long a producer waits while three brokers create many partitions, and while one of them stops, starts or is killed.

    tests/bench/partition_scale.py
    tests/bench/partition_scale.py --quick --previous DIR --rows 50000

A row is the number of partitions, each with three replicas. The producer sends 100 records per second to 30 other partitions. The broker
that stops is not the active controller. It needs the CMake target `benchmarks`. It does not measure Kafka, which keeps a file open for
each replica.
"""
import argparse
import contextlib
import functools
import pathlib
import statistics
import struct
import tempfile
import time
from collections.abc import Callable, Iterator

from suite import BenchError, Sample, machine, script, stats
from suite.bulk_cluster import configure
from suite.probe import PROBE_TOPIC, probing
from suite.report import table
from suite.session import progress

import kafka_wire as wire  # isort: skip  The suite package puts these on the path.
from cluster import Cluster, Node  # isort: skip
from penstock import metrics, wait_until  # isort: skip

PARTITIONS_PER_TOPIC = 1000
PROBE_PARTITIONS, PROBE_RATE = 30, 100
STEP_SECONDS_MAX = 900
POLL_SECONDS, SETTLE_SECONDS, IDLE_SECONDS = 1, 5, 10
STEPS = {"create": "Creation", "stop": "Clean stop", "start": "Start", "kill": "`kill -9`", "recover": "Start after the kill"}
GAUGE = "kafka_server_replicamanager_"


def create_topic(node: Node, name: str, partitions: int) -> None:
    topic = wire.string(name) + wire.int32(partitions) + wire.int16(3) + wire.array([]) + wire.array([])
    with wire.Connection(node.port) as connection:
        connection.socket.settimeout(STEP_SECONDS_MAX)
        response = connection.ask(wire.request(wire.CREATE_TOPICS, 2, wire.array([topic]) + wire.int32(STEP_SECONDS_MAX * 1000) + b"\0"))
    if error := struct.unpack_from(">h", response, 12 + len(wire.string(name)))[0]:
        raise BenchError(f"Failed to create topic {name}: error code {error}.")


class Scenario:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.partitions = 0
        self.sample: Sample = {}

    def total(self, read: Callable[[int], float]) -> float:
        return sum(read(node.process.pid) for node in self.cluster.running())

    def is_settled(self) -> bool:
        """Returns whether the running brokers lead all partitions, and are in every ISR."""
        nodes = self.cluster.running()
        try:
            values = [metrics(node, "node") for node in nodes]
        except OSError:
            return False
        replicas, leaders, under_replicated = (sum(each.get(GAUGE + name, 0) for each in values)
                                               for name in ("partitioncount", "leadercount", "underreplicatedpartitions"))
        # The gauges follow the metadata, so only this counter shows that the logs of a new topic exist.
        if not self.sample and sum(each.get("penstock_followers_served_total", 0) for each in values) < 2 * self.partitions:
            return False
        return (replicas, leaders, under_replicated) == (len(nodes) * self.partitions, self.partitions, (3 - len(nodes)) * self.partitions)

    def wait_until_settled(self) -> None:
        wait_until(self.is_settled, STEP_SECONDS_MAX, "every partition has a leader and all running replicas in sync", POLL_SECONDS)

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        with probing(self.cluster.bootstrap, PROBE_PARTITIONS, PROBE_RATE) as trace:
            progress(f"{STEPS[name]} begins at {time.strftime('%T', time.gmtime())}.")
            yield
            self.wait_until_settled()
            self.sample[f"{name}_seconds"] = time.monotonic() - trace.began
            time.sleep(SETTLE_SECONDS)
        if trace.failed:
            raise BenchError(f"{trace.failed} sends failed during the step {name}.")
        sent, wait_ms = max(trace.latencies, key=lambda record: record[1])
        self.sample[f"{name}_wait"] = wait_ms / 1000
        progress(f"It took {self.sample[f'{name}_seconds']:.1f} s. The longest wait was {wait_ms:.0f} ms, from second {sent:.1f}.")

    def run(self, partitions: int) -> Sample:
        first = self.cluster.nodes[1]
        create_topic(first, PROBE_TOPIC, PROBE_PARTITIONS)
        self.partitions = PROBE_PARTITIONS
        self.wait_until_settled()
        memory_before = self.total(machine.memory_mb)
        with self.step("create"):
            for begin in range(0, partitions, PARTITIONS_PER_TOPIC):
                create_topic(first, f"many-{begin}", min(PARTITIONS_PER_TOPIC, partitions - begin))
            self.partitions += partitions
        cpu_before = self.total(machine.cpu_seconds)
        time.sleep(IDLE_SECONDS)
        self.sample["idle_percent"] = 100 * (self.total(machine.cpu_seconds) - cpu_before) / IDLE_SECONDS / 3
        self.sample["replica_kb"] = 1000 * (self.total(machine.memory_mb) - memory_before) / partitions / 3
        progress(f"An idle broker takes {self.sample['idle_percent']:.1f}% of a core, and {self.sample['replica_kb']:.1f} kB per replica.")
        # A broker that has just started leads almost nothing, so each is stopped once.
        stopped, killed = (node for node in self.cluster.running() if node is not self.cluster.leader())
        with self.step("stop"):
            stopped.process.terminate()
            if status := stopped.process.wait(STEP_SECONDS_MAX):
                raise BenchError(f"The broker exited with status {status}:\n{stopped.log_tail()}")
            stopped.process = None
        with self.step("start"):
            stopped.start(wait=False)
        with self.step("kill"):
            killed.kill()
        with self.step("recover"):
            killed.start(wait=False)
        return self.sample


def measure(parent: pathlib.Path, programs: pathlib.Path, partitions: int) -> Sample:
    with tempfile.TemporaryDirectory(prefix="data-", dir=parent) as directory:
        cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), {"min.insync.replicas": "2"})
        try:
            for node in cluster.nodes.values():
                configure(node, programs)
            return Scenario(cluster.start()).run(partitions)
        finally:
            cluster.kill()


def run(options: argparse.Namespace) -> None:
    columns = {}
    for count in options.rows:
        runs: dict[str, Callable[[], Sample]] = {name: functools.partial(measure, options.directory, programs, int(count))
                                                 for name, programs in script.programs_of(options).items() if programs}
        result = script.interleave(options, runs)
        columns |= {f"{int(count):,} partitions" + (f", {name}" if len(runs) > 1 else ""): result.samples[name] for name in runs}
    labels = {f"{step}_wait": f"{label}: the producer's longest wait, in s" for step, label in STEPS.items()}
    labels |= {f"{step}_seconds": f"{label}: seconds until all partitions have settled" for step, label in STEPS.items()}
    labels |= {"idle_percent": "An idle broker, in % of a core", "replica_kb": "Anonymous memory of an empty replica, in kB"}
    lines = [[label, *(stats.number(statistics.median(sample[key] for sample in samples)) for samples in columns.values())]
             for key, label in labels.items()]
    print(f"Measured on {machine.describe(options.directory)}.\n\n" + table(["Measure", *columns], lines))


if __name__ == "__main__":
    script.main(__doc__, ["10000", "50000", "100000"], {"pairs": 1}, megabytes_min=0, run=run, has_peers=True)
