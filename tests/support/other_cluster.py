"""A second cluster, for example the source of a mirror."""
import contextlib
import pathlib
from collections.abc import Iterator
from typing import Any

from cluster import Cluster
from penstock import kcat


class OtherCluster(Cluster):
    """It has another cluster ID than the other clusters of the tests."""
    cluster_id = "6L6g3nShT-eMCtK--X86sw"

    def format(self, node: Any) -> None:
        node.cluster_id = self.cluster_id
        super().format(node)


@contextlib.contextmanager
def other_cluster(directory: pathlib.Path, topic: str) -> Iterator[OtherCluster]:
    """Runs one node with a record in the topic, and kills it at the end."""
    cluster = OtherCluster(directory, {1: "broker,controller"}, {})
    try:
        cluster.start()
        kcat(cluster, "-P", "-t", topic, input_text="record\n")
        yield cluster
    finally:
        cluster.kill()
