"""One story: requests that build on each other's answers, almost all of them as a client would send them.

A seed is a story. It has a topic and a group of its own, follows a plot (below) with detours, and fills every request
by its schema: with what earlier answers said (member ids, generations, epochs, topic ids), else with usual values. One
or two fields are odd, in one request or throughout.
"""
import functools
import pathlib
import random
import re
import select
import socket
import struct
import time

import kafka_schema
import odd
from kafka_wire import batch

# What a client does; the controller's listener has plots of its own.
PLOTS = {
    "group": "CreateTopics FindCoordinator JoinGroup JoinGroup SyncGroup Heartbeat OffsetCommit OffsetFetch JoinGroup "
             "SyncGroup LeaveGroup DescribeGroups ListGroups OffsetDelete DeleteGroups",
    "members": "JoinGroup JoinGroup JoinGroup SyncGroup Heartbeat LeaveGroup JoinGroup JoinGroup SyncGroup JoinGroup "
               "JoinGroup JoinGroup SyncGroup LeaveGroup DescribeGroups",
    "configs": "CreateTopics IncrementalAlterConfigs IncrementalAlterConfigs DescribeConfigs AlterConfigs "
               "IncrementalAlterConfigs DescribeConfigs Metadata",
    "topics": "CreateTopics Metadata CreatePartitions DescribeTopicPartitions AlterPartitionReassignments "
              "ListPartitionReassignments ElectLeaders DescribeLogDirs AlterReplicaLogDirs DeleteTopics Metadata",
    "records": "CreateTopics Metadata InitProducerId Produce Produce Fetch Fetch ListOffsets OffsetForLeaderEpoch "
               "DeleteRecords Fetch Produce Fetch",
    "transactions": "CreateTopics Metadata FindCoordinator InitProducerId AddPartitionsToTxn Produce AddOffsetsToTxn "
                    "TxnOffsetCommit Produce DescribeTransactions EndTxn Produce TxnOffsetCommit DescribeProducers "
                    "ListTransactions EndTxn InitProducerId Produce WriteTxnMarkers Fetch EndTxn",
    "cluster": "DescribeCluster DescribeQuorum UpdateFeatures AddRaftVoter RemoveRaftVoter UnregisterBroker ListGroups",
}
CONTROLLER_PLOTS = {
    "admin": "ApiVersions CreateTopics IncrementalAlterConfigs DescribeConfigs CreatePartitions DescribeCluster "
             "DescribeQuorum ElectLeaders AlterPartitionReassignments DeleteTopics Fetch FetchSnapshot",
    "broker": "ApiVersions BrokerRegistration BrokerHeartbeat AllocateProducerIds AlterPartition AssignReplicasToDirs "
              "BrokerHeartbeat ControllerRegistration",
}
# Who may ask may rightly unregister a broker, or take its place. So that nobody else suffers, such requests are about a
# stranger, and the broker's own number is one that nothing odd comes to by chance.
NODE, STRANGER = 4711, 99
PEER_APIS = {"BrokerRegistration", "BrokerHeartbeat", "AllocateProducerIds", "AlterPartition", "AssignReplicasToDirs",
             "UnregisterBroker"}

CONFIGS = {"cleanup.policy": ["compact", "delete"], "retention.ms": ["1000", "-1"], "segment.ms": ["60000"],
           "max.message.bytes": ["2000000"], "leader.replication.throttled.replicas": ["*"],
           "follower.replication.throttled.replicas": ["0:1", "1:1,2:1"]}
REPLICAS_BYTES = 20_000
TRANSACTIONAL = 0x10  # An attribute of a batch.


def config(story):
    name = story.habits.setdefault("config", story.random.choice(list(CONFIGS)))
    values = [*CONFIGS[name]]
    if name.endswith("throttled.replicas"):
        values.append(odd.numbered(story.random, REPLICAS_BYTES))  # As for the move of a topic with many partitions.
    return {"Name": name, "ConfigOperation": story.random.choice((0, 0, 1, 2, 2, 3)),
            "Value": story.value_of("Value", story.random.choice(values))}


