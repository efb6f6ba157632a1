"""Clusters of the operator: what Kubernetes adds, and the same findings in the condition NeedsAttention."""
import subprocess

import local_cluster
from connect import RESOURCES, lines_manifests
from penstock import BIN, run, wait_until
from ward import SECONDS, Ward

CLUSTER = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo"


class OfTheOperator(local_cluster.LocalClusterTest, Ward):
    def setUp(self):
        super().setUp()
        self.directory = self.home

    def doctor(self, *arguments, **options):
        return super().doctor(*arguments, **{"at": "", **options})

    def attention(self):
        return next((one for one in self.api(CLUSTER)["status"]["conditions"] if one["type"] == "NeedsAttention"), {})


class Resources(OfTheOperator):
    def test_condition_has_the_same_findings(self):
        for address in ("", self.bootstrap):
            report = self.doctor(at=address)
            self.assertEqual((report["findings"], report["unseen"]), ([], []))
        self.assertEqual(self.attention(), {})
        run([BIN / "kafka-topics.sh", "--create", "--topic", "orders", "--replication-factor", "2", "--config", "min.insync.replicas=3"])
        finding = self.expect("MinISRAboveReplicas", "topic orders")
        told = wait_until(self.attention, 2 * SECONDS, "the operator has found it")
        self.assertEqual((told["status"], told["reason"]), ("True", finding["reason"]))
        self.assertIn(finding["summary"], told["message"])

        # The first disk forecast, and the assessment that counts the new topic, are due at about the same time as the condition.
        def settled():
            cluster = self.api(CLUSTER)
            at_risk = cluster["status"].get("faultTolerance", {}).get("nodes", {}).get("examples", [])
            return "diskForecast" in cluster["status"] and "orders-0" in at_risk and cluster
        before = wait_until(settled, 2 * SECONDS, "the operator has measured the cluster")

        # Who does not get to the brokers is told by the operator; and nothing is written while all stays as it is.
        config = self.home / "client.properties"
        config.write_text("security.protocol=SSL\n")
        for _ in range(6):
            self.expect("MinISRAboveReplicas", "cluster", report=self.doctor("--command-config", config))
        self.assertEqual(self.api(CLUSTER), before)

        self.mend(finding)
        wait_until(lambda: self.attention()["status"] == "False", SECONDS, "the condition is over")

    def test_topic_that_cannot_be(self):
        self.write(self.topic_file, self.topic_text.replace("retention.ms: 604800000", "retention.ms: soon"))
        wait_until(lambda: any(one["type"] == "Stalled" and one["status"] == "True" for one in self.status()["topics"][0]["conditions"]),
                   SECONDS, "it is refused")
        self.expect("ResourceRefused", "kafkatopic default/test")

    def test_connector_fails(self):
        self.write(self.manifests / "connect.yaml", lines_manifests(self.home, {"lines": self.home / "missing.txt"}))
        wait_until(lambda: any(one["status"].get("failedTasks") for one in self.api(RESOURCES + "/kafkaconnectors")["items"]),
                   4 * SECONDS, "the task has failed")
        self.assertIn("NoSuchFileException", self.expect("ConnectorFailed", "kafkaconnector default/lines")["evidence"][0])

    def test_operator_is_away(self):
        self.kill("penstock-operator")
        del self.processes["penstock-operator"]
        wait_until(lambda: self.status()["operatorRunning"] is False, SECONDS, "its watches have ended")
        self.assertEqual([(one["ready"], one["verdict"]) for one in self.status()["clusters"]], [(None, "unknown")])
        self.expect("OperatorAway", "operator")
        self.write(self.cluster_file, self.cluster_text.replace("replicas: 3", "replicas: 4"))
        wait_until(lambda: self.api(CLUSTER)["spec"]["replicas"] == 4, SECONDS, "it is applied")
        self.expect("OperatorAway", "operator")


class WithTlsBetweenNodes(OfTheOperator):
    changes = (("  replicas: 3\n", "  replicas: 3\n  nodeTLS: Required\n"),)

    def test_operator_gets_to_brokers_and_their_metrics(self):
        report = self.doctor()
        self.assertEqual((report["findings"], report["unseen"]), ([], []))
        run([BIN / "kafka-configs.sh", "--alter", "--client", "greedy", "--add-config", "producer_byte_rate=1000"])
        writer = subprocess.Popen([BIN / "kafka-console-producer.sh", "--topic", "test", "--producer-property", "client.id=greedy"],
                                  stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(writer.communicate)
        self.addCleanup(writer.kill)
        self.keep_doing(lambda: (writer.stdin.write(b"x" * 5000 + b"\n"), writer.stdin.flush()), 0.5)
        self.assertEqual(wait_until(self.attention, 2 * SECONDS, "the operator has found it")["reason"], "ClientThrottled")
