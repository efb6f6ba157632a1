"""The compose files in the style of Kafka's images, and a client that checks the clusters that they describe."""
import json
import pathlib

import yaml
from penstock import run, wait_until

DIRECTORY = pathlib.Path(__file__).resolve().parents[1] / "integration/environment/compose"
RECORDS = [f"record {number}" for number in range(30)]


def read_services(name):
    """Returns the services of a file, each with its environment as a dictionary of strings."""
    services = yaml.safe_load((DIRECTORY / f"{name}.yaml").read_text())["services"]
    for service in services.values():
        given = service["environment"]
        pairs = given.items() if isinstance(given, dict) else (entry.split("=", 1) for entry in given)
        service["environment"] = {variable: str(value) for variable, value in pairs}
    return services


def sasl(mechanism, user, password):
    """Returns the options with which kcat authenticates."""
    return [f"-X{option}" for option in ("security.protocol=SASL_PLAINTEXT", f"sasl.mechanism={mechanism}",
                                        f"sasl.username={user}", f"sasl.password={password}")]


class Client:
    """kcat on the host. It produces with PLAIN and consumes with SCRAM where the file defines Bitnami's users."""

    def __init__(self, address, services):
        self.kcat = ["kcat", "-b", address]
        self.broker_count = sum("ports" in service for service in services.values())
        has_users = any("KAFKA_CLIENT_USERS" in service["environment"] for service in services.values())
        self.as_producer = sasl("PLAIN", "alice", "canary-of-alice") if has_users else []
        self.as_consumer = sasl("SCRAM-SHA-256", "bob", "canary-of-bob") if has_users else []

    def metadata(self, *options):
        done = run([*self.kcat, *self.as_producer, "-L", "-J", "-m", "2", *options], check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def wait_for_brokers(self):
        wait_until(lambda: len(self.metadata().get("brokers", [])) == self.broker_count, 120, "all brokers are unfenced")

    def produce(self):
        """Writes RECORDS to a topic that is created with the defaults of the file, and returns its partitions."""
        keyed = "".join(f"{record}:{record}\n" for record in RECORDS)
        run([*self.kcat, *self.as_producer, "-P", "-t", "orders", "-K:", "-Xenable.idempotence=true"], keyed)
        return self.metadata("-t", "orders")["topics"][0]["partitions"]

    def consume(self):
        consumed = run([*self.kcat, *self.as_consumer, "-C", "-t", "orders", "-c", len(RECORDS), "-q"]).stdout
        return sorted(consumed.splitlines(), key=RECORDS.index)
