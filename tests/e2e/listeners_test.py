#!/usr/bin/env python3
"""Listeners without TLS or authentication, the controller port, and the status of TLSRoutes and Certificates."""
import base64
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import libraries  # noqa: E402
from kubernetes import BIN, CLUSTER, ONE_BROKER, ROOT, NamespaceTest, condition, kcat, kubectl, records, wait_until  # noqa: E402
from kubernetes_load import IS_OUR_NODE, client_pod  # noqa: E402

STANDARD = """\
  listeners:
  - {name: plain, port: 9092}
  - {name: tls, port: 9093, tls: {}, networkPolicyPeers: [{namespaceSelector: {}}]}
  - {name: other, port: 9095}
  - {name: nodes, port: 9096, type: NodePort, allowInsecure: true}
"""
AUTHORIZED = """\
  listeners:
  - {name: plain, port: 9092, authentication: [{type: ScramSha512}]}
  - {name: tls, port: 9093, tls: {}, authentication: [{type: MutualTLS}]}
  - {name: anonymous, port: 9094, tls: {}}
  authorization: {type: Simple}
  console: {}
"""
USER = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaUser
metadata: {name: %s}
spec:
  clusterRef: {name: demo}
  authentication: {type: %s}
  authorization:
    acls:
    - {resource: {type: Topic, name: test}, operations: [Read, Write]}
"""
ROUTED = """\
  listeners:
  - name: out
    port: 9094
    type: TLSRoute
    tls: {issuerRef: {name: vault}}
    authentication: [{type: ScramSha512}]
    parentRefs: [{name: edge}]
    bootstrap: {host: bootstrap.kafka.test}
    hostTemplate: "b{nodeId}.kafka.test"
"""
POOLED = """\
  pools: [{name: quorum, roles: [Controller], replicas: 1}]
  listeners:
  - {name: plain, port: 9092}
  - {name: sasl, port: 9094, type: ClusterIP, tls: {}, authentication: [{type: Plain}], brokers: [{id: 0, labels: {a: b}}]}
  authorization: {type: Simple}
"""
PREFERRING = """\
  listeners:
  - {name: out, port: 9094, type: %s, allowInsecure: true, preferredNodePortAddressType: %s}
"""
OPENSHIFT = """\
  listeners:
  - {name: out, port: 9094, type: Route, tls: {}, allowInsecure: true, bootstrap: {host: kafka.test}, brokers: [{id: 0, host: %s}]}
"""


def user_settings(secret):
    return {key: base64.b64decode(value).decode() for key, value in secret["data"].items() if not key.endswith(".p12")}


def minimal_crd(group, kind):
    """Returns a CRD that accepts any object and has a status subresource."""
    plural = kind.lower() + "s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{group}", "annotations": {"api-approved.kubernetes.io": "unapproved, for a test"}},
            "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema, "subresources": {"status": {}}}]}}


class ListenerTest(NamespaceTest):
    def status(self):
        return self.get("kafkacluster", "demo")["status"]

    def wait_condition(self, kind, reason):
        """Returns the message of the cluster's condition once it has this reason."""
        def current():
            return condition(self.get("kafkacluster", "demo"), kind)
        return wait_until(lambda: (found := current()).get("reason") == reason and found, 90,
                          lambda: f"{kind} has the reason {reason}: {current()}")["message"]


