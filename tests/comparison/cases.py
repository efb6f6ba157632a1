"""Named situations in which a fast failover can do worse than Kafka's timeouts. Each returns its outcome and its problems."""
import contextlib
import dataclasses
import time
from collections.abc import Callable

from admin_client import partitions_of
from outcome import Outcome
from penstock import wait_until
from table import print_table
from testbed import Testbed
from verdict import broken_guarantees, false_demotions
from workload import BULK_PARTITIONS, Workload

OUTAGE_SECONDS = 5  # Penstock replaces the leader of an acks=all partition in this time, and Kafka does not.
SHORT_OUTAGE_SECONDS = 4
Result = tuple[Outcome, list[str]]


def finish_undisturbed(load: Workload) -> Result:
    outcome = load.finish()
    errors = [f"{name} had {tally.errors} errors, such as {tally.first_error}" for name, tally in outcome.producers.items() if tally.errors]
    return outcome, [*broken_guarantees(outcome), *false_demotions(outcome), *errors]


def controller_last(bed: Testbed) -> list[int]:
    """Returns the nodes with the active controller last, so that a fault of the first does not also cause a quorum election."""
    controller = bed.admin.active_controller()
    return sorted(bed.nodes, key=lambda node: node == controller)


def overload_link(bed: Testbed, load: Workload, mbit_per_second: int, partitions: int, megabytes: int, seconds: int) -> Result:
    replicas = controller_last(bed)
    load.create_topic("bulk", [replicas] * partitions)
    with bed.links.limited(replicas[0], mbit_per_second):
        load.write_bulk("bulk", "sarama", "1", megabytes, seconds)
        load.wait_committed("bulk")
    return finish_undisturbed(load)


def full_link(bed: Testbed, load: Workload) -> Result:
    """A job writes 60 MB at 10 MB/s to a leader whose link carries 40 Mbit/s."""
    return overload_link(bed, load, mbit_per_second=40, partitions=24, megabytes=60, seconds=6)


def full_fast_link(bed: Testbed, load: Workload) -> Result:
    """A job writes 300 MB at 100 MB/s to a leader with 8 reactors, whose link carries 200 Mbit/s."""
    return overload_link(bed, load, mbit_per_second=200, partitions=96, megabytes=300, seconds=3)


def unthrottled_reassignment(bed: Testbed, load: Workload) -> Result:
    """A 60 MB topic goes from one replica to three at 40 Mbit/s, while its leader serves another topic."""
    replicas = controller_last(bed)
    load.create_topic("bulk", [replicas[:1]] * BULK_PARTITIONS)
    load.create_topic("steady", [replicas] * 3)
    load.write_bulk("bulk", "librdkafka", "1", megabytes=60, seconds=1)
    load.wait_committed("bulk")
    load.start("steady", ("sarama", "librdkafka"), ("1",), records_per_second=20)
    with bed.links.limited(replicas[0], 40):
        bed.admin.reassign("bulk", [replicas] * BULK_PARTITIONS)
        bed.admin.wait_in_sync("bulk")
    return finish_undisturbed(load)


def finish_exactly_once(load: Workload) -> Result:
    """Even producers without idempotence or acknowledgements must have each record once."""
    outcome = load.finish()
    return outcome, [f"{name} lost {tally.lost} and duplicated {tally.duplicated} of {tally.sent} records"
                     for name, tally in outcome.producers.items() if tally.lost or tally.duplicated]


def paused_leader(bed: Testbed, load: Workload) -> Result:
    """A leader is frozen for 4 s while its followers are 0.3 s behind."""
    replicas = controller_last(bed)
    load.create_topic("steady", [replicas] * 3)
    load.start("steady", ("librdkafka",), records_per_second=100)
    with contextlib.ExitStack() as pause:
        with bed.paused(replicas[1]), bed.paused(replicas[2]):
            time.sleep(0.3)
            pause.enter_context(bed.paused(replicas[0]))
        time.sleep(SHORT_OUTAGE_SECONDS)
    bed.admin.wait_in_sync("steady")
    return finish_exactly_once(load)


