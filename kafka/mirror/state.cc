#include "kafka/mirror/state.h"

#include <algorithm>

#include "kafka/compression.h"
#include "kafka/mirror/json_fields.h"
#include "kafka/record.h"
#include "kafka/record_batch.h"
#include "kafka/record_batch_builder.h"
#include "kafka/record_validation.h"

namespace penstock::mirror {

void list_fields(Problem& problem, auto field) {
  field("reason", problem.reason);
  field("message", problem.message);
}

void list_fields(PromotionReport& report, auto field) {
  field("mode", report.mode);
  field("timeMs", report.time_ms);
  field("forkOffsets", report.fork_offsets);
  field("missingRecords", report.missing_records);
}

void list_fields(TopicState& topic, auto field) {
  field("phase", topic.phase);
  field("problem", topic.problem);
  field("waitingFor", topic.waiting_for);
  field("sourceEndOffsets", topic.source_ends);
  field("records", topic.records);
  field("lagRecords", topic.lag_records);
  field("lagUnknown", topic.is_lag_unknown);
  field("syncedMs", topic.synced_ms);
  field("promotion", topic.promotion);
}

void list_fields(MirrorAcl& acl, auto field) {
  field("resourceType", acl.resource_type);
  field("resource", acl.resource);
  field("patternType", acl.pattern_type);
  field("principal", acl.principal);
  field("host", acl.host);
  field("operation", acl.operation);
  field("permission", acl.permission);
}

void list_fields(MirrorState& state, auto field) {
  field("revision", state.revision);
  field("sourceClusterId", state.source_cluster_id);
  field("createdMs", state.created_ms);
  field("lastContactMs", state.last_contact_ms);
  field("problems", state.problems);
  field("warnings", state.warnings);
  field("topics", state.topics);
  field("secondsLeft", state.seconds_left);
  field("syncedGroups", state.synced_groups);
  field("releasedGroups", state.released_groups);
  field("acls", state.acls);
  field("commits", state.commits);
  field("account", state.account);
}

void list_fields(MirrorStates& states, auto field) {
  field("version", states.version);
  field("timeMs", states.time_ms);
  field("mirrors", states.mirrors);
  field("deleted", states.deleted);
}

namespace {

constexpr std::size_t kStatesBytesMax = 256 << 20;

}  // namespace

std::string_view MirrorState::phase() const {
  if (!all_problems().empty()) return "Failing";
  for (const std::string_view wanted : {kPromoting, kCuttingOver, kPaused, kCopying, kMirroring, kPromoted}) {
    if (std::ranges::any_of(topics, [wanted](const auto& topic) { return topic.second.phase == wanted; }))
      return wanted;
  }
  return kPaused;
}

std::int64_t MirrorState::lag_records() const {
  std::int64_t lag = 0;
  for (const auto& [name, topic] : topics) lag += topic.is_following() ? topic.lag_records : 0;
  return lag;
}

bool MirrorState::is_lag_unknown() const {
  return std::ranges::any_of(
      topics, [](const auto& topic) { return topic.second.is_following() && topic.second.is_lag_unknown; });
}

std::int64_t MirrorState::lag_ms(std::int64_t now_ms) const {
  std::int64_t oldest_ms = now_ms;
  for (const auto& [name, topic] : topics) {
    if (topic.is_following())
      oldest_ms = std::min(oldest_ms, topic.synced_ms > 0 ? topic.synced_ms : created_ms);
  }
  return now_ms - oldest_ms;
}

bool MirrorState::has_promoted_all() const {
  return !topics.empty() && std::ranges::all_of(topics, [](const auto& topic) {
    const TopicState& state = topic.second;
    return state.phase == kPromoted ? state.promotion.has_value() : state.is_excluded();
  });
}

std::vector<Problem> MirrorState::all_problems() const {
  std::vector<Problem> all = problems;
  for (const auto& [name, topic] : topics) {
    if (topic.problem && !topic.is_excluded())
      all.push_back({topic.problem->reason, "Topic " + name + ": " + topic.problem->message});
  }
  return all;
}

base::Result<base::Bytes> encode_states(const MirrorStates& states, std::int64_t offset) {
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(offset);
  options.compression = kafka::Compression::kLz4;
  kafka::RecordBatchBuilder builder(options);
  builder.append(states.time_ms, base::as_bytes(std::string_view("state")),
                 base::as_bytes(json_text(states)));
  return builder.build();
}

base::Result<MirrorStates> decode_states(base::ByteSpan batches) {
  TRY_ASSIGN(const auto batch, kafka::RecordBatchView::parse(batches));
  TRY(kafka::check_batch(batch));
  kafka::Decompressor decompressor;
  TRY_ASSIGN(const base::ByteSpan records, batch.records(decompressor, kStatesBytesMax));
  kafka::Record record;
  if (!kafka::RecordCursor(batch, records).next(record) || !record.value)
    return base::fail(base::Errc::kCorrupt, "the state of the mirrors has no record");
  auto states = parse_json_as<MirrorStates>(base::as_text(*record.value));
  if (!states) return base::fail(base::Errc::kCorrupt, "the state of the mirrors: " + states.error().what());
  if (states->version != MirrorStates().version)
    return base::fail(base::Errc::kUnsupported, "a later release has written the state of the mirrors");
  return states;
}

nlohmann::json state_json(const MirrorState& state) {
  nlohmann::json json = state;
  json.erase("commits");
  return json;
}

}  // namespace penstock::mirror
