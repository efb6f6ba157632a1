#include "kafka/mirror/partition_comparison.h"

#include <algorithm>
#include <functional>
#include <sstream>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/random.h"
#include "kafka/mirror/disputed_keys.h"
#include "kafka/mirror/record_digest.h"
#include "kafka/record_batch_builder.h"

namespace penstock::mirror {
namespace {

// Each word of the text is one offset. "a1" sets key a to 1, "a" is its tombstone, and "." is a removed
// record. "+a1" is part of a transaction, which "C" commits and "A" aborts.
class TextLog final : public kafka::BatchSource {
 public:
  TextLog(const std::string& text, std::int64_t producer) : producer_(producer) {
    std::istringstream words(text);
    for (std::string word; words >> word;) append(word);
  }

  aio::Task<base::Result<std::int64_t>> list_offset(kafka::LogBound bound) const override {
    co_return bound == kafka::LogBound::kStart ? start : end(bound == kafka::LogBound::kLastStable);
  }
  aio::Task<base::Result<kafka::FetchedBatches>> fetch(std::int64_t offset,
                                                       bool is_committed) const override {
    if (on_fetch) on_fetch(offset);
    if (++fetches_ % fetches_per_response != 0) co_return kafka::FetchedBatches{};
    base::Bytes bytes;
    for (std::int64_t at = offset; at < std::min(offset + 3, end(is_committed)); ++at)
      std::ranges::copy(batches[static_cast<std::size_t>(at)], std::back_inserter(bytes));
    kafka::FetchedBatches fetched{.records = kafka::RecordsRef::shared(std::move(bytes))};
    for (const auto& [first, last] : aborted_) {
      if (is_committed && last >= offset) fetched.aborted.emplace(first, producer_);
    }
    co_return fetched;
  }

  std::int64_t end(bool is_committed) const { return is_committed && open_ ? *open_ : std::ssize(batches); }
  void append(std::string_view word) {
    kafka::RecordBatchOptions options;
    options.base_offset = kafka::Offset(end(false));
    options.producer_id = kafka::ProducerId(producer_);
    options.is_control = word == "C" || word == "A";
    options.is_transactional = options.is_control || word.starts_with('+');
    if (word == ".") return batches.push_back(kafka::empty_batch(options, options.base_offset, 1));
    if (options.is_control) {
      if (word == "A" && open_) aborted_[*open_] = end(false);
      open_.reset();
      return batches.push_back(kafka::end_transaction_marker(options, 1, word == "C", 0));
    }
    if (options.is_transactional) {
      open_ = end(true);
      word.remove_prefix(1);
    }
    kafka::RecordBatchBuilder builder(options);
    builder.append(1, base::as_bytes(word.substr(0, 1)),
                   word.size() > 1 ? std::optional(base::as_bytes(word)) : std::nullopt);
    batches.push_back(builder.build().value());
  }

  std::vector<base::Bytes> batches;
  std::int64_t start = 0;
  int fetches_per_response = 1;
  std::function<void(std::int64_t&)> on_fetch;

 private:
  const std::int64_t producer_;
  std::optional<std::int64_t> open_;
  std::map<std::int64_t, std::int64_t> aborted_;
  mutable int fetches_ = 0;
};

class PartitionComparisonTest : public ::testing::Test {
 protected:
  aio::Task<> run(const TextLog& source, const TextLog& copy) {
    found_ = co_await compare_partition(source, copy, options_);
  }
  std::string compare(const TextLog& source, const TextLog& copy) {
    aio::start_detached(run(source, copy));
    if (!found_) return "Unreadable";
    return found_->difference         ? "Different"
           : found_->not_copied > 0   ? "Behind"
           : found_->not_compared > 0 ? "Partial"
                                      : "Equal";
  }
  std::string compare(const std::string& source, const std::string& copy) {
    return compare(TextLog(source, 7), TextLog(copy, 7 + kCopiedProducerIdShift));
  }

