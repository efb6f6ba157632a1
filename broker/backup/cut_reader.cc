#include "broker/backup/cut_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "broker/replication/types.h"
#include "kafka/client/messages.h"
#include "kafka/error_codes.h"
#include "kafka/record_validation.h"

namespace penstock::backup {

namespace {

constexpr std::int32_t kCutFetchBytes = 2 << 20;
constexpr std::int32_t kCutFetchWaitMs = 1'000;

std::unexpected<base::Error> cut_outdated(std::string why) {
  return base::fail(base::Errc::kOutOfRange, std::move(why));
}

}  // namespace

aio::Task<base::Result<CutReader::Fetched>> CutReader::next() {
  Fetched fetched;
  CO_TRY(co_await cluster_.retry(fmt::format("cannot read {} at offset {}", cut_.partition.name(), position_),
                                 [&] { return fetch(fetched); }));
  co_return fetched;
}

aio::Task<base::Result<>> CutReader::fetch(Fetched& fetched) {
  const metadata::ImagePtr image = cluster_.image();
  if (!image->topic(cut_.partition.topic->id)) co_return cut_outdated("the topic was deleted");
  CO_TRY_ASSIGN(const Leader leader, find_leader(*image, cut_.partition));
  if (is_compacted_ && leader.epoch != cut_.leader_epoch) co_return cut_outdated("its leader has changed");
  const view::FetchQuery query{{cut_.partition.topic->name, cut_.partition.index},
                               cut_.partition.topic->id,
                               leader.epoch,
                               position_,
                               kCutFetchBytes,
                               kCutFetchWaitMs};
  CO_TRY_ASSIGN(auto response, co_await cluster_.call(leader.broker, view::fetch_request(query)));
  kafka::FetchedBatches batches = view::to_batches(std::move(response));
  if (batches.error == kafka::ErrorCode::kOffsetOutOfRange) co_return co_await follow_log_start(fetched);
  CO_TRY(check_response(kafka::to_wire(batches.error)));
  fetched = {.records = std::move(batches.records)};
  co_return take_batches(fetched);
}

base::Result<> CutReader::take_batches(Fetched& fetched) {
  kafka::BatchCursor cursor(fetched.records.bytes);
  std::int64_t next = position_;
  while (next < cut_.end_offset) {
    const auto batch = cursor.next();
    if (!batch) return base::fail(base::Errc::kUnavailable, batch.error().what());
    if (!*batch) break;
    const kafka::RecordBatchView& view = **batch;
    if (const auto checked = kafka::check_batch(view); !checked)
      return base::fail(base::Errc::kUnavailable, checked.error().what());
    if (view.next_offset().value() <= next) continue;
    next = view.next_offset().value();
    if (view.base_offset().value() >= cut_.end_offset) break;
    if (view.leader_epoch().value() > cut_.leader_epoch || next > cut_.end_offset)
      return cut_outdated("the log was truncated");
    fetched.batches.push_back(view);
  }
  // An empty response does not mean the end: a remote read may be pending, or a quota may apply.
  if (next == position_) return base::fail(base::Errc::kUnavailable, "the leader returns no records");
  position_ = next;
  return {};
}

aio::Task<base::Result<>> CutReader::follow_log_start(Fetched& fetched) {
  CO_TRY_ASSIGN(const std::int64_t start,
                co_await cluster_.list_offset(cut_.partition, replication::kEarliestTimestamp));
  if (start <= position_) co_return cut_outdated("the log was truncated");
  position_ = std::min(start, cut_.end_offset);
  fetched = {.has_log_start_moved = true};
  co_return base::Result<>{};
}

}  // namespace penstock::backup
