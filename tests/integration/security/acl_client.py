"""Clients that are all User:ANONYMOUS, and have rights by the loopback address that they come from."""
import itertools

from kafka_schema import decode_response, encode_request, message
from kafka_wire import Connection
from odd_client import CLOSED, ERRORS
from penstock import wait_until

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
# Until close_doors(), so that there is a way to the first ACLs.
OPEN = {**AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}
ADMIN = "127.0.0.1"
ANY, MATCH, LITERAL, PREFIXED = 1, 2, 3, 4
DENY, ALLOW = 2, 3
KINDS = {"topic": 2, "group": 3, "cluster": 4, "transactional-id": 5}
OPERATIONS = dict(zip("All Read Write Create Delete Alter Describe ClusterAction DescribeConfigs AlterConfigs IdempotentWrite"
                      .split(), itertools.count(2)))
ALL_ACLS = {"ResourceTypeFilter": ANY, "ResourceNameFilter": None, "PatternTypeFilter": ANY, "PrincipalFilter": None,
            "HostFilter": None, "Operation": ANY, "PermissionType": ANY}


def ask(port, api, values, source=ADMIN, version=None, client="test"):
    """The answer, or CLOSED."""
    version = message(api + "Request").valid.highest if version is None else version
    with Connection(port, source=source) as connection:
        connection.socket.settimeout(60)
        try:
            return decode_response(api, version, connection.ask(encode_request(api, version, values, client=client)))[1]
        except (EOFError, ConnectionResetError):
            return CLOSED


def leaves(value, path=""):
    """(path, value) of each field of an answer."""
    if isinstance(value, dict):
        return [leaf for name, inner in value.items() for leaf in leaves(inner, f"{path}/{name}")]
    if isinstance(value, list):
        return [leaf for inner in value for leaf in leaves(inner, path)]
    return [(path, ERRORS[value] if path.endswith("ErrorCode") else value)]


def errors(answer):
    return {value for path, value in leaves(answer) if path.endswith("ErrorCode") or not path} - {"NONE"}


def acl(right, host="*", **more):
    """Of "Read topic orders" or "Alter cluster"."""
    operation, kind, name, *_ = *right.split(), "kafka-cluster"
    return {"ResourceType": KINDS[kind], "ResourceName": name, "ResourcePatternType": LITERAL, "Principal": "User:ANONYMOUS",
            "Host": host, "Operation": OPERATIONS[operation], "PermissionType": ALLOW, **more}


def count_acls(port):
    return sum(len(each["Acls"]) for each in ask(port, "DescribeAcls", ALL_ACLS)["Resources"])


def grant(node, acls):
    """Returns when they count on both listeners. They must be new."""
    count = count_acls(node.port) + len(acls)
    assert not errors(ask(node.port, "CreateAcls", {"Creations": acls}))
    wait_until(lambda: count_acls(node.port) == count_acls(node.controller_port) == count, 60, "the ACLs are there")


def close_doors(node):
    """From now on every resource has an ACL."""
    grant(node, [acl("All cluster" if kind == "cluster" else f"All {kind} *", ADMIN) for kind in KINDS])


def credential(name, mechanism=1, iterations=4096):
    return {"Name": name, "Mechanism": mechanism, "Iterations": iterations, "Salt": b"salt", "SaltedPassword": bytes(32)}


def quota(entity, **values):
    """None removes."""
    return {"Entity": [{"EntityType": kind, "EntityName": name} for kind, name in entity.items()],
            "Ops": [{"Key": key, "Value": value, "Remove": value is None} for key, value in values.items()]}


def new_topics(*names, partitions=1, **more):
    return {"Topics": [{"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1} for name in names],
            "timeoutMs": 30000, **more}
