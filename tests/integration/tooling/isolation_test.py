#!/usr/bin/env python3
"""A test of the default addresses does not reach a cluster that already listens there."""
import os
import pathlib
import select
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import isolation

NOBODY = 65534
USES_THE_PORT = """
import os, socket, isolation
uid = os.getuid()
isolation.use_default_ports()
assert os.getuid() == uid
with socket.create_server(("127.0.0.1", 9092)):
    socket.create_connection(("127.0.0.1", 9092)).close()
"""


class IsolationTest(unittest.TestCase):
    def setUp(self):
        isolation.use_default_ports()
        self.cluster = self.enterContext(socket.create_server(("127.0.0.1", 9092)))
        # Another user may not be able to read the checkout, or to run this Python.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-isolation-")))
        self.folder.chmod(0o755)
        shutil.copy(isolation.__file__, self.folder)

    def run_beside_cluster(self, code, user=None):
        done = subprocess.run(["/usr/bin/python3", "-Bc", code], cwd=self.folder, user=user, capture_output=True, text=True)
        self.assertEqual(select.select([self.cluster], [], [], 0)[0], [])
        return done

    def test_each_user_gets_its_own_ports(self):
        for user in (None, NOBODY) if os.geteuid() == 0 else (None,):
            with self.subTest(user=user):
                done = self.run_beside_cluster(USES_THE_PORT, user)
                allowed = subprocess.run(["unshare", "--map-root-user", "--net", "ip", "link", "set", "lo", "up"], user=user)
                if done.returncode != 0 and allowed.returncode != 0:
                    self.assertIn("SkipTest", done.stderr)
                else:
                    self.assertEqual(done.returncode, 0, done.stderr)

    def test_without_namespaces_a_used_port_skips_the_test(self):
        done = self.run_beside_cluster("import isolation; isolation.has_network_namespaces = lambda: False" + USES_THE_PORT)
        self.assertIn("SkipTest: port 9092 is in use", done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
