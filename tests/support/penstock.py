"""Runs the project's broker, Apache Kafka's tools and kcat against each other, for the integration tests.

Every broker listens on 127.0.0.1 with a port of its own (ports.py), has its data in a temporary directory, and is
ended by its own process id. Binaries come from PENSTOCK_BIN, Kafka's jars from PENSTOCK_KAFKA_LIBS.
"""
import atexit
import collections
import fcntl
import hashlib
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

from isolation import hide_local_cluster
from ports import free_port

hide_local_cluster()

# Benchmarks measure the fully optimized programs.
PRESET = "package" if pathlib.Path(sys.argv[0]).resolve().parent.name == "bench" else "release"
BIN = pathlib.Path(os.environ.get("PENSTOCK_BIN", f"build/{PRESET}/bin")).resolve()
KAFKA_LIBS = pathlib.Path(os.environ.get("PENSTOCK_KAFKA_LIBS", "build/kafka-libs")).resolve()
KAFKA_LIBS_PREVIOUS = KAFKA_LIBS / "previous"  # Of the release before.
CLASS_ARCHIVE = "classes.jsa"  # kafka/archive_classes.py creates this file in the folder of the jars.
CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw"
READY_SECONDS = 30
# What a program may have of memory is times this: a sanitizer adds its shadow, its red zones and unoptimised code.
MEMORY_SCALE = 4 if os.environ.get("PENSTOCK_SANITIZE") else 1
# These tools keep no state between calls, and read no input.
ADMIN_TOOLS = {f"org.apache.kafka.tools.{name}" for name in (
    "DumpLogSegments", "MetadataQuorumCommand", "TopicCommand", "consumer.group.ConsumerGroupCommand")}
# The JVMs that java() can reuse, by what they inherited from their caller. There is one for each concurrent call.
idle_jvms = collections.defaultdict(list)


def wait_until(condition, seconds, what, interval=None):
    """Polls until `condition` returns something true, and returns it. `what` may be a function, which is called after the timeout.

    By default, it polls an expensive condition less often, so that waiting does not take a whole core.
    """
    deadline = time.monotonic() + seconds
    while (started := time.monotonic()) < deadline:
        value = condition()
        if value:
            return value
        time.sleep(min(max(3 * (time.monotonic() - started), 0.02), 0.2) if interval is None else interval)
    raise AssertionError(f"not within {seconds} s: {what() if callable(what) else what}")


