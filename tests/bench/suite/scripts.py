"""Runs the other benchmarks of docs/benchmarks.md. Each has its own method and prints its own figures."""
import pathlib
import signal
import subprocess
import sys
import tempfile

import penstock

from . import ROOT, BenchError
from .systems import BENCH_PROGRAMS

OUTAGES = "silent-leader cut-off-leader short-cut"
REASSIGNMENT_ROWS = "plot,idle,control,control-unthrottled,replicas,unthrottled"
OTHER_BULK_ROWS = "idle,partitions,compaction,scale-up,catch-up,restarts,tls,full-link,backup,restore,tiering,mirror"
# DIRECTORY stands for a temporary directory, and RESULTS for that of the results.
PAGE_SCRIPTS = {
    "bulk-work": f"tests/bench/bulk_work.py --rows {REASSIGNMENT_ROWS} --directory RESULTS",
    "other-bulk-work": f"tests/bench/bulk_work.py --rows {OTHER_BULK_ROWS} --directory DIRECTORY",
    "many-brokers": "tests/bench/many_brokers.py --directory DIRECTORY",
    "partition-scale": "tests/bench/partition_scale.py --directory DIRECTORY",
    "default-clients": "tests/bench/default_clients.py --directory DIRECTORY",
    "overload": "tests/bench/overload.py --directory DIRECTORY",
    "failover": "tests/faults/failover.py --episodes 10",
    "failover-kafka": "tests/faults/failover.py --kafka --episodes 3",
    "gray-failures": "tests/faults/gray_failover.py --victims controller",
    "gray-failures-kafka": "tests/faults/gray_failover.py --victims controller --kafka",
    "outages": f"tests/faults/outages.py --benchmark {OUTAGES}",
    "outages-kafka": f"tests/faults/outages.py --kafka {OUTAGES}",
    "first-record": "tests/bench/first_record.py",
    "kafka-defaults": "tests/bench/kafka_defaults.py --directory DIRECTORY",
    "groups": "tests/bench/groups.py",
    "object-storage": "tests/bench/object_storage.py --directory DIRECTORY",
    "mirroring": "tests/bench/mirroring.py --directory DIRECTORY",
    "distance": "tests/bench/distance.py --directory DIRECTORY",
    "operator": "tests/bench/many_topics.py --settled 30 --silent 0",
    "connectors": "tests/bench/many_connectors.py --settled 30",
    "decoding": "tests/bench/decoding.py --records 50000",
    "encoding": "tests/bench/decoding.py --encode --records 20000",
    "commands": "tests/bench/commands.py",
    "planner": "bench-planner skewed",
}
# The headline table takes figures from these scripts.
HEADLINE_SCRIPTS = ("bulk-work", "failover", "failover-kafka", "first-record", "kafka-defaults")
ROOT_SCRIPTS = ("other-bulk-work", "overload", "outages", "outages-kafka", "distance", "default-clients")
SCRIPTS = PAGE_SCRIPTS | {
    "compaction": "tests/bench/cleaner.py --pairs 5",
    "compaction-latency": "tests/bench/cleaner.py --latency --pairs 5 --only zstd --megabytes 800",
    "connection-floods": "tests/bench/connection_floods.py --pairs 5",
    "coordinator-failover": "tests/bench/commits.py --directory DIRECTORY",
    "many-partitions": "tests/bench/many_partitions.py --directory DIRECTORY",
    "many-topics": "tests/bench/large_cluster.py --directory DIRECTORY",
    "metrics": "tests/bench/metrics_cost.py",
    "cluster-tools": "PENSTOCK_TIME_TOOLS=3 tests/integration/client/cluster_tools_test.py",
    "admin-tools": "PENSTOCK_TIME_TOOLS=3 tests/integration/client/admin_tools_test.py",
}


def expand(word: str, directory: pathlib.Path) -> list[str]:
    if word.endswith(".py"):
        return [sys.executable, str(ROOT / word)]
    paths = {"DIRECTORY": directory / "script", "RESULTS": directory.parent}
    return [str(BENCH_PROGRAMS / word if word.startswith("bench-") else paths.get(word, word))]


def run_script(name: str, parent: pathlib.Path) -> str:
    """Returns the script's standard output. Its progress messages pass through."""
    with tempfile.TemporaryDirectory(prefix="data-", dir=parent) as directory:
        command = [part for word in SCRIPTS[name].split() for part in expand(word, pathlib.Path(directory))]
        with subprocess.Popen(["env", f"PENSTOCK_BIN={penstock.BIN}", *command], stdout=subprocess.PIPE, text=True,
                              process_group=0) as process:
            try:
                output = process.communicate()[0]
            except KeyboardInterrupt:
                process.send_signal(signal.SIGINT)  # The script then stops its servers.
                process.communicate()
                raise
    if process.returncode != 0:
        raise BenchError(f"{SCRIPTS[name]} exited with status {process.returncode}:\n{output[-3000:]}")
    return output
