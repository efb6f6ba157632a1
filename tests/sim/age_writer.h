// Who writes to one topic of an ageing cluster: one short-lived idempotent producer after another. Keys come
// and go too, beside a few that stay.
//
// Threads: the client's reactor; the facts are read while it rests. Lifetime: never freed, see client.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kafka/record_batch_builder.h"
#include "kafka/records_ref.h"
#include "tests/sim/age_plan.h"
#include "tests/sim/client.h"

namespace penstock::sim {

class AgeWriter {
 public:
  struct Options {
    std::string topic;  // It has one partition.
    std::map<std::string, std::string> configs{};
    bool has_keys = false;
    std::size_t value_bytes = 40;
    std::int16_t replicas = 3;
  };
  // A batch that was acknowledged.
  struct Written {
    std::int64_t at_ms = 0;  // Its timestamp.
    std::int64_t offset = 0;
    std::int64_t producer_id = -1;
  };
  struct Newest {
    std::int64_t at_ms = 0;
    std::optional<std::string> value;  // None: it was deleted.
  };

  AgeWriter(SimNetwork& network, const AgePlan& plan, Options options)
      : client_(network, "client", 3), plan_(plan), options_(std::move(options)) {}

  void start();
  // Finishes what it is at.
  void rest() { must_rest_ = true; }
  void wake() { must_rest_ = is_resting_ = false; }
  // An unclean election has discarded the records from this offset on.
  void forget_from(std::int64_t offset) {
    std::erase_if(written_, [offset](const Written& batch) { return batch.offset >= offset; });
  }
  bool is_resting() const { return is_resting_; }

  const std::string& topic() const { return options_.topic; }
  const std::vector<Written>& written() const { return written_; }
  // Of each key that there ever was.
  const std::map<std::string, Newest>& newest() const { return newest_; }
  // Producers that have tried to write, by the time of their last batch.
  const std::map<std::int64_t, std::int64_t>& producers() const { return producers_; }

 private:
  struct Pair {
    std::string key;
    std::optional<std::string> value;
  };

  static aio::Task<> run(AgeWriter* self);
  aio::Task<> visit();
  // Becomes another producer, if somebody answers.
  aio::Task<> begin();
  std::vector<Pair> some_records();
  // Until they are acknowledged.
  aio::Task<> write(std::vector<Pair> records);
  kafka::RecordsRef make_batch(const std::vector<Pair>& records, std::int64_t at_ms);
  // Its offset; nullopt when this producer is not taken for what it is any more.
  aio::Task<std::optional<std::int64_t>> produce(kafka::RecordsRef batch);

  Client client_;
  const AgePlan plan_;
  const Options options_;
  bool must_rest_ = false;
  bool is_resting_ = false;
  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  std::int32_t sequence_ = 0;
  std::int64_t count_ = 0;  // Makes every value another.
  std::optional<std::string> guest_;
  std::vector<Written> written_;
  std::map<std::string, Newest> newest_;
  std::map<std::int64_t, std::int64_t> producers_;
};

}  // namespace penstock::sim
