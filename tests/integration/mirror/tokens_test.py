#!/usr/bin/env python3
"""Mirrors and tools that authenticate with OAuth or MSK's IAM, against mocks on loopback in a network namespace."""
import json
import os
import pathlib
import subprocess
import sys
import time
import unittest
from typing import Any
from unittest import mock

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import secure
from cluster import Cluster
from fake_msk import REGION, USER_KEY, FakeMsk
from mirror_sites import SMALL, WAIT_SECONDS, MirrorTest, admin, ck, replicated, results
from penstock import BIN, metrics, run, wait_until
from ports import free_port
from token_issuer import CLIENT_ID, CLIENT_SECRET, POD_TOKEN, ROLE, ROLE_KEY, TokenIssuer, isolate_from_clouds

ALLOWED_URLS, ALLOWED_HOSTS = "penstock.mirror.oauth.allowed.urls", "penstock.mirror.aws.allowed.hosts"
IAM_MODULE = "software.amazon.msk.auth.iam.IAMLoginModule required"
IAM = {"security.protocol": "SASL_SSL", "sasl.mechanism": "AWS_MSK_IAM", "sasl.jaas.config": IAM_MODULE + ";",
       "sasl.client.callback.handler.class": "software.amazon.msk.auth.iam.IAMClientCallbackHandler"}


def setUpModule() -> None:
    isolate_from_clouds()


