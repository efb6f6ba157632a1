#!/usr/bin/env python3
"""What the chart makes of its values, by helm alone: no Kubernetes is needed. tests/e2e/install_test.py installs it."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import yaml

CHART = pathlib.Path(__file__).resolve().parents[3] / "charts/penstock-operator"
HOME = os.environ.get("PENSTOCK_NODE_HOME", "/var/lib/penstock-node")
HELM = shutil.which("helm") or shutil.which("helm", path=f"{HOME}/bin")
EVERY = {
    "replicaCount": 2, "image": {"digest": "sha256:" + "0" * 64}, "watchNamespaces": ["a", "b"],
    "podDisruptionBudget": {"create": True}, "imagePullSecrets": [{"name": "registry"}],
    "nodeSelector": {"a": "b"}, "tolerations": [{"operator": "Exists"}], "priorityClassName": "high",
    "affinity": {"nodeAffinity": {}}, "topologySpreadConstraints": [{"maxSkew": 1}],
    "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}, "extraEnv": [{"name": "A", "value": "b"}],
    "serviceAccount": {"annotations": {"a": "b"}}, "fullnameOverride": "other", "logLevel": "debug", "logFormat": "json",
    "commonLabels": {"team": "data", "app.kubernetes.io/name": "not-this"}, "extraArgs": ["--lease-namespace=x"],
    "monitoring": {
        "podMonitor": {"create": True, "interval": "10s", "strimziLabels": False, "labels": {"release": "stack"},
                       "scheme": "https", "tlsConfig": {"serverName": "mesh"}},
        "rules": {"create": True, "without": ["PenstockDiskSlow"], "alertLabels": {"pager": "kafka"}, "labels": {"release": "stack"},
                  "docsUrl": "https://docs.example.com/", "strimziPanels": True},
        "dashboards": {"create": True, "namespace": "grafana", "annotations": {"folder": "Kafka"}}},
    "global": {"imageRegistry": "r.example.com:5000", "imagePullSecrets": ["other", {"name": "registry"}], "theirs": 1}}


def helm(command, values, *arguments, check=True):
    if not HELM:
        raise unittest.SkipTest("helm is not installed")
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(values, file)
        file.flush()
        done = subprocess.run([HELM, *command, CHART, "-f", file.name, *arguments], capture_output=True, text=True, timeout=60)
    if check and done.returncode != 0:
        raise AssertionError(done.stdout + done.stderr)
    return done


def render(values, version="1.34.0"):
    """The text of each object, by kind and name."""
    text = helm(["template", "x"], values, "-n", "system", f"--kube-version={version}").stdout
    objects = {}
    for part in re.split(r"^---$", text, flags=re.M):
        kind = re.search(r"^kind: (\w+)$", part, re.M)
        if kind:
            name = re.search(r"^metadata:\n(?:  .*\n)*?  name: (\S+)$", part, re.M)
            objects[f"{kind[1]}/{name[1]}"] = part
    return objects


class ChartTest(unittest.TestCase):
    def test_lint(self):
        for values in ({}, EVERY, {"crds": {"create": False}, "rbac": {"create": False}, "serviceAccount": {"create": False}}):
            helm(["lint", "--strict"], values)

    def test_every_object_has_the_common_labels_and_annotations(self):
        common = {"owner": "platform", "helm.sh/resource-policy": "other"}
        objects = render({**EVERY, "watchNamespaces": [], "commonAnnotations": common})
        for name, text in objects.items():
            metadata = re.search(r"^metadata:\n(?:  .*\n)+", text, re.M)[0]
            self.assertRegex(metadata, r"  labels:\n(    .*\n)*    team: data\n", name)
            self.assertRegex(metadata, r"  annotations:\n(    .*\n)*    owner: platform\n", name)
            self.assertNotIn("not-this", metadata, name)
        self.assertIn("        owner: platform\n", objects["Deployment/other"])
        self.assertIn("resource-policy: keep\n", objects["CustomResourceDefinition/kafkaclusters.penstock.dev"])

    def test_defaults(self):
        objects = render({})
        deployment = objects["Deployment/x-penstock-operator"]
        self.assertIn("image: localhost/penstock:dev\n", deployment)
        self.assertNotIn("image-pull-secrets", deployment)
        self.assertIn("ClusterRole/system-x-penstock-operator", objects)
        self.assertIn('aggregate-to-view: "true"', objects["ClusterRole/system-x-penstock-operator-view"])
        self.assertNotIn("aggregate-to-view", objects["ClusterRole/system-x-penstock-operator-edit"])
        self.assertIn("ValidatingAdmissionPolicy/system-x-penstock-operator-deletion-protection", objects)
        self.assertEqual([name for name in render({}, "1.29.0") if "Validating" in name], [])
        self.assertIn("  namespace: system\n", objects["KafkaCluster/penstock-test"])

    def test_the_cluster_name_is_selectable_from_kubernetes_1_31(self):
        def crds_with(text, version):
            return [name for name, crd in render({}, version).items() if name.startswith("CustomResourceDefinition/") and text in crd]
        selectable = crds_with("selectableFields:\n    - jsonPath: .spec.clusterRef.name\n", "1.31.0-eks-1")
        self.assertIn("CustomResourceDefinition/kafkatopics.penstock.dev", selectable)
        self.assertEqual(selectable, crds_with(" clusterRef:\n", "1.31.0"))
        for version in ("1.29.0", "1.30.9"):
            self.assertEqual(crds_with("selectableFields", version), [])

    def test_the_operator_reads_its_image_from_its_pod_if_the_chart_manages_rbac(self):
        objects = render({"watchNamespaces": ["a"]})
        self.assertEqual(objects["Deployment/x-penstock-operator"].count("localhost/penstock"), 1)
        self.assertIn("  resources: [pods]\n  verbs: [get]\n", objects["Role/x-penstock-operator-leader"])
        deployment = render({"rbac": {"create": False}, "image": {"repository": "r/p", "tag": "1"}})["Deployment/x-penstock-operator"]
        self.assertIn("        - name: PENSTOCK_IMAGE\n          value: r/p:1\n", deployment)

    def test_uninstalling_keeps_the_crds_and_the_deletion_protection(self):
        kept = [name.partition("/")[0] for name, text in render({}).items() if "helm.sh/resource-policy: keep" in text]
        self.assertEqual(sorted(kept), ["CustomResourceDefinition"] * 8 + ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"])

    def test_every_value(self):
        objects = render(EVERY)
        deployment = objects["Deployment/other"]
        image = "r.example.com:5000/penstock@sha256:" + "0" * 64
        self.assertEqual(deployment.count(image), 1)
        self.assertIn("- --log-format=json\n", deployment)
        for part in ("- --namespace=a,b\n", "- --image-pull-secrets=registry,other\n", "- --lease-namespace=x\n",
                     "      - name: registry\n      - name: other\n".replace("      -", "        -"),
                     "replicas: 2\n", "priorityClassName: high\n"):
            self.assertIn(part, deployment)
        # Nothing that takes rights in the whole Kubernetes cluster.
        self.assertEqual([name for name in objects if name.startswith(("ClusterRole", "Validating"))], [])
        self.assertIn("Role/system-other", objects)
        for name, text in objects.items():
            if name != "Pod/penstock-test-client":
                self.assertIn("    team: data\n", text, name)
                self.assertNotIn("not-this", text, name)
        self.assertIn("  namespace: a\n", objects["KafkaCluster/penstock-test"])
        self.assertIn("  networkPolicy: None", objects["KafkaCluster/penstock-test"])
        self.assertIn("value: penstock-test-bootstrap.a.svc:9092\n", objects["Pod/penstock-test-client"])

    def test_monitors_alerts_and_dashboards_are_made_when_asked_for(self):
        self.assertEqual([name for name in render({}) if re.search("Monitor|Prometheus|dashboards", name)], [])
        objects = render(EVERY)
        for name, there, not_there in (
                ("PodMonitor/other-brokers", ['matchNames: ["a","b"]', "interval: 10s", "release: stack", "port: monitor"], "strimzi"),
                ("PodMonitor/other-brokers", ["scheme: https", 'tlsConfig: {"serverName":"mesh"}'], "scheme: http\n"),
                ("PodMonitor/other", ["port: health", "release: stack", "scheme: https", "tlsConfig:"], "namespaceSelector"),
                ("PrometheusRule/other", ["runbook_url: https://docs.example.com/runbooks/disk-full.html", "pager: kafka",
                                          "release: stack", "{{ $labels.pod }}", "record: container_memory_usage_bytes"], "PenstockDiskSlow"),
                ("ConfigMap/other-dashboards", ["namespace: grafana", 'grafana_dashboard: "1"', "folder: Kafka",
                                                "penstock-cluster.json: |"], "namespace: system")):
            for part in there:
                self.assertIn(part, objects[name])
            self.assertNotIn(not_there, objects[name])
        mistyped = {"monitoring": {"rules": {"create": True, "without": ["PenstockDiskSlo"]}}}
        self.assertIn("unknown alert PenstockDiskSlo", helm(["template", "x"], mistyped, "--kube-version=1.34.0", check=False).stderr)

    def test_the_operator_has_the_network_policy_of_the_manifests(self):
        manifest = yaml.safe_load_all((CHART.parents[1] / "manifests/install.yaml").read_text())
        wanted = next(one["spec"] for one in manifest if one["kind"] == "NetworkPolicy")
        for values in ({}, {"networkPolicy": None}):
            objects = render(values)
            policy, deployment = (yaml.safe_load(objects[f"{kind}/x-penstock-operator"])["spec"] for kind in ("NetworkPolicy", "Deployment"))
            self.assertEqual(policy, {**wanted, "podSelector": deployment["selector"]})
        self.assertNotIn("NetworkPolicy/x-penstock-operator", render({"networkPolicy": {"create": False}}))

    def test_the_registry_is_replaced_and_the_path_stays(self):
        for repository, wanted in (("localhost/penstock", "r/penstock"), ("penstock", "r/penstock"),
                                   ("ghcr.io/a/penstock", "r/a/penstock"), ("a/penstock", "r/a/penstock"),
                                   ("old:5000/penstock", "r/penstock")):
            values = {"image": {"repository": repository}, "global": {"imageRegistry": "r/"}}
            self.assertIn(f"image: {wanted}:dev\n", render(values)["Deployment/x-penstock-operator"])

    def test_no_pod_names_a_user_or_group(self):
        objects = render({})
        for name in ("Deployment/x-penstock-operator", "Pod/penstock-test-client"):
            self.assertNotRegex(objects[name], "runAsUser|runAsGroup|fsGroup")
            self.assertIn("runAsNonRoot: true", objects[name])

    def test_the_cluster_domain_is_passed_only_if_it_is_set(self):
        self.assertNotIn("--cluster-domain", render({"global": {"clusterDomain": "a"}})["Deployment/x-penstock-operator"])
        self.assertIn("- --cluster-domain=corp.example\n", render({"clusterDomain": "corp.example"})["Deployment/x-penstock-operator"])

    def test_as_a_subchart_with_an_alias_and_a_condition(self):
        if not HELM:
            self.skipTest("helm is not installed")
        with tempfile.TemporaryDirectory() as directory:
            parent = pathlib.Path(directory)
            shutil.copytree(CHART, parent / "charts/penstock-operator")
            (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [
                {"name": "penstock-operator", "version": "*", "alias": "kafkaOperator", "condition": "kafkaOperator.enabled"}]}))
            (parent / "values.yaml").write_text(json.dumps({"global": {"imageRegistry": "r", "imagePullSecrets": None, "theirs": 1}}))
            on, off = (subprocess.run([HELM, "template", "x", parent, "--kube-version=1.34.0", "--set", f"kafkaOperator.enabled={value}"],
                                      capture_output=True, text=True, timeout=60) for value in ("true", "false"))
        self.assertIn("image: r/penstock:dev\n", on.stdout, on.stderr)
        self.assertIn("--lease-name=x-kafkaoperator\n", on.stdout)
        self.assertNotRegex(on.stdout, r"(?m)^  name: .*[A-Z]")
        self.assertEqual((off.returncode, off.stdout.strip()), (0, ""))

    def test_mistakes_are_refused(self):
        for wrong in ({"replicaCounts": 2}, {"image": {"tga": "dev"}}, {"logLevel": "loud"}, {"watchNamespaces": ["A"]},
                      {"imagePullSecrets": ["registry"]}, {"extraArgs": "--help"}, {"clusterDomain": "a..b"}):
            refused = helm(["template", "x"], wrong, "--kube-version=1.34.0", check=False)
            self.assertNotEqual(refused.returncode, 0, wrong)
            self.assertIn("schema", refused.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
