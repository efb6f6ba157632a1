#!/usr/bin/env python3
"""Requests that expand or decompress to far more than their size, against a broker in a container with a memory limit."""
import concurrent.futures
import contextlib
import functools
import itertools
import pathlib
import select
import socket
import subprocess
import sys
import tempfile
import unittest.mock
import zlib

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_schema
import penstock
from kafka_wire import (FETCH, MB, NONE, PRODUCE, Connection, array, batch, data, fetch, int16, int32, int64, produce,
                        record, request, string)

GZIP = 1
UNSHARE = ("unshare", "--map-root-user", "--mount")


def gzip(content):
    return zlib.compress(content, 9, 31)


def fetch_of(topics, wait_ms=0):
    """Returns a Fetch v4 request for pairs of a topic name and partition numbers."""
    rows = [string(name) + array([int32(index) + int64(0) + int32(MB) for index in indexes]) for name, indexes in topics]
    return request(FETCH, 4, int32(-1) + int32(wait_ms) + int32(1) + int32(MB) + b"\0" + array(rows))


def produce_to(topic, batches, client="test", version=7):
    """Returns a Produce request for pairs of a partition number and a batch."""
    rows = array([int32(index) + data(content) for index, content in batches])
    return request(PRODUCE, version, string(None) + int16(-1) + int32(120_000) + array([string(topic) + rows]), client=client)


def array_paths(struct, version):
    """Yields the fields that lead to each array of a request."""
    for field in struct.fields:
        if version not in field.versions:
            continue
        if field.is_array and field.type != "int8":
            yield [field]
        if field.struct:
            yield from ([field, *path] for path in array_paths(field.struct, version))


def with_long_array(api, version, path, count):
    """Returns a request in which the array at the end of `path` has `count` default elements."""
    flexible = kafka_schema.message(api + "Request").is_flexible(version)
    last = path[-1]
    element = kafka_schema.encode_value(last, last.type, "" if last.type == "string" else None, version, flexible)
    values = {last.name: [None]}
    for field in reversed(path[:-1]):
        values = {field.name: [values] if field.is_array else values}
    encode_field = kafka_schema.encode_field

    def encode_long_field(field, *arguments):
        if field is not last:
            return encode_field(field, *arguments)
        return kafka_schema.encode_length(count, "array", flexible) + element * count
    with unittest.mock.patch.object(kafka_schema, "encode_field", encode_long_field):
        return kafka_schema.encode_request(api, version, values)


