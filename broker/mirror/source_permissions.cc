#include "broker/mirror/source_permissions.h"

#include <algorithm>

#include "base/text.h"
#include "kafka/client/messages.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"

namespace penstock::mirror {

namespace {

constexpr std::string_view kProbeName = "penstock-mirror-probe";
constexpr std::size_t kProbesMax = 20;
// These are the last versions that report the permissions on the cluster, and that have one group.
constexpr std::int16_t kProbeMetadataVersion = 10;
constexpr std::int16_t kProbeOffsetFetchVersion = 7;

// A name without * needs no probe, because the mirror requests it anyway.
std::vector<std::string> probe_names(const Selection& selection) {
  std::vector<std::string> names;
  if (!selection.include_regex.is_empty()) names.emplace_back(kProbeName);
  for (const std::string& pattern : selection.include) {
    if (pattern.contains('*') && names.size() < kProbesMax)
      names.push_back(base::replace_all(pattern, "*", kProbeName));
  }
  return names;
}

}  // namespace

aio::Task<base::Result<SourcePermissions::Hidden>> SourcePermissions::probe() const {
  CO_TRY_ASSIGN(auto connection, co_await source_.connection(source_.some_broker()));
  kafka::MetadataRequest request = view::metadata_request({probe_names(spec_.topics)});
  request.include_cluster_authorized_operations = true;
  CO_TRY_ASSIGN(const auto described,
                co_await source_.call(connection, std::move(request), kProbeMetadataVersion));
  Hidden hidden;
  hidden.has_topics = std::ranges::any_of(described.topics, [](const auto& topic) {
    return topic.error_code == kafka::to_wire(kafka::ErrorCode::kTopicAuthorizationFailed);
  });
  // With Describe on the cluster, ListGroups returns every group.
  const std::int32_t operations = described.cluster_authorized_operations;
  if (view::is_allowed(operations, view::Operation::kDescribe)) co_return hidden;
  for (const std::string& name : probe_names(spec_.groups)) {
    // A broker checks the permission before it checks that it is the coordinator.
    kafka::OffsetFetchRequest fetch;
    fetch.group_id = name;
    // The SASL session may not last for all probes.
    CO_TRY_ASSIGN(connection, co_await source_.connection(source_.some_broker()));
    CO_TRY_ASSIGN(const auto fetched,
                  co_await source_.call(connection, std::move(fetch), kProbeOffsetFetchVersion));
    hidden.has_groups |= fetched.error_code == kafka::to_wire(kafka::ErrorCode::kGroupAuthorizationFailed);
  }
  co_return hidden;
}

aio::Task<base::Result<>> SourcePermissions::check(bool repeats) {
  if (hidden_ && !(repeats && (hidden_->has_topics || hidden_->has_groups))) co_return base::Result<>{};
  const auto found = co_await probe();
  if (found) hidden_ = *found;
  if (hidden_) co_return base::Result<>{};
  co_return base::fail(found.error().context("failed to check the permissions of the source's user"));
}

void SourcePermissions::account_for(Findings& findings) const {
  if (hidden_ && hidden_->has_groups)
    findings.add(
        account::State::kUnknown, "HiddenGroups",
        "The source's user may not describe every group that the patterns match, and the source does not "
        "list those. Give it Describe on the groups or on the cluster, or select the groups by name.");
  if (hidden_ && hidden_->has_topics)
    findings.add(
        account::State::kOmitted, "HiddenTopics",
        "The source's user may not describe every topic that the patterns match. Only the topics that it "
        "may describe are copied.");
}

}  // namespace penstock::mirror
