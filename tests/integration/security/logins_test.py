#!/usr/bin/env python3
"""TLS and SASL by hand: who gets in and as whom, logins that end, keys that change, and bad inputs B4, B47 and B49."""
import http.server
import json
import ssl
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire  # noqa: E402
import penstock  # noqa: E402
import secure  # noqa: E402
from penstock import wait_until  # noqa: E402
from secure import PASSWORD, Client, Identity, SecureBroker, Signer  # noqa: E402

UNSUPPORTED_MECHANISM, ILLEGAL_STATE, FAILED = 33, 34, 58


class Logins(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-"))

    def start(self, overrides=None):
        self.broker = SecureBroker(self.directory, {"connection.failed.authentication.delay.ms": 1, "penstock.log.level": "debug",
                                                    **(overrides or {})}).start()
        self.addCleanup(lambda: self.assertNotIn(PASSWORD, self.broker.log_path.read_text()))
        self.addCleanup(self.broker.stop)

    def connect(self, *arguments):
        return self.enterContext(self.broker.connect(*arguments))

    def takes(self, token):
        with self.broker.connect() as client:
            return client.log_in("OAUTHBEARER", secret=token)["ErrorCode"] == 0 and client.is_served()

    def test_a_refusal_does_not_say_which_half_was_wrong(self):
        self.start()
        for mechanism in secure.MECHANISMS[:3]:
            right, password, name = self.connect(), self.connect(), self.connect()
            self.assertEqual(right.log_in(mechanism)["ErrorCode"], 0)
            refusal = password.log_in(mechanism, secret="wrong")
            self.assertEqual(refusal["ErrorCode"], FAILED)
            self.assertEqual(name.log_in(mechanism, user="mallory\nforged"), refusal)
            self.assertEqual([one.is_served() for one in (right, password, name)], [True, False, False])
        self.assertRegex(self.broker.log_path.read_text(), 'SCRAM-SHA-512 as "alice": invalid password')
        self.assertNotIn("\nforged", self.broker.log_path.read_text())
        configs = right.call("DescribeConfigs", 4, IncludeSynonyms=True,
                             Resources=[{"ResourceType": 4, "ResourceName": "1", "ConfigurationKeys": None}])
        self.assertIn("plain.sasl.jaas.config", str(configs))
        self.assertNotIn(PASSWORD, str(configs))

    def test_before_the_login_nothing_is_answered_but_versions(self):
        self.start()
        for api in self.connect().call("ApiVersions", 0)["ApiKeys"]:
            if api["ApiKey"] not in (17, 18):
                client = self.connect()
                client.send(kafka_wire.request(api["ApiKey"], api["MaxVersion"], b"\0" + b"\1" * 64))
                self.assertEqual(client.ends(), b"", api)
        self.assertEqual(self.connect().call("SaslHandshake", 1, Mechanism="GSSAPI"),
                         {"ErrorCode": UNSUPPORTED_MECHANISM, "Mechanisms": list(secure.MECHANISMS)})
        twice, early, large, bare = (self.connect() for _ in range(4))
        for client in (twice, early, large):
            client.call("SaslHandshake", 1, Mechanism="PLAIN")
        self.assertEqual(twice.call("SaslHandshake", 1, Mechanism="PLAIN")["ErrorCode"], ILLEGAL_STATE)
        self.assertFalse(early.is_served())
        large.send(kafka_wire.int32(512 * 1024 + 1))
        self.assertEqual(large.ends(), b"")
        bare.call("SaslHandshake", 0, Mechanism="PLAIN")
        self.assertEqual(bare.ask(kafka_wire.frame(f"\0alice\0{PASSWORD}".encode())), b"")
        self.assertEqual(bare.say("more")["ErrorCode"], ILLEGAL_STATE)
        self.assertTrue(bare.is_served())

    def test_the_log_tells_of_a_client_at_the_wrong_port(self):
        self.start()
        with Client(self.broker.ports["SASL"]) as plain:
            self.assertFalse(plain.is_served())
        self.assertRaises(OSError, self.connect, "PLAINTEXT")
        self.assertRegex(self.broker.log_path.read_text(), "(?s)the listener requires TLS.*received a TLS handshake, but this listener does not use TLS")

    def test_a_login_ends_and_only_the_same_user_renews_it(self):
        self.start({"listener.name.sasl.plain.connections.max.reauth.ms": 2000})
        renewing, other, lasting, lazy = (self.connect() for _ in range(4))
        self.assertEqual(lasting.log_in("SCRAM-SHA-256")["SessionLifetimeMs"], 0)
        for client in (renewing, other, lazy):
            self.assertIn(client.log_in()["SessionLifetimeMs"], range(1, 2001))
        self.assertEqual(other.log_in(user="bob", secret="of-bob")["ErrorCode"], FAILED)
        self.assertFalse(other.is_served())
        wait_until(lambda: not lazy.is_served(), 30, "the login ends")
        renewing.log_in()
        self.assertTrue(renewing.is_served() and lasting.is_served())

    def test_a_certificate_gives_the_name_that_the_rules_make_of_it(self):
        self.start({"ssl.principal.mapping.rules": "RULE:^CN=([A-Z].*),O=tests$/$1/L", "super.users": "User:carol;User:ANONYMOUS",
                    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"})
        carol, dave, nameless = (Identity(self.directory, name, self.broker.authority) for name in ("Carol", "Dave", "eve"))
        expired = Identity(self.directory, "Old", self.broker.authority, days=0)
        foreign = Identity(self.directory, "Foreign", Identity(self.directory, "other"))
        is_super = lambda client: client.call("DescribeLogDirs", 4, Topics=[])["ErrorCode"] == 0  # noqa: E731
        for listener in ("MUTUAL", "EITHER"):
            self.assertEqual([is_super(self.connect(listener, own)) for own in (carol, dave)], [True, False])
            for own in (None, nameless, expired, foreign):
                self.assertFalse(self.connect(listener, own).is_served())
        self.assertFalse(self.connect("SASL", carol).is_served())
        both = self.connect("EITHER", carol)
        both.log_in("SCRAM-SHA-512")
        self.assertFalse(is_super(both))

    def test_new_certificates_count_at_once_and_broken_ones_never(self):
        self.start()
        before = self.connect()
        before.log_in()
        expired = Identity(self.directory, "old", self.broker.authority, days=0).both.read_text()
        for text, why in ((expired, "has expired"), (self.broker.identity.both.read_text() + "-----BEGIN CERTIFICATE-----\nMII", "truncated PEM block")):
            secure.replace(self.broker.identity.both, text)
            wait_until(lambda: why in self.broker.log_path.read_text(), 30, why)
        self.assertEqual(penstock.metrics(self.broker)["penstock_certificate_files_unusable"], 1)
        self.assertIn("broker", str(self.connect().socket.getpeercert()["subject"]))
        secure.replace(self.broker.identity.both, Identity(self.directory, "renewed", self.broker.authority, days=90).both.read_text())
        expiry = 'penstock_certificate_expiry_timestamp_seconds{listener="SASL"}'
        wait_until(lambda: penstock.metrics(self.broker)[expiry] > time.time() + 80 * 86400, 30, "it is read")
        self.assertIn("renewed", str(self.connect().socket.getpeercert()["subject"]))
        self.assertTrue(before.is_served())

    def test_only_a_token_that_is_right_in_everything_counts(self):
        self.start()
        token, now = self.broker.signer.token, time.time()
        self.assertTrue(self.takes(token()) and self.takes(token(aud="kafka")))
        self.assertIn(self.connect().log_in("OAUTHBEARER", secret=token(exp=now + 100))["SessionLifetimeMs"], range(1, 130_001))
        unsigned = lambda text: text[:text.rindex(".") + 1]  # noqa: E731
        for what, bad in {
                "expired": token(exp=now - 60), "endless": token(exp=None), "early": token(nbf=now + 600), "issuer": token(iss="x"),
                "audience": token(aud=["x"]), "no audience": token(aud=None), "no user": token(sub=7), "nobody": token(sub="ANONYMOUS"),
                "text": "x", "parts": "a.b.c",
                "none": unsigned(token({"alg": "none"})), "hmac": token({"alg": "HS256"}), "crit": token({"crit": ["x"]}),
                "changed": unsigned(token(sub="root")) + token().split(".")[2], "deep": secure.url64(b"[" * 40000) + ".e30.AA",
                "foreign": Signer(self.directory, "foreign", "ES256").token({"kid": "first"})}.items():
            self.assertFalse(self.takes(bad), what)

    def test_the_issuers_keys_are_followed_and_outlast_it(self):
        old, new = Signer(self.directory, "old", "PS256"), Signer(self.directory, "new", "ES256")
        keys = []

        class Issuer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                now = list(keys)
                self.send_response_only(200 if now else 503)
                self.end_headers()
                self.wfile.write(json.dumps({"keys": now}).encode())

        authority = Identity(self.directory, "of-sso")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(Identity(self.directory, "sso", authority).both)
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.start({"sasl.oauthbearer.jwks.endpoint.url": f"https://127.0.0.1:{server.server_port}/keys",
                    "sasl.oauthbearer.jwks.endpoint.refresh.ms": 1,
                    "listener.name.sasl.oauthbearer.sasl.jaas.config": secure.jaas("OAUTHBEARER", **secure.stores(authority))})
        self.assertFalse(self.takes(old.token()))
        for signer in (old, new):
            keys[:], token = [signer.jwk], signer.token()
            wait_until(lambda: self.takes(token), 30, "the key is fetched")
        failures = lambda: self.broker.log_path.read_text().count("HTTP status 503")  # noqa: E731
        before, keys[:] = failures(), []
        wait_until(lambda: failures() > before, 30, "the issuer is down")
        self.assertEqual((self.takes(old.token()), self.takes(token)), (False, True))


if __name__ == "__main__":
    unittest.main(verbosity=2)
