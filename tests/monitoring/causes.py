"""For each alert about brokers, what really causes it. A cause makes the trouble, sees its alert fire, and mends the trouble."""
import contextlib
import json
import signal
import subprocess
import sys
import urllib.request

from prometheus import ROOT

sys.path.append(str(ROOT / "tests/faults"))
from cluster import Cluster  # noqa: E402
from other_cluster import other_cluster  # noqa: E402
from penstock import BIN, free_port, kcat, run, wait_until  # noqa: E402
from secure import Identity, stores  # noqa: E402
from world import shim  # noqa: E402

LABELS = {"namespace": "shop", "penstock_cluster": "main"}
VICTIM = {"pod": "main-4"}
VICTIM_DISK_MB = 160
OVERRIDES = {"log.segment.bytes": "1048576", "log.cleaner.backoff.ms": "500", "penstock.scrub.interval.ms": "5000",
             "transaction.state.log.num.partitions": "1", "auto.create.topics.enable": "false",
             "remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "500",
             "rlmm.config.remote.log.metadata.topic.num.partitions": "1"}
CAUSES = {}


def cause(function):
    """By its name: disk_full is that of PenstockDiskFull. They run in the order of this file."""
    CAUSES["Penstock" + function.__name__.title().replace("_", "")] = function
    return function


@contextlib.contextmanager
def disk(folder, megabytes):
    """Of its own, so that it does not matter how full this machine's is."""
    folder.mkdir(parents=True, exist_ok=True)
    run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "none", folder])
    try:
        yield folder
    finally:
        run(["umount", "--lazy", folder])


