#!/usr/bin/env python3
"""Measures clients that depend on the broker's socket and fetch handling, on one broker with 1 GiB of memory.

    sudo tests/bench/default_clients.py
    sudo tests/bench/default_clients.py --quick --pairs 1 --previous DIR --rows distant

It needs the CMake target `benchmarks`, and runs in its own network namespace.
"""
import argparse
import contextlib
import functools
import json
import pathlib
import statistics
import struct
import subprocess
import tempfile
import time
from collections.abc import Callable

from suite import Sample, distant, machine, script
from suite.bulk_cluster import configure
from suite.link import FAR, NEAR, Link
from suite.report import table
from suite.rows import LARGE
from suite.systems import BENCH_PROGRAMS

import isolation  # isort: skip  The suite package puts these on the path.
import kafka_wire as wire  # isort: skip
import penstock  # isort: skip
import secure  # isort: skip
from cluster import Cluster  # isort: skip
from ports import free_port  # isort: skip

LIGHT_PRODUCERS = 200
# The broker needs a few samples to find that a producer is light, and each takes 16 s.
LIGHT_SECONDS = 40
FETCHES, FETCH_BYTES_MIN = 30, 262_144
LABELS = {"plain_ms": "Median acknowledgement of Debian's librdkafka with Nagle's algorithm, in ms",
          "tls_ms": "The same with TLS",
          "mean_wait_ms": f"Mean wait in ms of a fetch with `fetch.min.bytes={FETCH_BYTES_MIN}`, at 2 MB/s",
          "longest_wait_ms": "Its longest wait",
          "alone": f"MB/s of a producer {distant.REGION_MS} ms away",
          "beside": f"The same beside {LIGHT_PRODUCERS} near producers of 16 kB/s"}


class Broker:
    """`stack` stops it and its clients."""

    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, programs: pathlib.Path | None) -> None:
        self.stack, self.tls_port, self.far_port = stack, free_port(), free_port()
        self.ca = secure.Identity(directory, "ca")
        launcher = stack.enter_context(distant.memory_limit(1 << 30)) if programs else ()
        cluster = Cluster(directory, {1: "broker,controller"}, {
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DISTANT:PLAINTEXT,SSL:SSL",
            **secure.stores(self.ca, secure.Identity(directory, "broker", self.ca))})
        stack.callback(cluster.kill)
        self.node = cluster.nodes[1] if programs else cluster.hand_over(1)
        self.node.launcher = launcher
        self.node.properties["listeners"] += f",DISTANT://{NEAR}:{self.far_port},SSL://127.0.0.1:{self.tls_port}"
        self.node.properties["advertised.listeners"] = (f"PLAINTEXT://{self.node.bootstrap},DISTANT://{FAR}:{self.far_port},"
                                                        f"SSL://127.0.0.1:{self.tls_port}")
        configure(self.node, programs)
        cluster.start()
        for topic in ("bad", "light"):  # The module kafka_wire fetches from the first.
            penstock.run([penstock.BIN / "kafka-topics.sh", "--bootstrap-server", self.node.bootstrap, "--create", "--topic", topic])

    def produce_in_background(self, topic: str, arguments: str) -> None:
        command = [str(BENCH_PROGRAMS / "bench-load"), "--port", str(self.node.port), "--topic", topic, "--seconds", "600"]
        process = self.stack.enter_context(subprocess.Popen([*command, *arguments.split()], stdout=subprocess.DEVNULL))
        self.stack.callback(process.kill)

    def tls(self) -> Sample:
        def median_ms(port: int, *properties: str) -> float:
            options = [word for each in ("socket.nagle.disable=false", "linger.ms=5", *properties) for word in ("-X", each)]
            output = penstock.run([penstock.BIN / "penstock", "perf", "produce", "light", "--bootstrap-server", f"127.0.0.1:{port}",
                                   "--records", 100, "--rate", 15, *options]).stdout
            header, values = (line.split() for line in output.splitlines()[-2:])
            return float(values[header.index("P50-MS")])

        return {"plain_ms": median_ms(self.node.port),
                "tls_ms": median_ms(self.tls_port, "security.protocol=SSL", f"ssl.ca.location={self.ca.certificate}")}

    def min_bytes(self) -> Sample:
        self.produce_in_background("bad", "--record-bytes 2000 --rate 1000")
        waits, offset = [], 0
        with wire.Connection(self.node.port) as connection:
            for _ in range(2 * FETCHES):
                began = time.monotonic()
                response = connection.ask(wire.fetch(offset, wait=500, bytes_min=FETCH_BYTES_MIN))
                waits.append(1000 * (time.monotonic() - began))
                offset += len(whole_batches(response))
        return {"mean_wait_ms": statistics.mean(waits[FETCHES:]), "longest_wait_ms": max(waits[FETCHES:])}

    def distant(self) -> Sample:
        def rate() -> float:
            result = json.loads(penstock.run([BENCH_PROGRAMS / "bench-load", "--host", FAR, "--port", self.far_port, "--topic", "bad",
                                              *LARGE.split(), "--producers", 1, "--ramp-seconds", 3, "--seconds", 5]).stdout)
            return float(result["produced_bytes"] / result["seconds"] / 1e6)

        alone = rate()
        self.produce_in_background("light", f"--producers {LIGHT_PRODUCERS} --record-bytes 4000 --rate {4 * LIGHT_PRODUCERS}")
        time.sleep(LIGHT_SECONDS)
        return {"alone": alone, "beside": rate()}


def whole_batches(response: bytes) -> list[int]:
    """Returns the base offsets of the batches in a response of Fetch version 4 for the topic `bad`."""
    offsets, position = [], 51
    while position + 12 <= len(response):
        offset, length = struct.unpack_from(">qi", response, position)
        position += 12 + length
        offsets += [offset] * (position <= len(response))
    return offsets


ROWS = {"tls": Broker.tls, "min-bytes": Broker.min_bytes, "distant": Broker.distant}


def measure(parent: pathlib.Path, programs: pathlib.Path | None, row: Callable[[Broker], Sample]) -> Sample:
    with tempfile.TemporaryDirectory(prefix="data-", dir=parent) as directory, contextlib.ExitStack() as stack:
        return row(Broker(stack, pathlib.Path(directory), programs))


def run(options: argparse.Namespace) -> None:
    isolation.enter_network_namespace(as_root=True)
    systems, lines = script.programs_of(options), []
    with contextlib.ExitStack() as stack:
        Link(stack, distant.REGION_MS)
        for row in options.rows:
            result = script.interleave(options, {name: functools.partial(measure, options.directory, programs, ROWS[row])
                                                 for name, programs in systems.items()})
            lines += [[label, *script.medians(result, key)] for key, label in LABELS.items() if key in result.samples["penstock"][0]]
    print(f"Measured on {machine.describe(options.directory)}.\nA figure is the median of {options.pairs} runs.\n\n"
          + table(["Measure", *(name.capitalize() for name in systems)], lines))


if __name__ == "__main__":
    script.main(__doc__, list(ROWS), {"pairs": 3}, megabytes_min=0, run=run, has_peers=True)
