// Tells when topics were last used, and which of them a KafkaTopic manages, for `penstock topics`.
//
// Threads: the functions that return a task run on the reactor of their clients; the others are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "cli/client/answer.h"
#include "kafka/client/traffic.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::cli {

// Returns the time of a write or a read, with what is known of it: "TIME", "TIME or later", "none since TIME"
// or "unknown".
std::string last_use_text(std::optional<std::int64_t> last_ms, const view::TopicUse& use);
// Adds lastWriteMs, lastReadMs and useKnownSinceMs.
void add_use_json(const view::TopicUse& use, nlohmann::json& topic);

// Reads a positive number of days, such as "30d", or a duration such as "1h30m".
std::optional<std::int64_t> parse_age_ms(std::string_view text);

// Returns the time that was `age_ms` ago by the brokers' clocks, which the times of use are from.
std::int64_t time_before_reports(const view::ClusterTraffic& traffic, std::int64_t age_ms);

// Returns the names of the topics that have a KafkaTopic in the KafkaCluster with this Kafka cluster ID.
// ERRORS: the KafkaCluster was not found, or some of its KafkaTopics could not be listed.
aio::Task<base::Result<std::set<std::string>>> read_managed_topics(Asked asked, kube::Credentials credentials,
                                                                   std::string cluster_id);

}  // namespace penstock::cli
