#!/usr/bin/env python3
"""Every way to install the operator: the chart for all namespaces and for some, and the manifest for its own. And every way
to uninstall it, which leaves the clusters running.

The installation that was there is taken away first and is back afterwards.
"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import ONE_BROKER, OPERATOR_NAMESPACE, ROOT, NamespaceTest, kubectl, records, wait_until  # noqa: E402

CHART = ROOT / "charts/penstock-operator"
BASE = ROOT / "manifests/base.yaml"
INSTALL = ROOT / "manifests/install.yaml"
POLICY = ROOT / "manifests/operator/deletion_protection.yaml"
USER_CLUSTER = ONE_BROKER + """\
  listeners:
  - {name: plain, port: 9092}
  - {name: tls, port: 9094, tls: {}, authentication: [{type: ScramSha512}]}
"""
USER = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaUser
metadata: {name: api}
spec: {clusterRef: {name: demo}}
"""
HOME = pathlib.Path(os.environ.get("PENSTOCK_NODE_HOME", "/var/lib/penstock-node"))
OPERATOR = "penstock-operator"
KINDS = ("kafkaclusters.penstock.dev", "kafkatopics.penstock.dev", "kafkausers.penstock.dev", "kafkabackups.penstock.dev",
         "kafkarestores.penstock.dev", "kafkamirrors.penstock.dev", "kafkaconnects.penstock.dev", "kafkaconnectors.penstock.dev")


