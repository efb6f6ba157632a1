#!/usr/bin/env python3
"""Measures the headline figures of other scripts on Kafka with its default JVM options and thread counts, and prints a Markdown table.

    tests/bench/kafka_defaults.py
    tests/bench/kafka_defaults.py --rows idle,failover

Each row has the method of its headline. run.py runs this script, and publishes the better of Kafka's two results.
It needs the CMake target `benchmarks`. The clients come from PENSTOCK_BIN, and Kafka's jars from PENSTOCK_KAFKA_LIBS.
"""
import argparse
import contextlib
import functools
import pathlib
import sys
import tempfile
from collections.abc import Iterator

import bulk_work
import first_record
from run import DEFAULTS
from suite import ROOT, BenchError, script, stats
from suite.bulk_cluster import BulkCluster, Setup
from suite.bulk_rows import BULK_ROWS
from suite.report import table, table_row
from suite.summary import HEADLINES, SCRIPT_HEADLINES
from suite.systems import DEFAULT_JVM, KAFKA_DEFAULTS

sys.path.append(str(ROOT / "tests/faults"))
import failover

Runs = Iterator[tuple[str, list[float]]]


def measure_bulk_work(options: argparse.Namespace) -> Runs:
    if not (names := [name for name in options.rows if name in BULK_ROWS]):
        return
    with tempfile.TemporaryDirectory(prefix="data-", dir=options.directory) as directory, contextlib.ExitStack() as stack:
        kafka = BulkCluster(stack, pathlib.Path(directory), None, Setup.PLAIN, None, KAFKA_DEFAULTS)
        kafka.warm_up()
        for name in names:
            measure = functools.partial(bulk_work.measure, BULK_ROWS[name], kafka, bulk_work.DEFAULTS["megabytes"])
            result = script.interleave(options, {name: measure})
            if any(result.values(name, "failed")):
                raise BenchError(f"The producer failed to deliver records to Kafka in the row {name}.")
            yield name, result.values(name, "p99_ms")


def measure_failover(options: argparse.Namespace) -> Runs:
    if "failover" in options.rows:
        with (tempfile.TemporaryDirectory(prefix="data-", dir=options.directory) as directory,
              contextlib.closing(failover.Bench(directory, is_kafka=True, seed=1, jvm=DEFAULT_JVM)) as bench):
            waits = [bench.episode("leader")[0] for _ in range(options.pairs)]
            with contextlib.redirect_stdout(sys.stderr):
                if not bench.finish():
                    raise BenchError("Kafka lost, duplicated or rejected records during failover.")
        yield "failover", waits


def measure_startup(options: argparse.Namespace) -> Runs:
    if "first-record" in options.rows:
        # The first run warms the page cache.
        yield "first-record", [first_record.measure("kafka", DEFAULT_JVM)[1] for _ in range(options.pairs + 1)][1:]


def run(options: argparse.Namespace) -> None:
    print(table(["Measure", "Kafka with its defaults"], []))
    for measure in measure_bulk_work, measure_failover, measure_startup:
        for name, values in measure(options):
            print(table_row([f"{HEADLINES[name]} (`{name}`)", stats.median_and_range(values)]), flush=True)


if __name__ == "__main__":
    script.main(__doc__, SCRIPT_HEADLINES, {"pairs": DEFAULTS["pairs"]}, megabytes_min=0, run=run)