class Broker:
    """One broker that is its own controller, unless `quorum` names others for format."""
    host = "127.0.0.1"
    # What its command begins with, and what its environment has besides ours.
    launcher = ()
    environment = {}
    programs = BIN

    def __init__(self, directory, overrides=None, quorum=("--standalone",), cluster_id=CLUSTER_ID):
        self.directory = pathlib.Path(directory)
        self.port = free_port()
        self.admin_port = free_port()
        self.controller_port = free_port()
        self.process = None
        self.log_path = self.directory / "broker.log"
        self.data = self.directory / "data"
        properties = {
            "process.roles": "broker,controller",
            "node.id": "1",
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{self.controller_port}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "log.dirs": str(self.data),
            "penstock.admin.listener": f"127.0.0.1:{self.admin_port}",
            "group.initial.rebalance.delay.ms": "0",
            "offsets.topic.replication.factor": "1",
            "offsets.topic.num.partitions": "5",
            **(overrides or {}),
        }
        self.config = self.directory / "server.properties"
        self.config.write_text("".join(f"{k}={v}\n" for k, v in properties.items()))
        subprocess.run([BIN / "penstock-broker", "format", "--config", self.config, "--cluster-id", cluster_id,
                        *quorum], check=True, capture_output=True)

    @property
    def bootstrap(self):
        return f"{self.host}:{self.port}"

    def start(self, wait=True):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen([*self.launcher, self.programs / "penstock-broker", "--config", self.config],
                                            stdout=log, stderr=log, env={**os.environ, **self.environment})
        if wait:
            self.wait_ready()
        return self

    def wait_ready(self):
        wait_until(self.is_ready, READY_SECONDS, lambda: f"broker ready; its log:\n{self.log_tail()}")

    def check_running(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the broker ended with {self.process.returncode}:\n{self.log_tail()}")

    def is_ready(self):
        self.check_running()
        try:
            with urllib.request.urlopen(f"http://{self.host}:{self.admin_port}/readyz", timeout=2) as reply:
                return reply.status == 200
        except urllib.error.HTTPError as error:
            error.close()
            return False
        except OSError:
            return False

    def log_tail(self):
        log = self.log_path.read_text(errors="replace") if self.log_path.exists() else ""
        # A sanitizer's report is long, and names the cause at its start.
        report = re.search(r"(ERROR|WARNING): \w+Sanitizer", log)
        return log[max(report.start() - 4000, 0):][:64000] if report else log[-4000:]

    def record_stalls(self):
        """Passes the reactor stalls of this run to tests/bench/stalls.py. Tests do not judge them, because they depend on the machine."""
        if path := os.environ.get("PENSTOCK_STALL_LOG"):
            log = self.log_path.read_text(errors="replace")
            with open(path, "a") as stalls:
                stalls.writelines(re.findall(r".*Reactor .* stalled for \d+ ms in .*\n", log))

    def stop(self):
        """A clean stop. The exit status must be 0: a sanitizer's finding or a crash fails the test."""
        if self.process is None:
            return
        # A shutdown flushes the metadata log on the control reactor, which takes as long as the disk needs.
        self.record_stalls()
        self.process.send_signal(signal.SIGTERM)
        try:
            status = self.process.wait(timeout=30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise AssertionError(f"the broker did not stop on SIGTERM:\n{self.log_tail()}")
        self.process = None
        if status != 0:
            raise AssertionError(f"the broker ended with {status}:\n{self.log_tail()}")

    def kill(self):
        """kill -9 of a broker that still runs: one that ended before has crashed by itself."""
        self.check_running()
        self.process.kill()
        self.process.wait()
        self.process = None


class BrokerTest(unittest.TestCase):
    """A test with a running broker, `self.broker`. Subclasses may set `overrides`."""
    overrides = {}
    maxDiff = None

    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.broker = Broker(self.directory, self.overrides)
        self.broker.start()
        self.addCleanup(self.broker.stop)


def run(command, input_text=None, timeout=60, check=True):
    done = subprocess.run([str(part) for part in command], input=input_text, capture_output=True, text=True,
                          timeout=timeout)
    return checked(done) if check else done


def checked(done):
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(done.args)} ended with {done.returncode}\n"
                             f"stdout: {done.stdout[-3000:]}\nstderr: {done.stderr[-3000:]}")
    return done


def quick_jvm(libs=KAFKA_LIBS):
    """Returns the options that start a JVM with the least CPU time. Its class path must start with the jars in `libs`."""
    archive = libs / CLASS_ARCHIVE
    # The JVM ignores an archive that does not match, and must not report that on the standard output of a tool.
    shared = (f"-XX:SharedArchiveFile={archive}", "-Xlog:cds*=off,class+path=off") if archive.exists() else ()
    return ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", *shared)


def java_program(source):
    """Returns the arguments of `java` that run a source file with Kafka's jars. The file is compiled once for all tests."""
    jars = sorted(jar.name for jar in KAFKA_LIBS.glob("*.jar"))
    version = hashlib.sha256(repr((source.read_text(), jars, os.path.realpath(shutil.which("java")))).encode()).hexdigest()
    classes = KAFKA_LIBS / "compiled" / source.stem
    classes.mkdir(parents=True, exist_ok=True)
    with open(classes / "version", "a+") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)
        stamp.seek(0)
        if stamp.read() != version:
            stamp.truncate(0)
            java("com.sun.tools.javac.Main", "-proc:none", "-d", classes, source, timeout=300)
            stamp.write(version)
    return ("-cp", f"{KAFKA_LIBS}/*:{classes}", source.stem)


