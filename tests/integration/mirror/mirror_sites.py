"""A standby cluster, `penstock mirror` against it, and clients for both sides."""
import json
import pathlib
import sys
import tempfile
import unittest
from typing import Any

import libraries
from other_cluster import OtherCluster
from penstock import BIN, kcat, run, wait_until

sys.path.insert(0, str(libraries.of_python("confluent-kafka")))
import confluent_kafka as ck
from confluent_kafka import admin

WAIT_SECONDS = 120
SMALL = {"penstock.reactors": "2", "transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1",
         "share.coordinator.state.topic.num.partitions": "1", "auto.create.topics.enable": "false", "log.cleaner.backoff.ms": "200"}
QUICK_MIRROR = {"penstock.mirror.sync.interval.ms": "100", "penstock.mirror.cutover.quiet.ms": "300"}


def replicated(brokers: int) -> dict[str, str]:
    names = ("default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor",
             "share.coordinator.state.topic.replication.factor")
    minimums = ("min.insync.replicas", "transaction.state.log.min.isr", "share.coordinator.state.topic.min.isr")
    return {**dict.fromkeys(names, str(brokers)), **dict.fromkeys(minimums, str(min(brokers, 2)))}


def results(futures: dict[Any, Any]) -> list[Any]:
    return [future.result(WAIT_SECONDS) for future in futures.values()]


def gaps(status: dict[str, Any]) -> set[str]:
    """Returns the items of the account that are missing or unknown."""
    return {entry["item"] for entry in status["account"] if entry["state"] in ("Missing", "Unknown")}


class Side:
    """Clients of one cluster."""

    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self.settings = {"bootstrap.servers": bootstrap, "log_level": 0}
        self.admin = admin.AdminClient(self.settings)

    def create(self, topic: str, partitions: int = 1, configs: dict[str, str] | None = None) -> None:
        results(self.admin.create_topics([admin.NewTopic(topic, partitions, -1, config=configs or {})]))

    def producer(self, **settings: Any) -> Any:
        return ck.Producer({**self.settings, "enable.idempotence": True, **settings})

    def try_write(self, topic: str, values: list[str], partition: int = 0, keys: int = 7) -> list[Any]:
        """Returns the errors."""
        producer, errors = self.producer(), []
        for number, value in enumerate(values):
            producer.produce(topic, value, str(number % keys), partition, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(WAIT_SECONDS) == 0
        return [error for error in errors if error]

    def write(self, topic: str, count: int, partition: int = 0, text: str = "value") -> None:
        errors = self.try_write(topic, [f"{text}-{number}" for number in range(count)], partition)
        assert not errors, errors

    def transaction(self, topic: str, name: str, outcome: str | None) -> Any:
        """Writes three records, and then commits, aborts or leaves the transaction open."""
        producer = self.producer(**{"transactional.id": name, "transaction.timeout.ms": 600_000})
        producer.init_transactions(WAIT_SECONDS)
        producer.begin_transaction()
        for number in range(3):
            producer.produce(topic, f"{name}-{number}", partition=0)
        assert producer.flush(WAIT_SECONDS) == 0
        if outcome:
            getattr(producer, f"{outcome}_transaction")(WAIT_SECONDS)
        return producer

    def read(self, topic: str, isolation: str = "read_committed") -> list[str]:
        return sorted(kcat(self, "-C", "-t", topic, "-e", "-q", "-o", "beginning", "-Z", "-f", "%p %o %T %k %s\n",
                           "-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=10").stdout.splitlines())

    def bounds(self, topic: str, partition: int = 0) -> tuple[int, ...]:
        """Returns the start and the end offset."""
        return tuple(results(self.admin.list_offsets({ck.TopicPartition(topic, partition): spec}))[0].offset
                     for spec in (admin.OffsetSpec.earliest(), admin.OffsetSpec.latest()))

    def commit(self, group: str, topic: str, offset: int) -> None:
        consumer = ck.Consumer({**self.settings, "group.id": group})
        consumer.commit(offsets=[ck.TopicPartition(topic, 0, offset)], asynchronous=False)
        consumer.close()

    def committed(self, group: str, topic: str) -> int:
        consumer = ck.Consumer({**self.settings, "group.id": group})
        offset = consumer.committed([ck.TopicPartition(topic, 0)], WAIT_SECONDS)[0].offset
        consumer.close()
        return int(offset)

    def config(self, topic: str, name: str) -> str:
        return str(results(self.admin.describe_configs([admin.ConfigResource("topic", topic)]))[0][name].value)

    def set_config(self, topic: str, name: str, value: str) -> None:
        entry = admin.ConfigEntry(name, value, incremental_operation=admin.AlterConfigOpType.SET)
        results(self.admin.incremental_alter_configs([admin.ConfigResource("topic", topic, incremental_configs=[entry])]))


class MirrorTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))

    def start(self, cluster: Any) -> Side:
        self.addCleanup(cluster.kill)
        cluster.start()
        return Side(cluster.bootstrap)

    def start_standby(self, brokers: int = 1, overrides: dict[str, str] | None = None) -> None:
        roles = dict.fromkeys(range(1, brokers + 1), "broker,controller")
        properties = {**SMALL, **QUICK_MIRROR, **replicated(brokers), **(overrides or {})}
        self.standby_cluster = OtherCluster(self.directory / "standby", roles, properties)
        self.standby = self.start(self.standby_cluster)

    def mirror(self, *arguments: Any, status: int | None = 0) -> str:
        """Runs `penstock mirror`, and returns both of its outputs. Without a status, the mirror may have problems or not."""
        command = [BIN / "penstock", "mirror", *arguments, "--bootstrap-server", self.standby.bootstrap]
        done = run(command, timeout=2 * WAIT_SECONDS, check=False)
        self.assertIn(done.returncode, (0, 1) if status is None else (status,), done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def status(self) -> Any:
        return json.loads(self.mirror("status", "old", "-o", "json"))

    def wait_status(self, condition: Any, what: str) -> Any:
        last = [None]

        def holds() -> bool:
            last[0] = self.status()
            return bool(condition(last[0]))
        try:
            wait_until(holds, WAIT_SECONDS, what)
        except AssertionError as error:
            raise AssertionError(f"{error}: {last[0]}\n{self.standby_cluster.nodes[1].log_tail()}") from None
        return last[0]

    def wait_reason(self, topic: str, reason: str) -> None:
        self.wait_status(lambda status: status["topics"].get(topic, {}).get("problem", {}).get("reason") == reason, f"{topic} has {reason}")

    def wait_copied(self, source: Side, topic: str, partition: int = 0) -> None:
        self.wait_status(lambda status: len(status["topics"].get(topic, {}).get("sourceEndOffsets", [])) > partition,
                         f"{topic} is measured")

        def is_copied() -> bool:
            try:
                return self.standby.bounds(topic, partition) == source.bounds(topic, partition)
            except ck.KafkaException as error:
                # librdkafka's admin client does not retry while a restarted broker has no leaders, nor with their new epochs.
                if error.args[0].code() not in (ck.KafkaError.FENCED_LEADER_EPOCH, ck.KafkaError._NOENT):
                    raise
                self.standby.admin.list_topics(topic, timeout=WAIT_SECONDS)
                return False

        wait_until(is_copied, WAIT_SECONDS, f"{topic} is copied")
