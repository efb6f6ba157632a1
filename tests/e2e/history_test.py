#!/usr/bin/env python3
"""A repository with a primary, a standby, topics and users goes through a drill, its revert, a restore, a prune and a rebuild.

Both clusters have three brokers, TLS and ACLs. Flux applies the history once, and `helm --wait` applies it again.
"""
import base64
import copy
import json
import os
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_test import resource
from flux_test import FLUX, create_flux_object, flux_object, request_reconcile
from git_server import GitServer
from gitops import CHART, helm
from kubernetes import ROOT, NamespaceTest, condition, kubectl, records, wait_until
from kubernetes_load import IS_OUR_NODE, start_optional_part

SECONDS = 300
HELM_4 = os.environ.get("PENSTOCK_NODE_HOME", "/var/lib/penstock-node") + "/bin/helm4"
DRILL = [{"topics": ["orders"], "mode": "Failover"}]
BUCKET = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "bucket"},
          "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}


def user(name, *operations):
    acls = [{"resource": {"type": "Topic", "name": "*"}, "operations": operations},
            {"resource": {"type": "Group", "name": "*"}, "operations": ["Read", "Describe"]}]
    return {"authorization": {"acls": acls}, "secret": {"name": name, "labels": {"penstock.dev/mirror-source": "true"}}}


def site(name):
    spec = {"storage": {"size": "1Gi", "reclaimPolicy": "Delete"}, "authorization": {"type": "Simple"},
            "listeners": [{"name": "tls", "port": 9094, "tls": {}, "authentication": [{"type": "ScramSha512"}]}]}
    topic = {"partitions": 2, "minInSyncReplicas": 2, "deletionPolicy": "Delete"}
    return {"cluster": {"name": name, "keep": False, "spec": spec}, "users": {"shop": user(f"{name}-shop", "All")},
            "topics": {"orders": topic, "payments": topic | {"deletionProtection": True}}}


class History:
    """The repository is a chart that has the cluster chart twice, and the backups and restores as its own templates."""

    def setUp(self):
        super().setUp()
        self.repository = self.enterContext(GitServer())
        self.chart = self.repository.path / "chart"
        shutil.copytree(CHART, self.chart / "charts/penstock-cluster")
        (self.chart / "templates").mkdir()
        sites = [{"name": "penstock-cluster", "version": ">=0.0.0-0", "alias": name, "condition": "enabled"}
                 for name in ("primary", "standby")]
        (self.chart / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "kafka", "version": "1.0.0", "dependencies": sites}))
        (self.chart / "templates/bucket.yaml").write_text(json.dumps(BUCKET))
        self.values, self.jobs = {"enabled": True, "primary": site("primary"), "standby": site("standby")}, []
        self.values["primary"]["cluster"]["spec"]["objectStorage"] = {"directory": {"claimName": "bucket"}}
        self.values["primary"]["users"]["mirror"] = user("source", "Read", "Describe", "DescribeConfigs")
        self.mirror = {"metadata": {"name": "primary"}, "topics": {"exclude": ["restored"]},
                       "source": {"bootstrapServers": f"primary-bootstrap.{self.namespace}.svc:9094", "secretRef": {"name": "source"}}}
        self.values["standby"]["mirrors"] = {"primary": self.mirror}

    def commit(self, message, failure=None):
        """The tool must report success only when all resources are Ready, and must name the mirror if that has `failure`."""
        print(message, flush=True)
        (self.chart / "values.yaml").write_text(json.dumps(self.values))
        (self.chart / "templates/jobs.yaml").write_text("\n---\n".join(self.jobs if self.values["enabled"] else []))
        self.deploy(message, failure)
        for one in [] if failure else self.items("penstock"):
            if "deletionTimestamp" not in one["metadata"]:
                self.assertEqual(condition(one, "Ready").get("status"), "True", one)

    def reason(self, kind, name):
        return condition(self.get(kind, name) or {}, "Ready").get("reason")

    def wait_mirror(self, reason):
        wait_until(lambda: self.reason("kafkamirror", "primary") == reason, SECONDS, lambda: self.get("kafkamirror", "primary"))

    def tool(self, cluster, command, stdin=None, check=True):
        secret = self.get("secret", f"{cluster}-shop")["data"]
        properties, address = (base64.b64decode(secret[key]).decode() for key in ("client.properties", "bootstrap.servers"))
        self.in_pod("cat >/dev/shm/user.properties", f"{cluster}-0", properties)
        return self.in_pod(f"/opt/kafka/bin/{command} --bootstrap-server {address} --command-config /dev/shm/user.properties",
                           f"{cluster}-0", stdin, check)

    def write(self, cluster, topic, values):
        self.tool(cluster, f"kafka-console-producer.sh --topic {topic}", "\n".join(values) + "\n")

    def check_records(self, cluster, topic, count):
        def total():
            lines = self.tool(cluster, f"kafka-get-offsets.sh --topic {topic}", check=False).stdout.splitlines()
            return sum(int(line.rpartition(":")[2]) for line in lines if line.startswith(topic + ":"))
        wait_until(lambda: total() == count, SECONDS, lambda: f"{topic} in {cluster} has {count} records, not {total()}")
        command = f"kafka-console-consumer.sh --topic {topic} --from-beginning --max-messages {count} --timeout-ms 60000"
        self.assertCountEqual(self.tool(cluster, command).stdout.split(), records(count))

    def check_nothing_is_lost(self):
        for cluster in ("primary", "standby"):
            self.check_records(cluster, "orders", 500)
            self.check_records(cluster, "payments", 100)
        self.assertNotIn("restored", self.tool("primary", "kafka-topics.sh --list").stdout)

    def test_nothing_is_lost(self):
        self.commit("Add both clusters")
        for topic in ("orders", "payments"):
            self.write("primary", topic, records(100))
            self.check_records("standby", topic, 100)
        for step in (self.drill, self.restore, self.prune, self.rebuild):
            step()
            self.check_nothing_is_lost()

    def drill(self):
        self.mirror["promote"] = DRILL
        self.commit("Start a drill")
        self.write("standby", "orders", ["drill"])
        self.write("primary", "orders", records(500)[100:])
        del self.mirror["promote"]
        self.commit("Revert the drill", "PromotionWithdrawn")
        self.assertEqual(self.get("kafkamirror", "primary")["status"]["lagRecords"], 400)
        self.tool("standby", "kafka-topics.sh --delete --topic orders")
        self.wait_mirror("Mirroring")

    def restore(self):
        cluster = {"name": "primary"}
        self.jobs += [resource("KafkaBackup", "first", clusterRef=cluster),
                      resource("KafkaRestore", "undo", clusterRef=cluster, backup="first", topics=[{"name": "orders", "as": "restored"}])]
        self.commit("Restore a topic")
        self.check_records("primary", "restored", 500)
        self.tool("primary", "kafka-topics.sh --delete --topic restored")
        self.assertNotEqual(self.tool("primary", "kafka-topics.sh --delete --topic payments", check=False).returncode, 0)

    def prune(self):
        values, jobs = self.values, self.jobs
        self.values, self.jobs = copy.deepcopy(values), []
        for name in ("primary", "standby"):
            self.values[name] |= {"topics": {}, "users": {}, "mirrors": {}}
        self.commit("Prune all but the clusters")
        wait_until(lambda: len(self.items("penstock")) == 2, SECONDS, "the resources are pruned")
        self.values, self.jobs = values, jobs
        self.commit("Revert the prune")
        self.assertEqual((self.reason("kafkabackup", "first"), self.reason("kafkarestore", "undo")), ("Adopted", "Adopted"))

    def rebuild(self):
        self.jobs.append(resource("KafkaBackup", "last", clusterRef={"name": "primary"}))
        self.mirror["promote"] = DRILL
        self.commit("Take a backup, and start another drill")
        self.values["enabled"] = False
        self.commit("Lose both clusters")
        wait_until(lambda: len(self.items("penstock,pvc")) == 1, SECONDS, "only the bucket is left")
        self.values["enabled"] = True
        spec = self.values["primary"]["cluster"]["spec"]
        spec["restoreFrom"], spec["objectStorage"]["prefix"] = {"backup": "last", "prefix": f"{self.namespace}/primary"}, "rebuilt"
        self.commit("Rebuild both clusters", "FailoverWithoutCopy")
        del self.mirror["promote"]
        self.commit("Remove the promotion")
        self.assertEqual(self.reason("kafkarestore", "undo"), "Adopted")


