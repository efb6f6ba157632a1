"""The S3 back end behind a proxy, with redirects, and with the headers and pages of real buckets. Every server is a mock on loopback."""
import base64
import contextlib
import datetime
import http.server
import select
import socket
import ssl
import tempfile
import threading
import unittest

from credentials_test import ROLE, sts_reply
from mock_server import HANG, STORED, MockServer, error, reply
from store_tool import StoreTest

import secure
from isolation import isolate
from fake_s3 import EXPIRING_RULE, FakeS3


def setUpModule():
    isolate()


class Tunnel(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self):
        self.server.tunnels.append((self.path, self.headers["Proxy-Authorization"]))
        # The name is ignored, so that the proxy can reach only the servers of the test.
        with self.server.targets[int(self.path.rpartition(":")[2])]() as upstream, contextlib.suppress(OSError):
            self.wfile.write(b"HTTP/1.0 200 Connection established\r\n\r\n")
            other = {upstream: self.connection, self.connection: upstream}
            while True:
                source = select.select(list(other), [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                other[source].sendall(data)


class Proxies(StoreTest):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-objects-"))
        cls.ca = secure.Identity(directory, "ca")
        identity = secure.Identity(directory, "server", cls.ca, hosts="IP:127.0.0.1,DNS:s3.localhost,DNS:sts.localhost")
        cls.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        cls.tls.load_cert_chain(identity.certificate, identity.key)

    def setUp(self):
        super().setUp()
        self.s3, self.sts = MockServer(self, self.tls), MockServer(self, self.tls)
        self.s3.script(STORED)
        self.proxy = self.start_proxy()

    def start_proxy(self, tls=None):
        proxy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tunnel))
        if tls:
            proxy.socket = tls.wrap_socket(proxy.socket, server_side=True)
        proxy.tunnels, proxy.address = [], f"127.0.0.1:{proxy.server_port}"
        proxy.targets = {one.server_port: lambda one=one: socket.create_connection(one.server_address) for one in (self.s3, self.sts)}
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        self.addCleanup(proxy.shutdown)
        return proxy

    def behind(self, variables, host="s3.localhost", **changes):
        return self.open(f"https://{host}:{self.s3.server_port}", variables, ca_file=self.ca.certificate, **changes)

    def test_s3_and_sts_are_reached_through_one_tunnel_each(self):
        (self.directory / "token").write_text("canary.token")
        self.sts.script(sts_reply(1))
        store = self.behind({"HTTPS_PROXY": f"http://me:canary%40@{self.proxy.address}", "AWS_ROLE_ARN": ROLE,
                             "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.directory / "token")},
                            credentials="web-identity", sts_endpoint=f"https://sts.localhost:{self.sts.server_port}")
        self.assertEqual([store.call("upload", "a", self.sparse_file(1 << 20))[0] for _ in range(2)], ["ok", "ok"])
        basic = "Basic " + base64.b64encode(b"me:canary@").decode()
        self.assertEqual(self.proxy.tunnels,
                         [(f"sts.localhost:{self.sts.server_port}", basic), (f"s3.localhost:{self.s3.server_port}", basic)])
        self.assertEqual([request.headers["Proxy-Authorization"] for request in self.s3.requests], [None, None])

    def test_a_proxy_with_tls(self):
        proxy = self.start_proxy(self.tls)
        self.assertEqual(self.behind({"https_proxy": f"https://{proxy.address}"}).call("put", "a", "x")[0], "ok")
        self.assertEqual(len(proxy.tunnels), 1)

    def test_the_certificate_is_verified_for_the_server(self):
        store = self.behind({"HTTPS_PROXY": self.proxy.address}, "other.localhost")
        self.assert_fails(store.call("put", "a", "x"), "unavailable", "hostname mismatch")

    def test_no_proxy_loopback_and_plain_http_are_direct(self):
        plain = MockServer(self)
        plain.script(STORED)
        variables = {"HTTPS_PROXY": self.proxy.address, "HTTP_PROXY": self.proxy.address}
        for store in (self.behind({**variables, "NO_PROXY": "a.localhost, s3.localhost"}), self.behind(variables, "127.0.0.1"),
                      self.open(f"http://s3.localhost:{plain.server_port}", variables)):
            self.assertEqual(store.call("put", "a", "x")[0], "ok")
        self.assertEqual(self.proxy.tunnels, [])

    def test_a_failing_proxy_is_named_and_not_bypassed(self):
        proxy = MockServer(self)
        address = f"127.0.0.1:{proxy.server_port}"
        proxy.script(reply(407))
        self.assert_fails(self.behind({"HTTPS_PROXY": f"me:canary@{address}"}).call("put", "a", "x"), "unavailable",
                          f"through the proxy {address}: the proxy responded with HTTP 407")
        proxy.script(HANG)
        self.assert_fails(self.behind({"HTTPS_PROXY": address}, timeout_ms=100, attempts=1).call("put", "a", "x"), "timed_out", "proxy")
        self.assert_fails(self.behind({"HTTPS_PROXY": f"socks5://me:canary@{address}"}).call("put", "a", "x"), "unavailable", "HTTPS_PROXY")
        self.assertEqual(self.s3.requests, [])

    def test_a_redirect_never_gives_up_tls(self):
        plain = MockServer(self)
        self.s3.script(reply(307, Location=f"{plain.endpoint}/kafka/a"))
        self.assert_fails(self.behind({}).call("put", "a", "x"), "invalid_request", "from https to http")
        self.assertEqual(plain.requests, [])


class Redirects(StoreTest):
    def setUp(self):
        super().setUp()
        self.first, self.second = MockServer(self), MockServer(self)
        self.store = self.open(self.first.endpoint)

    def test_the_body_is_sent_again_and_the_location_is_not_kept(self):
        self.first.script(reply(307, Location=f"{self.second.endpoint}/a", reads_body=False), STORED)
        self.second.script(STORED)
        self.assertEqual(self.store.call("upload", "a", self.sparse_file(16 << 20))[0], "ok")
        self.assertEqual(self.store.call("put", "a", "x")[0], "ok")
        self.assertEqual([len(request.body) for request in self.second.requests], [16 << 20])

    def test_a_listing_keeps_its_query(self):
        self.first.script(reply(307, Location=f"{self.second.endpoint}/?prefix=other"))
        self.second.script(reply(200, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"))
        self.assertEqual(self.store.call("list", "a", "next"), ("ok", "0"))
        self.assertRegex(self.second.requests[0].target, r"^/\?continuation-token=next&.*&prefix=a$")

    def test_a_loop_ends(self):
        self.first.script(reply(307, Location="/kafka/a"))
        self.assert_fails(self.store.call("get", "a"), "unavailable", "redirected more than 3 times")
        self.assertEqual(len(self.first.requests), 16)

    def test_another_object_or_region_is_not_followed(self):
        for response, fault in [(reply(307, Location=f"{self.second.endpoint}/login?next=/kafka/a"), "invalid_request"),
                                (reply(307, Location=f"{self.second.endpoint}/kafka/a?b=%"), "invalid_request"),
                                (reply(307), "invalid_request"),
                                (reply(307, Location=f"{self.second.endpoint}/kafka/a", x_amz_bucket_region="us-west-2"), "wrong_region")]:
            self.first.script(response)
            self.assert_fails(self.store.call("get", "a"), fault)
        self.assertEqual(self.second.requests, [])


class Buckets(StoreTest):
    def test_only_uploads_request_encryption(self):
        server = MockServer(self)
        for changes, expected in [({}, (None, None)), ({"encryption": "sse-s3"}, ("AES256", None)),
                                  ({"encryption": "sse-kms"}, ("aws:kms", None)),
                                  ({"encryption": "dsse-kms", "kms_key_id": "alias/kafka"}, ("aws:kms:dsse", "alias/kafka"))]:
            server.script(error(403, "AccessDenied"))
            store = self.open(server.endpoint, **changes)
            for words in [("put", "a", "x"), ("get", "a"), ("head", "a"), ("list", "a"), ("delete", "a", "b")]:
                store.call(*words)
            name = "x-amz-server-side-encryption"
            self.assertEqual([(request.headers[name], request.headers[f"{name}-aws-kms-key-id"]) for request in server.requests],
                             [expected] + [(None, None)] * 4)
        server.script(error(400, "KMS.ThrottlingException"), STORED)
        self.assertEqual(store.call("put", "a", "x")[0], "ok")

    def test_the_check_reads_past_empty_pages(self):
        bucket = FakeS3(self.addCleanup)
        store = self.open(bucket.endpoint)
        bucket.is_write_once = True
        for _ in range(3):
            self.assert_fails(store.call("check"), "denied", "delete ")
        bucket.is_write_once = False
        bucket.objects = {key: (content, time - datetime.timedelta(hours=2)) for key, (content, time) in bucket.objects.items()}
        self.assertEqual(store.call("check"), ("ok", ""))
        self.assertEqual(bucket.objects, {})

    def test_versioning_and_its_lifecycle_rule_are_detected(self):
        bucket = FakeS3(self.addCleanup)
        store = self.open(bucket.endpoint)
        for bucket.version_id, expected in [(None, ""), ("null", ""), ("3HL4kqtJ", "versioned")]:
            self.assertEqual(store.call("check"), ("ok", expected))
        self.assertEqual(store.call("lifecycle"), ("ok", "false"))
        bucket.lifecycle = 200, EXPIRING_RULE.encode(), {}
        self.assertEqual(store.call("lifecycle"), ("ok", "true"))


if __name__ == "__main__":
    unittest.main()
