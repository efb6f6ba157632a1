#!/usr/bin/env python3
"""The operator with very many KafkaTopics, on the local runtime: how soon all are Ready, and what it costs when they are.

    tests/bench/many_topics.py [--topics 10000] [--settled 120] [--replicas 1] [--silent 100]

Makes a KafkaCluster and the topics as fast as the API takes them, waits for the last, and looks at the operator for
--settled seconds: its memory, its processor time and its writes. Then it starts the operator again. --silent: how long
topics take to be Ready while so many of another cluster wait for brokers that hang. Nothing is asserted; the reader
judges the figures. Nothing else may listen at localhost:9092.
"""
import argparse
import concurrent.futures
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))
from penstock import BIN, wait_until  # noqa: E402
from ports import free_port  # noqa: E402
from suite.machine import cpu_seconds, memory_mb  # noqa: E402
from suite.report import print_figures, table, table_row  # noqa: E402

KINDS = "/apis/penstock.dev/v1alpha1/namespaces/default/"


class Api:
    def __init__(self, address):
        self.connection = http.client.HTTPConnection(address, timeout=60)

    def call(self, method, path, body=None):
        self.connection.request(method, path, None if body is None else json.dumps(body),
                                {"Content-Type": "application/json"})
        answer = self.connection.getresponse()
        content = json.loads(answer.read())
        assert answer.status < 300, content
        return content


def resource(kind, name, spec):
    return {"apiVersion": "penstock.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def is_ready(thing):
    conditions = thing.get("status", {}).get("conditions", [])
    return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)


def metric(health, pattern):
    """The sum of those samples of the operator whose lines match."""
    connection = http.client.HTTPConnection("127.0.0.1", health, timeout=10)
    connection.request("GET", "/metrics")
    text = connection.getresponse().read().decode()
    return sum(int(count) for count in re.findall(rf"^{pattern} (\d+)$", text, re.MULTILINE))


def writes_of(health):
    return metric(health, r'rest_client_requests_total\{method="(?:POST|PATCH|PUT|DELETE)",code="\d+"\}')


def passes_of(health):
    return metric(health, r'controller_runtime_reconcile_total\{controller="kafkatopic",result="\w+"\}')


def peak_mib(pid):
    return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def topic(name, cluster="demo", retention_ms=3600000):
    return resource("KafkaTopic", name, {"clusterRef": {"name": cluster}, "partitions": 1,
                                         "config": {"retention.ms": retention_ms}})


def create_some(address, numbers):
    api = Api(address)
    for i in numbers:
        api.call("POST", KINDS + "kafkatopics", topic(f"topic-{i:05}"))


