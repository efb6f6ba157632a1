#!/usr/bin/env python3
"""Clients that come from Strimzi or Bitnami's chart keep their credentials and addresses, on the local runtime."""
import base64
import functools
import http.server
import json
import pathlib
import ssl
import sys
import threading
import unittest
from typing import Any

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import READY_SECONDS, LocalClusterTest
from penstock import BIN, JavaTools, run, wait_until
from secure import Client, Identity, Signer

PASSWORD_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]
OAUTH = {"type": "OAuthBearer", "issuer": "sso", "checkAudience": False, "checkAccessTokenType": True,
         "userNameClaim": "['user.info'].['name']", "userNamePrefix": "user-", "fallbackUserNameClaim": "client_id",
         "fallbackUserNamePrefix": "client-", "requiredClaims": [{"claim": "[realm].[roles]", "values": ["kafka"]}],
         "maxSecondsWithoutReauthentication": 600, "jwksRefreshSeconds": 300, "caSecretRef": {"name": "sso", "key": "root.pem"}}


def resource(kind: str, name: str, **spec: Any) -> dict:
    return {"apiVersion": "penstock.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": "default"}, "spec": spec}


def secret(name: str, key: str, value: str) -> dict:
    return {"apiVersion": "v1", "kind": "Secret",
            "metadata": {"name": name, "namespace": "default", "labels": {"penstock.dev/password-source": "true"}},
            "data": {key: base64.b64encode(value.encode()).decode()}}


def user(name: str, **authentication: Any) -> dict:
    stores = {"secret": {"pkcs12": True}} if authentication.get("type") == "MutualTLS" else {}
    return resource("KafkaUser", name, clusterRef={"name": "demo"}, authentication=authentication, **stores,
                    authorization={"acls": [{"resource": {"type": "Topic", "name": "orders"}, "operations": ["Read", "Write"]}]})


def visible_topics(mechanism: str, credential: str) -> list[str] | None:
    """Returns None if authentication fails."""
    with Client(9092) as client:
        if client.log_in(mechanism, "app", credential)["ErrorCode"]:
            return None
        return [topic["Name"] for topic in client.call("Metadata", 4, Topics=None)["Topics"]]


