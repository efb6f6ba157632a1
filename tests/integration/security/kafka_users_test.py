#!/usr/bin/env python3
"""KafkaUsers of another namespace on the local runtime: their Secret alone is enough, also across a rotation."""
import base64
import json
import re
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import READY_SECONDS, LocalClusterTest  # noqa: E402
from penstock import BIN, JavaTools, run, wait_until  # noqa: E402

USERS = "/apis/penstock.dev/v1alpha1/namespaces/shop/kafkausers/"
SECURED = """replicas: 1
  listeners: [{name: tls, port: 9094, tls: {}, authentication: [{type: ScramSha512}, {type: MutualTLS}]}]
  portForward: {listener: tls, user: admin}
  allowedNamespaces: [{name: shop, prefixes: [shop.]}]"""
RIGHTS = {"authorization": {"acls": [{"resource": {"type": kind, "name": "shop.", "patternType": "Prefixed"}, "operations": operations}
                                     for kind, operations in (("Topic", ["Read", "Write"]), ("Group", ["Read"]))]},
          "quotas": {"producerByteRate": "1Mi"}}


def user(namespace, name, **spec):
    return {"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaUser", "metadata": {"name": name, "namespace": namespace},
            "spec": {"clusterRef": {"name": "demo", "namespace": "default"}, **spec}}


