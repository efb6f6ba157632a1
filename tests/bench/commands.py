#!/usr/bin/env python3
"""Times the CLI's commands and the console's routes at a usual size and at ten times that, and prints a Markdown table.

    tests/bench/commands.py
    tests/bench/commands.py --pairs 1 records console

The usual size is 100 topics, a topic with 100 partitions, 20 groups, 100 ACLs, 20 KafkaTopics and 200,000 records of about 150 bytes.
A command's figures are those of its whole process, and a route's are those of a new console that serves it several times. The last
columns compare the larger size with kcat or Kafka's tool. The programs come from PENSTOCK_BIN. It needs kcat and GNU time.

The exit status is 1 if ten times the input takes more than 12 times the CPU time or the memory. It is also 1, and nothing is timed, if
a command, verb or route is neither timed nor listed in NOT_TIMED.
"""
import argparse
import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from console import Console
from penstock import BIN, KAFKA_LIBS, run
from suite.command_fixture import Fixture
from suite.report import table_row
from suite.stats import Ratio, interleaved, number

ROUTE_CALLS = 5
GROWTH_MAX = 12
CONSOLE_SERVER = pathlib.Path(__file__).resolve().parents[2] / "cli/console/server.cc"


class Command(NamedTuple):
    """The words are for a shell, and `before` runs untimed before each run."""
    words: str
    rival: str = ""
    before: str = ""


class Cost(NamedTuple):
    cpu: float
    wall: float
    megabytes: float


def java(tool: str, words: str) -> str:
    return f"java -cp '{KAFKA_LIBS}/*' org.apache.kafka.tools.{tool} --bootstrap-server $SOURCE {words}"


KCAT_READS = "kcat -b $SOURCE -C -t orders -e -q"
NEW_TOPIC = "penstock topics create new --partitions $PARTITIONS --if-not-exists"
NEW_USER = "penstock users create new || true"
BACKUP = "--admin-url $ADMIN"
OTHER_MIRROR = "mirror create other --bootstrap-server $COPY --source $SOURCE --topics connect-status"
NO_OTHER_MIRROR = ("penstock mirror delete other --bootstrap-server $COPY --force || true; "
                   "penstock topics delete connect-status --bootstrap-server $COPY || true")
