#!/usr/bin/env python3
"""Measures the CPU time of an idle broker and the failover time, in a small and a large cluster with the same replicas per broker.

    tests/bench/many_brokers.py
    tests/bench/many_brokers.py --quick --previous DIR --pairs 1 --rows 30

It needs the CMake target `benchmarks`. It does not measure Kafka, because thirty JVMs do not fit on one machine.
"""
import argparse
import functools
import pathlib
import tempfile
import time
from collections.abc import Callable

from suite import Sample, machine, script, stats, tiered
from suite.bulk_cluster import configure
from suite.probe import PROBE_PARTITIONS, PROBE_TOPIC, probing
from suite.report import table
from suite.rows import Row
from suite.systems import FLOOR, Floor

from cluster import Cluster  # isort: skip  The suite package puts it on the path.

PARTITIONS_PER_BROKER = 100
RAMP_SECONDS, IDLE_SECONDS, FAILOVER_SECONDS = 5, 10, 2


def idle_percent(pids: list[int]) -> float:
    time.sleep(RAMP_SECONDS)
    before = sum(map(machine.cpu_seconds, pids))
    time.sleep(IDLE_SECONDS)
    return 100 * (sum(map(machine.cpu_seconds, pids)) - before) / IDLE_SECONDS / len(pids)


def measure_floor(parent: pathlib.Path, count: int) -> Sample:
    """Each node fetches from every other one, with Kafka's default replica.fetch.wait.max.ms."""
    with tempfile.TemporaryDirectory(prefix="data-", dir=parent) as directory:
        floor = Floor(FLOOR, pathlib.Path(directory) / FLOOR, count, False)
        try:
            floor.create_topic(tiered.TOPIC, Row("idle", "", "", (), partitions=count), "--fetch-wait-ms", 500)
            return {"idle_percent": idle_percent(floor.pids)}
        finally:
            floor.stop()


def measure(parent: pathlib.Path, programs: pathlib.Path, count: int) -> Sample:
    with tempfile.TemporaryDirectory(prefix="data-", dir=parent) as directory:
        roles = {node: "broker,controller" if node <= 3 else "broker" for node in range(1, count + 1)}
        cluster = Cluster(directory, roles, {"penstock.log.level": "warn"})
        try:
            for node in cluster.nodes.values():
                configure(node, programs)
            create = functools.partial(tiered.Brokers(cluster.start(), "").tool, "kafka-topics.sh", "--create", "--topic")
            create(tiered.TOPIC, "--partitions", PARTITIONS_PER_BROKER * count, "--replication-factor", 3)
            leader, *followers = sorted((1, 2, 3), key=lambda node: cluster.nodes[node].is_active_controller())
            create(PROBE_TOPIC, "--replica-assignment", ",".join([":".join(map(str, (leader, *followers)))] * PROBE_PARTITIONS))
            tiered.wait(lambda: len(list(pathlib.Path(directory).glob(f"*/data/{tiered.TOPIC}-*"))) == 3 * PARTITIONS_PER_BROKER * count,
                        "the logs are created")
            percent = idle_percent([node.process.pid for node in cluster.running()])
            with probing(cluster.bootstrap) as trace:
                cluster.nodes[leader].kill()
                time.sleep(FAILOVER_SECONDS)
            return {"idle_percent": percent, "failover_seconds": trace.sample()["max_ms"] / 1000}
        finally:
            cluster.kill()


def run(options: argparse.Namespace) -> None:
    lines = []
    for count in options.rows:
        runs: dict[str, Callable[[], Sample]] = {name: functools.partial(measure, options.directory, programs, int(count))
                                                 for name, programs in script.programs_of(options).items() if programs}
        runs[FLOOR] = functools.partial(measure_floor, options.directory, int(count))
        result = script.interleave(options, runs)
        for name in runs:
            figures = [result.values(name, key) for key in ("idle_percent", "failover_seconds")]
            lines.append([count, name.capitalize(), *(stats.spread(values) if values else "" for values in figures)])
    print(f"Measured on {machine.describe(options.directory)}.\nA figure is the median of {options.pairs} runs, with its range.\n\n"
          + table(["Brokers", "System", "An idle broker, in % of a core",
                   "A producer's longest wait after `kill -9` of its leader, in s"], lines))


if __name__ == "__main__":
    script.main(__doc__, ["3", "30"], {"pairs": 3}, megabytes_min=0, run=run, has_peers=True)