class ContainerTest(unittest.TestCase):
    """The broker has its own mount namespace, in which a directory of the test stands for /sys/fs/cgroup."""

    def start(self, limit_bytes, **configs):
        if subprocess.run([*UNSHARE, "true"], capture_output=True).returncode != 0:
            self.skipTest("this user cannot create namespaces")
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.cgroup = directory / "cgroup"
        (self.cgroup / "memory").mkdir(parents=True)
        self.set_limit(limit_bytes)
        self.broker = penstock.Broker(directory, {name.replace("_", "."): value for name, value in configs.items()})
        self.broker.launcher = (*UNSHARE, "sh", "-ec", 'mount --bind "$0" /sys/fs/cgroup; exec "$@"', self.cgroup)
        self.addCleanup(self.broker.stop)
        self.broker.start()
        self.assertEqual(self.metric("penstock_memory_limit_bytes"), limit_bytes)

    def set_limit(self, limit_bytes):
        for name in ("memory.max", "memory/memory.limit_in_bytes"):
            (self.cgroup / name).write_text(f"{limit_bytes}\n")

    def metric(self, name):
        return penstock.metrics(self.broker)[name]

    def connect(self):
        client = self.enterContext(Connection(self.broker.port))
        client.socket.settimeout(120)
        return client

    def call(self, api, version, values):
        with Connection(self.broker.port) as client:
            client.socket.settimeout(120)
            return self.decode(api, version, client.ask(kafka_schema.encode_request(api, version, values)))

    @staticmethod
    def decode(api, version, response):
        return kafka_schema.decode_response(api, version, response)[1]

    def create(self, topic, partitions, **configs):
        configs = [{"Name": name.replace("_", "."), "Value": value} for name, value in configs.items()]
        self.call("CreateTopics", 5, {"Topics": [{"Name": topic, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": configs}],
                                      "timeoutMs": 60_000})

        def is_online():
            with Connection(self.broker.port) as client:
                response = self.decode("Fetch", 4, client.ask(fetch_of([(topic, range(partitions))])))
            return all(row["ErrorCode"] == NONE for row in response["Responses"][0]["Partitions"])
        penstock.wait_until(is_online, 60, f"topic {topic} is online")

    def ask_at_once(self, requests):
        """Sends each request on its own connection, and returns the responses."""
        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            return list(pool.map(Connection.ask, [self.connect() for _ in requests], requests))

    def assert_peak_below(self, limit_bytes):
        status = pathlib.Path(f"/proc/{self.broker.process.pid}/status").read_text()
        peak = int(status.partition("VmHWM:")[2].split()[0]) * 1024
        self.assertLess(peak // MB, limit_bytes // MB * penstock.MEMORY_SCALE, "peak RSS in MiB")


class Expansion(ContainerTest):
    def test_a_fetch_of_40_mb_is_refused_before_it_is_decoded(self):
        self.start(1024 * MB)
        client = self.connect()
        client.send(fetch_of([(f"topic-{n}", range(500_000)) for n in range(5)]))
        response = client.socket.recv(1)
        self.assert_peak_below(200 * MB)
        self.assertEqual(response, b"")
        self.assertIn("the Fetch request has more than 250000 topics, partitions", self.broker.log_tail())

    def test_fetches_of_100000_partitions_take_turns(self):
        self.start(1024 * MB, penstock_reactors=8)
        wide = fetch_of([(f"topic-{n}", [0]) for n in range(100_000)])
        for response in self.ask_at_once([wide] * 16):
            self.assertEqual(response[8:12], int32(100_000))
        self.assert_peak_below(400 * MB)

    def test_every_array_of_every_api_has_a_limit(self):
        self.start(1024 * MB)
        for api in (name for name, listeners in kafka_schema.apis().values() if "broker" in listeners):
            schema = kafka_schema.message(api + "Request")
            version = schema.valid.highest
            for path in array_paths(schema.root, version):
                count = 500_001 if path[-1].struct or path[-1].type == "string" else 2_000_004
                with self.subTest(api=api, array=[field.name for field in path]), Connection(self.broker.port) as client:
                    client.send(with_long_array(api, version, path, 2 * count if api == "AlterPartition" else count))
                    self.assertEqual(client.socket.recv(1), b"")
        self.assert_peak_below(200 * MB)


class Decompression(ContainerTest):
    @staticmethod
    @functools.cache
    def large_batch():
        return batch(gzip(record(value=bytes(99 * MB))), attributes=GZIP)

    def test_batches_of_99_mib_take_turns_across_reactors(self):
        self.start(1024 * MB, penstock_reactors=8)
        self.create("large", 16)
        for response in self.ask_at_once([produce_to("large", [(n, self.large_batch())], client=f"c{n}") for n in range(16)]):
            self.assertEqual(self.decode("Produce", 7, response)["Responses"][0]["PartitionResponses"][0]["ErrorCode"], NONE)
        self.assert_peak_below(400 * MB)

    def test_searches_by_time_and_compaction_share_that_memory(self):
        self.start(1024 * MB, background_threads=30, log_cleaner_threads=4, log_cleaner_backoff_ms=100)
        self.create("large", 8, cleanup_policy="compact", segment_ms="1")
        client = self.connect()
        for n in range(8):
            client.ask(produce_to("large", [(n, self.large_batch())]))
        # A later batch rolls the segment, which the cleaner may then compact.
        client.ask(produce_to("large", [(n, batch(record(key=b"other"))) for n in range(8)]))
        searches = [kafka_schema.encode_request("ListOffsets", 2, {
            "ReplicaId": -1, "Topics": [{"Name": "large", "Partitions": [{"PartitionIndex": n, "Timestamp": 1}]}]}) for n in range(8)]
        for response in self.ask_at_once(searches):
            row = self.decode("ListOffsets", 2, response)["Topics"][0]["Partitions"][0]
            self.assertEqual((row["ErrorCode"], row["Offset"]), (NONE, 0))
        penstock.wait_until(lambda: self.broker.log_path.read_text().count("Cleaned log large-") >= 8, 120, "compaction")
        self.assert_peak_below(400 * MB)

    def test_errors_of_records_do_not_multiply_with_batches(self):
        self.start(1024 * MB)
        self.create("strict", 1)
        from_the_future = batch(gzip(record() * 1000), count=1000, attributes=GZIP, timestamp=2**60)
        response = self.connect().ask(produce_to("strict", [(0, from_the_future)] * 500, version=8))
        self.assertLess(len(response), MB)
        rows = self.decode("Produce", 8, response)["Responses"][0]["PartitionResponses"]
        self.assertEqual(len(rows[0]["RecordErrors"]), 1000)
        self.assertNotIn(NONE, [row["ErrorCode"] for row in rows])


class LongPolls(ContainerTest):
    def test_idle_consumers_give_way_to_an_active_one(self):
        self.start(512 * MB)
        self.create("quiet", 200)
        self.create("bad", 1)
        self.connect().ask(produce(batch(record(value=b"news"))))
        idle = [self.connect() for _ in range(400)]
        for client in idle:
            client.send(fetch_of([("quiet", range(200))], wait_ms=300_000))
        penstock.wait_until(lambda: self.metric("penstock_request_memory_waiting") + self.metric(
            "penstock_request_memory_wait_seconds_count") > 0, 60, "the response memory runs out")
        active = self.connect()
        active.socket.settimeout(30)
        self.assertIn(b"news", active.ask(fetch(0, wait=300_000, bytes_min=1)))
        poller = select.poll()
        for client in idle:
            poller.register(client.socket, select.POLLIN)
        descriptor = poller.poll(30_000)[0][0]
        early = next(client for client in idle if client.socket.fileno() == descriptor)
        rows = self.decode("Fetch", 4, early.answer())["Responses"][0]["Partitions"]
        self.assertEqual([row["ErrorCode"] for row in rows], [NONE] * 200)

    def test_a_share_fetch_that_gives_way_returns_the_available_records(self):
        self.start(512 * MB, share_coordinator_state_topic_replication_factor=1, share_coordinator_state_topic_min_isr=1,
                   share_coordinator_state_topic_num_partitions=1)
        self.create("quiet", 200)
        self.create("jobs", 100)
        topic_id = self.call("Metadata", 12, {"Topics": [{"Name": "jobs"}]})["Topics"][0]["TopicId"]
        member = {"GroupId": "workers", "MemberId": "worker"}
        self.call("FindCoordinator", 1, {"Key": "workers"})
        penstock.wait_until(lambda: self.call("ShareGroupHeartbeat", 1, {**member, "SubscribedTopicNames": ["jobs"]})["ErrorCode"] == NONE,
                            60, "the member joins")
        consumer, producer, epochs = self.connect(), self.connect(), itertools.count()

        def share_fetch(**terms):
            topics = [{"TopicId": topic_id, "Partitions": [{"PartitionIndex": n} for n in range(100)]}]
            return kafka_schema.encode_request("ShareFetch", 1, {**member, "ShareSessionEpoch": next(epochs), "MaxRecords": 500,
                                                                 "BatchSize": 500, "Topics": topics, **terms})

        def has_started():
            producer.ask(produce_to("jobs", [(n, batch(record(value=b"first"))) for n in range(100)]))
            rows = self.decode("ShareFetch", 1, consumer.ask(share_fetch(MaxWaitMs=500, MinBytes=1)))["Responses"]
            return rows and sum(bool(row["AcquiredRecords"]) for row in rows[0]["Partitions"]) == 100
        penstock.wait_until(has_started, 60, "all share partitions deliver records")
        producer.ask(produce_to("jobs", [(0, batch(record(value=b"news")))]))
        consumer.send(share_fetch(MaxWaitMs=300_000, MinBytes=MB))

        def responds_under_load():
            with contextlib.ExitStack() as idle:
                for _ in range(400):
                    idle.enter_context(Connection(self.broker.port)).send(fetch_of([("quiet", range(200))], wait_ms=300_000))
                return select.select([consumer.socket], [], [], 5)[0]
        penstock.wait_until(responds_under_load, 60, "the share fetch gives way")
        self.assertIn(b"news", consumer.answer())


class Resizing(ContainerTest):
    def resize(self, limit_bytes):
        self.set_limit(limit_bytes)
        penstock.wait_until(lambda: self.metric("penstock_memory_limit_bytes") == limit_bytes, 20, "the broker sees the limit")

    def budgets(self):
        metrics = penstock.metrics(self.broker)
        return [metrics[f"penstock_{name}"] for name in ("request_memory_max_bytes", "transfer_memory_max_bytes", "producer_ids_max")]

    def test_slow_producers_fit_into_a_limit_that_was_lowered_in_place(self):
        self.start(2048 * MB)
        self.create("bad", 1)
        before = self.budgets()
        self.resize(512 * MB)
        self.assertEqual(self.budgets(), [320 * MB, 64 * MB, 512 * MB // 4096])
        content = produce(batch(record(value=bytes(950_000))))
        producers = [self.connect() for _ in range(900)]
        for producer in producers:
            producer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 17)
            producer.socket.setblocking(False)
        unsent = {producer.socket.fileno(): (producer.socket, memoryview(content)[:-1]) for producer in producers}
        poller = select.poll()
        for descriptor in unsent:
            poller.register(descriptor, select.POLLOUT)
        while ready := poller.poll(1000):  # This sends as much as the broker reads.
            for descriptor, _ in ready:
                writer, rest = unsent[descriptor]
                rest = rest[writer.send(rest):]
                unsent[descriptor] = (writer, rest)
                if not rest:
                    poller.unregister(descriptor)
        self.assertGreater(self.metric("penstock_request_memory_waiting"), 0)
        self.assert_peak_below(300 * MB)
        self.resize(2048 * MB)
        self.assertEqual(self.budgets(), before)

    def test_configured_sizes_stay(self):
        self.start(2048 * MB, queued_max_request_bytes=512 * MB, penstock_transfer_memory_bytes=100 * MB, penstock_producer_ids_max=7000)
        before = self.budgets()
        self.resize(512 * MB)
        self.assertEqual(self.budgets(), before)


if __name__ == "__main__":
    unittest.main(verbosity=2)