def helm(*arguments, check=True):
    done = subprocess.run(["helm", *map(str, arguments)], capture_output=True, text=True, timeout=240)
    if check and done.returncode != 0:
        raise AssertionError(f"helm {' '.join(map(str, arguments))}: exit {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def remove_kinds():
    """Without an operator nobody else lets topics go."""
    for line in kubectl("get", "kafkatopics", "-A", "--no-headers", check=False).stdout.splitlines():
        namespace, name, *_ = line.split()
        kubectl("-n", namespace, "patch", "kafkatopic", name, "--type=merge", "-p", '{"metadata": {"finalizers": null}}')
    kubectl("label", "crd", *KINDS, "penstock.dev/deletion-protection-", check=False)
    kubectl("delete", "crd", *KINDS, "--ignore-not-found", "--timeout=60s")


def remove_policies():
    kubectl("delete", "validatingadmissionpolicybindings,validatingadmissionpolicies", "-l", f"app.kubernetes.io/name={OPERATOR}")


class InstallTest(NamespaceTest):
    """Begins without an operator and without the kinds; `self.system` is a restricted namespace for an operator."""

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(cls.reinstall)
        kubectl("delete", "deployment", OPERATOR, "-n", OPERATOR_NAMESPACE, "--ignore-not-found", "--timeout=60s")

    @staticmethod
    def reinstall():
        kubectl("apply", "-f", BASE, "-f", INSTALL)
        kubectl("-n", OPERATOR_NAMESPACE, "rollout", "status", f"deployment/{OPERATOR}", "--timeout=120s", timeout=130)

    def setUp(self):
        super().setUp()
        self.system = f"{self.namespace}-system"
        self.create_namespace(self.system)
        remove_kinds()
        # Before the namespaces are deleted.
        self.addCleanup(remove_kinds)
        self.addCleanup(remove_policies)

    def is_protected(self):
        done = self.kubectl("delete", "kafkacluster/demo", "--dry-run=server", "--wait=false", check=False)
        return "is protected from deletion by spec.deletionProtection" in done.stderr

    def protect(self):
        self.patch("kafkacluster", "demo", {"deletionProtection": True})
        wait_until(self.is_protected, 30, "the policy has effect")
        self.kubectl("wait", "--for=condition=DeletionProtected", "kafkacluster/demo", "--timeout=90s")

    def unprotect(self):
        self.patch("kafkacluster", "demo", {"deletionProtection": False})
        self.wait_ready("kafkacluster", "demo")

    def kinds(self):
        return kubectl("get", "crd", *KINDS, "-o", "name", check=False).stdout.split()

    def can(self, verb, resource, namespace):
        """Whether the operator's service account may."""
        done = kubectl("-n", namespace, "auth", "can-i", verb, resource,
                       f"--as=system:serviceaccount:{self.system}:{OPERATOR}", check=False)
        return done.stdout.strip() == "yes"

    def wait_for_operator(self):
        kubectl("-n", self.system, "rollout", "status", f"deployment/{OPERATOR}", "--timeout=60s")

    def check_that_topics_can_be_selected_by_cluster(self):
        def selected(cluster):
            return self.kubectl("get", "kafkatopics", "-o", "name", f"--field-selector=spec.clusterRef.name={cluster}", check=False)
        wait_until(lambda: selected("demo").stdout.split() == ["kafkatopic.penstock.dev/test"], 30, "the field is selectable")
        other = selected("other")
        self.assertEqual((other.returncode, other.stdout), (0, ""))

    def check_that_it_leaves_other_namespaces_alone(self):
        self.assertTrue(self.can("create", "statefulsets.apps", self.namespace))
        self.assertFalse(self.can("delete", "persistentvolumeclaims", self.namespace))
        # Each by its name; it cannot look for others.
        self.assertFalse(self.can("list", "secrets", self.namespace))
        self.assertFalse(self.can("delete", "secrets", self.namespace))
        other = f"{self.namespace}-other"
        self.create_namespace(other)
        self.addCleanup(remove_kinds)
        self.assertFalse(self.can("list", "pods", other))
        self.assertFalse(self.can("get", "secrets", other))
        kubectl("-n", other, "apply", "-f", "-", stdin=ONE_BROKER)
        self.start_cluster()
        # Younger than this one, and still nobody has looked at it.
        ready = json.loads(kubectl("-n", other, "get", "kcl", "demo", "-o", "json").stdout)["status"]["conditions"][0]
        self.assertEqual((ready["type"], ready["status"], ready["reason"]), ("Ready", "Unknown", "Pending"))


@unittest.skipUnless(shutil.which("helm"), "there is no helm")
class ChartTest(InstallTest):
    def install(self, *arguments):
        helm("upgrade", "--install", OPERATOR, CHART, "-n", self.system, "--wait", "--timeout=120s", *arguments)
        self.addCleanup(helm, "uninstall", OPERATOR, "-n", self.system, "--ignore-not-found", "--wait")

    def test_installed_upgraded_and_uninstalled(self):
        self.install()
        kubectl("create", "clusterrolebinding", "e2e-editors", "--clusterrole=edit", "--group=editors")
        self.addCleanup(kubectl, "delete", "clusterrolebinding", "e2e-editors")
        self.assertIn("kubectl -n default port-forward", helm("get", "notes", OPERATOR, "-n", self.system).stdout)
        self.assertIn("Succeeded", helm("test", OPERATOR, "-n", self.system, "--timeout=200s").stdout)
        self.assertIn("yes", kubectl("auth", "can-i", "create", "kafkatopics", "--as=ann", "--as-group=editors").stdout)
        self.start_cluster()
        self.produce(10)
        self.check_that_topics_can_be_selected_by_cluster()
        self.install("--set", "replicaCount=2", "--set", "podDisruptionBudget.create=true")
        deployment = json.loads(kubectl("-n", self.system, "get", "deployment", OPERATOR, "-o", "json").stdout)
        self.assertEqual(deployment["status"]["readyReplicas"], 2)
        self.patch("kafkatopic", "test", {"partitions": 6})
        self.wait_ready("kafkatopic", "test")
        self.protect()
        helm("uninstall", OPERATOR, "-n", self.system, "--wait")
        self.assertEqual(len(kubectl("get", "validatingadmissionpolicies,validatingadmissionpolicybindings", "-o", "name").stdout.split()), 2)
        self.assertTrue(self.is_protected())
        # The resources and what they run stay, and the next release takes them up.
        self.assertEqual(len(self.kinds()), len(KINDS))
        self.assertEqual(self.consume(10), records(10))
        self.install()
        self.patch("kafkatopic", "test", {"config": {"retention.ms": 3600000}})
        self.wait_ready("kafkatopic", "test")
        self.assertIn("retention.ms=3600000", self.describe("test"))
        self.unprotect()
        self.kubectl("delete", "kafkatopic/test", "kafkacluster/demo", "--timeout=60s")

    def test_moving_from_kubectl_to_helm_restarts_no_broker(self):
        self.system = OPERATOR_NAMESPACE
        kubectl("apply", "-f", BASE, "-f", INSTALL, "-f", POLICY)
        self.start_cluster()
        self.produce(10)
        self.protect()
        pods = self.uids()
        kubectl("delete", "-f", INSTALL, "--timeout=60s")
        self.assertEqual(len(self.kinds()), len(KINDS))
        self.assertFalse(kubectl("get", "namespace", self.system, "-o", "jsonpath={.metadata.deletionTimestamp}").stdout)
        self.assertTrue(self.is_protected())
        self.assertEqual(self.consume(10), records(10))
        self.install("--take-ownership")
        kubectl("delete", "-f", POLICY, "--timeout=60s")
        wait_until(self.is_protected, 30, "the chart's policy has effect")
        self.unprotect()
        self.patch("kafkatopic", "test", {"partitions": 6})
        self.wait_ready("kafkatopic", "test")
        self.assertEqual(self.uids(), pods)
        self.assertIn("kind: CustomResourceDefinition", helm("get", "manifest", OPERATOR, "-n", self.system).stdout)

    def test_for_some_namespaces(self):
        kubectl("apply", "-f", ROOT / "crds")
        self.install("--set", "crds.create=false", "--set", f"watchNamespaces={{{self.namespace},{self.system}}}")
        self.check_that_it_leaves_other_namespaces_alone()


class RemovalTest(InstallTest):
    def test_the_crds_can_be_deleted_only_after_the_deletion_protection(self):
        def are_crds_protected():
            return "is protected from deletion" in kubectl("delete", "-f", BASE, "--dry-run=server", "--wait=false", check=False).stderr
        kubectl("apply", "-f", BASE, "-f", INSTALL, "-f", POLICY)
        kubectl("delete", "-f", INSTALL, "--timeout=60s")
        wait_until(are_crds_protected, 30, "the policy has effect")
        remove_policies()
        wait_until(lambda: not are_crds_protected(), 30, "the policy is gone")
        kubectl("delete", "-f", BASE, "--timeout=110s")
        self.assertEqual(self.kinds(), [])


class NamespacedTest(InstallTest):
    def install(self):
        kubectl("apply", "-f", ROOT / "crds")
        self.system = self.namespace
        manifest = (ROOT / "manifests/install-namespaced.yaml").read_text().replace("penstock-system", self.namespace)
        self.assertNotIn("kind: ClusterRole", manifest)
        kubectl("apply", "-f", "-", stdin=manifest)
        self.wait_for_operator()

    def test_the_manifest_for_its_own_namespace(self):
        self.install()
        self.check_that_it_leaves_other_namespaces_alone()
        crds = [f"kafka{kind}.penstock.dev" for kind in ("topics", "users", "backups", "restores", "mirrors", "connects")]
        kubectl("patch", "crd", *crds, "--type=json", "-p",
                '[{"op": "add", "path": "/spec/versions/0/selectableFields", "value": [{"jsonPath": ".spec.clusterRef.name"}]}]')
        self.check_that_topics_can_be_selected_by_cluster()

    def test_a_namespace_with_its_own_operator_and_a_user_can_be_deleted(self):
        def has_password():
            return "SCRAM-SHA-512" in self.in_pod("/opt/kafka/bin/kafka-configs.sh --describe --entity-type users").stdout
        self.install()
        self.start_cluster(manifest=USER_CLUSTER)
        self.apply(USER)
        self.wait_ready("kafkauser", "api")
        self.assertTrue(has_password())
        self.kubectl("delete", "kafkauser/api", "--timeout=60s")
        wait_until(lambda: not has_password(), 30, "the deleted user's password is revoked")
        self.apply(USER)
        self.wait_ready("kafkauser", "api")
        # Kubernetes deletes a namespace's objects in any order. This is the worst one.
        self.kubectl("delete", "deployment", OPERATOR, "--cascade=foreground", "--timeout=60s")
        kubectl("delete", "namespace", self.namespace, "--timeout=110s")


@unittest.skipUnless((HOME / "run/logs/audit.log").exists(), "not a cluster of tests/e2e/cluster")
class RightsTest(NamespaceTest):
    def requests(self, decision):
        """Returns the user, verb and resource of each request of an operator with this authorization decision."""
        events = map(json.loads, (HOME / "run/logs/audit.log").read_text().splitlines())
        return [(event["user"]["username"], event["verb"], *map(event.get("objectRef", {}).get, ("resource", "subresource")))
                for event in events if event.get("annotations", {}).get("authorization.k8s.io/decision") == decision]

    def test_no_right_is_missing(self):
        earlier = self.requests("forbid")
        # Uninstalling removes the operator's roles while it still runs, so a request that was once allowed does not count.
        self.assertEqual(set(earlier) - set(self.requests("allow")), set())
        self.start_cluster()
        self.patch("kafkacluster", "demo", {"config": {"log.retention.hours": 24}})
        self.wait_ready("kafkacluster", "demo")
        self.patch("kafkatopic", "test", {"partitions": 6})
        self.wait_ready("kafkatopic", "test")
        self.kubectl("delete", "kafkatopic/test", "kafkacluster/demo", "--timeout=60s")
        wait_until(lambda: not self.items("statefulset"), 60, "the cluster is gone")
        self.assertEqual(self.requests("forbid"), earlier)


if __name__ == "__main__":
    unittest.main(verbosity=2)
