#!/usr/bin/env python3
"""Measures the CPU time of an idle broker and the failover time, in a small and a large cluster with the same replicas per broker.

    tests/bench/many_brokers.py --page docs/benchmarks.md
    tests/bench/many_brokers.py --quick --previous DIR --pairs 1 --rows 30

It needs the programs of tests/bench/bulk_work.py. It does not measure Kafka, because thirty JVMs do not fit on one machine.
"""
import argparse
import functools
import pathlib
import tempfile
import time

from suite import Sample, machine, page, script, stats, tiered
from suite.bulk_cluster import configure
from suite.probe import PROBE_PARTITIONS, PROBE_TOPIC, probing
from suite.report import table

from cluster import Cluster  # isort: skip  The suite package puts it on the path.

SECTION = "many-brokers"
PARTITIONS_PER_BROKER = 100
RAMP_SECONDS, IDLE_SECONDS, FAILOVER_SECONDS = 5, 10, 2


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
            time.sleep(RAMP_SECONDS)
            pids = [node.process.pid for node in cluster.running()]
            before = sum(map(machine.cpu_seconds, pids))
            time.sleep(IDLE_SECONDS)
            cores = (sum(map(machine.cpu_seconds, pids)) - before) / IDLE_SECONDS / count
            with probing(cluster.bootstrap) as trace:
                cluster.nodes[leader].kill()
                time.sleep(FAILOVER_SECONDS)
            return {"idle_percent": 100 * cores, "failover_seconds": trace.sample()["max_ms"] / 1000}
        finally:
            cluster.kill()


def run(options: argparse.Namespace) -> None:
    lines = []
    for count in options.rows:
        result = script.interleave(options, {name: functools.partial(measure, options.directory, programs, int(count))
                                             for name, programs in script.programs_of(options).items() if programs})
        lines += [[f"{count}, {name}" if options.previous else count,
                   *(stats.spread(result.values(name, key)) for key in ("idle_percent", "failover_seconds"))] for name in result.samples]
    text = (f"Measured on {machine.describe(options.directory)}.\nA figure is the median of {options.pairs} runs, with its range.\n\n"
            + table(["Brokers", "An idle broker, in % of a core", "A producer's longest wait after `kill -9` of its leader, in s"], lines))
    print(text)
    if options.page:
        page.write_sections(options.page, {SECTION: text})


if __name__ == "__main__":
    script.main(__doc__, SECTION, ["3", "30"], {"pairs": 3}, megabytes_min=0, run=run, has_peers=True)
