#!/usr/bin/env python3
"""Runs sequences of faults and network outages against Penstock or Apache Kafka, with librdkafka clients.

    tests/faults/outages.py [--benchmark] [--kafka] [CASE...]

Each case starts a cluster with default timeouts, and topics with three replicas and min.insync.replicas=2. As a test, it fails
if a record is lost or a client does not resume. The clients' own timeouts are then too long to help them. With --benchmark, the
clients have their defaults, and the results are only printed. The cases that cut the network need root.
"""
import argparse
import contextlib
import itertools
import os
import pathlib
import re
import socket
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import kafka_wire  # noqa: E402
import safety  # noqa: E402
from catalogue.gray_failures import stopped  # noqa: E402
from cluster import Cluster  # noqa: E402
from librdkafka_clients import PARTITIONS, Consumer, Producer, create_topic, set_broker_configs, write_megabytes  # noqa: E402
from network import Network  # noqa: E402
from penstock import metrics, wait_until  # noqa: E402
from slow_disk import SlowDisk  # noqa: E402

BROKERS = [1, 2, 3]
WAIT_SECONDS = 75
LONG_TIMEOUTS = {"socket.timeout.ms": 300_000, "request.timeout.ms": 300_000, "topic.metadata.refresh.interval.ms": 600_000}
PRODUCERS = {"default": {}, "idempotent": {"enable.idempotence": True}, "acks-1": {"acks": 1}}
CASES = {}


class Site:
    """A cluster with its clients. `stack` ends them."""

    def __init__(self, stack, arguments, has_network=False, has_controller=False, overrides=None):
        self.arguments, self.stack = arguments, stack
        self.clients, self.results = {}, []
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="penstock-outage-"))
        roles = {**dict.fromkeys(BROKERS, "broker"), 4: "controller"} if has_controller else dict.fromkeys(BROKERS, "broker,controller")
        self.network = stack.enter_context(contextlib.closing(Network(len(roles)))) if has_network else None
        self.cluster = Cluster(directory, roles, overrides, of_kafka=set(roles) if arguments.kafka else (),
                               hosts=self.network and self.network.hosts)
        stack.callback(self.cluster.kill)
        self.nodes = self.cluster.nodes
        for node_id, node in self.nodes.items():
            node.properties["broker.rack"] = f"rack-{node_id}"
            node.write_config()
            if self.network:
                node.launcher = self.network.launcher(node_id)

    def start(self, *producers, consumer=None, configs=None):
        """Each producer has a topic of its name. The consumer, with these settings, reads the first."""
        self.cluster.start()
        common = {"bootstrap.servers": self.cluster.bootstrap, **({} if self.arguments.benchmark else LONG_TIMEOUTS)}
        for name in producers:
            create_topic(self.cluster.bootstrap, name, BROKERS, configs or {})
            self.clients[name] = Producer(name, {**common, **PRODUCERS[name]})
        if consumer is not None:
            self.clients["consumer"] = Consumer(producers[0], {**common, **consumer})
        for client in self.clients.values():
            self.stack.callback(client.stopping.set)
        self.expect_progress(after_seconds=10 if self.arguments.benchmark else 2)

    def check(self, is_true, what):
        if is_true:
            return
        if not self.arguments.benchmark:
            logs = "".join(f"\n--- Node {node_id}:\n{node.log_tail()}" for node_id, node in self.nodes.items())
            raise AssertionError(f"Expected that {what}. Results so far: {self.results}{logs}")
        self.results.append(f"it is not true that {what}")

    def check_no_demotion(self, cause):
        logs = "".join(node.log_path.read_text() for node in self.nodes.values())
        self.check(not re.search(rf"Demoting broker \d because {cause}", logs), "no broker is demoted")

    def expect(self, condition, what):
        with contextlib.suppress(AssertionError):
            return wait_until(condition, WAIT_SECONDS, what)
        return self.check(False, what)

    def expect_progress(self, after_seconds=0):
        since = time.monotonic() + after_seconds
        self.expect(lambda: all(client.has_passed(since) for client in self.clients.values()), "all clients make progress")

    def measure_waits(self, after_seconds=3):
        """Call it when a fault starts. A former leader may still acknowledge records before `after_seconds`."""
        begin = time.monotonic()
        self.expect_progress(after_seconds)
        end = time.monotonic()
        self.results += [f"{name} waited {client.longest_wait(begin, end):.1f} s" for name, client in self.clients.items()]

    def expect_in_sync(self):
        def is_in_sync(topic):
            return [isr for _, isr in safety.describe(self.cluster, topic).values()] == [set(BROKERS)] * PARTITIONS
        self.expect(lambda: all(is_in_sync(client.topic) for client in self.clients.values()), "all replicas are in sync")

    def stop_clients(self):
        for client in self.clients.values():
            client.stop()

    def verify(self, ordered=(), has_session_expired=False):
        """Checks the stored records. In the partitions `ordered`, even producers without idempotence must have no duplicate."""
        self.stop_clients()
        for name in [name for name in PRODUCERS if name in self.clients]:
            producer = self.clients[name]
            stored = safety.stored_records(self.cluster, name)
            acked = [value for events in producer.progress.values() for _, value in events]
            lost = [value for value in acked if repr(value) not in stored]
            self.results.append(f"{name} lost {len(lost)} of {len(acked)}" + (f" in {max(lost) - min(lost):.1f} s" if lost else ""))
            self.check(not lost or (name == "acks-1" and has_session_expired), f"the producer {name} loses no record")
            self.check(not producer.errors, f"the producer {name} has no errors, such as {producer.errors[:1]}")
            records = sorted((*place, float(value)) for value, places in stored.items() for place in places)
            for partition in range(PARTITIONS) if name == "idempotent" else ordered:
                values = [value for index, _, value in records if index == partition]
                self.check(values == sorted(set(values)), f"{name}-{partition} has its records once and in order")