class MigratedClients(LocalClusterTest):
    starts_empty = True

    def submit(self, command: str, *objects: dict) -> str:
        path = self.home / "applied.yaml"
        path.write_text("\n---\n".join(map(json.dumps, objects)))
        return run([BIN / "penstock", *command.split(), "--kubeconfig", self.home / "kubeconfig", "-f", path],
                   check=command != "plan").stdout

    def wait_status(self, text: str) -> None:
        wait_until(lambda: text in json.dumps(self.api("/apis/penstock.dev/v1alpha1/kafkaclusters")), READY_SECONDS, text)

    def mount(self, name: str) -> pathlib.Path:
        directory = self.home / name
        directory.mkdir()
        for key, value in self.api(f"/api/v1/namespaces/default/secrets/{name}")["data"].items():
            (directory / key).write_bytes(base64.b64decode(value))
        return directory

    def serve_jwks(self, authority: Identity, signer: Signer) -> str:
        (self.home / "jwks").write_text(json.dumps({"keys": [signer.jwk]}))
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(self.home))
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), handler))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(Identity(self.home, "sso", authority).both)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"https://127.0.0.1:{server.server_port}/jwks"

    def check_passwords(self) -> None:
        def works(password: str) -> bool:
            return all(visible_topics(mechanism, password) == ["orders"] for mechanism in PASSWORD_MECHANISMS)
        wait_until(lambda: works("first"), READY_SECONDS, "the password works")
        properties = self.mount("app") / "client.properties"
        self.assertIn("sasl.mechanism=PLAIN", properties.read_text())
        run([BIN / "penstock", "produce", "--topic", "orders", "--bootstrap-server", self.bootstrap, "--command-config", properties],
            input_text="one\n")
        pid = self.brokers()[0]["pid"]
        self.submit("apply", secret("passwords", "client-passwords", "other,second"))
        # Secrets are not watched, so this saves the wait for the next periodic check.
        self.api("/apis/penstock.dev/v1alpha1/namespaces/default/kafkausers/app", "PATCH",
                 {"metadata": {"annotations": {"penstock.dev/rotate": "1"}}})
        wait_until(lambda: works("second"), READY_SECONDS, "the new password works")
        for mechanism in PASSWORD_MECHANISMS:
            self.assertIsNone(visible_topics(mechanism, "first"))
        self.assertEqual(self.brokers()[0]["pid"], pid)

    def check_tokens(self, signer: Signer) -> None:
        usual = {"typ": "Bearer", "aud": "account", "client_id": "batch", "realm": {"roles": ["web", "kafka"]}}
        token = signer.token(**usual)
        wait_until(lambda: visible_topics("OAUTHBEARER", token) == ["orders"], READY_SECONDS, "the fallback claim names the user")
        cases: list[tuple[dict, list[str] | None]] = [
            ({"user.info": {"name": "ann"}}, ["orders"]), ({"user.info": {"name": "batch"}}, []), ({"client_id": None}, None),
            ({"typ": "ID"}, None), ({"iss": "other"}, None), ({"realm": {"roles": ["web"]}}, None), ({"realm": "kafka"}, None)]
        for claims, topics in cases:
            self.assertEqual(visible_topics("OAUTHBEARER", signer.token(**usual | claims)), topics, claims)
        with Client(9092) as client:
            self.assertLessEqual(client.log_in("OAUTHBEARER", secret=token)["SessionLifetimeMs"], 600_000)

    def check_certificates(self) -> None:
        keys = self.mount("keys")
        kcat = ["kcat", "-b", "localhost:31100", "-Xsecurity.protocol=SSL", f"-Xssl.ca.location={keys}/ca.crt",
                f"-Xssl.certificate.location={keys}/user.crt", f"-Xssl.key.location={keys}/user.key"]
        self.assertIn("broker 0 at localhost:31000", run([*kcat, "-L"]).stdout)
        self.assertEqual(run([*kcat, "-C", "-e", "-t", "orders"]).stdout, "one\n")
        (keys / "java").write_text("security.protocol=SSL\n" + "".join(
            f"ssl.{store}.type=PKCS12\nssl.{store}.location={keys}/{name}.p12\n"
            f"ssl.{store}.password={(keys / f'{name}.password').read_text()}\n"
            for store, name in (("keystore", "user"), ("truststore", "ca"))))
        java = JavaTools()
        java.start()
        self.addCleanup(java.stop)
        listed = java.run("org.apache.kafka.tools.TopicCommand", "--list", "--command-config", str(keys / "java"),
                          "--bootstrap-server", (keys / "bootstrap.servers").read_text())
        self.assertEqual(listed.stdout.split(), ["orders"], listed.stderr)

    def check_plan(self, cluster: dict) -> None:
        broker = cluster["spec"]["listeners"][1]["brokers"][0]
        broker.update(advertisedPort=31000, annotations={"a": "b"})
        self.assertNotIn("will restart", self.submit("plan", cluster))
        cluster["spec"]["pools"][0]["resources"] = {"limits": {"memory": "1Gi"}}
        planned = self.submit("plan", cluster)
        self.assertIn("demo-quorum-1000 will restart", planned)
        self.assertNotIn("demo-0", planned)
        broker["advertisedPort"] = 443
        self.assertRegex(self.submit("plan", cluster), "demo-0 will restart.*advertised addresses")

    def test_passwords_tokens_and_key_stores_work(self) -> None:
        authority, signer = Identity(self.home, "sso-ca"), Signer(self.home, "signer", "ES256")
        listeners = [
            {"name": "client", "port": 9092,
             "authentication": [{"type": "Plain"}, {"type": "ScramSha512"}, {**OAUTH, "jwksUri": self.serve_jwks(authority, signer)}]},
            {"name": "out", "port": 9094, "type": "NodePort", "tls": {}, "authentication": [{"type": "MutualTLS"}],
             "bootstrap": {"nodePort": 31100}, "brokers": [{"id": 0, "advertisedHost": "localhost", "nodePort": 31000}]}]
        cluster = resource("KafkaCluster", "demo", replicas=1, storage={"size": "1Gi"}, authorization={"type": "Simple"},
                           listeners=listeners, pools=[{"name": "quorum", "roles": ["Controller"], "replicas": 1}])
        self.submit("apply", cluster)
        self.wait_status("key root.pem of Secret sso")
        self.submit("apply --wait", secret("sso", "root.pem", authority.certificate.read_text()), cluster,
                    secret("passwords", "client-passwords", "other,first"), resource("KafkaTopic", "orders", clusterRef={"name": "demo"}),
                    user("app", type="ScramSha512", mechanisms=PASSWORD_MECHANISMS,
                         passwordSecretRef={"name": "passwords", "key": "client-passwords", "index": 1}),
                    user("keys", type="MutualTLS"), user("user-ann", type="External"), user("client-batch", type="External"))
        self.check_passwords()
        self.check_tokens(signer)
        self.check_certificates()
        self.check_plan(cluster)

    def test_a_route_without_openshift_is_reported(self) -> None:
        self.submit("apply", resource("KafkaCluster", "demo", replicas=1, storage={"size": "1Gi"},
                                      listeners=[{"name": "out", "port": 9094, "type": "Route", "tls": {}, "allowInsecure": True}]))
        self.wait_status("type Route requires OpenShift")


if __name__ == "__main__":
    unittest.main(verbosity=2)
