#!/usr/bin/env python3
"""The console's page in Debian's Chromium, headless, against real brokers.

    tests/console/run.py [--shots DIRECTORY] [STAGE ...]

Stages: vendor (page/vendor is what the lock file says), scan, data, down (a broker is killed), reader (ACLs), token (HTTPS and
OAuth; a session ends), groups (all group types), many (10,000 topics), balancing (a throttled rebalance, with and without the
operator's status), admin (the time zone, ACLs, backups and offset resets), schemas (Avro, Protobuf and JSON Schema records), connectors
(Kafka Connect's status topics, and a real worker), incidents (stored values, Live, a failing store, a moving coordinator, a lost quorum),
traffic (the busiest clients, and topics by size).
Every view is checked by axe-core and for overflow; with --shots also at 390 px and in the dark, and pictures
are kept. Needs `apt-get install chromium kcat`, and Node 26 with npm.
"""
import argparse
import contextlib
import filecmp
import gzip
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
PAGE = HERE.parents[1] / "cli" / "console" / "page"
sys.path.insert(0, str(HERE.parent / "support"))
import admin_stage  # noqa: E402
import connectors_stage  # noqa: E402
import group_members  # noqa: E402
import incidents_stage  # noqa: E402
import kafka_wire  # noqa: E402
import schemas_stage  # noqa: E402
from cluster import Cluster  # noqa: E402
from console import HANGS_ALLOWED, Console, commit, create_topics, fill_guarded, guarded_broker, hang, produce, tell, token_console  # noqa: E402
from penstock import BIN, Broker, run, wait_until  # noqa: E402
from secure import SecureBroker  # noqa: E402

HTML = "<img src=x onerror=alert(1)><script>alert(2)</script>"
VENDOR = {"uPlot.iife.min.js": "dist/uPlot.iife.min.js", "uPlot.min.css": "dist/uPlot.min.css", "uPlot.LICENSE": "LICENSE"}


def check_vendor(directory):
    for name in ("package.json", "package-lock.json"):
        (directory / name).write_bytes((PAGE.parent / name).read_bytes())
    run(["npm", "ci", "--ignore-scripts", "--no-audit", "--prefix", directory], timeout=300)
    assert sorted(path.name for path in (PAGE / "vendor").iterdir()) == sorted(VENDOR)
    for ours, theirs in VENDOR.items():
        assert filecmp.cmp(PAGE / "vendor" / ours, directory / "node_modules/uplot" / theirs, shallow=False), f"{ours} is not uPlot's {theirs}"


def order(number):
    return f"customer-{number % 97}|" + json.dumps({
        "id": 9007199254740993 + number, "status": random.choice(["paid", "packed", "shipped"]), "total": number % 500 + 0.5,
        "items": [{"sku": f"A-{number % 31}", "quantity": 1 + number % 3}], "gift": number % 7 == 0}) + "\n"


def start(stack, command, **options):
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, text=True, **options))
    stack.callback(process.kill)
    return process


def keep_writing(stack, bootstrap, *options):
    writer = start(stack, [BIN / "kafka-console-producer.sh", "--bootstrap-server", bootstrap, "--topic", "orders",
                           "--property", "parse.key=true", "--property", "key.separator=|", *options], stdin=subprocess.PIPE)
    ended = threading.Event()

    def write():
        while not ended.wait(0.25):
            print("".join(order(random.randrange(10000)) for _ in range(random.randrange(2, 30))), end="", file=writer.stdin, flush=True)
    thread = threading.Thread(target=write)
    thread.start()
    stack.callback(thread.join)
    stack.callback(ended.set)


def leader_of(cluster, topic):
    return cluster.nodes[tell(cluster.nodes[1], "Metadata", 4, Topics=[{"Name": topic}])["Topics"][0]["Partitions"][0]["LeaderId"]]


def fill(stack, cluster):
    first = cluster.nodes[1]
    create_topics(first, ["orders", "payments", "shipments"], 6, 3)
    create_topics(first, ["odd", "haystack", "empty", "ledger", "hostile", "stuck"], 1, 3)
    produce(first, "orders", "".join(map(order, range(2000))), "-K|", "-H", "source=shop")
    produce(first, "haystack", "".join(f"{'a Needle' if number == 7 else 'hay'} {number}\n" for number in range(600000)), "-z", "zstd")
    produce(first, "odd", f"{HTML}|{json.dumps({HTML: HTML, 'id': 9007199254740993})}\nlong|{'x' * 9000}END\nbytes|\x01\x02\n", "-K|", "-H", f"{HTML[:9]}={HTML}")
    with kafka_wire.Connection(leader_of(cluster, "hostile").port) as connection:
        for key, value in ((b"before", b'{"__proto__": {"a": 1}}'), (b"large", bytes(40 << 20)), (b"deep", b"[" * 100000 + b"]" * 100000)):
            records = gzip.compress(kafka_wire.record(key=key, value=value), 6)
            connection.ask(kafka_wire.produce(kafka_wire.batch(records, attributes=1), "hostile"))
    commit(first, "audit", "orders", dict.fromkeys(range(6), 5))
    commit(first, HTML, "odd", {0: 1})
    for client in ("billing-1", HTML):
        start(stack, ["kcat", "-b", cluster.bootstrap, "-X", f"client.id={client}", "-X", "auto.commit.interval.ms=1000", "-G", "billing", "orders"])
    leave_open(cluster, "ledger")
    hang(leader_of(cluster, "stuck"), "stuck")
    keep_writing(stack, cluster.bootstrap)


