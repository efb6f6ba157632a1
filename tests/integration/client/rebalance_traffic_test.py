#!/usr/bin/env python3
"""`penstock rebalance` evens out the traffic of six brokers while a producer writes."""
import itertools
import json
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import zlib

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster  # noqa: E402
from console import tell  # noqa: E402
from penstock import BIN, kcat, run, wait_until  # noqa: E402

# Each broker leads three partitions and has nine replicas. Only those that brokers 1 and 4 lead are written.
ASSIGNMENT = [replicas for replicas in ([1, 2, 3], [4, 5, 6], [2, 3, 1], [5, 6, 4], [3, 1, 2], [6, 4, 5]) for _ in range(3)]
BUSY = range(6)
VALUE = "x" * 10_000
ROUNDS_PER_SECOND = 25


def key_for(partition: int) -> str:
    """Returns a key that librdkafka's default partitioner sends to this partition."""
    return next(key for key in map(str, itertools.count()) if zlib.crc32(key.encode()) % len(ASSIGNMENT) == partition)


class Producer:
    """Writes to the busy partitions in turn, so that their rates are equal however slow the machine is."""

    def __init__(self, bootstrap: str) -> None:
        self.process = subprocess.Popen(["kcat", "-b", bootstrap, "-P", "-t", "orders", "-K:", "-X", "enable.idempotence=true"],
                                        stdin=subprocess.PIPE, text=True)
        self.rounds = 0
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.write)
        self.thread.start()

    def write(self) -> None:
        records = "".join(f"{key_for(partition)}:{VALUE}\n" for partition in BUSY)
        started = time.monotonic()
        while not self.stopping.wait(started + self.rounds / ROUNDS_PER_SECOND - time.monotonic()):
            print(records, end="", file=self.process.stdin, flush=True)
            self.rounds += 1

    def stop(self) -> int:
        """Returns kcat's exit status, which is 0 only if every record was acknowledged."""
        self.stopping.set()
        self.thread.join()
        self.process.stdin.close()
        return self.process.wait(timeout=120)


class RebalanceTraffic(unittest.TestCase):
    def setUp(self) -> None:
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-"))
        roles = {1: "broker,controller", **dict.fromkeys(range(2, 7), "broker")}
        self.cluster = Cluster(directory, roles, {"penstock.traffic.interval.ms": "1000"})
        self.addCleanup(self.cluster.kill)
        self.first = self.cluster.start().nodes[1]
        wait_until(lambda: [one["fenced"] for one in self.ask("brokers", "list")["brokers"]] == [False] * 6, 60, "all brokers are unfenced")
        assignments = [{"PartitionIndex": index, "BrokerIds": replicas} for index, replicas in enumerate(ASSIGNMENT)]
        topic = {"Name": "orders", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
        self.assertEqual(tell(self.first, "CreateTopics", 4, Topics=[topic], timeoutMs=60000)["Topics"][0]["ErrorCode"], 0)

    def ask(self, *words: str) -> dict:
        done = run([BIN / "penstock", *words, "--bootstrap-server", self.first.bootstrap, "-o", "json"], timeout=180, check=False)
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def previews_relief(self) -> bool:
        plan = self.ask("rebalance", "--dry-run")["plan"]
        if {move["goal"] for move in plan["moves"]} != {"TrafficBalance"} or plan["copies"] > 0:
            return False
        before, after = ([broker[when]["traffic"] for broker in plan["brokers"]] for when in ("before", "after"))
        return max(before) > 1.5 * sum(before) / 6 and max(after) <= 1.1 * sum(after) / 6

    def rebalances_evenly(self) -> bool:
        # A stalled machine can make the traffic look too small to balance, so the caller repeats this.
        self.ask("rebalance", "--yes")
        partitions = self.ask("topics", "describe", "orders")["topics"][0]["partitions"]
        return sorted(partitions[index]["leader"] for index in BUSY) == [1, 2, 3, 4, 5, 6]

    def test_leader_changes_even_out_a_skewed_load_and_no_send_fails(self) -> None:
        producer = Producer(self.cluster.bootstrap)
        self.addCleanup(producer.stop)
        wait_until(self.previews_relief, 120, "the preview evens out the traffic without a copy")
        wait_until(self.rebalances_evenly, 180, "each broker leads one busy partition")
        wait_until(lambda: not self.ask("rebalance", "--dry-run")["plan"]["moves"], 60, "no further move is planned")
        self.assertEqual(producer.stop(), 0)
        partitions = kcat(self.first, "-C", "-t", "orders", "-e", "-q", "-f", "%p\n").stdout.split()
        self.assertEqual(sorted(map(int, partitions)), sorted([*BUSY] * producer.rounds))


if __name__ == "__main__":
    unittest.main(verbosity=2)
