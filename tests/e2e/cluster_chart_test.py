#!/usr/bin/env python3
"""Installs, upgrades and uninstalls the cluster chart without losing a record, and applies the GitOps examples."""
import base64
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from gitops import CHART, EXAMPLES, helm
from kubernetes import NamespaceTest, kubectl, records, wait_until

CLUSTER = """
cluster:
  spec:
    replicas: 1
    storage: {size: 1Gi}
    listeners:
    - {name: plain, port: 9092}
    - {name: tls, port: 9094, tls: {}, authentication: [{type: ScramSha512}]}
    allowedNamespaces: [{name: TEAM, prefixes: [team.]}]
"""
FIRST = """
topics:
  Orders_EU: {partitions: 1, config: {retention.ms: 604800000, retention.bytes: "9223372036854775807"}}
  audit: {}
users:
  Shop_App: {}
test: {user: Shop_App}
"""
SECOND = """
topics:
  renamed: {topicName: Orders_EU, partitions: 2}
users:
  Shop_App: {}
"""
MANAGED_KINDS = "pvc,secret,configmap,service,serviceaccount,statefulset,pod,poddisruptionbudget,networkpolicy"


class ClusterChartTest(NamespaceTest):
    def helm(self, *arguments, **options):
        return helm("-n", self.namespace, *arguments, **options)

    def install(self, values):
        self.helm("upgrade", "--install", "demo", CHART, values=CLUSTER.replace("TEAM", f"{self.namespace}-team") + values)
        # This is the command in the chart's notes.
        self.kubectl("wait", "--for=condition=Ready", "penstock", "-l", "app.kubernetes.io/instance=demo", "--timeout=100s")

    def produce_as_user(self, count, topic):
        secret = self.get("secret", self.items("kafkauser")[0]["status"]["binding"]["name"])["data"]
        properties, address = (base64.b64decode(secret[key]).decode() for key in ("client.properties", "bootstrap.servers"))
        self.in_pod("cat >/dev/shm/user.properties", stdin=properties)
        self.in_pod(f"/opt/kafka/bin/kafka-console-producer.sh --bootstrap-server {address} --command-config /dev/shm/user.properties "
                    f"--topic {topic}", stdin="".join(f"{record}\n" for record in records(count)))

    def check_that_no_tool_tracks_what_the_operator_created(self):
        """Argo CD prunes an object that has no owner and has its tracking label or annotation. Flux prunes only what it applied."""
        created = [one for one in self.items(MANAGED_KINDS) if one["metadata"].get("labels", {}).get("penstock.dev/cluster") == "demo"]
        unowned = [one for one in created if not one["metadata"].get("ownerReferences")]
        self.assertLessEqual({"PersistentVolumeClaim", "Secret"}, {one["kind"] for one in unowned})
        for one in unowned:
            self.assertNotIn("app.kubernetes.io/instance", one["metadata"]["labels"], one["metadata"]["name"])
        for one in self.items(MANAGED_KINDS):
            self.assertNotIn("tracked-by-a-tool", json.dumps(one["metadata"]))

    def check_topics_of_another_namespace(self):
        team = f"{self.namespace}-team"
        self.create_namespace(team)
        helm("-n", team, "install", "topics", CHART,
             values=f"cluster: {{create: false, name: demo, namespace: {self.namespace}}}\ntopics: {{team.events: {{}}}}")
        kubectl("-n", team, "wait", "--for=condition=Ready", "kafkatopic/demo.team.events", "--timeout=60s")
        helm("-n", team, "uninstall", "topics", "--wait")

    def test_records_survive_upgrades_and_an_uninstall(self):
        self.install(FIRST + "commonAnnotations: {argocd.argoproj.io/tracking-id: tracked-by-a-tool}")
        self.assertRegex(self.describe("Orders_EU"), r"retention\.ms=604800000\b")
        self.assertRegex(self.describe("Orders_EU"), r"retention\.bytes=9223372036854775807\b")
        self.produce_as_user(10, "Orders_EU")
        self.produce(5, "audit")
        self.assertIn("Found 2 topics", self.helm("test", "demo", "--logs").stdout)
        self.kubectl("delete", "pod", "demo-penstock-cluster-test")
        self.check_that_no_tool_tracks_what_the_operator_created()
        self.check_topics_of_another_namespace()
        pods = self.uids()

        self.install(SECOND)
        self.wait_gone("kafkatopic", "demo.audit")
        self.assertIn("PartitionCount: 2", self.describe("Orders_EU"))
        self.assertIn("Found 1 topics", self.helm("test", "demo", "--logs").stdout)

        self.helm("uninstall", "demo", "--wait")
        self.assertEqual(self.items("kafkatopic,kafkauser"), [])
        self.assertEqual((self.consume(10, "Orders_EU"), self.consume(5, "audit")), (records(10), records(5)))
        self.assertEqual(self.uids(), pods)

        # The new release adopts the cluster. Without cluster.keep, uninstalling deletes it, but not its PVCs.
        self.install(SECOND)
        self.helm("upgrade", "demo", CHART, "--reuse-values", "--set", "cluster.keep=false")
        self.helm("uninstall", "demo", "--wait")
        self.wait_gone("kafkacluster", "demo")
        self.wait_gone("pod", "demo-0")
        self.install(SECOND)
        self.assertEqual((self.consume(10, "Orders_EU"), self.consume(5, "audit")), (records(10), records(5)))

    def test_an_upgrade_does_not_undo_kubectl_scale(self):
        suspended = "cluster: {spec: {suspend: true}}\n"
        self.helm("install", "demo", CHART, values=suspended)
        self.kubectl("scale", "kafkacluster/demo", "--replicas=5")
        self.helm("upgrade", "demo", CHART, values=suspended + "commonLabels: {team: data}")
        self.assertEqual(self.get("kafkacluster", "demo")["spec"]["replicas"], 5)

    def test_the_examples_are_accepted_and_do_not_drift(self):
        # A suspended cluster starts no broker, and an unprotected one can be cleaned up.
        rendered = self.helm("template", "demo", CHART, "--skip-tests", "--kube-version=1.34.0",
                             "-f", EXAMPLES / "argocd/kafka/values.yaml",
                             "--set", "cluster.spec.suspend=true,cluster.spec.deletionProtection=false").stdout
        self.apply(rendered, "--server-side", "--validate=strict")
        wait_until(lambda: all("observedGeneration" in one["status"] for one in self.items("penstock")), 60, "the operator reports")
        self.kubectl("diff", "--server-side", "-f", "-", stdin=rendered)
        self.apply((EXAMPLES / "flux/kafka/kafka.yaml").read_text(), "--server-side", "--validate=strict", "--dry-run=server")


if __name__ == "__main__":
    unittest.main()
