"""Runs clients/writer.py in place of Kafka's VerifiableProducer."""
import sys

import verifiable
from built import ROOT
from libraries import of_python


class LibrdkafkaWriter(verifiable.Writer):
    def command(self, name, broker, *arguments):
        options = dict(zip(arguments[::2], arguments[1::2], strict=True))
        return ["env", f"PYTHONPATH={of_python('confluent-kafka')}", sys.executable, ROOT / "tests" / "faults" / "clients" / "writer.py",
                broker.bootstrap, options["--topic"], options["--throughput"], options["--repeating-keys"]]
