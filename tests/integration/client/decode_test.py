#!/usr/bin/env python3
"""`penstock consume` and the console decode what confluent-kafka's serializers write, and report what they cannot decode."""
import base64
import json
import os
import pathlib
import ssl
import sys
import tempfile
import unittest
import unittest.mock

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import schema_records
from console import Console, create_topics
from fake_registry import FakeRegistry
from penstock import BIN, Broker, run
from ports import free_port
from schema_records import AVRO_DECODED, JSON_ORDER, PROTO_DECODED, SCHEMAS
from secure import Identity

AVRO_FILES = ("--value-schema", SCHEMAS / "address.avsc", "--value-schema", SCHEMAS / "order.avsc")


class DecodeTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-decode-")))
        cls.broker = Broker(cls.directory).start()
        cls.addClassCleanup(cls.broker.stop)
        cls.registry = cls.enterClassContext(FakeRegistry())
        create_topics(cls.broker, schema_records.TOPICS)
        schema_records.fill(cls.broker, cls.registry)

    def consume(self, topic, *options, status=0):
        done = run([BIN / "penstock", "consume", topic, "--bootstrap-server", self.broker.bootstrap, *options], check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def records(self, topic, *options, status=0):
        return list(map(json.loads, self.consume(topic, "--exit-at-end", "-o", "json", *options, status=status).stdout.splitlines()))

    def other_registry(self, tls=None):
        registry = self.enterContext(FakeRegistry(tls))
        registry.schemas = self.registry.schemas
        return registry

    def file(self, name, text):
        path = self.directory / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path

    def console(self, *options):
        console = Console(self.broker.bootstrap, {1: self.broker}, *options)
        self.addCleanup(console.stop)
        first = {"partition": 0, "from": 0, "to": 3, "limit": 9}
        return lambda topic, **query: console.call("records", topic=topic, **first, **query)[1]

    def test_each_format_decodes_with_an_id_or_a_guid(self):
        for topic, key, value in (("avro", "order-1", AVRO_DECODED), ("protobuf", {"id": -7}, PROTO_DECODED),
                                  ("json", "plain", JSON_ORDER)):
            with self.subTest(topic):
                self.registry.requests.clear()
                records = self.records(topic, "--schema-registry", self.registry.url)
                self.assertEqual([(one["key"], one["value"]) for one in records[:3]], [(key, value), (key, value), (key, None)])
                self.assertEqual([sorted(one["valueSchema"]) for one in records[:2]], [["id", "name", "type"], ["guid", "name", "type"]])
                self.assertEqual(records[0]["valueSchema"]["name"], "Order" if topic == "json" else "shop.Order")
                schemas = [path for path in self.registry.requests if path.startswith("/schemas/")]
                self.assertEqual(len(schemas), len(set(schemas)), "each schema is fetched once")

    def test_protobuf_schemas_may_be_text_or_descriptors(self):
        for registry in (self.registry, self.other_registry()):
            values = [one["value"] for one in self.records("protobuf", "--schema-registry", registry.url)]
            self.assertEqual(values, [PROTO_DECODED, PROTO_DECODED, None, {"last4": 7}])

    def test_text_and_yaml(self):
        options = ("--schema-registry", self.registry.url, "--from-beginning", "--max-messages", 1)
        key, value = self.consume("avro", *options, "--property", "print.key=true").stdout.split("\t")
        self.assertEqual((key, json.loads(value)), ('"order-1"', AVRO_DECODED))
        self.assertIn("id: 9007199254740993", self.consume("avro", *options, "-o", "yaml").stdout)
        raw_key = self.records("avro", "--schema-registry", self.registry.url, "--key-deserializer", "String")[0]["key"]
        self.assertEqual(raw_key[5:], "\x0eorder-1")

    def test_schema_files_decode_records_with_and_without_an_id(self):
        self.assertEqual([one["value"] for one in self.records("avro", *AVRO_FILES)], [AVRO_DECODED, AVRO_DECODED, None])
        (bare,) = self.records("bare", *AVRO_FILES, "--key-schema", f"bare={SCHEMAS}/order.proto#OrderKey")
        self.assertEqual((bare["key"], bare["value"]), ({"id": -7}, AVRO_DECODED))
        self.assertEqual(self.records("protobuf", "--value-schema", SCHEMAS / "order.proto")[0]["value"], PROTO_DECODED)
        self.assertEqual(self.records("json", "--value-schema", SCHEMAS / "order.schema.json")[0]["value"], JSON_ORDER)
        self.assertIn("shop.common.Address", self.consume("avro", *AVRO_FILES[2:], status=1).stderr)

    def test_an_undecodable_record_shows_the_reason_and_its_bytes(self):
        unknown, cut, good = self.records("undecodable", "--schema-registry", self.registry.url, status=1)
        self.assertRegex(unknown["valueError"], "schema 999: .*404: Schema not found")
        self.assertEqual(base64.b64decode(unknown["valueBase64"]), b"\0\0\0\x03\xe7\xff")
        self.assertIn('field "note": the payload ends', cut["valueError"])
        self.assertEqual(good["value"], AVRO_DECODED)
        done = self.consume("json", "--last", 1, "--exit-at-end", "--property", "print.key=true", "--key-deserializer", "Long",
                            "--skip-message-on-error")
        self.assertEqual(done.stdout, "plain\tnull\n")
        self.assertIn("Failed to decode the key at offset 2 of json-0: Size of data", done.stderr)

    def test_a_registry_that_hangs_or_is_down(self):
        hanging = self.other_registry()
        hanging.hangs = True
        config = ("--schema-registry-config", self.file("impatient.properties", "http.read.timeout.ms=200\n"))
        records = self.records("avro", "--schema-registry", hanging.url, *config, status=1)
        self.assertIn("timed out", records[0]["keyError"])
        self.assertIn("the registry is unavailable", records[0]["valueError"])
        shown = self.console("--schema-registry", hanging.url, *config)("avro")["records"]
        self.assertTrue(all("timed out" in one["value"]["error"] and one["value"]["base64"] for one in shown[:2]), shown)
        down = f"http://127.0.0.1:{free_port()}"
        self.assertIn("refused", self.records("avro", "--schema-registry", down, status=1)[0]["valueError"])
        self.assertEqual(self.records("avro", "--schema-registry", f"{down},{self.registry.url}")[0]["value"], AVRO_DECODED)

    def test_passwords_tokens_and_tls(self):
        authority = Identity(self.directory, "ca")
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority.certificate)
        context.load_cert_chain(Identity(self.directory, "registry", authority).both)
        registry = self.other_registry(context)
        registry.authorization = "Basic " + base64.b64encode(b"reader:p@ss").decode()
        trust = f"schema.registry.ssl.truststore.type=PEM\nschema.registry.ssl.truststore.location={authority.certificate}\n"

        def first(properties, url=registry.url, status=0):
            config = self.file("registry.properties", f"schema.registry.url={url}\n{properties}")
            return self.records("json", "--schema-registry-config", config, status=status)[0]
        self.assertIn("certificate", first("basic.auth.user.info=reader:p@ss", status=1)["valueError"])
        self.assertEqual(first(trust + "basic.auth.user.info=reader:p@ss")["value"], JSON_ORDER)
        self.assertEqual(first(trust, registry.url.replace("//", "//reader:p%40ss@"))["value"], JSON_ORDER)
        refused = first(trust, registry.url.replace("//", "//reader:wrong@"), 1)["valueError"]
        self.assertIn("401", refused)
        self.assertNotIn("wrong", refused)
        registry.authorization = "Bearer abc"
        self.assertEqual(first(trust + "bearer.auth.token=abc")["value"], JSON_ORDER)

        # The operator mounts a Secret like this. Its values may change while the console runs.
        context.verify_mode = ssl.CERT_REQUIRED
        client = Identity(self.directory, "client", authority)
        for name, source in (("ca.crt", authority.certificate), ("tls.crt", client.certificate), ("tls.key", client.key)):
            self.file(f"secret/{name}", source.read_text())
        read = self.console("--schema-registry", registry.url, "--schema-registry-secrets", self.directory / "secret")
        for topic, token in (("avro", "abc"), ("json", "rotated")):
            self.file("secret/token", token + "\n")
            registry.authorization = f"Bearer {token}"
            self.assertIn("decoded", read(topic)["records"][0]["value"])

    def test_the_console_shows_and_searches_decoded_records(self):
        with unittest.mock.patch.dict(os.environ, PENSTOCK_SCHEMA_REGISTRY=self.registry.url):
            read = self.console("--value-schema", f"bare={SCHEMAS}/address.avsc", "--value-schema", f"bare={SCHEMAS}/order.avsc")
            self.assertIn("valueBase64", self.records("avro")[0], "the variable does not change the output of consume")
        for topic, value in (("avro", AVRO_DECODED), ("protobuf", PROTO_DECODED), ("json", JSON_ORDER), ("bare", AVRO_DECODED)):
            self.assertEqual(json.loads(read(topic)["records"][0]["value"]["decoded"]["text"]), value)
        self.assertEqual(len(read("avro", key="order-1")["records"]), 3)
        found = read("undecodable", text="2024-02-29")
        self.assertEqual(([one["offset"] for one in found["records"]], found["undecoded"]), ([2], 2))
        unknown = read("undecodable")["records"][0]["value"]
        self.assertEqual((unknown["base64"], "404" in unknown["error"]), ("AAAAA+f/", True))


if __name__ == "__main__":
    unittest.main()
