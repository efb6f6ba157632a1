#!/usr/bin/env python3
"""The commands on the pages of docs/ work beside the quickstart. PENSTOCK_PAGES=concepts/ runs only those pages."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from isolation import use_default_ports  # noqa: E402
from pages import Reader, blocks, pages_of  # noqa: E402

HEALTHY = blocks.Block("the quickstart", 0, "penstock status --check", is_repeated=True)
# What docs/security/authentication.md calls admin.properties. A broker may be a moment behind with its certificate or the password.
LOG_IN = blocks.Block("the secure quickstart", 0, """\
cp .penstock/client/client.properties admin.properties
for last in 2 3 4; do kafka-topics.sh --bootstrap-server 127.0.0.$last:9094 --command-config admin.properties --list; done""",
                      is_repeated=True)


def setUpModule():
    use_default_ports()


class CommandsTest(unittest.TestCase):
    def read_all(self, place, start, prepare):
        pages = pages_of(place)
        if not pages:
            self.skipTest("no page has such commands")
        reader = Reader()
        self.addCleanup(reader.close)
        self.addCleanup(reader.type, "scripts/quickstart --clean")
        for name, page in pages.items():
            with self.subTest(name):
                # A page may have ended it.
                if not (reader.home / "run/supervisor.pid").exists():
                    reader.run(blocks.Block("the quickstart", 0, start))
                    for block in prepare:
                        reader.run(block)
                reader.run(HEALTHY)
                reader.read_page(self, page)

    def test_beside_the_quickstart(self):
        self.read_all("quickstart", "scripts/quickstart --detach", [])

    def test_beside_the_secure_quickstart(self):
        self.read_all("secure", "scripts/quickstart --secure --detach", [LOG_IN])


if __name__ == "__main__":
    unittest.main(verbosity=2)