def case(**needs):
    def register(run):
        CASES[run.__name__.replace("_", "-")] = run, needs
        return run
    return register


def start_and_stall_third_disk(site):
    disk = SlowDisk(site.nodes[3])
    site.start("idempotent")
    with disk.hung(only_partitions=True):
        time.sleep(4)
    site.expect_progress(after_seconds=3)


def lose_power_beside_third(site, killed):
    """Brokers 1 and 2 lose most of their records, none of which were flushed."""
    site.stop_clients()
    safety.wait_replicas_equal([site.nodes[node_id] for node_id in BROKERS], "idempotent", PARTITIONS)
    for node_id in killed:
        site.nodes[node_id].kill()
    for node_id in (1, 2):
        for segment in site.nodes[node_id].data.glob("idempotent-*/*.log"):
            os.truncate(segment, segment.stat().st_size // 8)
    for node_id in killed:
        site.nodes[node_id].start(wait=False)
    for node_id in killed:
        site.nodes[node_id].wait_ready()
    site.expect_in_sync()
    site.verify()


@case()
def stall_then_power_loss(site):
    """One disk stalls for 4 s, and then the other two brokers lose power."""
    start_and_stall_third_disk(site)
    lose_power_beside_third(site, killed=(1, 2))


@case(has_controller=True)
def crash_and_power_loss(site):
    """One broker crashes and keeps its page cache, while the other two lose power."""
    site.start("idempotent")
    lose_power_beside_third(site, killed=(3, 1, 2))


@case(has_controller=True, overrides={"penstock.failover.probation.ms": "600000"})
def stall_then_two_crashes(site):
    """One disk stalls for 4 s, and then the other two brokers crash and stay down."""
    start_and_stall_third_disk(site)
    site.expect_in_sync()
    site.stop_clients()
    for node_id in (1, 2):
        site.nodes[node_id].kill()
    site.expect(lambda: {leader for leader, _ in safety.describe(site.nodes[3], "idempotent").values()} == {3}, "broker 3 leads")


@case()
def silent_leader(site):
    """A leader freezes."""
    site.start(*PRODUCERS, consumer={})
    with stopped(site.nodes[1]):
        site.measure_waits()
    site.verify(ordered=(1, 2), has_session_expired=True)


def resets_new_clients(node):
    """After an orderly close instead, franz-go would fail its buffered records."""
    with socket.create_connection((node.host, node.port), timeout=WAIT_SECONDS) as connection:
        try:
            connection.sendall(kafka_wire.request(18, 0, b"", client="outages"))  # ApiVersions
            connection.recv(1)
        except ConnectionResetError:
            return True
    return False


@case(has_network=True)
def cut_off_leader(site):
    """A leader reaches its clients, but no other node."""
    site.start(*PRODUCERS, consumer={})
    with site.network.cut([(1, 2), (1, 3)]):
        site.measure_waits()
        if not site.arguments.kafka:
            site.expect(lambda: not site.nodes[1].is_ready() and metrics(site.nodes[1])["penstock_broker_isolated"], "broker 1 is unready")
            site.check(resets_new_clients(site.nodes[1]), "broker 1 resets new connections")
    site.expect(site.nodes[1].is_ready, "broker 1 is ready again")
    site.expect_in_sync()
    site.verify(ordered=(1, 2), has_session_expired=True)


@case(has_network=True)
def short_cut(site):
    """The same cut ends after 4 s."""
    site.start("idempotent", "acks-1")
    with site.network.cut([(1, 2), (1, 3)]):
        time.sleep(4)
    site.expect_progress(after_seconds=5)
    site.verify(ordered=range(PARTITIONS))


@case(has_controller=True)
def silent_controller(site):
    """The only controller freezes."""
    site.start(*PRODUCERS, consumer={})
    with stopped(site.nodes[4]):
        site.measure_waits(after_seconds=5)
        site.expect(lambda: all(site.nodes[node_id].is_ready() for node_id in BROKERS), "the brokers are ready")
    site.verify()


@case(has_network=True)
def whole_network(site):
    """No node reaches another for 7.5 s."""
    site.start("idempotent")
    with site.network.cut(itertools.combinations(BROKERS, 2)):
        time.sleep(7.5)
    site.measure_waits(after_seconds=10)
    site.check_no_demotion("")
    site.verify()


@case(has_network=True, has_controller=True,
      overrides={"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector", "replica.lag.time.max.ms": "3000"})
def lagging_follower(site):
    """The follower in a consumer's rack cannot reach one leader, and leaves the ISR after 3 s."""
    site.start("idempotent", consumer={"client.rack": "rack-3"})
    with site.network.cut([(1, 3)]):
        site.measure_waits()
    site.verify()


@case(overrides={"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "50",
                 "rlmm.config.remote.log.metadata.topic.num.partitions": "1", "penstock.failover.disk.timeout.ms": "5000"})
def hung_store_directory(site):
    """The directory of tiered storage hangs on one broker. Kafka has no such store."""
    bucket = pathlib.Path(site.cluster.directory) / "bucket"
    bucket.mkdir()
    for node in site.nodes.values():
        node.properties["penstock.object.store.directory"] = str(bucket)
        node.write_config()
    disk = SlowDisk(site.nodes[1], bucket)

    def has_uploaded(partition):
        return any(bucket.glob(f"idempotent-*/{partition}/*.rsm-manifest"))
    with disk.hung():
        site.start("idempotent", configs={"remote.storage.enable": "true", "segment.ms": "1000"})
        site.expect(lambda: has_uploaded(1), "another broker uploads")
        site.measure_waits(after_seconds=7)
        site.check_no_demotion("its disk")
        site.check(not has_uploaded(0), "the upload of broker 1 hangs")
    site.expect(lambda: has_uploaded(0), "broker 1 uploads")


@case()
def leftover_throttle(site):
    """A job writes 300 times a leftover replication throttle's rate, and then a broker restarts cleanly."""
    rate, idle_seconds = (1_000_000, 15) if site.arguments.benchmark else (100_000, 0)
    throttled = {f"{side}.replication.throttled.replicas": "*" for side in ("leader", "follower")}
    site.start("idempotent", configs=throttled)
    bootstrap = site.cluster.bootstrap
    for node_id in BROKERS:
        set_broker_configs(bootstrap, node_id, {f"{side}.replication.throttled.rate": str(rate) for side in ("leader", "follower")})
    create_topic(bootstrap, "job", BROKERS, throttled)
    write_megabytes(bootstrap, "job", 300 * rate // 1_000_000)
    site.expect_progress(after_seconds=idle_seconds)
    begin = time.monotonic()
    site.nodes[3].stop()
    site.nodes[3].start(wait=False)
    site.expect_in_sync()
    site.results.append(f"the wait for a whole ISR ended after {time.monotonic() - begin:.1f} s")
    site.expect_progress(after_seconds=1)
    site.results.append(f"idempotent waited {site.clients['idempotent'].longest_wait(begin, time.monotonic()):.1f} s")
    site.verify()


def run_case(name, arguments):
    run, needs = CASES[name]
    with contextlib.ExitStack() as stack:
        site = Site(stack, arguments, **needs)
        run(site)
        print(f"{name}: {'; '.join(site.results) or 'as expected'}", flush=True)


def main():
    cases = "".join(f"\n  {name:24}{run.__doc__}" for name, (run, _) in CASES.items())
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"cases:{cases}", formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--benchmark", action="store_true", help="use the clients' defaults, and only print the results")
    parser.add_argument("--kafka", action="store_true", help="run Apache Kafka instead; implies --benchmark")
    parser.add_argument("cases", nargs="*", metavar="CASE")
    arguments = parser.parse_args()
    arguments.benchmark |= arguments.kafka
    if unknown := set(arguments.cases) - CASES.keys():
        parser.error(f"unknown cases: {', '.join(sorted(unknown))}")
    for name in arguments.cases or [name for name in CASES if not (arguments.kafka and name == "hung-store-directory")]:
        run_case(name, arguments)


if __name__ == "__main__":
    main()
