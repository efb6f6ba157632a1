#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/console/calls.h"
#include "cli/view/group_state.h"

namespace penstock::console {

using base::Errc;
using base::fail;

namespace {

constexpr std::size_t kSizedTopicsMax = 100;

view::ClusterQuery all_about(std::vector<std::string> names, bool may_describe, bool with_min_isr) {
  return {.topics = std::move(names),
          .with_contact = true,
          .with_offsets = true,
          .with_sizes = may_describe,
          .with_min_isr = with_min_isr,
          .with_moves = may_describe};
}

}  // namespace

Answer topics_call(const Call& call) {
  CO_TRY_ASSIGN(const auto cluster, co_await view::read_cluster(
                                        call.admin, {.with_contact = true, .with_moves = call.may_describe}));
  Json json;
  Json& rows = json["topics"] = Json::array();
  for (const view::Topic& topic : cluster.topics) {
    const auto traffic = call.watcher.history().traffic_of(topic.name);
    rows.push_back({topic.name, topic.partitions.size(), topic.replication_factor(),
                    view::health_name(topic.health()), topic.is_internal,
                    traffic ? Json(traffic->bytes_in) : Json()});
  }
  co_return json;
}

Answer topic_sizes_call(const Call& call) {
  std::vector<std::string> names;
  for (const Json& name : value_in(call.values, "names")) {
    if (!name.is_string() || names.size() == kSizedTopicsMax)
      co_return fail(Errc::kInvalidArgument,
                     fmt::format("names must be a list of at most {} strings.", kSizedTopicsMax));
    names.push_back(name.get<std::string>());
  }
  CO_TRY_ASSIGN(const auto cluster,
                co_await view::read_cluster(
                    call.admin, all_about(std::move(names), call.may_describe, call.may_describe)));
  Json json = {{"gaps", view::json_of(cluster.gaps)}};
  Json& topics = json["topics"] = Json::array();
  for (const view::Topic& topic : cluster.topics) topics.push_back(view::summary_of(topic));
  co_return json;
}

Answer topic_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "name"));
  CO_TRY_ASSIGN(const view::Topic metadata, co_await view::describe_topic(call.admin, name, true));
  const bool with_min_isr = metadata.allows(view::Operation::kDescribeConfigs);
  CO_TRY_ASSIGN(const auto cluster,
                co_await view::read_cluster(call.admin, all_about({name}, call.may_describe, with_min_isr)));
  if (cluster.topics.empty()) co_return fail(Errc::kNotFound, "Topic " + name + " does not exist.");
  Json json = view::json_of(cluster.topics[0]);
  json["gaps"] = view::json_of(cluster.gaps);
  json["mayWrite"] = metadata.allows(view::Operation::kWrite) && !metadata.is_internal;
  if (const auto traffic = call.watcher.history().traffic_of(name)) {
    json["bytesIn"] = traffic->bytes_in;
    json["bytesOut"] = traffic->bytes_out;
  }
  co_return json;
}

Answer offsets_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string topic, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const std::int64_t timestamp, needed_number(call.values, "timestamp", 0, INT64_MAX));
  CO_TRY_ASSIGN(const view::Topic metadata, co_await view::describe_topic(call.admin, topic, true));
  CO_TRY_ASSIGN(const auto found, co_await view::log_offsets(call.admin, metadata.online(), timestamp));
  Json json;
  Json& offsets = json["offsets"] = Json::object();
  for (const auto& [where, offset] : found) {
    if (offset >= 0) offsets[std::to_string(where.partition)] = offset;
  }
  co_return json;
}

}  // namespace penstock::console
