"""The clusters and files that commands.py runs the commands against. Everything in them grows with the scale."""
import contextlib
import json
import os
import pathlib
import subprocess

import kafka_wire
from connect_status import TRACE, status, status_topic
from console import commit, create_topics, tell
from penstock import BIN, Broker, checked, free_port, wait_until

TOPICS = 100
PARTITIONS = 3
GROUPS = 20
RECORDS = 200_000
RESOURCES = 20
SECONDS = 600


def order(number: int) -> str:
    fields = {"id": number, "customer": f"Müller {number % 977}", "city": "Bern", "note": "fragile " * (number % 20)}
    return json.dumps(fields, ensure_ascii=False)


class Fixture:
    """Has a broker with data, a second one that mirrors it, and a local cluster that the operator manages."""

    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, scale: int) -> None:
        self.stack, self.directory, self.scale = stack, directory, scale
        (directory / "bucket").mkdir(parents=True)
        self.source = self.start_broker("source", {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
            "penstock.object.store.directory": directory / "bucket", "penstock.object.store.prefix": "bench"})
        self.copy = self.start_broker("copy", {})
        self.environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "PENSTOCK_HOME": str(directory / "home"),
                            "PENSTOCK_BOOTSTRAP_SERVERS": self.source.bootstrap, "SOURCE": self.source.bootstrap,
                            "COPY": self.copy.bootstrap, "ADMIN": f"http://127.0.0.1:{self.source.admin_port}",
                            "RECORDS": str(RECORDS * scale), "PARTITIONS": str(TOPICS * scale)}
        self.environment.pop("KUBECONFIG", None)
        self.topics = [f"topic-{number}" for number in range(TOPICS * scale)]
        self.add_records()
        self.add_described_record()
        self.add_groups_and_users()
        self.write_manifests()

    def start_broker(self, name: str, overrides: dict[str, object]) -> Broker:
        (self.directory / name).mkdir()
        broker = Broker(self.directory / name, overrides, cluster_id=name.ljust(22, "A")).start()
        self.stack.callback(broker.stop)
        return broker

    def shell(self, script: str) -> str:
        return checked(subprocess.run(["bash", "-ec", script], env=self.environment, cwd=self.directory, check=False, text=True,
                                      capture_output=True, timeout=SECONDS)).stdout

    def add_records(self) -> None:
        create_topics(self.source, [*self.topics, "orders", "written"], PARTITIONS)
        create_topics(self.source, ["wide"], TOPICS * self.scale)
        with (self.directory / "orders.txt").open("w") as lines:
            lines.writelines(order(number) + "\n" for number in range(RECORDS * self.scale))
        self.shell("penstock produce orders < orders.txt; penstock consume orders --exit-at-end -o json > orders.jsonl")
        partitions = [{"Index": index, "Records": kafka_wire.batch()} for index in range(TOPICS * self.scale)]
        tell(self.source, "Produce", 7, Acks=-1, TimeoutMs=60000, TopicData=[{"Name": "wide", "PartitionData": partitions}])
        status_topic(self.source, "connect-status",
                     *((f"status-connector-c{number}", status("FAILED", TRACE)) for number in range(RESOURCES * self.scale)))

    def add_described_record(self) -> None:
        names = [f"field{number}" for number in range(RESOURCES * self.scale)]
        schema = {"type": "record", "name": "Described", "fields": [{"name": name, "type": "int"} for name in names]}
        (self.directory / "described.avsc").write_text(json.dumps(schema))
        (self.directory / "described.json").write_text(json.dumps(dict.fromkeys(names, 1)) + "\n")
        create_topics(self.source, ["described"])
        self.shell("penstock produce described --value-schema described.avsc < described.json")

    def add_groups_and_users(self) -> None:
        for number in range(GROUPS * self.scale):
            commit(self.source, f"group-{number}", self.topics[number], dict.fromkeys(range(PARTITIONS), 0))
        commit(self.source, "wide", "wide", dict.fromkeys(range(TOPICS * self.scale), 0))
        rule = {"ResourceType": 2, "ResourcePatternType": 3, "Host": "*", "Operation": 3, "PermissionType": 3}
        acls = [{**rule, "ResourceName": name, "Principal": f"User:of-{name}"} for name in self.topics]
        tell(self.source, "CreateAcls", 1, Creations=acls)

    def write_manifests(self) -> None:
        def topics(version: str, spec: str) -> str:
            return "".join(f"---\n{{apiVersion: {version}, kind: KafkaTopic, spec: {spec}, "
                           f"metadata: {{name: t{number}, labels: {{strimzi.io/cluster: demo}}}}}}\n"
                           for number in range(RESOURCES * self.scale))
        (self.directory / "topics.yaml").write_text(topics("penstock.dev/v1alpha1", "{clusterRef: {name: demo}, partitions: 1}"))
        (self.directory / "strimzi.yaml").write_text(topics("kafka.strimzi.io/v1beta2", "{partitions: 1, replicas: 1}"))
        provisioned = [{"name": f"t{number}", "partitions": 1} for number in range(RESOURCES * self.scale)]
        (self.directory / "bitnami.yaml").write_text(json.dumps({"provisioning": {"enabled": True, "topics": provisioned}}))
        deletions = [{"topic": "new", "partition": index, "offset": -1} for index in range(TOPICS * self.scale)]
        (self.directory / "deletions.json").write_text(json.dumps({"version": 1, "partitions": deletions}))

    def add_mirror(self) -> None:
        self.shell("penstock mirror create copy --bootstrap-server $COPY --source $SOURCE --topics 'wide,topic-*'")
        ends = "kafka-get-offsets.sh --bootstrap-server $COPY --topic wide || true"
        wait_until(lambda: self.shell(ends).count(":1\n") == TOPICS * self.scale, SECONDS, "the mirror has copied the records")

    def add_backup(self) -> None:
        self.shell("penstock backup create first --admin-url $ADMIN")

    def add_local_cluster(self) -> None:
        self.stack.callback(self.shell, "penstock down")
        self.shell(f"penstock up --detach --port {free_port()}; penstock apply -f topics.yaml")
        wait_until(lambda: self.shell("penstock status --check >/dev/null && echo ready || true"), SECONDS, "the topics are ready")
        del self.environment["PENSTOCK_BOOTSTRAP_SERVERS"]
