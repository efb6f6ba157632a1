"""Plays one schedule on a running cluster."""
import contextlib
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from outcome import Outcome
from penstock import kcat
from schedule import (
    LOAD_SECONDS,
    PARTITIONS,
    CpuLimit,
    FollowerRemoval,
    FullLink,
    Outage,
    Pause,
    PreferredElection,
    Reassignment,
    RollingRestart,
    Schedule,
    SlowClients,
    StandingThrottle,
    Step,
)
from slow_clients import run_slow_clients
from testbed import Testbed
from workload import BULK_PARTITIONS, BULK_RECORD_BYTES, Workload

QUOTA_PERIOD_SECONDS = 0.1
THROTTLED = {f"{side}.replication.throttled.replicas": "*" for side in ("leader", "follower")}


class Player:
    def __init__(self, bed: Testbed, load: Workload, schedule: Schedule) -> None:
        self._bed, self._load, self._schedule = bed, load, schedule
        self._topic, self._bulk_topic = f"steady-{schedule.seed}", f"bulk-{schedule.seed}"
        self._slow_topic = f"slow-{schedule.seed}"
        self._started_at = 0.0

    def play(self) -> Outcome:
        is_throttled = any(isinstance(step, StandingThrottle) for step in self._schedule.stresses)
        self._load.create_topic(self._topic, self._schedule.assignment, THROTTLED if is_throttled else None)
        for step in self._schedule.stresses:
            if isinstance(step, FullLink):
                self._load.create_topic(self._bulk_topic, [step.replicas] * BULK_PARTITIONS)
            elif isinstance(step, SlowClients):
                self._load.create_topic(self._slow_topic, [[step.node]])
            elif isinstance(step, StandingThrottle):
                self._exceed_throttle(step)
        self._load.start(self._topic)
        self._started_at = time.monotonic()
        with ThreadPoolExecutor(len(self._schedule.stresses) + 1) as threads:
            try:
                stresses = [threads.submit(self._run, step) for step in self._schedule.stresses]
                for step in self._schedule.operations:
                    self._run(step)
                for stress in stresses:
                    stress.result()
            except BaseException:
                self._load.stopping.set()
                raise
        self._sleep_until(LOAD_SECONDS)
        self._wait_in_sync()
        return self._load.finish()

    def _sleep_until(self, at_seconds: float) -> bool:
        """Returns false if the schedule was aborted."""
        return not self._load.stopping.wait(self._started_at + at_seconds - time.monotonic())

    def _wait_in_sync(self) -> None:
        for topic in self._load.topics:
            self._bed.admin.wait_in_sync(topic)

    def _run(self, step: Step) -> None:
        if not self._sleep_until(step.at_seconds):
            return
        match step:
            case FullLink():
                self._fill_link(step)
            case CpuLimit():
                self._limit_cpu(step)
            case Pause():
                with self._bed.paused(step.node):
                    time.sleep(step.seconds)
            case Outage():
                with (self._bed.links.cut_off if step.is_cut else self._bed.paused)(step.node):
                    time.sleep(step.seconds)
                self._wait_in_sync()
            case FollowerRemoval():
                self._bed.remove_frozen_follower(self._topic, self._schedule.assignment, step.node)
            case SlowClients():
                run_slow_clients(self._bed.nodes[step.node], self._slow_topic, step.count, step.seconds, self._load.stopping)
            case Reassignment():
                self._bed.admin.reassign(self._topic, step.assignment)
            case PreferredElection():
                self._bed.admin.elect_preferred_leaders(self._topic, PARTITIONS)
            case RollingRestart():
                for node in step.nodes:
                    self._bed.restart(node)
                    self._wait_in_sync()

    def _exceed_throttle(self, step: StandingThrottle) -> None:
        topic = f"throttled-{self._schedule.seed}"
        self._bed.admin.set_replication_throttle(step.bytes_per_second)
        self._load.create_topic(topic, self._schedule.assignment, THROTTLED)
        records = (f"{key}:{'x' * BULK_RECORD_BYTES}\n" for key in range(60 * step.bytes_per_second // BULK_RECORD_BYTES))
        kcat(self._bed.cluster, "-P", "-t", topic, "-K:", "-X", "acks=all", input_text="".join(records))

    def _fill_link(self, step: FullLink) -> None:
        """Two followers need all of the step's time to fetch the job's records. Consumers stand in for missing followers."""
        with self._bed.links.limited(step.replicas[0], step.mbit_per_second), contextlib.ExitStack() as stack:
            for _ in range(3 - len(step.replicas)):
                command = ["kcat", "-b", self._bed.cluster.bootstrap, "-C", "-E", "-q", "-t", self._bulk_topic, "-o", "beginning"]
                consumer = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                stack.callback(consumer.kill)
            capacity_megabytes = step.mbit_per_second / 8 * step.seconds
            self._load.write_bulk(self._bulk_topic, step.library, step.acks, capacity_megabytes / 2, step.seconds / 4)
            self._sleep_until(step.at_seconds + step.seconds)

    def _limit_cpu(self, step: CpuLimit) -> None:
        """Stops the node for a part of each period, as an exhausted CFS quota does. A real quota would not affect both sides alike."""
        running_seconds = QUOTA_PERIOD_SECONDS * step.percent / 100
        end = time.monotonic() + step.seconds
        while time.monotonic() < end and not self._load.stopping.wait(running_seconds):
            with self._bed.paused(step.node):
                time.sleep(QUOTA_PERIOD_SECONDS - running_seconds)


def play(bed: Testbed, schedule: Schedule) -> Outcome:
    """Leaves the cluster without topics and throttles, ready for the next schedule."""
    with contextlib.ExitStack() as stack:
        load = Workload(stack, bed)
        outcome = Player(bed, load, schedule).play()
    bed.admin.delete_topics(list(load.topics))
    bed.admin.set_replication_throttle(None)
    return outcome