@unittest.skipUnless(IS_OUR_NODE, "the client pod takes Python from this machine")
class ClientTest(ListenerTest):
    def setUp(self):
        super().setUp()
        self.library = libraries.of_python("kafka-python")
        self.clients = f"{self.namespace}-clients"
        kubectl("create", "namespace", self.clients)  # The pod mounts host paths, so this namespace is not restricted.
        self.addCleanup(kubectl, "delete", "namespace", self.clients, "--timeout=110s")
        kubectl("-n", self.clients, "apply", "-f", "-", stdin=client_pod(ROOT / "tests/e2e/clients", self.library))

    def round_trip(self, settings, value):
        kubectl("-n", self.clients, "wait", "--for=condition=Ready", "pod/client", "--timeout=60s")
        return kubectl("-n", self.clients, "exec", "-i", "client", "--", "env", f"PYTHONPATH={self.library}", "python3",
                       ROOT / "tests/e2e/clients/round_trip.py", "test", value, stdin=json.dumps(settings)).stdout.strip()

    def anonymous_settings(self, name):
        row = next(row for row in self.status()["listeners"] if row["name"] == name)
        tls = {"security.protocol": "SSL", "ca.crt": row["caCertificate"]} if row.get("tls") else {}
        return {"bootstrap.servers": row["bootstrapServers"], **tls}

    def test_the_standard_listeners_serve_clients_and_the_controller_port_outlives_them(self):
        self.start_cluster(manifest=CLUSTER + STANDARD)
        self.assertEqual(self.status()["controllerPort"], 9090)
        for value, name in zip(records(3), ("plain", "tls", "other")):
            self.assertEqual(self.round_trip(self.anonymous_settings(name), value), value, name)
        outside = self.anonymous_settings("nodes")["bootstrap.servers"]
        self.assertEqual(sorted(kcat(outside, "-C", "-t", "test", "-e", "-q").split()), records(3))
        rules = self.get("networkpolicy", "demo")["spec"]["ingress"]
        self.assertIn({"namespaceSelector": {}}, next(rule["from"] for rule in rules if rule["ports"][0]["port"] == 9093))

        self.kubectl("delete", "kafkacluster", "demo")
        wait_until(lambda: not self.uids(), 110, "the pods are gone")
        self.start_cluster(manifest=CLUSTER)
        self.assertEqual(self.status()["controllerPort"], 9090)
        self.assertEqual(self.consume(3), records(3))

        pods = self.uids()
        self.patch("kafkacluster", "demo", {"listeners": [{"name": "late", "port": 9090}]})
        self.assertIn("the controllers of this cluster use port 9090", self.wait_condition("Stalled", "InvalidSpec"))
        self.assertEqual(self.uids(), pods)

    def test_users_authenticate_without_tls_and_on_9093_and_anonymous_clients_are_denied(self):
        self.start_cluster(manifest=ONE_BROKER + AUTHORIZED)
        for name, kind, protocol, port in (("password", "ScramSha512", "SASL_PLAINTEXT", 9092), ("key", "MutualTLS", "SSL", 9093)):
            self.apply(USER % (name, kind))
            self.wait_ready("kafkauser", name)
            secret = user_settings(self.get("secret", name))
            self.assertEqual(secret["security.protocol"], protocol)
            self.assertEqual(secret["bootstrap.servers"], f"demo-bootstrap.{self.namespace}.svc:{port}")
            self.assertEqual(self.round_trip(secret, name), name)
            listed = self.in_pod("kafka-topics.sh --command-config /dev/stdin --list", stdin=secret["client.properties"])
            self.assertEqual(listed.stdout.split(), ["test"])
        self.assertIn("AuthorizationFailed", self.round_trip(self.anonymous_settings("anonymous"), "anonymous"))
        with self.port_forward(1) as address:
            self.assertIn("Topic authorization failed", kcat(address, "-L", "-t", "test"))
        self.assertIn("'User:ANONYMOUS' is Denied", self.kubectl("logs", "demo-0").stdout)
        self.wait_condition("ConsoleReady", "Serving")

    def test_plain_works_through_a_service_for_each_broker_and_a_pool_restarts_alone(self):
        self.start_cluster(manifest=ONE_BROKER + POOLED)
        self.apply(USER % ("app", "ScramSha512"))
        self.wait_ready("kafkauser", "app")
        secret = user_settings(self.get("secret", "app"))
        self.assertEqual(secret["sasl.mechanism"], "PLAIN")
        self.assertEqual(self.round_trip(secret, "one"), "one")
        self.assertEqual(self.get("service", "demo-sasl-0")["metadata"]["labels"]["a"], "b")
        uid = self.get("pod", "demo-0")["metadata"]["uid"]
        self.patch("kafkacluster", "demo", {"pools": [
            {"name": "quorum", "roles": ["Controller"], "replicas": 1, "resources": {"limits": {"memory": "300Mi"}}}]})
        wait_until(lambda: "300Mi" in json.dumps(self.get("pod", "demo-quorum-1000")), 110, "the controller has its new limit")
        self.wait_ready("kafkacluster", "demo")
        self.assertEqual(self.get("pod", "demo-0")["metadata"]["uid"], uid)


class NodeAddressTest(ListenerTest):
    def test_a_node_port_advertises_the_preferred_address(self):
        refused = self.apply(ONE_BROKER + PREFERRING % ("ClusterIP", "Hostname"), check=False)
        self.assertIn("preferredNodePortAddressType requires type NodePort", refused.stderr)
        self.start_cluster(topic=False, manifest=ONE_BROKER + PREFERRING % ("NodePort", "InternalIP"))
        address = next(row["bootstrapServers"] for row in self.status()["listeners"] if row["name"] == "out")
        self.assertIn(f"broker 0 at {address.rpartition(':')[0]}:", kcat(address, "-L"))

        changed = ONE_BROKER + PREFERRING % ("NodePort", "Hostname")
        plan = subprocess.run([f"{BIN}/penstock", "plan", "-n", self.namespace, "-f", "-"], input=changed, capture_output=True,
                              text=True, timeout=60)
        self.assertIn("a change to the advertised addresses", plan.stdout, plan.stderr)
        self.start_cluster(topic=False, manifest=changed)
        pod = self.get("pod", "demo-0")
        hosts = {one["type"]: one["address"] for one in self.get("node", pod["spec"]["nodeName"])["status"]["addresses"]}
        self.assertIn(f"broker 0 at {hosts['Hostname']}:", kcat(address, "-L"))
        self.assertEqual(pod["status"]["containerStatuses"][0]["restartCount"], 0)


