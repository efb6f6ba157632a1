#!/usr/bin/env python3
"""Tests zone reads with each node in its own network namespace. Broker N is in the zone zN, and node 4 is the controller."""
import collections
import contextlib
import itertools
import os
import pathlib
import sys
import tempfile
import unittest
import uuid

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/faults")
import kafka_schema
from cluster import Cluster
from group_readers import GroupReaders, command_of
from isolation import isolate
from kafka_wire import Connection
from network import Network
from penstock import metrics, metrics_text, run, wait_until
from safety import wait_isr

BROKERS, CONTROLLER, FOLLOWER = (1, 2, 3), 4, 3
TOPIC = "events"
RECORD_BYTES = 1000
# The headers of IPv4 and of TCP with timestamps.
PACKET_HEADER_BYTES = 52
WAIT_SECONDS = 90
# The client.rack of a client's three consumers. No broker has the first rack, so that consumer shows how long the leader takes.
RACKS = {"leader": "elsewhere", "address": "", "rack": "z3"}
# The consumers of each client that the brokers should redirect.
REDIRECTED = {
    **dict.fromkeys(("java classic", "java consumer", "java 3.4.1", "java 3.3.2", "confluent-kafka 2.16.2", "confluent-kafka 2.6.1",
                     "confluent-kafka 2.3.0", "confluent-kafka 2.1.1", "franz-go 1.22.5", "sarama 1.62.0"), ("address", "rack")),
    **dict.fromkeys(("java 3.3.1", "java 3.2.3", "java 2.8.2", "sarama 1.43.3", "kafka-python 3.0.13"), ("rack",)),
    **dict.fromkeys(("kcat", "franz-go 1.18.1", "kafkajs", "aiokafka 0.15.0"), ()),
}


def setUpModule():
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        raise unittest.SkipTest("cutting the network needs root and TUN")
    # Nothing can be downloaded in the network namespace.
    for client in REDIRECTED:
        command_of(client)
    if not isolate():
        raise unittest.SkipTest("cutting the network needs root and network namespaces")


def name_of(client, suffix):
    return f"{client.replace(' ', '-')}.{suffix}"


class NetworkTest(unittest.TestCase):
    maxDiff = None

    def start(self, network, zones, assignment):
        """Starts the cluster with these client zones, and creates a topic with these replicas of each partition."""
        # This import installs confluent-kafka, which a run without these tests does not need.
        from librdkafka_clients import QUIET, confluent_kafka
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-zones-")))
        self.cluster = Cluster(self.directory, {**dict.fromkeys(BROKERS, "broker"), CONTROLLER: "controller"},
                               {"penstock.traffic.interval.ms": 2400, "penstock.client.zones": zones}, hosts=network.hosts)
        self.addCleanup(self.cluster.kill)
        self.nodes = self.cluster.nodes
        for node in self.nodes.values():
            node.launcher = network.launcher(node.node_id)
            node.properties["broker.rack"] = f"z{node.node_id}"
            node.write_config()
        self.cluster.start()
        # The faults must not move a group coordinator, which would delay all consumers.
        self.create("__consumer_offsets", [[1, 2, 3]] * 5)
        self.create(TOPIC, assignment)
        self.ends = dict.fromkeys(range(len(assignment)), 0)
        self.producer = confluent_kafka.Producer({"bootstrap.servers": self.nodes[1].bootstrap, "enable.idempotence": True}, logger=QUIET)
        self.addCleanup(self.producer.close)
        self.addCleanup(self.producer.purge)

    def call(self, api, version, node=None, client="test", **values):
        node = node or self.nodes[1]
        with Connection(node.port, node.host) as connection:
            response = connection.ask(kafka_schema.encode_request(api, version, values, client=client))
        return kafka_schema.decode_response(api, version, response)[1]

    def create(self, name, assignment):
        replicas = [{"PartitionIndex": index, "BrokerIds": ids} for index, ids in enumerate(assignment)]
        topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": replicas}
        self.assertEqual(self.call("CreateTopics", 5, TimeoutMs=60000, Topics=[topic])["Topics"][0]["ErrorCode"], 0)
        wait_isr(self.nodes[1], name, set(assignment[0]))

    def send(self, count):
        for partition in self.ends:
            for _ in range(count):
                self.producer.produce(TOPIC, bytes(RECORD_BYTES), partition=partition)
            self.ends[partition] += count

    def flush(self):
        self.assertEqual(self.producer.flush(WAIT_SECONDS), 0)

    def read(self, client, racks, launcher=()):
        log_path = self.directory / name_of(client, "log")
        return self.enterContext(contextlib.closing(GroupReaders(client, self.cluster.bootstrap, TOPIC, racks, log_path, launcher)))

    def wait_caught_up(self, readers):
        def behind():
            return {name: one.log_tail() for one in readers for name in one.behind(self.ends)}
        wait_until(lambda: not behind(), WAIT_SECONDS, lambda: f"these consumers, with their logs, have read everything: {behind()}", 0.2)


