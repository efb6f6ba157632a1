#!/usr/bin/env python3
"""Installs manifests/examples/production with kubectl and with Helm, and uses it with nothing but a kubeconfig."""
import json
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import READY_SECONDS, condition, kubectl, records, wait_until
from production import ZONE, ProductionTest, diagnostics, install_with_helm, labeled, wait_for

AS_TEAM = ("--kafka-user", "shop/shop.api")


class InstallationChecks:
    """These checks run for both installation methods. The fixture has already waited for Ready."""

    def test_every_broker_has_its_zone_as_its_rack(self):
        wait_until(lambda: [one.get("rack") for one in self.get("kafkacluster", "demo")["status"]["brokers"]] == [ZONE] * 3,
                   READY_SECONDS, diagnostics)

    def test_deletion_is_refused(self):
        for target in ("kafkacluster/demo", "pvc/data-demo-0", "namespace/kafka"):
            done = self.kubectl("delete", "--dry-run=server", "--wait=false", target, check=False)
            self.assertIn("is protected from deletion", done.stderr, target)
        wait_for("kafka", "kafkacluster/demo", condition="DeletionProtected")

    def test_a_backup_completes(self):
        wait_for("kafka", "kafkacluster/demo", condition="ObjectStorageReady")
        self.apply(labeled("penstock.dev/v1alpha1", "KafkaBackup", "first", spec={"clusterRef": {"name": "demo"}}))
        wait_for("kafka", "kafkabackup/first")
        self.assertIn("first", self.plugin("backup", "list").stdout)
        self.assertRegex(self.get("kafkacluster", "demo")["status"]["backups"]["nextScheduleTime"], "T02:00:00Z$")

    def test_the_team_produces_and_consumes(self):
        self.plugin("produce", "shop.orders", "-K", ":", *AS_TEAM, stdin="".join(f"{one}:{one}\n" for one in records(30)))
        done = self.plugin("consume", "shop.orders", "--group", "shop.check", "--from-beginning", "--max-messages", 30, *AS_TEAM)
        self.assertCountEqual(done.stdout.split(), records(30))


class HelmTest(InstallationChecks, ProductionTest):
    install = staticmethod(install_with_helm)


