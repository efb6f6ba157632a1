"""Clients that consume, process and produce in transactions beside a world's writers: each kind copies the first writer's
topic to one of its own, and a consumer of committed records reads that from the beginning on, through all faults.

Every record that was acknowledged must be copied once; nothing may be read of a transaction that was aborted, nor a part of
one; and no transaction may hold readers back for longer than its time-out and ten seconds."""
import collections
import re
import subprocess
import threading
import time

import kafka_wire
import penstock
import safety
from copiers import KINDS, PARTITIONS, TIMEOUT_MS

LATE_SECONDS = TIMEOUT_MS // 1000 + 10
CONFIG = {"min.insync.replicas": "2", "segment.bytes": "1048576"}
# Of the cluster: more than one coordinator of each kind.
OVERRIDES = {"offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "3",
             "transaction.state.log.min.isr": "2", "transaction.state.log.num.partitions": "5"}


class Reader:
    """All that one consumer of committed records has been given of a topic."""

    def __init__(self, cluster, topic):
        self.places = collections.defaultdict(list)  # By value: partition, offset and key.
        self.doubled = []
        self.process = subprocess.Popen(
            ["kcat", "-b", cluster.bootstrap, "-C", "-E", "-u", "-q", "-t", topic, "-o", "beginning", "-X",
             "isolation.level=read_committed", "-f", "%s %p %o %k\n"],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.thread = threading.Thread(target=self._read)
        self.thread.start()

    def _read(self):
        with self.process.stdout as said:
            for line in said:
                value, partition, offset, key = line.split()
                self.places[value].append((int(partition), int(offset), key))
                if len(self.places[value]) > 1:
                    self.doubled.append(value)

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.thread.join()


class Copies:
    """Of one kind of client."""

    def __init__(self, cluster, source, kind, directory):
        self.cluster, self.source = cluster, source
        self.target = f"{source}-by-{kind}"
        penstock.topics(cluster, "--create", "--topic", self.target, "--partitions", str(PARTITIONS), "--replication-factor", "3",
                        *(word for key, value in CONFIG.items() for word in ("--config", f"{key}={value}")))
        self.copied = 0  # So many of those that were acknowledged are copied.
        self.clients = []
        self.reader = Reader(cluster, self.target)
        try:
            self.clients = KINDS[kind](cluster, source, self.target, directory)
        except BaseException:
            self.reader.stop()
            raise

    def has_all(self, acked):
        while self.copied < len(acked) and acked[self.copied][0] in self.reader.places:
            self.copied += 1
        return self.copied == len(acked)

    @property
    def aborted(self):
        return set().union(*(client.aborted for client in self.clients))

    def parts(self):
        """Keys of transactions of which only a part has been read."""
        sizes = collections.Counter(key for places in list(self.reader.places.values()) for _, _, key in places if "/" in key)
        return [key for key, count in sizes.items() if count != int(key.partition("/")[2])]

    def wrong(self):
        """What must never be read: records twice, or of a transaction that was aborted."""
        aborted = self.aborted
        return {"doubled": [(value, self.reader.places[value]) for value in self.reader.doubled],
                "aborted": [value for value, places in list(self.reader.places.items()) if places[0][2] in aborted]}

    def tell(self, acked):
        missing = [one for one in acked[self.copied:] if one[0] not in self.reader.places]
        ends = sum(client.ends for client in self.clients)
        return f"{self.target}: {len(missing)} of {len(acked)} are missing, {missing[:3]}; its clients ended {ends} times"

    def stop_clients(self):
        for client in self.clients:
            client.stop()

    def stop(self):
        self.stop_clients()
        self.reader.stop()


class Watch:
    """Asks every second which transactions hold readers of committed records back for longer than they may."""

    def __init__(self, cluster):
        self.command = [penstock.BIN / "penstock", "transactions", "--bootstrap-server", cluster.bootstrap]
        self.late = []  # When it was seen, for how many seconds it was open, and what was said of it.
        self.is_stopping = False
        self.thread = threading.Thread(target=self._watch)
        self.thread.start()

    def holders(self, seconds):
        """Those that are open for longer: seconds and the line that tells of it."""
        done = subprocess.run([*self.command, "--duration-filter", str(seconds * 1000)], capture_output=True, text=True)
        lines = re.findall(r"^\S+-\d+ +\d+ .*$", done.stdout, re.M)
        return [(60 * int(span[1] or 0) + int(span[2]), line) for line in lines
                if (span := re.search(r" (?:(\d+)m)?(\d+)s ", line))]

    def _watch(self):
        while not self.is_stopping:
            self.late += [(time.monotonic(), *one) for one in self.holders(LATE_SECONDS)]
            time.sleep(1)

    def stop(self):
        self.is_stopping = True
        self.thread.join()


class Transactions:
    """All kinds of clients, which copy what `writer` has written to `source`."""

    def __init__(self, cluster, source, writer, kinds, directory):
        self.cluster, self.writer = cluster, writer
        self.copies = []
        self.watch = Watch(cluster)
        try:
            for kind in kinds:
                self.copies.append(Copies(cluster, source, kind, directory))
        except BaseException:
            self.stop()
            raise

    @property
    def clients(self):
        return [client for copies in self.copies for client in copies.clients]

    @property
    def topics(self):
        return [copies.target for copies in self.copies]

    def wait_copied(self, seconds):
        """All that is acknowledged until now."""
        acked = self.writer.acked[:]
        safety.wait_and_tell(lambda: all([copies.has_all(acked) for copies in self.copies]), seconds, lambda: "all is copied: " +
                             "; ".join(copies.tell(acked) for copies in self.copies) + f"; open: {self.watch.holders(0)}")

    def check(self, since, harmed_seconds):
        """Of the time since then, in which brokers could not do their work for so long."""
        late = [one for one in list(self.watch.late) if one[0] > since and one[1] > LATE_SECONDS + harmed_seconds]
        assert not late, f"transactions that did not end in time: {late[-3:]}"
        for copies in self.copies:
            for what, some in copies.wrong().items():
                assert not some, f"{copies.target}: {what}: {some[:5]}"

    def finish(self):
        """Everything is copied and every transaction over. Gives what was lost, doubled, and read in part."""
        self.wait_copied(LATE_SECONDS + 60)
        for copies in self.copies:
            copies.stop_clients()
        safety.wait_and_tell(lambda: not self.watch.holders(0), LATE_SECONDS + 60,
                             lambda: f"nothing is open: {self.watch.holders(0)}")
        written = {value for value, _, _ in self.writer.acked}
        lost, doubled, parts = [], [], []
        for copies in self.copies:
            self.check_stable(copies.target)
            stored = safety.stored_records(self.cluster, copies.target, "read_committed")
            assert stored.keys() == copies.reader.places.keys(), f"{copies.target}: another reader is given other records"
            lost += [(copies.target, value) for value in written - stored.keys()]
            doubled += [(copies.target, value) for value, places in stored.items() if len(places) > 1]
            parts += copies.parts()
        return lost, doubled, parts

    def check_stable(self, topic):
        """Readers of committed records get to the end of each partition."""
        for partition, (leader, _) in safety.describe(self.cluster, topic).items():
            ends = [kafka_wire.end_offset(self.cluster.nodes[leader], topic, partition, is_committed)
                    for is_committed in (True, False)]
            assert ends[0] == ends[1] > 0, f"the last stable offset of {topic}-{partition} is behind its end: {ends}"

    def summary(self):
        return {copies.target: f"{len(copies.aborted)} aborted, {sum(client.ends for client in copies.clients)} ends of clients"
                for copies in self.copies}

    def stop(self):
        self.watch.stop()
        for copies in self.copies:
            copies.stop()
