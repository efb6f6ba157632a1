"""Derives a schedule from a seed. No broker crashes: each keeps working, shuts down cleanly, or returns from an outage."""
import dataclasses
import random

from admin_client import Assignment

SIZES = (3, 2, 5, 3, 1, 3, 2, 5, 3, 3)  # The last digit of the seed selects the number of nodes.
PARTITIONS = 3
LOAD_SECONDS = 12
# A session lasts 9 s from the last heartbeat, which is up to 2 s old when an outage begins. The rest is a margin for reconnecting.
SESSION_SECONDS_MIN = 6


@dataclasses.dataclass(frozen=True)
class Step:
    at_seconds: float


@dataclasses.dataclass(frozen=True)
class FullLink(Step):
    """The link of the node that leads a bulk topic is limited, and a job writes to that topic at twice the limit."""
    replicas: list[int]
    mbit_per_second: int
    library: str
    acks: str
    seconds: float = 10


@dataclasses.dataclass(frozen=True)
class CpuLimit(Step):
    node: int
    percent: int
    seconds: float = 6


@dataclasses.dataclass(frozen=True)
class Pause(Step):
    node: int
    seconds: float


@dataclasses.dataclass(frozen=True)
class Outage(Step):
    """A leader freezes, or reaches only its clients."""
    node: int
    seconds: float
    is_cut: bool


@dataclasses.dataclass(frozen=True)
class FollowerRemoval(Step):
    """The node freezes, and half a second later a reassignment removes it from the partitions that it follows."""
    node: int


@dataclasses.dataclass(frozen=True)
class StandingThrottle(Step):
    """The steady topic stays throttled throughout. Before any other step, a job writes a minute's worth of the rate to a second one."""
    bytes_per_second: int


@dataclasses.dataclass(frozen=True)
class SlowClients(Step):
    """This many producers, and as many consumers, each need all of the step's time for one large record."""
    node: int
    count: int
    seconds: float = 8


@dataclasses.dataclass(frozen=True)
class Reassignment(Step):
    assignment: Assignment


@dataclasses.dataclass(frozen=True)
class PreferredElection(Step):
    pass


@dataclasses.dataclass(frozen=True)
class RollingRestart(Step):
    nodes: list[int]


@dataclasses.dataclass(frozen=True)
class Schedule:
    seed: int
    size: int
    assignment: Assignment
    stresses: list[Step]  # These overlap with each other and with the operations.
    operations: list[Step]  # These move leaders. Each one waits for its predecessor.

    @property
    def outage_seconds(self) -> float:
        return max((step.seconds for step in self.operations if isinstance(step, Outage)), default=0)


def generate(seed: int) -> Schedule:
    chance = random.Random(seed)
    size = SIZES[seed % len(SIZES)]
    nodes = list(range(1, size + 1))

    def replicas(count: int = 3) -> list[int]:
        return chance.sample(nodes, min(count, size))

    def between(earliest: float, latest: float) -> float:
        return round(chance.uniform(earliest, latest), 1)

    assignment = [replicas() for _ in range(PARTITIONS)]
    link = FullLink(between(0, 1), assignment[0], chance.choice((10, 20, 40)), chance.choice(("java", "librdkafka", "sarama")),
                    chance.choice(("1", "1", "all")))
    cpu_limit = CpuLimit(between(0, 5), chance.choice(nodes), chance.choice((20, 50)))
    pause = Pause(between(1, 9), chance.choice(assignment)[0], between(0.3, 1.6))
    stresses = chance.sample([link, cpu_limit, pause], chance.choice((2, 3)))

    # Without a spare broker, a reassignment can remove a leader only by lowering the replication factor.
    count = size - 1 if size in (2, 3) and chance.random() < 0.5 else 3
    target = assignment
    while size > 1 and target[0][0] == assignment[0][0]:
        target = [replicas(count) for _ in range(PARTITIONS)]
    reassignment = [Reassignment(between(1, 5), target), PreferredElection(between(5, 9))]
    restart = [RollingRestart(between(1, 4), replicas(size)), PreferredElection(between(5, 9))]
    operations = ([], reassignment if size > 1 else [], restart)[seed % 3]
    if chance.random() < 0.5:
        stresses.append(SlowClients(between(0, 3), chance.choice(assignment)[0], chance.choice((5, 20))))
    if size > 1 and chance.random() < 0.5:
        stresses.append(StandingThrottle(0, chance.choice((250_000, 500_000))))
    if size >= 3 and operations is reassignment and chance.random() < 0.5:
        operations = [FollowerRemoval(0.5, assignment[0][-1]), *operations]
    if size >= 3 and (not operations or seed % 2 == 0):
        # A pause of the same node would lengthen the outage.
        stresses = [step for step in stresses if not isinstance(step, (Pause, CpuLimit))]
        operations = [Outage(between(0, 2), assignment[0][0], between(1, 12), chance.random() < 0.5), *operations]
    return Schedule(seed, size, assignment, sorted(stresses, key=lambda step: step.at_seconds), operations)
