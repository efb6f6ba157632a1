"""F35 to F38: brokers that fail without crashing. Producers must continue while the fault lasts."""
import contextlib
import signal

from penstock import metrics, wait_until

from . import fault

DEMOTION_SECONDS_MAX = 60
# Neither of Kafka's timeouts expires during an episode, so only a demotion lets producers continue.
ONLY_DEMOTIONS = {"broker.session.timeout.ms": "600000", "replica.lag.time.max.ms": "600000",
                  "penstock.failover.silence.timeout.ms": "2000", "penstock.failover.stall.timeout.ms": "2000",
                  "penstock.failover.disk.timeout.ms": "15000", "penstock.failover.probation.ms": "500"}


@contextlib.contextmanager
def stopped(node):
    node.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


def choose_victim(world):
    victim = world.chance.choice((world.leader, world.follower, world.cluster.leader))()
    world.count("active controller" if victim.is_active_controller() else "other node")
    return victim


def wait_demoted(world, victim, *causes):
    """Waits until the active controller names one of the causes, and then until the producers continue."""
    names = {f'penstock_demoted_broker{{broker="{victim.node_id}",cause="{cause}"}}' for cause in causes}
    responsive = [node for node in world.nodes if node is not victim or "Unreachable" in causes]
    wait_until(lambda: any(names & metrics(node).keys() for node in responsive), DEMOTION_SECONDS_MAX,
               f"broker {victim.node_id} is demoted with a cause in {causes}")
    world.wait_acked(300)


@fault("F35", "A broker's disk hangs, or only the files of its partitions do", slow_disks=True, overrides=ONLY_DEMOTIONS)
def hung_disk(world):
    victim = choose_victim(world)
    only_partitions = world.chance.random() < 0.5
    world.count("only partitions" if only_partitions else "whole disk")
    with world.disks[victim.node_id].hung(only_partitions):
        wait_demoted(world, victim, "DiskHung")


@fault("F36", "Every write and flush of one broker takes 300 ms", slow_disks=True, overrides=ONLY_DEMOTIONS)
def slow_disk(world):
    victim = choose_victim(world)
    with world.disks[victim.node_id].delayed(300):
        wait_demoted(world, victim, "DiskSlow", "ReactorStalled")


@fault("F37", "SIGSTOP of a broker until the others have taken over", overrides=ONLY_DEMOTIONS)
def silence(world):
    victim = choose_victim(world)
    with stopped(victim):
        others = [node for node in world.nodes if node is not victim]
        wait_until(lambda: any(metrics(node)["kafka_controller_kafkacontroller_fencedbrokercount"] for node in others),
                   DEMOTION_SECONDS_MAX, f"broker {victim.node_id} is fenced")
        world.wait_acked(300)


@fault("F38", "A leader reaches the controller and its clients, but its followers cannot reach it", network=True,
       overrides=ONLY_DEMOTIONS)
def unreachable_leader(world):
    victim = world.leader()
    world.network.block_port(victim.node_id, victim.port, True)
    try:
        wait_demoted(world, victim, "Unreachable")
    finally:
        world.network.block_port(victim.node_id, victim.port, False)
