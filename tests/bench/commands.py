#!/usr/bin/env python3
"""Times the CLI's commands and the console's routes at a usual size and at ten times that, and prints a Markdown table.

    tests/bench/commands.py
    tests/bench/commands.py --pairs 1 records console

The usual size is 100 topics, a topic with 100 partitions, 20 groups, 100 ACLs, 20 KafkaTopics and 200,000 records of about 150 bytes.
A command's figures are those of its whole process, and a route's are those of a new console that serves it several times. The last
columns compare the larger size with kcat or Kafka's tool. The programs come from PENSTOCK_BIN. It needs kcat and GNU time.
"""
import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from console import Console
from penstock import KAFKA_LIBS
from suite.command_fixture import Fixture
from suite.report import table_row
from suite.stats import Ratio, interleaved, number

ROUTE_CALLS = 5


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
        Command("kafka-dump-log --files source/data/orders-0/00000000000000000000.log --deep-iteration"),
    ],
    "admin": [
        Command("topics list", "kcat -b $SOURCE -L"),
        Command("topics describe wide", "kcat -b $SOURCE -L -t wide"),
        Command("topics create new --partitions $PARTITIONS", before="penstock topics delete new || true"),
        Command("topics empty new", before=NEW_TOPIC),
        Command("topics delete new", before=NEW_TOPIC),
        Command("kafka-topics --describe", java("TopicCommand", "--describe")),
        Command("configs list"),
        Command("configs set topic/wide retention.ms=900000000"),
        Command("groups list"),
        Command("groups describe wide"),
        Command("groups reset wide --to earliest --execute"),
        Command("kafka-consumer-groups --describe --all-groups",
                java("consumer.group.ConsumerGroupCommand", "--describe --all-groups")),
        *map(Command, ("kafka-groups --list", "kafka-share-groups --list", "kafka-streams-groups --list", "users list", "acls --list",
                       "brokers list", "brokers describe 1", "transactions list", "transactions hanging", "doctor", "rebalance --dry-run",
                       "kafka-log-dirs --describe", "kafka-broker-api-versions", "kafka-cluster cluster-id", "kafka-features describe",
                       "kafka-metadata-quorum describe --status", "kafka-reassign-partitions --list",
                       "kafka-leader-election --election-type preferred --all-topic-partitions", "import strimzi -f strimzi.yaml",
                       "completion bash", "version")),
        Command("kafka-get-offsets", java("GetOffsetShell", "")),
    ],
    "backup": [Command(f"backup {verb} --admin-url $ADMIN") for verb in ("list", "describe first")]
    + [Command("backup create second --admin-url $ADMIN",
               before="penstock backup delete second --admin-url $ADMIN --yes --ignore-not-found"),
       Command("backup verify first --store bucket/bench")],
    "mirror": [Command(f"mirror {verb} --bootstrap-server $COPY") for verb in ("list", "status copy", "verify copy")],
    "kubernetes": [*map(Command, ("status", "plan -f topics.yaml", "apply -f topics.yaml", "doctor demo", "doctor --production")),
                   Command("bundle demo", before="rm -f *.tar.gz"), Command("restart demo"),
                   Command("down", before="penstock up --detach"), Command("up --detach", before="penstock down")],
}
SETUPS = {"backup": Fixture.add_backup, "mirror": Fixture.add_mirror, "kubernetes": Fixture.add_local_cluster}


def routes(fixture: Fixture) -> dict[str, dict[str, Any]]:
    """Returns the values of each route. The text after a comma tells two uses of a route apart."""
    scan = {"topic": "orders", "partition": 0, "from": 0, "to": 2**40, "limit": 50}
    offsets = "".join(f"wide,{index},0\n" for index in range(len(fixture.topics)))
    return {**{name: {} for name in ("cluster", "pulse", "findings", "groups", "transactions", "topics", "acls", "backups", "connectors")},
            "configs": {"name": "wide"}, "group": {"id": "wide"}, "topic": {"name": "wide"}, "topic-sizes": {"names": fixture.topics[:50]},
            "offsets": {"topic": "wide", "timestamp": 0},
            "connector-trace": {"topic": "connect-status", "connector": "c0"}, "records": scan,
            "records, by text": {**scan, "text": "absent"}, "records, by field": {**scan, "field": "city=Paris"},
            "reset-preview": {"id": "wide", "to": "earliest"}, "reset": {"id": "wide", "plan": offsets, "previous": offsets},
            "produce-schemas": {"topic": "written"}, "produce": {"topic": "written", "value": "v"}}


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
                      stderr=subprocess.DEVNULL)
    process = pathlib.Path(f"/proc/{console.process.pid}")

    def cpu() -> float:
        return sum(int(path.read_text().split()[0]) for path in process.glob("task/*/schedstat")) / 1e9
    try:
        values = routes(fixture)[name]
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
        yield from ((f"Console: {name}", "", route_runs(usual, large, name)) for name in routes(usual))
        return
    for fixture in (usual, large) if group in SETUPS else ():
        SETUPS[group](fixture)
    for command in COMMANDS[group]:
        name = command.words.split(" <")[0].split(" --admin-url")[0].split(" --bootstrap-server")[0].split(" --files")[0]
        yield f"`{name}`", command.rival.partition(" ")[0].replace("java", "Kafka"), command_runs(usual, large, command)


def measure(name: str, rival: str, runs: Runs, pairs: int) -> None:
    costs: dict[str, list[Cost]] = {system: [] for system in runs}
    for system in interleaved(list(runs), pairs):
        costs[system].append(runs[system]())
    usual, large = (Cost(*map(statistics.median, zip(*costs[size]))) for size in ("usual", "large"))
    figures = (usual.cpu * 1000, large.cpu * 1000, large.wall * 1000, large.megabytes,
               large.cpu / usual.cpu, large.megabytes / usual.megabytes)
    ratios = [str(Ratio.of(*([cost[index] for cost in costs[system]] for system in ("large", "rival")))) if rival else ""
              for index in (0, 1)]
    print(table_row([name, *map(number, figures), rival, *ratios]), flush=True)


def main() -> None:
    groups = ["records", "admin", "backup", "console", "mirror", "kubernetes"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("groups", nargs="*", help=f"some of {', '.join(groups)}")
    parser.add_argument("--pairs", type=int, default=3)
    options = parser.parse_args()
    if unknown := set(options.groups) - set(groups):
        parser.error(f"unknown groups: {', '.join(sorted(unknown))}")
    chosen = [group for group in groups if group in (options.groups or groups)]  # The last one changes the commands' target.
    with tempfile.TemporaryDirectory(prefix="penstock-commands-") as directory, contextlib.ExitStack() as stack:
        usual, large = (Fixture(stack, pathlib.Path(directory) / str(scale), scale) for scale in (1, 10))
        header = ["Command", "CPU ms", "CPU ms at 10×", "Wall ms at 10×", "MiB at 10×", "CPU growth", "Memory growth", "Beside",
                  "CPU ratio", "Wall ratio"]
        print(table_row(header) + "\n" + "|---" * len(header) + "|", flush=True)
        for group in chosen:
            for row in rows_of(group, usual, large):
                measure(*row, options.pairs)


if __name__ == "__main__":
    main()
