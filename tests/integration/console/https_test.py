#!/usr/bin/env python3
"""The console's own TLS, and logins by OAuth tokens."""
import http.client
import shutil
import socket
import sys
import tempfile
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from console import ask, create_topics, token_console  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402
from secure import PASSWORD, Identity, SecureBroker, Signer, replace  # noqa: E402


class HttpsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.mkdtemp(prefix="penstock-https-")
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.broker = SecureBroker(cls.directory, {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                                  "super.users": "User:ANONYMOUS;User:alice"}).start()
        cls.addClassCleanup(cls.broker.stop)
        create_topics(cls.broker, ["orders"])

    def identity(self, name):
        return Identity(self.directory, name, self.broker.authority, hosts="DNS:localhost")

    def start(self, *options):
        self.own = self.identity("old")
        console = token_console(self.broker, self.own, *options)
        self.addCleanup(console.stop)
        return console

    def test_it_speaks_only_tls_and_takes_a_renewed_certificate_once_it_is_whole(self):
        console = self.start("SCRAM-SHA-512")
        address = console.url.removeprefix("https://")
        session = console.call("login", user="alice", password=PASSWORD)[1]["token"]
        self.assertRaises((OSError, http.client.HTTPException), ask, address, "session")
        self.assertEqual([console.call("topics", session, {"Origin": f"{scheme}://{address}"})[0] for scheme in ("https", "http")], [200, 403])

        def shown():
            with console.tls.wrap_socket(socket.create_connection(address.split(":")), server_hostname="localhost") as connection:
                return connection.getpeercert()["subject"][1][0][1]
        new = self.identity("new")
        replace(self.own.certificate, new.certificate.read_text())
        until = time.monotonic() + 3  # It reads them every 2 s.
        wait_until(lambda: self.assertEqual(shown(), "old") or time.monotonic() > until, 60, "half a pair is not taken")
        replace(self.own.key, new.key.read_text())
        wait_until(lambda: shown() == "new", 60, "the new one is shown")
        self.assertEqual(console.call("topics", session)[0], 200, "the session has lasted")

    def test_it_does_not_start_with_what_is_no_pair(self):
        one, other = self.identity("one"), self.identity("other")
        for options, told in ((("--tls-cert", one.certificate), "each with a file"), (("--allow-tokens",), "that enable SASL"),
                              (("--tls-cert", one.certificate, "--tls-key", other.key), "--tls-cert and --tls-key: "),
                              (("--tls-cert", one.certificate, "--tls-key", "missing.key"), "missing.key")):
            refused = run([BIN / "penstock", "console", "--listen", "127.0.0.1:0", *options], check=False)
            self.assertIn(told, refused.stderr)
            self.assertNotEqual(refused.returncode, 0)

    def test_a_token_logs_in_as_its_user_for_as_long_as_it_is_valid(self):
        console, signer = self.start("OAUTHBEARER"), self.broker.signer

        def log_in(token):
            return ask(console.url.removeprefix("https://"), "login", {"token": token}, tls=console.tls)
        for user, topics in (("alice", ["orders"]), ("bob", [])):
            session = log_in(signer.token(sub=user))[1]["token"]
            self.assertEqual(console.call("session", session)[1]["user"], user)
            self.assertEqual([row[0] for row in console.call("topics", session)[1]["topics"]], topics)
        for token, status in ((Signer(self.directory, "forger").token({"kid": "first"}), 401), (signer.token(aud="another"), 401),
                              (signer.token(exp=1), 401), ("opaque", 401), (signer.token() + "\1x=y", 400), ("", 400), (7, 400)):
            self.assertEqual(log_in(token)[0], status, token)
        self.assertEqual(console.call("login", user="alice", password=signer.token(sub="bob"))[0], 400, "bob is not called alice")
        session = wait_until(lambda: log_in(signer.token(exp=int(time.time()) + 3))[1].get("token"), 60, "a short one is taken")
        wait_until(lambda: console.call("topics", session)[0] == 401, 60, "the session ends with it")

    def test_tokens_beside_passwords_only_when_allowed(self):
        for options, status in (((), 400), (("--allow-tokens",), 200)):
            console = self.start("SCRAM-SHA-512", *options)
            self.assertEqual(ask(console.url.removeprefix("https://"), "login", {"token": self.broker.signer.token()}, tls=console.tls)[0], status)
            self.assertEqual(console.call("login", user="alice", password=PASSWORD)[0], 200)


if __name__ == "__main__":
    unittest.main(verbosity=2)
