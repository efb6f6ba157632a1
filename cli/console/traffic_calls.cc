#include <nlohmann/json.hpp>

#include "cli/console/calls.h"
#include "cli/view/top.h"

namespace penstock::console {

namespace {

constexpr std::size_t kTrafficRowsMax = 50;

}  // namespace

Answer traffic_call(const Call& call) {
  CO_TRY_ASSIGN(const auto order, view::parse_top_order(text_in(call.values, "sort").value_or("bytes")));
  const view::TopQuery query{.order = order, .rows_max = kTrafficRowsMax};
  CO_TRY_ASSIGN(const view::Top top, co_await view::read_top(call.admin, query));
  Json json = view::json_of(top);
  json["gaps"] = view::json_of(top.gaps);
  co_return json;
}

Answer sizes_call(const Call& call) {
  const view::ClusterQuery query{.with_sizes = call.may_describe};
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::read_cluster(call.admin, query));
  const auto size = [](std::optional<std::int64_t> bytes) { return bytes ? Json(*bytes) : Json(); };
  Json json;
  Json& brokers = json["brokers"] = Json::array();
  for (const view::Broker& broker : cluster.brokers)
    brokers.push_back(Json::array({broker.id, size(broker.bytes())}));
  if (value_in(call.values, "withTopics") != true) co_return json;
  Json& topics = json["topics"] = Json::array();
  for (const view::Topic& topic : cluster.topics)
    topics.push_back(Json::array({topic.name, size(topic.bytes())}));
  co_return json;
}

}  // namespace penstock::console
