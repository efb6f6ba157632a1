"""Sends HTTP requests as another user of this machine."""
import subprocess
import unittest

OTHER_USER = 65534
REQUEST = """
import sys, urllib.error, urllib.request
try:
    reply = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(sys.argv[1], timeout=60)
except urllib.error.HTTPError as error:
    reply = error
print(reply.status, reply.read().decode())
"""


def get_as(user, url):
    """Returns the status and the body."""
    try:
        done = subprocess.run(["/usr/bin/python3", "-IBc", REQUEST, url], user=user, cwd="/", capture_output=True, text=True, check=True)
    except OSError as error:
        raise unittest.SkipTest("acting as another user needs root") from error
    status, _, body = done.stdout.partition(" ")
    return int(status), body
