#include "cli/console/connect_status.h"

#include <charconv>
#include <string_view>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "cli/console/calls.h"
#include "operator/kube/object/conditions.h"

namespace penstock::console {
namespace {

constexpr std::string_view kConnectorKeyPrefix = "status-connector-";
constexpr std::string_view kTaskKeyPrefix = "status-task-";
constexpr std::string_view kTopicKeyPrefix = "status-topic-";
// Java indents the causes of suppressed exceptions, so this does not match them.
constexpr std::string_view kCausedBy = "\nCaused by: ";
constexpr std::size_t kStatusKeyBytesMax = 1024;
constexpr std::size_t kStatusLineBytesMax = 500;
constexpr std::size_t kTraceBytesMax = 64 << 10;
constexpr int kStatusDepthMax = 4;

std::string short_first_line(std::string_view text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  return kube::up_to(std::string(line), kStatusLineBytesMax) + (line.size() > kStatusLineBytesMax ? "…" : "");
}

}  // namespace

void ConnectStatusTable::apply(const Found& record) {
  if (!record.flaw.empty())
    problem_ = fmt::format("Failed to read the record batch at offset {}: {}", record.offset, record.flaw);
  if (!record.key || record.key->size > kStatusKeyBytesMax) return;
  const std::string& key = record.key->bytes;
  if (key.starts_with(kConnectorKeyPrefix)) {
    apply_connector(key.substr(kConnectorKeyPrefix.size()), record);
  } else if (key.starts_with(kTaskKeyPrefix)) {
    apply_task(key.substr(kTaskKeyPrefix.size()), record);
  } else if (!key.starts_with(kTopicKeyPrefix)) {
    return;
  }
  is_confirmed_ = true;
}

void ConnectStatusTable::apply_connector(const std::string& name, const Found& record) {
  std::optional<ConnectStatus> status = parse(record);
  if (name.empty() || (record.value && !status)) return;
  // A worker also writes a tombstone for each task. Those in other partitions may belong to a newer
  // connector of the same name, so they stay.
  ConnectorStatuses& entry = connectors_[name];
  if (entry.connector) --size_;
  entry.connector = std::move(status);
  if (entry.connector) ++size_;
  if (!entry.connector && entry.tasks.empty()) connectors_.erase(name);
}

void ConnectStatusTable::apply_task(const std::string& id, const Found& record) {
  const std::size_t dash = id.rfind('-');
  if (dash == std::string::npos) return;
  std::int32_t number = 0;
  const auto [end, error] = std::from_chars(id.data() + dash + 1, id.data() + id.size(), number);
  std::optional<ConnectStatus> status = parse(record);
  if (error != std::errc() || end != id.data() + id.size() || (record.value && !status)) return;
  const std::string name = id.substr(0, dash);
  ConnectorStatuses& entry = connectors_[name];
  if (!status) {
    size_ -= entry.tasks.erase(number);
    if (!entry.connector && entry.tasks.empty()) connectors_.erase(name);
    return;
  }
  const auto [task, is_new] = entry.tasks.try_emplace(number);
  if (is_new) ++size_;
  // In a rebalance, the previous worker can report UNASSIGNED after the next one has reported RUNNING.
  const bool is_stale = status->state == "UNASSIGNED" && task->second.state == "RUNNING" &&
                        task->second.generation >= status->generation;
  if (!is_stale) task->second = std::move(*status);
}

std::optional<ConnectStatus> ConnectStatusTable::parse(const Found& record) {
  if (!record.value) return std::nullopt;
  const std::string& text = record.value->bytes;
  if (text.size() < record.value->size) {
    problem_ = fmt::format("The status record at offset {} is too large to read.", record.offset);
    return std::nullopt;
  }
  if (base::is_json_deeper_than(text, kStatusDepthMax)) return std::nullopt;
  const Json value = Json::parse(text, nullptr, false);
  const auto state = text_in(value, "state");
  const Json& generation = value_in(value, "generation");
  if (!state || !generation.is_number_integer()) return std::nullopt;
  const std::string trace = text_in(value, "trace").value_or("");
  const std::size_t cause = trace.rfind(kCausedBy);
  return ConnectStatus{
      .state = short_first_line(*state),
      .worker = short_first_line(text_in(value, "worker_id").value_or("")),
      .generation = generation.get<std::int64_t>(),
      .timestamp_ms = record.timestamp,
      .error = short_first_line(trace),
      .root_cause = cause == std::string::npos
                        ? ""
                        : short_first_line(std::string_view(trace).substr(cause + kCausedBy.size())),
      .trace = kube::up_to(trace, kTraceBytesMax),
      .trace_bytes = trace.size()};
}

}  // namespace penstock::console
