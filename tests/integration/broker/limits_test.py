#!/usr/bin/env python3
"""What all clients together may take: memory, descriptors, a reactor's time. Past it some wait, and nobody else notices."""
import os
import select
import shutil
import sys
import tempfile
import time
import unittest
import zlib

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock  # noqa: E402
from cluster import Cluster  # noqa: E402
from kafka_wire import *  # noqa: E402,F403


def create(broker, name, partitions=1):
    topic = string(name) + int32(partitions) + int16(1) + array([]) + array([])
    client = Connection(broker.port)
    client.socket.settimeout(60)
    with client:
        return client.ask(request(CREATE_TOPICS, 2, array([topic]) + int32(30000) + b"\0"))


def produced(broker):
    with Connection(broker.port) as client:
        answer = client.ask(produce(batch()))
    return struct.unpack(">h", answer[4 + 4 + 2 + 3 + 4 + 4:][:2])[0] == NONE


class Memory(penstock.BrokerTest):
    overrides = {"queued.max.request.bytes": str(FRAME_MAX)}

    def setUp(self):
        super().setUp()
        create(self.broker, "bad")
        penstock.wait_until(lambda: produced(self.broker), 10, "the topic takes records")

    def rss(self):
        with open(f"/proc/{self.broker.process.pid}/status") as status:
            return next(int(line.split()[1]) * 1024 for line in status if line.startswith("VmRSS"))

    def test_unfinished_requests_are_bounded_together(self):
        before = self.rss()
        clients = [Connection(self.broker.port) for _ in range(12)]
        left = {client.socket: FRAME_MAX - MB for client in clients}
        for client in clients:
            client.send(int32(FRAME_MAX) + header(METADATA, 1))
            client.socket.setblocking(False)
        zeros = bytes(MB)
        while left:  # As much as the broker reads.
            _, ready, _ = select.select([], list(left), [], 1)
            if not ready:
                break
            for writer in ready:
                left[writer] -= writer.send(zeros[:left[writer]])
                if left[writer] == 0:
                    del left[writer]
        self.assertGreater(len(left), 8, "most are read later")
        self.assertLess(self.rss() - before, 350 * MB * penstock.MEMORY_SCALE)
        self.assertGreater(penstock.metrics(self.broker)["penstock_request_memory_waiting"], 0)
        for _ in range(20):
            self.assertTrue(produced(self.broker), "small requests go on")
        for client in clients:
            client.socket.close()
        penstock.wait_until(lambda: penstock.metrics(self.broker)["penstock_request_memory_waiting"] == 0, 10, "room")

    def test_records_that_grow_by_unpacking_hold_up_nobody_else(self):
        packer = zlib.compressobj(9, zlib.DEFLATED, 31)
        bomb = b"".join(packer.compress(bytes(MB)) for _ in range(90)) + packer.flush()
        partitions = [int32(0) + data(batch(bomb, attributes=1))] * 20
        body = string(None) + int16(-1) + int32(30000) + array([string("bad") + array(partitions)])
        with Connection(self.broker.port) as attacker:
            attacker.send(request(PRODUCE, 7, body, client="attacker"))
            for _ in range(20):
                self.assertTrue(produced(self.broker))
            self.assertEqual(select.select([attacker.socket], [], [], 0)[0], [], "others were answered before it")
            attacker.socket.settimeout(120)
            attacker.answer()


class Descriptors(penstock.BrokerTest):
    def setUp(self):
        launcher = penstock.Broker.launcher
        self.addCleanup(setattr, penstock.Broker, "launcher", launcher)
        penstock.Broker.launcher = ("prlimit", "--nofile=64:256")
        super().setUp()

    def test_more_logs_than_files_take_records_and_running_out_ends_no_broker(self):
        create(self.broker, "many", partitions=300)
        records = "".join(f"{n}:{n}\n" for n in range(3000))
        penstock.kcat(self.broker, "-P", "-t", "many", "-K", ":", input_text=records)
        self.assertEqual(penstock.kcat(self.broker, "-C", "-t", "many", "-e", "-q").stdout.count("\n"), 3000)
        if "undefined" in os.environ.get("PENSTOCK_SANITIZE", ""):
            self.skipTest("the vptr check of UBSan needs a free file descriptor, so the second half of this test cannot run")
        clients = [Connection(self.broker.port) for _ in range(300)]
        time.sleep(1)  # Whatever goes wrong has its time; nothing is to be waited for.
        self.broker.check_running()
        for client in clients:
            client.socket.close()
        self.broker.stop()
        self.broker.start()


class Connections(unittest.TestCase):
    MAX = 40

    def test_clients_that_take_all_connections_do_not_stop_replication(self):
        directory = tempfile.mkdtemp(prefix="penstock-connections-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        cluster = Cluster(directory, {1: "broker,controller", 2: "broker", 3: "broker"},
                          {"max.connections": str(self.MAX), "min.insync.replicas": "3"})
        self.addCleanup(cluster.kill)
        leader = cluster.start().nodes[1]
        placed = string("bad") + int32(-1) + int16(-1) + array([int32(0) + array([int32(n) for n in (1, 2, 3)])]) + array([])
        with Connection(leader.port) as client:
            client.ask(request(CREATE_TOPICS, 2, array([placed]) + int32(30000) + b"\0"))
        producer = Connection(leader.port)
        producer.socket.settimeout(60)
        self.addCleanup(producer.socket.close)

        def is_replicated():
            answer = producer.ask(produce(batch()))
            return struct.unpack(">h", answer[4 + 4 + 2 + 3 + 4 + 4:][:2])[0] == NONE
        penstock.wait_until(is_replicated, 30, "all replicas take records")
        follower = cluster.nodes[2]
        follower.kill()
        for _ in range(2 * self.MAX):
            client = Connection(leader.port)
            self.addCleanup(client.socket.close)
            client.send(fetch(0, wait=60_000, bytes_min=FRAME_MAX, bytes_max=FRAME_MAX))
        follower.start()
        penstock.wait_until(is_replicated, 20, "the follower is let in")


if __name__ == "__main__":
    unittest.main(verbosity=2)
