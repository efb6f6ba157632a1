#!/usr/bin/env python3
"""Produces and consumes with the programs in $PENSTOCK_BIN under $PENSTOCK_EMULATOR. scripts/cross-arm64 runs this test."""
import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from packages import RECORDS, produce_and_consume
from penstock import BIN


class EmulatedTest(unittest.TestCase):
    def test_records_of_every_codec_come_back(self):
        # librdkafka computes the checksums of the batches, and the broker verifies them with its own code.
        codecs = ("none", "gzip", "snappy", "lz4", "zstd")
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-emulated-")))
        consumed = produce_and_consume(lambda name: [os.environ["PENSTOCK_EMULATOR"], BIN / name], directory, codecs)
        self.assertEqual(consumed, RECORDS * len(codecs))


if __name__ == "__main__":
    unittest.main()
