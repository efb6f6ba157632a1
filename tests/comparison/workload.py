"""The topics and producers of one schedule or case."""
import contextlib
import dataclasses
import threading
import time
from collections.abc import Callable

from admin_client import Assignment
from client_process import LIBRARIES, ClientProcess, Record
from outcome import Outcome, tally
from penstock import kcat, wait_until
from testbed import Testbed

ACKS = ("0", "1", "all")
# kafka-python 2.3.3 leaves acks=0 requests in its send buffer until another request uses the connection, so no broker receives them.
BROKEN_PRODUCER = ("kafka-python", "0")
BULK_PARTITIONS, BULK_RECORD_BYTES = 24, 50_000
TIMEOUT_SECONDS = 150


@dataclasses.dataclass
class Producer:
    """Sends to the partitions of its topic in turn."""
    name: str
    process: ClientProcess
    acks: str
    topic: str
    partitions: int
    records: list[Record] = dataclasses.field(default_factory=list)

    def send(self, value_bytes: int = 100) -> None:
        number = len(self.records)
        self.records.append(Record(f"{self.name}:{number}", number % self.partitions, time.monotonic()))
        self.process.send(self.name, self.acks, self.topic, self.records[-1], value_bytes)

    def has_progressed(self, since: float) -> bool:
        return len({record.partition for record in self.records if record.sent_at >= since and record.is_acked}) == self.partitions


class Workload:
    """`stack` stops the clients."""

    def __init__(self, stack: contextlib.ExitStack, bed: Testbed) -> None:
        self._stack, self._bed = stack, bed
        self.topics: dict[str, int] = {}  # The values are partition counts.
        self.producers: list[Producer] = []
        self.stored_keys: list[str] = []
        self.stopping = threading.Event()
        self._steady: list[Producer] = []
        self._pacer: threading.Thread | None = None
        self._processes: dict[str, ClientProcess] = {}
        self._measured_from = 0.0

    def create_topic(self, topic: str, assignment: Assignment, configs: dict[str, str] | None = None) -> None:
        min_isr = "2" if len(assignment[0]) >= 3 else "1"
        self._bed.admin.create_topic(topic, assignment, {"min.insync.replicas": min_isr, **(configs or {})})
        self.topics[topic] = len(assignment)

    def _create_producer(self, name: str, library: str, acks: str, topic: str) -> Producer:
        if library not in self._processes:
            self._processes[library] = ClientProcess(library, self._bed.cluster.bootstrap, self._bed.directory / f"{library}.log")
            self._stack.callback(self._processes[library].close)
        return Producer(name, self._processes[library], acks, topic, self.topics[topic])

    def start(self, topic: str, libraries: tuple[str, ...] = LIBRARIES, acks: tuple[str, ...] = ACKS, records_per_second: int = 10) -> None:
        """Starts a steady producer for each library and acks level. Measurement begins once all of them make progress."""
        self._steady = [self._create_producer(f"{library}/{level}", library, level, topic)
                        for library in libraries for level in acks if (library, level) != BROKEN_PRODUCER]
        self.producers += self._steady

        def pace() -> None:
            while not self.stopping.wait(1 / records_per_second):
                for producer in self._steady:
                    producer.send()
        self._pacer = threading.Thread(target=pace, daemon=True)
        self._pacer.start()
        self._stack.callback(self._stop_sending)
        self.wait_for_progress()
        self._measured_from = time.monotonic()

    def _stop_sending(self) -> None:
        self.stopping.set()
        if self._pacer:
            self._pacer.join()

    def write_bulk(self, topic: str, library: str, acks: str, megabytes: float, seconds: float) -> None:
        producer = self._create_producer(f"bulk/{acks}", library, acks, topic)
        self.producers.append(producer)
        count, start = round(megabytes * 1e6 / BULK_RECORD_BYTES), time.monotonic()
        for number in range(count):
            if self.stopping.wait(start + seconds * number / count - time.monotonic()):
                return
            producer.send(BULK_RECORD_BYTES)

    def _wait_for(self, producers: list[Producer], what: str, condition: Callable[[Producer], bool]) -> None:
        def remaining() -> list[str]:
            for process in (*self._processes.values(), *self._bed.cluster.running()):
                process.check_running()
            return [producer.name for producer in producers if not condition(producer)]
        wait_until(lambda: not remaining(), TIMEOUT_SECONDS, lambda: f"the producers {remaining()} {what}", interval=0.1)

    def wait_for_progress(self) -> None:
        now = time.monotonic()
        self._wait_for(self._steady, "make progress on every partition", lambda producer: producer.has_progressed(now))

    def wait_for_results(self, topic: str) -> None:
        producers = [producer for producer in self.producers if producer.topic == topic]
        self._wait_for(producers, "have a result for every record", lambda producer: all(record.result for record in producer.records))

    def wait_committed(self, topic: str) -> None:
        """Appends an acks=all record to each partition. Otherwise a record above the high watermark would look lost."""
        self.wait_for_results(topic)
        marker = self._create_producer(f"marker/{time.monotonic_ns()}", "librdkafka", "all", topic)
        for _ in range(marker.partitions):
            marker.send()
        self._wait_for([marker], f"commit a record to every partition of {topic}", lambda producer: producer.has_progressed(0))

    def finish(self) -> Outcome:
        self.wait_for_progress()
        self._stop_sending()
        for topic in self.topics:
            self.wait_committed(topic)
            self.stored_keys += kcat(self._bed.cluster, "-C", "-t", topic, "-e", "-q", "-o", "beginning", "-f", "%k\n",
                                     "-X", "fetch.wait.max.ms=20", timeout=TIMEOUT_SECONDS).stdout.split()
        return self.outcome_since(self._measured_from)

    def outcome_since(self, start: float) -> Outcome:
        """Counts only the records that were sent after `start`. Call finish() first."""
        tallies = {producer.name: tally(producer.acks, [record for record in producer.records if record.sent_at >= start], self.stored_keys)
                   for producer in self.producers}
        return Outcome(tallies, self._bed.demotions())