def leave_open(cluster, topic):
    """A transaction with one record."""
    def begun():
        found = tell(cluster.nodes[1], "FindCoordinator", 1, Key="transfer-7", KeyType=1)
        if found["ErrorCode"]:
            return None
        node = cluster.nodes[found["NodeId"]]
        told = tell(node, "InitProducerId", 1, TransactionalId="transfer-7", TransactionTimeoutMs=900000)
        return not told["ErrorCode"] and (node, told["ProducerId"], told["ProducerEpoch"])
    node, producer, epoch = wait_until(begun, 60, "a producer id")
    tell(node, "AddPartitionsToTxn", 1, V3AndBelowTransactionalId="transfer-7", V3AndBelowProducerId=producer,
         V3AndBelowProducerEpoch=epoch, V3AndBelowTopics=[{"Name": topic, "Partitions": [0]}])
    with kafka_wire.Connection(leader_of(cluster, topic).port) as connection:
        connection.ask(kafka_wire.produce(kafka_wire.batch(attributes=0x10, producer=(producer, epoch, 0)), topic, transactional_id="transfer-7"))


def three_brokers(stack, directory, stages, browse):
    cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), {"transaction.state.log.num.partitions": 3, **HANGS_ALLOWED})
    stack.callback(cluster.kill)
    cluster.start()
    console = Console(cluster.bootstrap, cluster.nodes, "--access", "read-write", "--name", "demo")
    stack.callback(console.stop)
    fill(stack, cluster)
    if "data" in stages:
        browse("data", console)
    if "down" in stages:
        move = [{"Name": "haystack", "Partitions": [{"PartitionIndex": 0, "Replicas": [1, 2]}]}]
        tell(cluster.nodes[1], "AlterPartitionReassignments", 0, Topics=move)
        wait_until(lambda: console.call("topic", name="haystack")[1]["replicationFactor"] == 2, 60, "it has moved")
        cluster.nodes[3].kill()
        move[0]["Partitions"][0]["Replicas"] = [1, 3]
        wait_until(lambda: not tell(cluster.nodes[1], "AlterPartitionReassignments", 0, Topics=move, TimeoutMs=2000)["ErrorCode"], 60, "it moves")
        browse("down", console)


def reader(stack, directory, stages, browse):
    broker = guarded_broker(directory)
    stack.callback(broker.stop)
    fill_guarded(broker)
    console = Console(broker.logins, {1: broker}, *broker.console_options, "--access", "read-write", "--name", "guarded")
    stack.callback(console.stop)
    browse("reader", console)


def token(stack, directory, stages, browse):
    broker = SecureBroker(directory).start()
    stack.callback(broker.stop)
    create_topics(broker, ["orders"])
    console = token_console(broker, broker.identity, "SCRAM-SHA-512", "--allow-tokens", "--name", "guarded")
    stack.callback(console.stop)
    os.environ["TOKEN"] = broker.signer.token()
    browse("token", console)
    os.environ["TOKEN"] = broker.signer.token(exp=int(time.time()) + 15)
    browse("expiry", console)


def group_types(stack, directory, stages, browse):
    broker = Broker(directory, group_members.OVERRIDES).start()
    stack.callback(broker.kill)
    create_topics(broker, ["orders"])
    produce(broker, "orders", "first\nsecond\n")
    create_topics(broker, ["clicks"], 3)
    for partition in range(3):
        produce(broker, "clicks", "click\n" * 10 ** partition, "-p", partition)
    commit(broker, "triplets", "clicks", dict.fromkeys(range(3), 0))
    triplets = [stack.enter_context(group_members.ConsumerMember(broker, "triplets", ["clicks"], client="rdkafka")).join() for _ in range(3)]
    wait_until(lambda: all([member.heartbeat(TopicPartitions=member.assignment) and len(member.assignment) == 1
                            and len(member.assignment[0]["Partitions"]) == 1 for member in triplets]), 60, "each member has one partition")
    os.environ["MEMBERS"] = json.dumps({member.assignment[0]["Partitions"][0]: member.id for member in triplets})
    run([BIN / "kafka-share-groups.sh", "--bootstrap-server", broker.bootstrap, "--reset-offsets", "--group", "workers",
         "--topic", "orders", "--to-earliest", "--execute"])
    for member in (group_members.ConsumerMember(broker, "billing", ["orders"]), group_members.StreamsMember(broker, "totals", "orders"),
                   group_members.ShareMember(broker, "workers", ["orders"]), group_members.ShareMember(broker, "workers", ["orders"])):
        stack.enter_context(member).join().wait_for_assignment()
    stack.enter_context(group_members.StreamsMember(broker, "waiting", "absent")).join()
    console = Console(broker.bootstrap, {1: broker})
    stack.callback(console.stop)
    browse("groups", console)


