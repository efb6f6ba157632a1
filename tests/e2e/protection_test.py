#!/usr/bin/env python3
"""spec.deletionProtection on a real API server: a deletion is refused with words that say what to do, and then allowed."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import CLUSTER, ROOT, NamespaceTest, kubectl, wait_until  # noqa: E402

POLICY = ROOT / "manifests/operator/deletion_protection.yaml"
LABEL = "penstock.dev/deletion-protection"
# Nothing has to run for it.
PROTECTED = CLUSTER + "  suspend: true\n  deletionProtection: true\n"
CLAIM = f"""\
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-demo-0
  labels:
    {LABEL}: "true"
spec:
  accessModes: [ReadWriteOnce]
  resources: {{requests: {{storage: 1Gi}}}}
"""


class ProtectionTest(NamespaceTest):
    def setUp(self):
        super().setUp()
        kubectl("apply", "-f", POLICY)
        self.addCleanup(kubectl, "delete", "-f", POLICY, "--timeout=60s")

    def refusal(self, *what):
        """What the API server says against a deletion; empty when it is allowed."""
        done = self.kubectl("delete", "--dry-run=server", "--wait=false", *what, check=False)
        return done.stderr if done.returncode else ""

    def test_refused_until_the_field_is_taken_away(self):
        self.apply(PROTECTED)
        self.apply(CLAIM)
        # An API server takes a new policy up after some seconds.
        wait_until(lambda: self.refusal("kafkacluster/demo"), 30, "the policy has effect")
        self.assertRegex(self.refusal("kafkacluster/demo"), r"forbidden: .*by spec\.deletionProtection\. .*set the field to false first")
        self.assertIn("is protected from deletion", self.refusal("kafkacluster", "--all"))
        self.assertRegex(self.refusal("pvc/data-demo-0"), f"by the label {LABEL}=true.*set the label to false first")
        # Deleting a CRD would delete its resources in all namespaces, so the CRDs are installed with the label.
        for kind in ("kafkaclusters", "kafkatopics", "kafkausers", "kafkabackups", "kafkarestores", "kafkamirrors", "kafkaconnects",
                     "kafkaconnectors"):
            self.assertIn("is protected from deletion", self.refusal("crd", f"{kind}.penstock.dev"))
        what = ("namespace", self.namespace)
        self.assertEqual(self.refusal(*what), "")
        kubectl("label", *what, f"{LABEL}=true")
        self.addCleanup(kubectl, "label", *what, f"{LABEL}-")
        self.assertIn("is protected from deletion", self.refusal(*what))
        kubectl("label", *what, f"{LABEL}-")
        self.kubectl("label", "pvc/data-demo-0", f"{LABEL}=false", "--overwrite")
        self.assertEqual(self.refusal("pvc/data-demo-0"), "")
        # As GitOps takes a field away: by a manifest without it.
        self.apply(PROTECTED.replace("  deletionProtection: true\n", ""))
        self.kubectl("delete", "kafkacluster/demo", "--timeout=60s")


if __name__ == "__main__":
    unittest.main(verbosity=2)