class HealthTest(ListenerTest):
    """The test plays the Gateway's controller, OpenShift's router and cert-manager."""

    def setUp(self):
        super().setUp()
        for group, kind in (("gateway.networking.k8s.io", "TLSRoute"), ("cert-manager.io", "Certificate"), ("route.openshift.io", "Route")):
            crd = minimal_crd(group, kind)
            name = crd["metadata"]["name"]
            if kubectl("get", "crd", name, "--ignore-not-found").stdout:
                self.skipTest(f"{name} is installed, and its controller would interfere")
            kubectl("create", "-f", "-", stdin=json.dumps(crd))
            self.addCleanup(kubectl, "delete", "crd", name)
            kubectl("wait", "--for=condition=Established", f"crd/{name}")

    def report(self, kind, name, **conditions):
        """Sets each condition to (status, reason) for the current generation."""
        generation = self.get(kind, name)["metadata"]["generation"]
        status = {"conditions": [{"type": key, "status": value, "reason": reason, "observedGeneration": generation}
                                 for key, (value, reason) in conditions.items()]}
        if kind == "tlsroute":
            status = {"parents": [{"parentRef": {"name": "edge", "namespace": self.namespace}, **status}]}
        self.kubectl("patch", kind, name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))

    def issue(self, spec):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        names = ",".join(f"DNS:{name}" for name in spec["dnsNames"])
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={spec['commonName']}", "-addext",
                        f"subjectAltName={names}", "-keyout", directory / "key", "-out", directory / "crt"],
                       check=True, capture_output=True)
        self.kubectl("create", "secret", "tls", spec["secretName"], "--key", directory / "key", "--cert", directory / "crt")

    def test_the_status_follows_the_certificate_and_the_routes(self):
        self.apply(ONE_BROKER + ROUTED)
        name = "demo-out-issued"
        spec = wait_until(lambda: self.get("certificate", name), 60, "the Certificate is created")["spec"]
        self.assertEqual(spec["commonName"], "bootstrap.kafka.test")
        self.report("certificate", name, Ready=("False", "DoesNotExist"), Issuing=("False", "Denied"))
        self.assertIn(f"failed to issue Certificate {name}: Denied", self.wait_condition("Ready", "CertificateIssuanceFailed"))
        self.report("certificate", name, Ready=("True", "Ready"))
        self.issue(spec)

        self.assertIn(f"no status from Gateway {self.namespace}/edge", self.wait_condition("Ready", "RoutePending"))
        self.wait_condition("Available", "BrokersServe")
        pods, healthy = self.uids(), {"Accepted": ("True", "Accepted"), "ResolvedRefs": ("True", "ResolvedRefs")}
        self.report("tlsroute", "demo-out-bootstrap", **healthy)
        self.report("tlsroute", "demo-out-0", Accepted=("False", "NotAllowedByListeners"))
        self.assertIn("NotAllowedByListeners", self.wait_condition("Degraded", "RouteRefused"))
        self.report("tlsroute", "demo-out-0", **healthy | {"ResolvedRefs": ("False", "BackendNotFound")})
        self.assertIn("BackendNotFound", self.wait_condition("Ready", "RouteRefsUnresolved"))
        self.report("certificate", name, Ready=("True", "Ready"), Issuing=("False", "Failed"))
        self.report("tlsroute", "demo-out-0", **healthy)
        self.wait_ready("kafkacluster", "demo")
        self.assertIn("failed to renew", self.wait_condition("Degraded", "CertificateIssuanceFailed"))
        self.assertEqual(self.uids(), pods)

    def test_openshift_routes_are_recreated_for_a_new_host(self):
        admitted = {"status": {"ingress": [{"conditions": [{"type": "Admitted", "status": "True"}]}]}}
        for host in ("first.test", "second.test"):
            self.apply(ONE_BROKER + OPENSHIFT % host)
            self.wait_condition("Ready", "RoutePending")
            self.assertEqual(self.get("route", "demo-out-0")["spec"]["host"], host)
            for name in ("demo-out-bootstrap", "demo-out-0"):
                self.kubectl("patch", "route", name, "--subresource=status", "--type=merge", "-p", json.dumps(admitted))
            self.wait_ready("kafkacluster", "demo")
            self.assertEqual(self.get("configmap", "demo-addresses")["data"]["demo-0"], f"out.host={host}\nout.port=443\n")


if __name__ == "__main__":
    unittest.main(verbosity=2)
