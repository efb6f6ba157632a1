#!/usr/bin/env python3
"""An invalid value in server.properties is reported with its file and line."""
import os
import pathlib
import subprocess
import tempfile
import unittest

BROKER = pathlib.Path(os.environ["PENSTOCK_BIN"]) / "penstock-broker"
FORMAT = ["--cluster-id", "rCn_1SRmRfGByF9FXFZoVA", "--standalone"]


class ConfigLocationTest(unittest.TestCase):
    def error_of(self, *arguments):
        done = subprocess.run([BROKER, *arguments], capture_output=True, text=True, timeout=60, check=False)
        self.assertNotEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def test_the_line_in_effect_is_named(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        path = directory / "server.properties"
        path.write_text(f"# A comment\nnode.id=1\nprocess.roles=broker,controller\nlog.dirs={directory}/data\nnode.id=one\n")
        for command in (["format", *FORMAT], ["--format-if-empty", *FORMAT], []):
            with self.subTest(command=command):
                self.assertIn(f"{path}: line 5: config node.id:", self.error_of(*command, "--config", path))
                overridden = self.error_of(*command, "--config", path, "--override", "node.id=two")
                self.assertIn("config node.id: invalid value 'two'", overridden)
                self.assertNotIn("line 5", overridden)


if __name__ == "__main__":
    unittest.main(verbosity=2)
