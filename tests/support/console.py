"""`penstock console` as a process, its calls, and a broker with users whose rights differ."""
import base64
import http.client
import json
import pathlib
import subprocess
import time

import kafka_schema
import kafka_wire
from penstock import BIN, Broker, run, wait_until
from ports import free_port
from secure import scram_users, stores, tls

PASSWORDS = {"admin": "of-admin", "reader": "of-reader"}
HANGS_ALLOWED = {"transaction.partition.verification.enable": "false"}


class Console:
    def __init__(self, bootstrap, nodes, *options, tls=None, stderr=None):
        """`nodes`: brokers by their ids, for their metrics. `tls`: an SSLContext, for one that speaks HTTPS."""
        self.tls = tls
        metrics = [f"--metrics={number}=127.0.0.1:{node.admin_port}" for number, node in nodes.items()]
        self.process = subprocess.Popen([BIN / "penstock", "console", "--listen", "127.0.0.1:0", "--bootstrap-server", bootstrap,
                                         *metrics, *options], stdout=subprocess.PIPE, stderr=stderr, text=True)
        self.url = self.process.stdout.readline().split()[-1]

    def stop(self):
        self.process.terminate()
        self.process.stdout.close()
        assert self.process.wait(timeout=60) == 0

    def call(self, call, token=None, sent=None, **values):
        return ask(self.url.partition("//")[2], call, values, {"Authorization": f"Bearer {token}", **(sent or {})}, self.tls)

    def log_in(self, user):
        return self.call("login", user=user, password=PASSWORDS[user])[1]["token"]


def ask(address, call, values=None, headers=None, tls=None):
    """Status and answer; `values` may be the body itself."""
    connection = http.client.HTTPSConnection(address, timeout=60, context=tls) if tls else http.client.HTTPConnection(address, timeout=60)
    try:
        connection.request("POST", f"/api/{call}", values if isinstance(values, str) else json.dumps(values or {}), headers or {})
        reply = connection.getresponse()
        return reply.status, json.load(reply) if "json" in reply.getheader("Content-Type") else reply.read().decode()
    finally:
        connection.close()


def stored_records(console, topic):
    """Returns the bytes of the key and the value of each record in partition 0."""
    def stored(field):
        return field and (field["text"].encode() if "text" in field else base64.b64decode(field["base64"]))
    step = console.call("records", topic=topic, partition=0, limit=100, to=100, **{"from": 0})[1]
    return [(stored(one["key"]), stored(one["value"])) for one in step["records"]]


def tell(broker, api, version, **values):
    with kafka_wire.Connection(broker.port) as connection:
        return kafka_schema.decode_response(api, version, connection.ask(kafka_schema.encode_request(api, version, values)))[1]


def create_topics(broker, names, partitions=1, replicas=1):
    topics = [{"Name": name, "NumPartitions": partitions, "ReplicationFactor": replicas} for name in names]
    assert not any(one["ErrorCode"] for one in tell(broker, "CreateTopics", 4, Topics=topics, timeoutMs=60000)["Topics"])
    wait_until(lambda: not tell(broker, "Metadata", 4, Topics=[{"Name": names[-1]}], AllowAutoTopicCreation=False)["Topics"][0]["ErrorCode"],
               60, "the topics are there")


def produce(broker, topic, text, *options):
    run(["kcat", "-b", broker.bootstrap, "-P", "-t", topic, *options], input_text=text)


def guarded_broker(directory, overrides=None):
    """Started, with the options of a console for it. The plain port is a superuser's. `reader` may read `public` and use
    the group `readers`, and describe `listed`; not `secret`, nor the group `spies`."""
    pathlib.Path(directory).mkdir(exist_ok=True)
    plain, controller, logins = free_port(), free_port(), free_port()
    broker = Broker(directory, {
        "listeners": f"PLAINTEXT://127.0.0.1:{plain},CONTROLLER://127.0.0.1:{controller},LOGINS://127.0.0.1:{logins}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGINS:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512", "super.users": "User:ANONYMOUS;User:admin",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        **HANGS_ALLOWED, **(overrides or {}),
    }, ("--standalone", *scram_users(**PASSWORDS), "--add-scram", "SCRAM-SHA-256=[name=rotated,password=next]"))
    broker.port, broker.logins = plain, f"127.0.0.1:{logins}"
    broker.console_options = ("--command-property", "security.protocol=SASL_PLAINTEXT", "--command-property", "sasl.mechanism=SCRAM-SHA-512")
    return broker.start()


def token_console(broker, identity, mechanism="OAUTHBEARER", *options):
    """With HTTPS by `identity`, for the listener SASL of a SecureBroker."""
    properties = {"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism, **stores(broker.authority)}
    return Console(f"127.0.0.1:{broker.ports['SASL']}", {1: broker}, "--tls-cert", identity.certificate, "--tls-key", identity.key, *options,
                   *(f"--command-property={name}={value}" for name, value in properties.items()), tls=tls(broker.authority))


def fill_guarded(broker):
    create_topics(broker, ["public", "listed", "secret"])
    acls = [BIN / "kafka-acls.sh", "--bootstrap-server", broker.bootstrap, "--add", "--allow-principal", "User:reader"]
    run([*acls, "--consumer", "--topic", "public", "--group", "readers"])
    run([*acls, "--operation", "Describe", "--topic", "listed"])
    for topic, group in (("public", "readers"), ("listed", "others"), ("secret", "spies")):
        produce(broker, topic, f"a {topic} word\nanother\n")
        commit(broker, group, topic, {0: 1})


def hang(leader, topic):
    """A record of an hour ago, in a transaction that no coordinator has heard of. The broker needs HANGS_ALLOWED."""
    records = kafka_wire.batch(attributes=0x10, producer=(777, 3, 0), timestamp=int(time.time() - 3600) * 1000)
    with kafka_wire.Connection(leader.port) as connection:
        connection.ask(kafka_wire.produce(records, topic, transactional_id="lost"))


def commit(broker, group, topic, offsets):
    """At the group's coordinator, which `broker` names."""
    def is_taken():
        found = tell(broker, "FindCoordinator", 1, Key=group)
        if found["ErrorCode"]:
            return False
        partitions = [{"PartitionIndex": index, "CommittedOffset": offset} for index, offset in offsets.items()]
        answer = tell(type("Coordinator", (), {"port": found["Port"]}), "OffsetCommit", 5, GroupId=group,
                      Topics=[{"Name": topic, "Partitions": partitions}])
        return not answer["Topics"][0]["Partitions"][0]["ErrorCode"]
    wait_until(is_taken, 60, f"{group} has committed")
