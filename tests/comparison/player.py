"""Plays one schedule on a running cluster."""
import contextlib
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from outcome import Outcome
from schedule import LOAD_SECONDS, PARTITIONS, CpuLimit, FullLink, Pause, PreferredElection, Reassignment, RollingRestart, Schedule, Step
from testbed import Testbed
from workload import BULK_PARTITIONS, Workload

QUOTA_PERIOD_SECONDS = 0.1


class Player:
    def __init__(self, bed: Testbed, load: Workload, schedule: Schedule) -> None:
        self._bed, self._load, self._schedule = bed, load, schedule
        self._topic, self._bulk_topic = f"steady-{schedule.seed}", f"bulk-{schedule.seed}"
        self._started_at = 0.0

    def play(self) -> Outcome:
        self._load.create_topic(self._topic, self._schedule.assignment)
        for step in self._schedule.stresses:
            if isinstance(step, FullLink):
                self._load.create_topic(self._bulk_topic, [step.replicas] * BULK_PARTITIONS)
        self._load.start(self._topic)
        self._started_at = time.monotonic()
        with ThreadPoolExecutor(len(self._schedule.stresses)) as threads:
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
            case Reassignment():
                self._bed.admin.reassign(self._topic, step.assignment)
            case PreferredElection():
                self._bed.admin.elect_preferred_leaders(self._topic, PARTITIONS)
            case RollingRestart():
                for node in step.nodes:
                    self._bed.restart(node)
                    self._wait_in_sync()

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
    """Leaves the cluster without topics, ready for the next schedule."""
    with contextlib.ExitStack() as stack:
        load = Workload(stack, bed)
        outcome = Player(bed, load, schedule).play()
    bed.admin.delete_topics(list(load.topics))
    return outcome