@unittest.skipUnless(IS_OUR_NODE, "not a cluster of tests/e2e/cluster")
class FluxHistoryTest(History, NamespaceTest):
    @classmethod
    def setUpClass(cls):
        start_optional_part(cls, "source-controller")
        start_optional_part(cls, "kustomize-controller")

    def setUp(self):
        super().setUp()
        (self.repository.path / "rendered").mkdir()
        self.addCleanup(kubectl, "delete", "namespace", FLUX, "--timeout=110s")
        kubectl("create", "namespace", FLUX)
        create_flux_object("source", "GitRepository", FLUX, {"interval": "10m", "url": self.repository.url, "ref": {"branch": "main"}})
        create_flux_object("kustomize", "Kustomization", "kafka", {
            "interval": "10m", "retryInterval": "10s", "path": "./rendered", "prune": True, "wait": True,
            "targetNamespace": self.namespace, "sourceRef": {"kind": "GitRepository", "name": FLUX}})

    def deploy(self, message, failure):
        manifests = helm("template", "kafka", self.chart, "-n", self.namespace, "--skip-tests").stdout
        (self.repository.path / "rendered/kafka.yaml").write_text(manifests)
        revision = "main@sha1:" + self.repository.commit(message)
        request_reconcile("gitrepository", FLUX)
        if failure:
            self.wait_mirror(failure)

        def is_reported():
            kustomization = flux_object("kustomization", "kafka")
            is_applied = kustomization.get("status", {}).get("lastAppliedRevision") == revision
            self.assertFalse(failure and is_applied)
            return "KafkaMirror" in condition(kustomization, "Ready").get("message", "") if failure else is_applied
        wait_until(is_reported, SECONDS, lambda: (flux_object("kustomization", "kafka"), self.kubectl("get", "penstock").stdout))


@unittest.skipUnless(IS_OUR_NODE, "not a cluster of tests/e2e/cluster")
class HelmHistoryTest(History, NamespaceTest):
    @classmethod
    def setUpClass(cls):
        """Helm 3 does not wait for custom resources."""
        subprocess.run([ROOT / "tests/e2e/cluster", "build-helm4"], check=True)

    def deploy(self, message, failure):
        command = [HELM_4, "upgrade", "--install", "kafka", self.chart, "-n", self.namespace, "--wait",
                   f"--timeout={20 if failure else SECONDS}s", "--description", message]
        done = subprocess.run(command, capture_output=True, text=True, timeout=2 * SECONDS, check=False)
        self.assertEqual(done.returncode != 0, bool(failure), done.stderr + self.kubectl("get", "penstock").stdout)
        if failure:
            self.assertIn("KafkaMirror", done.stderr)
            self.wait_mirror(failure)


if __name__ == "__main__":
    unittest.main(verbosity=2)
