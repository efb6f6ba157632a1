"""Defines the topics and the consumers over which tests/bench/traffic_shapes.py spreads the same traffic."""
import dataclasses

PRODUCERS, MEMBERS, RECORD_BYTES = 8, 4, 500
QUIET_TOPIC_PARTITIONS = 100

Topics = dict[str, int]  # It maps a topic's name to its number of partitions.


@dataclasses.dataclass(frozen=True)
class Shape:
    title: str
    active_topic: str
    topics: Topics
    subscribed: Topics


@dataclasses.dataclass(frozen=True)
class Consumer:
    title: str
    is_java: bool
    fetch_min_bytes: int = 1
    commit_interval_ms: int = 5000


def quiet_topics(partitions: int) -> Topics:
    return {f"quiet{index}": QUIET_TOPIC_PARTITIONS for index in range(partitions // QUIET_TOPIC_PARTITIONS)}


NARROW, WIDE, QUIET = {"narrow": 6}, {"wide": 300}, quiet_topics(3000)
# Each shape has all topics of the one before it, so one cluster can serve them in this order.
SHAPES = {
    "narrow": Shape("6 partitions", "narrow", NARROW, NARROW),
    "wide": Shape("300 partitions", "wide", NARROW | WIDE, WIDE),
    "quiet": Shape("6 partitions beside 3,300 quiet ones", "narrow", NARROW | WIDE | QUIET, NARROW),
    "subscribed": Shape("6 partitions beside 3,300 quiet ones, 3,000 of them subscribed", "narrow", NARROW | WIDE | QUIET, NARROW | QUIET),
    "quiet-33000": Shape("6 partitions beside 33,000 quiet ones", "narrow", NARROW | WIDE | quiet_topics(32_700), NARROW),
}
CONSUMERS = {
    "librdkafka": Consumer("librdkafka consumers", is_java=False),
    "java": Consumer("Java consumers", is_java=True),
    "min-bytes": Consumer("librdkafka consumers with `fetch.min.bytes=4096`", is_java=False, fetch_min_bytes=4096),
    "java-min-bytes": Consumer("Java consumers with `fetch.min.bytes=4096`", is_java=True, fetch_min_bytes=4096),
}
