"""Runs the producers and the consumer group of one traffic shape, and checks that every record arrives."""
import contextlib
import pathlib
import subprocess
import time
import typing
from collections.abc import Sequence

import penstock

from . import ROOT, BenchError
from .shape_cluster import GROUP, ShapeCluster
from .shapes import MEMBERS, PRODUCERS, RECORD_BYTES, Consumer, Shape
from .systems import BENCH_PROGRAMS, WAIT_SECONDS

CLIENT_PROGRAM = BENCH_PROGRAMS / "bench-traffic"
LAG_SECONDS_MAX = 0.6  # With fetch.min.bytes, a record can wait for the 500 ms of fetch.max.wait.ms.


class GroupStatus(typing.NamedTuple):
    members: int
    partitions: int
    assignments: int
    records: int


def checked_latencies(sent: Sequence[str], received: Sequence[str]) -> dict[int, int]:
    """Takes the clients' output lines, and returns each record's latency by its due time, both in nanoseconds."""
    latencies = {int(due): int(latency) for due, latency in map(str.split, received)}
    if missing := set(map(int, sent)) - set(latencies):
        raise BenchError(f"The group did not receive {len(missing)} of {len(sent)} acknowledged records.")
    if len(received) != len(sent):
        raise BenchError(f"The group received {len(received)} records, but the producers sent only {len(sent)}.")
    return latencies


class Traffic:
    """The constructor returns when the group is stable and the producers have started. The clients are killed when `stack` closes."""

    def __init__(self, stack: contextlib.ExitStack, cluster: ShapeCluster, shape: Shape, consumer: Consumer, rate: int) -> None:
        self.stack, self.cluster = stack, cluster
        config = self.write_config("consumer", consumer.is_java,
                                   {"group.id": GROUP, "auto.offset.reset": "earliest", "fetch.min.bytes": consumer.fetch_min_bytes,
                                    "auto.commit.interval.ms": consumer.commit_interval_ms})
        topics = ",".join(shape.subscribed)
        if consumer.is_java:
            self.group = self.spawn("java", *penstock.quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                                    *penstock.java_program(ROOT / "tests/bench/TrafficGroup.java"), config, MEMBERS, topics)
        else:
            self.group = self.spawn(CLIENT_PROGRAM, "--role", "consume", "--config", config, "--clients", MEMBERS, "--topics", topics)
        config = self.write_config("producer", False, {"enable.idempotence": "true"})
        self.producers = self.spawn(CLIENT_PROGRAM, "--config", config, "--clients", PRODUCERS, "--topics", shape.active_topic,
                                    "--partitions", shape.topics[shape.active_topic], "--rate", rate, "--record-bytes", RECORD_BYTES)
        self.read_line(self.producers)
        stable = (MEMBERS, sum(shape.subscribed.values()))
        penstock.wait_until(lambda: self.status()[:2] == stable, WAIT_SECONDS, "the group fetches all its partitions")
        self.assignments = self.status().assignments
        print(file=self.producers.stdin, flush=True)
        self.rate, self.started = rate, time.monotonic()

    def wait_until_caught_up(self) -> None:
        penstock.wait_until(lambda: self.status().records > max(time.monotonic() - self.started - LAG_SECONDS_MAX, 0) * self.rate,
                            WAIT_SECONDS, "the group keeps up with the producers. Stop other work, or lower --rate.")

    @property
    def pids(self) -> list[int]:
        return [self.group.pid, self.producers.pid]

    def write_config(self, role: str, is_java: bool, config: dict[str, object]) -> pathlib.Path:
        path = self.cluster.directory / f"{role}.properties"
        path.write_text("".join(f"{name}={value}\n" for name, value in (self.cluster.client_config(is_java) | config).items()))
        return path

    def spawn(self, *command: object) -> subprocess.Popen[str]:
        process = subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def failure(self, client: subprocess.Popen[str]) -> BenchError:
        return BenchError(f"A client of {self.cluster.name} exited with status {client.wait()}. Broker output:\n{self.cluster.output()}")

    def read_line(self, client: subprocess.Popen[str]) -> str:
        if client.stdout and (line := client.stdout.readline()):
            return str(line)
        raise self.failure(client)

    def status(self) -> GroupStatus:
        if self.group.poll() is None:
            print(file=self.group.stdin, flush=True)
        return GroupStatus(*map(int, self.read_line(self.group).split()))

    def stop(self, client: subprocess.Popen[str]) -> list[str]:
        output = client.communicate(timeout=WAIT_SECONDS)[0]
        if client.returncode != 0:
            raise self.failure(client)
        return output.splitlines()

    def finish(self) -> dict[int, int]:
        """Stops the clients, and returns the result of checked_latencies()."""
        sent = self.stop(self.producers)
        penstock.wait_until(lambda: self.status().records >= len(sent), WAIT_SECONDS,
                            lambda: f"the group receives {len(sent)} acknowledged records; it has {self.status().records}")
        if self.status().assignments != self.assignments:
            raise BenchError(f"The group on {self.cluster.name} rebalanced during the run. Stop other work, or lower --rate.")
        return checked_latencies(sent, self.stop(self.group))