COMMANDS = {
    "records": [
        Command("produce written < orders.txt", "kcat -b $SOURCE -P -t written < orders.txt", "penstock topics empty written"),
        Command("produce written --input json < orders.jsonl", before="penstock topics empty written"),
        Command("consume orders --exit-at-end", KCAT_READS),
        Command("consume orders --exit-at-end -o json", KCAT_READS + " -J"),
        Command("consume orders --exit-at-end --search absent"),
        Command("consume orders --exit-at-end --where city=Paris"),
        Command("consume orders --group reader --from-beginning --max-messages $RECORDS",
                "kcat -b $SOURCE -G reader -o beginning -c $RECORDS -q orders", "penstock groups delete reader || true"),
        Command("consume wide --exit-at-end", "kcat -b $SOURCE -C -t wide -e -q"),
        Command("consume wide --last 10 --exit-at-end"),
        Command("perf produce written --records $RECORDS", before="penstock topics empty written"),
        Command("perf consume orders --records $RECORDS"),
        Command("kafka-console-producer --topic written < orders.txt", before="penstock topics empty written"),
        Command("kafka-console-consumer --topic orders --from-beginning --max-messages $RECORDS"),
        Command("kafka-console-share-consumer --topic orders --group sharer --max-messages $RECORDS",
                before="penstock kafka-share-groups --reset-offsets --group sharer --topic orders --to-earliest --execute"),
        Command("kafka-producer-perf-test --topic written --num-records $RECORDS --record-size 150 --throughput -1",
                before="penstock topics empty written"),
        Command("kafka-consumer-perf-test --topic orders --group tester --num-records $RECORDS",
                before="penstock groups delete tester || true"),
        Command("kafka-dump-log --files source/data/orders-0/00000000000000000000.log --deep-iteration"),
    ],
    "admin": [
        Command("topics list", "kcat -b $SOURCE -L"),
        Command("topics list --unused 30d"),
        Command("top"),
        Command("topics describe wide", "kcat -b $SOURCE -L -t wide"),
        Command("topics create new --partitions $PARTITIONS", before="penstock topics delete new || true"),
        Command("topics grow new --partitions $PARTITIONS",
                before="penstock topics delete new || true; penstock topics create new --partitions 1"),
        Command("kafka-delete-records --offset-json-file deletions.json", before=NEW_TOPIC),
        Command("topics empty new", before=NEW_TOPIC),
        Command("topics delete new", before=NEW_TOPIC),
        Command("kafka-topics --describe", java("TopicCommand", "--describe")),
        Command("configs list"),
        Command("configs set topic/wide retention.ms=900000000"),
        Command("configs describe topic/wide"),
        Command("configs unset topic/wide retention.ms", before="penstock configs set topic/wide retention.ms=900000000"),
        Command("kafka-configs --describe --entity-type topics"),
        Command("users create new", before="penstock users delete new || true"),
        *(Command(f"users {words}", before=NEW_USER)
          for words in ("describe new", "password new", "limit new producer_byte_rate=1000000", "delete new")),
        Command("groups list"),
        Command("groups describe wide"),
        Command("groups reset wide --to earliest --execute"),
        Command("groups delete new", before="penstock groups reset new --topic wide --to earliest --execute"),
        Command("kafka-consumer-groups --describe --all-groups",
                java("consumer.group.ConsumerGroupCommand", "--describe --all-groups")),
        *map(Command, ("kafka-groups --list", "kafka-share-groups --list", "kafka-streams-groups --list", "users list", "acls --list",
                       "brokers list", "brokers describe 1", "transactions list", "transactions hanging", "doctor", "rebalance --dry-run",
                       "kafka-log-dirs --describe", "kafka-broker-api-versions", "kafka-cluster cluster-id", "kafka-features describe",
                       "kafka-metadata-quorum describe --status", "kafka-reassign-partitions --list",
                       "kafka-leader-election --election-type preferred --all-topic-partitions", "import strimzi -f strimzi.yaml",
                       "import bitnami -f bitnami.yaml --release shop --chart-version 29.3.14", "kafka-acls --list",
                       "kafka-transactions list", "kafka-storage random-uuid", "completion bash", "version")),
        Command("kafka-get-offsets", java("GetOffsetShell", "")),
    ],
    "backup": [
        *(Command(f"backup {verb} {BACKUP}") for verb in ("list", "describe first")),
        Command(f"backup create second {BACKUP}", before=f"penstock backup delete second {BACKUP} --yes --ignore-not-found"),
        Command(f"backup delete second {BACKUP} --yes", before=f"penstock backup create second {BACKUP} || true"),
        Command("backup verify first --store bucket/bench"),
        Command(f"backup restore first --topic wide:restored {BACKUP}", before="penstock topics delete restored || true"),
        Command(f"backup release-retention {BACKUP}"),
    ],
    "mirror": [
        *(Command(f"mirror {verb} --bootstrap-server $COPY")
          for verb in ("list", "status copy", "verify copy", "update copy --bytes-per-second 1Gi", "promote copy --all --dry-run")),
        Command("mirror pause copy --bootstrap-server $COPY", before="penstock mirror resume copy --bootstrap-server $COPY"),
        Command("mirror resume copy --bootstrap-server $COPY", before="penstock mirror pause copy --bootstrap-server $COPY"),
        Command(OTHER_MIRROR, before=NO_OTHER_MIRROR),
        Command("mirror delete other --bootstrap-server $COPY --force", before=f"{NO_OTHER_MIRROR}; penstock {OTHER_MIRROR}"),
    ],
    "kubernetes": [*map(Command, ("status", "plan -f topics.yaml", "apply -f topics.yaml", "doctor demo", "doctor --production")),
                   Command("topics list --unmanaged -n default"),
                   Command("bundle demo", before="rm -f *.tar.gz"), Command("restart demo"),
                   Command("down", before="penstock up --detach"), Command("up --detach", before="penstock down")],
}
NOT_TIMED = {
    "backup cancel": "It needs a job that is still running, and sends one request of a fixed size.",
    "console": "It runs until it is stopped. Its routes are timed.",
    "kafka-server-start": "It only starts the broker, which the other benchmarks measure.",
    "port-forward": "It runs until it is stopped, and penstock-local does not forward ports.",
    "Console: login": "It needs a SASL listener, and is one authentication whatever the size of the cluster.",
    "Console: logout": "It removes one session, and sends no request.",
}
SETUPS = {"backup": Fixture.add_backup, "mirror": Fixture.add_mirror, "kubernetes": Fixture.add_local_cluster}