def records(story):
    """The producer's next batch, which belongs to its transaction when it has one."""
    producer = tuple(story.seen.get(name, -1) for name in ("ProducerId", "ProducerEpoch"))
    if story.transactional_id is None:
        return batch()
    sequence = story.sequences[producer] = story.sequences.get(producer, -1) + 1
    return batch(attributes=TRANSACTIONAL, producer=(*producer, sequence))


# By "Api.Field" or by field: values of which a client has one throughout, or what makes one from the story.
USUAL = {
    "ProtocolType": ["consumer"], "ProtocolName": ["range"], "JoinGroup.Name": ["range"],
    "SessionTimeoutMs": [6000, 10000],
    "RebalanceTimeoutMs": [300, 0], "MemberId": [lambda story: story.member["id"]],
    "GroupInstanceId": [lambda story: story.member["instance"]], "Metadata": [b"\0\1\0\0\0\0\0\0\0\0"],
    "Assignment": [b"\0\1\0\0\0\0\0\0\0\0"], "Key": [lambda story: story.group],
    "CoordinatorKeys": [lambda story: [story.group]], "CreateTopics.Assignments": [[]],
    "CreatePartitions.Assignments": [None],
    "Configs": [lambda story: [config(story)]],
    "CreateTopics.Configs": [[], lambda story: [config(story)]], "ConfigurationKeys": [None], "ResourceType": [2],
    "ResourceName": [lambda story: story.topic], "NumPartitions": [1, 3], "ReplicationFactor": [1], "Count": [2, 4],
    "Acks": [-1, 1], "TimeoutMs": [500], "timeoutMs": [500], "MaxWaitMs": [0, 50], "MinBytes": [0, 1],
    "MaxBytes": [1 << 20],
    "PartitionMaxBytes": [1 << 20], "Records": [records], "Timestamp": [-1, -2, 0], "ReplicaId": [-1],
    "ReplicaState": [{}], "SessionEpoch": [-1, 0, lambda story: story.fetches], "ForgottenTopicsData": [[]],
    "TransactionalId": [lambda story: story.transactional_id],
    "TransactionalIds": [lambda story: [story.transactional_id or "nobody"]], "TransactionTimeoutMs": [1000, 60000],
    "Committed": [True, False], "IsolationLevel": [0, 1], "StateFilters": [[]], "ProducerIdFilters": [[]],
    "Feature": ["no.such.feature"], "VoterId": [STRANGER], "Cursor": [None],
    "ClusterId": [lambda story: story.cluster_id], "IncarnationId": [lambda story: story.random.randbytes(16)],
    "Features": [lambda story: story.features], "Host": ["127.0.0.1"], "Port": [1], "StatesFilter": [[]],
    "TypesFilter": [[]],
    "OfflineLogDirs": [[]], "CordonedLogDirs": [None], "SubscribedTopicNames": [lambda story: [story.topic]],
}
# What answers say and later requests repeat.
RECALLED = {"GenerationId", "MemberEpoch", "TopicId", "ProducerId", "ProducerEpoch", "SessionId", "LeaderEpoch",
            "BaseOffset", "BrokerEpoch", "PartitionEpoch"}
SAME = {"V3AndBelowProducerId": "ProducerId", "V3AndBelowProducerEpoch": "ProducerEpoch",
        "GenerationIdOrMemberEpoch": "GenerationId", "CurrentLeaderEpoch": "LeaderEpoch", "FetchOffset": "BaseOffset",
        "CommittedOffset": "BaseOffset", "Offset": "BaseOffset"}
# As a member that waits for the others does, it goes on beside an answer that takes longer.
PATIENCE_SECONDS = 2


@functools.cache
def entity(field):
    """What the schema says that a field names."""
    path, line = field.place.rsplit(":", 1)
    found = re.search(r"entity=(\w+)", pathlib.Path(path).read_text().splitlines()[int(line) - 1])
    return found and found[1]


