#!/usr/bin/env python3
"""The forms of JWKS and of its endpoint that Kafka accepts."""
import contextlib
import http.server
import json
import pathlib
import ssl
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import secure
from penstock import wait_until
from secure import Identity, SecureBroker, Signer, url64


class Jwks(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.authority = Identity(self.directory, "of-sso")
        self.keys, self.redirects, self.requests = [], {}, []

    def serve(self, scheme):
        test = self

        class Issuer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                test.requests.append((scheme, self.path))
                status, location = test.redirects.get(self.path, (200, None))
                self.send_response_only(status)
                if location:
                    self.send_header("Location", location)
                with contextlib.suppress(OSError):
                    self.end_headers()
                    self.wfile.write(json.dumps({"keys": test.keys}).encode())

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        if scheme == "https":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(Identity(self.directory, "sso", self.authority).both)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"{scheme}://127.0.0.1:{server.server_port}"

    def start(self, url, refresh_ms=1):
        self.broker = SecureBroker(self.directory, {
            "sasl.oauthbearer.jwks.endpoint.url": url, "sasl.oauthbearer.jwks.endpoint.refresh.ms": refresh_ms,
            "connection.failed.authentication.delay.ms": 1,
            "listener.name.sasl.oauthbearer.sasl.jaas.config": secure.jaas("OAUTHBEARER", **secure.stores(self.authority))}).start()
        self.addCleanup(self.broker.stop)

    def accepts(self, token):
        with self.broker.connect() as client:
            return client.log_in("OAUTHBEARER", secret=token)["ErrorCode"] == 0

    def test_redirects_are_followed_but_bounded_and_never_to_http(self):
        signer = Signer(self.directory, "key", "ES256")
        plain, secured = self.serve("http"), self.serve("https")
        self.keys = [signer.jwk]
        self.redirects = {"/old": (301, "/a/b"), "/a/b": (307, f"{secured}/c/d"), "/c/d": (302, "keys?e")}
        self.start(f"{plain}/old")
        token = signer.token()
        wait_until(lambda: self.accepts(token), 30, "the JWKS is fetched")
        self.assertIn(("https", "/c/keys?e"), self.requests)
        for location, error in ((f"{plain}/downgraded", "refusing a redirect from https to http"), ("d", "more than 20 redirects")):
            self.redirects["/c/d"] = (302, location)
            wait_until(lambda: error in self.broker.log_path.read_text(), 60, error)
        self.assertNotIn(("http", "/downgraded"), self.requests)
        self.assertTrue(self.accepts(token))

    def test_a_storm_of_unknown_keys_does_not_reach_the_issuer(self):
        signer = Signer(self.directory, "key", "ES256")
        self.keys = [signer.jwk]
        valid, unknown = signer.token(), Signer(self.directory, "other", "ES256").token()
        self.start(self.serve("http"), refresh_ms=3_600_000)
        wait_until(lambda: self.accepts(valid), 30, "the JWKS is fetched")
        before, started = len(self.requests), time.monotonic()
        for _ in range(20):
            self.assertFalse(self.accepts(unknown))
            self.assertTrue(self.accepts(valid))
        wait_until(lambda: len(self.requests) > before, 60, "the JWKS is fetched again")
        self.assertLessEqual(len(self.requests) - before, 2 + (time.monotonic() - started) // 10)

    def test_keys_beyond_the_limit_are_reported(self):
        signer = Signer(self.directory, "key", "ES256")
        path = self.directory / "keys.json"
        path.write_text(json.dumps({"keys": [signer.jwk] * 101}))
        self.start(path.as_uri())
        wait_until(lambda: "The JWKS has more than 100 signing keys" in self.broker.log_path.read_text(), 30, "the broker warns")

    def short_coordinate_signer(self):
        """The x coordinate of the public key for the private key 379 begins with a zero byte."""
        signer = Signer(self.directory, "short", "ES256")
        der = bytes.fromhex("30310201010420") + (379).to_bytes(32, "big") + bytes.fromhex("a00a06082a8648ce3d030107")
        secure.openssl("ec", "-inform", "DER", "-out", signer.key, content=der)
        point = secure.openssl("pkey", "-in", signer.key, "-pubout", "-outform", "DER")[-64:]
        self.assertEqual(point[0], 0)
        signer.jwk |= {"x": url64(point[1:32]), "y": url64(b"\0" + point[32:])}
        return signer

    def test_keys_are_selected_by_id_type_and_algorithm(self):
        names = ("RS256", "PS256", "ES256", "Ed25519")
        shared = [Signer(self.directory, name, name) for name in names]
        single, short = Signer(self.directory, "single", "Ed448"), self.short_coordinate_signer()
        keys = [{**signer.jwk, "kid": "shared", "alg": signer.header["alg"]} for signer in shared] + [single.jwk, short.jwk]
        path = self.directory / "keys.json"
        path.write_text(json.dumps({"keys": keys}))
        self.start(path.as_uri())
        tokens = {name: signer.token({"kid": "shared"}) for name, signer in zip(names, shared)}
        for name, token in {**tokens, "Ed448": single.token(), "short": short.token(), "no kid": shared[1].token({"kid": None})}.items():
            with self.subTest(name):
                self.assertTrue(self.accepts(token))
                self.assertFalse(self.accepts(token[:-8] + ("B" if token[-8] == "A" else "A") + token[-7:]))
        self.assertFalse(self.accepts(shared[3].token({"kid": "single"})))
        self.assertFalse(self.accepts(single.token({"alg": "none"})))


if __name__ == "__main__":
    unittest.main(verbosity=2)
