#!/usr/bin/env python3
"""Runs manifests/examples/gitops/flux under Flux's source-controller and kustomize-controller.

helm-controller does not run, so the operator is the one that tests/e2e/run installed and the repository's flux/operator is empty.
"""
import contextlib
import json
import shutil
import subprocess
import sys
import unittest
import uuid

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from git_server import GitServer
from gitops import EXAMPLES
from kubernetes import BIN, ROOT, NamespaceTest, condition, kubectl, records, wait_until
from kubernetes_load import IS_OUR_NODE, start_optional_part

FLUX = "flux-system"
SECONDS = 300
PROTECTION_POLICY = ROOT / "manifests/operator/deletion_protection.yaml"
PRUNE = "kustomize.toolkit.fluxcd.io/prune"
CLUSTER, TOPIC = ("kafkacluster", "demo"), ("kafkatopic", "orders")


def flux_object(kind, name):
    return json.loads(kubectl("-n", FLUX, "get", kind, name, "-o", "json", "--ignore-not-found").stdout or "{}")


def create_flux_object(group, kind, name, spec):
    manifest = {"apiVersion": f"{group}.toolkit.fluxcd.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
    kubectl("-n", FLUX, "create", "-f", "-", stdin=json.dumps(manifest))


def request_reconcile(kind, name):
    """Does what `flux reconcile` does, and returns the token that the status reports afterwards."""
    token = uuid.uuid4().hex
    kubectl("-n", FLUX, "annotate", "--overwrite", kind, name, f"reconcile.fluxcd.io/requestedAt={token}")
    return token


def kafka_status():
    return flux_object("kustomization", "kafka").get("status", {})


@unittest.skipUnless(IS_OUR_NODE, "not a cluster of tests/e2e/cluster")
class FluxTest(NamespaceTest):
    namespace = "kafka"

    @classmethod
    def setUpClass(cls):
        start_optional_part(cls, "source-controller")
        start_optional_part(cls, "kustomize-controller")

    def setUp(self):
        """Sets up the repository as docs/operations/gitops.md describes, and creates what `flux bootstrap` would."""
        self.repository = self.enterContext(GitServer())
        shutil.copytree(EXAMPLES / "flux", self.repository.path / "flux")
        shutil.copytree(ROOT / "charts", self.repository.path / "charts")
        (self.repository.path / "flux/operator/kustomization.yaml").write_text("namespace: penstock-system\nresources: []\n")
        commit = self.repository.commit("Add the example")
        self.addCleanup(kubectl, "delete", "namespace", self.namespace, "--ignore-not-found", "--timeout=110s")
        self.addCleanup(kubectl, "delete", "namespace", FLUX, "--ignore-not-found", "--timeout=110s")
        # The operator's chart includes this policy.
        self.addCleanup(kubectl, "delete", "-f", PROTECTION_POLICY, "--timeout=60s")
        kubectl("apply", "-f", PROTECTION_POLICY)
        kubectl("create", "namespace", FLUX)
        create_flux_object("source", "GitRepository", FLUX, {"interval": "10m", "url": self.repository.url, "ref": {"branch": "main"}})
        source = {"kind": "GitRepository", "name": FLUX}
        create_flux_object("kustomize", "Kustomization", FLUX,
                           {"interval": "10m", "path": "./flux/clusters/production", "prune": True, "sourceRef": source})
        self.wait_applied(commit)
        self.assert_ready()
        self.produce(30, "orders")

    @contextlib.contextmanager
    def edit(self):
        """Yields the resources of flux/kafka/kafka.yaml by name, and writes them back."""
        path = self.repository.path / "flux/kafka/kafka.yaml"
        resources = {resource["metadata"]["name"]: resource for resource in yaml.safe_load_all(path.read_text())}
        yield resources
        path.write_text(yaml.safe_dump_all(resources.values()))

    def wait_result(self, commit, status):
        """Waits until the Kustomization `kafka` has that Ready status for the commit, and returns the condition."""
        def result():
            kustomization = flux_object("kustomization", "kafka")
            ready = condition(kustomization, "Ready")
            revision = kustomization.get("status", {}).get("lastAppliedRevision" if status == "True" else "lastAttemptedRevision")
            return revision == f"main@sha1:{commit}" and ready.get("status") == status and ready["reason"] != "DependencyNotReady" and ready
        request_reconcile("gitrepository", FLUX)
        return wait_until(result, SECONDS, lambda: f"Ready is {status} for {commit}: {kafka_status()}")

    def wait_applied(self, commit):
        self.wait_result(commit, "True")

    def wait_failed(self, commit):
        return self.wait_result(commit, "False")["message"]

    def sync(self):
        """Reconciles the current commit again, as Flux does at every interval. Returns the Ready condition."""
        token = request_reconcile("kustomization", "kafka")
        wait_until(lambda: kafka_status().get("lastHandledReconcileAt") == token, SECONDS, kafka_status)
        def finished():
            ready = condition(flux_object("kustomization", "kafka"), "Ready")
            return ready.get("status") in ("True", "False") and ready
        return wait_until(finished, SECONDS, kafka_status)

    def assert_ready(self):
        """This does not wait, because Flux must not report Ready before the operator does."""
        for resource in (CLUSTER, TOPIC):
            self.assertEqual(condition(self.get(*resource), "Ready").get("status"), "True", self.get(*resource))

    def spec_owners(self, resource):
        metadata = json.loads(self.kubectl("get", *resource, "-o", "json", "--show-managed-fields").stdout)["metadata"]
        return {entry["manager"] for entry in metadata["managedFields"] if "f:spec" in entry["fieldsV1"]}

    def test_commits_are_applied_and_bad_commits_can_be_reverted(self):
        self.check_operator_chart_is_packaged()
        self.change_cluster_and_topic()
        self.revert_rejected_commits()
        self.revert_missing_image()
        self.assertEqual(self.consume(30, "orders"), records(30))

    def check_operator_chart_is_packaged(self):
        """helm-controller would create this HelmChart from the HelmRelease."""
        chart = yaml.safe_load((EXAMPLES / "flux/operator/release.yaml").read_text())["spec"]["chart"]["spec"]
        self.assertEqual(chart["sourceRef"].pop("namespace"), FLUX)
        create_flux_object("source", "HelmChart", "operator", {"interval": "10m", **chart})
        kubectl("-n", FLUX, "wait", "--for=condition=Ready", "helmchart/operator", "--timeout=60s")

    def change_cluster_and_topic(self):
        before = self.uids()
        with self.edit() as resources:
            resources["demo"]["spec"]["config"] = {"log.retention.hours": 48}
            resources["orders"]["spec"] |= {"partitions": 16, "config": {"retention.ms": 86400000}}
        self.wait_applied(self.repository.commit("Change a static broker config and the topic"))
        after = self.uids()
        self.assert_ready()
        self.assertEqual({name: after[name] != uid for name, uid in before.items()}, {f"demo-{node}": True for node in range(3)})
        self.assertRegex(self.describe("orders"), r"PartitionCount: 16\b.*retention\.ms=86400000")

    def revert_rejected_commits(self):
        pods = self.uids()
        for name, change, message in (
                ("orders", {"partitions": 0}, "dry-run failed"),
                ("orders", {"config": {"retention.ms": "soon"}}, "KafkaTopic/kafka/orders status: 'Failed'"),
                ("demo", {"config": {"node.id": 7}}, "KafkaCluster/kafka/demo status: 'Failed'")):
            with self.edit() as resources:
                resources[name]["spec"] |= change
            self.assertIn(message, self.wait_failed(self.repository.commit(f"Set {change}")))
            self.wait_applied(self.repository.revert())
            self.assert_ready()
        self.assertEqual(self.uids(), pods)

    def revert_missing_image(self):
        """The cluster is never Stalled here, so Flux is still in its health check when the revert arrives.

        The revert is applied before the Kustomization's timeout only with the feature gate CancelHealthCheckOnNewRevision.
        """
        with self.edit() as resources:
            resources["demo"]["spec"] |= {"image": "localhost/penstock:missing",
                                          "podTemplate": {"spec": {"containers": [{"name": "broker", "imagePullPolicy": "Never"}]}}}
        self.repository.commit("Use an image that does not exist")
        request_reconcile("gitrepository", FLUX)
        wait_until(lambda: "ErrImageNeverPull" in json.dumps(self.get(*CLUSTER)["status"]), SECONDS, lambda: self.get(*CLUSTER))
        self.assertEqual(condition(flux_object("kustomization", "kafka"), "Ready")["status"], "Unknown")
        self.wait_applied(self.repository.revert())
        self.assert_ready()

    def test_flux_and_the_operator_own_different_fields(self):
        def state():
            return [self.get(*resource)["metadata"]["generation"] for resource in (CLUSTER, TOPIC)], self.uids()
        subprocess.run([BIN / "penstock", "restart", "demo", "-n", self.namespace], check=True, capture_output=True, timeout=SECONDS)
        before = state()
        for _ in range(3):
            self.assertEqual(self.sync()["status"], "True")
        self.assertEqual(state(), before)
        for resource in (CLUSTER, TOPIC):
            self.assertEqual(self.spec_owners(resource), {"kustomize-controller"})
        events = json.loads(kubectl("-n", FLUX, "get", "events", "-o", "json").stdout)["items"]
        changes = [line for event in events for line in event["message"].splitlines() if line.startswith(("KafkaCluster/", "KafkaTopic/"))]
        self.assertCountEqual(changes, ["KafkaCluster/kafka/demo created", "KafkaTopic/kafka/orders created"])
        self.check_manual_changes()

    def check_manual_changes(self):
        """Checks what docs/operations/gitops.md says about kubectl."""
        retention = {"config": {"retention.ms": 1209600000}}
        self.patch(*TOPIC, retention)
        self.sync()
        self.assertNotIn("config", self.get(*TOPIC)["spec"])

        self.kubectl("annotate", *TOPIC, "kustomize.toolkit.fluxcd.io/reconcile=disabled")
        self.patch(*TOPIC, retention)
        self.sync()
        self.assertEqual(self.get(*TOPIC)["spec"].get("config"), retention["config"])
        self.kubectl("annotate", *TOPIC, "kustomize.toolkit.fluxcd.io/reconcile-")

        self.kubectl("scale", *CLUSTER, "--replicas=4")
        self.assertEqual(self.sync()["status"], "True")
        self.assertEqual(self.get(*CLUSTER)["spec"]["replicas"], 4)

        self.patch(*TOPIC, {"partitions": 13})
        self.wait_ready(*TOPIC)
        with self.edit() as resources:
            resources["demo"]["metadata"]["labels"] = {"team": "data"}
        self.assertIn("KafkaTopic/kafka/orders status: 'Failed'", self.wait_failed(self.repository.commit("Label the cluster")))
        self.assertIn("team", self.get(*CLUSTER)["metadata"]["labels"])
        with self.edit() as resources:
            resources["orders"]["spec"]["partitions"] = 13
        self.wait_applied(self.repository.commit("Record the partition count"))

    def test_pruning_loses_no_record(self):
        cluster = self.get(*CLUSTER)
        self.prune_topic()
        with self.edit() as resources:
            resources.clear()
        self.wait_applied(self.repository.commit("Remove everything"))
        self.wait_gone(*TOPIC)
        self.assertEqual(self.get(*CLUSTER)["metadata"]["uid"], cluster["metadata"]["uid"])
        self.wait_applied(self.repository.revert())

        # Without the annotation, deletionProtection still keeps the cluster.
        with self.edit() as resources:
            del resources["demo"]["metadata"]["annotations"][PRUNE]
        self.wait_applied(self.repository.commit("Allow pruning"))
        with self.edit() as resources:
            del resources["demo"]
        self.assertIn("protected from deletion", self.wait_failed(self.repository.commit("Remove the protected cluster")))
        self.wait_applied(self.repository.revert())
        self.assertEqual(self.get(*CLUSTER)["metadata"]["uid"], cluster["metadata"]["uid"])

        # Without either protection, the PVCs remain and the restored resource adopts them.
        with self.edit() as resources:
            resources["demo"]["spec"]["deletionProtection"] = False
        self.wait_applied(self.repository.commit("Allow deletion"))
        with self.edit() as resources:
            resources.clear()
        self.wait_applied(self.repository.commit("Remove everything"))
        for resource in (CLUSTER, TOPIC):
            self.wait_gone(*resource)
        wait_until(lambda: not self.uids(), SECONDS, "the brokers are deleted")
        self.wait_applied(self.repository.revert())
        self.assertEqual(self.get(*CLUSTER)["status"]["clusterId"], cluster["status"]["clusterId"])
        self.assertEqual(self.consume(30, "orders"), records(30))

    def prune_topic(self):
        with self.edit() as resources:
            del resources["orders"]
        self.wait_applied(self.repository.commit("Remove the topic"))
        self.wait_gone(*TOPIC)
        self.assertEqual(self.consume(30, "orders"), records(30))
        self.wait_applied(self.repository.revert())
        self.assert_ready()


if __name__ == "__main__":
    unittest.main(verbosity=2)
