#!/usr/bin/env python3
"""Checks, without Kubernetes, that `kubectl delete -f` of an install manifest cannot delete a cluster."""
import pathlib
import re
import unittest

import yaml

MANIFESTS = pathlib.Path(__file__).resolve().parents[3] / "manifests"
# Deleting an object of one of these kinds deletes no other object, except for the operator's own pods.
HARMLESS_KINDS = {"ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "ServiceAccount", "Deployment", "NetworkPolicy"}


def kinds(name):
    return re.findall(r"^kind: (\w+)$", (MANIFESTS / name).read_text(), re.M)


class ManifestsTest(unittest.TestCase):
    def test_the_install_manifests_hold_only_the_operator(self):
        for name in ("install.yaml", "install-namespaced.yaml"):
            self.assertIn("Deployment", kinds(name))
            self.assertEqual(set(kinds(name)) - HARMLESS_KINDS, set(), name)

    def test_the_operators_metrics_are_open_only_to_its_namespace_and_to_labeled_ones(self):
        for name in ("install.yaml", "install-namespaced.yaml"):
            objects = {one["kind"]: one for one in yaml.safe_load_all((MANIFESTS / name).read_text())}
            policy, deployment = objects["NetworkPolicy"], objects["Deployment"]
            self.assertEqual(policy["metadata"]["namespace"], deployment["metadata"]["namespace"])
            peers = [{"namespaceSelector": {"matchLabels": {"penstock.dev/collects-metrics": "true"}}}, {"podSelector": {}}]
            self.assertEqual(policy["spec"], {"podSelector": deployment["spec"]["selector"], "policyTypes": ["Ingress"],
                                              "ingress": [{"from": peers}]})

    def test_the_image_is_named_only_where_kustomize_replaces_it(self):
        for name in ("install.yaml", "install-namespaced.yaml"):
            lines = [line for line in (MANIFESTS / name).read_text().splitlines() if "localhost/penstock" in line]
            self.assertEqual([line.split()[0] for line in lines], ["image:"], name)

    def test_the_operator_and_users_have_permissions_on_every_kind(self):
        for plural in re.findall(r"^    plural: (\w+)$", (MANIFESTS / "base.yaml").read_text(), re.M):
            for name in ("operator/rules.yaml", "operator/user_roles.yaml"):
                granted = re.findall(r"[\w/]+", " ".join(re.findall(r"resources: \[(.*?)]", (MANIFESTS / name).read_text(), re.S)))
                self.assertLessEqual({plural, f"{plural}/status"}, set(granted), name)

    def test_the_base_holds_the_rest_and_is_protected(self):
        crds = len(list(MANIFESTS.parent.glob("crds/*.yaml")))
        self.assertEqual(kinds("base.yaml"), ["Namespace"] + ["CustomResourceDefinition"] * crds)
        text = (MANIFESTS / "base.yaml").read_text()
        self.assertEqual(text.count('\n    penstock.dev/deletion-protection: "true"\n'), crds)
        self.assertEqual(text.count("\n    kustomize.toolkit.fluxcd.io/prune: disabled\n"), crds + 1)
        self.assertEqual(text.count("\n    argocd.argoproj.io/sync-options: Prune=false,Delete=false\n"), crds + 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
