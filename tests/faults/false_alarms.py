#!/usr/bin/env python3
"""Checks that a degraded but working cluster causes no failover. It needs root.

    tests/faults/false_alarms.py [--minutes 30] [--seed 1]

Three combined nodes with default timeouts take the load of gray_failover.py. Throughout the run, all links have 2% packet loss
and up to 50 ms of jitter. Each broker is throttled as by a CPU quota: it is stopped for up to 80 ms in every 100 ms. Every 10 s,
the write latency of all disks changes to a value between 0 and 300 ms. No broker may be demoted or fenced, and no record lost.
"""
import argparse
import contextlib
import itertools
import pathlib
import random
import re
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from catalogue.gray_failures import stopped  # noqa: E402
from cluster import Cluster  # noqa: E402
from gray_failover import start_load, stop_everything, verify, wait_for_records  # noqa: E402
from network import Network, Rule  # noqa: E402
from slow_disk import SlowDisk  # noqa: E402

QUOTA_PERIOD_SECONDS = 0.1
FAILOVER = re.compile(r".*(?:Demoting broker|Fencing broker|resigned as the active controller).*")


def throttle(node, chance, ending):
    while not ending.is_set():
        pause = chance.uniform(0, 0.8) * QUOTA_PERIOD_SECONDS
        with stopped(node):
            time.sleep(pause)
        time.sleep(QUOTA_PERIOD_SECONDS - pause)


def degrade(cluster, network, disks, arguments):
    chance, ending = random.Random(arguments.seed), threading.Event()
    throttles = [threading.Thread(target=throttle, args=(node, random.Random(chance.random()), ending))
                 for node in cluster.nodes.values()]
    network.rules(dict.fromkeys(itertools.permutations((0, 1, 2, 3), 2), Rule(drop=0.02, jitter_ms=50)))
    for thread in throttles:
        thread.start()
    try:
        for _ in range(round(arguments.minutes * 6)):
            latency_ms = chance.choice((0, 20, 100, 300))
            with contextlib.ExitStack() as delays:
                for disk in disks:
                    delays.enter_context(disk.delayed(round(latency_ms * chance.uniform(0.7, 1))))
                time.sleep(10)
            for node in cluster.nodes.values():
                node.check_running()
    finally:
        ending.set()
        for thread in throttles:
            thread.join()
        network.heal()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="penstock-alarms-") as directory, contextlib.closing(Network(3, arguments.seed)) as network:
        cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), hosts=network.hosts)
        disks = [SlowDisk(node) for node in cluster.nodes.values()]
        for node in cluster.nodes.values():
            node.launcher = network.launcher(node.node_id)
        writers = {}
        try:
            cluster.start()
            writers = start_load(cluster, directory)
            wait_for_records(writers, 100)
            degrade(cluster, network, disks, arguments)
            alarms = [line for node in cluster.nodes.values() for line in FAILOVER.findall(node.log_path.read_text(errors="replace"))]
            print("\n".join([*alarms, f"False failovers in {arguments.minutes:g} minutes: {len(alarms)}"]), flush=True)
            verify(cluster, writers)
            print(f"All {sum(len(writer.acked) for writer in writers.values())} acknowledged records are at their offsets.")
            return 1 if alarms else 0
        finally:
            stop_everything(cluster, writers)


if __name__ == "__main__":
    sys.exit(main())
