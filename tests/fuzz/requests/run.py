#!/usr/bin/env python3
"""Stories of odd requests against a real broker, with a well-behaved client beside them.

    run.py --seconds 3600            new seeds for an hour
    run.py --stories 17,18           these again, and what they said

It fails when the broker ends, when the client beside it is not answered, when the broker has an answer that it cannot
encode, or more memory than --memory; then it looks for the story that does that alone, and prints the line that replays
it. Seeds decide what is asked; when answers come is the machine's affair, so that a race may want several replays.
"""
import argparse
import collections
import contextlib
import itertools
import multiprocessing
import pathlib
import queue
import shutil
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/support"))
import kafka_schema  # noqa: E402
import penstock  # noqa: E402
from story import NODE, Story  # noqa: E402
from witness import NO_ANSWER_SECONDS, TOPIC, Witness, watch  # noqa: E402

MEMORY_MAX_MIB = 512 * penstock.MEMORY_SCALE
TELLERS = 4
UNSAID = "after failing to encode the"  # What goes into an answer is bounded where it comes in.
SUSPICIOUS_SECONDS = 3  # Without an answer, when a few stories are told again: one holds a thread only for a while.
LINGER_SECONDS = 12  # What is left of a story may do it later: the longest session has ended by then.
SWEEP_EVERY = 50  # Stories between two removals of what they left behind.


class Trial:
    """A new broker, the client beside it, and the stories that it is told."""

    def __init__(self, memory_max_mib, patience=NO_ANSWER_SECONDS):
        self.memory_max = memory_max_mib << 20
        self.patience = patience  # Of the client beside the stories.
        self.directory = tempfile.mkdtemp(prefix="penstock-requests-")
        self.broker = penstock.Broker(self.directory, {
            "node.id": str(NODE),
            # Members find each other, and groups that nobody uses any more go while it runs.
            "group.initial.rebalance.delay.ms": "100", "offsets.retention.minutes": "1",
            "offsets.retention.check.interval.ms": "10000"})
        self.told = collections.deque(maxlen=10_000)  # (when it ended, the story)
        self.memory = 0
        self.stories = self.requests = 0
        self.lock = threading.Lock()
        self.stopped = multiprocessing.Event()
        self.results = multiprocessing.Queue()
        self.client = None
        self.result = None
        self.wrong_answer = None
        self.unsaid = None
        self.since = None  # When it went wrong.
        self.log = None  # Read as it grows.

    def __enter__(self):
        self.broker.start()
        self.log = open(self.broker.log_path, errors="replace")
        Witness(self.broker.port).prepare()
        self.client = multiprocessing.Process(target=watch, args=(self.broker.port, self.patience, self.stopped,
                                                                    self.results))
        self.client.start()
        ask = Witness(self.broker.port).ask
        self.versions = {"broker": self.versions_of(self.broker.port),
                         "controller": self.versions_of(self.broker.controller_port)}
        finalized = ask("ApiVersions", 3, {"ClientSoftwareName": "t", "ClientSoftwareVersion": "1"})["FinalizedFeatures"]
        self.features = [{"Name": row["Name"], "MinSupportedVersion": 0, "MaxSupportedVersion": row["MaxVersionLevel"]}
                         for row in finalized]
        return self

    @staticmethod
    def versions_of(port):
        versions = {}
        for row in Witness(port).ask("ApiVersions", 0, {})["ApiKeys"]:
            api = kafka_schema.apis()[row["ApiKey"]][0]
            lowest = kafka_schema.message(api + "Request").valid.lowest  # Produce claims more than there is.
            versions[api] = max(row["MinVersion"], lowest), row["MaxVersion"]
        return versions

    def tell(self, seed):
        story = Story(seed, self.broker.port, self.broker.controller_port, penstock.CLUSTER_ID, self.features)
        try:
            story.play(self.versions)
        except OSError as error:
            story.told.append(f"{type(error).__name__}: {error}")  # problem() finds out why.
        except ValueError as error:
            self.wrong_answer = f"{story.told[-1]}\nwas answered with what its schema does not say: {error}"
        finally:
            story.close()
        with self.lock:
            self.stories += 1
            self.requests += len(story.told)
            self.told.append((time.monotonic(), story))
        return story

    def sweep(self):
        """Deletes the topics that stories made, whatever their names."""
        ask = Witness(self.broker.port, patience=5).ask
        names = [topic["Name"] for topic in ask("Metadata", 9, {"Topics": None})["Topics"]]
        names = [name for name in names if name != TOPIC and not name.startswith("__")]
        ask("DeleteTopics", 5, {"TopicNames": names, "TimeoutMs": 30000})

    def problem(self):
        """What is wrong, or None."""
        with self.lock:
            found = self.look()
            if found and self.since is None:
                self.since = self.result[2] if self.result and self.result[3] else time.monotonic()
            return found

    def look(self):
        if self.broker.process.poll() is not None:
            return f"the broker ended with {self.broker.process.returncode}:\n{self.broker.log_tail()}"
        with open(f"/proc/{self.broker.process.pid}/status") as status:
            sizes = {line.split()[0]: int(line.split()[1]) << 10 for line in status if line.startswith("VmHWM")}
        self.memory = sizes.get("VmHWM:", self.memory)  # A process that ends has none.
        self.unsaid = self.unsaid or next((line for line in self.log if UNSAID in line), None)
        if self.unsaid:
            return f"the broker has an answer that it cannot give: {self.unsaid}"
        if self.memory > self.memory_max:
            return f"the broker has had {self.memory >> 20} MiB of memory"
        try:
            self.result = self.result or self.results.get_nowait()
        except queue.Empty:
            return self.wrong_answer
        return self.wrong_answer or self.result[3]

    def suspects(self):
        """The seeds of the stories that were told when it went wrong, or not long before."""
        return [story.seed for ended, story in self.told if self.since - LINGER_SECONDS < ended < self.since + 3]

    def finish(self):
        """The client's report, after its last round."""
        self.stopped.set()
        self.result = self.result or self.results.get(timeout=120)
        return self.result

    def __exit__(self, *_):
        self.stopped.set()
        self.client.join(timeout=60)
        if self.client.is_alive():
            self.client.kill()
        if self.broker.process.poll() is None:
            self.broker.kill()
        self.log.close()
        shutil.rmtree(self.directory, ignore_errors=True)