  ComparisonOptions options_{.is_compacted = true};
  base::Result<Comparison> found_;
};

TEST_F(PartitionComparisonTest, AcceptsWhatCompactionRemovesOnEitherSide) {
  for (const auto& [full, compacted] : {std::pair{"a1 b1 a2", ". b1 a2"},
                                        {"a1 a b1", ". . b1"},
                                        {"a1 +a2 A +b1 C", "a1 . . +b1 C"},
                                        {"+a1 C a2 +b1", ". . a2 +b1"}}) {
    EXPECT_EQ(compare(full, compacted), "Equal") << full;
    EXPECT_EQ(compare(compacted, full), "Equal") << full;
  }
}

TEST_F(PartitionComparisonTest, FindsWhatCompactionCannotRemoveOnEitherSide) {
  for (const auto& [full, damaged] : {std::pair{"a1 b1", ". ."},
                                      {"a1 a2 b1", "a1 . b1"},
                                      {"a1 a b1", "a1 . b1"},
                                      {"a1 a2", "a3 a2"},
                                      {"a1 +a2 A", ". +a2 A"},
                                      {"a1 +a2", ". +a2"},
                                      {"+b1 A +a1 C", "+b1 A . C"},
                                      {"+a1 A +b1 C", "+a1 . +b1 C"},
                                      {"+a1 . b1", ". . b1"}}) {
    EXPECT_EQ(compare(full, damaged), "Different") << full;
    EXPECT_EQ(compare(damaged, full), "Different") << full;
  }
}

TEST_F(PartitionComparisonTest, ALaterRecordExplainsARemovalOnlyOnItsOwnSide) {
  EXPECT_EQ(compare(". b1 a2", "a1 b1"), "Behind");
  EXPECT_EQ(compare(". +a2 C", "a1 +a2"), "Behind");
  EXPECT_EQ(compare(". b1 +a2 A", "a1 b1"), "Different");
  EXPECT_EQ(compare("a1 b1 a2", ". b1"), "Different");
  options_.fork_offset = 2;
  EXPECT_EQ(compare("a1 b1", ". b1 a2"), "Equal");
  EXPECT_EQ(compare("a1 b1", ". b1 c1"), "Different");
}

TEST_F(PartitionComparisonTest, APromotedCopyMustReachItsForkOffset) {
  options_.fork_offset = 2;
  EXPECT_EQ(compare("a1 b1 c1", "a1 b1"), "Behind");
  EXPECT_EQ(compare("a1 b1 c1", "a1"), "Different");
}

TEST_F(PartitionComparisonTest, AcceptsATransactionThatCommitsBetweenTwoReads) {
  TextLog source("a +a2", 0);
  TextLog copy(". +a2", kCopiedProducerIdShift);
  copy.on_fetch = [&, reads = 0](std::int64_t offset) mutable {
    if (offset == 0 && ++reads == 2) source.append("C");
  };
  EXPECT_EQ(compare(source, copy), "Behind");
}

TEST_F(PartitionComparisonTest, DoesNotBelieveAGapThatOnlyOneResponseShows) {
  TextLog source("a1 b1", 0);
  source.on_fetch = [reads = 0](std::int64_t& offset) mutable { offset += ++reads == 1 ? 1 : 0; };
  EXPECT_EQ(compare(source, TextLog(". b1", 0)), "Different");
}

TEST_F(PartitionComparisonTest, ComparesTheKeysOfTheLastOffsets) {
  options_.count = 2;
  EXPECT_EQ(compare("c1 a1 b1", ". a1 b1"), "Equal");
  EXPECT_EQ(compare("a1 a b1", "a1 . b1"), "Different");
}

TEST_F(PartitionComparisonTest, NeedsEveryRecordWithoutCompaction) {
  options_.is_compacted = false;
  EXPECT_EQ(compare("a1 a2", ". a2"), "Different");
}

TEST_F(PartitionComparisonTest, ReportsOffsetsThatOnlyTheCopyHasDeleted) {
  const TextLog source("a1 b1", 0);
  TextLog copy("a1 b1", 0);
  copy.start = 2;
  EXPECT_EQ(compare(source, copy), "Different");
  options_.fork_offset = 2;
  EXPECT_EQ(compare(source, copy), "Partial");
}

TEST_F(PartitionComparisonTest, DrawsNoConclusionFromEmptyOrCorruptResponses) {
  TextLog source(". . . . . . . . . a1", 0);
  const TextLog copy(". . . . . . . . . .", 0);
  source.fetches_per_response = 15;
  EXPECT_EQ(compare(source, copy), "Different");
  source.fetches_per_response = 1000;
  EXPECT_EQ(compare(source, copy), "Unreadable");
  source.fetches_per_response = 1;
  base::store_be(source.batches.back().data() + kafka::kBatchCountAt, std::int32_t{0});
  EXPECT_EQ(compare(source, copy), "Unreadable");
}

TEST_F(PartitionComparisonTest, AgreesWithATableOfAllKeysAtAnyMemoryLimit) {
  base::SeededRandom random(1);
  for (int round = 0; round < 500; ++round) {
    std::array<std::string, 2> texts;
    std::array<std::map<char, std::string>, 2> tables;
    for (int offset = 0; offset < 30; ++offset) {
      const char key = static_cast<char>('a' + random.below(6));
      const std::string word = key + (random.below(2) == 0 ? "" : std::to_string(offset));
      for (std::size_t side = 0; side < 2; ++side) {
        const bool is_removed = random.below(offset < 15 ? 2 : 12) == 0;
        texts[side] += is_removed ? ". " : word + " ";
        if (is_removed) continue;
        tables[side][key] = word;
        if (word.size() == 1) tables[side].erase(key);
      }
    }
    options_.keys_max = 1 + random.below(6);
    ASSERT_EQ(compare(texts[0], texts[1]), tables[0] == tables[1] ? "Equal" : "Different") << texts[0] << "\n"
                                                                                           << texts[1];
  }
}

TEST(DisputedKeysTest, LeavesWhatDoesNotFitForAnotherPass) {
  DisputedKeys keys({0, 10}, 3);
  for (std::uint64_t key = 100; key > 0; --key) keys.add({0, key}, 0);
  EXPECT_EQ(keys.table().size(), 3);
  EXPECT_EQ(keys.rest(), (base::Hash128{0, 13}));
}

}  // namespace
}  // namespace penstock::mirror
