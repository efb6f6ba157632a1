"""Sends admin requests without the cost of a JVM."""
from collections.abc import Callable, Iterator
from typing import Any

from cluster import Cluster, Node
from kafka_schema import decode_response, encode_request
from kafka_wire import Connection
from penstock import wait_until

TIMEOUT_SECONDS = 90
UNKNOWN_TOPIC, TOPIC_ALREADY_EXISTS, ELECTION_NOT_NEEDED = 3, 36, 84
REQUEST_TIMED_OUT, NOT_CONTROLLER, PREFERRED_LEADER_NOT_AVAILABLE = 7, 41, 80
RETRIABLE_ERRORS = {UNKNOWN_TOPIC, REQUEST_TIMED_OUT, NOT_CONTROLLER, PREFERRED_LEADER_NOT_AVAILABLE}
BROKER_RESOURCE, DELETE_CONFIG = 4, 1

Message = dict[str, Any]
Assignment = list[list[int]]  # This holds the replicas of each partition.


def request(node: Node, api: str, version: int, fields: Message) -> Message | None:
    """Returns None if the connection fails."""
    try:
        with Connection(node.port, node.host) as connection:
            return decode_response(api, version, connection.ask(encode_request(api, version, fields)))[1]
    except (OSError, EOFError):
        return None


def error_codes(message: Message) -> Iterator[int]:
    yield message.get("ErrorCode", 0)
    for value in message.values():
        for item in value if isinstance(value, list) else ():
            yield from error_codes(item)


def partitions_of(node: Node, topic: str) -> list[Message]:
    """Returns the partitions in this node's metadata, or none if it does not respond."""
    response = request(node, "Metadata", 9, {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
    return response["Topics"][0]["Partitions"] if response else []


class AdminClient:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def _change(self, api: str, version: int, fields: Message, accepted_error: int = 0, node: Node | None = None) -> None:
        response = None

        def succeeds() -> bool:
            nonlocal response
            if (response := request(node or self._cluster.running()[0], api, version, fields)) is None:
                return False
            errors = set(error_codes(response)) - {0, accepted_error}
            if errors - RETRIABLE_ERRORS:
                raise AssertionError(f"{api} failed: {response}")
            return not errors
        wait_until(succeeds, TIMEOUT_SECONDS, lambda: f"{api} succeeds; the last response is {response}", interval=0.2)

    def wait_for(self, topic: str, what: str, condition: Callable[[Message], bool], seconds: float = TIMEOUT_SECONDS) -> None:
        """Waits until every running broker reports that every partition meets the condition."""
        for node in self._cluster.running():
            wait_until(lambda: (partitions := partitions_of(node, topic)) and all(map(condition, partitions)), seconds,
                       lambda: f"{topic} {what}; broker {node.node_id} reports {partitions_of(node, topic)}", interval=0.2)

    def wait_in_sync(self, topic: str) -> None:
        self.wait_for(topic, "is in sync", lambda state: state["LeaderId"] > 0 and set(state["IsrNodes"]) == set(state["ReplicaNodes"]))

    def create_topic(self, topic: str, assignment: Assignment, configs: dict[str, str]) -> None:
        created = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1,
                   "Assignments": [{"PartitionIndex": index, "BrokerIds": replicas} for index, replicas in enumerate(assignment)],
                   "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]}
        self._change("CreateTopics", 4, {"Topics": [created]}, TOPIC_ALREADY_EXISTS)
        self.wait_in_sync(topic)

    def set_replication_throttle(self, bytes_per_second: int | None) -> None:
        """Sets both rates on every broker, or deletes them."""
        change = {"ConfigOperation": DELETE_CONFIG, "Value": None} if bytes_per_second is None else {"Value": str(bytes_per_second)}
        configs = [{"Name": f"{side}.replication.throttled.rate", **change} for side in ("leader", "follower")]
        for node in self._cluster.running():
            resource = {"ResourceType": BROKER_RESOURCE, "ResourceName": str(node.node_id), "Configs": configs}
            self._change("IncrementalAlterConfigs", 0, {"Resources": [resource]}, node=node)

    def delete_topics(self, topics: list[str]) -> None:
        self._change("DeleteTopics", 4, {"TopicNames": topics, "TimeoutMs": 60_000}, UNKNOWN_TOPIC)

    def reassign(self, topic: str, assignment: Assignment, seconds: float = TIMEOUT_SECONDS, node: Node | None = None) -> None:
        """Returns when the partitions have no other replicas. Added replicas may still be catching up."""
        partitions = [{"PartitionIndex": index, "Replicas": replicas} for index, replicas in enumerate(assignment)]
        self._change("AlterPartitionReassignments", 0, {"Topics": [{"Name": topic, "Partitions": partitions}]}, node=node)
        self.wait_for(topic, "is reassigned", lambda state: state["ReplicaNodes"] == assignment[state["PartitionIndex"]], seconds)

    def elect_preferred_leaders(self, topic: str, partitions: int) -> None:
        self._change("ElectLeaders", 2, {"TopicPartitions": [{"Topic": topic, "Partitions": list(range(partitions))}]}, ELECTION_NOT_NEEDED)
        self.wait_for(topic, "has its preferred leaders", lambda state: state["LeaderId"] == state["ReplicaNodes"][0])

    def active_controller(self) -> int:
        def leader() -> int | None:
            topics = [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]
            response = request(self._cluster.running()[0], "DescribeQuorum", 0, {"Topics": topics})
            return response["Topics"][0]["Partitions"][0]["LeaderId"] if response and not any(error_codes(response)) else None
        return wait_until(leader, TIMEOUT_SECONDS, "the metadata quorum has a leader")
