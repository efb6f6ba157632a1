#!/usr/bin/env python3
"""Deleting a KafkaUser, or revoking its credentials, ends its new and open connections, and those of no other client."""
import base64
import json
import ssl
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import READY_SECONDS, LocalClusterTest
from penstock import BIN, java, run, wait_until
from secure import EC, Client, openssl

USERS = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkausers/"
PORT = 9094
# Without an authorizer, only the revocation can stop a client.
SECURED = f"""replicas: 1
  listeners: [{{name: tls, port: {PORT}, tls: {{}}, authentication: [{{type: ScramSha512}}, {{type: Plain}}, {{type: MutualTLS}}]}}]"""
AUTHENTICATION = {"password": {"type": "ScramSha512", "rotationOverlap": "0s"},
                  "plain": {"type": "ScramSha512", "mechanisms": ["PLAIN"], "rotationOverlap": "0s"},
                  "certificate": {"type": "MutualTLS"}}


def names(fate):
    return [f"{fate}-{kind}" for kind in AUTHENTICATION]


class Revocation(LocalClusterTest):
    changes = (("replicas: 3", SECURED), ("partitions: 3", "partitions: 1"),
               ("replicationFactor: 3", "replicationFactor: 1"), ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def create(self, users):
        path = self.home / "users.yaml"
        path.write_text("\n---\n".join(json.dumps({
            "apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaUser", "metadata": {"name": name},
            "spec": {"clusterRef": {"name": "demo"}, "authentication": AUTHENTICATION[name.split("-")[1]]}}) for name in users))
        run([BIN / "penstock", "apply", "--kubeconfig", self.home / "kubeconfig", "-f", path, "--wait"])

    def secret(self, name):
        data = self.api(f"/api/v1/namespaces/default/secrets/{name}")["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def annotate(self, name, key):
        self.api(USERS + name, "PATCH", {"metadata": {"annotations": {key: "1"}}})

    def connect(self, secret):
        """Returns an authenticated connection, or None if the broker rejects the credentials."""
        context = ssl.create_default_context(cadata=secret["ca.crt"])
        if "tls.key" in secret:
            (self.home / "client.pem").write_text(secret["tls.key"] + secret["tls.crt"])
            context.load_cert_chain(self.home / "client.pem")
        client = Client(PORT)
        client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
        self.addCleanup(client.socket.close)
        if "password" in secret and client.log_in(secret["sasl.mechanism"], secret["username"], secret["password"])["ErrorCode"]:
            return None
        return client if client.is_served() else None

    def sign_by_hand(self, name):
        """Returns a certificate from the clients CA that no KafkaUser has issued."""
        authority = self.secret("demo-clients-ca")
        (self.home / "ca.pem").write_text(authority["tls.key"] + authority["tls.crt"])
        key = self.home / "own.key"
        openssl("genpkey", *EC, "-out", key)
        certificate = openssl("req", "-new", "-key", key, "-subj", f"/CN={name}", "-CA", self.home / "ca.pem", "-days", 1,
                              "-addext", "basicConstraints=critical,CA:FALSE", "-addext", "keyUsage=critical,digitalSignature",
                              "-addext", "extendedKeyUsage=clientAuth")
        return {"ca.crt": authority["ca.crt"], "tls.key": key.read_text(), "tls.crt": certificate.decode()}

    def check_java_is_told(self, secret):
        path = self.home / "revoked.properties"
        path.write_text(secret["client.properties"])
        done = java("org.apache.kafka.tools.TopicCommand", "--list", "--command-config", path, "--bootstrap-server", f"localhost:{PORT}",
                    check=False)
        self.assertIn("certificate_revoked", done.stdout + done.stderr)

    def test_only_deleted_and_revoked_users_lose_their_access(self):
        lost = names("deleted") + names("revoked")
        self.create(lost + names("rotated"))
        secrets = {name: self.secret(name) for name in lost + names("rotated")}
        secrets["by-hand"] = self.sign_by_hand("deleted-certificate")
        # The broker's certificate includes localhost only after the operator has seen its pod.
        connections = {name: wait_until(lambda one=one: self.try_connect(one), READY_SECONDS, name) for name, one in secrets.items()}

        for name in names("rotated"):
            self.annotate(name, "penstock.dev/rotate")
        for name in ("rotated-password", "rotated-plain"):
            wait_until(lambda name=name: not self.connect(secrets[name]), READY_SECONDS, f"the previous password of {name} has ended")
        for name in names("revoked"):
            self.annotate(name, "penstock.dev/revoke")
        for name in names("deleted"):
            self.api(USERS + name, "DELETE")
        wait_until(lambda: not any(connections[name].is_served() for name in lost), READY_SECONDS, "their connections are closed")
        for name in [*names("rotated"), "by-hand"]:
            self.assertTrue(connections[name].is_served(), name)
        self.check_java_is_told(secrets["revoked-certificate"])
        for name in names("revoked"):
            wait_until(lambda name=name: "lastHandledRevocation" in self.api(USERS + name)["status"], READY_SECONDS, name)

        self.create(names("deleted"))
        successors = [self.secret(name) for name in lost]
        self.kill("penstock-operator")
        del self.processes["penstock-operator"]
        self.kill_broker(0)
        wait_until(lambda: self.try_connect(secrets["by-hand"]), READY_SECONDS, "the broker has restarted")
        self.assertEqual([name for name in lost if self.connect(secrets[name])], [])
        for secret in [*successors, secrets["rotated-certificate"]]:
            self.assertTrue(self.connect(secret))

    def try_connect(self, secret):
        try:
            return self.connect(secret)
        except (ConnectionError, ssl.SSLError):
            return False


if __name__ == "__main__":
    unittest.main(verbosity=2)
