"""Brokers, the quorum, and replicas."""
import json
import signal

from penstock import BIN, run, wait_until
from ports import free_port
from ward import COMBINED, SECONDS, Ward, ask, records

SPREAD = "1:2:3,2:3:1,3:1:2"
APART = {1: "broker", 7: "controller", 8: "controller", 9: "controller"}
ONE_VOTER = {1: COMBINED, 2: "broker", 3: "broker"}


class Brokers(Ward):
    def test_broker_is_killed(self):
        self.start(3)
        self.create("orders", SPREAD)
        self.nodes[2].kill()
        self.wait_for_isr("orders", 1, 3)
        self.expect("BrokerDown", "broker 2", "PartitionsUnderReplicated", "VoterAway")

    def test_broker_hangs(self):
        self.start(ONE_VOTER, {"broker.session.timeout.ms": "4000", "broker.heartbeat.interval.ms": "500"})
        self.create("orders", SPREAD)
        self.nodes[3].process.send_signal(signal.SIGSTOP)
        self.wait_for_isr("orders", 1, 2)
        self.expect("BrokerHangs", "broker 3", "PartitionsUnderReplicated", report=self.doctor("--timeout", 3))

    def test_only_replica_is_away(self):
        self.start(ONE_VOTER)
        self.create("orders", "3")
        self.nodes[3].kill()
        wait_until(lambda: self.partitions("orders")[0]["LeaderId"] < 0, SECONDS, "it has no leader")
        report = self.doctor()
        self.expect("BrokerDown", "broker 3", "PartitionsOffline", report=report)
        self.assertEqual(report["verdict"], "critical")

    def test_too_few_in_sync(self):
        self.start(ONE_VOTER)
        self.create("orders", "1:2", "min.insync.replicas=2")
        self.nodes[2].kill()
        self.wait_for_isr("orders", 1)
        self.expect("BrokerDown", "broker 2", "PartitionsUnderMinISR")

    def test_nothing_runs(self):
        report = self.doctor(at=f"127.0.0.1:{free_port()}")
        self.expect("Unreachable", "cluster", report=report)
        self.assertEqual(report["verdict"], "unknown")

    def start_advertising(self, address):
        self.prepare(3)
        self.nodes[2].properties["advertised.listeners"] = "PLAINTEXT://" + address()
        self.nodes[2].write_config()
        self.cluster.start()

    def test_wrong_advertised_address(self):
        self.start_advertising(lambda: f"127.0.0.1:{free_port()}")
        self.expect("WrongAdvertisedAddress", "broker 2")

    def test_address_of_another_broker(self):
        self.start_advertising(lambda: self.nodes[3].bootstrap)
        self.assertIn("another broker", self.expect("WrongAdvertisedAddress", "broker 2")["evidence"][0])


class Quorum(Ward):
    def wait_without_controller(self):
        wait_until(lambda: not any(node.is_active_controller() for node in self.cluster.running()), SECONDS, "nobody leads")

    def expect_unknown_topic_health(self):
        for verb in "list", "describe":
            command = [BIN / "penstock", "topics", verb, "orders", "--bootstrap-server", self.node.bootstrap]
            told = json.loads(run([*command, "-o", "json"]).stdout)
            self.assertEqual([topic["health"] for topic in told["topics"]], ["unknown"], told)
            self.assertRegex("\n".join(told["state"]), "quorum has no leader.*\nThe state of the partitions is unknown")
        self.assertIn(told["state"][1], run(command).stderr)

    def test_no_quorum(self):
        self.start(APART)
        self.create("orders", "1")
        self.nodes[7].kill()
        self.nodes[8].kill()
        self.wait_without_controller()
        self.expect("NoQuorum", "cluster", report=self.doctor("--timeout", 3))
        self.expect_unknown_topic_health()

    def test_two_of_three_nodes_are_killed(self):
        self.start(3)
        self.create("orders", "1")
        self.nodes[2].kill()
        self.nodes[3].kill()
        self.wait_without_controller()
        self.expect("BrokerDown", "broker 2", "NoQuorum", report=self.doctor("--timeout", 3))
        self.expect_unknown_topic_health()

    def test_controller_is_away(self):
        self.start(APART)

        def quorum():
            """In the version of Kafka's clients before 3.9."""
            answer = ask(self.node, "DescribeQuorum", 1, Topics=[{"TopicName": "__cluster_metadata", "Partitions": [{}]}])
            return answer["Topics"][0]["Partitions"][0]
        away = self.nodes[7 if quorum()["LeaderId"] != 7 else 8]
        away.kill()

        def is_missed():
            times = [one["LastFetchTimestamp"] for one in quorum()["CurrentVoters"]]
            return max(times) - min(times) > 3000
        wait_until(is_missed, SECONDS, "it has not fetched for a while")
        self.expect("VoterAway", f"controller {away.node_id}")


