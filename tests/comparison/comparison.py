"""Runs schedules on Kafka and on Penstock, one cluster at a time, and collects the problems."""
import contextlib
from collections.abc import Callable

import kafka_cache
import verdict
from outcome import Outcome
from player import play
from schedule import SESSION_SECONDS_MIN, Schedule
from table import print_table
from testbed import Testbed


def run_side(schedules: list[Schedule], is_kafka: bool, judge: Callable[[Schedule, Outcome], list[str]]) -> list[str]:
    """Schedules of the same size share a cluster. It is replaced after a problem or a demotion, which could affect the next one."""
    problems, bed = [], None
    with contextlib.ExitStack() as stack:
        for schedule in sorted(schedules, key=lambda schedule: schedule.size):
            if bed is None or len(bed.nodes) != schedule.size or bed.demotions():
                stack.close()
                bed = Testbed(stack, schedule.size, is_kafka)
            try:
                found = judge(schedule, play(bed, schedule))
            except AssertionError as error:
                found = [f"the schedule did not complete: {error}"]
                print(schedule, *found, sep="\n", flush=True)
            if found:
                problems += [f"Seed {schedule.seed} on {'Kafka' if is_kafka else 'Penstock'}: {problem}" for problem in found]
                bed.save_logs(f"seed-{schedule.seed}")
                bed = None
    return problems


def run_kafka(schedules: list[Schedule]) -> list[str]:
    """Runs the schedules that are not cached."""
    def store(schedule: Schedule, outcome: Outcome) -> list[str]:
        kafka_cache.store(schedule, outcome)
        print_table(str(schedule), {"Kafka": outcome})
        return []
    return run_side([schedule for schedule in schedules if not kafka_cache.load(schedule)], True, store)


def run_penstock(schedules: list[Schedule], is_timed: bool) -> list[str]:
    """Compares with Kafka's cached outcomes. `is_timed` adds the comparisons that depend on the machine's speed."""
    with_operations = []

    def judge(schedule: Schedule, outcome: Outcome) -> list[str]:
        problems = list(verdict.broken_guarantees(outcome, schedule.outage_seconds > SESSION_SECONDS_MIN))
        if not schedule.outage_seconds:
            problems += verdict.false_demotions(outcome)
        if not (kafka := kafka_cache.load(schedule)):
            print_table(str(schedule), {"Penstock": outcome})
            return [*problems, "Kafka's outcome is not cached. Run this seed with --side kafka."]
        print_table(str(schedule), {"Penstock": outcome, "Kafka": kafka})
        problems += verdict.new_errors(outcome, kafka)
        if is_timed:
            problems += verdict.longer_waits(outcome, kafka, has_outage=schedule.outage_seconds > 0)
            if schedule.operations:
                with_operations.append((outcome, kafka))
            else:
                problems += verdict.higher_counts([(outcome, kafka)], margin_records=0)
        return problems

    problems = run_side(schedules, False, judge)
    totals = verdict.higher_counts(with_operations, verdict.MARGIN_RECORDS_PER_SCHEDULE * len(with_operations))
    return problems + [f"Over the {len(with_operations)} schedules that move leaders: {problem}" for problem in totals]
