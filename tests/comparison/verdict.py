"""Judges outcomes. Each function yields the problems that it finds.

A seed fixes the steps, but not which requests are in flight when a leader moves. Two runs of Kafka therefore differ in their counts,
and only guarantees can be checked exactly. Everything else needs a margin.
"""
import collections
import re
from collections.abc import Iterator

from outcome import Outcome

COUNTS = ("lost", "duplicated", "reordered", "errors")
IDEMPOTENT = "java/all"
# These libraries retry for two minutes or longer. sarama and KafkaJS give up after a few attempts, so their errors depend on timing.
KEEP_RETRYING = ("java/", "librdkafka/", "kafka-python/")
MARGIN_FACTOR, MARGIN_SECONDS, MARGIN_RECORDS_PER_SCHEDULE = 2, 5, 3


def broken_guarantees(outcome: Outcome, may_session_expire: bool = False) -> Iterator[str]:
    for name, tally in outcome.producers.items():
        if tally.lost and tally.acks not in (("0", "1") if may_session_expire else ("0",)):
            yield f"{name} lost {tally.lost} acknowledged records of {tally.sent}"
        if name == IDEMPOTENT and (tally.duplicated or tally.reordered):
            yield f"{name} is idempotent, but duplicated {tally.duplicated} records and reordered {tally.reordered}"


def false_demotions(outcome: Outcome) -> Iterator[str]:
    """The machine's disk can really stall, and block a reactor. No other cause of a demotion can be true."""
    return (line for line in outcome.demotions if not re.search(r"because .*\b(disk|reactors?)\b", line))


def new_errors(penstock: Outcome, kafka: Outcome) -> Iterator[str]:
    for name, tally in penstock.producers.items():
        if name.startswith(KEEP_RETRYING) and tally.acks != "0" and tally.errors and not kafka.producers[name].errors:
            yield f"{name} had {tally.errors} errors, such as {tally.first_error}, and none with Kafka"


def longer_waits(penstock: Outcome, kafka: Outcome, has_outage: bool = False) -> Iterator[str]:
    """Compares each acks level as a whole, because chance decides which of the producers meets a delay."""
    def longest(side: Outcome, *levels: str) -> float:
        return max((tally.longest_wait_seconds for tally in side.producers.values() if tally.acks in levels), default=0.0)

    # Keeping the records that Kafka lost takes as long as replicating them. A leader that is cut off does so in any case.
    lossless = "all" if has_outage or any(tally.lost for tally in kafka.producers.values() if tally.acks == "1") else "1"
    for acks in ("1", "all"):
        ours, theirs = longest(penstock, acks), longest(kafka, acks, *([lossless] if acks == "1" else []))
        if ours > MARGIN_FACTOR * theirs + MARGIN_SECONDS:
            yield f"acks={acks} waited {ours} s, and {theirs} s with Kafka"


def higher_counts(pairs: list[tuple[Outcome, Outcome]], margin_records: int) -> Iterator[str]:
    """Compares the sums of each producer over pairs of Penstock's and Kafka's outcomes."""
    ours, theirs = collections.Counter(), collections.Counter()
    for pair in pairs:
        for sums, outcome in zip((ours, theirs), pair):
            sums.update({(name, count): getattr(tally, count) for name, tally in outcome.producers.items() for count in COUNTS})
    for (name, count), total in ours.items():
        if total > MARGIN_FACTOR * theirs[name, count] + margin_records:
            yield f"{name} has {total} {count}, and {theirs[name, count]} with Kafka"
