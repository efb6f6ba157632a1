#!/usr/bin/env python3
"""Three attackers at once against three brokers, with ordinary clients beside them.

    run.py --seconds 600             every kind of attack, by each of them, in orders that --seed gives
    run.py --kinds bombs,many_names  only these

It prints what the ordinary clients waited before, during and after, what memory the brokers took, and what held their
reactors longest. It fails when a broker ends or cannot stop, when there is an election or a broker is fenced, since none
died, when a client comes to nothing for 30 s, or when a broker takes more memory than its budget and MEMORY_BESIDES_MIB.
How long clients wait is told, not judged: that depends on the machine.
"""
import argparse
import collections
import contextlib
import multiprocessing
import pathlib
import random
import re
import shutil
import signal
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests/support"), str(ROOT / "tests/fuzz/requests")]
import kinds  # noqa: E402
import ordinary  # noqa: E402
import penstock  # noqa: E402
from cluster import Cluster  # noqa: E402

ATTACKERS = 3
QUIET_SECONDS = 15
BUDGET_MIB = 256  # queued.max.request.bytes
# What a broker may take besides what it had before: the one request that may go past the budget (120 MiB here) and what it
# unpacks or copies of it, and the topics and groups that attacks make.
MEMORY_BESIDES_MIB = 384 * penstock.MEMORY_SCALE
OVERRIDES = {
    "queued.max.request.bytes": str(BUDGET_MIB << 20),
    "socket.request.max.bytes": str(120 << 20),  # So that there are records past 100 MiB.
    "log.segment.delete.delay.ms": "1000",
}


