#!/usr/bin/env python3
"""Benchmarks Penstock against a warm Apache Kafka and the floor, and writes docs/benchmarks.md.

    cmake --preset package -DPENSTOCK_TESTS=ON
    ninja -C build/package benchmarks
    sudo tests/bench/run.py                                   Measure everything on the page, and write it.
    sudo tests/bench/run.py --rows headlines --write          Measure and write only the headlines and their sections.
    sudo tests/bench/run.py --rows all                        Also run the other benchmarks, which need every target built.
    tests/bench/run.py --quick --rows small --previous DIR    Compare two builds on one row.

Results are saved after each row, and the same command resumes an interrupted run. The page takes only rows that have been
measured on Penstock, both configurations of Kafka and the floor with at least the default settings. It never shows an
earlier build. The headlines and their sections are written together, and every other section names its own machine.
The clients come from PENSTOCK_BIN, and Kafka's jars from PENSTOCK_KAFKA_LIBS.
"""
import argparse
import hashlib
import itertools
import os
import pathlib
import resource
import shutil
import signal
import sys
from collections.abc import Sequence

from suite import ROOT, BenchError, machine, page, report
from suite.results import Results
from suite.rows import MEMORY, ROW_BY_NAME, ROWS, Kind
from suite.scripts import HEADLINE_SCRIPTS, PAGE_SCRIPTS, ROOT_SCRIPTS, SCRIPTS, run_script
from suite.session import QUIET_TIMEOUT_SECONDS, Session, progress
from suite.systems import BENCH_PROGRAMS, FLOOR, KAFKA, KAFKA_JVMS, PAGE_SYSTEMS, PENSTOCK, PREVIOUS, SYSTEMS, release_programs
from suite.workload import Workload

import penstock  # isort: skip  The suite package puts it on the path.

LOAD_ROWS = [*ROW_BY_NAME, MEMORY]
ROW_GROUPS = {"page": [*LOAD_ROWS, *PAGE_SCRIPTS], "headlines": [*LOAD_ROWS, *HEADLINE_SCRIPTS], "load": LOAD_ROWS,
              "scripts": [*SCRIPTS], "all": [*LOAD_ROWS, *SCRIPTS]}
# These defaults are also the least that the page accepts.
DEFAULTS = {"pairs": 5, "seconds": 3, "warmup_window": 15, "warmup_max": 900}
LAST_RELEASE = (ROOT / "tests/fixtures/releases.txt").read_text().split()[-1]
FREE_GB_PER_WINDOW_SECOND = 2


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--rows", help="Comma-separated rows, or page (the default), headlines, load (the default with --quick), scripts or all: "
                       f"{', '.join(ROW_GROUPS['all'])}.")
    add("--systems", help=f"Comma-separated systems (default {','.join(PAGE_SYSTEMS)}, and {PREVIOUS} with --previous).")
    add("--penstock", type=pathlib.Path, default=penstock.BIN, metavar="DIR", help="The build to measure (default PENSTOCK_BIN).")
    add("--previous", metavar="DIR|REVISION", help=f"The earlier build, or a revision to build (default {LAST_RELEASE}).")
    add("--pairs", type=int, help="Runs of each row on each system (default 5).")
    add("--seconds", type=float, help="Length of a run's window (default 3).")
    add("--warmup-window", type=float, metavar="SECONDS", help="Length of the windows that show whether Kafka is warm (default 15).")
    add("--warmup-max", type=float, metavar="SECONDS", help="Longest warm-up of Kafka for one row (default 900).")
    add("--directory", type=pathlib.Path, default=ROOT / "build/bench", help="Holds the data and the results (default build/bench).")
    add("--again", action="store_true", help="Measure the selected rows even if they have saved results.")
    add("--write", action="store_true", help="Write the sections that are complete, even if the page has others.")
    add("--quick", action="store_true", help="Accept a busy machine and save nothing. The default is 3 pairs of penstock,previous.")
    add("--client-args", default="", metavar="ARGS", help="With --quick: more arguments for bench-load or the perf tool.")
    add("--wrap", default="", metavar="COMMAND",
        help="With --quick: run each measured client under this command, such as 'perf record -g -p {pids} -o {system}.data --'.")
    options = parser.parse_args()
    for name, value in (DEFAULTS | ({"pairs": 3} if options.quick else {})).items():
        if getattr(options, name) is None:
            setattr(options, name, value)
        if not getattr(options, name) > 0:
            parser.error(f"--{name.replace('_', '-')} must be positive")
    words = options.rows.split(",") if options.rows else ["load" if options.quick else "page"]
    options.rows = [name for word in words for name in ROW_GROUPS.get(word, [word])]
    default_systems = [PENSTOCK, PREVIOUS] if options.quick else SYSTEMS if options.previous else PAGE_SYSTEMS
    systems = options.systems.split(",") if options.systems else default_systems
    options.systems = [system for system in SYSTEMS if system in systems]
    if unknown := (set(options.rows) - set(ROW_GROUPS["all"])) | (set(systems) - set(SYSTEMS)):
        parser.error(f"unknown rows or systems: {', '.join(sorted(unknown))}")
    if (options.client_args or options.wrap) and not options.quick:
        parser.error("--client-args and --wrap change the measurement, so they need --quick")
    if options.penstock.resolve() != penstock.BIN and set(options.rows) & set(SCRIPTS):
        parser.error("the scripts measure the build in PENSTOCK_BIN, so set that variable instead of --penstock")
    if options.systems == [FLOOR] and (without := [name for name in options.rows if name in LOAD_ROWS and not has_floor(name)]):
        parser.error(f"these rows have no floor: {', '.join(without)}")
    if os.geteuid() != 0 and (privileged := [name for name in options.rows if name in ROOT_SCRIPTS]):
        parser.error(f"these rows create network namespaces, and need root: {', '.join(privileged)}")
    options.directory = options.directory.resolve()
    return options