def traffic(stack, directory, stages, browse):
    broker = Broker(directory, {"penstock.traffic.interval.ms": 6000, "broker.rack": "zone-a"}).start()
    stack.callback(broker.kill)
    create_topics(broker, ["orders", *(f"small-{number}" for number in range(50)), "weighty"])
    produce(broker, "weighty", ("x" * 1000 + "\n") * 20000)
    keep_writing(stack, broker.bootstrap, "--producer-property", f"client.id={HTML}")
    console = Console(broker.bootstrap, {1: broker}, "--name", "demo")
    stack.callback(console.stop)
    browse("traffic", console)


def many(stack, directory, stages, browse):
    broker = Broker(directory).start()
    stack.callback(broker.kill)
    for first in range(0, 10000, 1000):
        create_topics(broker, [f"team-{number % 40}.events-{number:05}" for number in range(first, first + 1000)])
    console = Console(broker.bootstrap, {1: broker}, "--name", "large")
    stack.callback(console.stop)
    wait_until(lambda: console.call("topic", name="team-39.events-09999")[1].get("records") == 0, 300, "the broker has made all logs")
    browse("many", console)


def balancing(stack, directory, stages, browse):
    cluster = Cluster(directory, {1: "broker,controller"})
    stack.callback(cluster.kill)
    first = cluster.start().nodes[1]
    create_topics(first, ["orders"], 4)
    produce(first, "orders", "".join(f"{number}|{'x' * 1000}\n" for number in range(80000)), "-K|")
    cluster.add(2, "broker").start()
    rebalance = [BIN / "penstock", "rebalance", "--bootstrap-server", first.bootstrap, "--yes", "--throttle", "200Ki", "--timeout", 0]
    wait_until(lambda: run(rebalance, check=False).returncode == 3, 60, "the reassignments run")
    os.environ["PENSTOCK_BALANCING_STATUS_FILE"] = str(directory / "balancing.json")
    console = Console(cluster.bootstrap, cluster.nodes, "--name", "demo")
    stack.callback(console.stop)
    browse("reassigning", console)
    (directory / "balancing.json").write_text(json.dumps({
        "mode": "OnScale", "state": "Waiting", "reason": "RollingRestart", "message": f"A rolling restart is in progress {HTML}",
        "lastTransitionTime": "2026-01-02T03:04:05Z", "runningMoves": 2, "remainingMoves": 1234, "remainingBytes": 3 << 30, "copiedBytes": 1 << 30,
        "notes": [{"reason": "UnevenRacks", "message": "Add one broker to each rack."}]}))
    browse("waiting", console)


def run_story(command, actions):
    """Calls a method of `actions` for each act() of browser.js."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as story:
        try:
            for line in story.stdout:
                if line.startswith("act "):
                    name, *values = json.loads(line.removeprefix("act "))
                    print(json.dumps(getattr(actions, name)(*values)), file=story.stdin, flush=True)
                else:
                    print(line, end="", flush=True)
        except BaseException:
            story.send_signal(signal.SIGINT)  # Playwright then closes Chromium and exits.
            raise
    assert story.returncode == 0, f"the story {command[2]} failed"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shots", default="")
    parser.add_argument("stages", nargs="*")
    arguments = parser.parse_args()
    every = {"vendor", "scan", "data", "down", "reader", "token", "groups", "many", "balancing", "admin", "schemas", "connectors",
             "incidents", "traffic"}
    stages = set(arguments.stages) or every
    if stages - every:
        parser.error(f"there is no stage {', '.join(stages - every)}")
    if not (HERE / "node_modules").exists():
        run(["npm", "ci", "--ignore-scripts", "--no-audit", "--prefix", HERE], timeout=300)

    def browse(stage, console, script="views.js", actions=None):
        run_story(["node", HERE / script, stage, console.url, arguments.shots], actions)
    if "scan" in stages:
        subprocess.run(["node", HERE / "scan_test.js"], check=True)
    if "balancing" in stages:
        subprocess.run(["node", HERE / "balancing_test.js"], check=True)
    for names, stage in (({"vendor"}, lambda _, directory, *rest: check_vendor(directory)), ({"data", "down"}, three_brokers),
                         ({"reader"}, reader), ({"token"}, token), ({"groups"}, group_types), ({"many"}, many),
                         ({"balancing"}, balancing), ({"admin"}, admin_stage.run), ({"schemas"}, schemas_stage.run),
                         ({"connectors"}, connectors_stage.run), ({"incidents"}, incidents_stage.run_stage), ({"traffic"}, traffic)):
        if names & stages:
            with tempfile.TemporaryDirectory(prefix="penstock-console-") as directory, contextlib.ExitStack() as stack:
                stage(stack, pathlib.Path(directory), stages, browse)
    print("passed:", ", ".join(sorted(stages)))


if __name__ == "__main__":
    main()
