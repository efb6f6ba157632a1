// Kafka Connect's connectors and tasks, as their workers last reported them to the status topics.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "cli/console/calls.h"
#include "cli/console/connect_reader.h"

namespace penstock::console {
namespace {

Json connect_status_json(const ConnectStatus& status) {
  Json json = {{"state", status.state}, {"worker", status.worker}, {"timeMs", status.timestamp_ms}};
  if (status.trace.empty()) return json;
  json["error"] = status.error;
  json["rootCause"] = status.root_cause;
  return json;
}

// A later record may replace any status of a topic that was not read to its end, so it has only names.
Json connector_rows(const StatusTopic& topic) {
  Json rows = Json::array();
  for (const auto& [name, statuses] : topic.table.connectors()) {
    // A deleted connector can leave the statuses of its tasks behind, of which only a failure matters.
    const auto has_failed = [](const auto& task) { return task.second.state == "FAILED"; };
    if (!statuses.connector && std::ranges::none_of(statuses.tasks, has_failed)) continue;
    Json row = Json::object();
    if (topic.problem.empty()) {
      if (statuses.connector) row = connect_status_json(*statuses.connector);
      Json& tasks = row["tasks"] = Json::array();
      for (const auto& [id, task] : statuses.tasks) tasks.emplace_back(connect_status_json(task))["id"] = id;
    }
    row["name"] = name;
    rows.push_back(std::move(row));
  }
  return rows;
}

const ConnectStatus* find_connect_status(const ConnectStatusTable& table, const std::string& connector,
                                         std::optional<std::int32_t> task) {
  const auto entry = table.connectors().find(connector);
  if (entry == table.connectors().end()) return nullptr;
  const ConnectorStatuses& statuses = entry->second;
  if (!task) return statuses.connector ? &*statuses.connector : nullptr;
  const auto found = statuses.tasks.find(*task);
  return found == statuses.tasks.end() ? nullptr : &found->second;
}

}  // namespace

Answer connectors_call(const Call& call) {
  ConnectStatusReader reader(call);
  CO_TRY_ASSIGN(const StatusTopicCandidates candidates, co_await reader.find_candidates());
  Json clusters = Json::array();
  for (const view::Topic& metadata : candidates.topics) {
    const StatusTopic topic = co_await reader.read(metadata);
    if (topic.is_foreign) continue;
    Json cluster = {{"topic", metadata.name},
                    {"confirmed", topic.table.is_confirmed()},
                    {"connectors", connector_rows(topic)}};
    if (!topic.problem.empty()) cluster["problem"] = topic.problem;
    clusters.push_back(std::move(cluster));
  }
  co_return Json{{"clusters", std::move(clusters)}, {"uncheckedTopics", candidates.unchecked}};
}

Answer connector_trace_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const std::string connector, needed_text(call.values, "connector"));
  std::optional<std::int32_t> task;
  if (call.values.contains("task")) {
    CO_TRY_ASSIGN(const std::int64_t number, needed_number(call.values, "task", 0, INT32_MAX));
    task = static_cast<std::int32_t>(number);
  }
  ConnectStatusReader reader(call);
  CO_TRY_ASSIGN(const view::Topic metadata, co_await view::describe_topic(call.admin, name, true));
  const StatusTopic topic = co_await reader.read(metadata);
  if (!topic.problem.empty())
    co_return base::fail(base::Errc::kUnavailable, "Failed to read topic " + name + ". " + topic.problem);
  const ConnectStatus* status = find_connect_status(topic.table, connector, task);
  if (status == nullptr || status->trace.empty())
    co_return base::fail(
        base::Errc::kNotFound,
        "The latest status has no trace. The connector or task may have been restarted or deleted.");
  co_return Json{{"trace", status->trace},
                 {"size", status->trace_bytes},
                 {"cut", status->trace.size() < status->trace_bytes}};
}

}  // namespace penstock::console