def has_floor(name: str) -> bool:
    return name != MEMORY and not ROW_BY_NAME[name].why_no_floor


def systems_of(name: str, systems: Sequence[str]) -> list[str]:
    return [system for system in systems if has_floor(name) or system != FLOOR]


def is_measured(results: Results, name: str, systems: Sequence[str]) -> bool:
    return set(systems_of(name, systems)) <= set(results.rows[name].samples if name in results.rows else ())


def describe_setup(options: argparse.Namespace, programs: dict[str, pathlib.Path]) -> dict[str, str]:
    files = {name: directory / "penstock-broker" for name, directory in programs.items()}
    files |= {name: BENCH_PROGRAMS / name for name in ("bench-load", "bench-floor")} | {"cli": penstock.BIN / "kafka-topics.sh"}
    if set(options.rows) & set(SCRIPTS):
        files |= {name: penstock.BIN / name for name in ("penstock-operator", "penstock-local")}
        files |= {name: BENCH_PROGRAMS / name for name in ("bench-probe", "bench-planner")}
    needs_java = any(system in KAFKA_JVMS for system in options.systems) or any(
        row.kind is Kind.JAVA_TOOL for row in ROWS if row.name in options.rows)
    if needs_java:
        files[KAFKA] = next(penstock.KAFKA_LIBS.glob("kafka_2.*.jar"), penstock.KAFKA_LIBS / "kafka_2.13-*.jar")
    if missing := [str(path) for path in files.values() if not path.is_file()]:
        raise BenchError(f"These files do not exist: {', '.join(missing)}. See --help to build them; scripts/test --ci fetches Kafka.")
    tools = ("kcat", *(["java"] if needs_java else []), *(["minio"] if "object-storage" in options.rows else []))
    if missing := [name for name in tools if not shutil.which(name)]:
        raise BenchError(f"These programs are not in PATH: {', '.join(missing)}. Install them and run the same command again.")
    checksums = {} if options.quick else {name: hashlib.sha256(path.read_bytes()).hexdigest() for name, path in files.items()}
    settings = {name: f"{getattr(options, name):g}" for name in DEFAULTS}
    return checksums | settings | {"machine": machine.describe_host(options.directory)}


def save(options: argparse.Namespace, results: Results) -> None:
    if not options.quick:
        results.save(options.directory / "results.json")
        page.write_report(options.directory / "report.md", results)


