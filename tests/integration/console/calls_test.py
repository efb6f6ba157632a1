#!/usr/bin/env python3
"""The console's calls against a broker with ACLs: each sees what is theirs, and strangers nothing. The page: tests/console."""
import json
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire  # noqa: E402
from console import Console, ask, create_topics, fill_guarded, guarded_broker, hang, produce, tell  # noqa: E402
from penstock import BIN, kcat, metrics, run, wait_until  # noqa: E402
from secure import jaas  # noqa: E402

FIRST = {"partition": 0, "from": 0, "to": 1, "limit": 1}


class CallsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.mkdtemp(prefix="penstock-console-")
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        cls.broker = guarded_broker(directory, {"transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
                                                "transaction.state.log.num.partitions": "2"})
        cls.addClassCleanup(cls.broker.stop)
        fill_guarded(cls.broker)
        cls.console = Console(cls.broker.logins, {1: cls.broker}, *cls.broker.console_options, "--access", "read-write")
        cls.addClassCleanup(cls.console.stop)
        cls.call = cls.console.call

    def test_nothing_without_a_login(self):
        for call in ("cluster", "pulse", "topics", "groups", "records", "produce"):
            self.assertEqual(self.call(call, "made-up")[0], 401, call)
        self.assertEqual(self.call("login", user="reader", password="wrong")[0], 401)
        self.assertEqual(self.call("login", user="rotated", password="next")[0], 200, "it has the other kind of SCRAM")
        token = self.console.log_in("reader")
        self.assertEqual(self.call("topics", token, {"Origin": "http://evil.example"})[0], 403)
        self.assertEqual(self.call("topics", token, {"Host": "evil.example"})[0], 403)
        self.assertEqual(self.call("logout", token)[0], 200)
        self.assertEqual(self.call("topics", token)[0], 401)

    def test_a_session_is_logged_and_ends_with_its_password(self):
        def alter(user, *change):
            run([BIN / "kafka-configs.sh", "--bootstrap-server", self.broker.bootstrap, "--alter", "--user", user, *change])

        log = self.enterContext(tempfile.NamedTemporaryFile("w+"))
        console = Console(self.broker.logins, {}, *self.broker.console_options, "--access", "read-write", stderr=log)
        self.addCleanup(console.stop)
        create_topics(self.broker, ["notes"])
        tokens = {}
        for user in ("changed", "deleted", "kept"):
            alter(user, "--add-config", "SCRAM-SHA-512=[password=first]")
            run([BIN / "kafka-acls.sh", "--bootstrap-server", self.broker.bootstrap, "--add", "--allow-principal", f"User:{user}",
                 "--producer", "--consumer", "--topic", "notes", "--group", "notes"])
            tokens[user] = console.call("login", user=user, password="first")[1]["token"]
        self.assertEqual(console.call("produce", tokens["changed"], topic="notes", value="a note")[0], 200)
        run([BIN / "kafka-consumer-groups.sh", "--bootstrap-server", self.broker.bootstrap, "--reset-offsets", "--group", "notes",
             "--topic", "notes", "--to-earliest", "--execute"])
        self.assertEqual(console.call("reset", tokens["deleted"], id="notes", plan="notes,0,1\n", previous="notes,0,0\n")[0], 200)
        alter("changed", "--add-config", "SCRAM-SHA-512=[password=second]")
        alter("deleted", "--delete-config", "SCRAM-SHA-512")

        def statuses():
            return {user: console.call("records", token, topic="notes", **FIRST)[0] for user, token in tokens.items()}
        wait_until(lambda: statuses() == {"changed": 401, "deleted": 401, "kept": 200}, 120, statuses)
        log.seek(0)
        self.assertRegex(log.read(), r'(?s)User "kept" logged in.*User "changed" is producing a record to partition 0 of topic "notes"'
                                     r'.*User "deleted" reset the offsets of group "notes"')

    def test_one_user_has_a_few_sessions(self):
        tokens = [self.console.log_in("reader") for _ in range(10)]
        self.assertEqual([self.call("topics", token)[0] for token in tokens], [401] * 2 + [200] * 8)

    def test_a_reader_sees_what_the_acls_allow(self):
        admin, reader = self.console.log_in("admin"), self.console.log_in("reader")

        def is_busiest():
            produce(self.broker, "secret", "x" * 1000)
            first = self.call("cluster", admin)[1]["busiest"][0]
            return first["name"] == "secret" and first.get("bytesIn")
        wait_until(is_busiest, 60, "the console knows of the traffic")
        for call, values in (("cluster", {"withMap": True}), ("pulse", {}), ("findings", {}), ("topics", {}), ("groups", {}),
                             ("transactions", {})):
            status, answer = self.call(call, reader, **values)
            self.assertEqual(status, 200, answer)
            self.assertNotRegex(json.dumps(answer), "secret|spies")
        refusals = metrics(self.broker)["penstock_authorization_refusals_total"]
        self.call("cluster", reader, withMap=True)
        self.call("topic", reader, name="public")
        self.assertEqual(metrics(self.broker)["penstock_authorization_refusals_total"], refusals, "an open page raises no alert")
        self.assertIn("samples", self.call("pulse", admin)[1])
        self.assertNotIn("samples", self.call("pulse", reader)[1])
        self.assertEqual([(one["id"], one["lag"], one["lagAtLeast"]) for one in self.call("groups", reader)[1]["groups"]], [("readers", 1, True)])
        self.assertGreater(self.call("group", reader, id="readers")[1]["partitions"][0]["lagSeconds"], 0)
        self.assertEqual(self.call("topic-sizes", reader, names=["secret"])[1]["topics"], [])
        self.assertEqual(self.call("records", reader, topic="public", **FIRST)[1]["records"][0]["value"]["text"], "a public word")
        self.assertFalse(self.call("topic", reader, name="public")[1]["mayWrite"])
        self.assertEqual(self.call("group", reader, id="spies")[0], 404)
        for call, values in (("topic", {"name": "secret"}), ("records", {"topic": "listed", **FIRST}),
                             ("configs", {"owner": "broker", "name": "1"}), ("produce", {"topic": "public", "value": "no"})):
            self.assertEqual(self.call(call, reader, **values)[0], 403, call)

    def test_a_remedy_can_be_typed(self):
        admin = self.console.log_in("admin")
        at = ["--bootstrap-server", self.broker.bootstrap]
        run([BIN / "penstock", "topics", "create", "odd", "--config", "min.insync.replicas=2", *at])
        self.addCleanup(run, [BIN / "penstock", "topics", "delete", "odd", *at])

        def remedies():
            return [one["remedies"][0]["command"] for one in self.call("findings", admin)[1].get("findings", [])
                    if one["reason"] == "MinISRAboveReplicas"]
        wait_until(remedies, 60, "the doctor has looked")
        self.assertEqual(remedies()[0].split()[-4:], ["--bootstrap-server", self.broker.logins, "--command-config", "client.properties"])

    def test_a_transaction_that_hangs_is_ended_by_what_the_page_shows(self):
        plain = Console(self.broker.bootstrap, {})
        self.addCleanup(plain.stop)
        create_topics(self.broker, ["stuck"])
        produce(self.broker, "stuck", "before it")
        hang(self.broker, "stuck")
        [holder] = plain.call("transactions")[1]["holders"]
        self.assertNotIn("transactionalId", holder)
        program, *arguments = holder["remedy"].split()
        run([BIN / program, *arguments])
        self.assertEqual(plain.call("transactions")[1]["holders"], [])

    def test_a_transaction_that_acls_hide_is_not_aborted(self):
        def acl(action, *rights):
            run([BIN / "kafka-acls.sh", "--bootstrap-server", self.broker.bootstrap, action, "--force", *rights])

        def abort(*which):
            login = "sasl.jaas.config=" + jaas("SCRAM", username="rotated", password="next")
            with tempfile.NamedTemporaryFile("w") as config:
                config.write(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n{login}\n")
                config.flush()
                return run([BIN / "penstock", "transactions", "abort", "--topic", "payments", "--partition", "0", *which,
                            "--bootstrap-server", self.broker.logins, "--command-config", config.name], check=False)

        create_topics(self.broker, ["payments"])
        begun = self.init_producer("payroll-1")
        producer = {"TransactionalId": "payroll-1", "ProducerId": begun["ProducerId"], "ProducerEpoch": begun["ProducerEpoch"]}
        tell(self.broker, "AddPartitionsToTxn", 3, **{f"V3AndBelow{name}": value for name, value in producer.items()},
             V3AndBelowTopics=[{"Name": "payments", "Partitions": [0]}])
        with kafka_wire.Connection(self.broker.port) as connection:
            records = kafka_wire.batch(attributes=0x10, producer=(begun["ProducerId"], begun["ProducerEpoch"], 0))
            connection.ask(kafka_wire.produce(records, "payments", transactional_id="payroll-1"))
        rights = ("--allow-principal", "User:rotated", "--operation", "All", "--cluster", "--topic", "*")
        acl("--add", *rights)
        self.addCleanup(acl, "--remove", *rights)
        token = self.call("login", user="rotated", password="next")[1]["token"]
        denial = ("--deny-principal", "User:rotated", "--transactional-id", "payroll-", "--resource-pattern-type", "prefixed")
        for change in ((), ("--allow-principal", "User:rotated", "--transactional-id", "*")):
            if change:
                acl("--add", *change)
                acl("--add", *denial)
            [holder] = [one for one in self.call("transactions", token)[1]["holders"] if one["topic"] == "payments"]
            self.assertNotIn("remedy", holder)
            self.assertIn("not every transactional ID can be described", holder["whyUnknown"])
            for which in (("--start-offset", "0"), ("--producer-id", str(begun["ProducerId"]), "--producer-epoch",
                                                    str(begun["ProducerEpoch"]), "--coordinator-epoch", "0")):
                refused = abort(*which)
                self.assertEqual((refused.returncode, "it may still commit" in refused.stderr), (1, True), refused.stderr)
        acl("--remove", *denial)
        self.assertEqual(tell(self.broker, "EndTxn", 3, **producer, Committed=True)["ErrorCode"], 0)
        committed = ("-C", "-t", "payments", "-e", "-f", "%o\n", "-X", "isolation.level=read_committed")
        wait_until(lambda: kcat(self.broker, *committed).stdout == "0\n", 60, "the record is committed")
        hang(self.broker, "payments")
        aborted = abort("--start-offset", "2")
        self.assertEqual(aborted.returncode, 0, aborted.stderr)

    def init_producer(self, transactional_id):
        responses = []

        def is_initialized():
            tell(self.broker, "FindCoordinator", 1, Key=transactional_id, KeyType=1)
            responses.append(tell(self.broker, "InitProducerId", 1, TransactionalId=transactional_id, TransactionTimeoutMs=600_000))
            return responses[-1]["ErrorCode"] == 0
        wait_until(is_initialized, 60, lambda: responses[-1])
        return responses[-1]

    def test_a_record_goes_where_java_would_put_it(self):
        create_topics(self.broker, ["keyed"], partitions=7)
        status, at = self.call("produce", self.console.log_in("admin"), topic="keyed", key="k1", value="é",
                               headers=[{"key": "h", "value": "1"}])
        self.assertEqual(status, 200, at)
        produce(self.broker, "keyed", "k1:kcat", "-K:", "-X", "partitioner=murmur2")
        self.assertEqual(kcat(self.broker, "-C", "-t", "keyed", "-e", "-f", "%p %k %s %h|").stdout,
                         f"{at['partition']} k1 é h=1|{at['partition']} k1 kcat |")

    def test_a_search_goes_on_behind_what_retention_has_taken(self):
        create_topics(self.broker, ["short"])
        produce(self.broker, "short", "0\n1\n2\n3\n")
        tell(self.broker, "DeleteRecords", 1, Topics=[{"Name": "short", "Partitions": [{"PartitionIndex": 0, "Offset": 3}]}], TimeoutMs=30000)
        self.assertEqual(self.call("records", self.console.log_in("admin"), topic="short", **{**FIRST, "to": 4})[1]["next"], 3)

    def test_odd_values_are_refused_and_make_no_topic(self):
        token = self.console.log_in("admin")
        address, headers = self.console.url.removeprefix("http://"), {"Authorization": f"Bearer {token}"}
        for body in ("", "[]", "{", "[" * 60000):
            self.assertEqual(ask(address, "topics", body, headers)[0], 400)
        self.assertEqual(self.call("login", user="admin", password="x" * 70000)[0], 413)
        self.assertEqual(self.call("produce", token, topic="secret", headers=[{}] * 5000)[0], 413)
        self.assertEqual(self.call("produce", token, topic="secret", value='",' * 50000)[0], 200)
        self.assertEqual(self.call("produce", token, topic="secret", key="k", value={"a": 1})[0], 400, "it is no tombstone")
        good = {"topic": "secret", "name": "secret", "id": "spies", "names": ["secret"], "timestamp": 0, "text": "a", "headers": [], **FIRST}
        for call in ("topic", "topic-sizes", "configs", "group", "offsets", "records", "produce"):
            for key in good:
                for odd in (None, -1, 2 ** 64 - 1, 1.5, "", "missing", "x" * 40000, [1], {"a": []}):
                    self.assertLess(ask(address, call, {**good, key: odd}, headers)[0], 500, (call, key, str(odd)[:9]))
        self.assertNotIn("missing", [row[0] for row in self.call("topics", token)[1]["topics"]])

    def test_it_is_read_only_and_lends_no_password_unless_told(self):
        plain = Console(self.broker.bootstrap, {})
        self.addCleanup(plain.stop)
        self.assertEqual(plain.call("topics")[0], 200)
        self.assertEqual(plain.call("produce", topic="secret", value="no")[0], 403)
        own = "sasl.jaas.config=" + jaas("SCRAM", username="admin", password="of-admin")
        refused = run([BIN / "penstock", "console", "--listen", "0.0.0.0:0", *self.broker.console_options, "--command-property", own], check=False)
        self.assertIn("would act with your password", refused.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
