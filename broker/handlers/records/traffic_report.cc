#include "broker/handlers/records/traffic_report.h"

#include <utility>
#include <vector>

#include "broker/handlers/access.h"
#include "broker/traffic/account.h"

namespace penstock::handlers {

namespace {

// REQUIRES: the last row sums the other clients.
void hide_other_users(const RequestContext& context, traffic::Report& report) {
  auto others = std::move(report.clients.back());
  report.clients.pop_back();
  std::erase_if(report.clients, [&](const auto& row) {
    // A shortened principal could be that of another user.
    if (row.principal == context.principal && row.principal.size() < traffic::kNameBytesMax - 3) return false;
    others.bytes_in += row.bytes_in;
    others.bytes_out += row.bytes_out;
    others.requests += row.requests;
    others.cross_zone_bytes += row.cross_zone_bytes;
    return true;
  });
  report.clients.push_back(std::move(others));
}

}  // namespace

aio::Task<traffic::Report> visible_traffic(RequestContext& context, bool with_history) {
  if (context.services.traffic == nullptr) co_return traffic::Report();
  traffic::Report report = co_await context.services.traffic->report(context.reactor, with_history);
  if (report.time_ms < 0) co_return report;
  std::erase_if(report.topics, [&context](const auto& topic) { return !sees_topic(context, topic.name); });
  // This permission also shows the names in DescribeClientQuotas.
  if (!has_cluster_right(context, security::Operation::kDescribeConfigs)) hide_other_users(context, report);
  if (!has_cluster_right(context, security::Operation::kDescribe)) {
    report.has_flows = false;
    report.flows.clear();
    report.clients.pop_back();
  }
  co_return report;
}

}  // namespace penstock::handlers
