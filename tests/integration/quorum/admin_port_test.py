#!/usr/bin/env python3
"""What the admin port tells and does beyond health and metrics: the cluster, stop reservations, dead brokers."""
import json
import pathlib
import re
import shutil
import signal
import socket
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire  # noqa: E402
from cluster import Cluster  # noqa: E402
from console import tell  # noqa: E402
from kafka_schema import decode_response, encode_request  # noqa: E402
from other_user import OTHER_USER, get_as  # noqa: E402
from penstock import BrokerTest, described_topic, kcat, metrics, topics, wait_until  # noqa: E402


def ask(node, path, body=None, method=None, headers=None):
    """Status and parsed answer."""
    data = None if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{node.admin_port}{path}", data, headers or {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=10) as reply:
            return reply.status, json.loads(reply.read())
    except urllib.error.HTTPError as error:
        return error.code, json.loads(error.read()) if error.headers["Content-Type"] == "application/json" else None


class ThreeBrokersTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.cluster = Cluster(self.directory, {n: "broker,controller" for n in (1, 2, 3)})
        self.addCleanup(self.cluster.stop)
        self.cluster.start()

    def test_stops_are_reserved_and_the_dead_are_fenced(self):
        leader = self.cluster.leader()
        others = [node for node in self.cluster.running() if node is not leader]
        topics(leader, "--create", "--topic", "orders", "--partitions", "6", "--replication-factor", "3",
               "--config", "min.insync.replicas=2")
        for node in self.cluster.running():
            wait_until(lambda: ask(node, "/v1/cluster")[1]["controllerId"] == leader.node_id, 10, "the leader is known")
            cluster = ask(node, "/v1/cluster")[1]
            self.assertEqual(cluster["isActiveController"], node is leader)
            self.assertEqual([broker["id"] for broker in cluster["brokers"]], [1, 2, 3])
            self.assertEqual(cluster["voters"], [1, 2, 3])
            self.assertIsNone(cluster["lastFailover"])
            self.assertEqual(cluster["clusterId"], ask(leader, "/v1/cluster")[1]["clusterId"])
            self.assertTrue(cluster["clusterId"])
        epochs = {broker["id"]: broker["epoch"] for broker in ask(leader, "/v1/cluster")[1]["brokers"]}
        own = ask(others[0], "/v1/broker")[1]
        self.assertEqual((own["id"], own["epoch"], own["state"]),
                         (others[0].node_id, epochs[others[0].node_id], "running"))

        first, second = (node.node_id for node in others)
        self.assertEqual(ask(others[0], "/v1/stop-reservations", {"brokerId": first, "holder": "test"}),
                         (421, {"controllerId": leader.node_id}))
        wait_until(lambda: ask(leader, "/v1/stop-reservations", {"brokerId": first, "holder": "test"})[0] == 200, 10,
                   "a stop is granted")
        status, answer = ask(leader, "/v1/stop-reservations", {"brokerId": second, "holder": "test"})
        self.assertEqual((status, answer["granted"]), (409, False))
        self.assertIn("held by test", answer["reason"])
        self.assertEqual(ask(leader, f"/v1/stop-reservations/{first}", method="DELETE"), (200, {"released": True}))

        stale = ask(leader, "/v1/dead-brokers", {"brokerId": first, "epoch": epochs[first] - 1})
        self.assertEqual((stale[0], stale[1]["fenced"]), (200, False))
        others[0].kill()
        self.assertEqual(ask(leader, "/v1/dead-brokers", {"brokerId": first, "epoch": epochs[first]})[1]["fenced"], True)
        cluster = ask(leader, "/v1/cluster")[1]
        self.assertTrue(next(broker for broker in cluster["brokers"] if broker["id"] == first)["fenced"])
        self.assertEqual(cluster["underReplicatedPartitions"], 6)
        self.assertEqual(cluster["offlinePartitions"], 0)
        self.assertEqual(cluster["lastFailover"]["brokerId"], first)
        self.assertLess(cluster["lastFailover"]["ms"], 5000)
        self.assertEqual(metrics(leader)["penstock_under_replicated_partitions"], 6)
        others[0].start()
        wait_until(lambda: metrics(leader)["penstock_under_replicated_partitions"] == 0, 30, "all in sync again")

    def partitions(self, node):
        """Leader and in-sync replicas of each partition of orders."""
        told = described_topic(node, "orders")
        return [(int(leader), sorted(map(int, isr.split(","))))
                for leader, isr in re.findall(r"Leader: (-?\d+)\s.*?Isr: ([\d,]+)", told)]

    def test_javas_consumer_hears_of_a_new_rack_only_by_metadata(self):
        """From a fetch's answer it would take the broker for a second one, and flood it."""
        topics(self.cluster.leader(), "--create", "--topic", "orders", "--replica-assignment", "1:2")
        other = self.cluster.nodes[3]
        topic = wait_until(lambda: [one for one in tell(other, "Metadata", 12, Topics=None)["Topics"] if one["Name"] == "orders"], 30, "it is known")[0]
        fetch = {"Topics": [{"TopicId": topic["TopicId"], "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]}]}
        for software, endpoints in (("apache-kafka-java", []), ("librdkafka", [1])):
            with kafka_wire.Connection(other.port) as connection:
                connection.ask(encode_request("ApiVersions", 3, {"ClientSoftwareName": software, "ClientSoftwareVersion": "1"}))
                told = decode_response("Fetch", 16, connection.ask(encode_request("Fetch", 16, fetch)))[1]
            self.assertEqual(told["Responses"][0]["Partitions"][0]["CurrentLeader"]["LeaderId"], 1)
            self.assertEqual([one["NodeId"] for one in told.get("NodeEndpoints") or []], endpoints, software)

    def test_a_new_broker_registers_only_with_its_rack(self):
        leader = self.cluster.leader()
        node = self.cluster.add(4, "broker")
        node.environment = {"PENSTOCK_AWAIT_RACK": "true"}
        node.start(wait=False)

        def racks():
            return [one.get("rack") for one in ask(leader, "/v1/cluster")[1]["brokers"] if one["id"] == 4]
        wait_until(lambda: "Waiting for the operator" in node.log_path.read_text(), 30, "it waits")
        wait_until(lambda: len(ask(node, "/v1/cluster")[1]["brokers"]) == 3, 30, "it has the metadata")
        self.assertEqual(racks(), [])
        self.assertEqual(ask(node, "/v1/rack", {"rack": "zone-b"})[0], 200)
        node.wait_ready()
        self.assertEqual(racks(), ["zone-b"])
        node.stop()
        (node.data / ".rack").unlink()
        node.start()
        self.assertEqual(racks(), ["zone-b"], "a registered broker needs no operator")

        # A new broker with the same ID replays the old registration long before it reaches its removal.
        node.stop()
        for i in range(20):
            entries = [{"Entity": [{"EntityType": "client-id", "EntityName": f"{i}-{j}".ljust(30_000, "x")}],
                        "Ops": [{"Key": "producer_byte_rate", "Value": 1000.0}]} for j in range(25)]
            self.assertEqual({one["ErrorCode"] for one in tell(leader, "AlterClientQuotas", 1, Entries=entries)["Entries"]}, {0})
        self.assertEqual(tell(leader, "UnregisterBroker", 0, BrokerId=4)["ErrorCode"], 0)
        self.assertEqual(ask(leader, "/v1/rack", {"rack": "zone-a"})[0], 200)
        self.cluster.wipe(node)
        node.start(wait=False)
        wait_until(lambda: node.log_path.read_text().count("Waiting for the operator") == 3, 30, "it waits")
        wait_until(lambda: any(one.get("rack") == "zone-a" for one in ask(node, "/v1/cluster")[1]["brokers"]), 30, "it has the metadata")
        self.assertEqual(racks(), [], "it may be in another zone than the removed broker")
        node.kill()

    def test_a_broker_is_told_its_rack_and_rests_and_is_ready_when_in_sync(self):
        leader = self.cluster.leader()
        node = next(node for node in self.cluster.running() if node is not leader)
        topics(leader, "--create", "--topic", "orders", "--partitions", "6", "--replication-factor", "3")

        def known():
            return next(one for one in ask(leader, "/v1/cluster")[1]["brokers"] if one["id"] == node.node_id)

        before = known()
        self.assertEqual(ask(node, "/v1/rack", {"rack": "zone-a"}), (200, {"rack": "zone-a"}))
        self.assertEqual(known(), {**before, "rack": "zone-a"}, "the same process, in service all the time")
        self.assertEqual(ask(node, "/v1/rack", {})[0], 400)

        resting = {"brokerId": node.node_id}
        self.assertEqual(ask(node, "/v1/resting-brokers", resting)[0], 421)
        self.assertEqual(ask(leader, "/v1/resting-brokers", resting), (200, {"resting": True}))
        wait_until(lambda: all(one != node.node_id for one, _ in self.partitions(leader)), 10, "it leads nothing")
        self.assertTrue(known()["resting"])
        self.assertEqual([isr for _, isr in self.partitions(leader)], [[1, 2, 3]] * 6)
        self.assertEqual(ask(leader, "/v1/resting-brokers", {"brokerId": leader.node_id})[0], 409)
        self.assertEqual(ask(leader, f"/v1/resting-brokers/{node.node_id}", method="DELETE"), (200, {"released": True}))
        # Not before all clients find a broker that has just been started: 35 s.
        wait_until(lambda: sum(one == node.node_id for one, _ in self.partitions(leader)) == 2, 60, "its share is back")

        node.kill()
        kcat(leader, "-P", "-t", "orders", "-X", "acks=1", input_text=("x" * 999 + "\n") * 20000)
        node.start()  # It waits until the broker is ready.
        self.assertEqual([isr for _, isr in self.partitions(leader)], [[1, 2, 3]] * 6)
        self.assertEqual(known()["rack"], "zone-a", "it remembers")


    def test_a_controller_that_is_not_heard_of_is_not_told(self):
        leader = self.cluster.leader()
        left, other = (node for node in self.cluster.running() if node is not leader)

        def told():
            return ask(left, "/v1/cluster")[1]["controllerId"]

        wait_until(lambda: told() == leader.node_id, 10, "the leader is known")
        hung = [leader.process, other.process]
        for process in hung:
            process.send_signal(signal.SIGSTOP)
            self.addCleanup(process.send_signal, signal.SIGCONT)
        wait_until(lambda: told() == -1, 20, "the one that is left hears no controller")
        self.assertEqual(ask(left, "/v1/stop-reservations", {"brokerId": left.node_id, "holder": "test"}),
                         (421, {"controllerId": -1}))
        for process in hung:
            process.send_signal(signal.SIGCONT)
        wait_until(lambda: told() != -1, 30, "there is a controller again")


class DamageTest(BrokerTest):
    overrides = {"penstock.scrub.interval.ms": "2000"}

    def test_what_the_only_copy_has_lost_is_named(self):
        topics(self.broker, "--create", "--topic", "orders", "--partitions", "1", "--config", "segment.bytes=1048576")
        kcat(self.broker, "-P", "-t", "orders", "-X", "batch.size=20000", input_text=("x" * 999 + "\n") * 3000)
        first = pathlib.Path(self.broker.data) / "orders-0" / "00000000000000000000.log"
        with open(first, "r+b") as log:
            log.seek(500_000)
            log.write(b"y")
        told = wait_until(lambda: (answer := ask(self.broker, "/v1/broker")[1])["damage"] and answer, 30, "damage is found")
        (lost,) = told["damage"]
        self.assertEqual((told["damagedSegments"], lost["partition"]), (1, "orders-0"))
        self.assertLess(lost["firstOffset"], 500)
        self.assertLess(450, lost["lastOffset"])
        self.assertLess(lost["lastOffset"], 550)


class OtherUsersTest(BrokerTest):
    def test_without_a_token_they_get_only_health_and_metrics(self):
        port = f"http://127.0.0.1:{self.broker.admin_port}"
        self.assertEqual(ask(self.broker, "/v1/broker")[0], 200)
        self.assertEqual(get_as(OTHER_USER, port + "/healthz")[0], 200)
        status, body = get_as(OTHER_USER, port + "/v1/broker")
        self.assertEqual(status, 403)
        self.assertIn("set penstock.admin.token.file", body)

    def test_they_can_read_neither_new_files_nor_those_of_an_earlier_release(self):
        def open_to_others(paths):
            return [path.name for path in paths if path.stat().st_mode & 0o007]

        topics(self.broker, "--create", "--topic", "orders")
        kcat(self.broker, "-P", "-t", "orders", input_text="record\n")
        self.broker.stop()
        self.assertEqual(open_to_others(self.broker.data.rglob("*")), [])
        for path in self.broker.data.rglob("*"):
            path.chmod(0o755 if path.is_dir() else 0o644)
        self.broker.start()
        self.broker.stop()
        self.assertEqual(open_to_others(self.broker.data.iterdir()), [])


class AccessTest(BrokerTest):
    def setUp(self):
        token = pathlib.Path(tempfile.mkdtemp(prefix="penstock-token-")) / "token"
        self.addCleanup(shutil.rmtree, token.parent, ignore_errors=True)
        token.write_text("secret-token\n")
        self.overrides = {"penstock.admin.token.file": str(token)}
        super().setUp()

    def test_a_replaced_token_is_accepted_without_a_restart(self):
        path = pathlib.Path(self.overrides["penstock.admin.token.file"])

        def status(token):
            return ask(self.broker, "/v1/broker", headers={"Authorization": f"Bearer {token}"})[0]
        path.unlink()
        self.assertEqual((status("other"), status("secret-token")), (401, 200))
        path.write_text("other\n")
        wait_until(lambda: status("other") == 200, 10, "the new token is accepted")
        self.assertEqual(status("secret-token"), 401)

    def test_only_with_the_token_and_only_what_is_well_formed(self):
        good = {"Authorization": "Bearer secret-token"}
        for headers in ({}, {"Authorization": "Bearer secret-tokem"}, {"Authorization": "secret-token"}):
            self.assertEqual(ask(self.broker, "/v1/broker", headers=headers)[0], 401)
        self.assertEqual(ask(self.broker, "/v1/broker", headers=good)[0], 200)
        self.assertEqual(ask(self.broker, "/v1/broker", headers={**good, "Origin": "http://localhost"})[0], 403)
        reserve = "/v1/stop-reservations"
        self.assertEqual(ask(self.broker, reserve, {"brokerId": 1, "holder": "test"}, headers=good)[0], 200)
        for bad in (b"", b"[", b"[1]", b"{\"brokerId\":1}", b"{\"brokerId\":-1,\"holder\":\"x\"}",
                    b"{\"brokerId\":1,\"holder\":{}}", b"{\"brokerId\":1,\"holder\":\"a\\nb\"}", b"[" * 4000):
            self.assertEqual(ask(self.broker, reserve, bad, headers=good, method="POST")[0], 400, bad[:40])
        self.assertEqual(ask(self.broker, reserve, b" " * 5000, headers=good)[0], 413)
        self.assertEqual(ask(self.broker, f"{reserve}/1x", headers=good, method="DELETE")[0], 404)
        self.assertEqual(ask(self.broker, "/v1/nothing", headers=good)[0], 404)
        self.assertEqual(ask(self.broker, "/metrics", b"x")[0], 405)
        self.assertEqual(metrics(self.broker)["penstock_offline_partitions"], 0)

    def test_a_connection_serves_one_request_after_the_other(self):
        with socket.create_connection(("127.0.0.1", self.broker.admin_port), timeout=10) as connection:
            connection.sendall(b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n" * 3)
            heard = b""
            while heard.count(b"ok\n") < 3:
                heard += connection.recv(4096)


if __name__ == "__main__":
    unittest.main()
