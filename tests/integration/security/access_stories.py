"""ACLs, credentials and quotas, right and wrong: B51 of the catalogue of bad inputs. A story yields what it did and what it
heard."""
from acl_client import ADMIN, ALL_ACLS, DENY, MATCH, PREFIXED, acl, ask, count_acls, credential, errors, grant, new_topics, quota
from kafka_schema import decode_response
from kafka_wire import batch
from odd_client import transactional
from penstock import wait_until
from rights import envelope, topics


def acls(node):
    for field, values in {"ResourceName": [""], "ResourceType": [4], "Principal": ["", "alice"],
                          "Host": ["", "10.0.0.0/33", "10.0.0/8", "10.0.0.0/", "::/129", "::ffff:10.0.0.0/104"]}.items():
        for value in values:
            yield f"{field} {value}", ask(node.port, "CreateAcls", {"Creations": [{**acl("Read topic a"), field: value}]})
    before = count_acls(node.port)
    made = [acl("Read topic ab", "10.0.0.0/8", Principal="User:a"), acl("Write topic ab", Principal="User:a"),
            acl("All topic a", "2001:db8::/32", Principal="User:a", ResourcePatternType=PREFIXED, PermissionType=DENY)]
    grant(node, made)
    yield "again", ask(node.port, "CreateAcls", {"Creations": made * 2})
    own = {**ALL_ACLS, "PrincipalFilter": "User:a"}
    filters = [own, {**own, "ResourceNameFilter": "ab"}, {**own, "ResourceNameFilter": "ax", "PatternTypeFilter": MATCH}]
    for each in filters:
        yield f"described {each}", ask(node.port, "DescribeAcls", each)
    yield "deleted", ask(node.port, "DeleteAcls", {"Filters": filters})
    wait_until(lambda: count_acls(node.port) == before, 60, "the ACLs are gone")


def users(node):
    def alter(upsertions=(), deletions=()):
        return ask(node.port, "AlterUserScramCredentials", {"Upsertions": upsertions, "Deletions": deletions})

    def describe(*names):
        return ask(node.port, "DescribeUserScramCredentials", {"Users": [{"Name": name} for name in names] or None})
    yield "iterations", alter([credential(f"i{count}", 2, count) for count in (-1, 4095, 4096, 16384, 16385)])
    yield "odd", alter([credential(""), credential("m0", 0), credential("m3", 3), credential("two"), credential("two", 2)])
    yield "deleted and made", alter([credential("i4096")], [credential("i4096", 2)])
    yield "deleted", alter(deletions=[credential("i16384", 2), credential("i4096", 1)])
    yield "a second", alter([credential("i4096")])
    yield "the last", alter([credential("last")])
    wait_until(lambda: not errors(describe("last")), 60, "the user is there")
    yield "all", describe()
    yield "some", describe("i4096", "i16384", "last", "last")


def quotas(node):
    def alter(entity, only=False, **values):
        return ask(node.port, "AlterClientQuotas", {"Entries": [quota(entity, **values)], "ValidateOnly": only})

    def describe(*parts, strict=False):
        components = [dict(zip(("EntityType", "MatchType", "Match"), part)) for part in parts]
        return ask(node.port, "DescribeClientQuotas", {"Components": components, "Strict": strict})
    for entity in ({}, {"user": ""}, {"other": "a"}, {"user": "a", "ip": None}, {"user": "tried"}, {"ip": "::1"}):
        for key in ("producer_byte_rate", "request_percentage", "connection_creation_rate", "none"):
            for value in (0, -1, 1, 1.5, 3e9, 1e19, None):
                yield f"{entity} {key}={value}", alter(entity, True, **{key: value})
    for entity in ({"user": "a"}, {"user": "a", "client-id": None}, {"user": None, "client-id": "c"}, {"client-id": "c"}):
        yield f"set {entity}", alter(entity, consumer_byte_rate=1000, request_percentage=12.5)
    yield "half wrong", alter({"user": "a"}, consumer_byte_rate=5, producer_byte_rate=0)
    yield "removed", alter({"client-id": "c"}, consumer_byte_rate=None)
    yield "the last", alter({"ip": "10.0.0.1"}, connection_creation_rate=5)
    wait_until(lambda: describe(("ip", 2, None))["Entries"], 60, "the quota is there")
    for parts in ([], [("user", 0, "a")], [("user", 1, None)], [("user", 2, None)], [("user", 2, None), ("client-id", 0, "c")],
                  [("", 2, None)], [("other", 2, None)], [("user", 0, None)], [("user", 1, "a")], [("user", 3, None)],
                  [("user", 2, None)] * 2, [("user", 2, None), ("ip", 2, None)]):
        for strict in (False, True):
            yield f"described {parts} {strict}", describe(*parts, strict=strict)


def ways_around(node):
    for address, user in ((ADMIN, "ANONYMOUS"), ("10.0.0.1", "ANONYMOUS"), (ADMIN, "other")):
        answer = ask(node.controller_port, "Envelope", envelope("CreateTopics", 4, new_topics("t"), address, user))
        yield f"passed on for {user} at {address}", decode_response("CreateTopics", 4, answer["ResponseData"])[1]
    writer = "127.0.2.1"
    grant(node, [acl("Write topic t", writer)])
    for what, records in (("alone", b""), ("behind another", batch())):
        answer = ask(node.port, "Produce", {"Acks": 1, **topics(None, Records=records + transactional((5, 0)))}, writer, 12)
        yield f"a transactional batch {what}", bool(errors(answer))
    for name in ("doomed", "none", "a/b"):
        for api, version in (("Metadata", 12), ("Fetch", 12), ("ListOffsets", 9), ("DeleteRecords", 2), ("DeleteTopics", 6)):
            yield f"{api} of {name}", errors(ask(node.port, api, topics(None, name), writer, version))