def routes(topics: list[str]) -> dict[str, dict[str, Any]]:
    """Returns the values of each route. The text after a comma tells two uses of a route apart."""
    scan = {"topic": "orders", "partition": 0, "from": 0, "to": 2**40, "limit": 50}
    offsets = "".join(f"wide,{index},0\n" for index in range(len(topics)))
    return {**{name: {} for name in ("cluster", "pulse", "findings", "groups", "transactions", "topics", "acls", "backups", "connectors")},
            "traffic": {}, "sizes": {"withTopics": True},
            "session": {}, "record-schema": {"topic": "described", "partition": 0, "offset": 0},
            "configs": {"name": "wide"}, "group": {"id": "wide"}, "topic": {"name": "wide"}, "topic-sizes": {"names": topics[:50]},
            "offsets": {"topic": "wide", "timestamp": 0},
            "connector-trace": {"topic": "connect-status", "connector": "c0"}, "records": scan,
            "records, by text": {**scan, "text": "absent"}, "records, by field": {**scan, "field": "city=Paris"},
            "reset-preview": {"id": "wide", "to": "earliest"}, "reset": {"id": "wide", "plan": offsets, "previous": offsets},
            "produce-schemas": {"topic": "written"}, "produce": {"topic": "written", "value": "v"}}


def offered() -> set[str]:
    """Returns the commands and verbs that the help lists, and the routes that the console's server has."""
    overview = run([BIN / "penstock", "--help"]).stdout
    names = set(re.findall(r"\(also called (\S+)\)", overview))
    for command in re.findall(r"^  ([a-z][\w-]*) ", overview, re.M):
        verbs = run([BIN / "penstock", command, "--help"]).stdout.partition("\nverbs:\n")[2].partition("\n\n")[0]
        names |= {f"{command} {line.split()[0]}" for line in verbs.splitlines()} or {command}
    served = re.findall(r'(?:\{|\{\.name = )"([\w-]+)", (?:\.answer = )?\w+_call\b|\bname == "([\w-]+)"', CONSOLE_SERVER.read_text())
    return names | {f"Console: {in_table or apart}" for in_table, apart in served}


def coverage_problems() -> list[str]:
    names = offered()
    timed = {f"Console: {name.split(',')[0]}" for name in routes([])}
    for words in (command.words.split() for group in COMMANDS.values() for command in group):
        timed.add(with_verb if (with_verb := " ".join(words[:2])) in names else words[0])
    return ([f"{name} is neither timed nor listed in NOT_TIMED" for name in sorted(names - timed - NOT_TIMED.keys())]
            + [f"{name} is timed or listed, but was not found" for name in sorted((timed | NOT_TIMED.keys()) - names)]
            + [f"{name} is timed, but listed in NOT_TIMED" for name in sorted(timed & NOT_TIMED.keys())])


