#include "cli/kube/names.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "cli/client/answer.h"
#include "cli/client/session.h"
#include "cli/framework/command.h"
#include "cli/framework/words.h"
#include "cli/kube/tunnel.h"
#include "cli/view/groups.h"
#include "cli/view/users.h"
#include "kafka/client/cluster.h"
#include "operator/kube/http_client.h"

namespace penstock::cli {

using aio::Task;

namespace {

// Somebody waits at a prompt.
constexpr base::Duration kPatience = base::seconds(1);

Task<int> keep_names(kafka::AdminClient& admin, std::string_view kind, Names& names) {
  names = co_await names_in(admin, kind);
  co_return 0;
}

Task<int> keep_clusters(kube::KubeClient& client, std::string ns, Names& names) {
  const auto found = co_await client.list(kube::kKafkaClusterKind, {.ns = std::move(ns)});
  if (!found) co_return 1;
  for (const kube::Json& one : kube::list_at(*found, "/items")) names.push_back(kube::name_of(one));
  co_return 0;
}

Names cluster_names(const Options& where) {
  Names names;
  auto credentials = credentials_of(where);
  if (!credentials) return names;
  const std::string ns = where.value_or("namespace", credentials->default_namespace);
  run_with_kube(
      std::move(*credentials),
      [&](kube::HttpKubeClient& client, aio::Reactor&) { return keep_clusters(client, ns, names); },
      kPatience);
  return names;
}

}  // namespace

Task<Names> names_in(kafka::AdminClient& admin, std::string_view kind) {
  Names names;
  if (kind == "GROUP") {
    const auto found = co_await view::read_groups(admin, {.with_details = false, .patience = kPatience});
    if (!found) co_return names;
    for (const view::Group& group : found->groups) names.push_back(group.id);
  } else if (kind == "USER") {
    const view::Users found = co_await view::read_users(admin, std::nullopt);
    for (const view::User& user : found.users) names.push_back(user.name);
  } else {
    view::ClusterQuery query{.patience = kPatience};
    if (kind == "BROKER") query.topics.emplace();
    const auto cluster = co_await view::read_cluster(admin, std::move(query));
    if (!cluster) co_return names;
    const bool is_owner = kind == "OWNER";
    if (is_owner) names.emplace_back("cluster");
    for (const view::Broker& broker : cluster->brokers) {
      if (kind != "TOPIC") names.push_back((is_owner ? "broker/" : "") + std::to_string(broker.id));
    }
    for (const view::Topic& topic : cluster->topics) names.push_back((is_owner ? "topic/" : "") + topic.name);
  }
  co_return names;
}

Names live_names(std::string_view kind, const Options& where) {
  if (kind == "CLUSTER") return cluster_names(where);
  Names names;
  if (kind != "TOPIC" && kind != "GROUP" && kind != "BROKER" && kind != "USER" && kind != "OWNER")
    return names;
  const auto tunnel = tunnel_for(where);
  auto client = admin_options_of(where);
  if (!tunnel || !client) return names;
  client->on_retry = {};
  client->call_timeout = kPatience;
  client->backoff_min = client->backoff_max = 2 * kPatience;  // So there is no second try.
  run_with_admin(std::move(*client),
                 [&](kafka::AdminClient& admin) { return keep_names(admin, kind, names); });
  return names;
}

Task<base::Error> no_such(kafka::AdminClient& admin, std::string_view kind, std::string name) {
  const std::string noun = base::to_lower(kind);
  const std::string near = kind == "BROKER" ? "" : did_you_mean(name, co_await names_in(admin, kind));
  co_return base::Error(base::Errc::kNotFound,
                        fmt::format("{0} '{1}' does not exist.{2}\nSee {3}.", noun, printable(name), near,
                                    command_line(noun + "s list")));
}

}  // namespace penstock::cli
