#!/usr/bin/env python3
"""Every complete Penstock resource in a YAML example of the manual is valid."""
import sys
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from pages import ROOT, blocks
from penstock import BIN, run


def examples():
    for page in sorted((ROOT / "docs").rglob("*.md")):
        for line, language, text in blocks.code_of(page.read_text().split("\n")):
            if language == "yaml" and "apiVersion: penstock.dev/" in text:
                resources = [found for found in yaml.safe_load_all(text) if found.get("apiVersion", "").startswith("penstock.dev/")]
                yield f"{page.relative_to(ROOT)}:{line + 1}", yaml.safe_dump_all(resources)


class ManifestsTest(unittest.TestCase):
    def test_each_example_is_valid(self):
        found = dict(examples())
        self.assertTrue(found)
        for place, manifests in found.items():
            with self.subTest(place):
                result = run([BIN / "penstock", "apply", "--dry-run", "-f", "-"], input_text=manifests, check=False)
                self.assertEqual(result.returncode, 0, result.stdout + result.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
