// Reads a range of one topic without a group. It fetches from all leaders at once, and follows their moves.
//
// If retention deletes records before they are read, it warns and continues at the oldest remaining one.
//
// Bounds:   it holds one Fetch response of each broker.
// Threads:  the reactor, which the sink may block. Lifetime: the arguments outlive it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "cli/consumer/group_session.h"
#include "cli/consumer/record_sink.h"
#include "cli/consumer/wakeup.h"
#include "cli/records/record_range.h"
#include "kafka/client/messages.h"

namespace penstock::cli {

class RangeConsumer {
 public:
  // Without a start in `range`, the settings' offset reset applies. It stops after `timeout` without
  // progress.
  RangeConsumer(const consumer::Environment& environment, const consumer::Settings& settings,
                const RecordRange& range, std::optional<base::Duration> timeout, consumer::RecordSink& sink);

  // ERRORS: those of the client and of the sink; kCorrupt for an unreadable batch. A range with an end also
  // fails if it was not read completely, unless the sink wanted no more.
  aio::Task<base::Result<>> run();

 private:
  struct Lane {
    std::int64_t position = 0;
    std::int64_t end = OffsetRange::kNoEnd;
    std::int32_t broker = -1;
    bool is_fetching = false;
    bool reports_deletion = false;
  };
  using Ranges = std::vector<OffsetRange>;

  aio::Task<> stop_when_finished();
  aio::Task<base::Result<>> read_range();
  aio::Task<base::Result<Ranges>> find_ranges();
  aio::Task<base::Result<Ranges>> with_bounds(Ranges ranges);
  aio::Task<base::Result<>> set_bounds(std::int64_t timestamp, std::int64_t OffsetRange::* bound,
                                       Ranges& ranges);
  aio::Task<base::Result<>> read(Ranges ranges, consumer::RecordSink& sink);
  aio::Task<base::Result<>> refresh_leaders(bool adds_partitions);
  aio::Task<> read_from_broker(std::int32_t broker, consumer::RecordSink& sink);
  aio::Task<base::Result<>> fetch(std::int32_t broker, std::vector<std::int32_t> partitions,
                                  consumer::RecordSink& sink);
  aio::Task<base::Result<>> take(kafka::FetchResponse::PartitionData data, consumer::RecordSink& sink);
  aio::Task<base::Result<>> reset_position(std::int32_t partition);
  // Warns of an error that may pass, and otherwise ends the read with it.
  void report(const base::Error& error);
  bool is_over() const { return is_stopped_ || failure_ || !sink_.wants_records(); }

  const consumer::Environment& environment_;
  const consumer::Settings& settings_;
  const RecordRange& range_;
  const std::optional<base::Duration> timeout_;
  consumer::RecordSink& sink_;
  kafka::AdminClient admin_;
  consumer::Wakeup wakeup_, watch_wakeup_;
  view::Topic topic_;
  std::map<std::int32_t, Lane> lanes_;  // These partitions have not reached their end.
  std::set<std::int32_t> postponed_;    // An endless read starts these when they have a leader.
  std::set<std::int32_t> busy_brokers_;
  base::MonoTime last_progress_;
  base::MonoTime next_refresh_{};
  std::int64_t lost_offsets_ = 0;
  std::optional<base::Error> failure_;
  bool has_positions_ = false;
  bool is_stopped_ = false;
};

}  // namespace penstock::cli
