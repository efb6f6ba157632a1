// Tests that large batches take turns in the memory for decompression.
#include "kafka/decompression_memory.h"

#include <atomic>
#include <optional>
#include <thread>

#include <gtest/gtest.h>

namespace penstock::kafka::decompression_memory_test {
namespace {

constexpr std::size_t kStep = DecompressionMemory::kUncountedBytes;

// A batch that stays decompressed for as long as this object lives.
struct OpenBatch {
  OpenBatch(DecompressionMemory& memory, Compression codec, std::size_t bytes) : scope(decompressor, memory) {
    const base::Bytes records(bytes, 'x');
    base::Bytes compressed;
    EXPECT_TRUE(compress(codec, records, compressed));
    const auto output = decompressor.decompress(codec, compressed, 100 << 20);
    EXPECT_TRUE(output && base::as_text(*output) == base::as_text(records));
  }

  Decompressor decompressor;
  DecompressionScope scope;
};

class DecompressionMemoryTest : public ::testing::TestWithParam<Compression> {};

TEST_P(DecompressionMemoryTest, OneBatchExceedsTheLimitAndTheNextWaitsForIt) {
  DecompressionMemory memory(kStep);
  std::optional<OpenBatch> first(std::in_place, memory, GetParam(), 3 * kStep);
  std::atomic<bool> is_done = false;
  std::thread second([&] {
    const OpenBatch batch(memory, GetParam(), 3 * kStep);
    is_done = true;
  });
  while (memory.waiting() == 0 && !is_done) std::this_thread::yield();
  const OpenBatch small(memory, GetParam(), kStep / 2);
  EXPECT_FALSE(is_done);
  first.reset();
  second.join();
}

TEST_P(DecompressionMemoryTest, BatchesThatFitTogetherDoNotWait) {
  DecompressionMemory memory(3 * kStep);
  for (int round = 0; round < 2; ++round) {
    const OpenBatch first(memory, GetParam(), kStep + 1);
    const OpenBatch second(memory, GetParam(), kStep + 1);
    const OpenBatch third(memory, GetParam(), kStep + 1);
  }
}

INSTANTIATE_TEST_SUITE_P(Codecs, DecompressionMemoryTest,
                         ::testing::Values(Compression::kGzip, Compression::kSnappy, Compression::kLz4,
                                           Compression::kZstd));

}  // namespace
}  // namespace penstock::kafka::decompression_memory_test
