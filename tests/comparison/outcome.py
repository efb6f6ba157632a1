"""Counts what a producer saw, from the records that it sent and those that a consumer found afterwards."""
import collections
import dataclasses

from client_process import Record


@dataclasses.dataclass
class Tally:
    acks: str
    sent: int = 0
    lost: int = 0  # With acks=0, a record counts as acknowledged once the library reports it as sent.
    duplicated: int = 0
    reordered: int = 0  # These records first appear after a later record of the same producer and partition.
    errors: int = 0
    longest_wait_seconds: float = 0.0
    first_error: str = ""


@dataclasses.dataclass
class Outcome:
    producers: dict[str, Tally]
    demotions: list[str]


def tally(acks: str, records: list[Record], stored_keys: list[str]) -> Tally:
    """`stored_keys` must be in offset order within each partition, and may include the keys of other producers."""
    positions = {record.key: position for position, record in enumerate(records)}
    copies = collections.Counter(key for key in stored_keys if key in positions)
    latest: dict[int, int] = collections.defaultdict(int)
    reordered = 0
    for position in (positions[key] for key in copies):
        partition = records[position].partition
        reordered += position < latest[partition]
        latest[partition] = max(position, latest[partition])
    errors = [record.result for record in records if not record.is_acked]
    return Tally(acks, sent=len(records), lost=sum(record.is_acked and record.key not in copies for record in records),
                 duplicated=copies.total() - len(copies), reordered=reordered, errors=len(errors), first_error=errors[0] if errors else "",
                 longest_wait_seconds=round(max((record.wait_seconds for record in records), default=0.0), 2))
