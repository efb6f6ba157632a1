"""What the tests of metrics and logs do to brokers, in Kafka's protocol itself, and how they read a scrape."""
import re
import sys

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_wire  # noqa: E402
from penstock import metrics_text, wait_until  # noqa: E402
from secure import Client  # noqa: E402

PATIENCE = 60


def call(node, api, version, client="test", **values):
    with Client(node.port) as connection:
        return connection.call(api, version, client, **values)


def leaders(node, topic):
    """By partition."""
    found = call(node, "Metadata", 4, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)["Topics"][0]
    return {partition["PartitionIndex"]: partition["LeaderId"] for partition in found["Partitions"]}


def create(node, topic, *replicas, **configs):
    """A list of brokers for each partition."""
    wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1,
              "Assignments": [{"PartitionIndex": i, "BrokerIds": ids} for i, ids in enumerate(replicas)],
              "Configs": [{"Name": key.replace("_", "."), "Value": value} for key, value in configs.items()]}
    assert call(node, "CreateTopics", 5, Topics=[wanted], timeoutMs=30000)["Topics"][0]["ErrorCode"] == 0
    wait_until(lambda: leaders(node, topic), PATIENCE, f"{topic} is known")


def batch(count, timestamp=None):
    return kafka_wire.batch(b"".join(kafka_wire.record(i) for i in range(count)), count, timestamp=timestamp)


def try_produce(node, topic, partition, records, client="test", transactional_id=None):
    """The error code."""
    data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": records}]}]
    answer = call(node, "Produce", 12, client, TransactionalId=transactional_id, Acks=-1, TimeoutMs=30000, TopicData=data)
    return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"]


def produce(node, topic, partition, records, **options):
    wait_until(lambda: try_produce(node, topic, partition, records, **options) == 0, PATIENCE, "records are taken")


def coordinator(node, key, key_type=0):
    def find():
        answer = call(node, "FindCoordinator", 3, Key=key, KeyType=key_type)
        return answer["ErrorCode"] == 0 and answer["NodeId"]
    return wait_until(find, PATIENCE, f"{key} has a coordinator")


def commit(node, group, topic, offsets):
    """As a group without members. `offsets` by partition."""
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "CommittedOffset": offset}
                                             for partition, offset in offsets.items()]}]

    def is_taken():
        answer = call(node, "OffsetCommit", 8, GroupId=group, GenerationIdOrMemberEpoch=-1, MemberId="", Topics=topics)
        return all(partition["ErrorCode"] == 0 for partition in answer["Topics"][0]["Partitions"])
    wait_until(is_taken, PATIENCE, "offsets are committed")


class Scrape:
    """Of several nodes. It fails on what Prometheus would refuse: a series twice, a family in two places."""

    def __init__(self, *nodes, parts=None):
        self.samples = []
        self.families = {}
        for node in nodes:
            self.read(metrics_text(node, parts))

    def read(self, text):
        seen, family = set(), None
        for line in text.splitlines():
            if line.startswith("# TYPE "):
                _, _, family, kind = line.split()
                assert family not in seen, line
                seen.add(family)
                self.families[family] = kind
            elif not line.startswith("# HELP "):
                series, name, labels, value = re.fullmatch(r"(([a-z_]+)(?:\{(.*)\})?) (\S+)", line).groups()
                assert (series,) not in seen and name.startswith(family), line
                seen.add((series,))
                self.samples.append((name, dict(re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels or "")), float(value)))

    def values(self, name, **labels):
        return [value for its_name, its, value in self.samples if its_name == name and labels.items() <= its.items()]

    def sum(self, name, **labels):
        return sum(self.values(name, **labels))


def wait_for(nodes, parts, condition, what):
    """The first scrape of which it is true."""
    return wait_until(lambda: (scrape := Scrape(*nodes, parts=parts), condition(scrape) and scrape)[1], PATIENCE, what)