def cut_off_leader(bed: Testbed, load: Workload) -> Result:
    """A leader reaches only its clients for 4 s."""
    replicas = controller_last(bed)
    load.create_topic("steady", [replicas] * 3)
    load.start("steady", ("librdkafka",), records_per_second=100)
    with bed.links.cut_off(replicas[0]):
        time.sleep(SHORT_OUTAGE_SECONDS)
    bed.admin.wait_in_sync("steady")
    return finish_exactly_once(load)


def removed_follower(bed: Testbed, load: Workload) -> Result:
    """A reassignment removes a follower that is 0.5 s behind."""
    follower, *others = controller_last(bed)
    assignment = [[*others, follower]]
    load.create_topic("steady", assignment)
    load.start("steady", ("librdkafka",), ("all",), records_per_second=100)
    bed.remove_frozen_follower("steady", assignment, follower)
    return finish_exactly_once(load)


def repeated_handovers(bed: Testbed, load: Workload) -> Result:
    """Elections, reassignments that remove the leader, and a restart move a leadership under load."""
    load.create_topic("steady", [[1, 2, 3]])
    load.start("steady", ("librdkafka",), ("1", "all"), records_per_second=1000)
    for replicas in ([2, 3, 1], [3, 1], [1, 2], [1, 2, 3], [2, 3], [3, 1, 2], [1, 2, 3]):
        bed.admin.reassign("steady", [replicas])
        bed.admin.wait_in_sync("steady")
        bed.admin.elect_preferred_leaders("steady", 1)
    bed.restart(1)
    return finish_exactly_once(load)


def slow_follower_below_min_isr(bed: Testbed, load: Workload) -> Result:
    """With min ISR 2, the only follower returns 100 MB behind at 16 Mbit/s. The leader stops once the ISR is whole."""
    load.create_topic("bulk", [[2, 3]], {"min.insync.replicas": "2"})
    bed.nodes[3].stop()
    load.write_bulk("bulk", "librdkafka", "1", megabytes=100, seconds=2)
    load.wait_for_results("bulk")
    with bed.links.limited(2, 16):
        bed.nodes[3].start()
        bed.admin.wait_in_sync("bulk")
        bed.nodes[2].stop()
    bed.nodes[2].start()
    return finish_exactly_once(load)


def stops_one_by_one(bed: Testbed, load: Workload) -> Result:
    """Three brokers stop one by one. The last takes acks=1 records, and starts 5 s after the others."""
    load.create_topic("steady", [[3, 1, 2]])
    bed.nodes[1].stop()
    bed.nodes[2].stop()
    load.write_bulk("steady", "librdkafka", "1", megabytes=5, seconds=0.1)
    load.wait_for_results("steady")
    bed.nodes[3].stop()
    bed.nodes[1].start(wait=False)
    bed.nodes[2].start()
    time.sleep(5)
    bed.nodes[3].start()
    bed.admin.wait_in_sync("steady")
    return finish_exactly_once(load)


def vanished_voter(bed: Testbed, load: Workload) -> Result:
    """Of two brokers, the only voter restarts, and its address vanishes for 10 s. An unused topic has min ISR 2."""
    load.create_topic("unused", [[2, 1]], {"min.insync.replicas": "2"})
    load.create_topic("steady", [[2, 1]] * 3)
    load.start("steady", ("librdkafka",), ("1", "all"))
    bed.nodes[1].stop()
    with bed.links.vanished(1):
        refused, end = 0, time.monotonic() + 10
        while time.monotonic() < end:
            refused += not partitions_of(bed.nodes[2], "steady")
            time.sleep(0.2)
        if not refused:
            load.wait_for_progress()
    bed.nodes[1].start()
    outcome, problems = finish_undisturbed(load)
    return outcome, problems + ([f"broker 2 refused {refused} new clients"] if refused else [])