class BytesTest(NetworkTest):
    # The node whose namespace has the consumers of each zone.
    CONSUMERS = {1: 5, 2: 6, 3: 7}

    def iptables(self, zone, *arguments):
        return run([*self.network.launcher(self.CONSUMERS[zone]), "iptables", "-w", *arguments]).stdout

    def counted_by_kernel(self):
        """Returns the TCP payload that the consumers have received from brokers."""
        counts = collections.Counter()
        for zone in BROKERS:
            rules = self.iptables(zone, "-nvx", "-L", "INPUT").splitlines()[2:]
            for broker, rule in zip(BROKERS, rules, strict=True):
                packets, size = map(int, rule.split()[:2])
                counts["same" if broker == zone else "other"] += size - packets * PACKET_HEADER_BYTES
        return counts

    def counted_by_brokers(self):
        """Returns the metric once it includes all earlier responses."""
        counts = collections.Counter()
        for node in (self.nodes[broker] for broker in BROKERS):
            # The metric is updated in ticks. When a second new client appears in it, all reactors have reported a later tick.
            for marker in (uuid.uuid4().hex for _ in range(2)):
                self.call("Metadata", 4, node, client=marker, Topics=[])
                wait_until(lambda: marker in metrics_text(node, "node"), WAIT_SECONDS, "the broker has counted the request")
            scraped = metrics(node, "node")
            for zone in ("same", "other"):
                counts[zone] += int(scraped[f'penstock_traffic_bytes_total{{peer="client",direction="out",zone="{zone}"}}'])
        return counts

    def measure(self, client):
        """Reads the topic once in each zone, compares the metric with the kernel's counts, and returns the share that crossed a zone."""
        kernel_before, brokers_before = self.counted_by_kernel(), self.counted_by_brokers()
        readers = [self.read(client, {name_of(client, zone): ""}, self.network.launcher(node)) for zone, node in self.CONSUMERS.items()]
        self.wait_caught_up(readers)
        for reader in readers:
            reader.close()
        brokers, kernel = self.counted_by_brokers() - brokers_before, self.counted_by_kernel() - kernel_before
        share = kernel["other"] / kernel.total()
        print(f"{client}: {share:.2%} crossed a zone. The kernel counted {dict(kernel)}, and the metric {dict(brokers)}.", flush=True)
        self.assertGreater(kernel.total(), len(readers) * sum(self.ends.values()) * RECORD_BYTES)
        for zone in ("same", "other"):
            # A retransmission can be more than 5% of a few small responses.
            self.assertAlmostEqual(brokers[zone], kernel[zone], delta=max(0.05 * kernel[zone], 20_000))
        return share

    def test_few_bytes_cross_a_zone_and_the_metric_agrees(self):
        self.network = self.enterContext(contextlib.closing(Network(7)))
        zones = ",".join(f"{self.network.hosts[node]}/32=z{zone}" for zone, node in self.CONSUMERS.items())
        self.start(self.network, zones, [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
        for zone, broker in itertools.product(BROKERS, BROKERS):
            self.iptables(zone, "-A", "INPUT", "-s", self.network.hosts[broker])
        self.send(4000)
        self.flush()
        for client in ("java classic", "java consumer", "confluent-kafka 2.16.2", "franz-go 1.22.5"):
            with self.subTest(client):
                self.assertLess(self.measure(client), 0.02)
        with self.subTest("a client that stays on the leaders"):
            self.assertAlmostEqual(self.measure("franz-go 1.18.1"), 2 / 3, delta=0.02)


class FollowerFaultsTest(NetworkTest):
    """All consumers are in the follower's zone. They must read every record once, and catch up while each fault lasts."""
    ROUNDS_PER_SECOND = 3
    # A phase covers two of the intervals in which a broker redirects a consumer once.
    ROUNDS = 22 * ROUNDS_PER_SECOND

    def setUp(self):
        self.network = self.enterContext(contextlib.closing(Network(4)))
        self.start(self.network, "0.0.0.0/0=z3", [[1, 2, 3], [2, 1, 3]])
        self.send(200)
        self.flush()
        self.readers = {client: self.read(client, {name_of(client, kind): rack for kind, rack in RACKS.items()}) for client in REDIRECTED}
        self.wait_caught_up(self.readers.values())
        expected = {name_of(client, kind) for client, kinds in REDIRECTED.items() for kind in kinds}

        def misplaced():
            # kafka-python keeps returning to the leader, so either replica may have served it.
            return (self.served_by_follower() ^ expected) - {name_of("kafka-python 3.0.13", "rack")}
        wait_until(lambda: not misplaced(), WAIT_SECONDS, lambda: f"these consumers read from the intended replica: {misplaced()}", 1)

    def served_by_follower(self):
        return {name.split('client_id="')[1].split('"')[0] for name, value in metrics(self.nodes[FOLLOWER], "node").items()
                if name.startswith("penstock_client_bytes_out_total") and value > 100 * RECORD_BYTES}

    def isr_is(self, members):
        topic = self.call("Metadata", 4, Topics=[{"Name": TOPIC}])["Topics"][0]
        return all(set(partition["IsrNodes"]) == members for partition in topic["Partitions"])

    @contextlib.contextmanager
    def phase(self, title, isr):
        """Writes from the fault in the block until some time after the ISR has changed, and prints how long the consumers waited."""
        starts = dict(self.ends)
        yield
        rounds = itertools.count(1)

        def write_round():
            self.send(1)
            self.producer.poll(0)
            return self.isr_is(isr) and next(rounds) >= self.ROUNDS
        wait_until(write_round, 2 * WAIT_SECONDS, f"the ISR is {isr}", 1 / self.ROUNDS_PER_SECOND)
        self.flush()
        with self.subTest(title):
            self.wait_caught_up(self.readers.values())
        print(f"\n{title}: the longest time by which a record arrived later than from the leader", flush=True)
        for client in REDIRECTED:
            print(f"  {client:24} without client.rack {self.extra_wait(client, 'address', starts):8}"
                  f" with it {self.extra_wait(client, 'rack', starts)}", flush=True)

    def extra_wait(self, client, kind, starts):
        def first_arrivals(name):
            return {partition: dict(reversed(self.readers[client].received[name][partition])) for partition in self.ends}
        own, leader = (first_arrivals(name_of(client, one)) for one in (kind, "leader"))
        if any(len(received[partition]) < end for received in (own, leader) for partition, end in self.ends.items()):
            return "stalled"
        waits = [own[partition][offset] - leader[partition][offset]
                 for partition, end in self.ends.items() for offset in range(starts[partition], end)]
        return f"{max(0, *waits):.1f} s"

    def check_offsets(self, may_repeat=()):
        def offsets(name, records):
            return list(dict(records)) if name in may_repeat else [offset for offset, _ in records]
        wrong = [(name, partition) for readers in self.readers.values() for name, received in readers.received.items()
                 for partition, end in self.ends.items() if offsets(name, received[partition]) != list(range(end))]
        self.assertEqual(wrong, [], "These consumers skipped or repeated records.")

    def reassign(self, *assignment):
        partitions = [{"PartitionIndex": index, "Replicas": ids} for index, ids in enumerate(assignment)]
        self.call("AlterPartitionReassignments", 0, TimeoutMs=60000, Topics=[{"Name": TOPIC, "Partitions": partitions}])

    def test_killed(self):
        with self.phase("Killed", {1, 2}):
            self.nodes[FOLLOWER].kill()
        with self.phase("Started again", {1, 2, 3}):
            self.nodes[FOLLOWER].start(wait=False)
        self.check_offsets()

    def test_restarted(self):
        with self.phase("Restarted", {1, 2, 3}):
            self.nodes[FOLLOWER].stop()
            self.nodes[FOLLOWER].start(wait=False)
        self.check_offsets()

    def test_moved(self):
        with self.phase("Moved away", {1, 2}):
            self.reassign([1, 2], [2, 1])
        with self.phase("Moved back", {1, 2, 3}):
            self.reassign([1, 2, 3], [2, 1, 3])
        # With client.rack, this client rebalances when the replicas' racks change. Its last commit before that leaves out
        # a partition whose new leader epoch it is still validating, so it returns to the previous commit.
        self.check_offsets(may_repeat=[name_of("java classic", kind) for kind in ("leader", "rack")])

    def leave_and_rejoin_isr(self, title, unreachable):
        with contextlib.ExitStack() as cut:
            with self.phase(title, {1, 2}):
                cut.enter_context(self.network.cut([(FOLLOWER, node) for node in unreachable]))
            with self.phase("Back in the ISR", {1, 2, 3}):
                cut.close()
        self.check_offsets()

    def test_cut_off_from_the_leaders(self):
        self.leave_and_rejoin_isr("Cut off from the leaders", (1, 2))

    def test_cut_off_from_the_leaders_and_the_controller(self):
        self.leave_and_rejoin_isr("Cut off from the leaders and the controller", (1, 2, CONTROLLER))


if __name__ == "__main__":
    unittest.main(verbosity=2)