def run_command(fixture: Fixture, words: str, before: str) -> Cost:
    fixture.shell(f"({before or 'true'}) >/dev/null 2>&1")
    errors, peak = fixture.directory / "errors", fixture.directory / "peak"
    began = time.monotonic()
    process = subprocess.Popen(["sh", "-c", f"exec /usr/bin/time -qo peak -f %M {words} >/dev/null 2>errors"],
                               env=fixture.environment, cwd=fixture.directory, stdin=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode not in (0, 2, 3):  # The last two report findings.
        raise RuntimeError(f"{words} exited with {process.returncode}: {errors.read_text()}")
    return Cost(usage.ru_utime + usage.ru_stime, time.monotonic() - began, int(peak.read_text()) / 1024)


def run_route(fixture: Fixture, name: str) -> Cost:
    console = Console(fixture.source.bootstrap, {1: fixture.source}, "--access", "read-write", "--admin-url", fixture.environment["ADMIN"],
                      "--value-schema", f"described={fixture.directory / 'described.avsc'}", stderr=subprocess.DEVNULL)
    process = pathlib.Path(f"/proc/{console.process.pid}")

    def cpu() -> float:
        return sum(int(path.read_text().split()[0]) for path in process.glob("task/*/schedstat")) / 1e9
    try:
        values = routes(fixture.topics)[name]
        used, began = cpu(), time.monotonic()
        for _ in range(ROUTE_CALLS):
            status, answer = console.call(name.split(",")[0], **values)
            if status != 200:
                raise RuntimeError(f"the route {name} returned {status}: {answer}")
        peak = int((process / "status").read_text().split("VmHWM:")[1].split()[0])
        return Cost((cpu() - used) / ROUTE_CALLS, (time.monotonic() - began) / ROUTE_CALLS, peak / 1024)
    finally:
        console.stop()


Runs = dict[str, Callable[[], Cost]]


def command_runs(usual: Fixture, large: Fixture, command: Command) -> Runs:
    runs: Runs = {"usual": lambda: run_command(usual, "penstock " + command.words, command.before),
                  "large": lambda: run_command(large, "penstock " + command.words, command.before)}
    return runs | {"rival": lambda: run_command(large, command.rival, command.before)} if command.rival else runs


def route_runs(usual: Fixture, large: Fixture, name: str) -> Runs:
    return {"usual": lambda: run_route(usual, name), "large": lambda: run_route(large, name)}


def rows_of(group: str, usual: Fixture, large: Fixture) -> Iterator[tuple[str, str, Runs]]:
    if group == "console":
        yield from ((f"Console: {name}", "", route_runs(usual, large, name)) for name in routes(usual.topics))
        return
    for fixture in (usual, large) if group in SETUPS else ():
        SETUPS[group](fixture)
    for command in COMMANDS[group]:
        name = command.words.split(" <")[0].split(" --admin-url")[0].split(" --bootstrap-server")[0].split(" --files")[0]
        yield f"`{name}`", command.rival.partition(" ")[0].replace("java", "Kafka"), command_runs(usual, large, command)


def measure(name: str, rival: str, runs: Runs, pairs: int) -> bool:
    """Prints a row, and returns whether its growth is within the limit."""
    costs: dict[str, list[Cost]] = {system: [] for system in runs}
    for system in interleaved(list(runs), pairs):
        costs[system].append(runs[system]())
    usual, large = (Cost(*map(statistics.median, zip(*costs[size]))) for size in ("usual", "large"))
    figures = (usual.cpu * 1000, large.cpu * 1000, large.wall * 1000, large.megabytes,
               large.cpu / usual.cpu, large.megabytes / usual.megabytes)
    ratios = [str(Ratio.of(*([cost[index] for cost in costs[system]] for system in ("large", "rival")))) if rival else ""
              for index in (0, 1)]
    print(table_row([name, *map(number, figures), rival, *ratios]), flush=True)
    return max(figures[-2:]) <= GROWTH_MAX


def main() -> None:
    groups = ["records", "admin", "backup", "console", "mirror", "kubernetes"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("groups", nargs="*", help=f"some of {', '.join(groups)}")
    parser.add_argument("--pairs", type=int, default=3)
    options = parser.parse_args()
    if unknown := set(options.groups) - set(groups):
        parser.error(f"unknown groups: {', '.join(sorted(unknown))}")
    if problems := coverage_problems():
        sys.exit("\n".join(problems))
    chosen = [group for group in groups if group in (options.groups or groups)]  # The last one changes the commands' target.
    with tempfile.TemporaryDirectory(prefix="penstock-commands-") as directory, contextlib.ExitStack() as stack:
        usual, large = (Fixture(stack, pathlib.Path(directory) / str(scale), scale) for scale in (1, 10))
        header = ["Command", "CPU ms", "CPU ms at 10×", "Wall ms at 10×", "MiB at 10×", "CPU growth", "Memory growth", "Beside",
                  "CPU ratio", "Wall ratio"]
        print(table_row(header) + "\n" + "|---" * len(header) + "|", flush=True)
        too_steep = [row[0] for group in chosen for row in rows_of(group, usual, large) if not measure(*row, options.pairs)]
    if too_steep:
        sys.exit(f"CPU time or memory grew more than {GROWTH_MAX} times for: {', '.join(too_steep)}")


if __name__ == "__main__":
    main()
