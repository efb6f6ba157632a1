#include "operator/resources/backup/topic_restore.h"

#include <cctype>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/date_time.h"
#include "base/text.h"
#include "operator/resources/backup/kafka_restore.h"
#include "operator/resources/schema/validation.h"

namespace penstock::resources {
namespace {

std::string percent_encoded_group(const std::string& group) {
  std::string encoded;
  for (const unsigned char byte : group) {
    const bool is_plain = std::isalnum(byte) != 0 || byte == '-' || byte == '.' || byte == '_';
    encoded += is_plain ? std::string(1, static_cast<char>(byte)) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

void append_to_list(std::string& list, const std::string& item) { list += (list.empty() ? "" : ",") + item; }

}  // namespace

void add_topic_selection(const TopicSelection& selection, kube::Json& request) {
  std::string topics;
  for (const auto& [source, target] : selection.topics)
    append_to_list(topics, source == target ? source : source + ":" + target);
  request["topics"] = topics;
  if (selection.until_ms) request["untilMs"] = std::to_string(*selection.until_ms);
  std::string groups;
  for (const std::string& group : selection.groups) append_to_list(groups, percent_encoded_group(group));
  if (!groups.empty()) request["groups"] = groups;
}

kube::Json release_retention_request(const std::vector<RestoredTopic>& topics) {
  kube::Json request = {{"action", "ReleaseRetention"}};
  std::string targets;
  for (const RestoredTopic& topic : topics) append_to_list(targets, topic.target);
  if (!topics.empty()) request["topics"] = targets;
  return request;
}

std::vector<RestoredTopic> restored_topics_of(const kube::Json& restore) {
  std::vector<RestoredTopic> topics;
  for (const kube::Json& topic : kube::list_at(restore, "/spec/topics")) {
    const std::string source = kube::text_at(topic, "/name");
    topics.push_back({source, kube::text_at(topic, "/as", source)});
  }
  return topics;
}

bool is_topic_restore_unfinished(const kube::Json& restore) {
  return is_unfinished(parse_topic_restore_status(restore).state) && !kube::is_being_deleted(restore);
}

bool topic_restore_holds_retention(const kube::Json& restore) {
  const auto observed = parse_topic_restore_status(restore);
  return parse_topic_restore_spec(restore).suspend_retention && observed.suspend_retention.value_or(true) &&
         observed.state != WorkState::kFailed;
}

bool topic_restore_needs_backup(const kube::Json& restore, std::string_view cluster_key,
                                std::string_view prefix, std::string_view name) {
  const auto spec = parse_topic_restore_spec(restore);
  if (!is_topic_restore_unfinished(restore) || spec.backup != name) return false;
  const std::string& source = spec.prefix;
  if (!source.empty()) return base::trim_end(source, "/") == base::trim_end(prefix, "/");
  return kube::namespace_of(restore) + "/" + spec.cluster_name == cluster_key;
}

// An invalid `until` must not restore the records after it.
base::Result<Json> topic_restore_request(Json restore) {
  std::ignore = normalize(restore);
  if (const auto errors = validate(restore, nullptr); !errors.empty())
    return base::fail(base::Errc::kInvalidArgument, errors.front().path + ": " + errors.front().message);
  const Json& spec = restore["spec"];
  TopicSelection selection{.topics = restored_topics_of(restore)};
  for (const Json& group : kube::list_at(spec, "/groups"))
    selection.groups.push_back(group.get<std::string>());
  if (spec.contains("until")) {
    selection.until_ms = base::parse_date_time_ms(kube::text_at(spec, "/until")).value_or(-1);
    if (*selection.until_ms < 0)
      return base::fail(base::Errc::kInvalidArgument,
                        "spec.until: expected an existing time such as 2027-01-02T09:41:00Z");
  }
  Json request = {{"action", "RestoreTopics"}, {"backup", spec["backup"]}};
  add_topic_selection(selection, request);
  if (spec.contains("prefix")) request["prefix"] = spec["prefix"];
  return request;
}

}  // namespace penstock::resources
