#!/usr/bin/env python3
"""Creates a class data sharing archive next to Kafka's jars, which halves the CPU time of starting a node or a tool.

    tests/support/kafka/archive_classes.py build/kafka-libs

It runs a Kafka node and some tools on 127.0.0.1, and archives the classes that they load. An archive that still matches
the JVM and the jars is kept. The tests also run without an archive.
"""
import pathlib
import re
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from cluster import KafkaNode  # noqa: E402
from penstock import CLASS_ARCHIVE, CLUSTER_ID, free_port, run  # noqa: E402

TOOLS = "org.apache.kafka.tools."


def is_usable(archive, libs):
    command = ["java", "-Xshare:on", f"-XX:SharedArchiveFile={archive}", "-cp", f"{libs}/*", "-version"]
    return archive.exists() and run(command, check=False).returncode == 0


def record_classes(libs, folder):
    """Writes one `*.classes` file into `folder` for each JVM that it runs."""
    def options(name):
        return ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-XX:DumpLoadedClassList={folder}/{name}.classes")

    def java(name, *arguments, input_text=""):
        run(["java", *options(name), "-cp", f"{libs}/*", *arguments], input_text, timeout=300)

    port = free_port()
    node = KafkaNode(folder, 1, "broker,controller", [f"127.0.0.1:{port}"], {"offsets.topic.replication.factor": "1"}, port)
    node.libs, node.jvm = libs, ("-Xmx320m", *options("node"))
    java("format", "kafka.tools.StorageTool", "format", "--config", node.config, "--cluster-id", CLUSTER_ID, "--standalone")
    server = ("--bootstrap-server", node.bootstrap)
    topic = (*server, "--topic", "training")
    # Commands.java runs these in one JVM. Running it from source also loads the Java compiler, as many tests do.
    commands = (
        ("TopicCommand", *topic, "--create"),
        ("TopicCommand", *topic, "--describe"),
        ("MetadataQuorumCommand", *server, "describe", "--status"),
        ("FeatureCommand", *server, "describe"),
        ("ConfigCommand", *topic, "--describe"),
        ("VerifiableProducer", *topic, "--max-messages", "1"),
        ("consumer.ConsoleConsumer", *topic, "--group", "training", "--from-beginning", "--max-messages", "1"),
        ("consumer.group.ConsumerGroupCommand", *server, "--group", "training", "--describe"),
        ("DumpLogSegments", "--cluster-metadata-decoder", "--files", f"{node.data}/__cluster_metadata-0/{0:020}.log"),
    )
    try:
        node.start()
        java("tools", pathlib.Path(__file__).with_name("Commands.java"),
             input_text="".join(TOOLS + "\t".join(command) + "\n" for command in commands))
    finally:
        node.stop()


def main():
    if len(sys.argv) != 2:
        return __doc__
    libs = pathlib.Path(sys.argv[1]).resolve()
    archive = libs / CLASS_ARCHIVE
    if is_usable(archive, libs):
        return 0
    archive.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory(dir=libs) as name:
        folder = pathlib.Path(name)
        record_classes(libs, folder)
        # Each list numbers its classes from zero, and the numbers must not repeat. Java 21 also lists the classes of other
        # class loaders, with a source. Those entries refer to the numbers, so they are left out.
        recorded = (line for file in sorted(folder.glob("*.classes")) for line in file.read_text().splitlines())
        lines = (re.sub(r" id: \d+$", "", line) for line in recorded if " source: " not in line)
        (folder / "list").write_text("".join(f"{line}\n" for line in dict.fromkeys(lines)))
        run(["java", "-Xshare:dump", f"-XX:SharedClassListFile={folder}/list", f"-XX:SharedArchiveFile={folder}/archive",
             "-cp", f"{libs}/*"], timeout=600)
        (folder / "archive").rename(archive)
    return 0


if __name__ == "__main__":
    sys.exit(main())
