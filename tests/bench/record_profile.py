#!/usr/bin/env python3
"""Runs the benchmark's workloads on an instrumented broker, and writes the profile for this system's libstdc++ to cmake/profiles.

It needs x86-64, clang 19 and the packages of `scripts/install-deps --sanitizers`, but no idle machine. It builds in build/package.
"""
import argparse
import contextlib
import io
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile

from suite import ROOT
from suite.rows import ROWS, Kind
from suite.session import Session, progress
from suite.shape_cluster import NODES, ShapeCluster
from suite.shape_traffic import Traffic
from suite.shapes import SHAPES, Consumer
from suite.systems import PENSTOCK, System
from suite.workload import Workload

import penstock  # isort: skip  The suite package puts it on the path.

SECONDS_PER_ROW = 1
GROUP_RECORDS, GROUP_RECORDS_PER_SECOND = 5000, 1000
COMMITTING_CONSUMER = Consumer("librdkafka consumers that commit often", is_java=False, commit_interval_ms=10)


def configure(*options: str) -> None:
    subprocess.run(["cmake", "--preset", "package", "-DPENSTOCK_TESTS=ON", *options], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)


def build(*targets: str) -> None:
    subprocess.run(["cmake", "--build", "--preset", "package", "--target", *targets], cwd=ROOT, check=True)


def archive_path() -> pathlib.Path:
    found = re.search(r"^PENSTOCK_PROFILE_ARCHIVE:INTERNAL=(.+)$", (ROOT / "build/package/CMakeCache.txt").read_text(), re.M)
    return pathlib.Path(found[1]) if found else sys.exit("This build uses no profile. See --help for the requirements.")


def build_instrumented_broker(directory: pathlib.Path) -> None:
    try:
        configure("-DPENSTOCK_PROFILE=GENERATE")
        build("penstock-broker")
        shutil.move(ROOT / "build/package/bin/penstock-broker", directory)
    finally:
        configure()


def collect_counters(directory: pathlib.Path, system: System) -> None:
    """Stops the brokers, which write their counters when they exit normally."""
    for process in system.processes:
        process.terminate()
    for process in system.processes:
        counters = directory / f"{process.pid}.profraw"
        if process.wait(120) != 0 or not counters.exists() or counters.stat().st_size == 0:
            sys.exit(f"A broker exited with status {process.returncode} and wrote no profile. See --help for the requirements.")


def run_rows(directory: pathlib.Path) -> None:
    session = Session(directory, {PENSTOCK: directory}, pairs=1, warmup_window_seconds=0, warmup_seconds_max=0, needs_quiet=False)
    rows = [row for row in ROWS if row.kind in (Kind.LOAD, Kind.BACKLOG)]
    for (replicas, is_secured), of_cluster in itertools.groupby(rows, lambda row: (row.replicas, row.is_secured)):
        with session.start([PENSTOCK], replicas, is_secured or replicas == 1, is_secured) as (system,):
            for row in of_cluster:
                progress(f"running {row.name}")
                session.run_unmeasured(Workload(row, SECONDS_PER_ROW, "", ""), system)
                for topic in sorted(system.topics):
                    system.delete_topic(topic)
            collect_counters(directory, system)


def run_consumer_group(directory: pathlib.Path) -> None:
    """Covers what the rows do not: a real client, offset commits, and reactors that share their connections to a leader."""
    progress("running a consumer group")
    cluster = ShapeCluster(PENSTOCK, directory / "group", NODES, False, directory)
    cluster.reactors = 16
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.stop)
        cluster.start()
        cluster.add_topics(SHAPES["wide"].topics)
        traffic = Traffic(stack, cluster, SHAPES["wide"], COMMITTING_CONSUMER, GROUP_RECORDS_PER_SECOND)
        penstock.wait_until(lambda: traffic.status().records >= GROUP_RECORDS, 120, "the group receives its records")
        traffic.finish()
        collect_counters(directory, cluster)


def write_archive(directory: pathlib.Path) -> None:
    merged = directory / "broker.profdata"
    # --sparse omits the functions that never ran, so that the compiler does not take them for cold.
    subprocess.run(["llvm-profdata-19", "merge", "--sparse", "-o", merged, *directory.glob("*.profraw")], check=True)
    member = tarfile.TarInfo(merged.name)
    member.size = merged.stat().st_size
    with tarfile.open(archive_path(), "w:xz") as archive:
        archive.addfile(member, io.BytesIO(merged.read_bytes()))


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    if not shutil.which("llvm-profdata-19"):
        sys.exit("llvm-profdata-19 is not in PATH. Run: scripts/install-deps --sanitizers")
    configure()
    archive = archive_path()
    if "PENSTOCK_BIN" not in os.environ:
        build("penstock", "bench-load", "bench-traffic")
    with tempfile.TemporaryDirectory(prefix="profile-", dir=ROOT / "build") as name:
        os.environ["LLVM_PROFILE_FILE"] = f"{name}/%p.profraw"
        for step in build_instrumented_broker, run_rows, run_consumer_group, write_archive:
            step(pathlib.Path(name))
    progress(f"wrote {archive}")


if __name__ == "__main__":
    main()