def reassignment_with_broker_down(bed: Testbed, load: Workload) -> Result:
    """Broker 3 is down, and a partition is reassigned from [1,2,3] to [1,4,3]."""
    load.create_topic("steady", [[1, 2, 3]])
    load.start("steady", ("librdkafka",), ("1", "all"))
    bed.nodes[3].stop()
    bed.admin.wait_for("steady", "has the ISR [1,2]", lambda state: set(state["IsrNodes"]) == {1, 2})
    bed.admin.reassign("steady", [[1, 4, 3]], seconds=45)
    return finish_undisturbed(load)


def stop_of_all_brokers(bed: Testbed, load: Workload) -> Result:
    """All brokers stop together, and the one that stops last starts last."""
    replicas = controller_last(bed)
    load.create_topic("steady", [replicas] * 3)
    load.start("steady", ("librdkafka",), ("1",), records_per_second=200)
    bed.cluster.stop()
    bed.nodes[replicas[0]].start(wait=False)
    bed.nodes[replicas[1]].start()
    bed.nodes[replicas[0]].wait_ready()
    bed.nodes[replicas[2]].start()
    bed.admin.wait_in_sync("steady")
    return finish_undisturbed(load)


def outage_with_forced_acks(bed: Testbed, load: Workload, fault: Callable[[int], contextlib.AbstractContextManager[None]]) -> Result:
    """Kafka has no such config, and keeps its leader."""
    replicas = controller_last(bed)
    load.create_topic("steady", [replicas] * 3, {} if bed.is_kafka else {"penstock.force.acks.all": "true"})
    load.start("steady", ("sarama", "librdkafka"), ("1",), records_per_second=200)
    with fault(replicas[0]):
        time.sleep(OUTAGE_SECONDS)
        if not bed.is_kafka:
            wait_until(lambda: any(state["LeaderId"] in replicas[1:] for state in partitions_of(bed.nodes[replicas[1]], "steady")),
                       60, "the leader is replaced")
    bed.admin.wait_in_sync("steady")
    outcome = load.finish()
    return outcome, list(broken_guarantees(outcome))


def forced_acks_frozen(bed: Testbed, load: Workload) -> Result:
    """With penstock.force.acks.all, a leader is frozen for 5 s."""
    return outage_with_forced_acks(bed, load, bed.paused)


def forced_acks_cut_off(bed: Testbed, load: Workload) -> Result:
    """With penstock.force.acks.all, a leader reaches only its clients for 5 s."""
    return outage_with_forced_acks(bed, load, bed.links.cut_off)


@dataclasses.dataclass(frozen=True)
class Case:
    run: Callable[[Testbed, Workload], Result]
    size: int = 3
    reactors: int = 2
    rounds: int = 1  # A case that depends on a race must pass several times.


CASES = {case.run.__name__.replace("_", "-"): case for case in (
    Case(full_link), Case(full_fast_link, reactors=8), Case(unthrottled_reassignment), Case(paused_leader), Case(cut_off_leader),
    Case(removed_follower), Case(repeated_handovers), Case(slow_follower_below_min_isr), Case(stops_one_by_one),
    Case(vanished_voter, size=2), Case(reassignment_with_broker_down, size=4), Case(stop_of_all_brokers, rounds=4),
    Case(forced_acks_frozen), Case(forced_acks_cut_off))}


def run_round(name: str, is_kafka: bool) -> list[str]:
    case, side = CASES[name], "Kafka" if is_kafka else "Penstock"
    with contextlib.ExitStack() as stack:
        bed = Testbed(stack, case.size, is_kafka, case.reactors)
        try:
            outcome, problems = case.run(bed, Workload(stack, bed))
            print_table(name, {side: outcome})
        except AssertionError as error:
            problems = [f"the case did not complete: {error}"]
        if problems:
            bed.save_logs(name)
    return [f"{name} on {side}: {problem}" for problem in problems]


def run_case(name: str, is_kafka: bool = False) -> list[str]:
    for _ in range(1 if is_kafka else CASES[name].rounds):
        if problems := run_round(name, is_kafka):
            return problems
    return []
