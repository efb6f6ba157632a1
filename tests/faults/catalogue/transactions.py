"""Who takes part in transactions, and what is done to them. docs/internals/faults.md has these with the numbers of their kind."""
import re
import signal

import penstock

from . import fault


def coordinator(world, pattern, *command):
    """Of one of the clients, which is drawn: the node in what a command of ours says."""
    command = [penstock.BIN / "penstock", *command, "--bootstrap-server", world.cluster.bootstrap]
    found = penstock.wait_until(lambda: re.findall(pattern, penstock.run(command, check=False).stdout, re.M), 30,
                                "clients have coordinators")
    return world.cluster.nodes[int(world.chance.choice(found))]


def of_transactions(world):
    return coordinator(world, r"^\S+-by-\S+\s+(\d+)\s", "transactions", "list")


def of_group(world):
    return coordinator(world, r"^\S+-by-\S+\s+\S+\s+\((\d+)\)", "groups", "--describe", "--all-groups", "--state")


@fault("F31", "kill -9 of a transaction or group coordinator, and in half of the episodes of its successor",
       transactions=True)
def kill_coordinators(world):
    what, find = world.chance.choice((("of transactions", of_transactions), ("of a group", of_group)))
    for _ in range(world.chance.randrange(1, 3)):
        world.count(f"coordinator {what} killed")
        victim = find(world)
        victim.kill()
        world.sleep(0, 3)
        victim.start()


@fault("F32", "SIGSTOP of transactional clients past their transaction timeout, so that they are fenced",
       transactions=True, spares_brokers=True)
def pause_copiers(world):
    clients = world.transactions.clients
    clients = world.chance.sample(clients, world.chance.randrange(1, len(clients) + 1))
    for client in clients:
        client.send_signal(signal.SIGSTOP)
    try:
        world.sleep(5, 9)
    finally:
        for client in clients:
            client.send_signal(signal.SIGCONT)


@fault("F3R", "A rolling restart")
def roll(world):
    order = world.nodes
    world.chance.shuffle(order)
    for node in order:
        node.stop()
        node.start()
        world.wait_in_sync()


@fault("F29", "All replicas are reassigned off a broker, which restarts and gets them back",
       transactions=True)
def move_off(world):
    victim = world.any_node()
    world.move_replicas([node for node in world.nodes if node is not victim])
    victim.stop()
    world.sleep(0, 2)
    victim.start()
    world.move_replicas(world.nodes)
