"""The stage `admin` of run.py, which prepares what admin_views.js expects."""
import contextlib
import json
import os
import shlex
import subprocess
from collections.abc import Callable
from pathlib import Path
from unittest import mock

import kafka_wire
from console import Console, commit, create_topics, fill_guarded, produce, tell
from console_admin import (
    CLUSTER,
    DENY,
    DESCRIBE,
    PREFIXED,
    READ,
    TOPIC,
    acl,
    admin_url,
    back_up_and_restore,
    broker_with_store,
    create_acls,
)
from group_members import ConsumerMember
from penstock import BIN, Broker, wait_until
from secure import jaas

HTML = "<img src=x onerror=alert(1)><script>alert(2)</script>"
# This is 2026-01-02T03:04:05Z.
NEWEST_MS = 1_767_323_045_000


def operator_summary() -> dict[str, object]:
    backups = [{"name": f"nightly-{number}", "state": "Completed", "timeMs": NEWEST_MS - number * 86_400_000, "sizeBytes": 3 << 30,
                "uploadedBytes": 5 << 20, "topics": 12, "groups": 4} for number in range(1000)]
    backups[0] |= {"verification": "Passed", "pinned": True}
    backups[1] = {"name": "nightly-1", "state": "Failed", "reason": "StoreError", "timeMs": backups[1]["timeMs"], "notes": [HTML]}
    restore = {"name": "spec.restoreFrom", "backup": "nightly-9", "state": "Running", "wholeCluster": True, "timeMs": NEWEST_MS}
    return {"hasStorage": True, "location": "s3://backups/demo", "schedule": "0 2 * * *", "timeZone": "Europe/Berlin", "nextMs": NEWEST_MS,
            "backups": backups, "backupCount": 2500, "restores": [restore], "restoreCount": 1, "problems": []}


class Shell:
    """Runs the commands that the page shows, in a folder with the admin's client.properties."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        login = jaas("SCRAM", username="admin", password="of-admin")
        settings = f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config={login}\n"
        (directory / "client.properties").write_text(settings)

    def paste(self, command: str) -> None:
        program, *arguments = shlex.split(command)
        subprocess.run([BIN / program, *arguments], cwd=self.directory, check=True, timeout=60)


def open_transaction(broker: Broker, name: str, topic: str) -> None:
    def begin() -> dict[str, int] | None:
        tell(broker, "FindCoordinator", 1, Key=name, KeyType=1)
        response = tell(broker, "InitProducerId", 1, TransactionalId=name, TransactionTimeoutMs=900000)
        return None if response["ErrorCode"] else response
    begun = wait_until(begin, 60, "the transaction has a producer ID")
    producer, epoch = begun["ProducerId"], begun["ProducerEpoch"]
    tell(broker, "AddPartitionsToTxn", 1, V3AndBelowTransactionalId=name, V3AndBelowProducerId=producer, V3AndBelowProducerEpoch=epoch,
         V3AndBelowTopics=[{"Name": topic, "Partitions": [0]}])
    with kafka_wire.Connection(broker.port) as connection:
        connection.ask(kafka_wire.produce(kafka_wire.batch(attributes=0x10, producer=(producer, epoch, 0)), topic, transactional_id=name))


def run(stack: contextlib.ExitStack, directory: Path, _stages: set[str], browse: Callable[..., None]) -> None:
    def visit(story: str, bootstrap: str, *options: str) -> None:
        console = Console(bootstrap, {}, "--name", "demo", *options)
        stack.callback(console.stop)
        browse(story, console, "admin_views.js", Shell(directory))

    broker = broker_with_store(directory)
    stack.callback(broker.stop)
    fill_guarded(broker)
    back_up_and_restore(broker)
    create_topics(broker, ["orders"], 3)
    produce(broker, "orders", "record\n" * 10, "-p", "0")
    produce(broker, "orders", "record\n" * 5, "-p", "2")
    commit(broker, HTML, "orders", {0: 4, 1: 0})
    commit(broker, "readers", "listed", {0: 1})
    create_topics(broker, ["wide"], 60)
    commit(broker, "wide", "wide", dict.fromkeys(range(60), 0))
    open_transaction(broker, "month's end", "secret")
    stack.enter_context(ConsumerMember(broker, "busy", ["orders"])).join()
    create_acls(broker, *(acl(TOPIC, f"team-{number}.", READ, f"User:team-{number}", PREFIXED) for number in range(6000)),
                *(acl(TOPIC, "secret", READ, f"User:{name}") | {"PermissionType": DENY}
                  for name in ("alice", "system:serviceaccount:shop:api")),
                acl(CLUSTER, "kafka-cluster", DESCRIBE, "User:rotated"), acl(TOPIC, HTML, READ, f"User:{HTML}"))
    os.environ["BOOTSTRAP"] = broker.bootstrap
    visit("guarded", broker.logins, *broker.console_options, "--access", "read-write", *admin_url(broker))

    (directory / "bare").mkdir()
    bare = Broker(directory / "bare").start()
    stack.callback(bare.stop)
    create_topics(bare, ["orders"])
    commit(bare, "billing", "orders", {0: 0})
    visit("bare", bare.bootstrap, *admin_url(bare))
    (directory / "backups.json").write_text(json.dumps(operator_summary()))
    with mock.patch.dict(os.environ, PENSTOCK_BALANCING_STATUS_FILE=str(directory / "balancing.json")):
        visit("deployed", bare.bootstrap)