class Replicas(Ward):
    def test_min_isr_above_replicas(self):
        self.start()
        self.create("orders", "1", "min.insync.replicas=2")
        self.mend(self.expect("MinISRAboveReplicas", "topic orders"))
        self.expect_nothing()

    def test_acks_one_to_a_replicated_topic(self):
        self.start(ONE_VOTER)
        for topic, replicas in ("logs", "1"), ("orders", "1:2"):
            self.create(topic, replicas)
            self.write(topic, 0, records(1, 10), acks=1)
        self.mend(self.expect("ProducerUsesAcksOne", "topic orders"))
        self.expect_nothing()

    def move(self, *replicas):
        ask(self.node, "AlterPartitionReassignments", 0, Topics=[{"Name": "orders", "Partitions": [{"Replicas": list(replicas)}]}])
        wait_until(lambda: len(self.partitions("orders")[0]["ReplicaNodes"]) == 2, SECONDS, "the move has begun")

    def test_reassignment_with_a_throttle_in_the_wrong_unit(self):
        self.start(ONE_VOTER)
        self.create("orders", "1", "follower.replication.throttled.replicas=*")
        batch = records(1, 500_000)
        for _ in range(30):
            self.write("orders", 0, batch)
        self.tool("kafka-configs.sh", "--alter", "--broker", "2", "--add-config", "follower.replication.throttled.rate=50")
        self.move(2)
        self.mend(self.expect("ReplicationThrottled", "broker 2", "ReassignmentStuck"))
        self.wait_for_isr("orders", 2)
        self.expect_nothing()

    def test_leftover_throttle_keeps_a_restarted_broker_out_of_sync(self):
        self.start(ONE_VOTER)
        self.create("orders", "1:2", "min.insync.replicas=1", "leader.replication.throttled.replicas=*",
                    "follower.replication.throttled.replicas=*")
        batch = records(1, 100_000)
        for side, entity, subject in ("leader", "--entity-default", "broker 1"), ("follower", "--entity-name=2", "broker 2"):
            self.tool("kafka-configs.sh", "--alter", "--entity-type=brokers", entity, "--add-config",
                      f"{side}.replication.throttled.rate=20000")
            self.nodes[2].stop()
            for _ in range(50):
                self.write("orders", 0, batch)
            self.nodes[2].start(wait=False)  # It is not ready until it is in sync.
            wait_until(lambda: len(ask(self.node, "Metadata", 4, Topics=[])["Brokers"]) == 3, SECONDS, "broker 2 is unfenced")
            self.mend(self.expect("ReplicaRecoveryThrottled", subject, "PartitionsUnderReplicated"))
            self.wait_for_isr("orders", 1, 2)
        self.expect_nothing()

    def test_reassignment_to_a_broker_that_is_gone(self):
        self.start(ONE_VOTER)
        self.create("orders", "1")
        self.nodes[3].stop()
        self.move(3)
        self.expect("BrokerDown", "broker 3", "ReassignmentStuck")

    def test_leaders_stay_away_after_a_restart(self):
        self.start(ONE_VOTER, {"auto.leader.rebalance.enable": "false"})
        self.create("orders", "2:1,2:1,2:1,2:1")
        self.nodes[2].kill()
        self.wait_for_isr("orders", 1)
        self.nodes[2].start()
        self.wait_for_isr("orders", 1, 2)
        self.mend(self.expect("LeadersUneven", "broker 2"))
        wait_until(lambda: all(row["LeaderId"] == 2 for row in self.partitions("orders")), SECONDS, "it leads again")


class Load(Ward):
    def load_first_broker(self, assignment, busy_partitions):
        self.start({1: COMBINED, 2: "broker"}, {"penstock.traffic.interval.ms": "2400"})
        self.create("orders", assignment)
        batch = records(1, 400_000)

        def write():
            for index in busy_partitions:
                leader = self.nodes.get(self.partitions("orders")[index]["LeaderId"], self.node)
                ask(leader, "Produce", 7, Acks=1, TimeoutMs=5000,
                    TopicData=[{"Name": "orders", "PartitionData": [{"Index": index, "Records": batch}]}])
        self.keep_doing(write)

        def is_sustained():
            reports = [ask(node, "DescribeLogDirs", 4, Topics=[], IncludeTraffic=True, IncludeTrafficHistory=True)["Traffic"]
                       for node in self.nodes.values()]
            return any(len(row["BytesInHistory"]) >= 6 for report in reports for topic in report["Topics"] for row in topic["Partitions"])
        wait_until(is_sustained, SECONDS, "the traffic has lasted")
        return self.expect("HotBroker", "broker 1")

    def test_hot_broker(self):
        finding = self.load_first_broker("1,1,2,2", (0, 1))
        self.mend(finding, change=("rebalance", "rebalance --yes"))
        self.assertEqual({row["LeaderId"] for row in self.partitions("orders")[:2]}, {1, 2})

    def test_hot_broker_because_of_one_partition(self):
        finding = self.load_first_broker("1,2", (0,))
        self.assertIn("because of partition orders-0", finding["summary"])
        self.assertRegex(self.mend(finding), r"(?m)^orders-0 +[1-9]")
