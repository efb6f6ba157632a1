"""Runs Debian's PostgreSQL with logical decoding, on 127.0.0.1 and with passwords."""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

from penstock import run, wait_until
from ports import free_port


class Postgres:
    def __init__(self, test, database):
        programs = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        if not programs:
            raise unittest.SkipTest("PostgreSQL is not installed")
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="penstock-postgres-"))
        test.addCleanup(shutil.rmtree, self.home)
        self.port, self.database = free_port(), "postgres"
        as_owner = []
        if os.geteuid() == 0:  # PostgreSQL does not run as root.
            shutil.chown(self.home, "postgres")
            as_owner = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        run([*as_owner, programs[-1] / "initdb", "-D", self.home / "data", "-U", "postgres", "--auth-local=trust",
             "--auth-host=scram-sha-256", "--encoding=UTF8", "--no-sync"], timeout=300)
        with open(self.home / "postgres.log", "wb") as log:
            process = subprocess.Popen([*as_owner, programs[-1] / "postgres", "-D", self.home / "data", "-k", self.home, "-h", "127.0.0.1",
                                        "-p", str(self.port), "-c", "wal_level=logical"], stdout=log, stderr=log)
        test.addCleanup(process.wait, 60)
        test.addCleanup(process.send_signal, signal.SIGQUIT)
        wait_until(lambda: self.run("SELECT 1", check=False), 60, "PostgreSQL serves")
        self.run(f"CREATE DATABASE {database}")
        self.database = database

    def run(self, sql, check=True):
        return run(["psql", "-h", self.home, "-p", self.port, "-U", "postgres", "-d", self.database, "-XAt", "-c", sql], check=check).stdout
