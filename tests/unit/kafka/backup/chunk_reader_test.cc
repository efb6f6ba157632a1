#include "kafka/backup/chunk_reader.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "kafka/backup/keys.h"
#include "kafka/backup/partition_tasks.h"
#include "tests/support/memory_store.h"
#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::backup::chunk_reader_test {
namespace {

constexpr std::int64_t kBudgetBytes = 40 << 20;
constexpr std::int64_t kChunks = 500;

// Each chunk is small, so it counts as 1 MiB. The responses arrive out of order.
class ChunkReader : public ::testing::Test {
 protected:
  ChunkReader() {
    for (std::int64_t i = 0; i < kChunks; ++i) {
      const std::string name = std::to_string(i);
      const base::Bytes& content = (memory.objects["backups/" + name] = {{name.begin(), name.end()}}).content;
      chunks.emplace_back().object = {name, std::ssize(content), digest_of(content)};
    }
    memory.inject = [this](testing::StoreOperation, const std::string&) {
      peak_bytes = std::max(peak_bytes, last_bytes = budget.claimed_bytes());
      const bool is_throttled = random.below(100) < throttled_percent;
      return testing::StoreInjection{base::milliseconds(50 + random.below(50)),
                                     is_throttled ? std::optional(objects::Fault::kThrottled) : std::nullopt};
    };
  }

  aio::Task<base::Result<>> read(std::int64_t count) {
    std::int64_t next = 0;
    const auto visit = [&](const Chunk&, base::Result<base::Bytes> content) -> aio::Task<base::Result<>> {
      CO_TRY(content);
      EXPECT_EQ(base::as_text(*content), std::to_string(next++));
      ++visited;
      co_return base::Result<>{};
    };
    co_return co_await read_chunks(bucket, "", std::span(chunks).first(static_cast<std::size_t>(count)),
                                   visit);
  }

  objects::test::SimulatedCalls calls;
  base::SeededRandom random{1};
  testing::MemoryBucket memory;
  testing::MemoryStore store{calls.reactor, memory};
  transfer::Budget budget{kBudgetBytes};
  Bucket bucket{calls.reactor, store, {.retry_for = base::seconds(60), .budget = &budget}};
  ChunkIndex chunks;
  std::uint64_t throttled_percent = 0;
  std::int64_t visited = 0;
  std::int64_t last_bytes = 0;
  std::int64_t peak_bytes = 0;
};

TEST_F(ChunkReader, ReadsAheadUpToTheBudgetAndKeepsTheOrder) {
  ASSERT_TRUE(calls.wait(read(kChunks)));
  EXPECT_EQ(visited, kChunks);
  EXPECT_EQ(peak_bytes, kBudgetBytes);
  EXPECT_EQ(budget.claimed_bytes(), 0);
}

TEST_F(ChunkReader, BacksOffWhileTheStoreThrottles) {
  throttled_percent = 50;
  ASSERT_TRUE(calls.wait(read(kChunks)));
  EXPECT_EQ(visited, kChunks);
  EXPECT_LE(last_bytes, 4 << 20);
}

TEST_F(ChunkReader, StopsAtAnErrorAndReleasesEverything) {
  memory.objects.erase("backups/7");
  EXPECT_EQ(calls.wait(read(kChunks)).error().code(), base::Errc::kCorrupt);
  EXPECT_EQ(visited, 7);
  EXPECT_EQ(budget.claimed_bytes(), 0);
}

TEST_F(ChunkReader, PartitionsShareTheWindowEvenIfAnotherUserHoldsTheBudget) {
  const auto read_partitions = [this] {
    return calls.wait(run_partition_tasks(
        calls.reactor, 200, [](std::size_t) { return 0; }, [this](std::size_t) { return read(3); }));
  };
  ASSERT_TRUE(read_partitions());
  EXPECT_EQ(peak_bytes, kBudgetBytes);
  transfer::Budget::Claim other(budget);
  other.update(kBudgetBytes, kBudgetBytes);
  ASSERT_TRUE(read_partitions());
  EXPECT_EQ(peak_bytes, kBudgetBytes + (1 << 20));
  EXPECT_EQ(visited, 2 * 200 * 3);
}

TEST_F(ChunkReader, WaitingPartitionsDoNotRetryAgainAfterAnOutage) {
  throttled_percent = 100;
  const auto small = [](std::size_t) { return 0; };
  EXPECT_FALSE(
      calls.wait(run_partition_tasks(calls.reactor, 200, small, [this](std::size_t) { return read(1); })));
  // The 32 that fit the window try once each second for a minute.
  EXPECT_LE(memory.calls[testing::StoreOperation::kGet], 32 * 60);
}

TEST_F(ChunkReader, NoFurtherPartitionStartsAfterAFailure) {
  memory.objects.erase("backups/0");
  const auto large = [](std::size_t) { return INT64_MAX; };
  EXPECT_FALSE(
      calls.wait(run_partition_tasks(calls.reactor, 200, large, [this](std::size_t) { return read(1); })));
  EXPECT_EQ(memory.calls[testing::StoreOperation::kGet], 4);
}

}  // namespace
}  // namespace penstock::backup::chunk_reader_test
