#include "cli/topics/topic_usage.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/framework/time_text.h"
#include "cli/kube/kube_command.h"
#include "cli/rebalance/managed.h"
#include "operator/api/kinds.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/values/duration.h"

namespace penstock::cli {

namespace {

aio::Task<base::Result<kube::Json>> find_owning_cluster(InKube kube, std::string name,
                                                        std::string cluster_id) {
  if (name.empty()) co_return co_await find_cluster_by_id(kube.client, kube.ns, cluster_id);
  CO_TRY_ASSIGN(kube::Json cluster, co_await find_cluster(kube, name));
  if (kube::text_at(cluster, "/status/clusterId") == cluster_id) co_return cluster;
  co_return base::fail(base::Errc::kConflict, "the brokers' cluster ID is not that of KafkaCluster " + name);
}

aio::Task<base::Result<std::set<std::string>>> list_managed_topics(InKube kube, std::string name,
                                                                   std::string cluster_id) {
  CO_TRY_ASSIGN(const kube::Json cluster, co_await find_owning_cluster(kube, name, cluster_id));
  const std::string key = kube::read_meta(cluster).key();
  std::set<std::string> names;
  const kube::PageCallback take = [&](const kube::Json& items, bool /*is_first*/) {
    for (const kube::Json& item : items) {
      if (api::referenced_cluster(item) == key)
        names.insert(kube::text_at(item, "/spec/topicName", kube::name_of(item)));
    }
  };
  const auto everywhere = co_await kube.client.list_pages(kube::kKafkaTopicKind, {}, take);
  if (everywhere) co_return names;
  if (everywhere.error().code() != base::Errc::kPermissionDenied) co_return base::fail(everywhere.error());
  std::vector<std::string> namespaces = {kube::namespace_of(cluster)};
  for (const kube::Json& allowed : kube::list_at(cluster, "/spec/allowedNamespaces"))
    namespaces.push_back(kube::text_at(allowed, "/name"));
  for (const std::string& ns : namespaces) {
    const auto listed = co_await kube.client.list_pages(kube::kKafkaTopicKind, {.ns = ns}, take);
    if (!listed) co_return base::fail(listed.error().context("failed to list them in namespace " + ns));
  }
  co_return names;
}

}  // namespace

std::string last_use_text(std::optional<std::int64_t> last_ms, const view::TopicUse& use) {
  if (!last_ms) return use.known_since_ms ? "none since " + kube::rfc3339(*use.known_since_ms) : "unknown";
  const bool is_exact = use.known_since_ms && *use.known_since_ms <= *last_ms;
  return kube::rfc3339(*last_ms) + (is_exact ? "" : " or later");
}

void add_use_json(const view::TopicUse& use, nlohmann::json& topic) {
  const auto time = [](std::optional<std::int64_t> ms) {
    return ms ? nlohmann::json(*ms) : nlohmann::json();
  };
  topic["lastWriteMs"] = time(use.last_write_ms);
  topic["lastReadMs"] = time(use.last_read_ms);
  topic["useKnownSinceMs"] = time(use.known_since_ms);
}

std::optional<std::int64_t> parse_age_ms(std::string_view text) {
  if (!text.ends_with('d')) {
    const auto age_ms = resources::parse_duration_ms(text);
    return age_ms && *age_ms > 0 ? std::optional(*age_ms) : std::nullopt;
  }
  std::int32_t days = 0;
  const auto [end, error] = std::from_chars(&text.front(), &text.back(), days);
  if (error != std::errc() || end != &text.back() || days <= 0) return std::nullopt;
  return days * kDayMs;
}

std::int64_t time_before_reports(const view::ClusterTraffic& traffic, std::int64_t age_ms) {
  std::int64_t earliest_ms = INT64_MAX;
  for (const auto& [id, report] : traffic.brokers) earliest_ms = std::min(earliest_ms, report.time_ms);
  return earliest_ms - age_ms;
}

aio::Task<base::Result<std::set<std::string>>> read_managed_topics(Asked asked, kube::Credentials credentials,
                                                                   std::string cluster_id) {
  const std::string ns = asked.options.value_or("namespace", credentials.default_namespace);
  base::SystemRandom random;
  kube::HttpKubeClient client(asked.reactor, random, std::move(credentials),
                              kube::HttpClientOptions{.call_timeout = 3 * asked.patience, .attempts_max = 1});
  auto names = co_await list_managed_topics({client, asked.reactor, ns}, asked.options.value_or("kafka", ""),
                                            std::move(cluster_id));
  co_await client.stop();
  if (names) co_return names;
  // Another code would add advice about Kafka's ACLs or timeouts.
  co_return base::fail(base::Errc::kUnavailable,
                       fmt::format("cannot tell which topics have KafkaTopics: {}", names.error().what()));
}

}  // namespace penstock::cli
