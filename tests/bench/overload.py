#!/usr/bin/env python3
"""Measures one broker within a memory limit while many clients overload it, beside a healthy producer of another topic.

    sudo tests/bench/overload.py
    sudo tests/bench/overload.py --quick --previous DIR --rows records-12-1024

A row is named KIND-CLIENTS-MIB, where MIB is the memory limit. It needs the CMake target `benchmarks`. Kafka runs only in the
rows of 1,024 MiB, with a heap of that size and no limit.
"""
import argparse
import contextlib
import functools
import pathlib
import resource
import tempfile
import time
from collections.abc import Callable, Sequence

from suite import BenchError, Sample, machine, script
from suite.distant import memory_limit
from suite.paced_clients import Traffic, run_clients
from suite.probe import PROBE_PARTITIONS, PROBE_TOPIC, probing
from suite.report import table
from suite.systems import Brokers

import isolation  # isort: skip  The suite package puts these on the path.
import kafka_wire  # isort: skip

TOPIC = "bad"  # The requests of kafka_wire use this topic.
LOAD_SECONDS, RECOVERY_SECONDS, CALM_SECONDS, WARM_UP_SECONDS = 52, 8, 2, 20
KAFKA_HEAP_MIB = 1024
KINDS = {
    "batches": "Producers of 950 kB batches at 2 Mbit/s",
    "records": "Producers of 20 MB records at 16 Mbit/s",
    "fast": "Producers of 20 MB records at 400 Mbit/s",
    "replay": "Consumers of 1 MiB responses at 1 Mbit/s",
}
# This many producers fill the request memory of a broker with 512 MiB.
CAPACITY = {"batches": 132, "records": 6, "fast": 6, "replay": 200}
ROWS = [*(f"{kind}-{factor * count}-512" for kind, count in CAPACITY.items() for factor in (1, 2, 10)),
        "records-12-1024", "batches-200-1024"]
COLUMNS = {
    "megabytes_per_second": "MB/s completed",
    "max_ms": "Healthy producer's longest wait in ms",
    "before_ms": "Its p99 before the load",
    "after_ms": "Its p99 from 8 to 10 s after the load",
    "memory_mb": "Broker's peak memory in MB",
    "socket_mb": "Peak MB in its sockets",
}


class LimitedBroker(Brokers):
    launcher: Sequence[str] = ()

    def spawn(self, command: Sequence[object]) -> None:
        super().spawn([*self.launcher, *command])

    def socket_megabytes(self) -> float:
        rows = [line.split() for path in pathlib.Path("/proc/thread-self/net").glob("tcp*") for line in path.read_text().splitlines()[1:]]
        return sum(int(queue, 16) for row in rows if row[1].endswith(f":{self.ports[0]:04X}") for queue in row[4].split(":")) / 1e6


@functools.cache
def produce_request(size: int) -> bytes:
    return kafka_wire.produce(kafka_wire.batch(kafka_wire.record(value=bytes(size))))


def producers(size: int, bytes_per_second: float) -> Traffic:
    return Traffic(produce_request(size), bytes_per_second, lambda head: head[25:27] == bytes(2))


def traffic_of(kind: str) -> Traffic:
    if kind == "replay":
        return Traffic(kafka_wire.fetch(0), 125e3, lambda head: head[29:31] == bytes(2))
    return producers(*{"batches": (950_000, 250e3), "records": (20_000_000, 2e6), "fast": (20_000_000, 50e6)}[kind])


def apply_load(broker: LimitedBroker, traffic: Traffic, count: int) -> Sample:
    peaks = {"memory_mb": 0.0, "socket_mb": 0.0}

    def observe() -> None:
        if broker.processes[0].poll() is not None:
            raise BenchError(f"{broker.name} exited with status {broker.processes[0].returncode}:\n{broker.output()}")
        peaks["memory_mb"] = max(peaks["memory_mb"], machine.memory_mb(broker.pids[0]))
        peaks["socket_mb"] = max(peaks["socket_mb"], broker.socket_megabytes())

    def calm_p99_ms() -> float:
        with probing(broker.bootstrap) as calm:
            time.sleep(CALM_SECONDS)
        return calm.sample()["p99_ms"]

    before_ms = calm_p99_ms()
    with probing(broker.bootstrap) as trace:
        completed_bytes = run_clients(broker.ports[0], traffic, count, LOAD_SECONDS, observe)
        time.sleep(RECOVERY_SECONDS)
    if trace.failed:
        raise BenchError(f"{trace.failed} records of the healthy producer failed on {broker.name}.")
    return {"megabytes_per_second": completed_bytes / LOAD_SECONDS / 1e6, "max_ms": trace.sample()["max_ms"],
            "before_ms": before_ms, "after_ms": calm_p99_ms(), **peaks}


def measure(parent: pathlib.Path, name: str, programs: pathlib.Path | None, row: str) -> Sample:
    kind, count, mebibytes = row.split("-")
    with tempfile.TemporaryDirectory(prefix="data-", dir=parent) as directory, contextlib.ExitStack() as stack:
        broker = LimitedBroker(name, pathlib.Path(directory) / name, 1, False, programs)
        if programs:
            broker.launcher = stack.enter_context(memory_limit(int(mebibytes) << 20))
        stack.callback(broker.stop)
        broker.start()
        broker.topic_tool(TOPIC, "--create", "--partitions", 1, "--config", "max.message.bytes=30000000")
        broker.topic_tool(PROBE_TOPIC, "--create", "--partitions", PROBE_PARTITIONS)
        with probing(broker.bootstrap):
            run_clients(broker.ports[0], producers(100_000, 10e6), 2, 1 if programs else WARM_UP_SECONDS, lambda: None)
        return apply_load(broker, traffic_of(kind), int(count))


def run(options: argparse.Namespace) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    systems = script.programs_of(options)
    isolation.enter_network_namespace()
    lines = []
    for row in options.rows:
        kind, count, mebibytes = row.split("-")
        runs: dict[str, Callable[[], Sample]] = {name: functools.partial(measure, options.directory, name, programs, row)
                                                 for name, programs in systems.items() if programs or int(mebibytes) == KAFKA_HEAP_MIB}
        result = script.interleave(options, runs)
        figures = zip(*(script.medians(result, key) for key in COLUMNS), strict=True)
        lines += [[KINDS[kind], count, mebibytes, name.capitalize(), *cells] for name, cells in zip(runs, figures, strict=True)]
    method = "is from one run" if options.pairs == 1 else f"is the median of {options.pairs} runs"
    print(f"Measured on {machine.describe(options.directory)}.\nA figure {method}.\n\n"
          + table(["Load", "Clients", "Limit in MiB", "System", *COLUMNS.values()], lines))


if __name__ == "__main__":
    script.main(__doc__, ROWS, {"pairs": 1}, megabytes_min=0, run=run, has_peers=True)