def java(main_class, *arguments, input_text=None, timeout=120, check=True, libs=KAFKA_LIBS):
    """Runs a class or a source file. Calls of ADMIN_TOOLS reuse a JVM, because starting one costs a second of CPU time."""
    if main_class in ADMIN_TOOLS and libs == KAFKA_LIBS and input_text is None:
        idle = idle_jvms[os.getpid(), os.getcwd(), os.readlink("/proc/thread-self/ns/net")]
        try:
            jvm = idle.pop()
        except IndexError:
            jvm = JavaTools(options=("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dprints.exceptions=true"))
            atexit.register(jvm.kill)
        done = jvm.run(main_class, *map(str, arguments), timeout=timeout)
        idle.append(jvm)
        return checked(done) if check else done
    program = java_program(main_class) if isinstance(main_class, pathlib.Path) else ("-cp", f"{libs}/*", main_class)
    return run(["java", *quick_jvm(libs), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", *program, *arguments],
               input_text, timeout, check)


class JavaTools:
    """Kafka's tools, run many times in one JVM."""

    def __init__(self, log=subprocess.DEVNULL, options=("-Dorg.slf4j.simpleLogger.defaultLogLevel=error",)):
        self.process = None
        self.log = log
        self.options = options

    def start(self):
        source = pathlib.Path(__file__).parent / "kafka" / "Commands.java"
        self.process = subprocess.Popen(["java", *quick_jvm(), *self.options, *java_program(source)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log)

    def run(self, main_class, *arguments, timeout=None):
        """As subprocess.run() would have it."""
        if self.process is None:
            self.start()
        command = [main_class, *arguments]
        self.process.stdin.write(("\t".join(command) + "\n").encode())
        self.process.stdin.flush()
        output = select.poll()
        output.register(self.process.stdout, select.POLLIN)
        if timeout is not None and not output.poll(1000 * timeout):
            self.kill()
            raise subprocess.TimeoutExpired(command, timeout)
        answer = self.process.stdout.readline()
        if not answer:  # Some wrong arguments end the JVM itself; what it said is lost.
            return subprocess.CompletedProcess(command, self.stop(), "", "")
        status, out_size, err_size = map(int, answer.split())
        out, err = self.process.stdout.read(out_size), self.process.stdout.read(err_size)
        return subprocess.CompletedProcess(command, status, out.decode(), err.decode())

    def kill(self):
        if self.process is not None:
            self.process.kill()
        self.stop()

    def stop(self):
        if self.process is None:
            return 0
        process, self.process = self.process, None
        process.stdin.close()
        process.stdout.close()
        return process.wait()


class JavaTool(JavaTools):
    """One of them."""

    def __init__(self, main_class, log=subprocess.DEVNULL):
        super().__init__(log)
        self.main_class = main_class
        self.start()

    def run(self, *arguments):
        """What it wrote and its exit status."""
        done = super().run(self.main_class, *arguments)
        if self.process is None:
            raise RuntimeError(f"the JVM of {self.main_class} ended with {done.returncode}")
        return done.stdout, done.returncode


def topics(broker, *arguments, check=True, **options):
    """Runs Apache Kafka's kafka-topics.sh. A broker learns of a topic only after the controller has created it, which this allows for."""
    def call(*words):
        return java("org.apache.kafka.tools.TopicCommand", "--bootstrap-server", broker.bootstrap, *words, check=False, **options)

    def call_for_known_topic(*words):
        def attempt():
            done = call(*words)
            return (done.returncode == 0 or not re.search("does not exist as expected|UnknownTopicOrPartition", done.stdout + done.stderr)) and done
        return wait_until(attempt, 60, f"the broker knows the topic of {words}")

    if not check:
        return call(*arguments)
    done = checked(call_for_known_topic(*arguments))
    if "--create" in arguments and "--command-config" not in arguments:
        call_for_known_topic("--describe", "--topic", arguments[arguments.index("--topic") + 1])
    return done


def described_topic(broker, name):
    """Waits for the description, because the tool may ask a broker that has not yet learned of a new topic."""
    def described():
        done = topics(broker, "--describe", "--topic", name, check=False)
        return done.returncode == 0 and done.stdout
    return wait_until(described, 60, f"topic {name} is described")


def kcat(broker, *arguments, input_text=None, timeout=60, check=True):
    return run(["kcat", "-b", broker.bootstrap, *arguments], input_text, timeout, check)


def dump_log(*arguments):
    return java("org.apache.kafka.tools.DumpLogSegments", *arguments).stdout


def metrics_text(broker, parts=None):
    query = "" if parts is None else f"?parts={parts}"
    with urllib.request.urlopen(f"http://{broker.host}:{broker.admin_port}/metrics{query}", timeout=10) as reply:
        return reply.read().decode()


def metrics(broker, parts=None):
    """The admin port's counters, by name with labels. `parts`: "node,groups"."""
    text = metrics_text(broker, parts)
    return {m[1]: float(m[2]) for m in re.finditer(r"^([a-z_]+(?:\{[^}]*\})?) (\S+)$", text, re.M)}


