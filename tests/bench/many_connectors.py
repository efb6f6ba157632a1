#!/usr/bin/env python3
"""Measures what settled KafkaConnectors cost, with one broker and two real Kafka Connect workers on the local runtime.

    tests/bench/many_connectors.py [--connectors 200] [--settled 60]

It counts the operator's writes to Kubernetes, and the records in the workers' config and status topics, which grow with every
change and restart of a connector. Then it restarts the operator, and counts again. Nothing else may listen at localhost:9092.
"""
import argparse
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from connect import lines_connector, lines_workers
from many_topics import KINDS, Bench, is_ready, peak_mib, writes_of
from penstock import BIN, run, wait_until
from suite.report import print_figures, table


def connect_records() -> int:
    offsets = run([BIN / "kafka-get-offsets.sh", "--topic", r"default\.files\.connect-(configs|status)"]).stdout
    return sum(int(line.rpartition(":")[2]) for line in offsets.split())


def observe(bench: Bench, title: str, seconds: int, writes: int) -> None:
    records, cpu = connect_records(), bench.cpu()[0]
    time.sleep(seconds)
    bench.api.connection.close()
    print_figures({
        f"{title}: API writes in {seconds} s": writes_of(bench.health) - writes,
        f"{title}: new records in Connect's topics": connect_records() - records,
        f"{title}: % of a core": 100 * (bench.cpu()[0] - cpu) / seconds,
        f"{title}: peak resident MiB": peak_mib(bench.operator.pid),
    })


def measure(bench: Bench, home: pathlib.Path, options: argparse.Namespace) -> None:
    bench.make_cluster("demo")
    (home / "empty.txt").touch()
    bench.api.call("POST", KINDS + "kafkaconnects", lines_workers(home, "1g", replicas=2))
    wait_until(lambda: is_ready(bench.api.call("GET", KINDS + "kafkaconnects/files")), 300, "the workers are ready")
    begin = time.monotonic()
    for number in range(options.connectors):
        bench.api.call("POST", KINDS + "kafkaconnectors", lines_connector(f"lines-{number}", home / "empty.txt"))
    while not all(map(is_ready, bench.api.call("GET", KINDS + "kafkaconnectors")["items"])):
        if time.monotonic() - begin > 900:
            sys.exit("The connectors are not Ready after 15 minutes.")
        time.sleep(2)
    print(table(["The operator with KafkaConnectors", "Value"], []))
    print_figures({f"Seconds until {options.connectors:,} are Ready": round(time.monotonic() - begin)})
    time.sleep(20)  # The last rebalance has then shown in every status.
    observe(bench, "Settled", options.settled, writes_of(bench.health))
    bench.operator.terminate()
    bench.operator.wait(60)
    bench.start_operator()
    observe(bench, "Restarted", options.settled, 0)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--connectors", type=int, default=200)
    parser.add_argument("--settled", type=int, default=60)
    parser.set_defaults(replicas=1)
    options = parser.parse_args()
    processes: list[subprocess.Popen[bytes]] = []
    with tempfile.TemporaryDirectory(prefix="penstock-connectors-") as folder:
        home = pathlib.Path(folder)

        def start(name: str, *arguments: object) -> subprocess.Popen[bytes]:
            with open(home / f"{name}.log", "ab") as log:
                processes.append(subprocess.Popen([BIN / name, *map(str, arguments)], stdout=log, stderr=log))
            return processes[-1]
        try:
            measure(Bench(options, home, start), home, options)
        finally:
            for process in reversed(processes):
                process.terminate()
                process.wait(120)


if __name__ == "__main__":
    main()
