#!/usr/bin/env python3
"""Kafka's StandardAuthorizer answers random questions about random ACLs; ours must answer them alike.

    run.py --ours build/release/tests/conformance_authorizer --kafka-libs build/kafka-libs [--seed N]
"""
import argparse
import pathlib
import subprocess
import sys


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--ours", required=True)
    parser.add_argument("--kafka-libs", required=True)
    parser.add_argument("--seed", default="1")
    args = parser.parse_args()
    theirs = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp",
                             f"{args.kafka_libs}/*", pathlib.Path(__file__).parent / "Decisions.java", args.seed],
                            stdout=subprocess.PIPE, check=True)
    sys.exit(subprocess.run([args.ours], input=theirs.stdout).returncode)


if __name__ == "__main__":
    main()