def fields_of(of, version):
    """All fields, however deep."""
    for field in of.fields:
        if version in field.versions:
            yield field
            if field.struct:
                yield from fields_of(field.struct, version)


class Story:
    def __init__(self, seed, port, controller_port, cluster_id, features):
        self.seed = seed
        self.random = random.Random(seed)
        self.topic, self.group = f"fuzz-{seed}", f"fuzz-group-{seed}"
        self.cluster_id, self.features = cluster_id, features
        is_controller = self.random.random() < 0.15
        self.listener = "controller" if is_controller else "broker"
        self.port = controller_port if is_controller else port
        plots = CONTROLLER_PLOTS if is_controller else PLOTS
        self.plot_name = self.random.choice(list(plots))
        self.plot = plots[self.plot_name].split()
        self.transactional_id = f"fuzz-copier-{seed}" if self.plot_name == "transactions" else None
        self.seen, self.moods = {}, {}
        self.sequences = {}  # The last, by producer and epoch.
        self.fetches = 0
        self.members = []
        self.become_another()
        self.connection = None
        self.parked = []  # Connections whose answer is still to come, with what was asked.
        self.told = []
        self.choose_moods()

    def become_another(self):
        """The next member of the group: a client with a name and settings of its own, static or not."""
        name = self.random.choice(odd.STRINGS)(self.random, "fuzz") if self.random.random() < 0.25 else "fuzz"
        instance = self.random.choice((None, "one", "two"))
        self.member = {"id": "", "client": name, "instance": instance and (name if name != "fuzz" else instance)}
        self.members.append(self.member)
        self.habits = {}

    def choose_moods(self):
        """Fields that are odd in every request of the story."""
        for _ in range(self.random.choice((0, 0, 1, 1, 2))):
            of = kafka_schema.message(self.random.choice(self.plot) + "Request")
            fields = [field for field in fields_of(of.root, of.valid.highest) if not field.struct]
            if fields:
                field = self.random.choice(fields)
                self.moods[field.name] = self.random.choice(odd.ways(field))

    def value_of(self, name, usual):
        return self.moods[name](self.random, usual) if name in self.moods else usual

    def usual(self, api, field, version):
        for name in (f"{api}.{field.name}", field.name):
            if name in USUAL:
                value = self.habits.setdefault(name, self.random.choice(USUAL[name]))
                return value(self) if callable(value) else value
        known = SAME.get(field.name, field.name)
        if known in self.seen:
            return self.seen[known]
        if field.is_array and version in field.nullable and self.random.random() < 0.2:
            return None
        value = self.one(api, field, version)
        return [value] if field.is_array else value

    def one(self, api, field, version):
        if field.struct:
            return self.filled(api, field.struct, version)
        named = {"topicName": self.topic, "groupId": self.group, "transactionalId": self.transactional_id or "", "brokerId": STRANGER if api in PEER_APIS else NODE}
        return named.get(entity(field), 0 if field.is_array else kafka_schema.default(field))

    def filled(self, api, of, version):
        return {field.name: self.value_of(field.name, self.usual(api, field, version)) for field in of.fields
                if version in field.versions}

    def twist(self, of, version, values):
        """Makes one field odd, however deep."""
        places = []

        def visit(inner, inside):
            for field in inner.fields:
                if field.name not in inside:
                    continue
                places.append((inside, field))
                if field.struct:
                    below = inside[field.name] if field.is_array else [inside[field.name]]
                    for one in (below or [])[:3]:
                        visit(field.struct, one or {})
        visit(of, values)
        if places:
            inside, field = self.random.choice(places)
            inside[field.name] = self.random.choice(odd.ways(field))(self.random, inside[field.name])

    def request(self, api, versions):
        lowest, highest = versions
        version = highest if self.random.random() < 0.5 else self.random.randint(lowest, highest)
        of = kafka_schema.message(api + "Request")
        values = self.filled(api, of.root, version)
        for _ in range(self.random.choice((0, 0, 0, 0, 1, 1, 2))):
            self.twist(of.root, version, values)
        frame = kafka_schema.encode_request(api, version, values, client=self.member["client"])
        if self.random.random() < 0.01:
            at = self.random.randrange(12, len(frame))
            frame = frame[:at] + self.random.randbytes(1) + frame[at + 1:]
        return version, values, frame

    def harvest(self, values):
        is_ours = values.get("TransactionalId", self.transactional_id) == self.transactional_id
        if not is_ours or ("TopicId" in values and values.get("Name", self.topic) != self.topic):
            return  # Somebody else's.
        for value in values.values():
            for inner in value if isinstance(value, list) else [value]:
                if isinstance(inner, dict):
                    self.harvest(inner)
        self.seen.update({name: value for name, value in values.items()
                          if name in RECALLED and value not in (None, "", -1)})

    def take_answer(self, connection, api, version, member, patience=0):
        """False when it has not come in so many seconds."""
        if not select.select([connection], [], [], patience)[0]:
            return False
        head = take(connection, 4)
        content = take(connection, struct.unpack(">i", head)[0])
        answer = kafka_schema.decode_response(api, version, content)[1]
        self.harvest(answer)
        if api == "JoinGroup":
            member["id"] = answer["MemberId"] or member["id"]
        return True

    def collect_parked(self):
        for entry in list(self.parked):
            try:
                if not self.take_answer(*entry):
                    continue
            except (OSError, EOFError):
                pass
            entry[0].close()
            self.parked.remove(entry)

    def ask(self, api, versions):
        version, values, frame = self.request(api, versions)
        self.told.append(f"{api} v{version} {shortened(values)}")
        if self.connection is None:
            self.connection = socket.create_connection(("127.0.0.1", self.port), timeout=30)
        try:
            self.connection.sendall(frame)
            if api == "Produce" and values["Acks"] == 0:
                return
            is_awaited = self.random.random() < (0.5 if api == "JoinGroup" else 0.95)
            if not is_awaited or not self.take_answer(self.connection, api, version, self.member, PATIENCE_SECONDS):
                self.parked.append((self.connection, api, version, self.member))
                self.connection = None
        except (ConnectionResetError, BrokenPipeError, EOFError):
            self.connection.close()
            self.connection = None
            if api == "JoinGroup":  # Its answer is lost; it may have been the next generation's.
                self.seen["GenerationId"] = self.seen.get("GenerationId", 0) + 1
        self.fetches += api == "Fetch"

    def play(self, versions):
        """`versions`: the lowest and highest of each API, by listener."""
        at = 0
        steps = 0
        while at < len(self.plot) and steps < 2 * len(self.plot):
            steps += 1
            # Anew at each step: whether an answer came a little earlier or later must not change the rest.
            self.random = random.Random(f"{self.seed}/{steps}")
            api = self.plot[at]
            if api == "JoinGroup" and self.random.random() < 0.4:
                self.become_another()
            elif self.random.random() < 0.3:
                self.member = self.random.choice(self.members)
            if api in versions[self.listener]:
                self.ask(api, versions[self.listener][api])
                self.collect_parked()
            move = self.random.random()
            at += 0 if move < 0.15 else self.random.randrange(-at, len(self.plot) - at) if move < 0.25 else 1

    def close(self):
        for connection in [self.connection, *(entry[0] for entry in self.parked)]:
            if connection is not None:
                connection.close()


def take(connection, size):
    content = bytearray()
    deadline = time.monotonic() + 30
    while len(content) < size:
        part = connection.recv(min(1 << 20, size - len(content)))
        if not part:
            raise EOFError("closed")
        if time.monotonic() > deadline:
            raise TimeoutError("an answer began and did not end")
        content += part
    return bytes(content)


def shortened(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{name}: {shortened(inner)}" for name, inner in value.items()) + "}"
    if isinstance(value, list) and value:
        return f"[{shortened(value[0])}{f' x {len(value)}' if len(value) > 1 else ''}]"
    text = repr(value)
    return text if len(text) <= 40 else f"{text[:20]}...({len(value)})"
