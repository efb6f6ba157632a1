"""Apache Kafka's verifiable tools: a producer and a consumer that say what they do, one JSON object a line."""
import json
import pathlib
import subprocess
import threading
import time

import penstock


class Tool:
    """One such tool as a process. Subclasses say in heard() what an event means to them."""
    errors = subprocess.DEVNULL

    def __init__(self, name, broker, *arguments):
        self.process = subprocess.Popen(self.command(name, broker, *arguments), stdout=subprocess.PIPE,
                                        stderr=self.errors, text=True)
        self.reader = threading.Thread(target=self._read)
        self.reader.start()

    def command(self, name, broker, *arguments):
        return ["java", *penstock.quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp",
                f"{penstock.KAFKA_LIBS}/*", f"org.apache.kafka.tools.{name}", "--bootstrap-server", broker.bootstrap,
                *arguments]

    def _read(self):
        for line in self.process.stdout:
            self.heard(json.loads(line))

    def heard(self, event):
        raise NotImplementedError

    def stop(self, seconds=30):
        """Lets it end what it is doing."""
        self.process.terminate()
        self._wait(seconds)

    def kill(self):
        self.process.kill()
        self._wait(None)

    def _wait(self, seconds):
        self.process.wait(seconds)
        self.reader.join()
        self.process.stdout.close()


# What the producer says of the one record that it was about to send when it was asked to end.
CLOSED = "Producer closed while send in progress"


class Writer(Tool):
    """An idempotent producer with acks=all and the client's default retries. Of each acknowledged record it keeps
    value, partition and offset, and when it heard of it."""
    settings = ("retries=2147483647\nenable.idempotence=true\nacks=all\ndelivery.timeout.ms=120000\n"
                "request.timeout.ms=10000\nlinger.ms=1\n")

    def __init__(self, broker, topic, directory, records_per_second, *arguments):
        config = pathlib.Path(directory) / "producer.properties"
        config.write_text(self.settings)
        self.acked = []
        self.acked_at = []
        self.failed = []
        self.is_stopping = False
        super().__init__("VerifiableProducer", broker, "--topic", topic, "--throughput", str(records_per_second),
                         "--command-config", str(config), *arguments)

    # As arguments: each partition gets its share all the time, not one of them for seconds.
    to_all = ("--repeating-keys", "100")

    def wait_in_all(self, partitions):
        """Until a record of each partition is acknowledged. A leader of Kafka's takes any batch as a producer's first: when
        the leader moves just then, the true first one may be overtaken, and is refused for ever (KAFKA-14359)."""
        penstock.wait_until(lambda: len({partition for _, partition, _ in list(self.acked)}) == partitions, 60,
                            "a record of each partition is acknowledged")

    def heard(self, event):
        if event["name"] == "producer_send_success":
            self.acked_at.append(time.monotonic())
            self.acked.append((event["value"], event["partition"], event["offset"]))
        elif event["name"] == "producer_send_error" and not (self.is_stopping and CLOSED in event["message"]):
            self.failed.append(event)

    def stop(self, seconds=150):
        self.is_stopping = True
        super().stop(seconds)  # It flushes what is in flight.


class Reader(Tool):
    """The only member of a group, from the beginning on; it commits after each poll. A partition's records must come without a
    gap, so nothing may have been deleted and no transaction have written there."""

    def __init__(self, broker, topic, group, *arguments):
        self.ends = {}  # By partition: behind the last record that was read.
        self.gaps = []  # (partition, offset that was next, first and last offset that came).
        self.repeated = 0  # Read again, as after a commit that failed.
        super().__init__("VerifiableConsumer", broker, "--topic", topic, "--group-id", group, *arguments)

    def heard(self, event):
        if event["name"] != "records_consumed":
            return
        for one in event["partitions"]:
            partition, first, end = one["partition"], one["minOffset"], one["maxOffset"] + 1
            known = self.ends.get(partition, 0)
            if first > known or one["count"] != end - first:
                self.gaps.append((partition, known, first, end - 1))
            self.repeated += max(0, min(known, end) - first)
            self.ends[partition] = max(known, end)

    def lacks(self, acked):
        """Those of the writer's `acked` that it has not read yet."""
        return [one for one in acked if one[2] >= self.ends.get(one[1], 0)]