class KubectlTest(InstallationChecks, ProductionTest):
    def test_the_doctor_reaches_the_brokers_and_finds_no_problem(self):
        report = json.loads(self.plugin("doctor", "-o", "json").stdout)
        self.assertEqual(report["verdict"], "healthy", report)

    def test_the_checklist_lacks_only_what_the_test_machine_lacks(self):
        wait_until(lambda: all(one.get("rack") for one in self.get("kafkacluster", "demo")["status"]["brokers"]),
                   READY_SECONDS, diagnostics)
        self.apply(labeled("penstock.dev/v1alpha1", "KafkaBackup", "checklist", spec={"clusterRef": {"name": "demo"}}))
        wait_for("kafka", "kafkabackup/checklist")
        wait_for("kafka", "kafkacluster/demo", condition="BackupsHealthy")
        expected = {"separate-nodes": "missing", "zones": "missing", "network-policy": "missing", "alerts": "unknown"}
        storage_class = self.get("pvc", "data-demo-0")["spec"]["storageClassName"]
        if not self.get("storageclass", storage_class).get("allowVolumeExpansion"):
            expected["volume-expansion"] = "missing"
        items = json.loads(self.plugin("doctor", "--production", "-o", "json", status=3).stdout)["checklist"]
        self.assertEqual({one["item"]: one["state"] for one in items if one["state"] != "met"}, expected, items)

    def test_the_audit_log_names_the_user(self):
        def audited():
            log = self.kubectl("logs", "-l", "penstock.dev/cluster=demo", "--tail=-1").stdout
            return [line for line in log.splitlines() if "action=CreateTopics result=OK" in line and 'topic="audited"' in line]

        self.plugin("topics", "create", "audited")
        for line in wait_until(audited, 20, diagnostics):
            self.assertIn('principal="User:admin"', line)

    def test_the_team_is_denied_another_topic(self):
        self.plugin("topics", "create", "billing.invoices", "--partitions", 1)
        consume = ("consume", "billing.invoices", "--partition", 0, "--offset", "earliest", "--max-messages", 1)
        self.assertRegex(self.plugin("produce", "billing.invoices", *AS_TEAM, stdin="team\n", status=1).stderr, "(?i)authoriz")
        self.plugin("produce", "billing.invoices", stdin="admin\n")
        self.assertRegex(self.plugin(*consume, *AS_TEAM, status=1).stderr, "(?i)authoriz")
        self.assertEqual(self.plugin(*consume).stdout, "admin\n")

    def test_a_password_is_read_only_from_a_secret_that_is_meant_for_it(self):
        self.apply(labeled("v1", "Secret", "database", stringData={"password": "a-password-of-another-system"}))
        source = {"type": "ScramSha512", "passwordSecretRef": {"name": "database", "key": "password"}}
        spec = {"clusterRef": {"name": "demo"}, "authentication": source, "secret": {"labels": {"team": "platform"}}}
        self.apply(labeled("penstock.dev/v1alpha1", "KafkaUser", "reader", spec=spec))
        wait_until(lambda: condition(self.get("kafkauser", "reader"), "Ready").get("reason") == "NoPassword", READY_SECONDS, diagnostics)
        self.assertNotEqual(self.kubectl("get", "secret", "reader", check=False).returncode, 0)
        self.kubectl("label", "secret", "database", "penstock.dev/password-source=true")
        wait_for("kafka", "kafkauser/reader")

    def test_other_users_cannot_read_the_data_files(self):
        volume = self.get("pv", self.get("pvc", "data-demo-0")["spec"]["volumeName"])["spec"]
        data = pathlib.Path((volume.get("hostPath") or volume["local"])["path"]) / "data"
        files = [data / "meta.properties", *data.glob("__cluster_metadata-0/*.log")]
        self.assertEqual([path for path in files if path.stat().st_mode & 0o007], [])

    def test_a_pod_label_opens_the_metrics_only_in_the_own_namespace(self):
        rules = self.get("networkpolicy", "demo")["spec"]["ingress"]
        peers = [peer for rule in rules if rule["ports"][0]["port"] == 9404 for peer in rule["from"]]
        selectors = [peer["namespaceSelector"] for peer in peers if "namespaceSelector" in peer]
        self.assertCountEqual([key for selector in selectors for key in selector["matchLabels"]],
                              ["penstock.dev/collects-metrics", "kubernetes.io/metadata.name"])

    def grant(self, role, *rule):
        self.kubectl("create", "role", role, *rule)
        self.kubectl("create", "rolebinding", role, f"--role={role}", "--serviceaccount=kafka:caller")

    def wait_until_caller_can(self, *action):
        wait_until(lambda: self.kubectl("auth", "can-i", *action, "--as=system:serviceaccount:kafka:caller", check=False).returncode == 0,
                   20, f"the caller can {action}")

    def test_a_missing_permission_for_the_secret_is_named(self):
        self.apply(labeled("v1", "ServiceAccount", "caller"))
        self.grant("forward", "--verb=get,create", "--resource=pods/portforward")
        self.grant("read", "--verb=get,list", "--resource=pods,kafkaclusters.penstock.dev,kafkausers.penstock.dev")
        self.wait_until_caller_can("list", "pods")
        config = json.loads(kubectl("config", "view", "--minify", "--flatten", "-o", "json").stdout)
        config["users"][0]["user"] = {"token": self.kubectl("create", "token", "caller").stdout.strip()}
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "kubeconfig"
        path.write_text(json.dumps(config))

        refusal = self.plugin("topics", status=1, KUBECONFIG=str(path)).stderr
        for word in ("get", "secrets?", "admin", "kafka"):
            self.assertRegex(refusal, rf"(?i)\b{word}\b")
        self.grant("secret", "--verb=get", "--resource=secrets", "--resource-name=admin")
        self.wait_until_caller_can("get", "secrets/admin")
        self.assertIn("shop.orders", self.plugin("topics", KUBECONFIG=str(path)).stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
