#!/usr/bin/env python3
"""A KafkaMirror on the local runtime: its Secret, a KafkaTopic for a mirrored topic, a failover by one edit, and its deletion."""
import json
import sys
import tarfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import secure
from backup_test import RECORDS, RESOURCES, BackupResources
from local_cluster import READY_SECONDS
from penstock import BIN, kcat, run, wait_until
from token_issuer import CLIENT_SECRET, TokenIssuer, isolate_from_clouds

MIRROR = RESOURCES + "/kafkamirrors/old"


class MirrorResources(BackupResources):
    changes = (("  replicas: 3\n", "  replicas: 1\n"), ("replicationFactor: 3", "replicationFactor: 1"),
               ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def apply(self, kind, name, **fields):
        version = "v1" if kind == "Secret" else "penstock.dev/v1alpha1"
        metadata = {"name": name, **fields.pop("metadata", {})}
        self.write(self.manifests / f"{kind}-{name}.yaml",
                   json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, **fields}))


class OAuthMirrorTest(MirrorResources):
    issuer_port = 8443  # The test has its own network namespace.
    allowed = f"    penstock.mirror.oauth.allowed.urls: https://127.0.0.1:{issuer_port}/token\n"
    changes = (*MirrorResources.changes, ("10Gi\n  config:\n", "10Gi\n  config:\n" + allowed))

    @classmethod
    def setUpClass(cls):
        isolate_from_clouds()

    def test_the_issuers_reason_is_reported_until_the_secret_is_corrected(self):
        (self.home / "source").mkdir()
        source = secure.SecureBroker(self.home / "source").start()
        self.addCleanup(source.kill)
        issuer = self.enterContext(TokenIssuer(source, self.issuer_port))
        kcat(source, "-P", "-t", "orders", input_text="\n".join(RECORDS))
        spec = {"clusterRef": {"name": "demo"},
                "source": {"bootstrapServers": f"127.0.0.1:{source.ports['SASL']}", "secretRef": {"name": "old-client"}}}
        for secret, reason, message in (("canary-wrong", "AuthenticationFailed", "HTTP 401 invalid_client: No match"),
                                        (CLIENT_SECRET, "Mirroring", "follow the source")):
            keys = {"client.properties": "".join(f"{name}={value}\n" for name, value in issuer.properties(clientSecret=secret).items()),
                    "ca.crt": source.authority.certificate.read_text()}
            self.apply("Secret", "old-client", stringData=keys, metadata={"labels": {"penstock.dev/mirror-source": "true"}})
            self.apply("KafkaMirror", "old", spec=spec)
            status = json.dumps(self.wait_for(MIRROR, "Ready", reason)["status"])
            self.assertIn(message, status)
            self.assertNotIn("canary", status + self.logs())
        self.assertEqual(kcat(self, "-C", "-t", "orders", "-e", "-q").stdout.split(), RECORDS)