class World:
    """Three brokers that vote, and broker 4 with a small disk, to which most happens. `fires` is set for each cause."""

    def __init__(self, test, directory):
        self.directory, self.fires = directory, None
        test.enterContext(disk(directory / "nodes", 1024))
        test.enterContext(disk(directory / "nodes/4/data", VICTIM_DISK_MB))
        self.bucket = directory / "bucket"
        self.bucket.mkdir()
        overrides = {**OVERRIDES, "penstock.object.store.directory": str(self.bucket)}
        self.cluster = Cluster(directory / "nodes", dict.fromkeys((1, 2, 3), "broker,controller"), overrides)
        test.addCleanup(self.cluster.kill)
        self.nodes, self.victim = self.cluster.nodes, self.cluster.add(4, "broker", overrides)
        self.victim.environment = {"LD_PRELOAD": str(shim()), "FAULT_SHIM_SLOW": str(directory / "slow")}
        self.cluster.start()

    def targets(self):
        return [{"targets": [f"127.0.0.1:{node.admin_port}"], "labels": {**LABELS, "pod": f"main-{number}"}}
                for number, node in self.nodes.items()]

    def tool(self, name, *arguments, **options):
        return run([BIN / name, "--bootstrap-server", self.nodes[1].bootstrap, *arguments], **options).stdout

    def wait_isr(self, topic, size):
        def has():
            told = self.tool("kafka-topics", "--describe", "--topic", topic, check=False).partition("Isr: ")[2]
            return told and len(told.split()[0].split(",")) == size
        wait_until(has, 60, f"{size} replicas of {topic} are in sync")

    @contextlib.contextmanager
    def topic(self, name, replicas, *configs):
        self.tool("kafka-topics", "--create", "--topic", name, "--replica-assignment", replicas,
                  *(word for config in configs for word in ("--config", config)))
        try:
            self.wait_isr(name, replicas.count(":") + 1)
            yield name
        finally:
            self.tool("kafka-topics", "--delete", "--topic", name)

    def write(self, topic, count=1, size=10, options=(), timeout_ms=20000):
        lines = "".join(f"{number % 5}:{'x' * size}\n" for number in range(count))
        return kcat(self.cluster, "-P", "-t", topic, "-K:", "-X", f"message.timeout.ms={timeout_ms}", *options, input_text=lines, check=False)

    @contextlib.contextmanager
    def killed(self, *numbers):
        for number in numbers:
            self.nodes[number].kill()
        try:
            yield
        finally:
            for node in [self.nodes[number].start(wait=False) for number in numbers]:
                node.wait_ready()

    @contextlib.contextmanager
    def client(self, *arguments):
        with subprocess.Popen(["kcat", "-b", self.cluster.bootstrap, *arguments], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as process:
            try:
                yield process
            finally:
                process.kill()

    @contextlib.contextmanager
    def without_bucket(self):
        moved = self.bucket.rename(self.directory / "moved")
        try:
            yield
        finally:
            moved.rename(self.bucket)

    def backup(self, node, *arguments):
        return run([BIN / "penstock", "backup", *arguments, "--admin-url", f"http://127.0.0.1:{node.admin_port}"])

    def flip_a_byte(self, topic):
        """In the first of several segments."""
        self.write(topic, 8, 400_000)
        with open(self.victim.data / f"{topic}-0" / f"{0:020}.log", "r+b") as segment:
            segment.seek(1000)
            segment.write(b"y")


@cause
def node_restarting(world):
    def restart():
        with world.killed(4):
            pass
    world.fires(VICTIM, meanwhile=restart)


@cause
def node_down(world):
    with world.killed(4):
        world.fires(VICTIM)


@cause
def partitions_under_replicated(world):
    with world.topic("three", "1:2:4"), world.killed(4):
        world.fires()


@cause
def partitions_under_min_isr(world):
    with world.topic("two", "1:4", "min.insync.replicas=2"), world.killed(4):
        world.fires()


@cause
def partitions_offline(world):
    with world.topic("one", "4"), world.killed(4):
        world.fires()


@cause
def certificate_expires(world):
    authority = Identity(world.directory, "ca")
    before = dict(world.victim.properties)
    with world.killed(4):
        world.victim.properties.update(stores(authority, Identity(world.directory, "broker", authority, days=2)))
        world.victim.properties["listeners"] += f",SSL://127.0.0.1:{free_port()}"
        world.victim.properties["listener.security.protocol.map"] += ",SSL:SSL"
        world.victim.write_config()
    world.fires({"listener": "SSL"})
    with world.killed(4):
        world.victim.properties = before
        world.victim.write_config()


@cause
def produce_slow(world):
    """A follower hangs, and acks=all waits for it."""
    with world.topic("waits", "1:2:4") as topic:
        world.write(topic)
        world.victim.process.send_signal(signal.SIGSTOP)
        try:
            world.fires({"pod": "main-1"}, meanwhile=lambda: world.write(topic))
        finally:
            world.victim.process.send_signal(signal.SIGCONT)
        world.wait_isr(topic, 3)


@cause
def produce_fails(world):
    with world.topic("small", "1", "max.message.bytes=1000") as topic:
        world.fires({"topic": topic}, meanwhile=lambda: world.write(topic, size=2000))


@cause
def group_behind(world):
    """Its only member hangs."""
    with world.topic("bills", "1") as topic:
        world.write(topic)
        with world.client("-G", "billing", "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=200", topic) as member:
            wait_until(lambda: "1" in world.tool("kafka-consumer-groups", "--describe", "--group", "billing", check=False).split()[9:13],
                       60, "it has committed")
            member.send_signal(signal.SIGSTOP)
            world.write(topic)
            world.fires({"consumergroup": "billing", "topic": topic})


@cause
def transaction_stuck(world):
    with world.topic("open", "1") as topic:
        with world.client("-P", "-t", topic, "-X", "transactional.id=forgotten", "-X", "transaction.timeout.ms=600000") as producer:
            producer.stdin.write(b"never committed\n" * 1000)
            producer.stdin.flush()
            world.fires()
        world.tool("kafka-transactions", "forceTerminateTransaction", "--transactional-id", "forgotten")


@cause
def client_throttled(world):
    world.tool("kafka-configs", "--alter", "--entity-type", "clients", "--entity-name", "greedy", "--add-config", "producer_byte_rate=10000")
    with world.topic("much", "1") as topic:
        world.fires({"client": "greedy"}, meanwhile=lambda: world.write(topic, size=110_000, options=("-X", "client.id=greedy"), timeout_ms=2000))


@cause
def disk_slow(world):
    with world.topic("cold", "4") as topic:
        world.write(topic, 8, 400_000)
        (world.directory / "slow").write_text("1500 /cold-")
        try:
            with world.client("-C", "-t", topic, "-o", "beginning"):
                world.fires(VICTIM)
        finally:
            (world.directory / "slow").unlink()


@cause
def segments_damaged(world):
    with world.topic("rotten", "4") as topic:
        world.flip_a_byte(topic)
        world.fires(VICTIM)


@cause
def compaction_fails(world):
    with world.topic("table", "4") as topic:
        world.flip_a_byte(topic)
        world.tool("kafka-configs", "--alter", "--topic", topic, "--add-config", "cleanup.policy=compact")
        world.fires(VICTIM)


@cause
def uploads_behind(world):
    with world.topic("tiered", "1", "remote.storage.enable=true") as topic, world.without_bucket():
        world.write(topic, 8, 400_000)
        world.fires({"pod": "main-1"})


@cause
def object_storage_fails(world):
    with world.without_bucket():
        with world.killed(4):
            pass  # A broker checks the store at startup.
        world.fires()


@cause
def backup_fails(world):
    def call(body=None):
        with urllib.request.urlopen(f"http://127.0.0.1:{world.nodes[1].admin_port}/v1/backup-jobs", body) as response:
            return json.load(response)
    with world.without_bucket():
        world.fires(meanwhile=lambda: call(b'{"action": "Create", "backup": "failed"}'))
        wait_until(lambda: call()["jobs"][-1]["state"] == "Failed", 60, "the job ends")


@cause
def backup_too_old(world):
    world.backup(world.nodes[1], "create", "aging")
    world.fires()
    for node in world.nodes.values():  # A broker rereads the list of backups after each of its jobs.
        world.backup(node, "delete", "aging", "--yes", "--ignore-not-found")


@cause
def retention_held(world):
    with world.topic("audit", "1:2") as topic:
        world.write(topic)
        world.backup(world.nodes[1], "create", "held")
    world.backup(world.nodes[1], "restore", "held", "--topic", "audit:restored", "--suspend-retention")
    world.fires({"topic": "restored"})
    world.backup(world.nodes[1], "release-retention", "--topic", "restored")
    world.tool("kafka-topics", "--delete", "--topic", "restored")
    for node in world.nodes.values():
        world.backup(node, "delete", "held", "--yes", "--ignore-not-found")


@cause
def mirror_behind(world):
    def mirror(*arguments):
        run([BIN / "penstock", "mirror", *arguments, "--bootstrap-server", world.nodes[1].bootstrap])
    with other_cluster(world.directory / "source", "mirrored") as source:
        mirror("create", "old", "--source", source.bootstrap)
    world.fires({"mirror": "old"})
    mirror("promote", "old", "--all", "--failover", "--yes")
    mirror("delete", "old")
    world.tool("kafka-topics", "--delete", "--topic", "mirrored")


@cause
def disk_filling(world):
    with world.topic("large", "4") as topic:
        world.write(topic, (VICTIM_DISK_MB - 28) * 10, 104_000)
        world.fires(VICTIM)


@cause
def disk_full(world):
    with world.topic("larger", "4") as topic:
        world.write(topic, VICTIM_DISK_MB * 10, 104_000, timeout_ms=5000)
        world.fires(VICTIM)


@cause
def unclean_election(world):
    """Only broker 4 has the last record, and it is away."""
    with world.topic("risky", "4:3", "min.insync.replicas=1") as topic:
        world.nodes[3].kill()
        world.wait_isr(topic, 1)
        world.write(topic)
        with world.killed(4):
            world.nodes[3].start()
            world.fires(meanwhile=lambda: world.tool("kafka-leader-election", "--election-type", "unclean", "--topic", topic,
                                                     "--partition", "0", check=False))


@cause
def no_active_controller(world):
    with world.killed(2, 3):
        world.fires()


@cause
def cluster_silent(world):
    with world.killed(1, 2, 3, 4):
        world.fires()
