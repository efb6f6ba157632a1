"""The CLI and the operator reach an API server wherever kubectl does: proxies, server names, IPv6 and exec plugins.

The name api.test is never resolved. The test's proxies connect every request to the test's server on loopback.
"""
import base64
import contextlib
import http.server
import json
import os
import pathlib
import select
import shutil
import socket
import socketserver
import subprocess
import tempfile
import threading
import unittest

from harness import BIN, PATIENCE, Client, kubeconfig, wait_until
from tls_test import Authority, data, server_context

TOPIC = "apiVersion: penstock.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: a}\nspec: {clusterRef: {name: demo}}\n"
BASIC = "Basic " + base64.b64encode(b"me:p@ss").decode()
# Prints the next of the prepared statuses on each run, and then repeats the last one.
PLUGIN = """#!/bin/sh
cd "$(dirname "$0")"
echo "$KUBERNETES_EXEC_INFO" >>runs
head -n "$(wc -l <runs)" statuses | tail -n 1
"""


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, host, handler, tls):
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, 0), handler)
        self.tls, self.port, self.seen = tls, self.server_address[1], []

    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) if self.tls else request as stream:
            super().finish_request(stream, client_address)


class Api(http.server.BaseHTTPRequestHandler):
    """Serves `server.objects` by plural, and rejects the token "revoked"."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        sent = self.rfile.read(int(self.headers["Content-Length"] or 0))
        certificate = self.connection.getpeercert() if self.server.tls else None
        identity = certificate["subject"][0][0][1] if certificate else self.headers["Authorization"]
        self.server.seen.append({"path": self.path, "identity": identity, **self.headers})
        if "watch=true" in self.path:
            self.send_response(200)
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            event = json.dumps({"type": "ADDED", "object": {"metadata": {"name": "watched", "resourceVersion": "2"}}}) + "\n"
            self.wfile.write(f"{len(event):x}\r\n{event}\r\n".encode())
            return
        items = self.server.objects.get(self.path.split("?")[0].split("/")[-1], [])
        body = sent or json.dumps({"metadata": {"resourceVersion": "1"}, "items": items}).encode()
        self.send_response(401 if identity == "Bearer revoked" else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PATCH = respond

    def log_message(self, *_):
        pass


class Proxy(socketserver.StreamRequestHandler):
    """An HTTP and SOCKS5 proxy that requires the user me:p@ss. It records each target in `server.seen`."""
    rbufsize = 0

    def handle(self):
        first = self.rfile.read(1)
        forwarded = self.socks() if first == b"\x05" else self.http(first)
        if forwarded is None:
            return
        with socket.create_connection(("127.0.0.1", self.server.target)) as target:
            target.sendall(forwarded)
            peers = {self.connection: target, target: self.connection}
            while True:
                has_pending = self.server.tls and self.connection.pending()
                for source in [self.connection] if has_pending else select.select(list(peers), [], [])[0]:
                    if not (chunk := source.recv(65536)):
                        return
                    peers[source].sendall(chunk)

    def counted(self):
        return self.rfile.read(self.rfile.read(1)[0])

    def socks(self):
        if 2 not in self.counted():
            self.wfile.write(b"\x05\xff")
            return None
        self.wfile.write(b"\x05\x02")
        is_valid = (self.rfile.read(1), self.counted(), self.counted()) == (b"\x01", b"me", b"p@ss")
        self.wfile.write(b"\x01\x00" if is_valid else b"\x01\x01")
        if not is_valid:
            return None
        is_name = self.rfile.read(4)[3] == 3
        host = self.counted().decode() if is_name else f"[{socket.inet_ntop(socket.AF_INET6, self.rfile.read(16))}]"
        self.server.seen.append(f"{host}:{int.from_bytes(self.rfile.read(2), 'big')}")
        self.wfile.write(b"\x05\x00\x00\x01" + bytes(6))
        return b""

    def http(self, head):
        while not head.endswith(b"\r\n\r\n") and (line := self.rfile.readline()):
            head += line
        if BASIC.encode() not in head:
            self.wfile.write(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
            return None
        method, target, _ = head.decode().split(" ", 2)
        self.server.seen.append(target)
        if method != "CONNECT":
            return head
        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        return b""


class ConnectTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-connect-"))
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        cls.ca = Authority(directory, "root")
        cls.certificate = cls.ca.issue("server", "DNS:api.test,IP:::1")
        cls.loopback_certificate = cls.ca.issue("loopback", "IP:127.0.0.1")

    def setUp(self):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="penstock-connect-"))
        self.addCleanup(shutil.rmtree, self.home, ignore_errors=True)
        self.config = self.home / "config"
        self.api = self.serve(Api, server_context(self.certificate))

    def serve(self, handler, tls=None, host="127.0.0.1"):
        server = Server(host, handler, tls)
        server.objects = {}
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def proxy(self, scheme="http"):
        proxy = self.serve(Proxy, server_context(self.loopback_certificate) if scheme == "https" else None)
        proxy.target, proxy.url = self.api.port, f"{scheme}://me:p%40ss@127.0.0.1:{proxy.port}"
        return proxy

    def configure(self, server, cluster=None, user=None):
        trusted = {"certificate-authority-data": data(self.ca.pem)}
        self.config.write_text(kubeconfig(server, trusted | (cluster or {}), user or {"token": "t"}))

    def penstock(self, *words, status=0, stdin=TOPIC, **variables):
        """By default it applies a topic, which takes three requests."""
        done = subprocess.run([BIN / "penstock", *(words or ("apply", "-f", "-")), "--kubeconfig", self.config], input=stdin, text=True,
                              capture_output=True, timeout=PATIENCE, env={"PATH": os.environ["PATH"], "HOME": str(self.home), **variables})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr

    def client(self):
        """The operator's client, without retries."""
        client = Client("--kubeconfig", self.config, "--attempts", "1", "--call-timeout-ms", "10000")
        self.addCleanup(client.stop)
        return client

    def identities(self):
        return [request["identity"] for request in self.api.seen]

    def use_plugin(self, *statuses, **fields):
        version = "client.authentication.k8s.io/v1"
        lines = [json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": status}) + "\n" for status in statuses]
        (self.home / "statuses").write_text("".join(lines))
        (self.home / "login").write_text(PLUGIN)
        (self.home / "login").chmod(0o700)
        plugin = {"apiVersion": version, "command": "./login", "interactiveMode": "Never", **fields}
        self.configure(f"https://127.0.0.1:{self.api.port}", {"tls-server-name": "api.test"}, {"exec": plugin})

    def plugin_runs(self):
        return [json.loads(line) for line in (self.home / "runs").read_text().splitlines()]

    def test_proxy_url_and_https_proxy(self):
        for scheme in ("http", "https", "socks5"):
            for authority in ("api.test:6443", "[::1]:6443"):
                proxy = self.proxy(scheme)
                self.configure(f"https://{authority}/prefix/", {"proxy-url": proxy.url})
                self.penstock(HTTPS_PROXY="127.0.0.1:1", NO_PROXY="*")
                self.assertEqual(set(proxy.seen), {authority}, scheme)
                self.assertEqual((self.api.seen[-1]["Host"], self.api.seen[-1]["path"][:13]), (authority, "/prefix/apis/"))
                self.assertNotIn("Proxy-Authorization", self.api.seen[-1])
        self.configure("https://api.test")
        for variable in ("HTTPS_PROXY", "https_proxy"):
            proxy = self.proxy()
            self.penstock(**{variable: proxy.url.removeprefix("http://")}, NO_PROXY=".api.test,api.test:1")
            self.assertEqual(set(proxy.seen), {"api.test:443"})

    def test_a_plain_http_server_behind_a_proxy(self):
        self.api = self.serve(Api)
        self.configure("api.test:8080")
        for scheme, target in (("http", "http://api.test:8080/apis/"), ("socks5", "api.test:8080")):
            proxy = self.proxy(scheme)
            self.penstock(HTTP_PROXY=proxy.url)
            self.assertTrue(proxy.seen[0].startswith(target), proxy.seen)

    def test_no_token_crosses_a_proxy_unencrypted(self):
        self.api = self.serve(Api)
        self.configure("http://api.test:8080")
        self.penstock(HTTP_PROXY=self.proxy().url)
        self.configure("http://api.test:8080", {"proxy-url": self.proxy("socks5").url})
        self.penstock()
        self.assertEqual(set(self.identities()), {None})

    def test_large_bodies_and_watches_pass_through_a_proxy(self):
        self.configure("https://api.test", {"proxy-url": self.proxy("https").url})
        client = self.client()
        large = {"metadata": {"name": "a", "namespace": "default"}, "data": {"a": "x" * 1_000_000}}
        self.assertEqual(client.ok("apply", kind="ConfigMap", object=large), large)
        client.ok("inform", kind="ConfigMap")
        wait_until(lambda: any(change["name"] == "watched" for change in client.changes), PATIENCE, "the watch event")

    def test_a_failure_names_the_proxy_and_the_cause(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            for url, cause in ((self.proxy().url.replace("p%40ss", "wrong"), "407"),
                               (self.proxy("socks5").url.replace("p%40ss", "wrong"), "rejected the user name or password"),
                               (self.proxy("https").url.replace("127.0.0.1", "localhost"), "certificate verification failed"),
                               (f"http://127.0.0.1:{closed.getsockname()[1]}", "Connection refused")):
                self.configure("https://api.test", {"proxy-url": url})
                error = self.client().call("list", kind="ConfigMap")["what"]
                self.assertRegex(error, f"api.test:443 through proxy .*{cause}")
                self.assertNotIn("wrong", error)

    def test_the_certificate_is_verified_behind_a_proxy(self):
        self.configure("https://other.test", {"proxy-url": self.proxy().url})
        self.assertIn("hostname mismatch", self.client().call("list", kind="ConfigMap")["what"])
        self.assertEqual(self.api.seen, [])

    def test_the_relay_does_not_serve_other_processes(self):
        proxy = self.proxy()
        self.configure("https://api.test", {"proxy-url": proxy.url})
        client = self.client()
        client.ok("list", kind="ConfigMap")
        descriptors = pathlib.Path(f"/proc/{client.process.pid}/fd").iterdir()
        sockets = {os.readlink(descriptor) for descriptor in descriptors}
        rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
        (port,) = [int(row[1].split(":")[1], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets]
        with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE) as other:
            self.assertEqual(other.recv(1), b"")
        self.assertEqual(len(proxy.seen), 1)

    def add_running_broker(self):
        running = {"containerStatuses": [{"name": "b", "state": {"running": {"startedAt": "t"}}}]}
        container = {"name": "b", "env": [{"name": "PENSTOCK_LOOPBACK_LISTENER"}]}
        self.api.objects = {"kafkaclusters": [{"metadata": {"name": "demo"}}],
                            "pods": [{"metadata": {"name": "demo-0"}, "spec": {"containers": [container]}, "status": running}]}

    @unittest.skipUnless(shutil.which("kubectl"), "kubectl forwards the ports")
    def test_a_tunnel_reuses_the_login_of_the_plugin(self):
        self.add_running_broker()
        self.use_plugin({"token": "first"}, {"token": "second"})
        self.assertIn("kubectl port-forward to pod demo-0", self.penstock("topics", status=1))
        self.assertEqual(len(self.plugin_runs()), 1)
        of_kubectl = {request["identity"] for request in self.api.seen if request["User-Agent"].startswith("kubectl/")}
        self.assertEqual(of_kubectl, {self.identities()[0]})

    @unittest.skipUnless(shutil.which("kubectl"), "kubectl forwards the ports")
    def test_a_tunnel_uses_the_proxy(self):
        self.add_running_broker()
        self.configure("https://api.test")
        self.assertIn("kubectl port-forward to pod demo-0", self.penstock("topics", status=1, HTTPS_PROXY=self.proxy().url))
        # The Google Cloud SDK's kubectl first asks for the server's version, as kubectl-dispatcher.
        agents = {request["User-Agent"].split("/")[0] for request in self.api.seen}
        self.assertEqual(agents - {"kubectl-dispatcher"}, {"penstock", "kubectl"})

    def test_tls_server_name_is_sent_and_verified(self):
        names = []
        self.api.tls.sni_callback = lambda _socket, name, _context: names.append(name)
        server = f"https://127.0.0.1:{self.api.port}"
        self.configure(server, {"tls-server-name": "api.test"})
        self.penstock(HTTPS_PROXY="127.0.0.1:1")
        self.assertEqual((set(names), self.api.seen[0]["Host"]), ({"api.test"}, f"127.0.0.1:{self.api.port}"))
        self.configure(server, {"tls-server-name": "other.test"})
        self.assertIn("hostname mismatch", self.client().call("list", kind="ConfigMap")["what"])

    def test_an_ipv6_server(self):
        secure, plain = self.serve(Api, server_context(self.certificate), "::1"), self.serve(Api, host="::1")
        for server, prefix in ((secure, "https://"), (plain, "")):
            self.configure(f"{prefix}[::1]:{server.port}")
            self.penstock()
            self.assertEqual((server.seen[0]["Host"], server.seen[0]["identity"]), (f"[::1]:{server.port}", "Bearer t" if prefix else None))

    def test_the_cluster_ca_may_be_an_intermediate(self):
        issuers = [Authority(self.home, name) for name in ("intermediate", "sibling")]
        for issuer in issuers:
            subprocess.run(["openssl", "x509", "-in", issuer.pem, "-CA", self.ca.pem, "-CAkey", self.ca.key, "-out", issuer.pem],
                           check=True, capture_output=True)
        api = self.serve(Api, server_context(issuers[0].issue("server", "IP:127.0.0.1")))
        for issuer, is_trusted in zip(issuers, (True, False), strict=True):
            self.configure(f"https://127.0.0.1:{api.port}", {"certificate-authority-data": data(issuer.pem)})
            self.assertEqual("ok" in self.client().call("list", kind="ConfigMap"), is_trusted)

    def test_an_expired_token_is_replaced(self):
        self.use_plugin({"token": "old", "expirationTimestamp": "2001-01-01T00:00:00Z"},
                        {"token": "new", "expirationTimestamp": "2999-01-01T00:00:00Z"}, provideClusterInfo=True)
        self.penstock()
        self.assertEqual((self.identities(), len(self.plugin_runs())), (["Bearer new"] * 3, 2))
        self.assertEqual(self.plugin_runs()[0]["spec"]["cluster"]["tls-server-name"], "api.test")

    def test_a_rejected_token_is_replaced_once(self):
        self.use_plugin({"token": "revoked"}, {"token": "new"}, {"token": "revoked"})
        self.penstock()
        self.assertEqual(self.identities(), ["Bearer revoked"] + ["Bearer new"] * 3)
        self.assertIn("401", self.penstock(status=1))
        self.assertEqual(len(self.plugin_runs()), 4)

    def test_an_expired_client_certificate_is_replaced(self):
        self.api.tls = server_context(self.certificate, self.ca)
        old, new = ({"clientCertificateData": pem.read_text(), "clientKeyData": key.read_text()}
                    for pem, key in map(self.ca.issue, ("old", "new")))
        old["expirationTimestamp"] = "2001-01-01T00:00:00Z"
        self.use_plugin(old, old, new)
        self.penstock()
        self.assertEqual(self.identities(), ["old", "new", "new"])

    def test_a_missing_plugin_is_reported_with_its_hint(self):
        self.use_plugin(command="./missing", installHint="Install it first.")
        self.assertRegex(self.penstock(status=1), "exec plugin .*missing.*\nInstall it first.")


if __name__ == "__main__":
    unittest.main()