class KafkaUsers(LocalClusterTest):
    changes = (("replicas: 3", SECURED), ("name: test", "name: shop.orders"), ("partitions: 3", "partitions: 1"),
               ("replicationFactor: 3", "replicationFactor: 1"), ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def apply(self, *objects):
        path = self.home / "applied.yaml"
        path.write_text("\n---\n".join(map(json.dumps, objects)))
        run([BIN / "penstock", "apply", "--kubeconfig", self.home / "kubeconfig", "-f", path, "--wait"])

    def mount(self, name, namespace="shop"):
        """A directory with the Secret as it is now. This machine has no DNS for Services."""
        secret = self.api(f"/api/v1/namespaces/{namespace}/secrets/{name}")
        directory = self.home / f"{name}-{secret['metadata']['resourceVersion']}"
        directory.mkdir(exist_ok=True)
        for key, value in secret["data"].items():
            (directory / key).write_bytes(base64.b64decode(value).replace(b"demo-bootstrap.default.svc", b"localhost"))
        return directory

    def tool(self, secret, *arguments, **options):
        return run([BIN / "penstock", *arguments, "--command-config", secret / "client.properties"], **options)

    def wait_told(self, secret, words):
        wait_until(lambda: words in self.tool(secret, "topics", "--list", check=False).stdout, READY_SECONDS, words)

    def add_authorization(self):
        """The operator writes ACLs before, and nobody else. Gives the super user's Secret."""
        self.apply(user("default", "admin"))
        admin = self.mount("admin", "default")
        self.wait_told(admin, "shop.orders")
        planted = self.tool(admin, "acls", "--add", "--allow-principal", "User:planted", "--topic", "payroll", check=False)
        self.assertIn("No Authorizer is configured", planted.stdout + planted.stderr)
        early = user("default", "early", authorization={"acls": [{"resource": {"type": "Topic", "name": "payroll"}, "operations": ["Read"]}]})
        self.write(self.manifests / "early.yaml", json.dumps(early))
        wait_until(lambda: "NoAuthorization" in json.dumps(self.api("/apis/penstock.dev/v1alpha1/kafkausers")), READY_SECONDS, "its ACLs")
        self.assertNotIn("early", [one["metadata"]["name"] for one in self.api("/api/v1/namespaces/default/secrets")["items"]])
        self.write(self.cluster_file, self.cluster_file.read_text() + '  authorization: {type: Simple, superUsers: ["User:admin"]}\n')
        wait_until(lambda: self.status()["clusters"][0]["observedGeneration"] == 2 and self.is_ready(), READY_SECONDS, "the restart")
        self.assertIn("User:early", self.tool(admin, "acls", "--list").stdout)
        return admin

    def check_plugin_logins(self):
        def plugin(*arguments, **options):
            return run([BIN / "kubectl-penstock", *arguments, "--kubeconfig", self.home / "kubeconfig"], **options)

        self.assertIn("payroll", plugin("topics", "--list").stdout)
        for name in ("shop/shop.api", "shop/shop.cert"):
            self.assertEqual(plugin("topics", "--list", "--kafka-user", name).stdout.split(), ["shop.orders"])
        partial = self.home / "partial.properties"
        partial.write_text("ssl.endpoint.identification.algorithm=\n")
        self.assertIn("cannot be combined", plugin("topics", "--kafka-user", "admin", "--command-config", partial, check=False).stderr)
        self.assertRegex(plugin("topics", "--list", "--kafka-user", "missing", check=False).stderr,
                         r"KafkaUser default/missing.* Check --kafka-user \[NAMESPACE/]NAME\.\n$")
        pending = self.home / "pending.yaml"
        pending.write_text(json.dumps(user("default", "pending", authentication={"type": "ScramSha512", "passwordSecretRef": {"name": "absent"}})))
        plugin("apply", "-f", pending)
        self.assertIn("Check the KafkaUser's Ready condition", plugin("topics", "--kafka-user", "pending", check=False).stderr)
        self.assertIn("the operator manages this cluster", plugin("rebalance", "--cancel", check=False).stderr)

        def as_team(*arguments):
            return plugin(*arguments, "--kafka-user", "shop/shop.api", check=False)

        for command in (["consume"], ["consume", "--command-property", "group.protocol=consumer"], ["perf", "consume"]):
            self.assertIn("Use --group GROUP", as_team(*command, "shop.orders", "--group", "denied").stderr, command)
        self.assertIn("name another one with --kafka-user", as_team("rebalance", "--yes").stderr)
        self.assertIn("name another one with --kafka-user", as_team("topics", "describe", "payroll").stderr)
        self.assertIn("reassignments: this user is not authorized", as_team("doctor").stdout)
        checklist = plugin("doctor", "--production", check=False)
        self.assertEqual(checklist.returncode, 3, checklist.stderr)
        self.assertRegex(checklist.stdout, r"(?s)missing +brokers: .*met +tls\n.*unknown +alerts: ")

    def test_from_the_first_login_to_the_last(self):
        javas = JavaTools()
        javas.start()
        self.addCleanup(javas.stop)
        self.write(self.manifests / "shop.yaml", "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n")
        wait_until(lambda: len(self.api("/api/v1/namespaces")["items"]) == 2, READY_SECONDS, "the namespace")
        admin = self.add_authorization()
        given = {"apiVersion": "v1", "kind": "Secret",
                 "metadata": {"name": "given", "namespace": "shop", "labels": {"penstock.dev/password-source": "true"}},
                 "data": {"password": base64.b64encode(b'odd "\\n;=#').decode()}}
        self.apply(given, user("shop", "shop.api", **RIGHTS),
                   user("shop", "shop.cert", authentication={"type": "MutualTLS"}, **RIGHTS),
                   user("shop", "shop.odd", authentication={"type": "ScramSha512", "passwordSecretRef": {"name": "given"}}, **RIGHTS))
        first = self.mount("shop.api")
        self.wait_told(admin, "shop.orders")
        self.tool(admin, "topics", "--create", "--topic", "payroll")
        names = ["shop.api", "shop.cert", "shop.odd"]
        for name in names:
            secret = self.mount(name)
            self.wait_told(secret, "shop.orders")
            self.tool(secret, "produce", "--topic", "shop.orders", input_text=name + "\n")
            listed = javas.run("org.apache.kafka.tools.TopicCommand", "--list", "--command-config", str(secret / "client.properties"),
                               "--bootstrap-server", (secret / "bootstrap.servers").read_text())
            self.assertEqual(listed.stdout.split(), ["shop.orders"], listed.stderr)
        self.check_plugin_logins()
        self.assertIn("producer_byte_rate=1048576.0", self.tool(admin, "configs", "--describe", "--user", "CN=shop.cert").stdout)

        self.api(USERS + "shop.api", "PATCH", {"metadata": {"annotations": {"penstock.dev/rotate": "1"}}})
        wait_until(lambda: "formerPasswordUntil" in self.api(USERS + "shop.api")["status"], READY_SECONDS, "the rotation")
        second = self.mount("shop.api")
        self.tool(first, "topics", "--list")
        self.wait_told(second, "shop.orders")
        keys = {"sasl.username": "username", "sasl.password": "password",
                **{key: key for key in ("bootstrap.servers", "security.protocol", "sasl.mechanism")}}
        read = run(["kcat", *(f"-X{name}={(second / key).read_text()}" for name, key in keys.items()),
                    f"-Xssl.ca.location={second}/ca.crt", "-C", "-e", "-t", "shop.orders"])
        self.assertEqual(read.stdout.split(), names)
        keys["sasl.mechanisms"] = keys.pop("sasl.mechanism")
        librdkafka = second / "librdkafka.properties"
        librdkafka.write_text("".join(f"{name}={(second / key).read_text()}\n" for name, key in keys.items())
                              + f"ssl.ca.location={second}/ca.crt\n")
        self.assertIn("shop.orders", run([BIN / "penstock", "topics", "list", "--command-config", librdkafka]).stdout)
        valid = librdkafka.read_text()
        jaas = 'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";'
        for mistake in ("sasl.password=wrong", jaas):
            librdkafka.write_text(valid + mistake)
            done = run([BIN / "penstock", "consume", "--topic", "shop.orders", "--command-config", librdkafka], check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn("Authentication failed", done.stdout + done.stderr)
        self.api(USERS + "shop.api", "PATCH", {"spec": {"authentication": {"rotationOverlap": "0s"}}})
        self.wait_told(first, "Authentication failed")
        self.tool(second, "topics", "--list")

        for name in names:
            self.api(USERS + name, "DELETE")
        self.wait_told(second, "Authentication failed")
        wait_until(lambda: len(self.api("/api/v1/namespaces/shop/secrets")["items"]) == 1, READY_SECONDS, "only the given Secret")
        wait_until(lambda: not re.search(r"User:(CN=)?shop\.", self.tool(admin, "acls", "--list").stdout) and
                   "shop." not in self.tool(admin, "configs", "--describe", "--entity-type", "users").stdout, READY_SECONDS, "nothing of them")
        self.assertNotIn((first / "password").read_text(), (self.home / "penstock-operator.log").read_text())


if __name__ == "__main__":
    unittest.main(verbosity=2)
