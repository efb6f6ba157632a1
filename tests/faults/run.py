#!/usr/bin/env python3
"""Faults on three real brokers under load, and a checker of every acknowledged record.

    tests/faults/run.py --fault F1 --episodes 20 [--seed 7] [--writers java,go] [--compacted] [--transactions]
    tests/faults/run.py --list | --write-page

An episode does harm and takes it back; then records must be acknowledged again and every replica be in sync within
60 seconds. At the end of a run each acknowledged record must be where its producer was told, once, and the replicas
be equal byte by byte. --write-page updates the list of faults in docs/internals/faults.md.

Writers are Java's VerifiableProducer and a franz-go producer (needs Go), each with a topic of its own: three replicas,
min.insync.replicas=2, acks=all, idempotent. With --compacted the cleaner never leaves the topics alone, and of each key
the last acknowledged record must be there, on each replica. With --transactions other clients copy the first writer's topic
in transactions (copies.py). Each episode has a seed of its own, the one after the last's. Root is needed for F6 to F8
(network namespaces) and F14 (tmpfs).
"""
import argparse
import dataclasses
import math
import pathlib
import shutil
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent))
import report  # noqa: E402
from catalogue import CATALOGUE  # noqa: E402
from copiers import prepared  # noqa: E402
from world import World  # noqa: E402


def run(fault, args):
    episodes, seed, writers = args.episodes, args.seed, args.writers.split(",")
    directory = tempfile.mkdtemp(prefix="penstock-faults-")
    recovered, pauses = [], []
    is_good = False
    try:
        needs = dataclasses.replace(fault.needs, compacted=args.compacted or fault.needs.compacted,
                                    transactions=args.transactions or fault.needs.transactions)
        copiers = prepared(args.copiers.split(",")) if needs.transactions else []
        with World(directory, needs, seed, writers, copiers) as world:
            for episode in range(episodes):
                world.chance.seed(seed + episode)
                begin = time.monotonic()
                fault.run(world)
                harmed_seconds = 0 if needs.spares_brokers else time.monotonic() - begin
                recovered.append(world.wait_recovered())
                pauses.append(world.longest_pause(begin))
                print(f"{fault.name} episode {episode + 1}, seed {seed + episode}: recovered in {recovered[-1]:.1f} s, longest "
                      f"pause {pauses[-1]:.1f} s", flush=True)
                if world.transactions:
                    world.transactions.check(begin, math.inf if args.untimed else harmed_seconds)
            world.stop_writers()
            lost, doubled, failed = world.verdict()
            is_good = True
            acked = sum(len(writer.acked) for writer in world.writers.values())
            print(f"{fault.name}: {acked} acknowledged, {len(lost)} lost, {len(doubled)} doubled, {len(failed)} failed; "
                  f"{world.notes} {world.transactions.summary() if world.transactions else ''}", flush=True)
            for what, some in (("lost", lost), ("doubled", doubled), ("failed", failed)):
                if some:
                    is_good = False
                    print(f"  {what}: {some[:5]}", flush=True)
            return report.Run(fault.name, episodes, acked, len(lost), len(doubled), len(failed),
                              max(recovered), statistics.median(pauses), max(pauses))
    finally:
        if is_good:
            shutil.rmtree(directory, ignore_errors=True)
        else:
            print(f"what is left of it is in {directory}", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--fault", default="F1", help="one, several with commas, or all")
    parser.add_argument("--episodes", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--writers", default="java,go")
    parser.add_argument("--compacted", action="store_true", help="with the log cleaner at work")
    parser.add_argument("--transactions", action="store_true", help="with clients that copy records in transactions")
    parser.add_argument("--copiers", default="java,go,python", help="which: Kafka's own, franz-go, librdkafka")
    parser.add_argument("--untimed", action="store_true", help="accept transactions that end late, as they do on a busy machine")
    parser.add_argument("--write-page", action="store_true", help="update the list of faults in the manual, and exit")
    parser.add_argument("--list", action="store_true")
    args = parser.parse_args()
    if args.compacted and args.transactions:
        parser.error("of a compacted topic not every record is copied")
    if args.write_page:
        report.write_page()
        return 0
    if args.list:
        for fault in CATALOGUE.values():
            print(f"{fault.name:4} {fault.what}")
        return 0
    names = list(CATALOGUE) if args.fault == "all" else args.fault.split(",")
    runs = []
    for name in names:
        try:
            runs.append(run(CATALOGUE[name], args))
        except AssertionError as error:
            print(f"{name} failed: {error}", flush=True)
    if runs:
        print(f"\n{report.results_table(runs)}")
    return 0 if len(runs) == len(names) and all(done.is_good for done in runs) else 1


if __name__ == "__main__":
    sys.exit(main())
