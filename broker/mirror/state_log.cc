#include "broker/mirror/state_log.h"

#include <algorithm>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/peers/read_only_writes.h"
#include "kafka/client/messages.h"
#include "kafka/error_codes.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/restore_configs.h"

namespace penstock::mirror {

namespace {

constexpr std::ptrdiff_t kStateReplicas = kafka::kMirrorStateReplicas;
constexpr base::Duration kSavePause = base::milliseconds(5);

}  // namespace

aio::Task<base::Result<>> create_state_topic(const ClusterClient& cluster) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  auto& topic = request.topics.emplace_back();
  topic.name = kafka::kMirrorStateTopic;
  topic.num_partitions = 1;
  const std::ptrdiff_t replicas = std::min(kStateReplicas, std::ssize(cluster.image()->brokers()));
  topic.replication_factor = static_cast<std::int16_t>(replicas);
  topic.configs = {
      {.name = std::string(kafka::kReadOnlyConfig), .value = std::string(kafka::kMirrorStateOwner)},
      {.name = "cleanup.policy", .value = "compact"},
      {.name = "min.compaction.lag.ms", .value = "60000"},
      {.name = "min.insync.replicas", .value = replicas == kStateReplicas ? "2" : "1"},
      {.name = "segment.bytes", .value = "4194304"}};
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), std::move(request)));
  if (response.topics.empty()) co_return peers::incomplete_response();
  const auto& row = response.topics.front();
  if (row.error_code == kafka::to_wire(kafka::ErrorCode::kTopicAlreadyExists)) co_return base::Result<>{};
  co_return check_response(row.error_code, row.error_message);
}

std::optional<StateTerm> own_state_term(const ClusterClient& cluster) {
  const metadata::ImagePtr image = cluster.image();
  const TopicPtr topic = image->topic(kafka::kMirrorStateTopic);
  if (!topic) return std::nullopt;
  const auto leader = peers::find_leader(*image, {topic, 0});
  if (!leader || leader->broker != cluster.self()) return std::nullopt;
  return StateTerm{topic->id, leader->epoch};
}

aio::Task<base::Result<std::int64_t>> StateLog::append(base::Bytes batch) {
  const TopicPtr topic = cluster_.image()->topic(term_.topic);
  if (!topic || own_state_term(cluster_) != term_)
    co_return base::fail(base::Errc::kUnavailable, "the coordinator has moved");
  co_return co_await peers::append_read_only(cluster_, {topic, 0}, std::string(kafka::kMirrorStateOwner), 0,
                                             batch);
}

aio::Task<base::Result<>> StateLog::load() {
  CO_TRY_ASSIGN(const std::int64_t end, co_await append({}));
  if (end == 0) co_return base::Result<>{};
  const view::FetchQuery query{
      {std::string(kafka::kMirrorStateTopic), 0}, term_.topic, term_.epoch, end - 1, 1};
  CO_TRY_ASSIGN(auto response, co_await cluster_.call(cluster_.self(), view::fetch_request(query)));
  const kafka::FetchedBatches last = view::to_batches(std::move(response));
  CO_TRY(check_response(kafka::to_wire(last.error)));
  if (last.records.bytes.empty()) co_return peers::incomplete_response();
  CO_TRY_ASSIGN(states_, decode_states(last.records.bytes));
  co_return base::Result<>{};
}

aio::Task<base::Result<>> StateLog::write() {
  CO_TRY_ASSIGN(const std::int64_t end, co_await append({}));
  states_.time_ms = cluster_.reactor().wall_ms();
  auto encode = [states = states_, end] { return encode_states(states, end); };
  CO_TRY_ASSIGN(base::Bytes batch, co_await aio::run_blocking(cluster_.reactor(), std::move(encode)));
  CO_TRY_ASSIGN(const std::int64_t offset, co_await append(std::move(batch)));
  if (offset != end) co_return base::fail(base::Errc::kUnavailable, "an earlier write has arrived late");
  co_return base::Result<>{};
}

aio::Task<base::Result<>> StateLog::save() {
  while (is_saving_) CO_TRY(co_await cluster_.pause(kSavePause));
  is_saving_ = true;
  const base::Result<> written = co_await write();
  is_saving_ = false;
  co_return written;
}

}  // namespace penstock::mirror
