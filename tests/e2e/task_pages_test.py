#!/usr/bin/env python3
"""Follows the manual's examples that need more than Kubernetes: external listeners, and a Connect plugin.

The test saves each page's files, types its commands and compares their output with the page. It plays the load balancer's
controller and the Gateway.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import shlex
import socket
import socketserver
import sys
import threading
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import connect_test
from connect import QUICK_WORKER, compile_lines, lines_connector
from kubernetes import CLUSTER, NamespaceTest, kubectl, records, wait_until
from kubernetes_load import IS_OUR_NODE
from listeners_test import minimal_crd
from pages import ROOT, Reader, blocks
from penstock import run

LISTENERS, CONNECT = "external-listeners.md", "connect.md"
# The pod subnet of tests/e2e/cluster. Its last addresses serve as those of the load balancers.
SUBNET = "10.244.0"
SERVICES = 4


def code_of(page, heading):
    """Returns the last block of each language between the heading and the next one."""
    section = re.search(rf"^#+ {heading}\n(.*?)^#+ ", (ROOT / "docs/operations" / page).read_text(), re.M | re.S)[1]
    return {language: text for _, language, text in blocks.code_of(section.split("\n"))}


def forward(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class Passthrough(socketserver.BaseRequestHandler):
    """Routes a TLS connection by the server name in its first record."""

    def handle(self):
        header = self.request.recv(5, socket.MSG_WAITALL)
        hello = self.request.recv(int.from_bytes(header[3:]), socket.MSG_WAITALL)
        (address,) = (address for host, address in self.server.backends.items() if host.encode() in hello)
        with socket.create_connection(address) as backend:
            backend.sendall(header + hello)
            threading.Thread(target=forward, args=(backend, self.request), daemon=True).start()
            forward(self.request, backend)


@unittest.skipUnless(IS_OUR_NODE, "the test uses the network and the images of tests/e2e/cluster")
class PageTest(NamespaceTest):
    def setUp(self):
        super().setUp()
        self.reader = Reader()
        self.addCleanup(self.reader.close)
        self.reader.home.mkdir()
        config = self.reader.home / "kubeconfig"
        config.write_text(kubectl("config", "view", "--raw", "--minify", "--flatten").stdout)
        kubectl("--kubeconfig", config, "config", "set-context", "--current", "--namespace", self.namespace)

    def save(self, name, text):
        (self.reader.folder / name).write_text(text)

    def check_output(self, result, code):
        status, output = result
        self.assertEqual(status, 0, output)
        # kube-proxy refuses connections until it has seen that the broker is ready. The client reports that, and retries.
        output = re.sub(r"(?m)^WARN \S+: Connection refused: .*\n", "", output)
        self.assertRegex(output, r"\A" + re.escape(code["text"]).replace(re.escape("...\n"), "(?s:.*)") + r"\s*\Z")


class ListenerTest(PageTest):
    def connect_from_outside(self, cluster, controller=lambda: None, wrap=lambda commands: commands):
        code = code_of(LISTENERS, "Connect from outside")
        self.save("cluster.yaml", cluster)
        self.save("client.yaml", code["yaml"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            typed = pool.submit(self.reader.type, wrap(code["sh"]))
            controller()
            self.check_output(typed.result(), code)

    def wait_for_all(self, kind, *arguments):
        return wait_until(lambda: len(found := self.items(kind, *arguments)) == SERVICES and found, 90, f"each {kind} exists")

    def set_status(self, kind, name, status):
        self.kubectl("patch", kind, name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))

    def test_node_ports(self):
        self.connect_from_outside(code_of(LISTENERS, "Use node ports")["yaml"])

    def test_load_balancers(self):
        def assign_addresses():
            for host, service in enumerate(self.wait_for_all("service", "--field-selector=spec.type=LoadBalancer"), 250):
                self.assertEqual(service["spec"]["loadBalancerSourceRanges"], [f"{SUBNET}.0/24"])
                self.set_status("service", service["metadata"]["name"], {"loadBalancer": {"ingress": [{"ip": f"{SUBNET}.{host}"}]}})

        self.connect_from_outside(code_of(LISTENERS, "Use load balancers")["yaml"].replace("203.0.113", SUBNET), assign_addresses)

    def test_a_gateway(self):
        crd = minimal_crd("gateway.networking.k8s.io", "TLSRoute")
        kubectl("create", "-f", "-", stdin=json.dumps(crd))
        self.addCleanup(kubectl, "delete", "crd", crd["metadata"]["name"])
        kubectl("wait", "--for=condition=Established", "crd", crd["metadata"]["name"])
        socketserver.ThreadingTCPServer.allow_reuse_address = True
        gateway = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 443), Passthrough))
        gateway.backends = {}
        threading.Thread(target=gateway.serve_forever, daemon=True).start()
        self.addCleanup(gateway.shutdown)

        def accept_routes():
            for route in self.wait_for_all("tlsroute"):
                (host,), (parent,) = route["spec"]["hostnames"], route["spec"]["parentRefs"]
                self.assertEqual((parent["name"], parent["namespace"]), ("edge", "gateways"))
                (backend,) = route["spec"]["rules"][0]["backendRefs"]
                service = wait_until(lambda name=backend["name"]: self.get("service", name), 60, "the route's Service exists")
                gateway.backends[host] = (service["spec"]["clusterIP"], backend["port"])
                conditions = [{"type": kind, "status": "True", "reason": kind, "observedGeneration": route["metadata"]["generation"]}
                              for kind in ("Accepted", "ResolvedRefs")]
                self.set_status("tlsroute", route["metadata"]["name"], {"parents": [{"parentRef": parent, "conditions": conditions}]})

        def with_names(commands):
            return "unshare --mount bash -ec " + shlex.quote(f"mount --bind hosts /etc/hosts\n{commands}")

        self.save("hosts", "".join(f"127.0.0.1 {name}.kafka.example.com\n" for name in ("bootstrap", "b0", "b1", "b2")))
        self.connect_from_outside(code_of(LISTENERS, "Use a Gateway")["yaml"], accept_routes, with_names)


class PluginTest(PageTest):
    def load_plugin_image(self, dockerfile, image):
        folder = self.reader.folder / "plugin"
        compile_lines(folder / "orders-connector")
        (folder / "orders-connector/lines").write_text("".join(line + "\n" for line in records(10)))
        (folder / "Dockerfile").write_text(dockerfile)
        run(["buildah", "bud", "--quiet", "--isolation", "chroot", "--format", "docker", "--from", connect_test.IMAGE, "-t", image, folder],
            timeout=connect_test.TIMEOUT)
        run(["buildah", "push", "--quiet", image, f"docker-archive:{folder}/image.tar:{image}"], timeout=connect_test.TIMEOUT)
        run([ROOT / "tests/e2e/cluster", "load", folder / "image.tar"], timeout=connect_test.TIMEOUT)

    def test_a_connector_runs_from_a_plugin_image(self):
        code = code_of(CONNECT, "Add a plugin")
        workers, connector = yaml.safe_load_all(code["yaml"])
        (plugin,) = workers["spec"]["plugins"]
        plugin["image"] = "localhost/orders-connector:1.0"
        workers["spec"] |= {"image": connect_test.IMAGE, "config": QUICK_WORKER}
        lines = lines_connector("orders", pathlib.Path("/mnt/plugins", plugin["name"], "lines"))["spec"]
        connector["spec"] |= {key: lines[key] for key in ("class", "config")}
        connect_test.load_image(self.reader.folder)
        self.load_plugin_image(code["dockerfile"], plugin["image"])
        self.start_cluster(manifest=CLUSTER)
        self.save("connect.yaml", yaml.safe_dump_all([workers, connector]))
        self.check_output(self.reader.type(code["sh"]), code)
        self.assertEqual(self.consume(10), records(10))


if __name__ == "__main__":
    unittest.main(verbosity=2)
