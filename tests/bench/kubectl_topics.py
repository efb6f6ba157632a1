#!/usr/bin/env python3
"""Measures how long after `kubectl create` the last of many KafkaTopics is Ready, on the Kubernetes of tests/e2e/cluster.

Start it with `tests/e2e/run --own "../bench/kubectl_topics.py --topics 4000"`.
"""
import argparse
import json
import pathlib
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from kubernetes import ONE_BROKER, NamespaceTest, condition
from many_topics import topic

TIMEOUT_SECONDS = 600


def measure(place, count):
    place.start_cluster(topic=False, manifest=ONE_BROKER)
    path = f"/apis/penstock.dev/v1alpha1/namespaces/{place.namespace}/kafkatopics?watch=1&timeoutSeconds={TIMEOUT_SECONDS}"
    manifests = "\n".join(json.dumps(topic(f"topic-{number:05}")) for number in range(count))
    with subprocess.Popen(["kubectl", "get", "--raw", path], stdout=subprocess.PIPE) as watch, ThreadPoolExecutor(1) as pool:
        def create():
            place.kubectl("create", "-f", "-", stdin=manifests, timeout=TIMEOUT_SECONDS)
            return time.monotonic()
        started, created, ready = time.monotonic(), pool.submit(create), set()
        for line in watch.stdout:
            resource = json.loads(line)["object"]
            if condition(resource, "Ready").get("status") == "True":
                ready.add(resource["metadata"]["name"])
            if len(ready) == count:
                break
        finished = time.monotonic()
        watch.terminate()
    if len(ready) < count:
        sys.exit(f"Only {len(ready)} of {count} topics became Ready before the watch ended.")
    print(f"kubectl created {count} KafkaTopics in {created.result() - started:.1f} s. "
          f"The last was Ready {finished - created.result():.1f} s later.", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--topics", type=int, default=4000)
    count = parser.parse_args().topics
    place = NamespaceTest()
    place.setUp()
    try:
        measure(place, count)
    finally:
        place.doCleanups()


if __name__ == "__main__":
    main()
