"""Runs the producers of one client library in a process.

The last argument of a program in clients/ is the bootstrap servers. Each input line is a record: `PRODUCER ACKS TOPIC PARTITION KEY
VALUE_BYTES`. A producer is created for its first record, has its library's defaults except for acks, and does not block the others.
Each output line is the result of a record: `KEY ok` or `KEY ERROR`.
"""
import dataclasses
import functools
import subprocess
import sys
import threading
import time
from pathlib import Path

import libraries
from built import GO, built
from penstock import java_program, quick_jvm

CLIENTS = Path(__file__).resolve().parent / "clients"
LIBRARIES = ("java", "librdkafka", "sarama", "kafka-python", "kafkajs")


@functools.cache
def command_of(library: str) -> list[str | Path]:
    """The first call may download and compile the library."""
    if library == "java":
        return ["java", "-Xmx256m", *quick_jvm(), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                *java_program(CLIENTS / "ComparedProducers.java")]
    if library == "sarama":
        return [built("sarama-producers", [CLIENTS / "sarama" / "main.go", CLIENTS / "sarama" / "go.mod"], [GO, "build"])]
    if library == "kafkajs":
        return ["env", f"NODE_PATH={libraries.kafkajs() / 'node_modules'}", "node", CLIENTS / "kafkajs_producers.js"]
    package = libraries.of_python("confluent-kafka" if library == "librdkafka" else library)
    return ["env", f"PYTHONPATH={package}", sys.executable, CLIENTS / "python_producers.py", library]


@dataclasses.dataclass
class Record:
    key: str
    partition: int
    sent_at: float  # The library receives the record after this time.
    result: str | None = None
    wait_seconds: float = 0.0

    @property
    def is_acked(self) -> bool:
        return self.result == "ok"


class ClientProcess:
    def __init__(self, library: str, bootstrap: str, log_path: Path) -> None:
        self._log_path = log_path
        self._records: dict[str, Record] = {}
        with open(log_path, "ab") as log:
            self._process = subprocess.Popen([*command_of(library), bootstrap], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        self._thread = threading.Thread(target=self._read_results, daemon=True)
        self._thread.start()

    def _read_results(self) -> None:
        for line in self._process.stdout:
            key, result = line.decode().rstrip().split(" ", 1)
            record = self._records[key]
            record.wait_seconds = time.monotonic() - record.sent_at
            record.result = result

    def send(self, producer: str, acks: str, topic: str, record: Record, value_bytes: int) -> None:
        """Fills in the record's result when it arrives. Any thread may call this."""
        self._records[record.key] = record
        self._process.stdin.raw.write(f"{producer} {acks} {topic} {record.partition} {record.key} {value_bytes}\n".encode())

    def check_running(self) -> None:
        if (status := self._process.poll()) is not None:
            raise AssertionError(f"A client exited with {status}. {self._log_path} ends with:\n{self._log_path.read_text()[-2000:]}")

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        self._thread.join()
        self._process.stdin.close()
        self._process.stdout.close()
