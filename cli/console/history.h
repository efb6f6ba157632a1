// The last quarter of an hour as rates, and what has happened as events, from one look at a cluster after
// another.
//
// Deterministic: looks and their times go in. Bounds: kSpanMs of samples, kEventsMax events, one reading of
// each broker. Threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cli/console/reading.h"

namespace penstock::console {

struct Look {
  std::int64_t at_ms = 0;
  std::map<std::int32_t, bool> is_up{};        // By broker; empty when nobody could be asked.
  std::optional<std::int32_t> controller{};    // Else the readings tell.
  std::map<std::int32_t, Reading> readings{};  // Of the brokers that gave one.
  bool is_silent = false;                      // It has asked, and no broker has answered.
};

struct Sample {
  std::int64_t at_ms = 0;
  std::optional<Traffic> traffic{};  // Of the brokers that gave this reading and the one before.
  std::optional<double> produce_median_ms{}, produce_p99_ms{};  // None when nobody has produced.
  std::optional<double> lag{};
};

struct Event {
  std::int64_t at_ms = 0;
  std::string_view tone;  // "good", "busy", "warn" or "bad".
  std::string text;
};

class History {
 public:
  static constexpr std::int64_t kSpanMs = 15 * 60'000;
  static constexpr std::size_t kEventsMax = 500;
  static constexpr std::int64_t kStoreFailingMs = 30'000;

  void add(Look look);

  // The oldest first.
  const std::deque<Sample>& samples() const { return samples_; }
  const std::deque<Event>& events() const { return events_; }
  // Between the last two looks. None when it is not known.
  std::optional<Traffic> traffic_of(std::string_view topic) const;
  // How many brokers gave a reading at the last look.
  std::size_t read_brokers() const { return last_.readings.size(); }
  // Returns the total over the brokers that gave a reading at the last look. The store also counts as
  // failing for kStoreFailingMs after a failed request, because a broker's own check may be minutes old.
  diagnosis::ObjectStorageMetrics object_storage() const;
  diagnosis::MirrorsMetrics mirrors() const;
  diagnosis::AccountMetrics accounts() const;

 private:
  void add_sample(const Look& look);
  void note_brokers(const Look& look);
  void note_partitions(const Look& look);
  void note(std::int64_t at_ms, std::string_view tone, std::string text);

  struct Seen {
    double started_s = 0, leaders = 0;
  };

  Look last_;
  TrafficByTopic traffic_;
  std::map<std::int32_t, bool> is_up_;  // This and the next outlast looks that say nothing of them.
  std::map<std::int32_t, Seen> seen_;
  std::optional<std::int32_t> controller_;
  std::int64_t store_fails_until_ms_ = 0;
  double under_replicated_ = 0, offline_ = 0;
  std::deque<Sample> samples_;
  std::deque<Event> events_;
};

}  // namespace penstock::console
