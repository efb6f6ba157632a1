#!/usr/bin/env python3
"""What a cluster of very many topics does when something happens to it: the controller must go on deciding.

    tests/bench/large_cluster.py --directory DIR [--topics 50000] [--configured 20000] [--minutes 4]

Three brokers, which are voters too; topics of one partition and one replica, some with a retention.ms of their own.
The first runs make the topics, as many as the minutes allow; run it again with the same directory until it says
that it is done. Then, each time, one event after the other: a config change that concerns every topic, a restart
of a broker, a kill -9 of the active controller. During each another topic's config is changed all the time, and the
longest wait for such a change is the longest time without a commit. Asserted is that there was no election but the
one that the event asks for, and that nobody was fenced but who went.
"""
import argparse
import pathlib
import pickle
import shutil
import signal
import struct
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))
import kafka_wire as wire  # noqa: E402
from cluster import Cluster  # noqa: E402
from penstock import wait_until  # noqa: E402

INCREMENTAL_ALTER_CONFIGS = 44
TOPIC, BROKER = 2, 4
TOPICS_PER_REQUEST = 500
QUIET_SECONDS = 5  # After an event, for what it brings about late.
CHANGE_SECONDS_MAX = 60


def create_topics(numbers, configured):
    def topic(number):
        configs = [wire.string("retention.ms") + wire.string(str(3_600_000 + number))] if number < configured else []
        return wire.string(name_of(number)) + wire.int32(1) + wire.int16(1) + wire.array([]) + wire.array(configs)
    body = wire.array([topic(number) for number in numbers]) + wire.int32(60_000) + b"\0"
    return wire.request(wire.CREATE_TOPICS, 4, body)


def name_of(number):
    return f"topic-{number}"


def set_config(kind, resource, name, value):
    config = wire.string(name) + b"\0" + wire.string(value)
    resources = [bytes([kind]) + wire.string(resource) + wire.array([config])]
    return wire.request(INCREMENTAL_ALTER_CONFIGS, 0, wire.array(resources) + b"\0")


def ask(node, request):
    with wire.Connection(node.port) as connection:
        connection.socket.settimeout(CHANGE_SECONDS_MAX)
        return connection.ask(request)


class Commits(threading.Thread):
    """Changes a topic's config through one broker again and again; the waits for the answers, in seconds."""

    def __init__(self, node):
        super().__init__()
        self.node, self.waits, self.is_over = node, [], False

    def run(self):
        while not self.is_over:
            begin = time.monotonic()
            answer = ask(self.node, set_config(TOPIC, name_of(0), "segment.ms", str(60_000 + len(self.waits))))
            error = struct.unpack(">h", answer[12:14])[0]
            if error != 0:
                raise AssertionError(f"a config change was answered with {error}")
            self.waits.append(time.monotonic() - begin)
            time.sleep(0.05)


class LargeCluster:
    def __init__(self, options):
        self.options = options
        self.directory = pathlib.Path(options.directory)
        self.kept = self.directory / "cluster.pickle"
        self.progress = self.directory / "topics"
        if self.kept.exists():
            self.cluster = pickle.loads(self.kept.read_bytes())
        else:
            overrides = {"auto.leader.rebalance.enable": "false", "log.retention.check.interval.ms": "3600000"}
            self.cluster = Cluster(self.directory, dict.fromkeys((1, 2, 3), "broker,controller"), overrides)
            self.kept.write_bytes(pickle.dumps(self.cluster))
        self.nodes = self.cluster.nodes

    def fill(self, until):
        """Whether all topics are there."""
        made = int(self.progress.read_text()) if self.progress.exists() else 0
        while made < self.options.topics and time.monotonic() < until:
            end = min(made + TOPICS_PER_REQUEST, self.options.topics)
            ask(self.nodes[1], create_topics(range(made, end), self.options.configured))
            made = end
            self.progress.write_text(str(made))
        print(f"{made} of {self.options.topics} topics", flush=True)
        return made == self.options.topics

    def observe(self, what, event, through, elections, gone=None):
        """Runs event() while configs are changed `through` a node that stays."""
        log_sizes = {node: node.log_path.stat().st_size for node in self.nodes.values()}
        commits = Commits(through)
        commits.start()
        begin = time.monotonic()
        event()
        took = time.monotonic() - begin
        time.sleep(QUIET_SECONDS)
        commits.is_over = True
        commits.join()
        lines = [line for node, size in log_sizes.items() for line in self.log_since(node, size)]
        elected = [line for line in lines if "Becoming the active controller" in line]
        fenced = [line for line in lines if "Fencing broker" in line and f"broker {gone} " not in line]
        waits = sorted(commits.waits)
        print(f"{what}: {took:.1f} s; commits: {len(waits)}, median {waits[len(waits) // 2] * 1000:.0f} ms, longest "
              f"{waits[-1] * 1000:.0f} ms; elections: {len(elected)}", flush=True)
        assert len(elected) == elections, f"{what}: {elected}"
        assert not fenced, f"{what}: {fenced}"

    @staticmethod
    def log_since(node, size):
        with open(node.log_path, errors="replace") as log:
            log.seek(size)
            return log.readlines()

    def events(self):
        active = self.cluster.leader(60)
        others = [node for node in self.nodes.values() if node is not active]

        def restart():
            others[0].process.terminate()
            others[0].process.wait(240)
            others[0].start(wait=False)
            wait_until(others[0].is_ready, 240, "the broker serves again")

        def kill():
            active.kill()
            wait_until(lambda: any(node.is_active_controller() for node in others), 60, "another controller")

        self.observe("a default of all topics", lambda: ask(others[0], set_config(
            BROKER, "", "log.retention.ms", str(int(time.time() * 1000)))), others[1], elections=0)
        self.observe("a restart of a broker", restart, others[1], elections=0, gone=others[0].node_id)
        self.observe("a controller's death", kill, others[1], elections=1, gone=active.node_id)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--directory", required=True, help="kept from run to run; remove it when done")
    parser.add_argument("--topics", type=int, default=50_000)
    parser.add_argument("--configured", type=int, default=20_000)
    parser.add_argument("--minutes", type=float, default=4)
    parser.add_argument("--anew", action="store_true", help="remove the directory first")
    options = parser.parse_args()
    until = time.monotonic() + options.minutes * 60
    if options.anew:
        shutil.rmtree(options.directory, ignore_errors=True)
    pathlib.Path(options.directory).mkdir(parents=True, exist_ok=True)
    large = LargeCluster(options)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # The brokers end with it.
    try:
        begin = time.monotonic()
        for node in large.nodes.values():
            node.start(wait=False)
        for node in large.nodes.values():
            wait_until(node.is_ready, 240, f"node {node.node_id} ready")
        print(f"three brokers ready after {time.monotonic() - begin:.1f} s", flush=True)
        if large.fill(until):
            large.events()
            print("done")
        else:
            print("run again to go on")
    finally:
        large.cluster.kill()


if __name__ == "__main__":
    main()