def measure_rows(options: argparse.Namespace, session: Session, results: Results) -> None:
    def is_due(name: str) -> bool:
        return name in options.rows and (options.again or not is_measured(results, name, options.systems))

    for (replicas, is_secured), of_cluster in itertools.groupby(ROWS, lambda row: (row.replicas, row.is_secured)):
        rows = [row for row in of_cluster if is_due(row.name)]
        with session.start(options.systems if rows else [], replicas, any(row.tls for row in rows), is_secured) as systems:
            for system in filter(lambda system: system.pids, systems):
                progress(f"{system.name} listens on {system.bootstrap}, with process IDs {','.join(map(str, system.pids))}")
            for row in rows:
                workload = Workload(row, options.seconds, options.client_args, options.wrap)
                results.rows[row.name] = session.measure(workload, [s for s in systems if s.name in systems_of(row.name, options.systems)])
                save(options, results)
    if is_due(MEMORY):
        results.rows[MEMORY] = session.measure_memory(systems_of(MEMORY, options.systems))
        save(options, results)


def run_scripts(options: argparse.Namespace, results: Results) -> list[str]:
    """Returns the names of the scripts that failed. One failure does not keep the others from running."""
    failed = []
    for name in (name for name in SCRIPTS if name in options.rows and (options.again or name not in results.scripts)):
        progress(f"running {SCRIPTS[name]}")
        if not options.quick:
            machine.wait_until_quiet(QUIET_TIMEOUT_SECONDS)
        try:
            results.scripts[name] = run_script(name, options.directory)
            save(options, results)
        except BenchError as error:
            progress(str(error))
            failed.append(name)
    return failed


def run(options: argparse.Namespace) -> None:
    is_full_strength = not options.quick and all(getattr(options, name) >= least for name, least in DEFAULTS.items())
    if is_full_strength:
        page.check_manual(ROOT)
    programs = {PENSTOCK: options.penstock.resolve()}
    if PREVIOUS in options.systems:
        programs[PREVIOUS] = release_programs(options.previous or LAST_RELEASE)
    options.directory.mkdir(parents=True, exist_ok=True)
    results = Results(describe_setup(options, programs), machine.describe(options.directory))
    if not options.quick:
        results.resume(options.directory / "results.json")
        machine.wait_until_quiet(timeout_seconds=5)
    if shutil.disk_usage(options.directory).free < (needed := FREE_GB_PER_WINDOW_SECOND * options.seconds) * 1e9:
        raise BenchError(f"{options.directory} needs {needed:g} GB of free disk space. Free some, or choose another --directory.")
    session = Session(options.directory, programs, options.pairs, options.warmup_window, options.warmup_max, not options.quick)
    measure_rows(options, session, results)
    failed_scripts = run_scripts(options, results)
    sections = report.sections(results) | report.script_sections(results)
    print("\n\n".join(text for name, text in sections.items() if not (options.quick and name == "conditions")))
    has_headlines = all(is_measured(results, name, PAGE_SYSTEMS) for name in LOAD_ROWS) and set(HEADLINE_SCRIPTS) <= set(results.scripts)
    if is_full_strength and (options.write or has_headlines and set(PAGE_SCRIPTS) <= set(results.scripts)):
        if has_headlines:
            page.write_headlines(ROOT, results.only(PAGE_SYSTEMS), options.directory)
        written = (["the headlines"] if has_headlines else []) + page.write_other_sections(ROOT, results)
        progress(f"wrote these sections of the manual: {', '.join(written) or 'none, because none is complete'}")
    elif not options.quick:
        progress(f"wrote {options.directory / 'report.md'}; the page needs every row and system, with at least the default settings")
    if failed_scripts:
        raise BenchError(f"These scripts failed: {', '.join(failed_scripts)}. The same command runs them again.")


def main() -> None:
    # The brokers must be stopped, and their data removed, after SIGTERM and a closed terminal too. nohup ignores SIGHUP.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    try:
        run(parse_arguments())
    except (BenchError, OSError) as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit("Interrupted. Without --quick, the same command resumes after the last finished row.")


if __name__ == "__main__":
    main()
