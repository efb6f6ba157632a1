"""Runs group consumers of many client libraries and releases, which it downloads into build/.

A program takes the bootstrap servers, a topic, and one `NAME=RACK` for each consumer. NAME is the client ID and the group, and an
empty RACK leaves client.rack unset. The consumers start at the earliest offset, and otherwise have their library's defaults. Each
output line is a record: `NAME PARTITION OFFSET`.
"""
import collections
import functools
import shutil
import subprocess
import sys
import threading
import time

import libraries
from built import GO, ROOT
from penstock import KAFKA_LIBS, java_program, quick_jvm, run

CLIENTS = ROOT / "tests/faults/clients"
DOWNLOADS = libraries.BUILD / "group-readers"
GO_PROGRAMS = {"franz-go": ("github.com/twmb/franz-go", CLIENTS / "group_reader/main.go"),
               "sarama": ("github.com/IBM/sarama", ROOT / "tests/comparison/clients/sarama/group_reader/main.go")}
# Earlier releases of confluent-kafka have no wheels for the current Python.
OLD_PYTHON = "3.11"
KAFKAJS = """
const {Kafka, logLevel} = require('kafkajs');
const [bootstrap, topic, ...consumers] = process.argv.slice(1);
for (const [name, rackId] of consumers.map((text) => text.split('='))) {
  const consumer = new Kafka({brokers: bootstrap.split(','), clientId: name, logLevel: logLevel.NOTHING}).consumer({groupId: name, rackId});
  consumer.subscribe({topic, fromBeginning: true})
    .then(() => consumer.run({eachMessage: ({partition, message}) => console.log(name, `${partition}`, message.offset)}));
}
"""


def java_command(version):
    """`version` is a release, or the group protocol for the current release."""
    _, class_path, main = java_program(CLIENTS / "GroupReader.java")
    jvm = ["java", "-Xmx128m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
    if version in ("classic", "consumer"):
        return [*jvm, *quick_jvm(), f"-Dgroup.protocol={version}", "-cp", class_path, main]
    jar = DOWNLOADS / f"kafka-clients-{version}.jar"
    if not jar.exists():
        run(["mvn", "-B", "-q", "-f", ROOT / "tests/support/kafka/pom.xml", "dependency:copy",
             f"-Dartifact=org.apache.kafka:kafka-clients:{version}", f"-DoutputDirectory={DOWNLOADS}"], timeout=600)
    paths = [jar, *KAFKA_LIBS.glob("slf4j-*.jar"), class_path.rpartition(":")[2]]
    return [*jvm, *quick_jvm(DOWNLOADS), "-cp", ":".join(map(str, paths)), main]


def go_command(library, version):
    module, source = GO_PROGRAMS[library]
    folder = DOWNLOADS / f"{library}-{version}"
    program = folder / "reader"
    if not program.exists() or program.stat().st_mtime < source.stat().st_mtime:
        folder.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, folder)
        (folder / "go.mod").write_text(f"module reader\n\ngo 1.27.0\n\nrequire {module} v{version}\n")
        run([GO, "-C", folder, "build", "-mod=mod", "-buildvcs=false", "-o", program], timeout=900)
    return [program]


def python_command(library, version):
    python, options = sys.executable, ()
    if library == "confluent-kafka" and version != libraries.VERSIONS[library]:
        python, options = shutil.which(f"python{OLD_PYTHON}"), ("--python-version", OLD_PYTHON, "--only-binary=:all:")
        assert python, f"confluent-kafka {version} needs python{OLD_PYTHON} on the PATH."
    return ["env", f"PYTHONPATH={libraries.of_python(library, *options, version=version)}", python, CLIENTS / "group_reader.py", library]


@functools.cache
def command_of(client):
    """`client` is a library and its version, such as "sarama 1.62.0". The first call may download and compile it."""
    library, _, version = client.partition(" ")
    if library == "kcat":
        return ["kcat"]
    if library == "kafkajs":
        return ["env", f"NODE_PATH={libraries.kafkajs() / 'node_modules'}", "node", "-e", KAFKAJS]
    if library == "java":
        return java_command(version)
    return go_command(library, version) if library in GO_PROGRAMS else python_command(library, version)


class GroupReaders:
    """The consumers of one client. `racks` has the client.rack of each by its name, and `launcher` precedes the command."""

    def __init__(self, client, bootstrap, topic, racks, log_path, launcher=()):
        self._log_path = log_path
        # Each consumer has, for each partition, the offsets that it received and when.
        self.received = {name: collections.defaultdict(list) for name in racks}
        if client == "kcat":
            arguments = [["-b", bootstrap, "-q", "-u", "-f", f"{name} %p %o\\n", "-X", f"client.id={name}", "-X", f"client.rack={rack}",
                          "-X", "auto.offset.reset=earliest", "-G", name, topic] for name, rack in racks.items()]
        else:
            arguments = [[bootstrap, topic, *(f"{name}={rack}" for name, rack in racks.items())]]
        with open(log_path, "ab") as log:
            self._processes = [subprocess.Popen([*launcher, *command_of(client), *words], stdin=subprocess.DEVNULL,
                                                stdout=subprocess.PIPE, stderr=log, text=True) for words in arguments]
        self._threads = [threading.Thread(target=self._read, args=(process,), daemon=True) for process in self._processes]
        for thread in self._threads:
            thread.start()

    def _read(self, process):
        with process.stdout:
            for line in process.stdout:
                name, partition, offset = line.split()
                self.received[name][int(partition)].append((int(offset), time.monotonic()))

    def behind(self, ends):
        """Returns the consumers that have not yet reached `ends`, which has an offset for each partition."""
        def position(records):
            return records[-1][0] + 1 if records else 0
        return [name for name, partitions in self.received.items() if any(position(partitions[index]) < end for index, end in ends.items())]

    def log_tail(self):
        return self._log_path.read_text(errors="replace")[-1500:]

    def close(self):
        for process, thread in zip(self._processes, self._threads):
            process.kill()
            process.wait()
            thread.join()
