"""Keeps tests away from a local cluster that the user runs on the same machine.

Most tests take their ports from ports.py. A test that listens on a default port, or lets a program connect to one, calls
use_default_ports() first. As a program, this file exits with 0 if the user may create network namespaces.
"""
import ctypes
import errno
import fcntl
import functools
import os
import pathlib
import socket
import struct
import subprocess
import sys
import unittest

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1
TCP_LISTEN = "0A"
DEFAULT_PORTS = {*range(9090, 9095), 9404, 9640, 9644}
TESTS = pathlib.Path(__file__).resolve().parents[1]


def hide_local_cluster():
    """Changes the environment so that the CLI finds no local cluster, neither through a variable nor in a default directory."""
    os.environ["PENSTOCK_HOME"] = "/dev/null/no-local-cluster"
    for name in ("PENSTOCK_BOOTSTRAP_SERVERS", "PENSTOCK_MANIFESTS"):
        os.environ.pop(name, None)
    # The end-to-end tests and some benchmarks are meant to use the Kubernetes that the user has selected.
    if pathlib.Path(sys.argv[0]).resolve().is_relative_to(TESTS / "integration"):
        os.environ.pop("KUBECONFIG", None)


def call_libc(name, *arguments):
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


def enter_network_namespace(as_root=False):
    """Moves this thread, and all that it starts later, into a new network namespace that has only a loopback interface.

    An unprivileged user also enters a user namespace, and is root there only with `as_root`. Raises OSError if that is forbidden.
    """
    uid, gid = os.geteuid(), os.getegid()
    try:
        call_libc("unshare", CLONE_NEWNET)
    except PermissionError:
        if len(os.listdir("/proc/self/task")) > 1:
            raise OSError(errno.EINVAL, "a process with several threads cannot enter a user namespace; use setUpModule()") from None
        call_libc("unshare", CLONE_NEWUSER | CLONE_NEWNET)
        inner_uid, inner_gid = (0, 0) if as_root else (uid, gid)
        for name, text in (("setgroups", "deny"), ("uid_map", f"{inner_uid} {uid} 1"), ("gid_map", f"{inner_gid} {gid} 1")):
            pathlib.Path("/proc/self", name).write_text(text)
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def has_network_namespaces():
    """Tries in a child process, because AppArmor can let a process enter a namespace and then forbid it to configure that."""
    return subprocess.run([sys.executable, "-S", __file__]).returncode == 0


def skip_if_default_ports_are_used():
    """Reads the kernel's table of sockets, so that it connects to nothing."""
    rows = [line.split() for table in pathlib.Path("/proc/thread-self/net").glob("tcp*") for line in table.read_text().splitlines()]
    if used := DEFAULT_PORTS & {int(row[1].rpartition(":")[2], 16) for row in rows if row[3] == TCP_LISTEN}:
        raise unittest.SkipTest(f"port {min(used)} is in use, and the test cannot have its own network namespace; stop the local cluster")


@functools.cache
def isolate():
    """Enters a network namespace once for each process, and returns false if this machine does not allow that."""
    if not has_network_namespaces():
        return False
    enter_network_namespace()
    return True


def use_default_ports():
    """Gives this process its own localhost:9092 and other default addresses. It cannot download anything afterwards.

    Without network namespaces, it uses the machine's ports if they are free, and otherwise skips the test.
    """
    if not isolate():
        skip_if_default_ports_are_used()


if __name__ == "__main__":
    try:
        enter_network_namespace()
    except OSError as error:
        sys.exit(f"Cannot create a network namespace: {error}")
