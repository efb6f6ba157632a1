// The backups and restores that a user may see. No broker authorizes this call, so it applies the
// permissions that the brokers report for the user.
#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "cli/console/backup_source.h"
#include "cli/console/calls.h"
#include "kafka/client/asking.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"

namespace penstock::console {
namespace {

// A request that names the topics would make the broker log and count a refusal for each hidden one.
aio::Task<base::Result<std::set<std::string>>> describable_topics(kafka::AdminClient& admin) {
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::describe_topics(admin, {}));
  std::set<std::string> names;
  for (const view::Topic& topic : cluster.topics) names.insert(topic.name);
  co_return names;
}

// Removes the restores of other topics, and all notes, because they can name any topic, group or user.
void restrict_summary(Json& summary, const std::set<std::string>& topics) {
  const auto is_visible = [&](const Json& topic) {
    return topic.is_string() && topics.contains(topic.get<std::string>());
  };
  std::int64_t hidden = 0;
  for (const char* list : {"backups", "restores"}) {
    Json kept = Json::array();
    for (Json& row : summary[list]) {
      if (!row.is_object()) continue;
      if (row.erase("notes") > 0) row["hasHiddenNotes"] = true;
      const Json& restored = kube::list_at(row, "/topics");
      if (std::all_of(restored.begin(), restored.end(), is_visible)) {
        kept.push_back(std::move(row));
      } else {
        ++hidden;
      }
    }
    summary[list] = std::move(kept);
  }
  summary["hiddenRestores"] = hidden;
}

}  // namespace

Answer backups_call(const Call& call) {
  // Call::may_describe is cached, and keeps its value while the brokers are down.
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto cluster = co_await view::ask(call.admin, view::kAnyBroker, request, view::kPatience);
  if (!cluster) co_return base::fail(cluster.error().context("Failed to check your permissions"));
  if (!view::is_allowed(cluster->cluster_authorized_operations, view::Operation::kDescribe))
    co_return Json{{"authorized", false}};
  auto summary = co_await call.backups.read(cluster->cluster_id);
  // The source's error code is not about this user's request.
  if (!summary)
    co_return base::fail(base::Errc::kUnavailable,
                         "Failed to read the backups and restores: " + summary.error().what());
  // A user who may alter the cluster can create any ACL, so nothing is hidden from them.
  if (!view::is_allowed(cluster->cluster_authorized_operations, view::Operation::kAlter)) {
    std::set<std::string> topics;
    if (!kube::list_at(*summary, "/restores").empty()) {
      CO_TRY_ASSIGN(topics, co_await describable_topics(call.admin));
    }
    restrict_summary(*summary, topics);
  }
  (*summary)["authorized"] = true;
  co_return std::move(*summary);
}

}  // namespace penstock::console
