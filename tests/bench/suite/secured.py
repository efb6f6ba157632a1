"""Runs brokers as the operator deploys them with security: mutual TLS between nodes and to clients, and ACLs."""
import pathlib

import penstock
import secure
from ports import free_port

from .rows import Row
from .systems import WAIT_SECONDS, Brokers

CLIENT, NODE = "User:CN=client,O=tests", "User:CN=broker,O=tests"


class SecuredBrokers(Brokers):
    """Only the tools that set up a row use the plaintext listener. The load's principal is not a super user."""

    def __init__(self, name: str, directory: pathlib.Path, nodes: int, programs: pathlib.Path | None) -> None:
        super().__init__(name, directory, nodes, True, programs)
        self.client = secure.Identity(directory, "client", self.ca)
        self.tls_ports = [self.tls_port, *(free_port() for _ in range(nodes - 1))]
        self.replication_ports = [free_port() for _ in range(nodes)]
        # The directory is also penstock.nodes.tls.dir, and already has ca.crt.
        (directory / "tls.crt").symlink_to("broker.crt")
        (directory / "tls.key").symlink_to("broker.key")
        (directory / "phase").write_text("require")

    def settings(self, node: int) -> dict[str, object]:
        ports = {"PLAINTEXT": self.ports, "SSL": self.tls_ports, "REPLICATION": self.replication_ports, "CONTROLLER": self.controller_ports}
        # penstock.nodes.tls.dir adds TLS to listeners that are declared as plaintext.
        between_nodes = "PLAINTEXT" if self.programs else "SSL"
        return {
            **super().settings(node),
            **secure.stores(self.ca, self.identity),
            "listeners": ",".join(f"{name}://127.0.0.1:{of_nodes[node]}" for name, of_nodes in ports.items()),
            "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,SSL:SSL,REPLICATION:{between_nodes},CONTROLLER:{between_nodes}",
            "inter.broker.listener.name": "REPLICATION",
            "ssl.client.auth": "required",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": f"User:ANONYMOUS;{NODE}",
            **({"penstock.nodes.tls.dir": self.directory} if self.programs else {}),
        }

    def client_arguments(self, row: Row) -> list[object]:
        return [*super().client_arguments(row), "--tls-pem", self.client.both]

    def create_topic(self, topic: str, row: Row) -> None:
        """The ACL comes first, so that every broker that knows the topic also has the ACL."""
        penstock.run([penstock.BIN / "kafka-acls.sh", "--bootstrap-server", self.bootstrap, "--add", "--allow-principal", CLIENT,
                      "--producer", "--topic", topic], timeout=WAIT_SECONDS)
        super().create_topic(topic, row)