def tell_all(trial, seeds, seconds=float("inf")):
    """Several at once, until there are no more, time is up or something is wrong."""
    deadline = time.monotonic() + seconds
    seeds = iter(seeds)

    def tell_some():
        for seed in seeds:
            trial.tell(seed)
            if trial.problem() or time.monotonic() > deadline:
                return
            if trial.stories % SWEEP_EVERY == 0:
                with contextlib.suppress(AssertionError, OSError, EOFError):  # The client beside us tells of that.
                    trial.sweep()

    tellers = [threading.Thread(target=tell_some) for _ in range(TELLERS)]
    for teller in tellers:
        teller.start()
    for teller in tellers:
        teller.join()


def replay(seeds, memory_max_mib):
    """What these stories do to a new broker, and the stories; (None, stories) when nothing is wrong."""
    with Trial(memory_max_mib, SUSPICIOUS_SECONDS) as trial:
        tell_all(trial, seeds)
        deadline = time.monotonic() + LINGER_SECONDS
        while not trial.problem() and time.monotonic() < deadline:
            time.sleep(0.2)
        return trial.problem(), [story for _, story in trial.told]


def narrow(trial):
    """Looks for the one story that does it, by halves, and prints it."""
    seeds = trial.suspects()
    print(f"{len(seeds)} stories were told at that time. Looking for the one that does it ...", flush=True)
    found = None
    parts = [seeds]
    while parts:
        part = parts.pop(0)
        problem, stories = replay(part, trial.memory_max >> 20)
        if problem:
            found, seeds = problem, part
            parts = [part[:len(part) // 2], part[len(part) // 2:]] if len(part) > 1 else []
    if found and len(seeds) == 1:
        print(f"\n{found}\n")
        show(stories[0])
    print(f"\n{'Replay' if found else 'It did not come again. Try'}:  tests/fuzz/requests/run.py --stories "
          + ",".join(map(str, seeds)))


def show(story):
    print(f"The story of seed {story.seed}, {story.plot_name}:", *story.told, sep="\n  ")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=60)
    parser.add_argument("--seed", type=int, default=time.time_ns() // 1000 % 10**9, help="of the first story")
    parser.add_argument("--stories", help="seeds of stories to tell again, instead of new ones")
    parser.add_argument("--memory", type=int, default=MEMORY_MAX_MIB, help="MiB that the broker may have at most")
    options = parser.parse_args()
    if options.stories:
        problem, stories = replay([int(seed) for seed in options.stories.split(",")], options.memory)
        for story in stories:
            show(story)
        print(f"\n{problem or 'Nothing is wrong.'}")
        return 1 if problem else 0
    print(f"Stories from seed {options.seed} on", flush=True)
    with Trial(options.memory) as trial:
        tell_all(trial, itertools.count(options.seed), options.seconds)
        rounds, waits = trial.finish()[:2]
        problem = trial.problem()
    print(f"{trial.stories} stories, {trial.requests} requests; {trial.memory >> 20} MiB of memory at most")
    print(f"The client beside them made {rounds} rounds. Its longest waits in ms: "
          + ", ".join(f"{api} {1000 * wait:.0f}" for api, wait in sorted(waits.items(), key=lambda item: -item[1])))
    if problem is None:
        return 0
    print(f"\n{problem}\n")
    narrow(trial)
    return 1


if __name__ == "__main__":
    sys.exit(main())
