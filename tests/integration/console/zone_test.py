#!/usr/bin/env python3
"""The console's page names its time zone, with the offset that applies at the time."""
import pathlib
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from penstock import run  # noqa: E402

MODULE = pathlib.Path(__file__).resolve().parents[3] / "cli/console/page/zone.js"
SCRIPT = f"""import {{zoneName}} from '{MODULE.as_uri()}';
for (const day of ['2026-01-15', '2026-07-15']) console.log(zoneName(new Date(day)));"""


class ZoneTest(unittest.TestCase):
    def test_the_name_and_the_offset(self) -> None:
        for zone, names in (("UTC", ["UTC", "UTC"]), ("Europe/Berlin", ["Europe/Berlin (UTC+01:00)", "Europe/Berlin (UTC+02:00)"]),
                            ("America/St_Johns", ["America/St_Johns (UTC-03:30)", "America/St_Johns (UTC-02:30)"])):
            self.assertEqual(run(["env", f"TZ={zone}", "node", "--input-type=module", "--eval", SCRIPT]).stdout.splitlines(), names)


if __name__ == "__main__":
    unittest.main(verbosity=2)