class TokensTest(MirrorTest):
    def setUp(self) -> None:
        super().setUp()
        (self.directory / "source").mkdir()
        self.broker = secure.SecureBroker(self.directory / "source", SMALL)
        self.issuer = self.enterContext(TokenIssuer(self.broker))
        self.address = f"127.0.0.1:{self.broker.ports['SASL']}"
        self.source = self.start(self.source_cluster())
        self.source.create("orders")
        self.source.write("orders", 10)

    def source_cluster(self) -> Any:
        return self.broker

    def file(self, name: str, text: str) -> pathlib.Path:
        (self.directory / name).write_text(text)
        return self.directory / name

    def client_file(self, properties: dict[str, Any]) -> pathlib.Path:
        return self.file("client.properties", "".join(f"{name}={value}\n" for name, value in properties.items()))

    def with_source(self, verb: str, properties: dict[str, Any], status: int | None = 0) -> str:
        shown = self.mirror(verb, "old", "--source", self.address, "--source-config", self.client_file(properties), status=status)
        self.assertNotIn("canary", shown + self.standby_log())
        return shown

    def standby_log(self) -> str:
        return str(self.standby_cluster.nodes[1].log_path.read_text())

    def command(self, properties: dict[str, Any], tool: str, *arguments: str) -> list[Any]:
        return [BIN / tool, *arguments, "--bootstrap-server", self.address, "--command-config", self.client_file(properties)]

    def assert_lists_topics(self, properties: dict[str, Any]) -> None:
        done = run(self.command(properties, "kafka-topics", "--list"))
        self.assertIn("orders", done.stdout)
        self.assertNotIn("Ignoring", done.stderr)

    def refusal(self, properties: dict[str, Any]) -> str:
        done = run(self.command(properties, "kafka-topics", "--list"), check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertNotIn("canary", done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def assert_copies_more(self) -> None:
        self.source.write("orders", 5)
        self.wait_copied(self.source, "orders")
        self.assertEqual(self.standby.read("orders"), self.source.read("orders"))

    def assert_never_failed(self) -> None:
        self.assertEqual(metrics(self.standby_cluster.nodes[1])["penstock_mirror_fetch_failures_total"], 0)
        self.assertNotRegex(self.standby_log(), "SourceUnreachable|AuthenticationFailed")


class OAuthTest(TokensTest):
    def test_a_plus_in_the_scope_reaches_the_issuer_as_from_the_client_that_the_option_belongs_to(self) -> None:
        for properties, expected in (
                (self.issuer.properties(scope="read+write%2B"), "read write+"),
                ({**self.issuer.properties(scope="read+write"), "sasl.oauthbearer.header.urlencode": "true"}, "read+write"),
                ({**self.issuer.properties(), "oauth.scope": "read+write"}, "read+write")):
            self.issuer.forms.clear()
            subprocess.run(self.command(properties, "kafka-topics", "--list"), capture_output=True, timeout=WAIT_SECONDS, check=False)
            self.assertEqual({form["scope"] for form in self.issuer.forms}, {expected})

    def test_a_mirror_and_a_producer_outlive_their_tokens(self) -> None:
        self.issuer.lifetime_seconds = 10
        self.start_standby(overrides={ALLOWED_URLS: self.issuer.url + "/token", "penstock.mirror.sync.interval.ms": "500"})
        self.with_source("create", self.issuer.properties())
        self.assertEqual(self.issuer.forms[0], {"grant_type": "client_credentials", "scope": "kafka read"})

        def start(scope: str, *options: str) -> subprocess.Popen[str]:
            command = self.command(self.issuer.properties(scope=scope), "kafka-console-producer", "--topic", "orders", *options)
            return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True)

        with start("own") as own:
            print("early", file=own.stdin, flush=True)
            wait_until(lambda: self.source.bounds("orders") == (0, 11), WAIT_SECONDS, "the first record is written")
            # This property selects librdkafka, which refreshes its token in the background.
            with start("producer", "--command-property", "socket.nagle.disable=true") as rdkafka:
                # The first token is for the check of the credentials. The second has expired when the fourth is requested.
                wait_until(lambda: sum(form["scope"] == "producer" for form in self.issuer.forms) >= 4, WAIT_SECONDS,
                           "tokens are refreshed")
                rdkafka.communicate("late\n", WAIT_SECONDS)
            own.communicate("late\n", WAIT_SECONDS)
        self.assertEqual((own.returncode, rdkafka.returncode, self.source.bounds("orders")), (0, 0, (0, 13)))
        self.assert_copies_more()
        self.assert_never_failed()
        self.assertIn("Equal", self.with_source("verify", self.issuer.properties()))

    def test_a_wrong_login_is_reported_and_deletes_nothing(self) -> None:
        closed = f"https://127.0.0.1:{free_port()}/token"
        self.start_standby(overrides={ALLOWED_URLS: f"{self.issuer.url}/token,{self.issuer.url}/typo,{closed}"})
        good, url = self.issuer.properties(), "sasl.oauthbearer.token.endpoint.url"
        self.assertIn(ALLOWED_URLS, self.with_source("create", {**good, url: self.issuer.url + "/token/other"}, 1))
        self.assertEqual(self.issuer.forms, [])
        self.with_source("create", good)
        self.assert_copies_more()
        distrusting = secure.jaas("OAUTHBEARER", clientId=CLIENT_ID, clientSecret=CLIENT_SECRET)
        for properties, reason in ((self.issuer.properties(clientSecret="canary-wrong"), "HTTP 401 invalid_client: No match"),
                                   ({**good, "oauth.audience": "shop"}, "rejected the OAuth token.*invalid_token"),
                                   ({**good, url: self.issuer.url + "/typo"}, "/typo: HTTP 404"),
                                   ({**good, url: closed}, f"{closed}.*refused"),
                                   ({**good, "sasl.jaas.config": distrusting}, "OAuth token from.*certificate")):
            self.assertRegex(self.with_source("update", properties, 1), reason)
            self.assertEqual(self.standby.bounds("orders"), (0, 15))
        self.with_source("update", good)
        self.assert_copies_more()

        # The brokers check the stored settings themselves, because any admin client can write them.
        stored = {"bootstrap.servers": self.address, "security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER",
                  url: self.file("token", self.broker.signer.token()).as_uri()}
        run([BIN / "kafka-configs", "--bootstrap-server", self.standby.bootstrap, "--alter", "--broker-defaults", "--add-config-file",
             self.file("stored.properties", "penstock.mirror.source.old=" + json.dumps(stored))])
        self.wait_status(lambda status: "brokers read no files" in str(status["problems"]), "the token file is refused")
        entry = admin.ConfigEntry(ALLOWED_URLS, closed, incremental_operation=admin.AlterConfigOpType.SET)
        with self.assertRaisesRegex(ck.KafkaException, ALLOWED_URLS):
            results(self.standby.admin.incremental_alter_configs([admin.ConfigResource("broker", "1", incremental_configs=[entry])]))

    def test_tools_accept_the_options_of_kafka_and_strimzi(self) -> None:
        stores = secure.stores(self.broker.authority)
        base = {"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", **stores}
        strimzi = {"oauth.token.endpoint.uri": self.issuer.url + "/token", "oauth.client.id": CLIENT_ID,
                   **{"oauth." + name: value for name, value in stores.items()}}
        for grant, options in (("client_credentials", {"oauth.client.secret": CLIENT_SECRET}),
                               ("client_credentials", {"oauth.client.assertion.location": self.file("assertion", CLIENT_SECRET)}),
                               ("refresh_token", {"oauth.refresh.token": CLIENT_SECRET}),
                               ("password", {"oauth.password.grant.username": "alice", "oauth.password.grant.password": CLIENT_SECRET})):
            self.assert_lists_topics({**base, "sasl.jaas.config": secure.jaas("OAUTHBEARER", **strimzi, **options)})
            self.assertEqual(self.issuer.forms.pop()["grant_type"], grant)
        token = self.file("a token", self.broker.signer.token() + "\r\n")
        self.assert_lists_topics({**base, "sasl.oauthbearer.token.endpoint.url": token.as_uri()})
        self.assertIn("invalid_client", self.refusal({**base, **strimzi, "oauth.refresh.token": "canary-revoked"}))
        self.assertIn("sasl.oauthbearer.token.endpoint.url", self.refusal(base))
        properties = self.issuer.properties(extension_logicalCluster="lkc-1")
        jaas = self.file("client.jaas", f"KafkaClient {{ {properties.pop('sasl.jaas.config')} }};")
        with mock.patch.dict(os.environ, KAFKA_OPTS=f"-Djava.security.auth.login.config={jaas}"):
            done = run(self.command(properties, "kafka-console-consumer", "--topic", "orders", "--from-beginning", "--max-messages", "10"))
        self.assertEqual(done.stdout.split(), [f"value-{number}" for number in range(10)])

    def test_the_load_generator_replaces_its_connections_in_time(self) -> None:
        self.issuer.lifetime_seconds = 6
        done = run(self.command(self.issuer.properties(), "kafka-producer-perf-test", "--topic", "orders", "--num-records", "80",
                                "--throughput", "10", "--record-size", "10"))
        self.assertEqual((done.stderr, self.source.bounds("orders")), ("", (0, 90)))


class MskTest(TokensTest):
    def setUp(self) -> None:
        super().setUp()
        self.msk = self.enterContext(FakeMsk(self.broker))
        self.address = self.msk.bootstrap
        self.pod_token = str(self.file("pod-token", POD_TOKEN))
        self.enterContext(mock.patch.dict(os.environ, SSL_CERT_FILE=str(self.broker.authority.certificate), AWS_REGION=REGION,
                                          AWS_ENDPOINT_URL_STS=self.issuer.url + "/sts"))

    def test_a_mirror_uses_the_brokers_role_only_for_allowed_hosts(self) -> None:
        with mock.patch.dict(os.environ, AWS_ROLE_ARN=ROLE, AWS_WEB_IDENTITY_TOKEN_FILE=self.pod_token):
            self.start_standby(overrides={ALLOWED_HOSTS: "127.0.0.1"})
        self.issuer.trusts_pod = False
        self.assertRegex(self.with_source("create", IAM, 1), f"AuthenticationFailed.*{ROLE}.*AccessDenied: Not authorized")
        self.issuer.trusts_pod, self.msk.connects_to_throttle = True, 1
        self.with_source("create", IAM)
        self.assert_copies_more()
        self.assertEqual(self.msk.accepted_keys, {ROLE_KEY[0]})

        self.msk.lies["Metadata"] = lambda response: response["Brokers"][0].update(Host="localhost")
        self.wait_status(lambda status: "localhost may not receive tokens" in str(status["problems"]), "the advertised host is refused")
        self.msk.lies.clear()
        own_key = {**IAM, "penstock.aws.access.key.id": USER_KEY[0], "penstock.aws.secret.access.key": "canary-wrong"}
        self.assertIn("Access denied for ****", self.with_source("update", own_key, 1))
        self.with_source("update", {**own_key, "penstock.aws.secret.access.key": USER_KEY[1]})
        self.assert_copies_more()
        self.assertIn(USER_KEY[0], self.msk.accepted_keys)

    def test_tools_sign_with_the_users_credentials(self) -> None:
        self.assertIn("no AWS credentials", self.refusal(IAM))
        os.environ.update(AWS_CONTAINER_CREDENTIALS_FULL_URI=self.issuer.url + "/agent",
                          AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=self.pod_token)
        over_oauth = {"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": secure.jaas("OAUTHBEARER"),
                      "sasl.login.callback.handler.class": "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"}
        run(self.command(over_oauth, "kafka-console-producer", "--topic", "orders"), input_text="signed\n")
        self.assertEqual((self.source.bounds("orders"), self.msk.accepted_keys), ((0, 11), {ROLE_KEY[0]}))
        profiles = self.file("credentials", "[shop]\naws_access_key_id = {}\naws_secret_access_key = {}\n".format(*USER_KEY))
        os.environ["AWS_SHARED_CREDENTIALS_FILE"] = str(profiles)
        self.assert_lists_topics({**IAM, "sasl.jaas.config": IAM_MODULE + ' awsProfileName="shop";'})
        self.assertIn(USER_KEY[0], self.msk.accepted_keys)

        # Without a JAAS line, the console must not take this for a login of each user.
        shared = self.command({"security.protocol": "SASL_SSL", "sasl.mechanism": "AWS_MSK_IAM"}, "penstock", "console",
                              "--allow-host", "console.test")
        self.assertIn("refusing to serve beyond localhost", run(shared, check=False).stderr)


class KafkaOAuthTest(TokensTest):
    def source_cluster(self) -> Any:
        jwks, prefix = (self.directory / "source/jwks.json").as_uri(), "listener.name.sasl.oauthbearer."
        cluster = Cluster(self.directory / "kafka", {1: "broker,controller"}, {
            **SMALL, **replicated(1), **secure.stores(self.broker.authority, self.broker.identity),
            "sasl.enabled.mechanisms": "OAUTHBEARER", "connections.max.reauth.ms": "3600000",
            "sasl.oauthbearer.jwks.endpoint.url": jwks, "sasl.oauthbearer.clock.skew.seconds": "0",
            "sasl.oauthbearer.expected.issuer": "sso", "sasl.oauthbearer.expected.audience": "kafka",
            prefix + "sasl.jaas.config": secure.jaas("OAUTHBEARER"),
            prefix + "sasl.server.callback.handler.class":
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"}, of_kafka=[1])
        node = cluster.nodes[1]
        node.properties["listeners"] += ",SASL://" + self.address
        node.properties["listener.security.protocol.map"] += ",SASL:SASL_SSL"
        node.jvm = (*node.jvm, "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + jwks)
        node.write_config()
        return cluster

    def test_tokens_of_30_seconds_cause_no_pause(self) -> None:
        """The issuer is slow, so a mirror that waited for a token would delay a record by at least as much."""
        self.issuer.lifetime_seconds, self.issuer.delay_seconds = 30, 2
        self.start_standby(overrides={ALLOWED_URLS: self.issuer.url + "/token", "penstock.mirror.sync.interval.ms": "1000"})
        self.with_source("create", self.issuer.properties(extension_logicalCluster="lkc-1"))
        self.assert_copies_more()
        producer, consumer = self.source.producer(**{"linger.ms": 50}), ck.Consumer({**self.standby.settings, "group.id": "probe"})
        self.addCleanup(consumer.close)
        consumer.assign([ck.TopicPartition("orders", 0, 15)])
        delays, end = [], time.monotonic() + 100
        while time.monotonic() < end:
            producer.produce("orders", str(len(delays)))
            self.assertEqual(producer.poll(WAIT_SECONDS), 1)
            acknowledged = time.monotonic()
            self.assertEqual(consumer.poll(WAIT_SECONDS).value().decode(), str(len(delays)))
            delays.append(time.monotonic() - acknowledged)
        print(f"{len(delays)} records and {len(self.issuer.forms)} tokens; the longest delay was {max(delays):.3f} s")
        self.assertGreaterEqual(len(self.issuer.forms), 8)
        self.assertLess(max(delays), self.issuer.delay_seconds * 0.9)
        self.assert_never_failed()
        self.assertIn("Equal", self.with_source("verify", self.issuer.properties()))
        self.assertIn("invalid_token", self.with_source("update", {**self.issuer.properties(), "oauth.audience": "shop"}, 1))


if __name__ == "__main__":
    unittest.main(verbosity=2)