class KafkaMirrorTest(MirrorResources):
    def test_a_failing_mirror_is_shown_and_pruned(self):
        def penstock(*words):
            return run([BIN / "penstock", *words, "--kubeconfig", self.home / "kubeconfig"], check=False)
        folder = self.home / "git"
        folder.mkdir()
        spec = {"clusterRef": {"name": "demo"}, "source": {"bootstrapServers": "127.0.0.1:1", "secretRef": {"name": "missing"}}}
        (folder / "mirror.yaml").write_text(
            json.dumps({"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaMirror", "metadata": {"name": "old"}, "spec": spec}))
        self.assertEqual(penstock("apply", "-f", folder).returncode, 0)
        self.wait_for(MIRROR, "Ready", "InvalidSource")
        status = penstock("status", "--check")
        self.assertRegex(status.stdout, "KafkaMirror +old .*InvalidSource")
        self.assertEqual(status.returncode, 2)
        self.assertIn("kafkamirror default/old", penstock("doctor").stdout)

        (folder / "mirror.yaml").unlink()
        self.assertIn("copying stops", penstock("plan", "-f", folder, "--prune").stdout)
        self.assertIn("kafkamirrors.penstock.dev/old deleted", penstock("apply", "-f", folder, "--prune").stdout)
        wait_until(lambda: self.status().get("resources") == [], READY_SECONDS, "the KafkaMirror is gone")

    def test_the_standby_is_promoted_after_its_source_and_its_secret_are_gone(self):
        (self.home / "source").mkdir()
        source = secure.SecureBroker(self.home / "source").start()
        self.addCleanup(lambda: source.process and source.kill())
        kcat(source, "-P", "-t", "orders", input_text="\n".join(RECORDS))
        settings = {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", **secure.stores(source.authority),
                    "sasl.jaas.config": secure.jaas("SCRAM-SHA-512", username="alice", password=secure.PASSWORD)}
        keys = {"client.properties": "".join(f"{name}={value}\n" for name, value in settings.items()),
                source.authority.certificate.name: source.authority.certificate.read_text()}
        spec = {"clusterRef": {"name": "demo"},
                "source": {"bootstrapServers": f"127.0.0.1:{source.ports['SASL']}", "secretRef": {"name": "old-client"}}}
        self.apply("Secret", "old-client", stringData=keys)
        self.apply("KafkaMirror", "old", spec=spec)
        self.wait_for(MIRROR, "Ready", "InvalidSource")
        self.apply("Secret", "old-client", stringData=keys, metadata={"labels": {"penstock.dev/mirror-source": "true"}})
        self.apply("KafkaMirror", "old", spec={**spec, "bytesPerSecond": "50Mi"})
        mirror = self.wait_for(MIRROR, "Ready", "Mirroring")
        self.assertEqual((mirror["status"]["topics"], mirror["status"]["lagRecords"]), (1, 0))
        self.apply("KafkaTopic", "orders", spec={"clusterRef": {"name": "demo"}, "partitions": 2, "minInSyncReplicas": 1,
                                                 "config": {"retention.ms": "-1"}})
        topic = self.wait_for(RESOURCES + "/kafkatopics/orders", "Ready", "Mirrored")
        self.assertEqual(topic["status"]["config"], {"min.insync.replicas": "1"})
        paused = run([BIN / "penstock", "mirror", "pause", "old", "--bootstrap-server", self.bootstrap], check=False)
        self.assertIn("edit that resource", paused.stderr)
        run([BIN / "penstock", "bundle", "-f", self.home / "bundle.tar.gz", "--kubeconfig", self.home / "kubeconfig"])
        with tarfile.open(self.home / "bundle.tar.gz") as archive:
            files = {one.name.split("/", 1)[1]: archive.extractfile(one).read().decode() for one in archive}
        self.assertEqual([one["metadata"]["name"] for one in json.loads(files["kubernetes/kafkamirrors.json"])], ["old"])
        self.assertLessEqual({"kubernetes/kafkabackups.json", "kubernetes/kafkarestores.json"}, files.keys())
        self.assertNotIn(secure.PASSWORD, "".join(files.values()))

        source.kill()
        (self.manifests / "Secret-old-client.yaml").unlink()
        self.apply("KafkaMirror", "old", spec={**spec, "promote": [{"topics": ["*"], "mode": "Failover"}]})
        self.assertEqual(self.wait_for(MIRROR, "Ready", "Promoted")["status"]["missingRecords"], 0)
        kcat(self, "-P", "-t", "orders", "-p", "0", input_text="after")
        self.assertEqual(kcat(self, "-C", "-t", "orders", "-p", "0", "-e", "-q").stdout.split(), [*RECORDS, "after"])

        (self.manifests / "KafkaMirror-old.yaml").unlink()
        wait_until(lambda: not self.api(RESOURCES + "/kafkamirrors")["items"], READY_SECONDS, "the KafkaMirror is gone")
        defaults = run([BIN / "kafka-configs", "--bootstrap-server", self.bootstrap, "--describe", "--broker-defaults"]).stdout
        self.assertNotIn("penstock.mirror", defaults)
        self.assertNotIn(secure.PASSWORD, self.logs())


if __name__ == "__main__":
    unittest.main(verbosity=2)
