"""Apache Kafka's TransactionalMessageCopier: consumes a partition, produces the same to another topic, and commits its
position in the same transactions."""
import verifiable
from penstock import kcat


def committed(broker, topic, partition):
    """The values that a consumer of committed records is given."""
    return kcat(broker, "-C", "-t", topic, "-p", str(partition), "-o", "beginning", "-e", "-q", "-X",
                "isolation.level=read_committed", timeout=120).stdout.split()


NAME = "TransactionalMessageCopier"


def arguments(bootstrap, source, partition, target, transactional_id, size, timeout_ms):
    return ["--broker-list", bootstrap, "--input-topic", source, "--input-partition", str(partition), "--output-topic", target,
            "--consumer-group", f"{target}-{partition}", "--transactional-id", transactional_id, "--transaction-size", str(size),
            "--transaction-timeout", str(timeout_ms), "--enable-random-aborts", "--use-group-metadata"]


class Copier(verifiable.Tool):
    """Ends when it has copied what there was when it began."""
    errors = None  # The test's output shows why a copier failed.

    def __init__(self, broker, source, partition, target, transactional_id, size=50, timeout_ms=10_000):
        self.remaining = None
        super().__init__(NAME, broker, *arguments(broker.bootstrap, source, partition, target, transactional_id, size, timeout_ms))

    def command(self, name, broker, *arguments):
        # The one tool with the old name of the option, which is among the arguments.
        command = super().command(name, broker, *arguments)
        at = command.index("--bootstrap-server")
        return command[:at] + command[at + 2:]

    def heard(self, event):
        self.remaining = event.get("remaining", self.remaining)

    def is_done(self):
        status = self.process.poll()
        assert not status, f"the copier exited with status {status}"
        return status == 0