class Memory(threading.Thread):
    """What each broker has, looked at often."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes = nodes
        self.first = {node: self.now(node) for node in nodes}
        self.seen = {node: [] for node in nodes}  # (when, MiB), ten times a second.

    @staticmethod
    def now(node):
        if node.process is None:
            return 0
        with contextlib.suppress(OSError, StopIteration), open(f"/proc/{node.process.pid}/status") as status:
            return next(int(line.split()[1]) >> 10 for line in status if line.startswith("VmRSS"))
        return 0

    def run(self):
        while True:
            for node in self.nodes:
                self.seen[node].append((time.monotonic(), self.now(node)))
            time.sleep(0.1)

    def peak(self, node):
        """(MiB, when)."""
        return max(((size, at) for at, size in self.seen[node]), default=(self.first[node], 0))


def percentile(waits, part):
    return sorted(waits)[min(len(waits) - 1, int(len(waits) * part))] * 1000 if waits else float("nan")


def table(reports, begin, end):
    times = collections.defaultdict(list)
    for what, measured, _ in reports:
        times[what] += measured
    print(f"\n{'ms':10}" + "".join(f"{phase + ': p50':>14}{'p99':>8}{'max':>8}" for phase in ("before", "during", "after")))
    for what in ordinary.WORK:
        # A wait belongs to every phase that it reaches into.
        phases = [[wait for at, wait in times[what] if at < begin],
                  [wait for at, wait in times[what] if at + wait >= begin and at < end],
                  [wait for at, wait in times[what] if at >= end]]
        cells = [(percentile(waits, 0.5), percentile(waits, 0.99), percentile(waits, 1)) for waits in phases]
        print(f"{what:10}" + "".join(f"{p50:14.1f}{p99:8.0f}{most:8.0f}" for p50, p99, most in cells))


def slowest(reports, done, count=8):
    """The longest waits, apart from each other, and what the attackers did then."""
    waits = sorted(((wait, at, what) for what, times, _ in reports for at, wait in times), reverse=True)
    shown = []
    for wait, at, what in waits:
        if len(shown) < count and all(abs(at - other) > 2 for _, other, _ in shown):
            shown.append((wait, at, what))
            then = [name for name, began, ended in done if began < at + wait and ended > at]
            yield f"{wait * 1000:6.0f} {what}, while {', '.join(then) or 'no attack ran'}"


def log_lines(node, since, pattern):
    with open(node.log_path, errors="replace") as log:
        log.seek(since)
        return [line.rstrip() for line in log if re.search(pattern, line)]


def long_turns(nodes, since):
    """The places that held a reactor, with how often and how long at most."""
    places = collections.defaultdict(list)
    for node in nodes:
        for line in log_lines(node, since[node], r"stalled for \d+ ms in "):
            places[line.partition(" ms in ")[2]].append(int(re.search(r"for (\d+) ms", line)[1]))
    return sorted(((max(waits), len(waits), place) for place, waits in places.items()), reverse=True)


def stop(node):
    """What is wrong with how it stops, or None."""
    node.process.send_signal(signal.SIGTERM)
    with contextlib.suppress(penstock.subprocess.TimeoutExpired):
        status = node.process.wait(timeout=60)
        node.process = None
        return f"broker {node.node_id} stopped with {status}" if status else None
    return f"broker {node.node_id} did not stop in 60 s"


class Siege:
    """The brokers, the ordinary clients and the attackers."""

    def __init__(self, directory, options):
        self.options = options
        self.cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), OVERRIDES).start()
        self.nodes = list(self.cluster.nodes.values())
        self.ports = [(node.port, node.controller_port, node.admin_port) for node in self.nodes]
        self.problems = []

    def spawn(self, target, each, stopped):
        results = multiprocessing.Queue()
        processes = [multiprocessing.Process(target=target, args=(self.ports, *one, stopped, results), daemon=True)
                     for one in each]
        for process in processes:
            process.start()
        return processes, results

    def prepare(self):
        attacker = kinds.Attacker(self.ports, random.Random(0))
        topic = {"Name": ordinary.TOPIC, "NumPartitions": 3, "ReplicationFactor": 3}
        attacker.ask("CreateTopics", 5, {"Topics": [topic], "timeoutMs": 20_000})
        for number in range(len(self.nodes)):
            for what in ordinary.WORK:  # Kafka's own topic is made, and there is something to fetch.
                ordinary.Client(self.ports, number).do(what)

    def run(self):
        self.prepare()
        since = {node: node.log_path.stat().st_size for node in self.nodes}
        memory = Memory(self.nodes)
        memory.start()
        no_more = multiprocessing.Event()
        clients, reports = self.spawn(ordinary.work, enumerate(ordinary.WORK), no_more)
        time.sleep(QUIET_SECONDS)
        begin = time.monotonic()
        done = self.attack()
        end = time.monotonic()
        time.sleep(QUIET_SECONDS)
        no_more.set()
        reports = [reports.get(timeout=120) for _ in clients]
        self.problems += [f"{what}: {problem}" for what, _, problem in reports if problem]
        self.tell(reports, done, begin, end, memory, since)

    def attack(self):
        stopped = multiprocessing.Event()
        chosen = self.options.kinds.split(",") if self.options.kinds else None
        each = [(random.Random(self.options.seed + number), chosen) for number in range(ATTACKERS)]
        attackers, results = self.spawn(kinds.attack, each, stopped)
        until = time.monotonic() + self.options.seconds
        while time.monotonic() < until and all(node.process.poll() is None for node in self.nodes):
            time.sleep(0.5)
        stopped.set()
        return [one for _ in attackers for one in results.get(timeout=300)]

    def tell(self, reports, done, begin, end, memory, since):
        table(reports, begin, end)
        lengths = collections.defaultdict(list)
        for name, began, ended in done:
            lengths[name].append(ended - began)
        print(f"\n{len(done)} attacks, with the seconds of the longest: "
              + ", ".join(f"{len(each)} {name} {max(each):.0f}" for name, each in sorted(lengths.items())))
        print("\nLongest waits in ms:", *slowest(reports, done), "", sep="\n")
        for node in self.nodes:
            first, (peak, at), last = memory.first[node], memory.peak(node), memory.now(node)
            then = ", ".join(name for name, began, ended in done if began < at < ended)
            print(f"broker {node.node_id}: {first} MiB of memory before, {peak} at most (while {then or 'no attack ran'}), "
                  f"{last} after; budget {BUDGET_MIB}")
            if peak > first + BUDGET_MIB + MEMORY_BESIDES_MIB:
                self.problems.append(f"broker {node.node_id} had {peak} MiB of memory")
            for line in log_lines(node, since[node], "Becoming the active controller|Fencing broker|FATAL"):
                self.problems.append(f"broker {node.node_id}, though none died: {line}")
            if node.process.poll() is not None:
                self.problems.append(f"broker {node.node_id} ended with {node.process.returncode}:\n{node.log_tail()}")
        print("\nHeld a reactor longest (ms at most, times, place):")
        for most, times, place in long_turns(self.nodes, since)[:self.options.turns]:
            print(f"{most:6}{times:6} {place}")
        self.problems += filter(None, [stop(node) for node in self.cluster.running() if node.process.poll() is None])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("--seed", type=int, default=time.time_ns() // 1000 % 10**9)
    parser.add_argument("--kinds", help="a list of " + ", ".join(kind.__name__ for kind in kinds.KINDS))
    parser.add_argument("--turns", type=int, default=12, help="how many places that held a reactor are shown")
    parser.add_argument("--keep", action="store_true", help="leaves the brokers' files")
    options = parser.parse_args()
    print(f"Seed {options.seed}", flush=True)
    directory = tempfile.mkdtemp(prefix="penstock-attacks-")
    siege = Siege(directory, options)
    try:
        siege.run()
    finally:
        siege.cluster.kill()
        if options.keep:
            print(f"\nTheir files are in {directory}")
        else:
            shutil.rmtree(directory, ignore_errors=True)
    for problem in siege.problems:
        print(f"\n{problem}")
    return 1 if siege.problems else 0


if __name__ == "__main__":
    sys.exit(main())
