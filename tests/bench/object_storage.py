#!/usr/bin/env python3
"""Measures tiered storage and backups against MinIO on loopback, and prints a Markdown section.

    cmake --preset package -DPENSTOCK_TESTS=ON
    ninja -C build/package penstock penstock-broker bench-load
    tests/bench/object_storage.py
    tests/bench/object_storage.py --quick --pairs 1 --megabytes 60 --rows read

The programs come from PENSTOCK_BIN, and minio from PATH.
"""
import argparse
import contextlib
import functools
import pathlib
import statistics
import tempfile
from collections.abc import Callable, Sequence

from suite import BenchError, Sample, machine, script, stats, tiered
from suite.report import table
from suite.results import RowResult
from suite.script import Lines, medians, ratio_line

DEFAULTS = {"pairs": 5, "megabytes": 600}
SEGMENTS = 20  # The data of a run fills this many segments.
MEGABYTES_MIN = 60  # A segment must hold at least two batches.


class Benchmark:
    """Each row returns lines with a figure, two measured values and their comparison."""

    def __init__(self, options: argparse.Namespace, directory: pathlib.Path, bucket: tiered.Bucket) -> None:
        self.options, self.directory, self.bucket = options, directory, bucket
        self.megabytes = options.megabytes
        self.segment_bytes = options.megabytes * 1_000_000 // SEGMENTS

    def read(self) -> Lines:
        with tiered.brokers(self.directory, self.bucket) as system:
            system.create_topic("1", self.segment_bytes, is_tiered=True)
            system.produce(self.megabytes)
            system.wait_for_one_segment()
            tiered.seal(system)
            keys = [key for key in self.bucket.keys(system.prefix) if key.endswith(".log")]
            self.bucket.download(keys)  # Both readers find the objects in MinIO's page cache.
            result = script.interleave(self.options, {"consumer": lambda: tiered.measure_remote_read(system),
                                                      "download": lambda: self.bucket.download(keys)})
        return [ratio_line("Remote read in MB/s: one consumer, and a plain download", result, "megabytes_per_second")]

    def upload(self) -> Lines:
        def run(bucket: tiered.Bucket | None) -> Sample:
            with tiered.brokers(self.directory, bucket) as system:
                return tiered.measure_produce(system, self.megabytes, self.segment_bytes)

        result = script.interleave(self.options, {"tiered": lambda: run(self.bucket), "untiered": lambda: run(None)})
        added = [a - b for a, b in zip(result.values("tiered", "memory_mb"), result.values("untiered", "memory_mb"), strict=True)]
        return [ratio_line("Broker CPU s/GB produced: with uploads, and without", result, "cpu_seconds_per_gb"),
                ["Peak anonymous memory in MB: tiered, and untiered", *medians(result, "memory_mb"), f"Adds {stats.spread(added)}"]]

    def replace(self) -> Lines:
        with contextlib.ExitStack() as stack:
            runs: dict[str, Callable[[], Sample]] = {}
            for name, megabytes in (("10x", self.megabytes), ("1x", self.megabytes // 10)):
                system = stack.enter_context(tiered.brokers(self.directory, self.bucket, nodes=2))
                system.create_topic("1:2", self.segment_bytes, is_tiered=True)
                system.produce(megabytes)
                tiered.seal(system)
                system.produce(max(self.segment_bytes // 2_000_000, 1), batch_records=24)
                runs[name] = functools.partial(tiered.measure_replacement, system)
            result = script.interleave(self.options, runs)
        sizes = f"{self.megabytes:,} MB of remote data, and {self.megabytes // 10:,} MB"
        return [ratio_line(f"Seconds to replace a broker: {sizes}", result, "seconds"),
                ["MB that the new broker copies, in the same two cases", *medians(result, "copied_mb"), ""]]

    def backup(self) -> Lines:
        measure = functools.partial(tiered.measure_backups, self.directory, self.bucket, self.megabytes, self.segment_bytes)
        result = script.interleave(self.options, {"backup": measure})
        if any(result.values("backup", "second_data_objects")):
            raise BenchError("The second backup of an idle cluster uploaded records again.")

        def line(label: str, key: str) -> list[str]:
            values = result.values("backup", key)
            measured = f"{statistics.median(values):,.0f} ({min(values):,.0f}-{max(values):,.0f})"
            return [label, measured, "", ""]

        return [line("Backup in MB/s", "backup_megabytes_per_second"), line("Restore in MB/s", "restore_megabytes_per_second"),
                line("Objects added by a second backup of an idle cluster", "second_objects"),
                line("Bytes uploaded by that backup", "second_bytes")]

    def topic(self) -> Lines:
        with tiered.brokers(self.directory, self.bucket, has_tiering=False) as source:
            tiered.take_small_and_large_backup(source, self.megabytes, self.segment_bytes)
            restore = functools.partial(tiered.measure_restore, self.directory, self.bucket, source)
            result = script.interleave(self.options, {"large": lambda: restore("RestoreTopics", "large", topics=tiered.TOPIC),
                                                      "small": lambda: restore("RestoreTopics", "small", topics=tiered.TOPIC),
                                                      "whole": lambda: restore("Restore", "small")})

        def compare(label: str, *names: str) -> list[str]:
            return ratio_line(label, RowResult({name: result.samples[name] for name in names}), "seconds")

        return [compare(f"Seconds to restore a topic of {self.megabytes // 10:,} MB: from a backup ten times as large, and of it alone",
                        "large", "small"),
                compare("The same: by topic, and as a whole cluster", "small", "whole"),
                ["MB of memory that restoring the topic adds", stats.spread(result.values("large", "added_memory_mb")), "", ""]]


ROWS = {"read": Benchmark.read, "upload": Benchmark.upload, "replace": Benchmark.replace, "backup": Benchmark.backup,
        "topic": Benchmark.topic}


def section_text(options: argparse.Namespace, lines: Sequence[Sequence[str]]) -> str:
    return (f"Measured on {machine.describe(options.directory)}.\nEach row has {options.pairs} interleaved runs with "
            f"{options.megabytes:,} MB in {SEGMENTS} segments. A figure is the median. A ratio is the first divided by the\n"
            "second: the geometric mean over the pairs, with the range in parentheses.\n\n"
            + table(["Figure", "First", "Second", "Ratio"], lines))


def run(options: argparse.Namespace) -> None:
    lines: Lines = []
    with tempfile.TemporaryDirectory(prefix="data-", dir=options.directory) as directory:
        bucket = tiered.Bucket(pathlib.Path(directory))
        try:
            bucket.server.start()
            for name in options.rows:
                lines += ROWS[name](Benchmark(options, pathlib.Path(directory), bucket))
        finally:
            bucket.server.close()
            if lines:  # A row that fails does not discard the earlier ones.
                print(section_text(options, lines))


if __name__ == "__main__":
    script.main(__doc__, list(ROWS), DEFAULTS, MEGABYTES_MIN, run)
