#!/usr/bin/env python3
"""Measures what the same traffic costs three brokers as partitions and reactors are added, and prints Markdown tables.

    cmake --preset package -DPENSTOCK_TESTS=ON
    ninja -C build/package penstock penstock-broker bench-traffic
    tests/bench/traffic_shapes.py --consumers librdkafka,java,min-bytes --rounds 3 --json shapes.json
    tests/bench/traffic_shapes.py --quick --shapes narrow,quiet --reactors 2 --previous DIR

Only one cluster runs at a time, and it serves the shapes in turn. Each round starts new clusters, in the reverse order of the last.
Counting system calls needs perf and root. The clients come from PENSTOCK_BIN, and Kafka's jars from PENSTOCK_KAFKA_LIBS.
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import resource
import shlex
import signal
import subprocess
import sys
import tempfile
import time

from suite import ROOT, BenchError, Sample, machine, shape_report, shape_window, stats
from suite.session import QUIET_TIMEOUT_SECONDS, progress
from suite.shape_cluster import NODES, SecuredShapeCluster, ShapeCluster
from suite.shape_report import Case, Samples
from suite.shape_traffic import CLIENT_PROGRAM, Traffic
from suite.shapes import CONSUMERS, MEMBERS, PRODUCERS, RECORD_BYTES, SHAPES
from suite.systems import KAFKA, PENSTOCK, PREVIOUS, release_programs

import penstock  # isort: skip  The suite package puts it on the path.


def names(text: str) -> list[str]:
    return list(dict.fromkeys(text.split(",")))


def integers(text: str) -> list[int]:
    return [int(name) for name in names(text)]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--shapes", type=names, default="narrow,wide,quiet,subscribed", help=f"Any of {','.join(SHAPES)} (default: the first four).")
    add("--reactors", type=integers, default="2,16", help="Comma-separated reactor counts (default %(default)s).")
    add("--consumers", type=names, default="librdkafka", help=f"Any of {','.join(CONSUMERS)} (default %(default)s).")
    add("--secured", action="store_true", help="Use TLS for clients and between nodes, SCRAM-SHA-512 and ACLs.")
    add("--rate", type=int, default=500, help="Records per second of all producers together (default %(default)s).")
    add("--seconds", type=float, default=6, help="Length of the measured window (default %(default)s).")
    add("--warmup", type=float, metavar="SECONDS", help="Traffic before the window (default 1, or 5 with Java consumers).")
    add("--rounds", type=int, default=1, help="Runs of each case (default %(default)s).")
    add("--penstock", type=pathlib.Path, default=penstock.BIN, metavar="DIR", help="The build to measure (default PENSTOCK_BIN).")
    add("--previous", metavar="DIR|REVISION", help="Also measure this earlier build.")
    add("--kafka", action="store_true", help="Also measure Kafka.")
    add("--warmup-max", type=float, default=900, metavar="SECONDS", help="Longest warm-up of Kafka for one case (default %(default)s).")
    add("--directory", type=pathlib.Path, default=ROOT / "build/bench", help="Holds the data (default build/bench).")
    add("--json", type=pathlib.Path, metavar="FILE", help="Also write the medians, the ratios and every sample to this file.")
    add("--quick", action="store_true", help="Accept a busy machine.")
    add("--without-system-calls", action="store_true", help="Do not count system calls in the second after the window.")
    add("--wrap", default="", metavar="COMMAND", help="Run `sleep SECONDS` under this command as the window, such as "
        "'perf record -g -p {pids} -o {system}-{reactors}-{consumer}-{shape}.data --'.")
    options = parser.parse_args()
    if unknown := (set(options.shapes) - set(SHAPES)) | (set(options.consumers) - set(CONSUMERS)):
        parser.error(f"unknown shapes or consumers: {', '.join(sorted(unknown))}")
    if min(options.rate, options.seconds, options.rounds, *options.reactors) <= 0 or (options.warmup or 0) < 0:
        parser.error("--rate, --seconds, --rounds and --reactors must be positive, and --warmup must not be negative")
    options.shapes = [name for name in SHAPES if name in options.shapes]
    options.directory = options.directory.resolve()
    return options


def measure_case(options: argparse.Namespace, cluster: ShapeCluster, case: Case) -> Sample:
    consumer, wrapper = CONSUMERS[case.consumer], options.wrap
    for name, value in {"pids": ",".join(map(str, cluster.pids)), **case._asdict()}.items():
        wrapper = wrapper.replace(f"{{{name}}}", str(value))
    with contextlib.ExitStack() as stack:
        traffic = Traffic(stack, cluster, SHAPES[case.shape], consumer, options.rate)
        default_warmup = 5 if consumer.is_java else 1
        time.sleep(default_warmup if options.warmup is None else options.warmup)
        warmth: Sample = {"is_warm": shape_window.warm_up_kafka(cluster.pids, options.warmup_max)} if case.system == KAFKA else {}
        traffic.wait_until_caught_up()
        return shape_window.measure(cluster, traffic, options.seconds, shlex.split(wrapper), not options.without_system_calls) | warmth


def measure_cluster(options: argparse.Namespace, system: str, programs: pathlib.Path | None, reactors: int, samples: Samples) -> None:
    if not options.quick:
        machine.wait_until_quiet(QUIET_TIMEOUT_SECONDS)
    with tempfile.TemporaryDirectory(prefix="data-", dir=options.directory) as data, contextlib.ExitStack() as stack:
        arguments = (system, pathlib.Path(data) / system, NODES)
        cluster = SecuredShapeCluster(*arguments, programs) if options.secured else ShapeCluster(*arguments, False, programs)
        cluster.reactors = reactors
        stack.callback(cluster.stop)
        cluster.start()
        progress(f"{system} listens on {cluster.bootstrap}, with process IDs {','.join(map(str, cluster.pids))}")
        for shape in options.shapes:
            cluster.add_topics(SHAPES[shape].topics)
            if not options.quick:
                os.sync()
            progress(f"the topics of shape {shape} are ready")
            for case in (Case(system, reactors, consumer, shape) for consumer in options.consumers):
                measure = functools.partial(measure_case, options, cluster, case)
                sample = measure() if options.quick else shape_window.repeat_while_disturbed(measure)
                samples.setdefault(case, []).append(sample)
                progress(f"{' '.join(map(str, case))}: " + ", ".join(f"{key} {stats.number(value)}" for key, value in sample.items()))


def report(options: argparse.Namespace, samples: Samples) -> None:
    conditions = machine.describe(options.directory)
    rounds = min(map(len, samples.values()))
    runs = f"is the median of {rounds} runs" if rounds > 1 else "comes from one run"
    print(f"Measured on {conditions}.\n{PRODUCERS} idempotent producers send {options.rate:,} keyed records of {RECORD_BYTES} B per second "
          f"in total to a group of {MEMBERS}, {'with TLS, SCRAM and ACLs' if options.secured else 'in plaintext'}.\n"
          f"A figure {runs} of {options.seconds:g} s.\n\n{shape_report.markdown(samples)}")
    if options.json:
        document = {"machine": conditions, "options": vars(options), "rows": shape_report.json_rows(samples)}
        options.json.write_text(json.dumps(document, indent=1, default=str) + "\n")


def run(options: argparse.Namespace) -> None:
    if not CLIENT_PROGRAM.is_file():
        raise BenchError(f"{CLIENT_PROGRAM} does not exist. See --help to build it.")
    if not options.without_system_calls and not shape_window.can_count_system_calls():
        progress("System calls are not counted, because perf is missing or may not read tracepoints.")
        options.without_system_calls = True
    options.directory.mkdir(parents=True, exist_ok=True)
    builds = {PENSTOCK: options.penstock.resolve(), **({PREVIOUS: release_programs(options.previous)} if options.previous else {})}
    clusters = [(system, reactors) for reactors in options.reactors for system in builds] + ([(KAFKA, 0)] if options.kafka else [])
    samples: Samples = {}
    try:
        for _ in range(options.rounds):
            for system, reactors in clusters:
                measure_cluster(options, system, builds.get(system), reactors, samples)
            clusters.reverse()
    finally:
        if samples:  # A case that fails does not discard the earlier ones.
            report(options, samples)


def main() -> None:
    # The brokers must be stopped, and their data removed, after SIGTERM and a closed terminal too. nohup ignores SIGHUP.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    try:
        run(parse_arguments())
    except (BenchError, OSError, AssertionError, subprocess.SubprocessError) as error:  # tests/support raises AssertionError.
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit("Interrupted.")


if __name__ == "__main__":
    main()