class Bench:
    def __init__(self, options, home, start):
        self.options, self.start = options, start
        self.local = start("penstock-local", "--home", home)
        self.config = home / "kubeconfig"
        wait_until(self.config.exists, 20, "penstock-local serves")
        self.address = re.search(r"http://([0-9.:]+)", self.config.read_text())[1]
        self.api = Api(self.address)
        self.start_operator()

    def start_operator(self):
        self.health = free_port()
        self.operator = self.start("penstock-operator", "--kubeconfig", self.config, "--health",
                                   f"127.0.0.1:{self.health}")

    def make_cluster(self, name):
        # The local runtime has no NetworkPolicies, and each attempt to create one would count as a write.
        spec = {"replicas": self.options.replicas, "storage": {"size": "1Gi"}, "networkPolicy": "None"}
        self.api.call("POST", KINDS + "kafkaclusters", resource("KafkaCluster", name, spec))
        wait_until(lambda: is_ready(self.api.call("GET", KINDS + "kafkaclusters/" + name)), 120, f"{name} is Ready")

    def brokers(self, cluster="demo"):
        pods = self.api.call("GET", "/api/v1/namespaces/default/pods")["items"]
        return [int(pod["metadata"]["annotations"]["penstock.dev/pid"]) for pod in pods
                if pod["metadata"]["name"].startswith(cluster + "-")]

    def cpu(self):
        """Seconds of a processor by now: of the operator, the API server, the brokers."""
        return [cpu_seconds(self.operator.pid), cpu_seconds(self.local.pid), sum(map(cpu_seconds, self.brokers()))]

    def create(self):
        count = self.options.topics
        before, writes, passes = self.cpu(), writes_of(self.health), passes_of(self.health)
        begin = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda first: create_some(self.address, range(first, count, 8)), range(8)))
        created = time.monotonic()
        print_figures({f"Seconds to create {count:,} KafkaTopics": created - begin})
        last = KINDS + f"kafkatopics/topic-{count - 1:05}"
        wait_until(lambda: is_ready(self.api.call("GET", last)), 600, "the last topic is Ready")
        while not all(is_ready(one) for one in self.api.call("GET", KINDS + "kafkatopics")["items"]):
            time.sleep(1)
        operator, local, brokers = (after - first for after, first in zip(self.cpu(), before))
        print_figures({
            "Further seconds until all are Ready": time.monotonic() - created,
            "Until Ready: CPU seconds": operator,
            "Until Ready: CPU seconds of the API server": local,
            "Until Ready: CPU seconds of the brokers": brokers,
            "Until Ready: peak resident MiB": peak_mib(self.operator.pid),
            "Until Ready: API writes per topic": (writes_of(self.health) - writes) / count,
            "Until Ready: reconciles per topic": (passes_of(self.health) - passes) / count,
        })

    def settle(self):
        time.sleep(30)
        writes, passes, cpu = writes_of(self.health), passes_of(self.health), self.cpu()
        time.sleep(self.options.settled)
        self.api.connection.close()  # The server ends one that says nothing for long; the next call opens another.
        operator, _, brokers = ((after - first) / self.options.settled for after, first in zip(self.cpu(), cpu))
        print_figures({
            "Settled: anonymous MB": memory_mb(self.operator.pid),
            "Settled: % of a core": 100 * operator,
            "Settled: % of a core for the brokers": 100 * brokers,
            f"Settled: API writes in {self.options.settled} s": writes_of(self.health) - writes,
            f"Settled: reconciles in {self.options.settled} s": passes_of(self.health) - passes,
        })

    def restart(self):
        """What the next operator has to do with topics that are as asked."""
        self.operator.terminate()
        self.operator.wait(timeout=60)
        begin = time.monotonic()
        self.start_operator()
        # Its resources are listed and each has had its pass.
        wait_until(lambda: self.answers() and passes_of(self.health) >= self.options.topics, 300, "all have had a pass")
        print_figures({
            "Restarted: seconds to reconcile every topic": time.monotonic() - begin,
            "Restarted: CPU seconds": cpu_seconds(self.operator.pid),
            "Restarted: peak resident MiB": peak_mib(self.operator.pid),
            "Restarted: API writes": writes_of(self.health),
        })

    def answers(self):
        try:
            return metric(self.health, r"workqueue_depth\{.*\}") >= 0
        except OSError:
            return False

    def waits(self, name, count=20):
        """How long topics that are made one after the other take to be Ready, in ms: the median and the longest."""
        times = []
        for i in range(count):
            begin = time.monotonic()
            self.api.call("POST", KINDS + "kafkatopics", topic(f"{name}-{i}"))
            while not is_ready(self.api.call("GET", KINDS + f"kafkatopics/{name}-{i}")):
                time.sleep(0.005)
            times.append((time.monotonic() - begin) * 1000)
        return f"{statistics.median(times):.0f} ms, {max(times):.0f} ms"

    def silence(self):
        """Topics of a cluster whose brokers hang are changed, while others are made."""
        self.make_cluster("mute")
        names = [f"mute-{i}" for i in range(self.options.silent)]
        for name in names:
            self.api.call("POST", KINDS + "kafkatopics", topic(name, "mute"))
        wait_until(lambda: all(is_ready(self.api.call("GET", KINDS + "kafkatopics/" + one)) for one in names), 120,
                   "its topics are Ready")
        print(table_row(["Time until a new topic is Ready: median, longest", self.waits("calm")]), flush=True)
        brokers = self.brokers("mute")
        for pid in brokers:
            os.kill(pid, signal.SIGSTOP)
        try:
            for name in names:
                changed = self.api.call("GET", KINDS + "kafkatopics/" + name)
                changed["spec"]["config"]["retention.ms"] = 7200000
                self.api.call("PUT", KINDS + "kafkatopics/" + name, changed)
            print(table_row([f"The same while {len(names)} topics wait for a frozen cluster", self.waits("beside")]), flush=True)
        finally:
            for pid in brokers:
                os.kill(pid, signal.SIGCONT)


def measure(options, home, start):
    bench = Bench(options, home, start)
    bench.make_cluster("demo")
    print(table(["The operator with KafkaTopics", "Value"], []))
    print_figures({"Without topics: anonymous MB": memory_mb(bench.operator.pid)})
    if options.topics:
        bench.create()
        bench.settle()
        bench.restart()
    if options.silent:
        bench.silence()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--topics", type=int, default=10000)
    parser.add_argument("--settled", type=int, default=120)
    parser.add_argument("--replicas", type=int, default=1)
    parser.add_argument("--silent", type=int, default=100)
    options = parser.parse_args()
    home = pathlib.Path(tempfile.mkdtemp(prefix="penstock-topics-"))
    processes = []

    def start(name, *arguments):
        with open(home / f"{name}.log", "ab") as log:
            processes.append(subprocess.Popen([BIN / name, *map(str, arguments)], stdout=log, stderr=log))
        return processes[-1]

    try:
        measure(options, home, start)
    finally:
        for process in reversed(processes):
            process.terminate()
            process.wait(timeout=120)
        shutil.rmtree(home, ignore_errors=True)


if __name__ == "__main__":
    main()
