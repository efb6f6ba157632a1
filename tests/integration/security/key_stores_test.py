#!/usr/bin/env python3
"""Key stores and trust stores from keytool and openssl, in the broker and in the tools.

With PENSTOCK_TEST_ALL=1, Kafka's own tool must get the same result from each client configuration.
"""
import os
import pathlib
import shutil
import ssl
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock
from ports import free_port
from secure import Client, Identity, openssl, stores, tls

STORE_PASSWORD, KEY_PASSWORD = "canary-of-store", "canary-of-key"


def keytool(*arguments):
    penstock.run(["keytool", "-J-XX:TieredStopAtLevel=1", "-J-Dkeystore.pkcs12.legacy", "-noprompt", *arguments])


def key_store(path, store_type="JKS", password=STORE_PASSWORD, key_password=None):
    values = {"ssl.keystore.type": store_type, "ssl.keystore.location": path, "ssl.keystore.password": password,
              "ssl.key.password": key_password}
    return {name: value for name, value in values.items() if value is not None}


def trust_store(path, store_type="JKS", password=None):
    return {name.replace("keystore", "truststore"): value for name, value in key_store(path, store_type, password).items()}


class KeyStores(unittest.TestCase):
    """The root CA signs an intermediate CA, which signs `app`. Only `app` may list ACLs."""

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        cls.root = Identity(cls.directory, "root")
        cls.issuer = Identity(cls.directory, "issuer", cls.root, is_ca=True)
        cls.app = Identity(cls.directory, "app", cls.issuer)
        cls.app.both.write_text(cls.app.both.read_text() + cls.issuer.certificate.read_text())
        cls.make_stores()
        cls.listeners = {
            "jks": {**key_store(cls.jks, "jks", key_password=KEY_PASSWORD), **trust_store(cls.trust_jks)},
            "legacy": {**key_store(cls.rc2, "Pkcs12"), **trust_store(cls.trust_p12, "JKS", STORE_PASSWORD),
                       "ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1"},
            "several": {**key_store(cls.several, "PKCS12"), **stores(cls.issuer)},
            "both": {**key_store(cls.rc2), **trust_store(cls.rc2, "PKCS12", STORE_PASSWORD)}}
        cls.ports = {name: free_port() for name in ("plaintext", "controller", *cls.listeners)}
        cls.broker = penstock.Broker(cls.directory, {
            "listeners": ",".join(f"{name.upper()}://127.0.0.1:{port}" for name, port in cls.ports.items()),
            "listener.security.protocol.map": ",".join(f"{name}:{'SSL' if name in cls.listeners else 'PLAINTEXT'}" for name in cls.ports),
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS;User:CN=app,O=tests", "ssl.client.auth": "required",
            **{f"listener.name.{name}.{key}": value for name, values in cls.listeners.items() for key, value in values.items()}})
        cls.broker.start()
        cls.addClassCleanup(cls.broker.stop)
        cls.java = penstock.JavaTools()
        cls.addClassCleanup(cls.java.stop)

    @classmethod
    def pkcs12(cls, name, identity, *options, alias="app", password=STORE_PASSWORD):
        path = cls.directory / f"{name}.p12"
        openssl("pkcs12", "-export", "-in", identity.both, "-name", alias, "-out", path, "-passout", f"pass:{password}", *options)
        return path

    @classmethod
    def make_stores(cls):
        def copy(source, target, store_type, *options):
            keytool("-importkeystore", "-srckeystore", source, "-srcstorepass", STORE_PASSWORD, "-destkeystore", target,
                    "-deststoretype", store_type, "-deststorepass", STORE_PASSWORD, *options)

        cls.jks, cls.several, cls.several_p12, cls.trust_jks, cls.trust_p12 = (
            cls.directory / name for name in ("app.jks", "several.jks", "several.p12", "trust.jks", "trust.p12"))
        cls.rc2 = cls.pkcs12("rc2", cls.app, "-legacy")
        copy(cls.rc2, cls.jks, "JKS", "-srcalias", "app", "-destkeypass", KEY_PASSWORD)
        # Java tries these aliases in the order p, a, b. The broker does not trust the issuer of p.
        foreign = Identity(cls.directory, "foreign", Identity(cls.directory, "other"))
        for alias, identity in (("b", Identity(cls.directory, "former", cls.issuer)), ("p", foreign), ("a", cls.app)):
            copy(cls.pkcs12(alias, identity, alias=alias), cls.several, "JKS")
        copy(cls.several, cls.several_p12, "PKCS12")
        for path, store_type in ((cls.trust_jks, "JKS"), (cls.trust_p12, "PKCS12")):
            keytool("-importcert", "-alias", "root", "-file", cls.root.certificate, "-keystore", path, "-storetype", store_type,
                    "-storepass", STORE_PASSWORD)

    def config(self, properties, listener="jks"):
        path = self.directory / "client.properties"
        defaults = {"security.protocol": "SSL", **stores(self.root, self.app)}
        path.write_text("".join(f"{name}={value}\n" for name, value in {**defaults, **properties}.items()))
        return "--bootstrap-server", f"127.0.0.1:{self.ports[listener]}", "--command-config", str(path)

    def list_acls(self, properties, listener="jks", environment=()):
        arguments = (*self.config(properties, listener), "--list")
        done = penstock.run(["env", *environment, penstock.BIN / "kafka-acls.sh", *arguments], check=False)
        self.assertNotIn("canary", done.stdout + done.stderr)
        return done

    def check_java(self, properties, succeeds, listener="jks"):
        if os.environ.get("PENSTOCK_TEST_ALL") == "1":
            done = self.java.run("org.apache.kafka.tools.AclCommand", *self.config(properties, listener), "--list")
            self.assertEqual(done.returncode == 0, succeeds, (done.stdout + done.stderr)[:2000])

    def encrypted_pem(self, name, *command):
        path = self.directory / f"{name}.pem"
        key = openssl(*command, "-provider", "legacy", "-provider", "default", "-in", self.app.key, "-passout", f"pass:{KEY_PASSWORD}")
        path.write_text(key.decode() + self.app.certificate.read_text() + self.issuer.certificate.read_text())
        return key_store(path, "PEM", None, KEY_PASSWORD)

    def test_tools_accept_what_java_accepts(self):
        cases = {
            "JKS with a key password": key_store(self.jks, key_password=KEY_PASSWORD),
            "JKS declared as PKCS12": key_store(self.jks, "pkcs12", key_password=KEY_PASSWORD),
            "PKCS12 with RC2 declared as JKS": key_store(self.rc2, "jks"),
            "PKCS12 with RC4": key_store(self.pkcs12("rc4", self.app, "-legacy", "-keypbe", "PBE-SHA1-RC4-128")),
            "PKCS12 with an empty password": key_store(self.pkcs12("empty", self.app, password=""), password=""),
            "passwords with trailing blanks": key_store(self.jks, "JKS", STORE_PASSWORD + " ", KEY_PASSWORD + "\t"),
            "several keys in JKS": key_store(self.several),
            "several keys in PKCS12": key_store(self.several_p12),
            "JKS trust store without a password": trust_store(self.trust_jks),
            "JKS trust store declared as PKCS12": trust_store(self.trust_jks, "PKCS12", STORE_PASSWORD),
            "PKCS12 trust store with RC2": trust_store(self.trust_p12, "PKCS12", STORE_PASSWORD),
            "key store as a trust store": trust_store(self.jks),
            "PKCS12 key store as a trust store": trust_store(self.rc2, "PKCS12", STORE_PASSWORD),
            "intermediate CA as the trust anchor": stores(self.issuer),
            "obsolete protocols": {"ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1"},
            "other cipher suites": {"ssl.cipher.suites": "TLS_AES_256_GCM_SHA384,TLS_ECDH_RSA_WITH_AES_128_GCM_SHA256"},
            **{f"PEM with {scheme}": self.encrypted_pem(scheme, "pkcs8", "-topk8", "-v1", scheme)
               for scheme in ("PBE-SHA1-RC2-40", "PBE-SHA1-3DES", "PBE-MD5-DES")}}
        for name, properties in cases.items():
            with self.subTest(name):
                done = self.list_acls(properties)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.check_java(properties, succeeds=True)

    def test_a_key_store_that_is_also_the_trust_store_admits_only_its_own_certificate(self):
        own = self.list_acls(key_store(self.rc2), "both")
        self.assertEqual(own.returncode, 0, own.stdout + own.stderr)
        # The same CA has issued this certificate, and to the super user's name.
        folder = self.directory / "namesake"
        folder.mkdir()
        identity = Identity(folder, "app", self.issuer)
        identity.both.write_text(identity.both.read_text() + self.issuer.certificate.read_text())
        namesake = key_store(self.pkcs12("namesake", identity))
        self.assertEqual(self.list_acls(namesake, "jks").returncode, 0)
        self.assertEqual(self.list_acls(namesake, "both").returncode, 1)

    def test_tools_trust_a_pkcs12_file_without_keys(self):
        path = self.directory / "nokeys.p12"
        openssl("pkcs12", "-export", "-nokeys", "-in", self.root.certificate, "-out", path, "-passout", f"pass:{STORE_PASSWORD}")
        done = self.list_acls(trust_store(path, "PKCS12", STORE_PASSWORD))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_tools_accept_traditional_pem_encryption(self):
        for cipher in ("-des", "-des3", "-aes256"):
            with self.subTest(cipher):
                done = self.list_acls({**self.encrypted_pem(cipher[1:], "ec", cipher), "ssl.truststore.type": "pem"})
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_errors_name_the_file_and_the_cause(self):
        truncated, changed = self.directory / "truncated.jks", self.directory / "changed.jks"
        truncated.write_bytes(self.jks.read_bytes()[:-30])
        changed.write_bytes(self.trust_jks.read_bytes().replace(b"root", b"toor"))
        wrong_pem = {**self.encrypted_pem("wrong", "pkcs8", "-topk8", "-v1", "PBE-SHA1-RC2-40"), "ssl.key.password": "wrong"}
        for properties, cause in (
                (key_store(self.jks, password="wrong"), "the store password is wrong"),
                (key_store(self.rc2, password="wrong"), "the store password is wrong"),
                (key_store(self.jks), 'alias "app": the key password is wrong'),
                (key_store(self.rc2, key_password="wrong"), 'alias "app": the key password is wrong'),
                (wrong_pem, "cannot read the private key at line 1: the key password is wrong"),
                (key_store(truncated), "the JKS file is truncated"),
                (key_store(self.trust_jks), "no private key found"),
                (key_store(self.app.both), "the file is PEM"),
                (trust_store(changed, password=STORE_PASSWORD), "the store password is wrong, or the file was modified"),
                (trust_store(self.trust_p12), "the certificates are encrypted")):
            with self.subTest(cause):
                done = self.list_acls(properties)
                path = properties.get("ssl.keystore.location") or properties["ssl.truststore.location"]
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"{path}: {cause}", done.stdout + done.stderr)
                self.check_java(properties, succeeds=False)

    def test_a_missing_legacy_provider_is_not_reported_as_a_wrong_password(self):
        environment = [f"OPENSSL_MODULES={self.directory}"]
        for properties in (key_store(self.rc2), trust_store(self.trust_p12, password=STORE_PASSWORD),
                           self.encrypted_pem("des", "pkcs8", "-topk8", "-v1", "PBE-MD5-DES"), self.encrypted_pem("ec", "ec", "-des")):
            done = self.list_acls(properties, environment=environment)
            self.assertIn("legacy provider cannot be loaded", done.stdout + done.stderr)
        self.assertEqual(self.list_acls(key_store(self.jks, key_password=KEY_PASSWORD), environment=environment).returncode, 0)

    def test_the_console_tools_choose_a_key_and_trust_an_intermediate_ca(self):
        config = (*self.config({**key_store(self.several), **stores(self.issuer)}), "--topic", "records")
        penstock.run([penstock.BIN / "kafka-console-producer.sh", *config], input_text="hello\n")
        read = penstock.run([penstock.BIN / "kafka-console-consumer.sh", *config, "--from-beginning", "--max-messages", "1"])
        self.assertEqual(read.stdout, "hello\n")

    def test_obsolete_protocols_are_ignored_with_a_warning(self):
        warning = "Ignoring obsolete entries of ssl.enabled.protocols: TLSv1.1, TLSv1"
        self.assertIn(warning, self.list_acls({"ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1"}).stderr)
        self.assertIn(f"listener LEGACY: {warning}", self.broker.log_path.read_text())
        with Client(self.ports["legacy"], tls(self.root, self.app)) as client:
            self.assertEqual(client.socket.version(), "TLSv1.2")
            self.assertTrue(client.is_served())

    def test_the_broker_presents_the_key_that_java_prefers_and_reloads_it(self):
        def presented():
            context = tls(self.root, self.app)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            with Client(self.ports["several"], context) as client:
                self.assertTrue(client.is_served())
                return ssl.DER_cert_to_PEM_cert(client.socket.getpeercert(binary_form=True))

        self.assertEqual(presented(), (self.directory / "foreign.crt").read_text())
        original = shutil.copy(self.several, self.directory / "original.jks")
        self.addCleanup(os.replace, original, self.several)
        os.replace(self.pkcs12("renewed", self.app), self.several)
        penstock.wait_until(lambda: presented() == self.app.certificate.read_text(), 30, "the key store is reloaded")
        self.assertNotIn("canary", self.broker.log_path.read_text())


if __name__ == "__main__":
    unittest.main(verbosity=2)
